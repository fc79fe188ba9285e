import { type WriteTrace } from '../../group/node-port';
import { decodeOutcomeRow } from '../../ledger/commands/outcome-row';
import { type Delivery } from '../../ledger/commands/round-commands';
import { invariant } from '../../ledger/invariant';
import { type RoundStatus } from '../../ledger/participant/round-reader';
import { EpochEnded, type EpochWriter, STEP_TIMEOUT_MS } from './epoch-writer';
import { type Keys, includesKeys } from './lock-set';
import { hasMisfit } from './round';

/** Rounds go on without a partition that has not answered for this long, or for twice as long as its last answer took. */
const MIN_STALL_MS = 300;

const NO_KEYS: Keys = new Map();

interface PendingDelivery {
  readonly delivery: Delivery;
  readonly trace?: WriteTrace | undefined;
  /** Gets the outcomes, or undefined if they were lost. Absent for a delivery of an earlier epoch. */
  readonly done?: (outcomes: Buffer | undefined) => void;
}

/**
 * The coordinator's connection to one partition. It has at most one write in flight, and always sends a committed
 * delivery before the next locks, so that no lock is released before its effects are applied.
 */
export class ParticipantLink {
  /** The sequence number and the log index of the last lock record. */
  sequence = 0;
  index = 0;
  /** The newest epoch that the partition has reported. */
  epoch = 0;
  lastDelivery: number;
  /** Set if the partition must get a write even if the locks stay the same. */
  isDirty = false;
  private held = NO_KEYS;
  private pending: PendingDelivery | undefined;
  /** When the write in flight counts as stalled. Undefined if there is no such write. */
  private stallsAt: number | undefined;
  private patienceMs = MIN_STALL_MS;

  /** @param inherited the last delivery of earlier epochs, which may or may not have arrived */
  constructor(
    readonly partition: number,
    private readonly writer: EpochWriter,
    inherited: Delivery | undefined,
  ) {
    this.pending = inherited && { delivery: inherited };
    this.lastDelivery = inherited?.number ?? 0;
  }

  /** How much longer a round should wait for this partition. */
  get waitMs(): number {
    return Math.max(0, (this.stallsAt ?? 0) - this.writer.options.partitions.time.now());
  }

  get isStalled(): boolean {
    return this.stallsAt !== undefined && this.waitMs === 0;
  }

  get isIdle(): boolean {
    return this.stallsAt === undefined && this.pending === undefined;
  }

  holds(keys: Keys): boolean {
    return this.isIdle && includesKeys(this.held, keys);
  }

  /** Queues a committed delivery for the next `update`. */
  deliver(delivery: Delivery, trace: WriteTrace | undefined): Promise<Buffer | undefined> {
    invariant(this.isIdle, 'A partition must have applied one round before the next one is decided.');
    this.lastDelivery = delivery.number;
    this.isDirty = true;
    return new Promise((done) => (this.pending = { delivery, trace, done }));
  }

  /** Starts a write if the partition lacks a delivery or has other locks. Resolves when that write has ended. */
  update(keys: Keys = NO_KEYS): Promise<void> | undefined {
    const isSame = !this.isDirty && keys.size === this.held.size && includesKeys(this.held, keys);
    return isSame || this.stallsAt !== undefined ? undefined : this.send(keys);
  }

  private async send(keys: Keys): Promise<void> {
    const { partition, pending, writer } = this;
    const { partitions } = writer.options;
    const startedAt = partitions.time.now();
    const status = (): Promise<RoundStatus> =>
      partitions.lookUp(STEP_TIMEOUT_MS, () => partitions.reader(partition).rounds.status());
    this.stallsAt = startedAt + this.patienceMs;
    this.isDirty = false;
    const hasArrived = pending && !pending.done && (await writer.retry(status)).applied >= pending.delivery.number;
    const locks = {
      kind: 'lock_rows',
      epoch: writer.epoch,
      sequence: ++this.sequence,
      keys: [...keys.keys()],
      uses: Buffer.from([...keys.values()]),
    } as const;
    const { outcomes, index, isAccepted } = await writer.write(
      partition,
      locks,
      hasArrived ? undefined : pending?.delivery.chunks,
      pending?.trace,
    );
    if (hasMisfit(outcomes))
      throw new Error(
        `Partition ${partition} could not apply a record at index ${index}. It has lost records; run "ledger-node verify".`,
      );
    this.index = index;
    pending?.done?.(decodeOutcomeRow(outcomes).replayed ? undefined : outcomes);
    await writer.retry(() => partitions.reach([{ group: partition, index }], STEP_TIMEOUT_MS));
    if (!isAccepted) {
      this.epoch = (await writer.retry(status)).epoch;
      throw new EpochEnded();
    }
    this.held = keys;
    this.pending = this.stallsAt = undefined;
    this.patienceMs = Math.min(Math.max(MIN_STALL_MS, 2 * (partitions.time.now() - startedAt)), 2 * STEP_TIMEOUT_MS);
  }
}
