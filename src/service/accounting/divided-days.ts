/**
 * Notices the end of a range that divides a day which was given in another time zone. A day is stored as its first
 * moment, so the rent of 1 June in UTC would count in a May that ends in New York.
 */
import { type Consistency } from '../../group/node-port';
import { zoneOfBooks } from '../../ledger/accounting/accounting-table';
import { type DatedMomentsQuery, type SumPeriod } from '../../partitions/history';
import { type Ledger } from '../../partitions/ledger';
import { definedFields } from '../../platform/values';
import { INFINITE_TIME } from '../../projection/history/sql-fragments';
import { type Calendar, calendarOf, DAY_MICROS, midnightOf } from '../../text/calendar';
import { dateText } from '../../text/time-text';
import { type CallContext } from '../call-context';
import { remainingTimeoutMs, remainingWorkMs, withTimeout } from '../deadline';
import { ApiError } from '../errors';
import { queryEveryPartition } from '../history/every-partition';

const MINUTE_MICROS = 60_000_000;
const HOUR_MICROS = 60 * MINUTE_MICROS;
/** The offsets of all zones are multiples of this. */
const OFFSET_STEP_MICROS = HOUR_MICROS / 4;
/** An earlier moment could as well be the midnight of the day before, in a zone far to the east. */
const MAX_SHIFT_MICROS = 10 * HOUR_MICROS;
/** The days before an end whose times of day are compared, to recognize a zone that the ledger never had. */
const COMPARED_DAYS = 62;
const DAYS_PER_QUERY = 366;
const MAX_REMEMBERED_ENDS = 10_000;

/** Where to look. The caller must have passed its barrier and its check of permissions. */
export interface DayScope {
  readonly code: string;
  /** The name of the only account that matters. */
  readonly account?: string | undefined;
  readonly consistency: Consistency;
}

type Context = Pick<CallContext, 'budget' | 'quotaOwner'>;

/** A day that was written in an earlier zone of its ledger, and that an end in the present zone puts on the wrong side. */
export interface EarlierDay {
  readonly end: number;
  readonly zone: string;
  /** When the ledger lost that zone. */
  readonly postedBefore: number;
  /** The start of the day in the earlier zone, and in the present one. */
  readonly writtenAt: number;
  readonly start: number;
}

/**
 * Rejects if one of the exclusive ends of a read by effective time divides a day that was written before the ledger got
 * its zone. A ledger that has never changed its zone needs no query.
 */
export async function requireOwnDays(
  ledger: Ledger,
  scope: DayScope,
  ends: readonly (number | undefined)[],
  context: Context,
): Promise<void> {
  const [day] = await earlierDaysAt(ledger, scope, ends, context);
  if (day) throw earlierDayError(ledger, scope.code, day);
}

export interface DayRange {
  readonly from?: number | undefined;
  readonly to?: number | undefined;
  readonly timeZone: string;
  readonly period: SumPeriod;
}

/** Like {@link requireOwnDays}, for a read that also divides its range into periods. */
export async function requireOwnPeriods(
  ledger: Ledger,
  scope: DayScope,
  range: DayRange,
  context: Context,
): Promise<void> {
  await requireOwnDays(ledger, scope, [range.from, range.to], context);
  for await (const day of earlierDaysIn(ledger, scope, range, context)) throw earlierDayError(ledger, scope.code, day);
}

/** Yields the days that the starts of the periods in a range divide. It skips the times in which nothing is dated. */
export async function* earlierDaysIn(
  ledger: Ledger,
  scope: DayScope,
  { from = 0, to = Infinity, timeZone, period }: DayRange,
  context: Context,
): AsyncGenerator<EarlierDay> {
  if (earlierZonesOf(ledger, scope.code).length === 0) return;
  const zone = calendarOf(timeZone);
  for (let reached = from; reached < to;) {
    const nextFrom = Math.max(0, reached - 2 * DAY_MICROS);
    const { next } = await datedMoments(ledger, { ledger: scope.code, moments: [], nextFrom }, context);
    if (next >= INFINITE_TIME) return;
    const first = midnightOf(zone.localTime(Math.max(reached, next - 2 * DAY_MICROS)));
    const days = Array.from({ length: DAYS_PER_QUERY }, (_, i) => first + i * DAY_MICROS);
    const starts = days.filter((day) => BEGINS[period](new Date(day / 1000))).map((day) => zone.timeAt(day));
    const ends = starts.filter((end) => end >= from && end < to);
    yield* await earlierDaysAt(ledger, scope, ends, context);
    reached = zone.timeAt(first + DAYS_PER_QUERY * DAY_MICROS);
  }
}

const BEGINS: Readonly<Record<SumPeriod, (day: Date) => boolean>> = {
  day: () => true,
  week: (day) => day.getUTCDay() === 1,
  month: (day) => day.getUTCDate() === 1,
  quarter: (day) => day.getUTCDate() === 1 && day.getUTCMonth() % 3 === 0,
  year: (day) => day.getUTCDate() === 1 && day.getUTCMonth() === 0,
};

/**
 * Returns the start of a fiscal year, or that of its first day in the zone in which this day was written. A caller cannot
 * give this start another zone than the end of its report.
 */
export async function writtenStartOf(ledger: Ledger, scope: DayScope, time: number, context: Context): Promise<number> {
  const days = await earlierDaysAt(ledger, scope, [time], context);
  return Math.min(time, ...days.map(({ writtenAt }) => writtenAt));
}

/** The moments at which a ledger has no transfer from before a change of its zone. It can never get one. */
const clearMoments = new WeakMap<Ledger, Set<string>>();

async function earlierDaysAt(
  ledger: Ledger,
  { code, account, consistency }: DayScope,
  ends: readonly (number | undefined)[],
  context: Context,
): Promise<EarlierDay[]> {
  const found: EarlierDay[] = [];
  for (const { zone, postedBefore } of earlierZonesOf(ledger, code)) {
    const clear = clearMoments.getOrInsertComputed(ledger, () => new Set());
    const keyOf = (time: number): string => `${code} ${postedBefore} ${time}`;
    const days = ends
      .flatMap((end) => (end && end < INFINITE_TIME ? misplacedDays(ledger, code, calendarOf(zone), end) : []))
      .filter(({ writtenAt }) => !clear.has(keyOf(writtenAt)));
    if (days.length === 0) continue;
    const asked = days.map(({ writtenAt }) => writtenAt);
    const question = { ledger: code, postedBefore, moments: asked };
    let { moments } = await datedMoments(ledger, question, context);
    if (clear.size > MAX_REMEMBERED_ENDS) clear.clear();
    // After a stale barrier, this node may lack earlier transfers of another partition.
    if (consistency.level === 'LINEARIZABLE') for (const time of asked) if (!moments.has(time)) clear.add(keyOf(time));
    if (account !== undefined && moments.size > 0)
      ({ moments } = await datedMoments(ledger, { ...question, name: account, moments: [...moments] }, context));
    found.push(
      ...days.filter(({ writtenAt }) => moments.has(writtenAt)).map((day) => ({ ...day, zone, postedBefore })),
    );
  }
  return found;
}

/**
 * Returns the days of an earlier zone that would count on the wrong side of an end. People also write the end of a day
 * as 23:59 or 23:59:59. Its last microsecond is left to programs that want the transfers as they are stored.
 */
function misplacedDays(
  { reader }: Ledger,
  code: string,
  earlier: Calendar,
  end: number,
): Pick<EarlierDay, 'end' | 'writtenAt' | 'start'>[] {
  const books = reader.books(code);
  const zone = calendarOf(zoneOfBooks(books));
  const next = midnightOf(zone.localTime(end + MINUTE_MICROS));
  const gap = zone.timeAt(next) - end;
  // A close there has passed this check or accepted the cause.
  if (gap < 0 || gap === 1 || books.periods.some(({ before }) => before === end)) return [];
  // Two zones can be more than a day apart.
  return [next - DAY_MICROS, next, next + DAY_MICROS]
    .map((day) => ({ end, writtenAt: earlier.timeAt(day), start: zone.timeAt(day) }))
    .filter(({ writtenAt, start }) => writtenAt < end !== start < end);
}

/** A ledger that got its zone after its creation was in UTC until then. */
export function earlierZonesOf({ reader }: Ledger, code: string): Pick<EarlierDay, 'zone' | 'postedBefore'>[] {
  const { zones } = reader.books(code);
  return zones
    .map(({ since }, i) => ({ zone: zones[i - 1]?.name ?? 'UTC', postedBefore: since }))
    .filter(
      ({ zone, postedBefore }) => zone !== zones.at(-1)?.name && postedBefore > (reader.ledger(code)?.createdAt ?? 0),
    );
}

function findingOf({ zone, writtenAt, end }: Pick<EarlierDay, 'zone' | 'writtenAt' | 'end'>): string {
  const date = calendarOf(zone).dateAt(writtenAt);
  return `Transfers are dated ${date} in the time zone ${zone}, and would count on the day ${writtenAt < end ? 'before' : 'after'}.`;
}

function earlierDayError(ledger: Ledger, code: string, day: EarlierDay): ApiError {
  const present = zoneOfBooks(ledger.reader.books(code));
  const message =
    `divided_day: ${findingOf(day)} They were written before the ledger ${code} got the zone ${present} on ${dateText(day.postedBefore)}. ` +
    `Ask for such days with time_zone=${day.zone} or --time-zone ${day.zone}, or write this end as ${calendarOf(day.zone).textAt(day.writtenAt)}.`;
  return new ApiError('BOOKS_INCOMPLETE', message, { details: { causes: 'divided_day' } });
}

export interface RangeEnd {
  readonly time: number;
  /** Whether the caller means a day, so that the days of every other zone are looked for too. */
  readonly isMidnight: boolean;
}

/** Resolves to an explanation if the end of a report or a close divides a day. */
export async function dividedDayOf(
  ledger: Ledger,
  scope: DayScope,
  { time, isMidnight }: RangeEnd,
  context: Context,
): Promise<string | undefined> {
  const [earlier] = await earlierDaysAt(ledger, scope, [time], context);
  if (earlier) return findingOf(earlier);
  if (!isMidnight || time % OFFSET_STEP_MICROS !== 0) return undefined;
  const datedWithin = async (span: number): Promise<number[]> => {
    const steps = Array.from({ length: span / OFFSET_STEP_MICROS }, (_, i) => time - (i + 1) * OFFSET_STEP_MICROS);
    const { moments } = await datedMoments(
      ledger,
      { ledger: scope.code, moments: steps.filter((one) => one > 0) },
      context,
    );
    return [...moments].sort((a, b) => b - a);
  };
  const near = await datedWithin(MAX_SHIFT_MICROS);
  if (near.length === 0) return undefined;
  const books = ledger.reader.books(scope.code);
  for (const zone of [zoneOfBooks(books), ...earlierZonesOf(ledger, scope.code).map((one) => one.zone)]) {
    const writtenAt = calendarOf(zone).timeAt(midnightOf(calendarOf(zone).localTime(time)));
    if (near.includes(writtenAt)) return findingOf({ zone, writtenAt, end: time });
  }
  return dayInUnknownZone(near, await datedWithin(COMPARED_DAYS * DAY_MICROS));
}

/**
 * Looks for the days of a zone that the ledger has never had. Most of the round times at which transfers are dated then
 * have the same time of day.
 * @param near those of `times` that lie shortly before the end
 */
function dayInUnknownZone(near: readonly number[], times: readonly number[]): string | undefined {
  const isMidnight = (candidate: number): boolean => {
    // Summer time moves midnight by an hour.
    const earlier = times.filter(
      (other) =>
        candidate - other > HOUR_MICROS &&
        [0, HOUR_MICROS, DAY_MICROS - HOUR_MICROS].includes((candidate - other) % DAY_MICROS),
    );
    return earlier.length > 0 && 2 * (earlier.length + 1) > times.length;
  };
  const last = near.find(isMidnight);
  // Programs that want a day to be the same in all zones write its noon in UTC.
  if (last === undefined || last % DAY_MICROS === DAY_MICROS / 2) return undefined;
  const clock = new Date(last / 1_000).toISOString().slice(11, 16);
  return `The transfers are dated at ${clock} UTC, like the days of another time zone, and the last of those days would count on the day before.`;
}

/** `next` is Infinity if there is none. */
async function datedMoments(
  ledger: Ledger,
  question: Omit<DatedMomentsQuery, 'kind'>,
  { budget, quotaOwner }: Context,
): Promise<{ readonly moments: ReadonlySet<number>; readonly next: number }> {
  const query = { kind: 'datedMoments', ...question, ...definedFields({ caller: quotaOwner }) } as const;
  const read = queryEveryPartition(ledger, query, remainingWorkMs(budget));
  const parts = await withTimeout(read, remainingTimeoutMs(budget), 'read');
  return {
    moments: new Set(parts.flatMap(({ moments }) => moments)),
    next: Math.min(...parts.map(({ next }) => next ?? Infinity)),
  };
}
