import type { RandomAccessFile } from '../../platform/files';

const BLOCK_BYTES = 1 << 20;

/**
 * Reads a file with double buffering: one block is consumed while the other is being filled. The blocks are reused, so
 * that reading gigabytes does not create gigabytes of garbage.
 */
export class SequentialReader {
  private currentBlock: Buffer = Buffer.alloc(0);
  private spareBlock: Buffer = Buffer.allocUnsafeSlow(BLOCK_BYTES);
  private pendingRead: Promise<Buffer>;
  /** Scratch buffer for a read that spans two blocks. */
  private joinBuffer = Buffer.alloc(0);

  constructor(
    private readonly file: Pick<RandomAccessFile, 'read'>,
    private position: number,
  ) {
    this.pendingRead = this.fill(Buffer.allocUnsafeSlow(BLOCK_BYTES));
  }

  /**
   * Reads the next bytes. The result is shorter than `length` only at the end of the file, and is valid only until the
   * next call.
   */
  async next(length: number): Promise<Buffer> {
    if (this.currentBlock.length >= length) {
      const bytes = this.currentBlock.subarray(0, length);
      this.currentBlock = this.currentBlock.subarray(length);
      return bytes;
    }
    if (this.joinBuffer.length < length) this.joinBuffer = Buffer.allocUnsafeSlow(length);
    let filled = 0;
    while (filled < length) {
      if (this.currentBlock.length === 0) await this.swapBlocks();
      if (this.currentBlock.length === 0) break;
      const copiedBytes = this.currentBlock.copy(this.joinBuffer, filled, 0, length - filled);
      this.currentBlock = this.currentBlock.subarray(copiedBytes);
      filled += copiedBytes;
    }
    return this.joinBuffer.subarray(0, filled);
  }

  /** Resolves when no read is in progress, so that the file may be closed. */
  async settled(): Promise<void> {
    await this.pendingRead.catch(() => undefined);
  }

  private async swapBlocks(): Promise<void> {
    const filled = await this.pendingRead;
    this.currentBlock = filled;
    this.pendingRead = filled.length < BLOCK_BYTES ? Promise.resolve(Buffer.alloc(0)) : this.fill(this.spareBlock);
    this.spareBlock = filled;
  }

  private fill(block: Buffer): Promise<Buffer> {
    const { position } = this;
    this.position += BLOCK_BYTES;
    const filled = this.file.read(block, position).then((bytes) => block.subarray(0, bytes));
    // The error is reported when the block is consumed. Until then, the error must not count as an unhandled rejection.
    filled.catch(() => undefined);
    return filled;
  }
}
