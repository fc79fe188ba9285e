/** The trial balance, the balance sheet and the income statement. */
import { type Consistency } from '../../group/node-port';
import { type Books } from '../../ledger/accounting/accounting-table';
import { ACCOUNT_TYPES, type AccountType, type Chart, onNormalSide } from '../../ledger/accounting/chart';
import { formatMinor } from '../../ledger/commands/amounts';
import { normaliseName } from '../../ledger/commands/identifiers';
import { type TimeBasis } from '../../partitions/history';
import { type Ledger } from '../../partitions/ledger';
import { definedFields } from '../../platform/values';
import { compareNames } from '../../proof/period-seal';
import { type CallContext } from '../call-context';
import { type Budget, remainingTimeoutMs, remainingWorkMs, withoutDeadline, withTimeout } from '../deadline';
import { invalid } from '../errors';
import { catchUp, type Read, readAt } from '../ledger/reads';
import { checkedZone, endOfPresent, fiscalYearStart } from './calendar';
import { existingLedger } from './ledger-lookup';
import { addSums, closingOf, isInTransit, type AccountSums, NO_SUMS, partitionSums, type Sums } from './partition-sums';
import { authorizeNames } from './readable-names';
import { isIncomeOrExpense, RETAINED_EARNINGS } from './retained-earnings';
import { typeSums } from './type-sums';

export const REPORT_KINDS = ['trial-balance', 'balance-sheet', 'income'] as const;
export type ReportKind = (typeof REPORT_KINDS)[number];

/** Maximum number of rows in a report. Even with the longest names, this many rows fit into a gRPC message of 4 MiB. */
export const MAX_REPORT_ROWS = 10_000;
export const MAX_REPORT_DEPTH = 64;
const MAX_UNCOVERED_NAMES = 100;
/**
 * Name of the report row for money in transit. At the end of the range, this money has left the payer's partition but
 * has not reached the payee's partition.
 */
const IN_TRANSIT_ROW = 'in-transit';

export interface ReportRequest {
  readonly ledger: string;
  readonly kind: ReportKind;
  readonly from: number | undefined;
  readonly to: number | undefined;
  readonly by: TimeBasis;
  /** Number of name segments by which accounts are grouped into rows. With 0, each account has its own row. */
  readonly depth: number;
  readonly prefix: string;
  /**
   * The month and day on which the fiscal year begins in `timeZone`. A balance sheet defaults to 01-01, and a trial
   * balance to no fiscal years.
   */
  readonly fiscalYearStart?: string;
  readonly timeZone?: string;
}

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
}

interface TypedSums extends Sums {
  readonly name: string;
  readonly type: AccountType | undefined;
}

export async function readReport(
  ledger: Ledger,
  request: ReportRequest,
  consistency: Consistency,
  { access, budget, quotaOwner }: CallContext,
): Promise<Read<Report>> {
  const { kind, by, depth } = request;
  const prefix = checkedPrefix(request);
  authorizeNames(access, request.ledger, prefix);
  const { value, position } = await readAt(ledger, consistency, budget, (reader) => ({
    scale: existingLedger(reader, request.ledger).scale,
    books: reader.books(request.ledger),
  }));
  const { chart, closed } = chartOfRange(value.books, request.to);
  // This node may have heard of the close only after it asked for the position of a partition that it does not hold.
  const isRemote = Array.from({ length: ledger.partitionCount }).some((_, partition) => !ledger.holds(partition));
  if (closed && isRemote && consistency.level !== 'STALE') await catchUp(ledger, budget);
  const { from, to, yearStart } = timesOf(request);
  const query = {
    ledger: request.ledger,
    by,
    prefix,
    chart: chart?.entries.map(({ pattern }) => pattern) ?? [],
    withPostings: true,
    limit: MAX_REPORT_ROWS + 1,
    ...(depth > 0 && { depth }),
  };
  const { scale } = value;
  const sumsIn = async (range: { from?: number; to?: number }, within: Budget): Promise<TypedSums[]> => {
    const read = partitionSums(ledger, { ...query, ...range, caller: quotaOwner }, scale, remainingWorkMs(within));
    const parts = await withTimeout(read, remainingTimeoutMs(within), 'read');
    const rows = typedSums(ledger, parts.flat(), chart);
    if ([rows, ...parts].every(({ length }) => length <= MAX_REPORT_ROWS)) return rows;
    const message = `The report would have more than ${MAX_REPORT_ROWS} rows. Give a smaller depth, or a prefix.`;
    throw invalid('depth', 'REPORT_TOO_LARGE', message);
  };
  let sums = await sumsIn(definedFields({ from, to }), budget);
  if (yearStart === undefined) return { value: { ...buildReport(kind, sums, scale), closed }, position };
  const allEarnings = earningsOf(sums);
  // In a large ledger each query may need most of the time, and an HTTP caller cannot ask for more.
  const nextStep = withoutDeadline(budget);
  let retained: bigint;
  if (kind === 'trial-balance') {
    const earlier = await sumsIn({ to: yearStart }, nextStep);
    retained = earningsOf(earlier);
    sums = withRetainedEarnings(sums, earlier);
  } else {
    const earlierYears = { ledger: request.ledger, by, prefix, to: yearStart, chart, scale };
    const sumsOf = await typeSums(ledger, earlierYears, { budget: nextStep, quotaOwner });
    retained = closingOf(addSums(sumsOf('income'), sumsOf('expense')));
  }
  const earnings = {
    year_start: yearStart,
    retained: formatMinor(retained, scale),
    // The year's part is a difference, so that the sheet balances even if a transfer is made between the two queries.
    current_year: formatMinor(allEarnings - retained, scale),
  };
  return { value: { ...buildReport(kind, sums, scale), closed, earnings }, position };
}

/** Returns a report's range and, if the report has a fiscal year, the start of that year. */
function timesOf(request: ReportRequest): Pick<ReportRequest, 'from' | 'to'> & { yearStart?: number } {
  const { kind, from, to, fiscalYearStart: firstDay = '' } = request;
  const zone = checkedZone(request.timeZone ?? '');
  if (kind === 'income' || (kind === 'trial-balance' && firstDay === '')) return { from, to };
  const end = to ?? endOfPresent();
  const yearStart = fiscalYearStart(from === undefined ? end : from + 1, firstDay, zone);
  if (kind === 'trial-balance') return { from: from ?? yearStart, to, yearStart };
  // Only effective times can lie in the future.
  return { from, to: request.by === 'effective' ? end : to, yearStart };
}

/** Moves the income and expenses of earlier years from the opening balances to a row of equity. */
function withRetainedEarnings(sums: readonly TypedSums[], earlier: readonly TypedSums[]): TypedSums[] {
  const moved = earlier.filter(isIncomeOrExpense).map((row) => ({ ...row, ...NO_SUMS, opening: -closingOf(row) }));
  const retained: TypedSums = { ...NO_SUMS, name: RETAINED_EARNINGS, type: 'equity', opening: earningsOf(earlier) };
  return mergeRows([...sums, ...moved, retained], ({ name, type }) => `${type} ${name}`);
}

function earningsOf(sums: readonly TypedSums[]): bigint {
  return closingOf(sums.filter(isIncomeOrExpense).reduce(addSums, NO_SUMS));
}

function checkedPrefix({ kind, from, to, depth, prefix }: ReportRequest): string {
  if (from !== undefined && kind === 'balance-sheet') {
    throw invalid('from', 'FILTER_INVALID', 'A balance sheet shows one moment, so it takes "to" but not "from".');
  }
  if (from !== undefined && to !== undefined && from > to) {
    throw invalid('from', 'FILTER_INVALID', '"from" is later than "to".');
  }
  if (depth > MAX_REPORT_DEPTH) throw invalid('depth', 'FILTER_INVALID', `The depth is at most ${MAX_REPORT_DEPTH}.`);
  const normalisedPrefix = prefix === '' ? '' : normaliseName(prefix);
  if (normalisedPrefix !== undefined) return normalisedPrefix;
  throw invalid('prefix', 'FILTER_INVALID', 'The prefix is not the beginning of a valid account name.');
}

/**
 * Returns the chart that applies to a report's range. A closed period keeps the chart that it was closed with, so that
 * setting a new chart does not change the reports of that period. A period that was closed without a chart has none.
 */
export function chartOfRange(
  { chart, periods }: Books,
  to: number | undefined,
): { chart: Chart | undefined; closed: boolean } {
  const period = periods.find(({ before }) => to !== undefined && to <= before);
  return { chart: period ? period.chart : chart, closed: period !== undefined };
}

/** Merges the sums of all partitions into one row per name and account type. */
function typedSums(ledger: Ledger, sums: readonly AccountSums[], chart: Chart | undefined): TypedSums[] {
  const ordinaryAccountSums = sums.filter(({ name }) => !isInTransit(ledger, name));
  const rows = mergeRows(
    ordinaryAccountSums.map((part) => ({ ...part, type: chart?.entries[part.entry]?.type })),
    ({ name, type }) => `${type} ${name}`,
  );
  // Every cross-partition transfer passes through two in-transit accounts, so only the net amounts of those accounts
  // are meaningful.
  const { opening, debits, credits } = sums.filter(({ name }) => isInTransit(ledger, name)).reduce(addSums, NO_SUMS);
  const smallerSide = debits < credits ? debits : credits;
  const inTransitSums = {
    name: IN_TRANSIT_ROW,
    type: undefined,
    accounts: 0,
    opening,
    debits: debits - smallerSide,
    credits: credits - smallerSide,
  };
  if (opening !== 0n || debits !== credits) rows.push(inTransitSums);
  return rows.sort((a, b) => compareNames(a.name, b.name) || typeOrder(a) - typeOrder(b));
}

/**
 * Adds up the rows that have the same key. A merged row has an account type only if all its parts have the same type.
 */
function mergeRows(rows: readonly TypedSums[], keyOf: (row: TypedSums) => string): TypedSums[] {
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

function buildReport(kind: ReportKind, sums: readonly TypedSums[], scale: number): Omit<Report, 'closed'> {
  const reportedSums = sums.filter((row) => kind === 'trial-balance' || isIncomeOrExpense(row) === (kind === 'income'));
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
  return {
    rows: (kind === 'trial-balance' ? mergeRows(reportedSums, ({ name }) => name) : reportedSums).map(rowOf),
    types: types.map((row) => rowOf({ ...row, name: row.type ?? '' })),
    total: rowOf({ ...reportedSums.reduce(addSums, NO_SUMS), name: '', type: undefined }),
    net_income: formatAmount(netIncomeOf(sums)),
    uncovered: {
      accounts: uncovered.reduce(addSums, NO_SUMS).accounts,
      names: uncovered.slice(0, MAX_UNCOVERED_NAMES).map(({ name }) => name),
    },
  };
}
