import * as fs from 'node:fs';
import { FileSystemError } from './files';
import { copyInto } from './rarely-counted-memory';

/** Smaller writes go through the page cache, where gathering them and reading them again cost little. */
const LEAST_BYTES = 256 * 1024;

/** Places, lengths and memory must be multiples of this. No disk in use has larger blocks. */
const BLOCK = 4096;

/**
 * Bytes per write. A busy node notices the end of a write only after some milliseconds, so it should need few of them. With two
 * stages, the log does not wait until a long file is written.
 */
const STAGE_BYTES = 4 * 1024 * 1024;
const STAGES = 2;
const WASM_PAGE_BYTES = 65536;

/** The part of WebAssembly that is used here. TypeScript knows it only together with a browser. */
declare const WebAssembly: {
  readonly Memory: new (size: { initial: number; maximum: number }) => { readonly buffer: ArrayBuffer };
};

/** Positions in a file; `to` is exclusive. */
export interface Range {
  readonly from: number;
  readonly to: number;
}

/** Writes once, perhaps fewer bytes than requested. */
export type WriteCall = (bytes: Buffer, position: number) => Promise<number>;

/**
 * Writes large pieces to the disk without the page cache. What is written in bulk is rarely read soon, and new pages for
 * it would take several times as much processor time as the write, most of all in a virtual machine.
 *
 * Only whole blocks can be written like this. The kernel keeps the page cache consistent, so that the rest of a piece,
 * smaller writes and reads go through it as usual.
 */
export class DirectWrites {
  /** Undefined before the first write. */
  private free: Buffer[] | undefined;
  private waiting: ((stage: Buffer) => void)[] = [];
  private impossible = fs.constants.O_DIRECT === undefined;

  /** Opens an open file again, for `writeBlocks`. Undefined if its file system can't do it. */
  open(fd: number): number | undefined {
    if (this.impossible) return undefined;
    try {
      return fs.openSync(`/proc/self/fd/${fd}`, fs.constants.O_WRONLY | fs.constants.O_DIRECT);
    } catch {
      // Writing through the page cache always works.
      return undefined;
    }
  }

  /** The whole blocks within a write that is worth it; undefined if there are none. */
  blocksIn(position: number, parts: readonly Buffer[]): Range | undefined {
    const bytes = parts.reduce((sum, part) => sum + part.length, 0);
    if (bytes < LEAST_BYTES || this.impossible) return undefined;
    return {
      from: Math.ceil(position / BLOCK) * BLOCK,
      to: Math.floor((position + bytes) / BLOCK) * BLOCK,
    };
  }

  /**
   * Writes `parts` from `position` on, a multiple of the block size, as is their total length.
   * @returns the number of bytes written before the first block that cannot be written like this; usually all
   */
  async writeBlocks(parts: readonly Buffer[], position: number, write: WriteCall): Promise<number> {
    for (let written = 0; ;) {
      const count = await this.inTurn((stage) => {
        const bytes = fill(stage, parts, written);
        return bytes === 0 ? 0 : write(stage.subarray(0, bytes), position + written);
      });
      written += count;
      if (count === 0 || count % BLOCK !== 0) return written;
    }
  }

  /** Calls `use` with a stage as soon as one is free. A turn is one write. */
  private async inTurn(use: (stage: Buffer) => number | Promise<number>): Promise<number> {
    this.free ??= this.makeStages();
    if (this.impossible) return 0;
    const stage = this.free.pop() ?? (await new Promise<Buffer>((resolve) => this.waiting.push(resolve)));
    try {
      return await use(stage);
    } catch (error) {
      // The disk wants larger blocks.
      if (!(error instanceof FileSystemError && error.code === 'EINVAL')) throw error;
      this.impossible = true;
      return 0;
    } finally {
      const next = this.waiting.shift();
      if (next) next(stage);
      else this.free.push(stage);
    }
  }

  /** WebAssembly's memory begins at a page, which no other memory in JavaScript is known to do. */
  private makeStages(): Buffer[] {
    try {
      const pages = (STAGES * STAGE_BYTES) / WASM_PAGE_BYTES;
      const { buffer } = new WebAssembly.Memory({ initial: pages, maximum: pages });
      return Array.from({ length: STAGES }, (_, i) => Buffer.from(buffer, i * STAGE_BYTES, STAGE_BYTES));
    } catch {
      // Too little address space, for example because of `ulimit -v`.
      this.impossible = true;
      return [];
    }
  }
}

/** Copies what follows the first `skipped` bytes of the parts, as much as fits. Returns how many bytes there are. */
function fill(stage: Buffer, parts: readonly Buffer[], skipped: number): number {
  let filled = 0;
  let from = skipped;
  for (const part of parts) {
    if (from < part.length) filled += copyInto(stage, filled, part.subarray(from, from + stage.length - filled));
    from = Math.max(0, from - part.length);
    if (filled === stage.length) break;
  }
  return filled;
}
