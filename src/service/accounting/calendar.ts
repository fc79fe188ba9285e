/** Time zones, fiscal years and the present time, as reports use them. Times are microseconds since the Unix epoch. */
import { UsageError } from '../../errors/command-errors';
import { systemClock } from '../../platform/environment';
import { TimeZone } from '../../readers/formats/time-zone';
import { calendarMicros } from '../../text/time-text';
import { invalid } from '../errors';

/** A leader's clock may be ahead of this node's, and a transfer that it has just recorded must not count as future. */
const CLOCK_TOLERANCE_MICROS = 5_000_000;

/** Returns the time zone of a request. An empty name means UTC. */
export function checkedZone(name: string): TimeZone {
  try {
    return new TimeZone(name || '+00:00');
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    throw invalid(
      'time_zone',
      'FILTER_INVALID',
      'The time zone is unknown. Write a name such as Europe/Paris, or +02:00.',
    );
  }
}

/**
 * Returns the start of the fiscal year that contains the last moment before `end`.
 * @param firstDay the month and day on which each year begins, such as `04-01`; empty for 1 January
 */
export function fiscalYearStart(end: number, firstDay: string, zone: TimeZone): number {
  const monthAndDay = firstDay || '01-01';
  // 2001 is not a leap year, so 29 February is refused.
  if (!/^\d\d-\d\d$/.test(monthAndDay) || calendarMicros(`2001-${monthAndDay}`) === undefined) {
    const message =
      'The fiscal year must start on a day that every year has. Write the month and the day, such as 04-01.';
    throw invalid('fiscal_year_start', 'FILTER_INVALID', message);
  }
  const lastDate = zone.dateAt(end - 1);
  const year = Number(lastDate.slice(0, 4)) - (lastDate.slice(5) < monthAndDay ? 1 : 0);
  return Math.max(0, zone.startOf(`${year}-${monthAndDay}`));
}

/** Returns the time from which entries count as future ones. */
export function endOfPresent(): number {
  return systemClock.wallMicros() + CLOCK_TOLERANCE_MICROS;
}
