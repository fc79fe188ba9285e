import { ChangeSignal } from '../platform/change-signal';

/**
 * Interval between transactions in the embedded Postgres, while the projection keeps up with the log and is not being
 * queried.
 */
const PACING_INTERVAL_MS = 1_000;
/** After a query, the projection follows the log without pauses for this long, because more queries are likely. */
const UNPACED_PERIOD_MS = 5_000;

/**
 * Spaces out the transactions of the embedded Postgres. Otherwise a steady stream of writes would keep the database
 * busy with tiny transactions, using CPU time that the node needs. All queries pass through the node, so a query can
 * end the pause.
 */
export class FetchPacer {
  /** For each partition, the time before which its next fetch is not served. */
  private readonly pausedUntil = new Map<number, number>();
  private unpacedUntil = -Infinity;
  private readonly resumeSignal = new ChangeSignal();

  /** @param now a monotonic clock, in milliseconds */
  constructor(
    private readonly now: () => number,
    private readonly intervalMs = PACING_INTERVAL_MS,
  ) {}

  /** Resolves when the partition's next fetch may be served. */
  async wait(partition: number): Promise<void> {
    const ms = (this.pausedUntil.get(partition) ?? -Infinity) - this.now();
    if (ms > 0) await this.resumeSignal.next(ms);
  }

  /** Called when a fetch has delivered the newest batches of the partition. */
  caughtUp(partition: number): void {
    const now = this.now();
    if (now >= this.unpacedUntil) this.pausedUntil.set(partition, now + this.intervalMs);
  }

  /** Ends all pauses, because a caller is waiting for the projection. */
  suspendPacing(): void {
    this.unpacedUntil = this.now() + UNPACED_PERIOD_MS;
    this.pausedUntil.clear();
    this.resumeSignal.notify();
  }
}
