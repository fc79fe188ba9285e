/**
 * A histogram like HdrHistogram. Each power of two has 64 buckets, so that percentiles are accurate to 1.6 % with a
 * fixed amount of memory.
 */
const SUB_BUCKETS = 64;
/** Covers latencies up to about 19 hours. Longer ones are counted in the last bucket. */
const EXPONENT_COUNT = 36;

export class Latencies {
  private readonly counts = new Float64Array(SUB_BUCKETS * EXPONENT_COUNT);
  private total = 0;

  record(milliseconds: number): void {
    this.counts[bucketOf(milliseconds * 1000)]! += 1;
    this.total += 1;
  }

  get count(): number {
    return this.total;
  }

  /** Returns the latency percentile for `fraction`, in milliseconds. Returns 0 if no latency was recorded. */
  percentile(fraction: number): number {
    const rank = Math.max(1, Math.ceil(this.total * fraction));
    let cumulativeCount = 0;
    for (let bucket = 0; bucket < this.counts.length; bucket++) {
      cumulativeCount += this.counts[bucket]!;
      if (cumulativeCount >= rank) return bucketMidpoint(bucket) / 1000;
    }
    return 0;
  }
}

function bucketOf(microseconds: number): number {
  const rounded = Math.max(0, Math.round(microseconds));
  if (rounded < SUB_BUCKETS) return rounded;
  const exponent = Math.floor(Math.log2(rounded)) - Math.log2(SUB_BUCKETS) + 1;
  const subBucket = Math.floor(rounded / 2 ** exponent);
  return Math.min(SUB_BUCKETS * EXPONENT_COUNT - 1, exponent * SUB_BUCKETS + subBucket);
}

function bucketMidpoint(bucket: number): number {
  const exponent = Math.floor(bucket / SUB_BUCKETS);
  const subBucket = bucket % SUB_BUCKETS;
  return exponent === 0 ? subBucket : (subBucket + 0.5) * 2 ** exponent;
}
