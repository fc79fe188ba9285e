import type { RandomAccessFile } from '../platform/files';
import {
  BATCH_HEADER_BYTES,
  BatchFormatError,
  type BatchHeader,
  MAX_BATCH_BYTES,
  readHeader,
  verifyBatch,
} from './batch';

const WINDOW_BYTES = 1024 * 1024;

/**
 * A read buffer over part of a file. The window moves forward in steps of 1 MiB and grows only if a batch needs more.
 * With `keepViews`, every step allocates new memory, so that earlier views remain valid. Otherwise the memory is
 * reused.
 */
export class SegmentWindow {
  private buffer: Buffer = Buffer.alloc(0);
  private start = 0;
  private filledBytes = 0;

  constructor(
    private readonly file: Pick<RandomAccessFile, 'read'>,
    /** Size of the file in bytes. */
    readonly size: number,
    private readonly keepViews: boolean,
    private readonly stepBytes = WINDOW_BYTES,
  ) {}

  /**
   * Returns exactly `length` bytes starting at `position`, or undefined if the file is too short. The view is valid
   * until the next call, or indefinitely with `keepViews`.
   */
  async view(position: number, length: number): Promise<Buffer | undefined> {
    const bytes = await this.upTo(position, length);
    return bytes.length === length ? bytes : undefined;
  }

  /** Like {@link view}, but returns fewer bytes if the file is too short. */
  async upTo(position: number, length: number): Promise<Buffer> {
    if (length > MAX_BATCH_BYTES + WINDOW_BYTES)
      throw new RangeError(`A view of ${length} bytes is too large for a window.`);
    const bytes = Math.max(0, Math.min(length, this.size - position));
    if (bytes > 0 && !this.contains(position, bytes)) await this.move(position, bytes);
    const at = position - this.start;
    return this.buffer.subarray(at, Math.min(at + bytes, Math.max(at, this.filledBytes)));
  }

  private contains(position: number, length: number): boolean {
    return position >= this.start && position + length <= this.start + this.filledBytes;
  }

  private async move(position: number, length: number): Promise<void> {
    const bytes = Math.min(Math.max(length, this.stepBytes), this.size - position);
    if (this.keepViews || this.buffer.length < bytes) this.buffer = Buffer.allocUnsafeSlow(bytes);
    this.start = position;
    this.filledBytes = 0;
    this.filledBytes = await this.file.read(this.buffer.subarray(0, bytes), position);
  }
}

/**
 * Returns the header of the batch at `position`, or undefined if there is no intact batch. Invalidates earlier views.
 */
export async function intactBatchAt(window: SegmentWindow, position: number): Promise<BatchHeader | undefined> {
  try {
    const head = await window.view(position, BATCH_HEADER_BYTES);
    const batch = head && (await window.view(position, readHeader(head).length));
    return batch && verifyBatch(batch);
  } catch (error) {
    if (error instanceof BatchFormatError) return undefined;
    throw error;
  }
}
