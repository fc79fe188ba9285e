import { type CrossTransferClock } from './cross-transfer-clock';

/** The number of records from which a chunk without cross-partition steps counts as a large batch. */
export const LARGE_BATCH_RECORDS = 64;
/** The longest wait, as a multiple of the time that a large batch takes to commit, and in milliseconds. */
const MAX_WAIT_IN_COMMITS = 12;
const MAX_WAIT_MS = 500;
/** A batch is overdue after this multiple of the average time between two batches. */
const OVERDUE_INTERVALS = 3;
/**
 * How many large batches pass before steps wait again, by the number of consecutive batches that were overdue. A caller
 * that awaits all its transfers sends no batch while their steps wait, so every wait would only slow that caller down.
 */
const BACKOFF_BATCHES = [0, 0, 0, 8, 64, 512];
/** The weight of the newest measurement in the moving averages. */
const SMOOTHING = 1 / 8;

/**
 * Lets the steps of cross-partition transfers share a log entry with the next large batch, while such batches arrive
 * in quick succession. Steps come from every other partition in small chunks. Without this wait, most of a busy
 * partition's entries would consist of a few steps, and each entry costs messages and an fsync on every replica.
 */
export class StepPacer {
  private readonly waitingWrites: (() => void)[] = [];
  private cancelTimer = (): void => undefined;
  private lastBatchAt = -Infinity;
  /** The average time between two large batches, and the average time that such a batch takes to commit. */
  private intervalMs = MAX_WAIT_MS;
  private commitMs = 0;
  private isBatchOverdue = false;
  private consecutiveOverdueBatches = 0;
  private backoffBatchesLeft = 0;

  constructor(private readonly time: CrossTransferClock) {}

  /** Writes a chunk that has only steps. It waits for the next large batch if one is expected soon. */
  writeSteps<T>(write: () => Promise<T>): Promise<T> {
    if (this.waitingWrites.length === 0) {
      const { maxWaitMs } = this;
      const waitMs = this.lastBatchAt + Math.min(maxWaitMs, OVERDUE_INTERVALS * this.intervalMs) - this.time.now();
      if (waitMs <= 0 || this.intervalMs > maxWaitMs || this.backoffBatchesLeft > 0) return write();
      this.cancelTimer = this.time.after(waitMs, () => {
        this.isBatchOverdue = true;
        this.flush();
      });
    }
    return new Promise((resolve, reject) => this.waitingWrites.push(() => void write().then(resolve, reject)));
  }

  /** Writes any other chunk at once. The waiting steps go first, so that all chunks stay in order. */
  writeNow<T>(write: () => Promise<T>, isLargeBatch: boolean): Promise<T> {
    if (isLargeBatch) this.updateBackoff();
    this.flush();
    return isLargeBatch ? this.measure(write) : write();
  }

  private get maxWaitMs(): number {
    return Math.min(MAX_WAIT_MS, MAX_WAIT_IN_COMMITS * this.commitMs);
  }

  private updateBackoff(): void {
    if (this.isBatchOverdue) {
      this.consecutiveOverdueBatches = Math.min(this.consecutiveOverdueBatches + 1, BACKOFF_BATCHES.length - 1);
      this.backoffBatchesLeft = BACKOFF_BATCHES[this.consecutiveOverdueBatches] as number;
    } else if (this.waitingWrites.length > 0) this.consecutiveOverdueBatches = 0;
    else if (this.backoffBatchesLeft > 0) this.backoffBatchesLeft--;
    this.isBatchOverdue = false;
  }

  private async measure<T>(write: () => Promise<T>): Promise<T> {
    const startedAt = this.time.now();
    // A long pause is capped, so that the average recovers after a few batches.
    this.intervalMs += (Math.min(startedAt - this.lastBatchAt, 2 * this.maxWaitMs) - this.intervalMs) * SMOOTHING;
    this.lastBatchAt = startedAt;
    const result = await write();
    this.commitMs += (this.time.now() - startedAt - this.commitMs) * SMOOTHING;
    return result;
  }

  private flush(): void {
    if (this.waitingWrites.length === 0) return;
    this.cancelTimer();
    for (const write of this.waitingWrites.splice(0)) write();
  }
}
