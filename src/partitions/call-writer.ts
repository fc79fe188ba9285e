import { type Committed, type SubmitRequest } from '../group/node-port';
import { encodeCommands } from '../ledger/codecs/command-codec';
import { type Command } from '../ledger/commands/commands';
import { type OutcomeRow } from '../ledger/records/outcome-row';
import { PACKED_ROW_BYTES } from '../ledger/codecs/packed-rows';
import { ResultCode, resultCodeByName, resultInfo } from '../ledger/commands/result-codes';
import { RecordType, encodeRecords, encodeRows } from '../log/chunk';
import { OUTCOME_ROW_BYTES } from '../log/outcome-size';
import { type GroupPosition } from '../placement/consistency-token';
import { Deadline } from '../platform/deadline';
import { pause } from '../platform/timers';
import { type CommandResults, type Outcome, type WriteOptions } from './ledger';
import { copyLedgers, missingSetup } from './ledger-setup';
import { type PartitionSet } from './partition-set';
import { type Unit } from './requests';

/** Initial delay before postponed transfers are submitted again. It doubles with each attempt. */
export const MIN_RETRY_DELAY_MS = 2;

export const MAX_RETRY_DELAY_MS = 250;
const MIN_WRITE_MS = 60;

/** With this factor, even calls that are a microsecond apart get very different pauses. */
const JITTER_PER_MS = 618.034;

export const NOT_WRITTEN_OUTCOME = resultInfo(ResultCode.PARTITION_UNAVAILABLE);

/** Commits the chunks of one call, and keeps track of its deadline and of the log positions that it has reached. */
export class CallWriter {
  readonly deadline: Deadline;
  readonly positions: GroupPosition[] = [];
  private chunks = 0;
  private baseOffset = -1;
  private time = 0;
  lastWritten = { callIndex: -1, offset: -1 };

  constructor(
    readonly partitions: PartitionSet,
    private readonly options: WriteOptions,
  ) {
    this.deadline = options.deadline ?? new Deadline(partitions.time, options.timeoutMs);
  }

  /** Records a part of the call's wait for its write. A write to a ledger with one partition has no parts. */
  timed<T>(part: string, work: Promise<T>): Promise<T> {
    if (this.partitions.count > 1) this.options.waits?.record(`write.${part}`, work);
    return work;
  }

  get hasWritten(): boolean {
    return this.chunks > 0;
  }

  /** Hands requests to the coordinator, and resolves to its answers. */
  async coordinate(chunk: Buffer, count: number): Promise<Buffer> {
    const { subject, trace } = this.options;
    const request: SubmitRequest = { type: 1, kind: 'request', chunk, count, subject, trace };
    const { outcomes, others = [], time } = await this.submit('coordinator', 0, request);
    this.positions.push(...others);
    this.chunks++;
    this.baseOffset = -1;
    this.time = Math.max(this.time, time);
    return outcomes;
  }

  /** Waits before the next round. Resolves to false if there is no time left for another round. */
  async pauseBetweenRounds(delayMs: number): Promise<boolean> {
    const { partitions } = this;
    // The length of the pause differs between callers, so that two transactions that block each other do not retry at
    // the same moment. The clock serves as the source of randomness, because the simulator controls it.
    const pauseMs = Math.ceil(delayMs * (1 + ((partitions.time.now() * JITTER_PER_MS) % 1)));
    if (this.remainingMs() <= pauseMs + MIN_RETRY_DELAY_MS) return false;
    // Wait until this node has applied the earlier rounds, because the routing of later rounds depends on them.
    await partitions.reach(this.positions, this.remainingMs());
    if (pauseMs > 0) await pause(partitions.time, pauseMs);
    return true;
  }

  /** Puts the outcomes of one part at their positions in the call. */
  storeOutcomes(
    callIndexes: readonly number[],
    rows: readonly OutcomeRow[],
    { baseOffset }: Committed,
    outcomes: Outcome[],
  ): void {
    callIndexes.forEach((callIndex, i) => {
      outcomes[callIndex] = outcomeAfterRetry(rows[i] as OutcomeRow, outcomes[callIndex] as Outcome);
    });
    const callIndex = callIndexes.at(-1) ?? -1;
    if (callIndex >= this.lastWritten.callIndex) this.lastWritten = { callIndex, offset: baseOffset + rows.length - 1 };
  }

  /** Copies newly created ledgers from partition 0 to the other partitions. */
  async copyLedgers(): Promise<void> {
    const { partitions } = this;
    await partitions.reach(this.positions, this.remainingMs());
    const copies = partitions.all.slice(1).map(async (group) => {
      const missing = await partitions.lookUp(this.remainingMs(), () =>
        missingSetup(partitions.reader(0), partitions.reader(group)),
      );
      const copied = await copyLedgers(missing, partitions.port(group), this.deadline);
      if (copied) this.positions.push({ group, index: copied.index });
    });
    await Promise.all(copies);
  }

  encode(commands: readonly Command[]): Buffer {
    return this.toChunk(encodeCommands(commands), commands.length);
  }

  toChunk(records: Buffer, count: number): Buffer {
    const chunk = encodeRecords(RecordType.Ledger, [records], count);
    if (this.chunks === 0) this.options.checkSize?.(chunk.length);
    return chunk;
  }

  commitRows(partition: number, rows: Buffer): Promise<Committed> {
    return this.commit(partition, encodeRows(rows), rows.length / PACKED_ROW_BYTES);
  }

  /** Commits one chunk of ledger records, and records its log position. */
  async commit(group: number, chunk: Buffer, count: number, onCommit?: (outcomes: Buffer) => void): Promise<Committed> {
    const { subject, trace } = this.options;
    const request: SubmitRequest = { type: 1, kind: 'records', chunk, count, subject, ...(trace && { trace }) };
    // The batches of streams are never held back, so they would take all the room if they counted.
    const endWrite =
      this.options.deadline && this.partitions.count === 1 ? this.partitions.backlog.add(chunk.length) : undefined;
    const committed = await this.submit(`partition_${group}`, group, request, onCommit).finally(endWrite);
    if (committed.outcomes.length !== count * OUTCOME_ROW_BYTES) {
      throw new Error(`The node answered ${committed.outcomes.length} bytes of outcomes for ${count} records.`);
    }
    this.positions.push({ group, index: committed.index }, ...(committed.others ?? []));
    // A call that was written as several chunks has no single base offset.
    this.baseOffset = this.chunks++ === 0 ? committed.baseOffset : -1;
    this.time = Math.max(this.time, committed.time);
    return committed;
  }

  summary(): Pick<CommandResults, 'token' | 'baseOffset' | 'time'> {
    const { partitions, positions, baseOffset, time } = this;
    return {
      token: partitions.tokenOf(positions.length > 0 ? positions : partitions.appliedPositions()),
      baseOffset,
      time,
    };
  }

  /** Every chunk of the call goes through here. Claims of ids and copies of ledgers do not, because they move nothing. */
  private async submit(
    part: string,
    group: number,
    request: SubmitRequest,
    onCommit = (_outcomes: Buffer) => this.options.onCommit?.(),
  ): Promise<Committed> {
    const committed = await this.timed(part, this.partitions.port(group).submit(request, this.deadline));
    onCommit(committed.outcomes);
    return committed;
  }

  /** Whether another write can still be answered. The first one is always tried. */
  get hasTime(): boolean {
    return this.chunks === 0 || this.remainingMs() > MIN_WRITE_MS;
  }

  remainingMs(): number {
    return this.deadline.remainingMs();
  }
}

export function outcomesOf({ first, commands }: Unit, outcomes: readonly Outcome[]): readonly Outcome[] {
  return outcomes.slice(first, first + commands.length);
}

export function isUnfinished(outcome: Outcome): boolean {
  return mustRepeat('result' in outcome ? outcome.result : resultCodeByName(outcome.name));
}

/**
 * Whether a transfer must be submitted again, because it was postponed or was still in flight when the leader changed.
 */
export function mustRepeat(result: ResultCode | undefined): boolean {
  return result === ResultCode.PARTITION_UNAVAILABLE || result === ResultCode.TRANSFER_UNDER_WAY;
}

/**
 * Adjusts the outcome of a resubmitted transfer: if an earlier round of this same call started the transfer, the
 * transfer is not reported as a duplicate.
 */
export function outcomeAfterRetry(row: OutcomeRow, earlier: Outcome): OutcomeRow {
  const wasInFlight = 'result' in earlier && earlier.result === ResultCode.TRANSFER_UNDER_WAY;
  // The log marks a postponed record like a retry, and an attempt that was postponed says nothing about an earlier one.
  if (row.result === ResultCode.PARTITION_UNAVAILABLE) return wasInFlight ? earlier : { ...row, replayed: false };
  return wasInFlight ? { ...row, replayed: earlier.replayed && row.replayed } : row;
}
