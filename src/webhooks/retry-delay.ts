/** Computes the delay before a webhook request is retried. All times are in milliseconds. */
import { exponentialDelay } from '../platform/exponential-delay';

const MIN_BACKOFF_MS = 500;
const MAX_BACKOFF_MS = 300_000;
/** `Retry-After` is capped, so that a receiver's mistake cannot stall a webhook for days. */
const MAX_RETRY_AFTER_MS = 3_600_000;
/**
 * The fraction of a delay that is random. The randomness keeps webhooks that failed at the same time from being retried
 * at the same time.
 */
const JITTER = 0.25;

/**
 * Exponential backoff with jitter.
 * @param failures number of failed attempts for this record so far, at least 1
 * @param random a random number in [0, 1)
 */
export function backoffMs(failures: number, random: number): number {
  return exponentialDelay(MIN_BACKOFF_MS, MAX_BACKOFF_MS, failures - 1) * (1 - JITTER * random);
}

/**
 * The delay that a `Retry-After` header asks for (RFC 9110, 10.2.3); 0 if it is absent, malformed or in the past.
 * @param now the wall clock
 */
export function retryAfterMs(header: string | undefined, now: number): number {
  const text = header?.trim() ?? '';
  const delay = /^\d+$/.test(text) ? Number(text) * 1000 : parseHttpDate(text) - now;
  return delay > 0 ? Math.min(delay, MAX_RETRY_AFTER_MS) : 0;
}

/**
 * Parses an HTTP date. All three formats begin with the day of the week and are in GMT, although the `asctime` format
 * omits the zone.
 */
function parseHttpDate(text: string): number {
  if (!/^[A-Z][a-z]{2}/.test(text)) return Number.NaN;
  return Date.parse(/\d\d:\d\d \d{4}$/.test(text) ? `${text} GMT` : text);
}
