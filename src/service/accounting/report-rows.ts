/** Builds the rows and totals of a report from sums of accounts. */
import { ACCOUNT_TYPES, type AccountType, onNormalSide } from '../../ledger/accounting/chart';
import { formatMinor } from '../../ledger/commands/amounts';
import { compareNames } from '../../proof/period-seal';
import { type RateText } from '../../text/rates';
import { invalid } from '../errors';
import { addSums, closingOf, NO_SUMS, type Sums } from './partition-sums';
import { isIncomeOrExpense } from './retained-earnings';

export const REPORT_KINDS = ['trial-balance', 'balance-sheet', 'income'] as const;
export type ReportKind = (typeof REPORT_KINDS)[number];

/** Maximum number of rows in a report. Even with the longest names, this many rows fit into a gRPC message of 4 MiB. */
export const MAX_REPORT_ROWS = 10_000;
const MAX_UNCOVERED_NAMES = 100;
export const ROUNDING_ROW = 'rounding';

export interface ReportRow {
  readonly name: string;
  readonly type: AccountType | null;
  readonly accounts: number;
  readonly opening: string;
  readonly debits: string;
  readonly credits: string;
  readonly closing: string;
  readonly amount: string;
}

/** The parts of a row: the account with its name, the groups of the next level, and what their rounding leaves over. */
export interface ReportBranch {
  readonly name: string;
  readonly rows: ReportRow[];
  readonly too_large?: true;
}

export interface Report {
  readonly rows: ReportRow[];
  readonly types: ReportRow[];
  readonly total: ReportRow;
  readonly net_income: string;
  readonly closed: boolean;
  /** How many accounts with postings match no entry of the chart, and the names of their first rows. */
  readonly uncovered: { readonly accounts: number; readonly names: string[] };
  /** In a report with a fiscal year, the net income from before that year and from within it. */
  readonly earnings?: { readonly year_start: number; readonly retained: string; readonly current_year: string };
  /** In a report in a base currency, the rate of each ledger that it covers, ordered by code. */
  readonly conversion?: { readonly base: string; readonly rates: RateText[] };
  readonly branches?: ReportBranch[];
}

export interface TypedSums extends Sums {
  readonly name: string;
  readonly type: AccountType | undefined;
}

/** What a report is built from. Amounts are minor units at `scale`. */
export interface ReportSums {
  readonly sums: readonly TypedSums[];
  /** What a conversion's rounding has left over. These rows are never merged with an account of the same name. */
  readonly rounding?: readonly TypedSums[];
  /** The net income from before the fiscal year, or 0 if the report has none. */
  readonly retained: bigint;
  readonly scale: number;
}

export function checkRowCount({ length }: readonly unknown[]): void {
  if (length <= MAX_REPORT_ROWS) return;
  const message =
    `The report would have more than ${MAX_REPORT_ROWS} rows. Give a smaller depth or a prefix, or export the trial ` +
    'balance as CSV, which has no limit: "ledger report trial-balance --output csv", format=csv or ExportTrialBalance.';
  throw invalid('depth', 'REPORT_TOO_LARGE', message);
}

export function sortRows(rows: readonly TypedSums[]): TypedSums[] {
  return [...rows].sort((a, b) => compareNames(a.name, b.name) || typeOrder(a) - typeOrder(b));
}

export function earningsOf(sums: readonly TypedSums[]): bigint {
  return closingOf(sums.filter(isIncomeOrExpense).reduce(addSums, NO_SUMS));
}

/**
 * Adds up the rows that have the same key. A merged row has an account type only if all its parts have the same type.
 */
export function mergeRows(rows: readonly TypedSums[], keyOf: (row: TypedSums) => string): TypedSums[] {
  const sumsByKey = new Map<string, TypedSums>();
  for (const row of rows) {
    const sum = sumsByKey.get(keyOf(row));
    const type = sum === undefined || sum.type === row.type ? row.type : undefined;
    sumsByKey.set(keyOf(row), { ...addSums(sum ?? NO_SUMS, row), name: row.name, type });
  }
  return [...sumsByKey.values()];
}

function typeOrder({ type }: TypedSums): number {
  return type ? ACCOUNT_TYPES.indexOf(type) : ACCOUNT_TYPES.length;
}

function netIncomeOf(sums: readonly TypedSums[]): bigint {
  const { credits, debits } = sums.filter(isIncomeOrExpense).reduce(addSums, NO_SUMS);
  return credits - debits;
}

export function buildReport(
  { kind, yearStart }: { readonly kind: ReportKind; readonly yearStart?: number },
  { sums: accountSums, rounding = [], retained, scale }: ReportSums,
): Omit<Report, 'closed'> {
  const isReported = (row: TypedSums): boolean =>
    kind === 'trial-balance' || isIncomeOrExpense(row) === (kind === 'income');
  const listed = (rows: readonly TypedSums[]): TypedSums[] =>
    kind === 'trial-balance' ? mergeRows(rows, ({ name }) => name) : rows.filter(isReported);
  const sums = [...accountSums, ...rounding];
  const reportedSums = sums.filter(isReported);
  const formatAmount = (minor: bigint): string => formatMinor(minor, scale);
  const rowOf = (row: TypedSums): ReportRow => ({
    name: row.name,
    type: row.type ?? null,
    accounts: row.accounts,
    opening: formatAmount(row.opening),
    debits: formatAmount(row.debits),
    credits: formatAmount(row.credits),
    closing: formatAmount(closingOf(row)),
    amount: formatAmount(onNormalSide(row.type, kind === 'income' ? row.credits - row.debits : closingOf(row))),
  });
  const types = mergeRows(reportedSums, ({ type }) => String(type)).sort((a, b) => typeOrder(a) - typeOrder(b));
  // The row for money in transit has no type either, but it counts no accounts.
  const uncovered = sums.filter(({ type, accounts }) => type === undefined && accounts > 0);
  // A trial balance has moved the earlier years out of its income and expenses already. In a balance sheet, the year's
  // part is a difference, so that the sheet balances even if a transfer is made between its two queries.
  const currentYear = earningsOf(sums) - (kind === 'trial-balance' ? 0n : retained);
  return {
    rows: [...listed(accountSums), ...listed(rounding)].map(rowOf),
    types: types.map((row) => rowOf({ ...row, name: row.type ?? '' })),
    total: rowOf({ ...reportedSums.reduce(addSums, NO_SUMS), name: '', type: undefined }),
    net_income: formatAmount(netIncomeOf(sums)),
    uncovered: {
      accounts: uncovered.reduce(addSums, NO_SUMS).accounts,
      names: uncovered.slice(0, MAX_UNCOVERED_NAMES).map(({ name }) => name),
    },
    ...(yearStart !== undefined && {
      earnings: { year_start: yearStart, retained: formatAmount(retained), current_year: formatAmount(currentYear) },
    }),
  };
}
