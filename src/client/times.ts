import { types } from 'node:util';
import { calendarOf } from '../text/calendar';
import { readTime } from '../text/time-text';
import { invalidArgument } from './errors';
import { type Time } from './types';

/** Converts a time to microseconds since the Unix epoch. Returns the problem if a Date or a text is not a valid time. */
export function readTimeInput(time: Time, zone?: string): number | string {
  if (types.isDate(time)) return Number.isNaN(time.getTime()) ? 'the Date is invalid' : readTime(time.toISOString());
  if (typeof time !== 'string') return time;
  return zone ? calendarOf(zone).readTime(time) : readTime(time);
}

/** Like `readTimeInput`, for an argument that has been validated. */
export function microsOf(time: Time, zone?: string): number;
export function microsOf(time: Time | undefined, zone?: string): number | undefined;
export function microsOf(time: Time | undefined, zone?: string): number | undefined {
  const micros = time === undefined || typeof time === 'number' ? time : readTimeInput(time, zone);
  if (typeof micros === 'string') throw invalidArgument(`${micros}.`);
  return micros;
}
