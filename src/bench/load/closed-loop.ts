import { Latencies } from './latencies';

export interface LoadResult {
  /** Number of transfers, rows or records. */
  readonly items: number;
  /** Number of calls that carried the items. */
  readonly calls: number;
  readonly seconds: number;
  readonly perSecond: number;
  /** Median latency of a call. */
  readonly p50Ms: number;
  readonly p99Ms: number;
}

interface ClosedLoop {
  /** Number of callers. Each makes its next call when the previous one has been answered. */
  readonly inFlight: number;
  readonly seconds: number;
  readonly signal: AbortSignal;
  /** Makes call number `n`, and resolves to the number of items that it carried. */
  readonly call: (n: number) => Promise<number>;
}

/** Runs all callers for the given time. The first call that rejects ends the run. */
export async function runClosedLoop(loop: ClosedLoop): Promise<LoadResult> {
  const latencies = new Latencies();
  let items = 0;
  let nextCallNumber = 0;
  const start = performance.now();
  const end = start + loop.seconds * 1000;
  let hasFailed = false;
  const runCaller = async (): Promise<void> => {
    for (let now = performance.now(); now < end && !hasFailed && !loop.signal.aborted;) {
      const completedItems = await loop.call(nextCallNumber++);
      items += completedItems;
      const completedAt = performance.now();
      latencies.record(completedAt - now);
      now = completedAt;
    }
  };
  const runCallerNotingFailure = (): Promise<void> =>
    runCaller().catch((error: unknown) => {
      hasFailed = true;
      throw error;
    });
  await Promise.all(Array.from({ length: loop.inFlight }, runCallerNotingFailure));
  const seconds = (performance.now() - start) / 1000;
  return {
    items,
    calls: latencies.count,
    seconds,
    perSecond: items / seconds,
    p50Ms: latencies.percentile(0.5),
    p99Ms: latencies.percentile(0.99),
  };
}
