/** Reads a zone's offsets from this node's time zone database, so that a command can take them to the state machine. */
import { type Writable } from '../ledger/commands/transfer-command-codec';
import {
  MINUTES_PER_DAY,
  MINUTES_PER_WEEK,
  type OffsetChange,
  type TimeZone,
  UTC,
  firstMinute,
  startOfYear,
  yearOf,
} from '../ledger/spending/calendar';
import { isZoneName } from '../ledger/spending/spending-limits';

/** Weekdays repeat after 28 years, so this shows a yearly change on every date that it can have. */
const SCANNED_YEARS = 32;
/** A fixed start gives the same offsets on every node, even if its clock is ahead of the leader's. */
const FIRST_YEAR = 2023;
const LAST_YEAR = 9_999;
/** Some zones change their offset for only one week. */
const PROBE_MINUTES = 6 * MINUTES_PER_DAY;
const MS_PER_MINUTE = 60_000;

/** By year and lower-case name. Only known zones are added, and there are about 600. */
const scannedZones = new Map<string, Omit<TimeZone, 'name'>>();

/** Returns the offsets of an IANA time zone from FIRST_YEAR on, or undefined if the name is unknown. */
export function timeZoneOf(name: string, nowMs: number): TimeZone | undefined {
  if (name === UTC.name) return UTC;
  if (!isZoneName(name)) return undefined;
  const endYear = Math.max(FIRST_YEAR, yearOf(nowMs / MS_PER_MINUTE)) + SCANNED_YEARS;
  const key = `${endYear} ${name.toLowerCase()}`;
  let zone = scannedZones.get(key);
  if (zone === undefined) {
    const format = formatOf(name);
    if (format === undefined) return undefined;
    scannedZones.set(key, (zone = scan(format, endYear)));
  }
  return { name, ...zone };
}

function formatOf(timeZone: string): Intl.DateTimeFormat | undefined {
  try {
    return new Intl.DateTimeFormat('en-US', { timeZone, timeZoneName: 'longOffset', year: 'numeric' });
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}

function offsetIn(format: Intl.DateTimeFormat, time: number): number {
  const [, sign, hours = 0, minutes = 0] = /GMT(\D)(\d\d):(\d\d)/.exec(format.format(time * MS_PER_MINUTE)) ?? [];
  return (sign === undefined || sign === '+' ? 1 : -1) * (60 * Number(hours) + Number(minutes));
}

/** The occurrences of a change so far. Their minutes of the year are between `minuteOfYear` and `latest`. */
type Series = Writable<OffsetChange> & { latest: number };

function scan(format: Intl.DateTimeFormat, endYear: number): Omit<TimeZone, 'name'> {
  const firstOffset = offsetIn(format, startOfYear(FIRST_YEAR));
  const series: Series[] = [];
  for (let time = startOfYear(FIRST_YEAR), offset = firstOffset; time < startOfYear(endYear); time += PROBE_MINUTES) {
    const next = offsetIn(format, time + PROBE_MINUTES);
    if (next === offset) continue;
    addChange(
      series,
      firstMinute(time, time + PROBE_MINUTES, (at) => offsetIn(format, at) === next),
      next,
    );
    offset = next;
  }
  const changes = series.map(({ latest, ...change }) => {
    const isYearly = change.lastYear >= endYear - 1 && latest > change.minuteOfYear;
    return isYearly ? { ...change, lastYear: LAST_YEAR } : change;
  });
  return { firstOffset, changes };
}

function addChange(series: Series[], time: number, offset: number): void {
  const year = yearOf(time);
  const [minuteOfYear, minuteOfWeek] = [time - startOfYear(year), time % MINUTES_PER_WEEK];
  const continued = series.find(
    (one) =>
      one.lastYear === year - 1 &&
      one.offset === offset &&
      one.minuteOfWeek === minuteOfWeek &&
      Math.max(one.latest - minuteOfYear, minuteOfYear - one.minuteOfYear) < MINUTES_PER_WEEK,
  );
  if (continued === undefined) {
    series.push({ firstYear: year, lastYear: year, minuteOfYear, minuteOfWeek, offset, latest: minuteOfYear });
    return;
  }
  continued.lastYear = year;
  continued.minuteOfYear = Math.min(continued.minuteOfYear, minuteOfYear);
  continued.latest = Math.max(continued.latest, minuteOfYear);
}
