const PERIOD_MS = 10_000;
/** The lag must have grown this many times in a row. */
const GROWING_PERIODS = 3;
/** Positions are stored with a short delay, so a small lag says nothing. */
const MIN_GROWTH_RECORDS = 100;

/** Tells a webhook that cannot keep up from one that is working off a burst, by the lowest lag of each period. */
export class LagTrend {
  /** The last one belongs to the current period. */
  private lows: number[] = [];
  private periodEndsAt = -Infinity;

  /** @param now monotonic time in milliseconds */
  add(lag: number, now: number): void {
    if (now >= this.periodEndsAt) {
      this.lows = [...this.lows.slice(-GROWING_PERIODS - 1), lag];
      this.periodEndsAt = now + PERIOD_MS;
    } else this.lows.push(Math.min(this.lows.pop()!, lag));
  }

  /** Undefined unless the lag keeps growing. */
  get growth(): { readonly from: number; readonly to: number } | undefined {
    const { lows } = this;
    const [from = 0, to = 0] = [lows[0], lows.at(-1)];
    const isGrowing = lows.length > GROWING_PERIODS + 1 && lows.every((lag, i) => i === 0 || lag > lows[i - 1]!);
    return isGrowing && to - from >= MIN_GROWTH_RECORDS ? { from, to } : undefined;
  }
}
