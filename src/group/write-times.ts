/** Upper bounds of the histogram's buckets, in seconds. Each bound is about twice the previous bound. */
const BUCKET_BOUNDS_SECONDS = [0.0005, 0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5] as const;

/**
 * Histogram of write latency as callers see it, with one sample per request regardless of its number of transfers.
 * Recording allocates nothing, since there may be 40,000 requests a second.
 */
export class WriteTimes {
  readonly bounds: readonly number[] = BUCKET_BOUNDS_SECONDS;
  /** Number of requests per bucket, not cumulative. The last bucket counts the requests above the highest bound. */
  readonly counts = new Float64Array(BUCKET_BOUNDS_SECONDS.length + 1);
  /** Total duration of all requests, in seconds. */
  sum = 0;

  add(seconds: number): void {
    let at = 0;
    while (at < BUCKET_BOUNDS_SECONDS.length && seconds > BUCKET_BOUNDS_SECONDS[at]!) at++;
    this.counts[at]!++;
    this.sum += seconds;
  }
}
