/** Moments are shown in the chosen time zone. A day, such as `2026-01-31`, is the same text in every zone. */
import { countWithNoun } from './text';
import { clockAt, zoneNameAt } from './time-zone';

export const DAY_MS = 86_400_000;
/** The end of the last whole year in which the ledger can store times. */
export const LAST_DAY = '2254-12-31';

/** Returns a date such as `5 Jan 2026`. */
export function formatDay(day: string): string {
  return new Date(day).toUTCString().slice(5, 16).replace(/^0/, '');
}

export function formatDate(ms: number): string {
  return formatDay(dayOf(ms));
}

export function formatClock(ms: number, withSeconds: boolean): string {
  return clockAt(ms)
    .toISOString()
    .slice(11, withSeconds ? 19 : 16);
}

export function formatTime(ms: number, withSeconds = false): string {
  return `${formatDate(ms)}, ${formatClock(ms, withSeconds)} ${zoneNameAt(ms)}`;
}

const MS_PER_UNIT = { day: DAY_MS, hour: 3_600_000, minute: 60_000, second: 1_000 };

/** Formats a duration in the largest unit that gives a whole number. */
export function formatDuration(ms: number): string {
  const [unit, size] = Object.entries(MS_PER_UNIT).find(([, length]) => ms % length === 0) ?? ['millisecond', 1];
  return countWithNoun(ms / size, unit);
}

/** Returns a date such as `2026-01-31`. */
export function dayOf(ms: number): string {
  return utcDayOf(clockAt(ms).getTime());
}

export function utcDayOf(ms: number): string {
  return new Date(ms).toISOString().slice(0, 10);
}

/**
 * Converts an inclusive last day to the exclusive end that the API takes. Text that is not a date of the ledger is returned
 * unchanged, for the server to validate.
 */
export function dayAfter(day: string): string {
  const start = /^\d{4}-\d\d-\d\d$/.test(day) ? Date.parse(day) : Number.NaN;
  return Number.isNaN(start) || day > LAST_DAY ? day : utcDayOf(start + DAY_MS);
}

/** Returns the first and the last day of a month. 0 is this month, and -1 the previous one. */
export function monthRange(monthsFromNow: number): { from: string; to: string } {
  const now = clockAt(Date.now());
  const [year, month] = [now.getUTCFullYear(), now.getUTCMonth() + monthsFromNow];
  return { from: utcDayOf(Date.UTC(year, month, 1)), to: utcDayOf(Date.UTC(year, month + 1, 0)) };
}
