const MAX_INTERVAL_MS = 200;
/** A wait lasts at most this much longer than necessary. */
const MAX_ADDED_FRACTION = 1 / 8;
const PAUSE_TO_CHECK_RATIO = 30;

/**
 * Returns the pause before the next check of a condition. Expensive checks become rarer during a long wait, because they
 * take processor time from the work that they wait for. Cheap checks keep `minMs`, so they can catch a short state.
 */
export function pollIntervalMs(minMs: number, waitedMs: number, lastCheckMs: number): number {
  const pauseMs = Math.min(MAX_INTERVAL_MS, waitedMs * MAX_ADDED_FRACTION, lastCheckMs * PAUSE_TO_CHECK_RATIO);
  return Math.max(minMs, Math.floor(pauseMs));
}
