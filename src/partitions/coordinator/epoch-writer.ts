import { NodeError } from '../../errors/node-error';
import { type Committed, type GroupPort, type WriteTrace } from '../../group/node-port';
import { encodeCommand } from '../../ledger/codecs/command-codec';
import { ResultCode } from '../../ledger/commands/result-codes';
import { type RoundCommand } from '../../ledger/commands/round-commands';
import { withSeenOffsets } from '../../ledger/codecs/seen-offsets';
import { invariant } from '../../ledger/invariant';
import { RecordType, countRecords, encodeValues } from '../../log/chunk';
import { OUTCOME_ROW_BYTES } from '../../log/outcome-size';
import { type EventLog } from '../../platform/environment';
import { pause } from '../../platform/timers';
import { stepBackoff } from '../cross/step-backoff';
import { type PartitionSet } from '../partition-set';
import { Deadline } from '../../platform/deadline';

export interface CoordinatorOptions {
  readonly partitions: PartitionSet;
  /** Returns the port for writing to a partition. Throws a NodeError if it is not available. */
  readonly port: (partition: number) => Pick<GroupPort, 'submit'>;
  /** Whether this node leads partition 0. */
  readonly isLeader: () => boolean;
  /** This node's term in partition 0. An epoch ends with its term, even if it has missed the election. */
  readonly term?: (() => number | undefined) | undefined;
  /** Gets the time of each round, from its start to its commit. */
  readonly onRound?: ((ms: number) => void) | undefined;
  readonly events: EventLog;
}

export const STEP_TIMEOUT_MS = 5_000;

/** Ends the work of a coordinator that has stopped, has lost the leadership, or has met a newer epoch. */
export class EpochEnded extends Error {}

export type WrittenStep = Committed & { readonly isAccepted: boolean };

type EpochState =
  /** The record that begins the epoch is not accepted yet. Another node may own its number, so nothing else is written. */
  | 'beginning'
  /** Partition 0 has accepted the epoch, and commits no further round of an earlier one. */
  | 'running'
  /** No step is started or repeated, even if the node leads again. A write in flight may still be applied. */
  | 'ended';

/** Writes the records of one epoch, and repeats each until it is applied. */
export class EpochWriter {
  epoch = 0;
  private state: EpochState = 'beginning';
  /** The offset in each partition that later records depend on; see consistent-cut.ts. */
  private readonly seen = new Map<number, number>();
  private readonly term: number | undefined;

  constructor(readonly options: CoordinatorOptions) {
    this.term = options.term?.();
  }

  get isActive(): boolean {
    if (this.state !== 'ended' && (!this.options.isLeader() || this.options.term?.() !== this.term)) this.end();
    return this.state !== 'ended';
  }

  /** Resolves to the index of the record that begins the epoch. Rejects with EpochEnded if the number is taken. */
  async begin(epoch: number): Promise<number> {
    this.epoch = epoch;
    const { isAccepted, index } = await this.write(0, { kind: 'commit_round', epoch, deliveries: [] });
    if (!isAccepted) throw new EpochEnded();
    if (this.state === 'beginning') this.state = 'running';
    return index;
  }

  end(): void {
    this.state = 'ended';
  }

  see(partition: number, nextOffset: number): void {
    this.seen.set(partition, Math.max(nextOffset, this.seen.get(partition) ?? 0));
  }

  /**
   * Commits a record, and resolves to the result of the attempt that was answered.
   * @param before chunks that precede the record in the same entry
   */
  async write(
    partition: number,
    command: RoundCommand,
    before: Buffer = Buffer.alloc(0),
    trace?: WriteTrace,
  ): Promise<WrittenStep> {
    const begins = command.kind === 'commit_round' && command.deliveries.length === 0;
    invariant(begins || this.state !== 'beginning', 'An epoch must be accepted before it locks or commits.');
    const seen = Array.from(this.seen, ([other, nextOffset]) => ({ partition: other, nextOffset }));
    const chunk = Buffer.concat([
      before,
      encodeValues(RecordType.Ledger, [withSeenOffsets(encodeCommand(command), seen)]),
    ]);
    const request = { type: 1, kind: 'records', chunk, count: countRecords(chunk), subject: '', trace } as const;
    const committed = await this.retry(() =>
      this.options.port(partition).submit(request, new Deadline(this.options.partitions.time, STEP_TIMEOUT_MS)),
    );
    this.see(partition, committed.baseOffset + request.count);
    return { isAccepted: committed.outcomes.at(-OUTCOME_ROW_BYTES) === (ResultCode.OK as number), ...committed };
  }

  /** Repeats a step after a NodeError. Rejects with EpochEnded. */
  async retry<T>(step: () => Promise<T>): Promise<T> {
    const { events, partitions } = this.options;
    for (const backoff = stepBackoff(); this.isActive; await pause(partitions.time, backoff.next())) {
      try {
        return await step();
      } catch (error) {
        if (!(error instanceof NodeError)) throw error;
        events.debug({ reason: error.reason }, 'retrying a step of a cross-partition request');
      }
    }
    throw new EpochEnded();
  }
}
