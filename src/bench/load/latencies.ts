import { createHistogram } from 'node:perf_hooks';

/** A histogram of milliseconds. Node's histogram holds positive integers, so it gets nanoseconds. */
export class Latencies {
  private readonly nanoseconds = createHistogram();

  record(milliseconds: number): void {
    this.nanoseconds.record(Math.max(1, Math.round(milliseconds * 1e6)));
  }

  get count(): number {
    return this.nanoseconds.count;
  }

  /** Returns the latency percentile for `fraction`, in milliseconds. Returns 0 if no latency was recorded. */
  percentile(fraction: number): number {
    return this.nanoseconds.percentile(fraction * 100) / 1e6;
  }
}
