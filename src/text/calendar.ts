/**
 * The days and fiscal years of a time zone. Reports, journals, closes, imports and reconciliation all compute them here.
 * Times are microseconds since the Unix epoch. A *local time* is what the zone's clocks show, counted as if it were UTC,
 * so that every local day has the same length.
 */
import { UsageError } from '../errors/command-errors';
import { dateText, needsZone, readTime } from './time-text';
import { type OffsetLookup, parseZone, zoneProblem } from './zone-names';

const SECOND_MICROS = 1_000_000;
export const DAY_MICROS = 86_400 * SECOND_MICROS;
const MAX_CACHED_DAYS = 4_096;

/** Returns the local time at which the day of a local time begins. */
export function midnightOf(localTime: number): number {
  return Math.floor(localTime / DAY_MICROS) * DAY_MICROS;
}

export class Calendar {
  private readonly lookUpOffset: OffsetLookup;
  /** The offset at the start of each UTC day. Intl is too slow to be asked for every transfer. */
  private readonly offsets = new Map<number, number>();

  /** Throws a UsageError if the zone is unknown or ambiguous. */
  constructor(zone = '+00:00') {
    const lookUpOffset = parseZone(zone);
    if (!lookUpOffset) throw new UsageError(`--time-zone: "${zone}" ${zoneProblem(zone)}`);
    this.lookUpOffset = lookUpOffset;
  }

  localTime(time: number): number {
    return time + this.offsetAt(time);
  }

  /** Whether the zone differs from UTC in some season of the year that follows a time. */
  differsFromUtc(time: number): boolean {
    return [0, 120, 240].some((days) => this.offsetAt(time + days * DAY_MICROS) !== 0);
  }

  /** Returns the local date of a time, as in `2026-12-31`. */
  dateAt(time: number): string {
    return dateText(this.localTime(time));
  }

  /**
   * Reverses `localTime`. A time that the clocks skip is read as if they had not changed yet, so it stays in its day.
   * A time that they repeat means its first occurrence if it is midnight or the zone is not ahead of UTC, and otherwise its
   * second. Retries repeat such times, so this choice cannot change. test/languages/times.json has examples.
   */
  timeAt(localTime: number): number {
    const byOldOffset = localTime - this.offsetAt(localTime - DAY_MICROS);
    const byNewOffset = localTime - this.offsetAt(localTime + DAY_MICROS);
    if (this.localTime(byNewOffset) !== localTime) return byOldOffset;
    const prefersFirst = localTime === midnightOf(localTime) || byOldOffset >= localTime;
    return prefersFirst && this.localTime(byOldOffset) === localTime ? byOldOffset : byNewOffset;
  }

  /** Formats a time in RFC 3339, with this zone's offset and with microseconds. */
  textAt(time: number): string {
    // RFC 3339 has no seconds in an offset, which Liberia had until 1972.
    const minutes = Math.trunc(this.offsetAt(time) / (60 * SECOND_MICROS));
    const clock = new Date(Math.floor(time / 1000) + minutes * 60_000).toISOString().slice(0, 19);
    const fraction = String(time % SECOND_MICROS).padStart(6, '0');
    const offset = new Date(Math.abs(minutes) * 60_000).toISOString().slice(11, 16);
    return `${clock}.${fraction}${minutes === 0 ? 'Z' : (minutes < 0 ? '-' : '+') + offset}`;
  }

  /** Like the function `readTime`, except that a day or time without an offset is in this zone. */
  readTime(text: string): number | string {
    const asUtc = readTime(text);
    return typeof asUtc === 'string' || !needsZone(text) ? asUtc : this.timeAt(asUtc);
  }

  /**
   * Returns the start of the fiscal year that contains a time.
   * @param firstDay the month and day on which each year begins, such as `04-01`
   */
  yearStart(time: number, firstDay: string): number {
    const date = this.dateAt(time);
    const year = Number(date.slice(0, 4)) - (date.slice(5) < firstDay ? 1 : 0);
    return Math.max(0, this.timeAt(Date.parse(`${year}-${firstDay}`) * 1000));
  }

  private offsetAt(time: number): number {
    const day = midnightOf(time);
    const offset = this.offsetAtStartOf(day);
    const isSteady = offset === this.offsetAtStartOf(day + DAY_MICROS);
    return (isSteady ? offset : this.lookUpOffset(Math.floor(time / 1000))) * SECOND_MICROS;
  }

  private offsetAtStartOf(day: number): number {
    if (this.offsets.size >= MAX_CACHED_DAYS) this.offsets.clear();
    let offset = this.offsets.get(day);
    if (offset === undefined) this.offsets.set(day, (offset = this.lookUpOffset(day / 1000)));
    return offset;
  }
}

const MAX_CACHED_ZONES = 32;
const calendars = new Map<string, Calendar>();

/** Like the constructor, which is too slow to be called for every transfer. */
export function calendarOf(zone: string): Calendar {
  let calendar = calendars.get(zone);
  if (!calendar) {
    if (calendars.size >= MAX_CACHED_ZONES) calendars.clear();
    calendars.set(zone, (calendar = new Calendar(zone)));
  }
  return calendar;
}
