import type { RandomAccessFile } from '../../platform/files';
import { asSnapshotError, SnapshotError } from './snapshot-error';

const SYNC_EVERY_BYTES = 8 * 1024 * 1024;

/** The callbacks that tell the snapshot store that a transfer has finished or was aborted. */
interface IncomingCallbacks<T> {
  finish(): Promise<T>;
  abort(): Promise<void>;
}

/** Receives the bytes of a peer's snapshot file. Bytes that have arrived survive a restart. */
export class IncomingSnapshot<T> {
  private unsyncedBytes = 0;
  private busy = false;
  private ended = false;

  constructor(
    private readonly file: RandomAccessFile,
    private receivedBytes: number,
    /** Length of the whole file, according to the sender. */
    readonly totalBytes: number,
    private readonly callbacks: IncomingCallbacks<T>,
  ) {}

  /** Number of bytes received so far, which is also the offset at which to resume. */
  get received(): number {
    return this.receivedBytes;
  }

  get isComplete(): boolean {
    return this.receivedBytes === this.totalBytes;
  }

  /** Writes `bytes` at `offset`, skipping any bytes that have already arrived. Rejects with GAP or DISK_FULL. */
  async write(offset: number, bytes: Buffer): Promise<void> {
    await this.exclusively(async () => {
      if (offset > this.receivedBytes || offset + bytes.length > this.totalBytes) {
        const message = `bytes ${offset} to ${offset + bytes.length} of ${this.totalBytes} were sent; expected them from ${this.receivedBytes} on`;
        throw new SnapshotError('GAP', message);
      }
      const newBytes = bytes.subarray(this.receivedBytes - offset);
      if (newBytes.length === 0) return;
      await this.file.write([newBytes], this.receivedBytes);
      this.receivedBytes += newBytes.length;
      this.unsyncedBytes += newBytes.length;
      if (this.unsyncedBytes < SYNC_EVERY_BYTES) return;
      await this.syncOrAbort(() => this.file.datasync());
      this.unsyncedBytes = 0;
    });
  }

  /**
   * Verifies the file and durably adds it to the store in one step. The file is removed, and has to be sent again, if
   * it is damaged, if it is not the announced snapshot, or if it cannot be synced.
   */
  async finish(): Promise<T> {
    return this.exclusively(async () => {
      if (!this.isComplete) {
        throw new SnapshotError('GAP', `only ${this.receivedBytes} of ${this.totalBytes} bytes have arrived`);
      }
      await this.syncOrAbort(() => this.file.sync());
      this.ended = true;
      await this.file.close();
      return this.callbacks.finish();
    });
  }

  /** Closes the file and keeps the received bytes for another attempt. */
  async suspend(): Promise<void> {
    if (this.ended) return;
    this.ended = true;
    await this.file.close();
  }

  /** Closes and deletes the partial file. */
  async abort(): Promise<void> {
    if (this.ended) return;
    this.ended = true;
    await this.file.close();
    await this.callbacks.abort();
  }

  /**
   * Runs `sync`, and deletes the partial file if that fails. After a failed sync, data can be readable but never reach
   * the disk, and the next sync may still succeed ("fsyncgate"). A later attempt must therefore not reuse the received
   * bytes.
   */
  private async syncOrAbort(sync: () => Promise<void>): Promise<void> {
    try {
      await sync();
    } catch (error) {
      await this.abort();
      throw error;
    }
  }

  /**
   * Runs `work`, but rejects if another call is in progress, because concurrent writes would write at the same
   * position.
   */
  private async exclusively<R>(work: () => Promise<R>): Promise<R> {
    if (this.busy || this.ended) {
      throw new Error(`An incoming snapshot was used ${this.ended ? 'after its end' : 'concurrently'}.`);
    }
    this.busy = true;
    try {
      return await work();
    } catch (error) {
      throw asSnapshotError(error);
    } finally {
      this.busy = false;
    }
  }
}
