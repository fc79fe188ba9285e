import { type CrossTransferClock } from './cross-transfer-clock';
import { LARGE_BATCH_RECORDS } from './step-pacer';

/** Smaller chunks of reservations indicate a light load, in which latency matters more than the number of commits. */
const MIN_RESERVATIONS = 16;
/** The longest wait, as a multiple of the time that a large batch takes to commit, and in milliseconds. */
const MAX_WAIT_IN_COMMITS = 3;
const MAX_WAIT_MS = 50;
/** A partition that has sent no reservations for this long is no longer expected to send any. */
const SENDER_TIMEOUT_MS = 500;
/** The weight of the newest measurement in the moving average. */
const SMOOTHING = 1 / 8;

/**
 * Lets the reservations from several payers' partitions share one log entry in the payees' partition. A large call
 * starts transfers in all partitions at once, so their reservations arrive within a short time. An entry for the first
 * of them would only delay the entry for the others, and the caller waits for all of them.
 */
export class ReservationCollector {
  private readonly waitingWrites: (() => void)[] = [];
  private readonly waitingSenders = new Set<number>();
  /** When each partition last sent reservations. */
  private readonly lastArrivals = new Map<number, number>();
  private cancelTimer = (): void => undefined;
  private commitMs = 0;

  constructor(private readonly time: CrossTransferClock) {}

  /**
   * Writes a chunk. Reservations wait briefly for those of the other recent senders. Any other chunk ends the wait, and
   * is written after them.
   * @param sender the payers' partition, if the chunk consists of reservations
   */
  write<T>(write: () => Promise<T>, records: number, sender: number | undefined): Promise<T> {
    if (sender !== undefined && records >= MIN_RESERVATIONS) {
      this.lastArrivals.set(sender, this.time.now());
      this.waitingSenders.add(sender);
      if (this.commitMs > 0 && this.expectsAnotherSender()) return this.hold(write);
    }
    this.flush();
    return sender === undefined && records >= LARGE_BATCH_RECORDS ? this.measure(write) : write();
  }

  private expectsAnotherSender(): boolean {
    const since = this.time.now() - SENDER_TIMEOUT_MS;
    return [...this.lastArrivals].some(([sender, arrivedAt]) => arrivedAt > since && !this.waitingSenders.has(sender));
  }

  private hold<T>(write: () => Promise<T>): Promise<T> {
    const waitMs = Math.min(MAX_WAIT_MS, Math.ceil(MAX_WAIT_IN_COMMITS * this.commitMs));
    if (this.waitingWrites.length === 0) this.cancelTimer = this.time.after(waitMs, () => this.flush());
    return new Promise((resolve, reject) => this.waitingWrites.push(() => void write().then(resolve, reject)));
  }

  private async measure<T>(write: () => Promise<T>): Promise<T> {
    const startedAt = this.time.now();
    const result = await write();
    this.commitMs += (this.time.now() - startedAt - this.commitMs) * SMOOTHING;
    return result;
  }

  private flush(): void {
    if (this.waitingSenders.size === 0) return;
    this.cancelTimer();
    this.waitingSenders.clear();
    for (const write of this.waitingWrites.splice(0)) write();
  }
}
