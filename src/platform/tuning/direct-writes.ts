import * as fs from 'node:fs';
import { FileSystemError } from '../files';
import { copyInto } from './rarely-counted-memory';

/**
 * Minimum size of a direct write. Smaller writes use the page cache, which makes it cheap to combine small writes and
 * to read their data back.
 */
const MIN_BYTES = 256 * 1024;

/** File positions, lengths and memory addresses must be multiples of this. No disk in current use has larger blocks. */
const BLOCK_BYTES = 4096;

/**
 * Size of a staging buffer, and thus of one write. A busy node takes several milliseconds to notice that a write has
 * completed, so writes should be few and large. There are two buffers, so that the log does not have to wait while a
 * long file is written.
 */
const STAGING_BUFFER_BYTES = 4 * 1024 * 1024;
const STAGING_BUFFER_COUNT = 2;
const WASM_PAGE_BYTES = 65536;

/** The part of the WebAssembly API that is used here. TypeScript declares it only in its browser libraries. */
declare const WebAssembly: {
  readonly Memory: new (size: { initial: number; maximum: number }) => { readonly buffer: ArrayBuffer };
};

/** Positions in a file; `to` is exclusive. */
export interface Range {
  readonly from: number;
  readonly to: number;
}

/** Performs a single write, which may write fewer bytes than requested. */
export type WriteCall = (bytes: Buffer, position: number) => Promise<number>;

/**
 * Writes large buffers with O_DIRECT, bypassing the page cache. Data written in bulk is rarely read soon, and
 * allocating cache pages for it takes several times as much CPU time as the write itself, especially in a virtual
 * machine. Without direct writes, allocating these pages took up to 15% of the CPU time of packed transfers.
 *
 * Only whole blocks can be written this way. The kernel keeps the page cache consistent, so the unaligned ends of a
 * write, smaller writes and reads use the cache as usual.
 */
export class DirectWrites {
  /** The staging buffers that are not in use. Undefined before the first write. */
  private freeBuffers: Buffer[] | undefined;
  private bufferWaiters: ((staging: Buffer) => void)[] = [];
  private unsupported = fs.constants.O_DIRECT === undefined;

  /**
   * Reopens an open file with O_DIRECT, for `writeBlocks`. Returns undefined if its file system does not support that.
   */
  open(fd: number): number | undefined {
    if (this.unsupported) return undefined;
    try {
      return fs.openSync(`/proc/self/fd/${fd}`, fs.constants.O_WRONLY | fs.constants.O_DIRECT);
    } catch {
      // The caller falls back to writing through the page cache, which always works.
      return undefined;
    }
  }

  /**
   * Returns the range of whole blocks within a write, or undefined if the write is too small or direct I/O is
   * unsupported.
   */
  blocksIn(position: number, parts: readonly Buffer[]): Range | undefined {
    const bytes = parts.reduce((sum, part) => sum + part.length, 0);
    if (bytes < MIN_BYTES || this.unsupported) return undefined;
    return {
      from: Math.ceil(position / BLOCK_BYTES) * BLOCK_BYTES,
      to: Math.floor((position + bytes) / BLOCK_BYTES) * BLOCK_BYTES,
    };
  }

  /**
   * Writes `parts` at `position`. Both the position and the total length must be multiples of the block size.
   * @returns the number of bytes written, which is less than the total only if a block could not be written directly
   */
  async writeBlocks(parts: readonly Buffer[], position: number, write: WriteCall): Promise<number> {
    for (let written = 0; ;) {
      const count = await this.withStagingBuffer((staging) => {
        const bytes = fillStagingBuffer(staging, parts, written);
        return bytes === 0 ? 0 : write(staging.subarray(0, bytes), position + written);
      });
      written += count;
      if (count === 0 || count % BLOCK_BYTES !== 0) return written;
    }
  }

  /** Calls `use` with a staging buffer as soon as one is free. The buffer is held for one write. */
  private async withStagingBuffer(use: (staging: Buffer) => number | Promise<number>): Promise<number> {
    this.freeBuffers ??= this.allocateStagingBuffers();
    if (this.unsupported) return 0;
    const staging =
      this.freeBuffers.pop() ?? (await new Promise<Buffer>((resolve) => this.bufferWaiters.push(resolve)));
    try {
      return await use(staging);
    } catch (error) {
      // EINVAL means that the disk requires larger blocks, so direct writes are disabled.
      if (!(error instanceof FileSystemError && error.code === 'EINVAL')) throw error;
      this.unsupported = true;
      return 0;
    } finally {
      const nextWaiter = this.bufferWaiters.shift();
      if (nextWaiter) nextWaiter(staging);
      else this.freeBuffers.push(staging);
    }
  }

  /**
   * Allocates the staging buffers in WebAssembly memory, the only memory in JavaScript that is known to be
   * page-aligned.
   */
  private allocateStagingBuffers(): Buffer[] {
    try {
      const pages = (STAGING_BUFFER_COUNT * STAGING_BUFFER_BYTES) / WASM_PAGE_BYTES;
      const { buffer } = new WebAssembly.Memory({ initial: pages, maximum: pages });
      return Array.from({ length: STAGING_BUFFER_COUNT }, (_, i) =>
        Buffer.from(buffer, i * STAGING_BUFFER_BYTES, STAGING_BUFFER_BYTES),
      );
    } catch {
      // There is not enough address space, for example because of `ulimit -v`.
      this.unsupported = true;
      return [];
    }
  }
}

/**
 * Copies as much of `parts` as fits into the staging buffer, after skipping `skipped` bytes. Returns the number of
 * bytes copied.
 */
function fillStagingBuffer(staging: Buffer, parts: readonly Buffer[], skipped: number): number {
  let filledBytes = 0;
  let from = skipped;
  for (const part of parts) {
    if (from < part.length)
      filledBytes += copyInto(staging, filledBytes, part.subarray(from, from + staging.length - filledBytes));
    from = Math.max(0, from - part.length);
    if (filledBytes === staging.length) break;
  }
  return filledBytes;
}
