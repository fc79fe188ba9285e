import { OUTCOME_ROW_BYTES } from '../../ledger/commands/outcome-row';
import { type SeenOffset, withSeenOffsets } from '../../ledger/commands/seen-offsets';
import { type WriteTrace } from '../../group/node-port';
import { type CrossTransferPartition } from './cross-transfer';
import { type CrossTransferClock } from './cross-transfer-clock';
import { mergedTrace } from '../merged-trace';

/** A record that was committed and applied. */
export interface AppliedRecord {
  readonly outcome: Buffer;
  /** Raft index of its batch. */
  readonly index: number;
}

interface WaitingRecords {
  readonly records: readonly Buffer[];
  readonly traces: readonly WriteTrace[];
  readonly resolve: (applied: readonly AppliedRecord[]) => void;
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
    private readonly time: CrossTransferClock,
    private readonly lingerMs = LINGER_MS,
  ) {}

  /**
   * Commits the records and resolves to their outcomes. If the promise rejects, the records may still have been
   * applied.
   */
  submit(records: readonly Buffer[], traces: readonly WriteTrace[] = []): Promise<readonly AppliedRecord[]> {
    return new Promise((resolve, reject) => {
      this.waiting.push({ records, traces, resolve, reject });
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
      const length = submission.records.reduce((sum, record) => sum + record.length, 0);
      if (chunk.length > 0 && (count + submission.records.length > MAX_RECORDS || bytes + length > MAX_BYTES)) {
        void this.send(chunk);
        chunk = [];
        [count, bytes] = [0, 0];
      }
      chunk.push(submission);
      count += submission.records.length;
      bytes += length;
    }
    void this.send(chunk);
  }

  private async send(chunk: readonly WaitingRecords[]): Promise<void> {
    this.sent += 1;
    try {
      const [first, ...laterRecords] = chunk.flatMap(({ records }) => records);
      if (first === undefined) return;
      const trace = mergedTrace(chunk.flatMap(({ traces }) => traces));
      const sent = [this.partitions ? withSeenOffsets(first, this.partitions.seen()) : first, ...laterRecords];
      const { outcomes, index, baseOffset } = await this.partition().submit(sent, DEADLINE_MS, trace);
      this.partitions?.recordSeen({ partition: this.number, nextOffset: baseOffset + sent.length });
      let at = 0;
      const takeNextOutcome = (): Buffer => outcomes.subarray(at, (at += OUTCOME_ROW_BYTES));
      for (const { records, resolve } of chunk) resolve(records.map(() => ({ outcome: takeNextOutcome(), index })));
    } catch (error) {
      for (const { reject } of chunk) reject(error);
    } finally {
      this.sent -= 1;
      // Flush on the next tick, so that follow-up steps join this batch.
      if (this.sent === 0) this.time.after(0, () => this.flush());
    }
  }
}
