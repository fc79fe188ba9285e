import { type WriteTrace } from '../../group/node-port';
import { decodeOutcomeRow } from '../../ledger/records/outcome-row';
import { type Delivery } from '../../ledger/commands/round-commands';
import { invariant } from '../../ledger/invariant';
import { EVERYTHING_KEY } from '../../ledger/locks/lock-keys';
import { type RoundStatus } from '../../ledger/participant/round-reader';
import { pause } from '../../platform/timers';
import { stepBackoff } from '../cross/step-backoff';
import { EpochEnded, type EpochWriter, STEP_TIMEOUT_MS, type WrittenStep } from './epoch-writer';
import { type Keys, includesKeys } from './lock-set';
import { hasMisfit } from './round';
import { type SetupChange } from './setup-change';

/** Rounds go on without a partition that has not answered for this long, or for twice as long as its last answer took. */
const MIN_STALL_MS = 300;

/** The shortest and longest pause before a refused delivery is sent again. Each attempt makes the log longer. */
const REFUSED_RETRY_MS = [1_000, 600_000] as const;

const NO_KEYS: Keys = new Map();

interface PendingDelivery {
  readonly delivery: Delivery;
  readonly trace?: WriteTrace | undefined;
  /** Gets the outcomes, or undefined if they were lost. Absent for a delivery of an earlier epoch. */
  readonly done?: (outcomes: Buffer | undefined) => void;
}

/**
 * ```
 * idle --deliver--> owing --update--> writing --answer--> idle
 *   '---------------update--------------^
 * ```
 */
type LinkState =
  /** The partition has applied every delivery and holds these locks. Only in this state may a round decide on its rows. */
  | { readonly name: 'idle'; readonly held: Keys }
  /** A delivery is committed but not sent. The next write carries it before its locks, which release the earlier ones. */
  | { readonly name: 'owing'; readonly held: Keys; readonly pending: PendingDelivery }
  /** One write is in flight, so the partition's locks are unknown. If the write fails, the epoch ends in this state. */
  | { readonly name: 'writing'; readonly stallsAt: number };

/** The coordinator's connection to one partition, for one epoch. */
export class ParticipantLink {
  /** The sequence number of the last lock record that was sent. The partition ignores records with lower numbers. */
  sequence = 0;
  /** The log index of the last lock record that was answered. All deliveries before it have been applied. */
  index = 0;
  /** The newer epoch for which the partition has refused a lock record, or 0. */
  epoch = 0;
  /** The number of the last committed delivery. The partition lacks at most this one. */
  lastDelivery: number;
  /** Set if the partition must get a write even if the locks stay the same. */
  isDirty = false;
  private state: LinkState;
  private patienceMs = MIN_STALL_MS;
  private onCopied: ((outcomes: undefined) => void) | undefined;

  /** @param inherited the last delivery of earlier epochs, which may or may not have arrived */
  constructor(
    readonly partition: number,
    private readonly writer: EpochWriter,
    private readonly setupChange: SetupChange,
    inherited: Delivery | undefined,
  ) {
    const pending = inherited && { delivery: inherited };
    this.state = pending ? { name: 'owing', held: NO_KEYS, pending } : { name: 'idle', held: NO_KEYS };
    this.lastDelivery = inherited?.number ?? 0;
  }

  /** How much longer a round should wait for this partition. */
  get waitMs(): number {
    const { state, writer } = this;
    return state.name === 'writing' ? Math.max(0, state.stallsAt - writer.options.partitions.time.now()) : 0;
  }

  get isStalled(): boolean {
    return this.state.name === 'writing' && this.waitMs === 0;
  }

  holds(keys: Keys): boolean {
    return this.state.name === 'idle' && includesKeys(this.state.held, keys);
  }

  /** Queues a committed delivery for the next `update`. */
  deliver(delivery: Delivery, trace: WriteTrace | undefined): Promise<Buffer | undefined> {
    const { state } = this;
    invariant(state.name === 'idle', 'A partition must have applied one round before the next one is decided.');
    invariant(delivery.number > this.lastDelivery, 'The deliveries to a partition must have increasing numbers.');
    this.lastDelivery = delivery.number;
    this.isDirty = true;
    return new Promise((done) => (this.state = { ...state, name: 'owing', pending: { delivery, trace, done } }));
  }

  /** Resolves when the next `update` has given the partition its copy of a committed chart or close, and new locks. */
  awaitCopy(): Promise<undefined> {
    this.isDirty = true;
    return new Promise((done) => (this.onCopied = done));
  }

  /** Starts a write if the partition lacks a delivery or has other locks. Resolves when that write has ended. */
  update(keys: Keys = NO_KEYS): Promise<void> | undefined {
    const { state } = this;
    if (state.name === 'writing') return undefined;
    const isSame = !this.isDirty && keys.size === state.held.size && includesKeys(state.held, keys);
    if (isSame) return undefined;
    // The locks that an earlier epoch has left may be those of a chart or a close too.
    const mayLackCopy = this.partition !== 0 && (this.sequence === 0 || state.held.has(EVERYTHING_KEY));
    return this.send(keys, state.name === 'owing' ? state.pending : undefined, mayLackCopy);
  }

  private async send(keys: Keys, pending: PendingDelivery | undefined, mayLackCopy: boolean): Promise<void> {
    const { partition, writer } = this;
    const { partitions } = writer.options;
    const startedAt = partitions.time.now();
    const status = (): Promise<RoundStatus> =>
      partitions.lookUp(STEP_TIMEOUT_MS, () => partitions.reader(partition).rounds.status());
    this.state = { name: 'writing', stallsAt: startedAt + this.patienceMs };
    this.isDirty = false;
    if (mayLackCopy) await this.setupChange.copyTo(partition);
    const hasArrived = pending && !pending.done && (await writer.retry(status)).applied >= pending.delivery.number;
    const locks = {
      kind: 'lock_rows',
      epoch: writer.epoch,
      sequence: ++this.sequence,
      keys: [...keys.keys()],
      uses: Buffer.from([...keys.values()]),
    } as const;
    const write = (): Promise<WrittenStep> =>
      writer.write(partition, locks, hasArrived ? undefined : pending?.delivery.chunks, pending?.trace);
    const hasRefusedDelivery = async ({ index, isAccepted }: WrittenStep): Promise<boolean> => {
      if (isAccepted) return false;
      await writer.retry(() => partitions.reach([{ group: partition, index }], STEP_TIMEOUT_MS));
      return Boolean((await writer.retry(status)).refusedDelivery);
    };
    // The link counts as stalled meanwhile, so the rounds go on without the partition, and nothing is decided again.
    let written = await write();
    for (const backoff = stepBackoff(...REFUSED_RETRY_MS); await hasRefusedDelivery(written); written = await write())
      await pause(partitions.time, backoff.next());
    const { outcomes, index, isAccepted } = written;
    invariant(
      !hasMisfit(outcomes),
      `Partition ${partition} could not apply a record at index ${index}. Run "ledger audit", and upgrade all nodes.`,
    );
    this.index = index;
    pending?.done?.(decodeOutcomeRow(outcomes).replayed ? undefined : outcomes);
    this.onCopied?.(undefined);
    this.onCopied = undefined;
    await writer.retry(() => partitions.reach([{ group: partition, index }], STEP_TIMEOUT_MS));
    if (!isAccepted) {
      this.epoch = (await writer.retry(status)).epoch;
      throw new EpochEnded();
    }
    this.state = { name: 'idle', held: keys };
    this.patienceMs = Math.min(Math.max(MIN_STALL_MS, 2 * (partitions.time.now() - startedAt)), 2 * STEP_TIMEOUT_MS);
  }
}
