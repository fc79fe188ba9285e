/** Sums the transfers of the accounts that match a pattern, by label and by period. */
import { type Consistency } from '../../group/node-port';
import { zoneOfBooks } from '../../ledger/accounting/accounting-table';
import { WILDCARD } from '../../ledger/accounting/name-pattern';
import { formatMinor } from '../../ledger/commands/amounts';
import { type Labels } from '../../ledger/labels/labels';
import { type LabelSumsQuery, SUM_PERIODS, type TimeBasis } from '../../partitions/history';
import { type Ledger } from '../../partitions/ledger';
import { lastOffsetsOf } from '../../partitions/reads/committed-view';
import { IN_TRANSIT_PREFIX } from '../../placement/account-placement';
import { definedFields } from '../../platform/values';
import { parseMinorUnits } from '../../projection/history/number-parsing';
import { type CallContext } from '../call-context';
import { remainingTimeoutMs, remainingWorkMs, withoutDeadline, withTimeout } from '../deadline';
import { invalid } from '../errors';
import { queryPartition } from '../history/every-partition';
import { type Read, readAt } from '../ledger/reads';
import { checkedPattern } from './checked-pattern';
import { checkedRates, type Conversion, conversionError, missingRatesError } from './conversion';
import { coveredLedgers, type CoveredNames } from './converted-reports';
import { addConverted, NO_EXACT_SUMS, roundSums } from './converted-sums';
import { type DayScope, requireOwnDays, requireOwnPeriods } from './divided-days';
import { existingLedger } from './ledger-lookup';
import { addSums, NO_SUMS, type Sums } from './partition-sums';
import { MAX_REPORT_ROWS, mergeRows, type Report, type TypedSums } from './report-rows';
import { catchUpWithClose, chartOfRange, checkRange } from './reports';
import { checkedSumKeys, compareValues, zoneOffsets } from './sum-keys';
import { dayScopeOf, selectAccounts, type TotalsRequest } from './totals';
import { zoneOfRequest } from './ledger-zones';

export interface LabelSumsRequest extends Pick<TotalsRequest, 'ledger' | 'pattern' | 'subaccounts'> {
  /** Keys of labels, and one of SUM_PERIODS. */
  readonly sumBy: readonly string[];
  /** Only transfers that have all these labels count. */
  readonly labels: Labels | undefined;
  readonly from: number | undefined;
  readonly to: number | undefined;
  readonly by: TimeBasis;
  readonly timeZone: string;
  readonly conversion: Conversion | undefined;
}

export interface LabelSum {
  readonly count: number;
  readonly debits: string;
  readonly credits: string;
  /** Credits minus debits. */
  readonly change: string;
}

export interface LabelSums extends Pick<Report, 'conversion'> {
  readonly ledger: string;
  /** A row has a value for each element of `sumBy`. It is null for the transfers without that label. */
  readonly rows: readonly (LabelSum & { readonly values: readonly (string | null)[] })[];
  /** What the rounded rows of converted sums lack of the total. */
  readonly rounding?: LabelSum;
  readonly total: LabelSum;
}

/** What the queries of all ledgers and partitions have in common. */
type Question = Pick<LabelSumsQuery, 'keys' | 'labels' | 'from' | 'to' | 'by' | 'zone' | 'pattern' | 'parent'>;

interface SummedLedger {
  readonly code: string;
  readonly scale: number;
  /** Undefined if the range is closed. It cannot change then, and needs all that `catchUpWithClose` has waited for. */
  readonly visibleOffsets: readonly number[] | undefined;
}

export async function readLabelSums(
  ledger: Ledger,
  request: LabelSumsRequest,
  consistency: Consistency,
  context: CallContext,
): Promise<Read<LabelSums>> {
  const { to, conversion } = request;
  const question = await checkedQuestion(request, () =>
    zoneOfRequest(ledger, { ledgers: conversion?.ledgers ?? [request.ledger] }, context, consistency),
  );
  if (conversion) return readConvertedSums(ledger, request, conversion, question, consistency, context);
  const { accounts, scale } = await selectAccounts(ledger, request, consistency, context);
  const code = accounts.ledger;
  const { value, position } = await readAt(ledger, consistency, context.budget, (reader) => ({
    closed: chartOfRange(reader.books(code), to).closed,
    lastOffsets: lastOffsetsOf(reader),
  }));
  if (value.closed) await catchUpWithClose(ledger, consistency, context.budget);
  await requireSummableDays(ledger, dayScopeOf(accounts, consistency), request, context);
  const summed = { code, scale, visibleOffsets: value.closed ? undefined : value.lastOffsets };
  const groups = await readGroups(ledger, summed, { ...question, ...accounts }, context);
  return { value: formatSums(code, groups, totalOf(groups), scale), position };
}

/** @param zoneOfLedgers is called only if the sums are by a period, and the request has no zone */
export async function checkedQuestion(
  { sumBy, from, to, by, labels, timeZone }: Omit<LabelSumsRequest, 'conversion'>,
  zoneOfLedgers: () => Promise<string>,
): Promise<Question> {
  const keys = checkedSumKeys(sumBy);
  checkRange(from, to);
  const zone = timeZone || (keys.some((key) => 'period' in key) ? await zoneOfLedgers() : '');
  return { keys, by, zone: await zoneOffsets(zone, from, to), ...definedFields({ from, to, labels }) };
}

/** Rejects if the range or a period divides a day that was written in an earlier zone of the ledger. */
export function requireSummableDays(
  ledger: Ledger,
  scope: DayScope,
  { sumBy, from, to, by, timeZone }: Omit<LabelSumsRequest, 'conversion'>,
  context: Pick<CallContext, 'budget' | 'quotaOwner'>,
): Promise<void> {
  const period = SUM_PERIODS.find((name) => sumBy.includes(name));
  if (by === 'posting' || !period) return requireOwnDays(ledger, scope, by === 'posting' ? [] : [from, to], context);
  const zone = timeZone || zoneOfBooks(ledger.reader.books(scope.code));
  return requireOwnPeriods(ledger, scope, { from, to, period, timeZone: zone }, context);
}

async function readConvertedSums(
  ledger: Ledger,
  request: LabelSumsRequest,
  conversion: Conversion,
  question: Question,
  consistency: Consistency,
  { access, budget, quotaOwner }: CallContext,
): Promise<Read<LabelSums>> {
  if (request.ledger !== '') throw conversionError('ledger', 'Give a ledger or a base currency, but not both.');
  const { base } = conversion;
  const rates = checkedRates(conversion);
  const pattern = checkedPattern(request.pattern, 'pattern');
  if (request.subaccounts && pattern.includes(WILDCARD))
    throw invalid('pattern', 'FILTER_INVALID', 'Sums with subaccounts take the name of one account, without `*`.');
  const { value, position } = await readAt(ledger, consistency, budget, (reader) => ({
    covered: coveredLedgers(reader, access, conversion, namesOf(pattern, request.subaccounts)),
    scale: existingLedger(reader, base).scale,
    lastOffsets: lastOffsetsOf(reader),
  }));
  const steps = { budget: budget.isDefault ? withoutDeadline(budget) : budget, quotaOwner };
  const selection = request.subaccounts ? { parent: pattern } : { pattern };
  const missing: string[] = [];
  let exact = NO_EXACT_SUMS;
  for (const { code, scale, books } of value.covered) {
    const { closed } = chartOfRange(books, question.to);
    if (closed) await catchUpWithClose(ledger, consistency, steps.budget);
    await requireSummableDays(ledger, dayScopeOf({ ledger: code, ...selection }, consistency), request, steps);
    const summed = { code, scale, visibleOffsets: closed ? undefined : value.lastOffsets };
    const sums = await readGroups(ledger, summed, { ...question, ...selection }, steps);
    const rate = rates.get(code);
    if (rate !== undefined) exact = addConverted(exact, { sums, retained: 0n, scale }, rate);
    else if (sums.length > 0) missing.push(code);
    checkGroupCount(exact.sums);
  }
  if (missing.length > 0) throw missingRatesError(missing, base);
  const rounded = (sums: readonly TypedSums[]): readonly TypedSums[] =>
    roundSums('income', { sums, retained: 0n }, value.scale).sums;
  const total = totalOf(rounded([{ ...totalOf(exact.sums), name: '', type: undefined }]));
  const used = value.covered.flatMap(({ code }) => (rates.has(code) ? [{ ledger: code, rate: rates.get(code)! }] : []));
  const sums = formatSums(base, rounded(exact.sums), total, value.scale);
  return { value: { ...sums, conversion: { base, rates: used } }, position };
}

function namesOf(pattern: string, withSubaccounts = false): CoveredNames {
  if (pattern.includes(WILDCARD)) return { prefix: pattern.slice(0, pattern.indexOf(WILDCARD)) };
  return { name: pattern, ...(withSubaccounts && { prefix: `${pattern}:` }) };
}

/**
 * Returns the groups as rows of a report, so that they are merged and converted like those. A row's name is the JSON of its
 * values, and `accounts` is its number of transfers.
 */
async function readGroups(
  ledger: Ledger,
  { code, scale, visibleOffsets }: SummedLedger,
  question: Question,
  { budget, quotaOwner }: Pick<CallContext, 'budget' | 'quotaOwner'>,
): Promise<TypedSums[]> {
  const questions = await partitionQuestions(ledger, code, visibleOffsets, question, { budget, quotaOwner });
  const reads = questions.map(async (common, partition) => {
    const query = { ...common, kind: 'labelSums', limit: MAX_REPORT_ROWS } as const;
    return (await queryPartition(ledger, partition, query, remainingWorkMs(budget), query.visibleOffset)).sums;
  });
  const parts = await withTimeout(Promise.all(reads), remainingTimeoutMs(budget), 'read');
  const rows = parts
    .flat()
    .map((sum) => ({ ...parseSum(sum, scale), name: JSON.stringify(sum.values), type: undefined }));
  const groups = mergeRows(rows, ({ name }) => name);
  checkGroupCount(groups);
  return groups;
}

/** Adds to a question what each partition needs to answer it. */
export function partitionQuestions(
  ledger: Ledger,
  code: string,
  visibleOffsets: readonly number[] | undefined,
  question: Question,
  { budget, quotaOwner }: Pick<CallContext, 'budget' | 'quotaOwner'>,
): Promise<Omit<LabelSumsQuery, 'kind' | 'limit'>[]> {
  const { partitionCount } = ledger;
  return ledger.lookUp(remainingWorkMs(budget), () =>
    Array.from({ length: partitionCount }, (_, partition) => {
      const visibleOffset = visibleOffsets?.[partition];
      const closes = ledger
        .readerOf(partition)
        .books(code)
        // By posting time, the range can have backdated transfers of any period.
        .periods.filter(({ before }) => question.by === 'posting' || before > (question.from ?? 0))
        .map(({ before, offset }) => ({ before, offset: Math.min(offset, visibleOffset ?? offset) }));
      return {
        ...question,
        ledger: code,
        closes,
        caller: quotaOwner,
        ...(partitionCount > 1 && { inTransitPrefix: IN_TRANSIT_PREFIX }),
        ...definedFields({ visibleOffset }),
      };
    }),
  );
}

export function parseSum({ count, debits, credits }: Omit<LabelSum, 'change'>, scale: number): Sums {
  return {
    accounts: count,
    opening: 0n,
    debits: parseMinorUnits(debits, scale),
    credits: parseMinorUnits(credits, scale),
  };
}

export function formatSum({ accounts, debits, credits }: Sums, scale: number): LabelSum {
  return {
    count: accounts,
    debits: formatMinor(debits, scale),
    credits: formatMinor(credits, scale),
    change: formatMinor(credits - debits, scale),
  };
}

function checkGroupCount({ length }: readonly unknown[]): void {
  if (length <= MAX_REPORT_ROWS) return;
  const message = `The sums would have more than ${MAX_REPORT_ROWS} groups. Sum by fewer labels or by month, or narrow the range or the accounts.`;
  throw invalid('sum_by', 'REPORT_TOO_LARGE', message);
}

function totalOf(groups: readonly Sums[]): Sums {
  return groups.reduce(addSums, NO_SUMS);
}

function formatSums(ledger: string, groups: readonly TypedSums[], total: Sums, scale: number): LabelSums {
  const format = (sums: Sums): LabelSum => formatSum(sums, scale);
  const rows = groups
    .map((group) => ({ values: JSON.parse(group.name) as (string | null)[], ...format(group) }))
    .sort((a, b) => compareValues(a.values, b.values));
  const { debits, credits } = totalOf(groups);
  const rest = { ...NO_SUMS, debits: total.debits - debits, credits: total.credits - credits };
  const isExact = rest.debits === 0n && rest.credits === 0n;
  return { ledger, rows, ...(!isExact && { rounding: format(rest) }), total: format(total) };
}
