/** Measures how long a reader of a log has had work waiting without advancing. */
export class StallClock {
  private position: number | undefined;
  private since = 0;
  /** As of the last sample. */
  stalledMs = 0;

  /** @param now a monotonic time in milliseconds */
  sample(position: number, lag: number, now: number): void {
    if (lag === 0 || position !== this.position) this.since = now;
    this.position = lag === 0 ? undefined : position;
    this.stalledMs = now - this.since;
  }
}
