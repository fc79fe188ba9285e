import type { IdHashes } from '../id-hashes';

/** Times that are at most this far apart share an interval. */
const GAP_MS = 1_000;
/** One in 4,096 hashed text ids looks like a UUIDv7, and needs an interval of its own. */
const ROWS_PER_INTERVAL = 2_048;
const INTERVAL_LIMITS = { min: 1_024, max: 1 << 20 };
const MAX_PENDING_SECONDS = 1 << 16;

/**
 * Intervals that contain the times of all keys of a level that look like a UUIDv7. A new UUIDv7 lies between them,
 * although some hashes of text ids look like those of a later time.
 */
export class IdTimes {
  /** The interval or gap that the last call has found. The ids of a batch nearly always share it. */
  private recent = { from: 0, to: -1, isInside: false };

  /** @param bounds the first and last millisecond of each interval, in ascending order */
  constructor(readonly bounds: Float64Array) {}

  /**
   * Joins lists of bounds. If there are too many intervals for this many rows, the past becomes one of them, and then
   * the most distant future does, because the gaps that matter are those of the coming months.
   */
  static union(lists: readonly Float64Array[], rows: number): IdTimes {
    const [starts, ends] = [0, 1].map((side) =>
      Float64Array.from(lists.flatMap((bounds) => [...bounds.filter((_, at) => at % 2 === side)])).sort(),
    ) as [Float64Array, Float64Array];
    const limit = Math.min(INTERVAL_LIMITS.max, INTERVAL_LIMITS.min + Math.floor(rows / ROWS_PER_INTERVAL));
    const joinedBefore = starts.length > limit ? Date.now() : -Infinity;
    const bounds: number[] = [];
    for (const [at, start] of starts.entries()) {
      const last = bounds.at(-1);
      const isJoined =
        last !== undefined && (start <= last + GAP_MS || start < joinedBefore || bounds.length === 2 * limit);
      if (isJoined) bounds[bounds.length - 1] = ends[at] as number;
      else bounds.push(start, ends[at] as number);
    }
    return new IdTimes(Float64Array.from(bounds));
  }

  has(time: number): boolean {
    if (time >= this.recent.from && time <= this.recent.to) return this.recent.isInside;
    const { bounds } = this;
    let [low, high] = [0, bounds.length / 2];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((bounds[2 * middle + 1] as number) < time) low = middle + 1;
      else high = middle;
    }
    const from = bounds[2 * low] ?? Infinity;
    this.recent =
      time >= from
        ? { from, to: bounds[2 * low + 1] as number, isInside: true }
        : { from: (bounds[2 * low - 1] ?? -1) + 1, to: from - 1, isInside: false };
    return this.recent.isInside;
  }
}

/** Collects the times of the ids of this many rows. */
export class TimeCollector {
  private collected = new IdTimes(new Float64Array(0));
  private readonly bySecond = new Map<number, [from: number, to: number]>();

  constructor(private readonly rows: number) {}

  add({ count, times, isUuidV7 }: IdHashes): void {
    for (let id = 0; id < count; id++) {
      if (isUuidV7[id] === 0) continue;
      const time = times[id] as number;
      const second = Math.floor(time / GAP_MS);
      const interval = this.bySecond.get(second);
      if (!interval) this.bySecond.set(second, [time, time]);
      else if (time < interval[0]) interval[0] = time;
      else if (time > interval[1]) interval[1] = time;
    }
    if (this.bySecond.size > MAX_PENDING_SECONDS) this.finish();
  }

  finish(): IdTimes {
    const pending = Float64Array.from([...this.bySecond.values()].flat());
    this.bySecond.clear();
    return (this.collected = IdTimes.union([this.collected.bounds, pending], this.rows));
  }
}
