import type { Latency } from './connectivity';

export const WINDOW_SAMPLES = 5;

/** The newest few measurements of a duration, in milliseconds. */
export class RecentSamples {
  private samples: readonly number[] = [];

  get isFull(): boolean {
    return this.samples.length === WINDOW_SAMPLES;
  }

  /** Undefined before the first measurement. */
  get latency(): Latency | undefined {
    const sorted = this.samples.toSorted((a, b) => a - b);
    return sorted.length === 0 ? undefined : { least: sorted[0]!, usual: sorted[sorted.length >> 1]! };
  }

  add(ms: number): void {
    this.samples = [...this.samples, ms].slice(-WINDOW_SAMPLES);
  }
}
