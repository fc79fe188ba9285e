/** Reads a zone's offsets from this node's time zone database, for the state machine and for Postgres. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { type Writable } from '../ledger/codecs/transfer-command-codec';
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
import { isFixedOffset, type OffsetLookup, parseZone } from './zone-names';

/** Weekdays repeat after 28 years, so this shows a yearly change on every date that it can have. */
const SCANNED_YEARS = 32;
/** A fixed start gives the same offsets on every node, even if its clock is ahead of the leader's. */
const FIRST_YEAR = 2023;
const LAST_YEAR = 9_999;
/** Some zones change their offset for only one week. */
const PROBE_MINUTES = 6 * MINUTES_PER_DAY;
const MS_PER_MINUTE = 60_000;
/** These probes cover ten years, and take about a millisecond. */
const PROBES_PER_TURN = 600;

/** By year and lower-case name. Only known zones are added, and there are about 600. */
const scannedZones = new Map<string, Omit<TimeZone, 'name'>>();

/** Finding out that a name is unknown is slow too, and a batch can repeat it thousands of times. */
const unknownKeys = new Set<string>();
const MAX_UNKNOWN_KEYS = 4_096;
/** Zones are loaded one at a time, so that many calls together cannot fill a turn of the event loop either. */
let lastLoad: Promise<unknown> = Promise.resolve();

/**
 * Returns the offsets of an IANA time zone from FIRST_YEAR on, or undefined if the name is refused. The first call for
 * a zone takes about 15 ms, unless `loadTimeZone` has prepared it.
 */
export function timeZoneOf(name: string, nowMs: number): TimeZone | undefined {
  if (name === UTC.name) return UTC;
  if (!isZoneName(name)) return undefined;
  if (needsLoading(name, nowMs)) Array.from(loadingSteps(name, nowMs));
  const zone = scannedZones.get(keyOf(name, nowMs));
  return zone && { name, ...zone };
}

/** Prepares `timeZoneOf`, and lets other work run after each year of the zone. */
export async function loadTimeZone(name: string, nowMs: number): Promise<void> {
  if (needsLoading(name, nowMs)) await inTurns(loadingSteps(name, nowMs));
}

/**
 * Returns the times from 1970 up to `endMs` at which a zone changes its offset, in milliseconds, and lets other work run
 * meanwhile. Temporal could list them, but the builds of Node.js with a shared ICU lack it.
 */
export async function offsetChangesOf(name: string, endMs: number): Promise<number[]> {
  const zone = name === UTC.name || isFixedOffset(name) ? undefined : parseZone(name);
  return zone ? inTurns(findChanges(zone, Math.floor(endMs / 1_000))) : [];
}

/** Counts in seconds, because Liberia's change of 1972 was not at a whole minute. */
function* findChanges(zone: OffsetLookup, end: number): Generator<void, number[]> {
  const changes: number[] = [];
  for (let time = 0, offset = zone(0), probes = 1; time < end; probes++) {
    if (probes % PROBES_PER_TURN === 0) yield;
    const hasChanged = (at: number): boolean => zone(at * 1_000) !== offset;
    const probe = Math.min(time + PROBE_MINUTES * 60, end);
    if (hasChanged(probe)) {
      time = firstMinute(time, probe, hasChanged);
      offset = zone(time * 1_000);
      changes.push(time * 1_000);
    } else time = probe;
  }
  return changes;
}

function inTurns<T>(steps: Generator<void, T>): Promise<T> {
  const result = Promise.allSettled([lastLoad]).then(async () => {
    for (;;) {
      await nextTurn();
      const step = steps.next();
      if (step.done === true) return step.value;
    }
  });
  lastLoad = result;
  return result;
}

function endYearAt(nowMs: number): number {
  return Math.max(FIRST_YEAR, yearOf(nowMs / MS_PER_MINUTE)) + SCANNED_YEARS;
}

function keyOf(name: string, nowMs: number): string {
  return `${endYearAt(nowMs)} ${name.toLowerCase()}`;
}

function needsLoading(name: string, nowMs: number): boolean {
  const key = keyOf(name, nowMs);
  return name !== UTC.name && isZoneName(name) && !scannedZones.has(key) && !unknownKeys.has(key);
}

function* loadingSteps(name: string, nowMs: number): Generator<void> {
  // Another call may have loaded the zone while this one waited.
  if (!needsLoading(name, nowMs)) return;
  const zone = parseZone(name);
  if (unknownKeys.size >= MAX_UNKNOWN_KEYS) unknownKeys.clear();
  if (zone) scannedZones.set(keyOf(name, nowMs), yield* scan(zone, endYearAt(nowMs)));
  else unknownKeys.add(keyOf(name, nowMs));
}

function offsetIn(zone: OffsetLookup, time: number): number {
  return zone(time * MS_PER_MINUTE) / 60;
}

/** The occurrences of a change so far. Their minutes of the year are between `minuteOfYear` and `latest`. */
type Series = Writable<OffsetChange> & { latest: number };

function* scan(zone: OffsetLookup, endYear: number): Generator<void, Omit<TimeZone, 'name'>> {
  const firstOffset = offsetIn(zone, startOfYear(FIRST_YEAR));
  const series: Series[] = [];
  for (let time = startOfYear(FIRST_YEAR), offset = firstOffset; time < startOfYear(endYear); time += PROBE_MINUTES) {
    if (yearOf(time) !== yearOf(time + PROBE_MINUTES)) yield;
    const next = offsetIn(zone, time + PROBE_MINUTES);
    if (next === offset) continue;
    addChange(
      series,
      firstMinute(time, time + PROBE_MINUTES, (at) => offsetIn(zone, at) === next),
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
