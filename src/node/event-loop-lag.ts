import { createHistogram } from 'node:perf_hooks';
import { Gauge, type Registry } from '@prometheus-io/client';
import { maintenanceTimers } from '../platform/maintenance-timers';

const SAMPLE_INTERVAL_MS = 250;
const NANOS_PER_MS = 1e6;
const NANOS_PER_SECOND = 1e9;

type Histogram = ReturnType<typeof createHistogram>;

const LAG_METRICS: readonly [name: string, help: string, figure: (lags: Histogram) => number][] = [
  ['nodejs_eventloop_lag_min_seconds', 'The shortest delay of the event loop.', ({ min }) => min],
  ['nodejs_eventloop_lag_max_seconds', 'The longest delay of the event loop.', ({ max }) => max],
  ['nodejs_eventloop_lag_mean_seconds', 'The mean delay of the event loop.', ({ mean }) => mean],
  ['nodejs_eventloop_lag_stddev_seconds', 'The standard deviation of these delays.', ({ stddev }) => stddev],
  ['nodejs_eventloop_lag_p50_seconds', 'The median delay.', (lags) => lags.percentile(50)],
  ['nodejs_eventloop_lag_p90_seconds', 'The 90th percentile of the delays.', (lags) => lags.percentile(90)],
  ['nodejs_eventloop_lag_p99_seconds', 'The 99th percentile of the delays.', (lags) => lags.percentile(99)],
];

/**
 * A sampling interval that effectively disables the event loop monitors of `collectDefaultMetrics`. They would
 * otherwise wake an idle node 110 times a second.
 */
export const NEVER_MS = 2 ** 30;

/**
 * Replaces the default metrics for event loop lag. This lag shows an operator that a node is overloaded. The new
 * metrics cover the time since the last scrape. Returns a function that stops the measurement.
 */
export function addEventLoopLag(registry: Registry): () => void {
  const lags = createHistogram();
  let last = performance.now();
  const sample = (): void => {
    const now = performance.now();
    lags.record(Math.max(1, Math.round((now - last - SAMPLE_INTERVAL_MS) * NANOS_PER_MS)));
    last = now;
  };
  const stop = maintenanceTimers.every(SAMPLE_INTERVAL_MS, sample);
  for (const [at, [name, help, statistic]] of LAG_METRICS.entries()) {
    registry.removeSingleMetric(name);
    const collect = function (this: Gauge): void {
      this.set(lags.count === 0 ? 0 : statistic(lags) / NANOS_PER_SECOND);
      if (at === LAG_METRICS.length - 1) lags.reset();
    };
    registry.registerMetric(new Gauge({ name, help, registers: [], collect }));
  }
  return stop;
}
