const INTERVAL_MICROS = 5_000_000;
const SAMPLES_PER_HOUR = 720;

/**
 * Returns every time at which a sample was due, from the first of `times` to the last. The result covers at most an
 * hour. Times at which all nodes were stopped are included, so that a chart has a gap there instead of a straight line.
 */
export function sampleTimes(times: readonly number[]): number[] {
  if (times.length === 0) return [];
  const newestTime = Math.max(...times);
  const length = Math.min(SAMPLES_PER_HOUR, 1 + (newestTime - Math.min(...times)) / INTERVAL_MICROS);
  return Array.from({ length }, (_, i) => newestTime - (length - 1 - i) * INTERVAL_MICROS);
}
