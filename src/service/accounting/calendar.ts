/** Validates the time zone and the fiscal year of a request. Times are microseconds since the Unix epoch. */
import { UsageError } from '../../errors/command-errors';
import { systemClock } from '../../platform/environment';
import { type Calendar, calendarOf } from '../../text/calendar';
import { calendarMicros } from '../../text/time-text';
import { zoneProblem } from '../../text/zone-names';
import { type ApiError, invalid } from '../errors';

/** A leader's clock may be ahead of this node's, and a transfer that it has just recorded must not count as future. */
const CLOCK_TOLERANCE_MICROS = 5_000_000;

/** Validates a time zone. The name is empty only if the request has no day that needs one; see ledger-zones.ts. */
export function checkedZone(name: string): Calendar {
  try {
    return calendarOf(name || '+00:00');
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    throw zoneRefusal(`The time zone ${zoneProblem(name)}.`);
  }
}

export function zoneRefusal(message: string, field = 'time_zone'): ApiError {
  return invalid(field, 'FILTER_INVALID', message);
}

/**
 * Returns the start of the fiscal year that contains the last moment before `end`.
 * @param firstDay the month and day on which each year begins, such as `04-01`; empty for 1 January
 */
export function fiscalYearStart(end: number, firstDay: string, zone: Calendar): number {
  const monthAndDay = firstDay || '01-01';
  // 2001 is not a leap year, so 29 February is refused.
  if (!/^\d\d-\d\d$/.test(monthAndDay) || calendarMicros(`2001-${monthAndDay}`) === undefined) {
    const message =
      'The fiscal year must start on a day that every year has. Write the month and the day, such as 04-01.';
    throw invalid('fiscal_year_start', 'FILTER_INVALID', message);
  }
  return zone.yearStart(end - 1, monthAndDay);
}

/** Returns the time from which entries count as future ones. */
export function endOfPresent(): number {
  return systemClock.wallMicros() + CLOCK_TOLERANCE_MICROS;
}
