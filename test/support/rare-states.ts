/** The rare states that random tests must reach. A search that never reaches one says nothing about it. */
import { decodeOutcomeRow, isOutcomeRowSet, OUTCOME_ROW_BYTES } from '../../src/ledger/records/outcome-row';
import { ResultCode } from '../../src/ledger/commands/result-codes';
import { type LedgerBatch } from '../../src/ledger/state';
import { type TransferTable } from '../../src/ledger/tables/transfer-table';

export const LEDGER_STATES = [
  'retry of a row that is only in memory',
  'retry of a row that is in memory and on disk',
  'retry of a row that is only on disk',
  'request postponed by a lock or by its rows',
  'batches with equal times in two partitions',
] as const;

export const NODE_STATES = [
  'crash during a snapshot',
  'repair during a snapshot',
  'hold with a number above 2^32',
] as const;

export type RareState = (typeof LEDGER_STATES)[number] | (typeof NODE_STATES)[number];
export type StateCounts = Partial<Record<RareState, number>>;

export class RareStates {
  readonly counts: StateCounts = {};
  /** For each partition and offset, the number of rows after the record's batch. */
  private readonly rowCounts: number[][] = [];
  private readonly partitionsByTime = new Map<number, number>();

  mark(state: RareState, times = 1): void {
    this.counts[state] = (this.counts[state] ?? 0) + times;
  }

  addAll(counts: StateCounts): void {
    for (const [state, times] of Object.entries(counts)) this.mark(state as RareState, times);
  }

  /** Call this once for each batch of records, right after it was applied. It reads no row, so it disturbs no cache. */
  observe(partition: number, batch: Omit<LedgerBatch, 'kind'>, outcomes: Buffer, table: TransferTable): void {
    if ((this.partitionsByTime.get(batch.time) ?? partition) !== partition)
      this.mark('batches with equal times in two partitions');
    this.partitionsByTime.set(batch.time, partition);
    const rowCounts = (this.rowCounts[partition] ??= []);
    for (let at = 0; at < outcomes.length; at += OUTCOME_ROW_BYTES) {
      rowCounts[batch.baseOffset + at / OUTCOME_ROW_BYTES] = table.count;
      const row = isOutcomeRowSet(outcomes, at) ? decodeOutcomeRow(outcomes, at) : undefined;
      if (row && row.hold > 2 ** 32) this.mark('hold with a number above 2^32');
      if (!row?.replayed) continue;
      const end = rowCounts[row.offset];
      if (row.result === ResultCode.PARTITION_UNAVAILABLE) this.mark('request postponed by a lock or by its rows');
      else if (row.amount === 0n || end === undefined) continue;
      else if (end <= table.rows.first) this.mark('retry of a row that is only on disk');
      else this.mark(`retry of a row that is ${end <= table.spilled ? 'in memory and on disk' : 'only in memory'}`);
    }
  }

  /** Call this before the batches of another cluster are observed. */
  forgetLogs(): void {
    this.rowCounts.length = 0;
    this.partitionsByTime.clear();
  }

  hasReached(states: readonly RareState[]): boolean {
    return states.every((state) => state in this.counts);
  }

  text(states: readonly RareState[]): string {
    return `rare states:\n${states.map((state) => `  ${this.counts[state] ?? 'never:'} ${state}\n`).join('')}`;
  }
}
