/** Reads the trial balance, the balance sheet and the income statement of a ledger. */
import { type Consistency } from '../../group/node-port';
import { type Books } from '../../ledger/accounting/accounting-table';
import { type Chart } from '../../ledger/accounting/chart';
import { normaliseName } from '../../ledger/commands/identifiers';
import { type TimeBasis } from '../../partitions/history';
import { type Ledger } from '../../partitions/ledger';
import { lastOffsetsOf } from '../../partitions/reads/committed-view';
import { definedFields } from '../../platform/values';
import { CLOSE_CAUSES } from '../../proto/close-causes';
import { type CallContext } from '../call-context';
import { type Budget, remainingTimeoutMs, remainingWorkMs, withoutDeadline, withTimeout } from '../deadline';
import { invalid } from '../errors';
import { catchUp, type Read, readAt } from '../ledger/reads';
import { checkedZone, endOfPresent, fiscalYearStart } from './calendar';
import { checkedCauses, requireCompleteReport, requireWholeDays } from './close-check';
import { existingLedger } from './ledger-lookup';
import {
  addSums,
  closingOf,
  isInTransit,
  type AccountSums,
  type LedgerSumsQuery,
  NO_SUMS,
  partitionSums,
} from './partition-sums';
import { authorizeNames } from './readable-names';
import { type BranchSelection, checkedBranchNames, readBranches } from './report-branches';
import {
  buildReport,
  checkRowCount,
  earningsOf,
  MAX_REPORT_ROWS,
  mergeRows,
  type Report,
  type ReportKind,
  type ReportSums,
  sortRows,
  type TypedSums,
} from './report-rows';
import { isIncomeOrExpense, RETAINED_EARNINGS } from './retained-earnings';
import { typeSums } from './type-sums';
import { type DayScope, type RangeEnd, writtenStartOf } from './divided-days';
import { zoneOfRequest } from './ledger-zones';
import { midnightOf } from '../../text/calendar';

export const MAX_REPORT_DEPTH = 64;
/**
 * Name of the report row for money in transit. At the end of the range, this money has left the payer's partition but
 * has not reached the payee's partition.
 */
export const IN_TRANSIT_ROW = 'in-transit';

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
  /** The rows that are also divided into their parts. */
  readonly expand?: readonly string[];
  /** The causes of a wrong profit in spite of which the report is given. */
  readonly accept?: readonly string[];
}

/** A validated request, with the defaults of its range filled in. */
export interface ReportQuery extends Pick<ReportRequest, 'kind' | 'from' | 'to' | 'by' | 'depth' | 'prefix'> {
  readonly yearStart?: number;
  readonly expand: readonly string[];
  /** The effective times that the request has given. */
  readonly ends: readonly RangeEnd[];
  readonly accept: readonly string[];
  /** Selects only the account with this name. */
  readonly name?: string;
}

export interface ReportedLedger extends Pick<LedgerSumsQuery, 'visibleOffsets'> {
  readonly code: string;
  readonly scale: number;
  readonly chart: Chart | undefined;
  /** The end of the last closed period, or 0. */
  readonly closedBefore: number;
}

export async function readReport(
  ledger: Ledger,
  request: ReportRequest,
  consistency: Consistency,
  context: CallContext,
): Promise<Read<Report>> {
  const { value, position } = await readReportedLedger(ledger, request, consistency, context);
  const { query, closed } = value;
  const reported = { ...value, visibleOffsets: closed || query.expand.length === 0 ? undefined : value.lastOffsets };
  const report = await reportWithBranches(query, (part) => readReportSums(ledger, reported, part, context));
  return { value: { ...report, closed }, position };
}

/** What a report needs to know before it reads any sums. */
export interface ReportSetup {
  readonly query: ReportQuery;
  readonly scale: number;
  readonly lastOffsets: readonly number[];
}

/** Validates and authorizes a request for the report of one ledger. */
export async function readReportedLedger(
  ledger: Ledger,
  request: ReportRequest,
  consistency: Consistency,
  context: CallContext,
): Promise<Read<ReportSetup & ReportedLedger & { readonly closed: boolean }>> {
  const { access, budget } = context;
  const code = request.ledger;
  const query = await checkedQuery(request, () => zoneOfRequest(ledger, { ledgers: [code] }, context, consistency));
  authorizeNames(access, code, query.prefix);
  const { value, position } = await readAt(ledger, consistency, budget, (reader) => ({
    scale: existingLedger(reader, code).scale,
    ...chartOfRange(reader.books(code), request.to),
    lastOffsets: lastOffsetsOf(reader),
  }));
  if (value.closed) await catchUpWithClose(ledger, consistency, budget);
  await requireWholeDays(ledger, code, query, consistency, context);
  return {
    value: { ...value, code, query: await withWrittenYear(ledger, { code, consistency }, query, context) },
    position,
  };
}

/** @param read must see the same transfers in every call if the query expands rows */
export async function reportWithBranches(
  query: ReportQuery,
  read: (query: ReportQuery) => Promise<ReportSums>,
): Promise<Omit<Report, 'closed'>> {
  const sums = await read(query);
  const report = buildReport(query, sums);
  if (query.expand.length === 0) return report;
  // The fiscal year changes no row of a balance sheet, and would cost a further query.
  const { yearStart: _, ...withoutYear } = query;
  const readPart = (selection: BranchSelection): Promise<ReportSums> =>
    read({ ...(query.kind === 'balance-sheet' ? withoutYear : query), ...selection, accept: CLOSE_CAUSES });
  return { ...report, branches: await readBranches(query.kind, query.expand, sums, readPart) };
}

/** This node may have heard of a close only after it asked for the position of a partition that it does not hold. */
export async function catchUpWithClose(ledger: Ledger, consistency: Consistency, budget: Budget): Promise<void> {
  const isRemote = Array.from({ length: ledger.partitionCount }).some((_, partition) => !ledger.holds(partition));
  if (isRemote && consistency.level !== 'STALE') await catchUp(ledger, budget);
}

/** A trial balance without a fiscal year lists every account as it was booked, and is the way to find what is missing. */
export function showsProfit({ kind, yearStart }: ReportQuery): boolean {
  return kind !== 'trial-balance' || yearStart !== undefined;
}

export async function readReportSums(
  ledger: Ledger,
  reported: ReportedLedger,
  asked: ReportQuery,
  context: CallContext,
): Promise<ReportSums> {
  const { code, scale, chart, visibleOffsets } = reported;
  const { kind, from, to, yearStart, by, depth, prefix, name } = asked;
  const { budget, quotaOwner } = context;
  const query = {
    ledger: code,
    by,
    prefix,
    chart: chart?.entries.map(({ pattern }) => pattern) ?? [],
    withPostings: true,
    visibleOffsets,
    limit: MAX_REPORT_ROWS + 1,
    ...(depth > 0 && { depth }),
    ...definedFields({ name }),
  };
  const sumsIn = async (range: { from?: number; to?: number }, within: Budget): Promise<TypedSums[]> => {
    const read = partitionSums(ledger, { ...query, ...range, caller: quotaOwner }, scale, remainingWorkMs(within));
    const parts = await withTimeout(read, remainingTimeoutMs(within), 'read');
    const rows = typedSums(ledger, parts.flat(), chart);
    for (const list of [rows, ...parts]) checkRowCount(list);
    return rows;
  };
  const sums = await sumsIn(definedFields({ from, to }), budget);
  if (showsProfit(asked)) await requireCompleteReport(ledger, { ...reported, ...asked }, sums, context);
  if (yearStart === undefined) return { sums, retained: 0n, scale };
  // In a large ledger each query may need most of the time, and an HTTP caller cannot ask for more.
  const nextStep = withoutDeadline(budget);
  if (kind === 'trial-balance') {
    const earlier = await sumsIn({ to: yearStart }, nextStep);
    return { sums: withRetainedEarnings(sums, earlier), retained: earningsOf(earlier), scale };
  }
  const earlierYears = { ledger: code, by, prefix, to: yearStart, chart, scale, visibleOffsets };
  const sumsOf = await typeSums(ledger, earlierYears, { budget: nextStep, quotaOwner });
  return { sums, retained: closingOf(addSums(sumsOf('income'), sumsOf('expense'))), scale };
}

/** @param zoneOfLedgers is called only if the report has a fiscal year, and the request has no zone */
export async function checkedQuery(request: ReportRequest, zoneOfLedgers: () => Promise<string>): Promise<ReportQuery> {
  const { kind, by, depth } = request;
  const hasYear = kind === 'balance-sheet' || Boolean(request.fiscalYearStart);
  const timeZone = request.timeZone || (hasYear ? await zoneOfLedgers() : '');
  const expand = checkedBranchNames(request.expand ?? [], depth);
  return {
    kind,
    by,
    depth,
    expand,
    ends: endsOf(request),
    accept: checkedCauses(request.accept ?? []),
    prefix: checkedPrefix(request),
    ...timesOf({ ...request, timeZone }),
  };
}

function endsOf({ from, to, by, timeZone }: ReportRequest): RangeEnd[] {
  const zone = timeZone ? checkedZone(timeZone) : undefined;
  return (by === 'effective' ? [from, to] : []).flatMap((time) =>
    time ? { time, isMidnight: zone?.timeAt(midnightOf(zone.localTime(time))) === time } : [],
  );
}

/** Lets the fiscal year begin with the transfers of its first day, also if they were written in an earlier zone. */
export async function withWrittenYear(
  ledger: Ledger,
  scope: DayScope,
  query: ReportQuery,
  context: CallContext,
): Promise<ReportQuery> {
  if (query.yearStart === undefined || query.by !== 'effective') return query;
  const yearStart = await writtenStartOf(ledger, scope, query.yearStart, context);
  const isDefault = query.from === query.yearStart && !query.ends.some(({ time }) => time === query.from);
  return { ...query, yearStart, ...(isDefault && { from: yearStart }) };
}

/** Returns a report's range and, if the report has a fiscal year, the start of that year. */
function timesOf(request: ReportRequest): Pick<ReportRequest, 'from' | 'to'> & { yearStart?: number } {
  const { kind, from, to, fiscalYearStart: firstDay = '' } = request;
  const zone = checkedZone(request.timeZone ?? '');
  if (kind === 'trial-balance' && firstDay === '') return { from, to };
  const end = to ?? endOfPresent();
  // Both statements end now, so that their profits agree. Only effective times can lie in the future, and a range that
  // begins there asks for such entries.
  const statementEnd = request.by === 'effective' && (from ?? -Infinity) < end ? end : to;
  if (kind === 'income') return { from, to: statementEnd };
  const yearStart = fiscalYearStart(from === undefined ? end : from + 1, firstDay, zone);
  if (kind === 'trial-balance') return { from: from ?? yearStart, to, yearStart };
  return { from, to: statementEnd, yearStart };
}

/** Moves the income and expenses of earlier years from the opening balances to a row of equity. */
export function withRetainedEarnings(sums: readonly TypedSums[], earlier: readonly TypedSums[]): TypedSums[] {
  const moved = earlier.filter(isIncomeOrExpense).map((row) => ({ ...row, ...NO_SUMS, opening: -closingOf(row) }));
  const retained: TypedSums = { ...NO_SUMS, name: RETAINED_EARNINGS, type: 'equity', opening: earningsOf(earlier) };
  return mergeRows([...sums, ...moved, retained], ({ name, type }) => `${type} ${name}`);
}

export function checkRange(from = -Infinity, to = Infinity): void {
  if (from > to) throw invalid('from', 'FILTER_INVALID', '"from" is later than "to".');
}

function checkedPrefix({ kind, from, to, depth, prefix }: ReportRequest): string {
  if (from !== undefined && kind === 'balance-sheet') {
    throw invalid('from', 'FILTER_INVALID', 'A balance sheet shows one moment, so it takes "to" but not "from".');
  }
  checkRange(from, to);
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
): { chart: Chart | undefined; closed: boolean; closedBefore: number } {
  const period = periods.find(({ before }) => to !== undefined && to <= before);
  return {
    chart: period ? period.chart : chart,
    closed: period !== undefined,
    closedBefore: periods.at(-1)?.before ?? 0,
  };
}

/** Merges the sums of all partitions into one row per name and account type. */
export function typedSums(ledger: Ledger, sums: readonly AccountSums[], chart: Chart | undefined): TypedSums[] {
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
  return sortRows(rows);
}
