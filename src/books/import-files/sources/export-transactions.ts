/**
 * Brings the rows of each transaction of an export together. Under rules version 4, the transfers of a cross-partition
 * transaction have different times, so other rows can lie between them.
 */
import { UsageError } from '../../../errors/command-errors';

export type ExportRow = Readonly<Record<string, string>>;

/** The rows of a transaction are seconds apart. If more transactions lie between them, the file's check refuses it. */
const MAX_RECENT_TRANSACTIONS = 100_000;
const MAX_INTERLEAVED_TRANSACTIONS = 5_000_000;

export class ExportTransactions {
  /** The last line of each transaction that other rows interrupt. */
  readonly interleaved = new Map<string, number>();
  private current: string | undefined;
  private recent = new Set<string>();
  private older = new Set<string>();
  private readonly waiting = new Map<string, ExportRow[]>();
  private readonly transactionsOfWaitingIds = new Map<string | undefined, string>();

  /** @param lastLines the `interleaved` of an earlier pass over the file. The first pass moves no rows. */
  constructor(private readonly lastLines?: ReadonlyMap<string, number>) {}

  get waitingRows(): number {
    return this.transactionsOfWaitingIds.size;
  }

  /**
   * Returns the rows that are due at this line. A transaction takes the place of its last row, because that row may need
   * money from any row before it.
   */
  add(row: ExportRow, line: number): readonly ExportRow[] {
    const { id = '', transaction = '', pending_id: hold, reverses = hold } = row;
    if (!this.lastLines) this.survey(transaction, line);
    const needed = this.transactionsOfWaitingIds.get(reverses) ?? transaction;
    if (needed !== transaction)
      throw new UsageError(
        `import: line ${line} of the export refers to transaction ${needed}, which ends in line ${this.lastLines?.get(needed)}; move it below that line, and its time to effective_time`,
      );
    const lastLine = this.lastLines?.get(transaction);
    if (lastLine === undefined) return [row];
    const rows = this.waiting.get(transaction) ?? [];
    rows.push(row);
    if (line < lastLine) {
      this.waiting.set(transaction, rows);
      this.transactionsOfWaitingIds.set(id, transaction);
      return [];
    }
    this.waiting.delete(transaction);
    for (const one of rows) this.transactionsOfWaitingIds.delete(one['id'] ?? '');
    return rows;
  }

  private survey(transaction: string, line: number): void {
    const resumes = transaction !== this.current && (this.recent.has(transaction) || this.older.has(transaction));
    this.current = transaction;
    if (transaction === '') return;
    if (resumes || this.interleaved.has(transaction)) this.interleaved.set(transaction, line);
    if (this.interleaved.size > MAX_INTERLEAVED_TRANSACTIONS)
      throw new UsageError(
        `import: the export has more than ${MAX_INTERLEAVED_TRANSACTIONS} interleaved transactions; restore a backup instead`,
      );
    if (this.recent.size >= MAX_RECENT_TRANSACTIONS) [this.older, this.recent] = [this.recent, new Set()];
    this.recent.add(transaction);
  }
}
