import { fateOfResult, type RowFates } from '../../../../books/import-files/row-fates';
import { type RowUnit } from '../input-chunks';
import { type RowResult, type RowSink } from '../row-sender';

/** Gives the entries of a journal the fate of the transfers that were made from them. */
export class CountedRows implements RowSink {
  /** @param rowsAt returns the number of entries of the transaction that begins in a line */
  constructor(
    private readonly next: RowSink,
    private readonly fates: RowFates,
    private readonly rowsAt: (line: number) => number,
  ) {}

  async submit(units: readonly RowUnit[], isWholeInput: boolean): Promise<RowResult[]> {
    const results = await this.next.submit(units, isWholeInput);
    let lastLine: number | undefined;
    for (const result of results) {
      const { line } = result.row;
      if (line !== lastLine) this.fates.add(fateOfResult(result), this.rowsAt(line));
      lastLine = line;
    }
    return results;
  }
}
