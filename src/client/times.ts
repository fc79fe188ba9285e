import { types } from 'node:util';
import { readTime } from '../text/time-text';
import { invalidArgument } from './errors';
import { type Time } from './types';

/** Converts a time to microseconds since the Unix epoch. Returns the problem if a Date or a text is not a valid time. */
export function readTimeInput(time: Time): number | string {
  if (types.isDate(time)) return Number.isNaN(time.getTime()) ? 'the Date is invalid' : readTime(time.toISOString());
  return typeof time === 'string' ? readTime(time) : time;
}

/** Like `readTimeInput`, for an argument that has been validated. */
export function microsOf(time: Time): number;
export function microsOf(time: Time | undefined): number | undefined;
export function microsOf(time: Time | undefined): number | undefined {
  const micros = time === undefined || typeof time === 'number' ? time : readTimeInput(time);
  if (typeof micros === 'string') throw invalidArgument(`${micros}.`);
  return micros;
}
