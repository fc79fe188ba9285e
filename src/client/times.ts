import { types } from 'node:util';
import { UsageError } from '../errors/command-errors';
import { calendarOf } from '../text/calendar';
import { readTime } from '../text/time-text';
import { zoneProblem } from '../text/zone-names';
import { invalidArgument } from './errors';
import { type Time } from './types';

/** Converts a time to microseconds since the Unix epoch. Returns the problem if a Date or a text is not a valid time. */
export function readTimeInput(time: Time, zone?: string): number | string {
  if (types.isDate(time)) return Number.isNaN(time.getTime()) ? 'the Date is invalid' : readTime(time.toISOString());
  if (typeof time !== 'string') return time;
  if (!zone) return readTime(time);
  try {
    return calendarOf(zone).readTime(time);
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    return `The time zone ${zoneProblem(zone)}`;
  }
}

/** Like `readTimeInput`, for an argument that has been validated. */
export function microsOf(time: Time, zone?: string): number;
export function microsOf(time: Time | undefined, zone?: string): number | undefined;
export function microsOf(time: Time | undefined, zone?: string): number | undefined {
  const micros = time === undefined || typeof time === 'number' ? time : readTimeInput(time, zone);
  if (typeof micros === 'string') throw invalidArgument(`${micros}.`);
  return micros;
}
