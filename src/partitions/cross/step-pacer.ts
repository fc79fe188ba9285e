import { type CrossTransferClock } from './cross-transfer-clock';

/** What the pacer needs to know about a chunk of records. */
export interface PacedChunk {
  readonly records: number;
  /** Whether the chunk has only steps of cross-partition transfers, only local records, or anything else. */
  readonly content: 'steps' | 'local' | 'mixed';
  /** The payers' partition, if the chunk begins with a reservation. */
  readonly sender?: number | undefined;
}

/** The number of records from which a chunk is large. A large chunk of local records is called a batch here. */
const LARGE_CHUNK_RECORDS = 64;
/** Smaller chunks of reservations indicate a light load, in which latency matters more than the number of commits. */
const MIN_RESERVATIONS = 16;
/** The longest waits, as a multiple of the time that a large chunk takes to commit, and in milliseconds. */
const MAX_WAIT = { batch: { commits: 12, ms: 1_000 }, senders: { commits: 3, ms: 50 } };
/** A partition that has sent no reservations for this long is no longer expected to send any. */
const SENDER_TIMEOUT_MS = 1_000;
/** A batch is overdue after this multiple of the average time between two batches. */
const OVERDUE_INTERVALS = 3;
/**
 * How many batches pass before steps wait again, by the number of consecutive batches that were overdue. A caller that
 * awaits all its transfers sends no batch while their steps wait, so every wait would only slow that caller down.
 */
const BACKOFF_BATCHES = [0, 0, 0, 8, 64, 512];
/** The weight of the newest measurement in the moving averages. */
const SMOOTHING = 1 / 8;

type WaitTarget = keyof typeof MAX_WAIT;

/**
 * Lets the steps of cross-partition transfers share log entries. Steps come from every other partition in small chunks,
 * and each entry costs messages and an fsync on every replica. Steps therefore wait in two cases:
 * - While batches arrive in quick succession, steps wait for the next batch.
 * - Otherwise, reservations wait for those of the other recent senders. A large call starts transfers in all partitions
 *   at once, so their reservations arrive within a short time, and the caller waits for all of them.
 */
export class StepPacer {
  private readonly waitingWrites: (() => void)[] = [];
  private readonly waitingSenders = new Set<number>();
  private waitsFor: WaitTarget | undefined;
  private cancelTimer = (): void => undefined;
  /** When each partition last sent reservations. */
  private readonly lastArrivals = new Map<number, number>();
  private lastBatchAt = -Infinity;
  /** The average time between two batches, and the average time that a large chunk takes to commit. */
  private intervalMs = MAX_WAIT.batch.ms / 2;
  private commitMs = 0;
  private isBatchOverdue = false;
  private consecutiveOverdueBatches = 0;
  private backoffBatchesLeft = 0;

  constructor(private readonly time: CrossTransferClock) {}

  /** Writes a chunk now or after a short wait. Chunks are written in the order of the calls. */
  write<T>(write: () => Promise<T>, { records, content, sender }: PacedChunk): Promise<T> {
    if (content === 'steps') {
      const batchWaitMs = this.batchWaitMs();
      if (this.waitsFor === 'batch' || batchWaitMs > 0) return this.hold(write, 'batch', batchWaitMs);
      if (sender !== undefined && records >= MIN_RESERVATIONS && this.expectsSendersAfter(sender))
        return this.hold(write, 'senders', Math.ceil(this.maxWaitMs('senders')));
    }
    const isLarge = records >= LARGE_CHUNK_RECORDS && sender === undefined;
    if (isLarge && content === 'local') this.recordBatch();
    this.flush();
    return isLarge ? this.measure(write) : write();
  }

  private maxWaitMs(awaited: WaitTarget): number {
    const { commits, ms } = MAX_WAIT[awaited];
    return Math.min(ms, commits * this.commitMs);
  }

  /** Returns the time until the next batch is overdue. The result is not positive if no batch is expected soon. */
  private batchWaitMs(): number {
    const maxWaitMs = this.maxWaitMs('batch');
    if (this.intervalMs > maxWaitMs || this.backoffBatchesLeft > 0) return 0;
    return this.lastBatchAt + Math.min(maxWaitMs, OVERDUE_INTERVALS * this.intervalMs) - this.time.now();
  }

  /** Records that a partition has sent reservations, and returns whether those of another partition are expected. */
  private expectsSendersAfter(sender: number): boolean {
    const { lastArrivals, waitingSenders } = this;
    const now = this.time.now();
    lastArrivals.set(sender, now);
    waitingSenders.add(sender);
    if (this.commitMs === 0) return false;
    return [...lastArrivals].some(([other, at]) => now - at < SENDER_TIMEOUT_MS && !waitingSenders.has(other));
  }

  /** Queues a write. The first write in the queue decides how long all of them wait. */
  private hold<T>(write: () => Promise<T>, awaited: WaitTarget, waitMs: number): Promise<T> {
    if (this.waitsFor === undefined) {
      this.waitsFor = awaited;
      this.cancelTimer = this.time.after(waitMs, () => {
        this.isBatchOverdue ||= awaited === 'batch';
        this.flush();
      });
    }
    return new Promise((resolve, reject) => this.waitingWrites.push(() => void write().then(resolve, reject)));
  }

  private recordBatch(): void {
    if (this.isBatchOverdue) {
      this.consecutiveOverdueBatches = Math.min(this.consecutiveOverdueBatches + 1, BACKOFF_BATCHES.length - 1);
      this.backoffBatchesLeft = BACKOFF_BATCHES[this.consecutiveOverdueBatches] as number;
    } else if (this.waitsFor === 'batch') this.consecutiveOverdueBatches = 0;
    else if (this.backoffBatchesLeft > 0) this.backoffBatchesLeft--;
    this.isBatchOverdue = false;
    const now = this.time.now();
    // A long pause is capped, so that the average recovers after a few batches.
    this.intervalMs += (Math.min(now - this.lastBatchAt, 2 * this.maxWaitMs('batch')) - this.intervalMs) * SMOOTHING;
    this.lastBatchAt = now;
  }

  private async measure<T>(write: () => Promise<T>): Promise<T> {
    const startedAt = this.time.now();
    const result = await write();
    this.commitMs += (this.time.now() - startedAt - this.commitMs) * SMOOTHING;
    return result;
  }

  private flush(): void {
    if (this.waitingSenders.size > 0) this.waitingSenders.clear();
    if (this.waitsFor === undefined) return;
    this.waitsFor = undefined;
    this.cancelTimer();
    for (const write of this.waitingWrites.splice(0)) write();
  }
}
