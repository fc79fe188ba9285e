/**
 * Local days, weeks and months. Nodes can have different time zone databases, so a zone's offsets are part of the
 * command that names it. Times in this file are minutes since the Unix epoch.
 */

export const MINUTES_PER_DAY = 1_440;
export const MINUTES_PER_WEEK = 7 * MINUTES_PER_DAY;
export const MICROS_PER_MINUTE = 60_000_000;

export type CalendarPeriod = 'day' | 'week' | 'month';

export interface TimeZone {
  readonly name: string;
  /** Minutes ahead of UTC before the first change. */
  readonly firstOffset: number;
  readonly changes: readonly OffsetChange[];
}

/**
 * A change that recurs every year, at the first `minuteOfWeek` that is not before `minuteOfYear`. Both are in UTC. Years
 * begin on 1 March, so that a leap day moves no date. Weeks begin on Thursday, like the Unix epoch.
 */
export interface OffsetChange {
  readonly firstYear: number;
  readonly lastYear: number;
  readonly minuteOfYear: number;
  readonly minuteOfWeek: number;
  /** Minutes ahead of UTC after the change. */
  readonly offset: number;
}

export const UTC: TimeZone = { name: 'UTC', firstOffset: 0, changes: [] };

/** From 1 March of the year 0 to the Unix epoch. */
const DAYS_BEFORE_EPOCH = 719_468;

/** Returns the start of 1 March. */
export function startOfYear(year: number): number {
  const leapDays = Math.floor(year / 4) - Math.floor(year / 100) + Math.floor(year / 400);
  return (365 * year + leapDays - DAYS_BEFORE_EPOCH) * MINUTES_PER_DAY;
}

/** Returns the year of the last 1 March. */
export function yearOf(time: number): number {
  const year = 1970 + Math.floor(time / MINUTES_PER_DAY / 365.2425);
  return time < startOfYear(year) ? year - 1 : year;
}

export function offsetAt({ firstOffset, changes }: TimeZone, time: number): number {
  let [offset, changedAt] = [firstOffset, -Infinity];
  for (const change of changes) {
    let year = Math.min(yearOf(time), change.lastYear);
    while (year >= change.firstYear && timeOfChange(change, year) > time) year--;
    const at = timeOfChange(change, year);
    if (year >= change.firstYear && at > changedAt) [offset, changedAt] = [change.offset, at];
  }
  return offset;
}

function timeOfChange({ minuteOfYear, minuteOfWeek }: OffsetChange, year: number): number {
  const earliest = startOfYear(year) + minuteOfYear;
  return minuteOfWeek + Math.ceil((earliest - minuteOfWeek) / MINUTES_PER_WEEK) * MINUTES_PER_WEEK;
}

/** Numbers the periods consecutively. The numbers are positive, and weeks begin on Monday. */
export function periodAt(per: CalendarPeriod, zone: TimeZone, time: number): number {
  const local = time + offsetAt(zone, time);
  const day = Math.floor(local / MINUTES_PER_DAY) + DAYS_BEFORE_EPOCH;
  // Day 0 was a Wednesday.
  if (per !== 'month') return per === 'day' ? day : Math.floor((day + 2) / 7);
  const year = yearOf(local);
  const dayOfYear = Math.floor((local - startOfYear(year)) / MINUTES_PER_DAY);
  // From March on, every five months have 153 days.
  return 12 * year + Math.floor((5 * dayOfYear + 2) / 153);
}

/** Tells the kind of a period from its number. The ranges of the three kinds don't meet before the year 8,000. */
export function kindOfPeriod(period: number): CalendarPeriod {
  if (period >= 700_000) return 'day';
  return period >= 100_000 ? 'week' : 'month';
}

/** Returns the start of the next period. This is a search, because some days have no midnight and others have two. */
export function endOfPeriod(per: CalendarPeriod, zone: TimeZone, time: number): number {
  const period = periodAt(per, zone, time);
  return firstMinute(time, time + 5 * MINUTES_PER_WEEK, (later) => periodAt(per, zone, later) > period);
}

/** Finds the minute from which a test passes. The test must fail at `before`, and pass at `after`. */
export function firstMinute(before: number, after: number, passes: (time: number) => boolean): number {
  if (after - before <= 1) return after;
  const middle = Math.floor((before + after) / 2);
  return passes(middle) ? firstMinute(before, middle, passes) : firstMinute(middle, after, passes);
}
