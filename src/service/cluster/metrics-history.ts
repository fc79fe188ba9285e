/**
 * Keeps an hour of a node's main metrics in memory, so that the console's charts have data as soon as the console is
 * opened.
 */
import { type Backend } from '../backend';

export const SAMPLE_INTERVAL_MS = 5_000;
const RETENTION_MS = 3_600_000;

export interface MetricsSample {
  /** Microseconds since the Unix epoch, rounded to the interval so that the samples of all nodes line up. */
  readonly time: number;
  readonly records_per_second: number;
  readonly write_p50_ms: number | null;
  readonly write_p99_ms: number | null;
  readonly unapplied_entries: number;
  readonly projection_lag_records: number | null;
  readonly free_bytes: number | null;
}

interface Counters {
  readonly monotonicMs: number;
  readonly offsets: ReadonlyMap<number, number>;
  readonly writes: readonly number[];
}

export class MetricsHistory {
  samples: readonly MetricsSample[] = [];
  private lastCounters: Counters | undefined;
  private timer: NodeJS.Timeout | undefined;

  constructor(private readonly node: Pick<Backend, 'cluster' | 'ledger'>) {}

  start(): void {
    this.timer = setInterval(() => this.sample(Date.now(), performance.now()), SAMPLE_INTERVAL_MS).unref();
    this.sample(Date.now(), performance.now());
  }

  stop(): void {
    clearInterval(this.timer);
  }

  sample(nowMs: number, monotonicMs: number): void {
    const { groups, projection, projectionLagRecords, disk } = this.node.cluster.status({ allGroups: true });
    const { bounds, counts } = this.node.ledger.writeTimes;
    const { lastCounters } = this;
    this.lastCounters = {
      monotonicMs,
      offsets: new Map(groups.map(({ group, nextOffset }) => [group, nextOffset])),
      writes: [...counts],
    };
    if (!lastCounters) return;
    // Ignore a Raft group that was opened since the last sample, because the records that it already had are not new
    // writes.
    const newRecordCount = groups.reduce(
      (total, { group, nextOffset }) => total + nextOffset - (lastCounters.offsets.get(group) ?? nextOffset),
      0,
    );
    const writes = this.lastCounters.writes.map((count, i) => count - (lastCounters.writes[i] ?? 0));
    const time = Math.round(nowMs / SAMPLE_INTERVAL_MS) * SAMPLE_INTERVAL_MS * 1_000;
    const sample = {
      time,
      records_per_second: Math.round((10_000 * newRecordCount) / (monotonicMs - lastCounters.monotonicMs)) / 10,
      write_p50_ms: quantileMs(writes, bounds, 0.5),
      write_p99_ms: quantileMs(writes, bounds, 0.99),
      unapplied_entries: groups.reduce(
        (total, { commitIndex, appliedIndex }) => total + Math.max(0, commitIndex - appliedIndex),
        0,
      ),
      projection_lag_records: projection === 'off' ? null : projectionLagRecords,
      free_bytes: disk?.freeBytes ?? null,
    };
    this.samples = [...this.samples.filter((old) => old.time < time && old.time > time - RETENTION_MS * 1_000), sample];
  }
}

/** Estimates a quantile, assuming as Prometheus does that the values within a bucket are evenly distributed. */
function quantileMs(counts: readonly number[], boundsInSeconds: readonly number[], fraction: number): number | null {
  let remainingCount = fraction * counts.reduce((total, count) => total + count, 0);
  if (remainingCount === 0) return null;
  const at = counts.findIndex((count) => (remainingCount -= count) <= 0);
  const lowerBound = boundsInSeconds[at - 1] ?? 0;
  const upperBound = boundsInSeconds[at] ?? lowerBound;
  return Math.round(100_000 * (upperBound + (remainingCount / (counts[at] ?? 1)) * (upperBound - lowerBound))) / 100;
}
