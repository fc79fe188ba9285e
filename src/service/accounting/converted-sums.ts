/** Converts the sums of several ledgers to one currency without losing a digit, and rounds the result once. */
import { MAX_DIGITS, MAX_SCALE, powerOfTen } from '../../ledger/commands/amounts';
import { addSums, closingOf, NO_SUMS, type Sums } from './partition-sums';
import {
  earningsOf,
  mergeRows,
  type ReportKind,
  type ReportSums,
  ROUNDING_ROW,
  sortRows,
  type TypedSums,
} from './report-rows';
import { isIncomeOrExpense } from './retained-earnings';

/** Enough decimal places for the product of any amount and any rate. */
const EXACT_SCALE = MAX_SCALE + MAX_DIGITS;

/** The sums of a report in the base currency, at `EXACT_SCALE`. */
export interface ExactSums {
  readonly sums: readonly TypedSums[];
  readonly retained: bigint;
}

export const NO_EXACT_SUMS: ExactSums = { sums: [], retained: 0n };

/**
 * Adds one ledger's sums, and merges the rows that have the same name and type.
 * @param rate a normalised decimal
 */
export function addConverted(exact: ExactSums, { sums, retained, scale }: ReportSums, rate: string): ExactSums {
  const [whole = '', fraction = ''] = rate.split('.');
  const factor = BigInt(whole + fraction) * powerOfTen(EXACT_SCALE - scale - fraction.length);
  const converted = sums.map((row) => ({
    ...row,
    opening: row.opening * factor,
    debits: row.debits * factor,
    credits: row.credits * factor,
  }));
  return {
    sums: mergeRows([...exact.sums, ...converted], ({ name, type }) => `${type} ${name}`),
    retained: exact.retained + retained * factor,
  };
}

/**
 * Rounds the rows to `scale`. The net income and the total are rounded from their exact values too, so that all reports
 * agree on them and a ledger still sums to zero. What the rows then lack becomes an income row and an equity row.
 */
export function roundSums(kind: ReportKind, exact: ExactSums, scale: number): ReportSums {
  const sums = roundedRows(kind, sortRows(exact.sums), scale);
  const retained = roundersOf(scale).round(exact.retained);
  return { sums, rounding: roundingRows(kind, exact, sums, scale), retained, scale };
}

/** Rounds each row on its own. */
export function roundedRows(kind: ReportKind, exact: readonly TypedSums[], scale: number): TypedSums[] {
  const { round, byChange, byClosing } = roundersOf(scale);
  return exact.map((row) => {
    const smallerSide = round(row.debits < row.credits ? row.debits : row.credits);
    return { ...row, ...sidesOf(kind === 'income' ? byChange(row) : byClosing(row), smallerSide) };
  });
}

/** Returns what the rounded rows lack. That depends only on the sums of each type, so rows of one type may be merged. */
export function roundingRows(
  kind: ReportKind,
  exact: ExactSums,
  rounded: readonly TypedSums[],
  scale: number,
): TypedSums[] {
  const { round, byChange, byClosing } = roundersOf(scale);
  const earnings =
    kind === 'balance-sheet'
      ? { opening: 0n, change: round(exact.retained) + round(earningsOf(exact.sums) - exact.retained) }
      : byChange(totalOf(exact.sums.filter(isIncomeOrExpense)));
  const income = roundingRow('income', earnings, rounded.filter(isIncomeOrExpense));
  const equity = roundingRow('equity', byClosing(totalOf(exact.sums)), [...rounded, income]);
  return [income, equity].filter(({ opening, debits, credits }) => opening !== 0n || debits !== credits);
}

/** Only two of the opening balance, the change and the closing balance can be rounded. The third follows from them. */
function roundersOf(scale: number): Record<'byChange' | 'byClosing', (row: Sums) => Movement> & {
  round: (value: bigint) => bigint;
} {
  const unit = powerOfTen(EXACT_SCALE - scale);
  const round = (value: bigint): bigint => (value < 0n ? -round(-value) : (value + unit / 2n) / unit);
  return {
    round,
    byChange: (row) => ({ opening: round(row.opening), change: round(row.credits - row.debits) }),
    byClosing: (row) => ({ opening: round(row.opening), change: round(closingOf(row)) - round(row.opening) }),
  };
}

/** Both are credits minus debits. */
interface Movement {
  readonly opening: bigint;
  readonly change: bigint;
}

function sidesOf({ opening, change }: Movement, smallerSide: bigint): Omit<Sums, 'accounts'> {
  return {
    opening,
    debits: smallerSide + (change < 0n ? -change : 0n),
    credits: smallerSide + (change > 0n ? change : 0n),
  };
}

/** Returns the row with which `rows` add up to `target`. */
function roundingRow(type: 'income' | 'equity', target: Movement, rows: readonly Sums[]): TypedSums {
  const { opening, debits, credits } = totalOf(rows);
  const missing = { opening: target.opening - opening, change: target.change - (credits - debits) };
  return { name: ROUNDING_ROW, type, accounts: 0, ...sidesOf(missing, 0n) };
}

function totalOf(rows: readonly Sums[]): Sums {
  return rows.reduce(addSums, NO_SUMS);
}
