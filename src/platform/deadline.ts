/** The instant by which some work must end. Consecutive waits that share it cannot add up to more than was allowed. */
export class Deadline {
  private readonly at: number;

  /** @param clock a monotonic clock in milliseconds */
  constructor(
    private readonly clock: { now(): number },
    readonly totalMs: number,
  ) {
    this.at = clock.now() + totalMs;
  }

  get hasPassed(): boolean {
    return this.clock.now() >= this.at;
  }

  /** Returns at least 1, because a timeout of 0 means "none" on the wire. */
  remainingMs(): number {
    return Math.max(1, this.at - this.clock.now());
  }
}

/**
 * Calls whose time budgets differ by at most this fraction may be handled together, under the first call's deadline.
 */
const BUDGET_TOLERANCE = 0.02;

export function canShareDeadline(firstMs: number, otherMs: number): boolean {
  return Math.abs(otherMs - firstMs) <= otherMs * BUDGET_TOLERANCE;
}
