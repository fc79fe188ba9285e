import { type Sample } from './samples';
import { type WriteSeconds } from './api-types';

/**
 * Returns a quantile of the write latency across all nodes between two samples, in milliseconds, or undefined if there
 * were no writes.
 * @param fraction the quantile, such as 0.99
 */
export function writeLatencyMs(sample: Sample, before: Sample | undefined, fraction: number): number | undefined {
  const bounds = sample.cluster?.write_seconds?.bounds;
  if (!before || !bounds) return undefined;
  const counts = new Array<number>(bounds.length + 1).fill(0);
  for (const { node, write_seconds: current } of sample.nodes) {
    const previous = before.nodes.find((one) => one.node.name === node.name)?.write_seconds;
    if (current && previous) addIncrease(counts, current, previous);
  }
  return quantile(counts, bounds, fraction);
}

/**
 * Adds the increase of each bucket to `counts`. A restarted node counts from zero again, so it is skipped for one
 * sample.
 */
function addIncrease(counts: number[], current: WriteSeconds, previous: WriteSeconds): void {
  const added = current.counts.map((count, i) => count - (previous.counts[i] ?? 0));
  if (added.some((count) => count < 0)) return;
  added.forEach((count, i) => (counts[i]! += count));
}

/** Estimates a quantile, assuming as Prometheus does that the values within a bucket are evenly distributed. */
function quantile(counts: readonly number[], bounds: readonly number[], fraction: number): number | undefined {
  const total = counts.reduce((sum, count) => sum + count, 0);
  if (total === 0) return undefined;
  let remaining = total * fraction;
  const at = counts.findIndex((count) => (remaining -= count) <= 0);
  const [low, high] = [bounds[at - 1] ?? 0, bounds[at] ?? bounds.at(-1)!];
  return 1_000 * (high + (remaining / counts[at]!) * (high - low));
}
