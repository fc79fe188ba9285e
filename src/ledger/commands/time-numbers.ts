/** Plausibility check for times given as a number of microseconds since the Unix epoch. */

/**
 * 1970-03-01 in microseconds. A smaller number is almost certainly a time in another unit: seconds, milliseconds, date
 * digits (20240531) or spreadsheet days (45443). In all of these units, the current time stays below this value until
 * 2131.
 */
export const EARLIEST_TIME = 5_097_600_000_000;

/**
 * Some programs use 1, 2, 3… as times, just to order transfers. Numbers up to this one are allowed, because no real
 * time is this small in any unit.
 */
const MAX_ORDINAL = 999;

/** Range of times written as 14 digits, such as 20240531120000. */
const MIN_COMPACT_TIME = 19_000_101_000_000;
const MAX_COMPACT_TIME = 21_001_231_235_959;

/** Whether `micros` is plausible as a time in microseconds. Zero, which means no time, is accepted. */
export function isPlausibleMicros(micros: number): boolean {
  if (!Number.isSafeInteger(micros) || micros < 0) return false;
  if (micros < EARLIEST_TIME) return micros <= MAX_ORDINAL;
  return micros > MAX_COMPACT_TIME || micros < MIN_COMPACT_TIME || !isCompactTime(micros);
}

/** Whether a 14-digit number looks like a date and time (YYYYMMDDhhmmss) rather than microseconds in August 1970. */
function isCompactTime(digits: number): boolean {
  const digitsAt = (from: number, size: number): number => Math.floor(digits / 10 ** from) % 10 ** size;
  const isValidMonthAndDay = digitsAt(8, 2) >= 1 && digitsAt(8, 2) <= 12 && digitsAt(6, 2) >= 1 && digitsAt(6, 2) <= 31;
  return isValidMonthAndDay && digitsAt(4, 2) < 24 && digitsAt(2, 2) < 60 && digitsAt(0, 2) < 60;
}
