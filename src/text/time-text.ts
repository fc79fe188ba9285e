/**
 * Parses times written as text. The HTTP API, the command line and imports all use this file.
 *
 * The parser accepts a day (`2024-05-31`, midnight UTC) and every ISO 8601 form that databases print, such as
 * `2024-05-31T12:00:00Z`, `2024-05-31 12:00:00.123456+00`, `2024-05-31 12:00` and `20240531T120000Z`. Without a zone, a
 * time is in UTC. A plain number is read as microseconds since the Unix epoch, unless it is clearly something else (see
 * time-numbers.ts).
 */
import { EARLIEST_TIME, isPlausibleMicros } from '../ledger/commands/time-numbers';

const EXTENDED_ISO_PATTERN =
  /^(\d{4})([-/])(\d{1,2})\2(\d{1,2})(?:(?:T| +)(\d{1,2}):(\d\d)(?::(\d\d)(?:[.,](\d+))?)?(.*))?$/i;
const BASIC_ISO_PATTERN = /^(\d{4})()(\d\d)(\d\d)T(\d\d)(\d\d)(?:(\d\d)(?:[.,](\d+))?)?(.*)$/i;
/** A time zone. Seconds are allowed, because Postgres prints them in historical UTC offsets. */
const ZONE_PATTERN = /^ *(?:(Z|UTC|GMT)|([+-])(\d\d)(?::?(\d\d)(?::?(\d\d))?)?)$/i;
const DIGITS_PATTERN = /^\d+$/;
const MICROS_PER_MS = 1000;
const MS_PER_DAY = 86_400_000;
/** The latest time that can be stored: 2^53 - 1 microseconds, which is in the year 2255. */
const LATEST_TIME = Number.MAX_SAFE_INTEGER;
/** Matches a log offset, which has at most 15 digits. Longer numbers are times in microseconds. */
const OFFSET_PATTERN = /^\d{1,15}$/;

/**
 * Converts a day or time to microseconds since the Unix epoch (negative before 1970), truncating finer fractions.
 * Returns undefined for anything else, including days that don't exist: `Date` would read 30 February as 1 March.
 *
 * @param defaultOffset given a local time, returns the UTC offset in milliseconds to assume if the text has no zone
 */
export function calendarMicros(text: string, defaultOffset: (clockMs: number) => number = () => 0): number | undefined {
  const [, year, , month = '', day = '', hour = '0', minute = '0', second = '0', fraction = '', zone = ''] =
    EXTENDED_ISO_PATTERN.exec(text) ?? BASIC_ISO_PATTERN.exec(text) ?? [];
  if (year === undefined) return undefined;
  const date = `${year}-${month.padStart(2, '0')}-${day.padStart(2, '0')}`;
  const midnight = Date.parse(`${date}T00:00:00Z`);
  if (Number.isNaN(midnight) || !new Date(midnight).toISOString().startsWith(date)) return undefined;
  const sinceMidnight = clockMs(Number(hour), Number(minute), Number(second));
  if (sinceMidnight === undefined) return undefined;
  const clock = midnight + sinceMidnight;
  const utcOffsetMs = zone.trim() === '' ? defaultOffset(clock) : zoneOffsetMs(zone);
  if (utcOffsetMs === undefined) return undefined;
  return (clock - utcOffsetMs) * MICROS_PER_MS + Number(fraction.slice(0, 6).padEnd(6, '0'));
}

/** Whether a value is a day, or a time without an offset, so that its meaning depends on a time zone. */
export function needsZone(value: unknown): value is string {
  return typeof value === 'string' && calendarMicros(value.trim(), () => 1) !== calendarMicros(value.trim());
}

/**
 * Says why a day cannot stand for a moment: its first moment is rarely the one that is meant. Returns undefined for any
 * other value.
 * @param optionOf writes the option that is to be used instead
 */
export function bareDayProblem(value: unknown, optionOf: (nextDay: string) => string): string | undefined {
  const midnight = typeof value === 'string' && !/[T:]/i.test(value) ? calendarMicros(value.trim()) : undefined;
  if (midnight === undefined) return undefined;
  const advice = `For the end of that day, give ${optionOf(dateText(midnight + MS_PER_DAY * MICROS_PER_MS))}`;
  return `${dateText(midnight)} is a whole day, not a moment. ${advice}`;
}

function clockMs(hour: number, minute: number, second: number): number | undefined {
  const ms = ((hour * 60 + minute) * 60 + second) * 1000;
  // ISO 8601 allows 24:00 for the end of a day.
  return minute < 60 && second < 60 && ms <= MS_PER_DAY ? ms : undefined;
}

function zoneOffsetMs(text: string): number | undefined {
  const [whole, utc, sign, hours = '0', minutes = '0', seconds = '0'] = ZONE_PATTERN.exec(text) ?? [];
  if (whole === undefined) return undefined;
  if (utc !== undefined) return 0;
  const ms = clockMs(Number(hours), Number(minutes), Number(seconds));
  return ms !== undefined && sign === '-' ? -ms : ms;
}

/** Parses the time of a transfer or account. Returns microseconds since the Unix epoch, or the error message. */
export function readTime(text: string): number | string {
  const trimmed = text.trim();
  if (DIGITS_PATTERN.test(trimmed)) return readMicros(trimmed);
  const micros = calendarMicros(trimmed);
  if (micros === undefined) {
    return `${JSON.stringify(text)} is not a valid time: write 2024-05-31, 2024-05-31T12:00:00Z, or microseconds since 1970`;
  }
  if (micros >= EARLIEST_TIME && micros <= LATEST_TIME) return micros;
  return `${JSON.stringify(text)} is out of range: the ledger keeps times from 1970-03-01 to 2255`;
}

function readMicros(digits: string): number | string {
  const micros = Number(digits);
  if (isPlausibleMicros(micros)) return micros;
  const guess = guessTimeFromDigits(digits);
  const advice =
    guess === undefined ? 'write 2024-05-31 or 2024-05-31T12:00:00Z' : `did you mean ${guess}? Use that form`;
  return `${digits} is not a valid time in microseconds since 1970: ${advice}`;
}

/**
 * For a number that is not in microseconds, guesses the intended time and returns it in ISO 8601. The guess also covers
 * years and spreadsheet day numbers.
 */
export function guessTimeFromDigits(digits: string): string | undefined {
  const day = Number(digits);
  if (/^(?:19|20)\d\d$/.test(digits)) return `${digits}-01-01`;
  if (day >= FIRST_SHEET_DAY && day <= LAST_SHEET_DAY) return isoOf((day - SHEET_DAY_OF_1970) * MS_PER_DAY);
  return guessTimeFromLongDigits(digits);
}

/** Recognises 20240531, 20240531120000, and Unix time in any unit. */
function guessTimeFromLongDigits(digits: string): string | undefined {
  const [, year = '', month = '', day = '', clock = ''] =
    /^((?:19|20)\d\d)(\d\d)(\d\d)(\d{4}|\d{6})?$/.exec(digits) ?? [];
  const date = `${year}-${month}-${day}`;
  if (calendarMicros(date) !== undefined) {
    if (clock === '') return date;
    const time = `${date}T${[clock.slice(0, 2), clock.slice(2, 4), clock.slice(4) || '00'].join(':')}Z`;
    if (calendarMicros(time) !== undefined) return time;
  }
  const number = Number(digits);
  for (const [ms, min, max] of UNITS) if (number >= min && number < max) return isoOf(number * ms);
  return undefined;
}

/** Spreadsheet day number of 1970-01-01. */
const SHEET_DAY_OF_1970 = 25_569;
const FIRST_SHEET_DAY = 20_000;
const LAST_SHEET_DAY = 80_000;

/**
 * Unix time in seconds, milli-, micro- and nanoseconds. Each row has the unit in milliseconds and the range of values
 * that covers 1973 to 2128.
 */
const UNITS = [
  [1000, 1e8, 5e9],
  [1, 1e11, 5e12],
  [1e-3, 1e14, 5e15],
  [1e-6, 1e17, 5e18],
] as const;

function isoOf(ms: number): string {
  return new Date(ms).toISOString().replace('.000Z', 'Z').replace('T00:00:00Z', '');
}

/** A position in the history: a log offset, or a time in microseconds since the Unix epoch. */
export type Point = { readonly offset: number } | { readonly time: number };

/**
 * Parses an offset (up to 15 digits) or a time, or returns the error message. Times outside the ledger's range,
 * including `infinity`, are clamped to that range.
 *
 * @param end which end of a range this is: it decides how a time early in 1970 is rounded
 */
export function readPoint(text: string, end: 'from' | 'to'): Point | string {
  const trimmed = text.trim();
  if (OFFSET_PATTERN.test(trimmed)) return { offset: Number(trimmed) };
  if (DIGITS_PATTERN.test(trimmed)) {
    const time = readMicros(trimmed);
    return typeof time === 'string' ? time : { time };
  }
  const micros = INFINITE_TIMES.get(trimmed.toLowerCase()) ?? calendarMicros(trimmed);
  if (micros === undefined) {
    const acceptedFormsText = 'an offset (digits), a day (2024-05-31) or a time (2024-05-31T12:00:00Z)';
    return `${JSON.stringify(text)} is not a valid time or offset: write ${acceptedFormsText}`;
  }
  if (micros >= EARLIEST_TIME) return { time: Math.min(micros, LATEST_TIME) };
  // The gRPC API refuses times between 0 and EARLIEST_TIME. Round the start of a range down and the end of a range up,
  // so that the range is at least as wide as requested.
  return { time: micros <= 0 || end === 'from' ? 0 : EARLIEST_TIME };
}

/** The infinite timestamps that Postgres prints. */
const INFINITE_TIMES: ReadonlyMap<string, number> = new Map([
  ['infinity', LATEST_TIME],
  ['-infinity', 0],
]);

/**
 * Detects a date that was passed as an offset by mistake. Returns the date if the offset is past the end of the log and
 * its digits look like a time in the past. An offset past the end is not an error in itself, because readers use such
 * offsets to poll and to leave a range open-ended.
 *
 * @param last offset of the last record
 */
export function timeInsteadOfOffset(
  point: Point | undefined,
  end: 'from' | 'to',
  last: number,
  nowMs = Date.now(),
): string | undefined {
  if (!point || !('offset' in point) || point.offset <= last + 1) return undefined;
  const digits = String(point.offset);
  if (UNBOUNDED_OFFSET_PATTERN.test(digits)) return undefined;
  // `--to 2000` is a reasonable way to ask for the first 2000 records.
  const guess = end === 'from' ? guessTimeFromDigits(digits) : guessTimeFromLongDigits(digits);
  const isPast = guess !== undefined && (calendarMicros(guess) ?? 0) <= nowMs * MICROS_PER_MS;
  return isPast ? guess : undefined;
}

/** Numbers that people commonly use to mean "no limit". */
const UNBOUNDED_OFFSET_PATTERN = /^(?:9+|\d+0{6})$/;

/** Returns the date in UTC, as in `2026-12-31`. */
export function dateText(micros: number): string {
  return new Date(Math.floor(micros / 1000)).toISOString().slice(0, 10);
}
