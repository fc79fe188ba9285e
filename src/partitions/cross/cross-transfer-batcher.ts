import { encodeCommands } from '../../ledger/codecs/command-codec';
import { type Command, type EncodedStep } from '../../ledger/commands/commands';
import { OUTCOME_ROW_BYTES } from '../../ledger/records/outcome-row';
import { type SeenOffset, withSeenOffsets } from '../../ledger/codecs/seen-offsets';
import { encodeRecords, RecordType, RECORD_LENGTH_BYTES } from '../../log/chunk';
import { type WriteTrace } from '../../group/node-port';
import { type CrossTransferPartition } from './cross-transfer';
import { type Timeouts } from '../../platform/timers';
import { mergedTrace } from '../merged-trace';
import { Deadline } from '../../platform/deadline';

/** A record that was committed and applied. */
export interface AppliedRecord {
  readonly outcome: Buffer;
  /** Raft index of its batch. */
  readonly index: number;
}

/** Consecutive records that were committed and applied together. */
export interface AppliedRecords {
  /** One outcome row for each record. */
  readonly outcomes: Buffer;
  /** Raft index of their batch. */
  readonly index: number;
}

export function separateRecords({ outcomes, index }: AppliedRecords): AppliedRecord[] {
  const records: AppliedRecord[] = [];
  for (let at = 0; at < outcomes.length; at += OUTCOME_ROW_BYTES)
    records.push({ outcome: outcomes.subarray(at, at + OUTCOME_ROW_BYTES), index });
  return records;
}

interface WaitingRecords {
  /** The records, each preceded by its length. */
  readonly body: Buffer;
  readonly count: number;
  readonly traces: readonly WriteTrace[];
  readonly resolve: (applied: AppliedRecords) => void;
  readonly reject: (error: unknown) => void;
}

/** Tracks, for each partition, the latest log offset that the sender of cross-partition steps has seen. */
export interface SeenPartitions {
  seen(): readonly SeenOffset[];
  /** Called when a partition has responded. */
  recordSeen(partition: SeenOffset): void;
}

const MAX_RECORDS = 1_000;
const MAX_BYTES = 256 << 10;
const DEADLINE_MS = 5_000;
/** Maximum time that records wait for the previous chunk's response before they are sent anyway. */
const LINGER_MS = 50;

/**
 * Batches the records of many transfers that go to one partition. While one chunk is in flight, the next records
 * accumulate, so that they share one commit. The records of one call always go into the same chunk, so they are applied
 * atomically.
 */
export class CrossTransferBatcher {
  private waiting: WaitingRecords[] = [];
  /** Number of chunks in flight. */
  private sent = 0;
  private cancelFlushTimer = (): void => undefined;

  constructor(
    private readonly number: number,
    private readonly partition: () => CrossTransferPartition,
    /**
     * Tracks the offsets in other partitions that the records depend on. Undefined if the records depend on no other
     * partition.
     */
    private readonly partitions: SeenPartitions | undefined,
    private readonly time: Timeouts,
    private readonly lingerMs = LINGER_MS,
  ) {}

  /**
   * Commits the records and resolves to their outcomes. If the promise rejects, the records may still have been
   * applied.
   */
  submit(records: readonly (Command | EncodedStep)[], traces: readonly WriteTrace[] = []): Promise<AppliedRecords> {
    if (records.length === 0) return Promise.resolve({ outcomes: Buffer.alloc(0), index: 0 });
    const body = encodeCommands(records);
    return new Promise((resolve, reject) => {
      this.waiting.push({ body, count: records.length, traces, resolve, reject });
      if (this.waiting.length > 1) return;
      this.cancelFlushTimer = this.time.after(this.sent === 0 ? 0 : this.lingerMs, () => this.flush());
    });
  }

  private flush(): void {
    const { waiting } = this;
    if (waiting.length === 0) return;
    this.cancelFlushTimer();
    this.waiting = [];
    let chunk: WaitingRecords[] = [];
    let [count, bytes] = [0, 0];
    for (const submission of waiting) {
      const { length } = submission.body;
      if (chunk.length > 0 && (count + submission.count > MAX_RECORDS || bytes + length > MAX_BYTES)) {
        void this.send(chunk);
        chunk = [];
        [count, bytes] = [0, 0];
      }
      chunk.push(submission);
      count += submission.count;
      bytes += length;
    }
    void this.send(chunk);
  }

  private async send(chunk: readonly WaitingRecords[]): Promise<void> {
    this.sent += 1;
    try {
      const total = chunk.reduce((sum, { count }) => sum + count, 0);
      const trace = mergedTrace(chunk.flatMap(({ traces }) => traces));
      const { outcomes, index, baseOffset } = await this.partition().submit(
        this.encode(chunk, total),
        total,
        new Deadline(this.time, DEADLINE_MS),
        trace,
      );
      this.partitions?.recordSeen({ partition: this.number, nextOffset: baseOffset + total });
      let at = 0;
      for (const { count, resolve } of chunk)
        resolve({ outcomes: outcomes.subarray(at, (at += count * OUTCOME_ROW_BYTES)), index });
    } catch (error) {
      for (const { reject } of chunk) reject(error);
    } finally {
      this.sent -= 1;
      // Flush on the next tick, so that follow-up steps join this batch.
      if (this.sent === 0) this.time.after(0, () => this.flush());
    }
  }

  /** The first record of the chunk carries the offsets that the sender has seen. */
  private encode(chunk: readonly WaitingRecords[], count: number): Buffer {
    const bodies = chunk.map(({ body }) => body);
    const first = bodies[0] as Buffer;
    if (this.partitions === undefined) return encodeRecords(RecordType.Ledger, bodies, count);
    const firstEnd = RECORD_LENGTH_BYTES + first.readUInt32LE(0);
    const record = withSeenOffsets(first.subarray(RECORD_LENGTH_BYTES, firstEnd), this.partitions.seen());
    const length = Buffer.alloc(RECORD_LENGTH_BYTES);
    length.writeUInt32LE(record.length);
    return encodeRecords(RecordType.Ledger, [length, record, first.subarray(firstEnd), ...bodies.slice(1)], count);
  }
}
