/** Describes and parses the query parameters of history requests. */
import { z } from 'zod';
import { type HistoryPoint, type TimeBasis } from '../../partitions/history';
import { checkedZone } from '../../service/accounting/calendar';
import { invalid } from '../../service/errors';
import { pointBefore, pointOf, type TransferListRequest } from '../../service/history/history-queries';
import { type Calendar } from '../../text/calendar';
import { bareDayProblem, type Point, readTime, timeInsteadOfOffset } from '../../text/time-text';
import { readZonedPoint } from '../../text/zoned-point';
import {
  CONSISTENCY_PARAMETERS,
  enumParameter,
  LABEL_FILTER,
  optionalList,
  optionalText,
  PAGE_PARAMETERS,
  wholeNumber,
} from './query';
import { labelsInQuery } from './json/label-json';

const MAX_CODE = 0xffff_ffff;

const TimeBasisParameter = z
  .enum(['posting', 'effective'])
  .optional()
  .describe(
    'Which time of a transfer counts. Default: `effective` if a date or a time is given, and otherwise `posting`.',
  );

const TimeZoneParameter = optionalText(
  'The zone of dates, and of times without an offset, such as Europe/Paris. Default: that of the ledger.',
);

export const POINT_IN_TIME_PARAMETERS = {
  at: optionalText('Returns the balance at this offset or time, including what happened exactly then.'),
  by: TimeBasisParameter,
  before: optionalText('Like `at`, but exclusive: `before=2024-06-01` is the end of May.'),
  time_zone: TimeZoneParameter,
};

export const SUBACCOUNTS_PARAMETER = {
  subaccounts: z
    .boolean()
    .default(false)
    .describe('Also covers the accounts whose names begin with this name and a colon, in one ledger; at most 1,000.'),
};

export const SUBACCOUNTS_PARAMETERS = {
  ...SUBACCOUNTS_PARAMETER,
  ledger: optionalText('With `subaccounts`: their ledger. It is needed only if the account itself does not exist.'),
};

export const RANGE_PARAMETERS = {
  ...PAGE_PARAMETERS,
  from: optionalText('Start of the range, inclusive: an offset, a date or a time.'),
  to: optionalText('End of the range: only entries before it are returned.'),
  by: TimeBasisParameter,
  newest_first: z.boolean().default(false).describe('Reverses the order.'),
  ...LABEL_FILTER,
  ...CONSISTENCY_PARAMETERS,
  time_zone: TimeZoneParameter,
};

export const TRANSFER_FILTERS = {
  account: optionalText('Only transfers that debit or credit this account.'),
  ...SUBACCOUNTS_PARAMETER,
  side: z.enum(['debit', 'credit']).optional().describe('Only this side of the account. Requires `account`.'),
  ledger: optionalText('Only transfers of this ledger.'),
  min_amount: optionalText('Minimum amount, inclusive.'),
  max_amount: optionalText('Maximum amount, inclusive.'),
  id: optionalList('Only transfers with one of these ids; at most 1,000.'),
  kind: optionalList('Only these kinds: plain, pending, post, void, adjust, reversal, expiry.'),
  result: optionalList('Names of results, `refused` or `any`; `ok` if omitted.'),
  code: optionalList('Only transfers with one of these codes.'),
};

export function parseTimeBasis(query: URLSearchParams): TimeBasis | undefined {
  return enumParameter(query, 'by', ['posting', 'effective']);
}

/** Parses `at` or `before`, which is an offset, a date or a time. Returns undefined, meaning now, if both are absent. */
export function parsePointInTime(query: URLSearchParams): HistoryPoint | undefined {
  const by = parseTimeBasis(query);
  if (query.has('at') && query.has('before'))
    throw invalid('before', 'MOMENT_INVALID', 'Give at or before, but not both.');
  const problem = bareDayProblem(query.get('at'), (day) => `before=${day}`);
  if (problem) throw invalid('at', 'MOMENT_INVALID', `at: ${problem}.`);
  const name = query.has('before') ? 'before' : 'at';
  if (query.has(name)) {
    const given = parsePoint(query, name, 'to');
    const point = 'offset' in given ? pointOf(given.offset, undefined, by) : pointOf(undefined, given.time, by);
    return name === 'before' ? pointBefore(point) : point;
  }
  zoneOf(query);
  if (by !== 'effective') return undefined;
  throw invalid('by', 'MOMENT_INVALID', 'A balance by effective time needs a point in time: specify it with at.');
}

/**
 * Parses the query parameters of a transfer list or a statement.
 * @param account the account of a statement; undefined for transfer lists, which take it from the query
 */
export function parseListRequest(query: URLSearchParams, account: string | undefined): TransferListRequest {
  const { from, to } = parseRange(query);
  if (!from && !to) zoneOf(query);
  const subaccounts = parseSubaccounts(query);
  if (account !== undefined && query.get('ledger') && !subaccounts)
    throw invalid('ledger', 'QUERY_INVALID', 'Only a statement with subaccounts takes a ledger.');
  const text = (name: string): string => query.get(name) ?? '';
  return {
    account: account ?? text('account'),
    subaccounts,
    side: text('side'),
    ids: query.getAll('id'),
    ledger: text('ledger'),
    kinds: query.getAll('kind'),
    results: query.getAll('result'),
    codes: query.getAll('code').map(parseCode),
    minAmount: text('min_amount'),
    maxAmount: text('max_amount'),
    labels: labelsInQuery(query),
    by: parseTimeBasis(query),
    newestFirst: parseNewestFirst(query),
    grouped: enumParameter(query, 'group', ['transfer', 'transaction']) === 'transaction',
    fromOffset: from && 'offset' in from ? from.offset : undefined,
    fromTime: from && 'time' in from ? from.time : undefined,
    toOffset: to && 'offset' in to ? to.offset : undefined,
    toTime: to && 'time' in to ? to.time : undefined,
    pageSize: wholeNumber(query, 'page_size'),
    pageToken: text('page_token'),
  };
}

export function parseSubaccounts(query: URLSearchParams): boolean {
  return enumParameter(query, 'subaccounts', ['true', 'false']) === 'true';
}

export function parseNewestFirst(query: URLSearchParams): boolean {
  return enumParameter(query, 'newest_first', ['true', 'false']) === 'true';
}

function parseCode(text: string): number {
  const code = /^\d{1,10}$/.test(text) ? Number(text) : Number.NaN;
  if (code <= MAX_CODE) return code;
  throw invalid('code', 'QUERY_INVALID', `A code must be an unsigned 32-bit integer, not ${JSON.stringify(text)}.`);
}

function parseRange(query: URLSearchParams): { readonly from: Point | undefined; readonly to: Point | undefined } {
  const end = (name: 'from' | 'to'): Point | undefined => (query.has(name) ? parsePoint(query, name, name) : undefined);
  return { from: end('from'), to: end('to') };
}

/** Refuses an unknown zone. Requests without a date call this too, so that a typo does not go unnoticed. */
function zoneOf(query: URLSearchParams): Calendar | undefined {
  const name = query.get('time_zone');
  return name ? checkedZone(name) : undefined;
}

/** Returns the zone in which a statement writes its times, or undefined for UTC. */
export function parseShownZone(query: URLSearchParams): Calendar | undefined {
  const isLocal = enumParameter(query, 'local_times', ['true', 'false']);
  const zone = query.get('format') === 'csv' && isLocal !== 'false' ? zoneOf(query) : undefined;
  if (zone || isLocal !== 'true') return zone;
  const message = 'local_times needs format=csv. JSON has times in microseconds, which have no zone.';
  throw invalid('local_times', 'QUERY_INVALID', message);
}

function parsePoint(query: URLSearchParams, name: string, end: 'from' | 'to'): Point {
  const point = readZonedPoint(query.get(name) ?? '', end, zoneOf(query));
  if (typeof point === 'string') throw invalid(name, 'MOMENT_INVALID', `${name}: ${point}.`);
  return point;
}

/** Parses a parameter that may be a date or a time, but not an offset. */
export function parseTime(text: string | null, name: string, timeZone: string | null = null): number | undefined {
  if (!text) return undefined;
  const time = timeZone ? checkedZone(timeZone).readTime(text) : readTime(text);
  if (typeof time === 'string') throw invalid(name, 'MOMENT_INVALID', `${name}: ${time}.`);
  return time;
}

/** Refuses dates without separators, such as `from=20240531`, which would be mistaken for an offset. */
export function refuseTimesAsOffsets(query: URLSearchParams, lastOffset: number): void {
  const range = parseRange(query);
  for (const end of ['from', 'to'] as const) {
    const suggestion = timeInsteadOfOffset(range[end], end, lastOffset);
    if (suggestion === undefined) continue;
    const message = `${end}=${query.get(end)} is an offset, but the last record is at ${lastOffset}. Did you mean ${suggestion}?`;
    throw invalid(end, 'MOMENT_INVALID', message);
  }
}
