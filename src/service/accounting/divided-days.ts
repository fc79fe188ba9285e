/**
 * Notices the end of a range that divides a day which was given in another time zone. A day is stored as its first
 * moment, so the rent of 1 June in UTC would count in a May that ends in New York.
 */
import { DEFAULT_LIMITS } from '../../group/limits';
import { type Consistency } from '../../group/node-port';
import { zoneOfBooks } from '../../ledger/accounting/accounting-table';
import { type Ledger } from '../../partitions/ledger';
import { fullAccess } from '../../security/access';
import { calendarOf, DAY_MICROS, midnightOf } from '../../text/calendar';
import { type CallContext } from '../call-context';
import { readTransferPage } from '../history/history-answers';
import { checkTransferQuery, NO_FILTER, type TransferListRequest } from '../history/history-queries';

const HOUR_MICROS = 3_600_000_000;
/** The offsets of all zones are multiples of this. */
const OFFSET_STEP_MICROS = HOUR_MICROS / 4;
/** An earlier moment could as well be the midnight of the day before, in a zone far to the east. */
const MAX_SHIFT_MICROS = 10 * HOUR_MICROS;
const SAMPLED_TRANSFERS = 250;

interface End {
  readonly code: string;
  readonly time: number;
}

/** Resolves to an explanation if the end divides a day. */
export async function dividedDayOf(
  ledger: Ledger,
  end: End,
  consistency: Consistency,
  context: CallContext,
): Promise<string | undefined> {
  return (
    (await dayInLedgerZones(ledger, end, consistency, context)) ?? dayInUnknownZone(ledger, end, consistency, context)
  );
}

/** Looks for transfers at the midnight of a zone that the ledger has or had, shortly before an end. */
async function dayInLedgerZones(
  ledger: Ledger,
  { code, time }: End,
  consistency: Consistency,
  context: CallContext,
): Promise<string | undefined> {
  if (time % OFFSET_STEP_MICROS !== 0) return undefined;
  for (const name of zonesOf(ledger, code)) {
    const zone = calendarOf(name);
    const start = zone.timeAt(midnightOf(zone.localTime(time)));
    if (start === time || time - start > MAX_SHIFT_MICROS || isRetired(ledger, start)) continue;
    const range = { ledger: code, fromTime: start, toTime: start + 1, pageSize: 1 };
    if ((await effectiveTimesOf(ledger, range, consistency, context)).length > 0)
      return `Transfers are dated ${zone.dateAt(start)} in the time zone ${name}, and would count on the day before.`;
  }
  return undefined;
}

/**
 * Looks for the days of a zone that the ledger has never had. Most of the newest transfers that are dated at a round time then
 * have the same time of day.
 */
async function dayInUnknownZone(
  ledger: Ledger,
  { code, time }: End,
  consistency: Consistency,
  context: CallContext,
): Promise<string | undefined> {
  const fromTime = Math.max(1, time - 62 * DAY_MICROS, retiredBefore(ledger));
  if (time % OFFSET_STEP_MICROS !== 0 || fromTime >= time) return undefined;
  const range = { ledger: code, fromTime, toTime: time, newestFirst: true, pageSize: SAMPLED_TRANSFERS };
  const sample = new Set(await effectiveTimesOf(ledger, range, consistency, context));
  const times = [...sample].filter((one) => one % OFFSET_STEP_MICROS === 0);
  const isMidnight = (candidate: number): boolean => {
    // Summer time moves midnight by an hour.
    const earlier = times.filter(
      (other) =>
        candidate - other > HOUR_MICROS &&
        [0, HOUR_MICROS, DAY_MICROS - HOUR_MICROS].includes((candidate - other) % DAY_MICROS),
    );
    return earlier.length > 0 && 2 * (earlier.length + 1) > times.length;
  };
  const last = times.find((one) => time - one <= MAX_SHIFT_MICROS && isMidnight(one));
  if (last === undefined) return undefined;
  // Programs that want a day to be the same in all zones write its noon in UTC.
  if (last % DAY_MICROS === DAY_MICROS / 2) return undefined;
  const clock = new Date(last / 1_000).toISOString().slice(11, 16);
  return `The transfers are dated at ${clock} UTC, like the days of another time zone, and the last of those days would count on the day before.`;
}

/** A ledger that got its zone after its creation was in UTC until then. */
function zonesOf({ reader }: Ledger, code: string): Set<string> {
  const books = reader.books(code);
  return new Set([zoneOfBooks(books, reader.ledger(code)?.createdAt), ...books.zones.map(({ name }) => name)]);
}

function retiredBefore(ledger: Ledger): number {
  return Math.max(
    ...Array.from({ length: ledger.partitionCount }, (_, partition) => ledger.retiredBefore?.(partition) ?? 0),
  );
}

function isRetired(ledger: Ledger, time: number): boolean {
  return time <= retiredBefore(ledger);
}

/** The check must see all accounts, also if the caller may read only some. */
async function effectiveTimesOf(
  ledger: Ledger,
  range: Partial<TransferListRequest>,
  consistency: Consistency,
  context: CallContext,
): Promise<number[]> {
  const query = checkTransferQuery(ledger, { ...NO_FILTER, by: 'effective', pageToken: '', ...range }, DEFAULT_LIMITS);
  const { answer } = await readTransferPage(ledger, query, () => consistency, {
    ...context,
    access: fullAccess(context.caller),
  });
  return answer.transfers.flatMap(({ effectiveTime }) => effectiveTime ?? []);
}
