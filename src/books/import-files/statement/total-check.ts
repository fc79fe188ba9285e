/** Checks the totals and subtotals of a statement against its rows. */
import { type Decimal } from 'decimal.js';
import { formatDecimal, ZERO } from './exact';
import { type MoneyField } from './statement-fields';
import { type StatementEntry } from './statement-reader';
import { type SummaryRow } from './summary-rows';

/** Maximum number of unmatched totals to keep. A total may refer to rows further down. */
const MAX_UNMATCHED_TOTALS = 1000;

export class Sums {
  received = ZERO;
  paid = ZERO;
  fees = ZERO;
  /** Sum of the debit column. Unlike `paid`, this sum is reduced by refunds in that column. */
  debits = ZERO;
  /** Whether the rows have a debit or a credit column. */
  hasSides = false;
  rows = 0;

  add({ gross, fee, texts }: StatementEntry): void {
    if (gross.isNegative()) this.paid = this.paid.minus(gross);
    else this.received = this.received.plus(gross);
    if (!fee.isZero()) this.fees = this.fees.plus(fee);
    if (/[1-9]/.test(texts.get('debit') ?? '')) this.debits = this.debits.minus(gross);
    this.hasSides ||= texts.has('debit') || texts.has('credit');
    this.rows++;
  }

  get gross(): Decimal {
    return this.received.minus(this.paid);
  }
}

/** Sums for a range of rows. A total may cover only the booked rows or all listed rows, so both are tracked. */
class ScopeSums {
  readonly counted = new Sums();
  readonly listed = new Sums();

  add(entry: StatementEntry): void {
    if (entry.isCounted) this.counted.add(entry);
    this.listed.add(entry);
  }
}

export class TotalCheck {
  private readonly fileTotals = new ScopeSums();
  private section = new ScopeSums();
  private isSectionClosed = false;
  private unmatchedTotals: SummaryRow[] = [];
  private isUnsigned = false;
  isUsed = false;

  constructor(private readonly report: (line: number, message: string) => void) {}

  /** The sum of the rows so far. */
  get sums(): Sums {
    return this.fileTotals.counted;
  }

  entry(entry: StatementEntry): void {
    if (this.isSectionClosed) this.section = new ScopeSums();
    this.isSectionClosed = false;
    this.isUnsigned ||= entry.texts.has('direction');
    this.fileTotals.add(entry);
    this.section.add(entry);
  }

  total(total: SummaryRow): void {
    if (Object.keys(total.totals).length === 0) return;
    this.isUsed = true;
    this.isSectionClosed = true;
    this.unmatchedTotals.push(total);
    if (this.section.listed.rows > 0) this.dropMatchedTotals([this.section, this.fileTotals]);
    if (this.unmatchedTotals.length > MAX_UNMATCHED_TOTALS) this.finish([]);
  }

  /**
   * Checks the remaining totals at the end of the file.
   * @param accounts the sums of each account. They are needed because a file with several currencies has one total per
   *   currency.
   */
  finish(accounts: readonly Sums[]): void {
    this.dropMatchedTotals([this.section, this.fileTotals]);
    for (const total of this.unmatchedTotals) {
      if (accounts.some((sums) => this.describeMismatch(total, sums) === undefined)) continue;
      this.report(total.line, this.describeMismatch(total, this.fileTotals.counted) ?? '');
    }
    this.unmatchedTotals = [];
  }

  private dropMatchedTotals(scopes: readonly ScopeSums[]): void {
    const candidateSums = scopes.flatMap(({ counted, listed }) => [counted, listed]);
    this.unmatchedTotals = this.unmatchedTotals.filter((total) =>
      candidateSums.every((sums) => this.describeMismatch(total, sums) !== undefined),
    );
  }

  private describeMismatch({ kind, totals }: SummaryRow, sums: Sums): string | undefined {
    const statedTotals = Object.entries(totals) as [MoneyField, Decimal][];
    for (const [field, figure] of statedTotals) {
      const expected = this.expected(kind, field, sums, statedTotals.length === 1);
      const isSigned = kind === 'total' && !this.isUnsigned && (field === 'amount' || field === 'net');
      if (expected.some((sum) => (isSigned ? sum.equals(figure) : sum.abs().equals(figure.abs())))) continue;
      if (kind !== 'total' && figure.isZero() && statedTotals.length > 1) continue;
      return `the total is ${formatDecimal(figure)}, but the rows add up to ${formatDecimal(expected[0] ?? ZERO)}`;
    }
    return undefined;
  }

  /** Returns the values that a total in this column could legitimately have, the most likely one first. */
  private expected(kind: SummaryRow['kind'], field: MoneyField, sums: Sums, isOnlyFigure: boolean): Decimal[] {
    const { received, paid, fees, debits, gross } = sums;
    if (field === 'fee') return [fees];
    if (field === 'net') return [gross.minus(fees)];
    if (kind === 'total-in') return sums.hasSides ? [received, gross.plus(debits)] : [received];
    if (kind === 'total-out') return sums.hasSides ? [paid, debits] : [paid];
    if (field === 'amount') return this.isUnsigned ? [gross, received.plus(paid)] : [gross];
    const columnSum = field === 'debit' ? debits : gross.plus(debits);
    return isOnlyFigure ? [columnSum, gross] : [columnSum];
  }
}
