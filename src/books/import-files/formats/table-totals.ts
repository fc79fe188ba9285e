/** Recognizes and verifies the totals row below a list of accounts or transfers. */
import { type Decimal } from 'decimal.js';
import { type TableOptions } from './table-options';
import { type ImportRow } from '../import-row';
import { type ValidationErrors } from '../needs';
import { parseExact, formatDecimal, ZERO } from '../statement/exact';
import { labelOf } from '../statement/words';

export interface TotalRow {
  readonly line: number;
  /** The row's values as pairs of field and text. */
  readonly entries: readonly (readonly [string, string])[];
}

/** Returns whether the first non-empty cell is a word like "Total" and all other cells are numbers or empty. */
export function hasTotalLabel(cells: readonly string[]): boolean {
  const first = cells.find((cell) => cell !== '' && cell.trim() !== '') ?? '';
  if (first.length > 30) return false;
  const label = labelOf(first);
  if (label?.kind !== 'total' || !label.isWholeCell) return false;
  return cells.slice(cells.indexOf(first) + 1).every((cell) => /^\s*$|^\D{0,4}\d[\d.,'’\s]*\D{0,4}$/.test(cell));
}

const MAX_NOTES = 20;

/**
 * Verifies totals. Rows must be added in order. A total may cover all rows above it, or only the rows since the
 * previous total.
 */
export class TableTotals {
  private readonly fileSums = new Map<string, Decimal>();
  private readonly sectionSums = new Map<string, Decimal>();
  /**
   * Lines that look like a total but define an account, such as one named "Total". A line counts as an account if its
   * limits differ from the sums of the rows above it.
   */
  readonly dataLines = new Set<number>();
  readonly notes: string[] = [];

  /** @param errors undefined if the totals should not be verified */
  constructor(
    private readonly table: Pick<TableOptions, 'amounts' | 'unit'>,
    private readonly errors: ValidationErrors | undefined,
  ) {}

  row({ transfer, account }: ImportRow): void {
    const moneyValues = {
      amount: transfer?.amount,
      min_balance: account?.minBalance,
      max_balance: account?.maxBalance,
    };
    for (const [field, text] of Object.entries(moneyValues)) {
      const figure = parseExact(text ?? '');
      if (!figure) continue;
      for (const sums of [this.fileSums, this.sectionSums]) sums.set(field, figure.plus(sums.get(field) ?? 0));
    }
  }

  total({ line, entries }: TotalRow): void {
    const mismatch = this.mismatch(entries, this.sectionSums) && this.mismatch(entries, this.fileSums);
    this.sectionSums.clear();
    const name = entries.find(([field]) => field === 'name')?.[1].trim();
    if (mismatch !== undefined && name && this.errors) {
      this.dataLines.add(line);
      return this.note(
        `line ${line} opens an account named ${name}, since its limits are not the totals of the others`,
      );
    }
    if (mismatch !== undefined) this.errors?.addMismatch(line, mismatch);
    this.note(`line ${line} is a total, and is not imported`);
  }

  private note(text: string): void {
    if (this.notes.length < MAX_NOTES) this.notes.push(text);
  }

  private mismatch(entries: TotalRow['entries'], sums: ReadonlyMap<string, Decimal>): string | undefined {
    for (const [field, text] of entries) {
      if (!['amount', 'min_balance', 'max_balance'].includes(field)) continue;
      const figure = parseExact(this.table.amounts.readSigned(text).text)?.times(this.table.unit?.size ?? 1);
      const sum = sums.get(field) ?? ZERO;
      if (figure && !figure.equals(sum))
        return `the total is ${formatDecimal(figure)}, but the rows add up to ${formatDecimal(sum)}`;
    }
    return undefined;
  }
}
