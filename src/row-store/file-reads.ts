/** Lets one piece of code read a file either asynchronously or synchronously. */
import type { ReadableFile } from '../platform/files';

/** Work that yields a buffer to fill from a position of the file, and is resumed with the number of bytes read. */
export type Reads<T> = Generator<readonly [into: Buffer, position: number], T, number>;
export type ReadSync = (into: Buffer, position: number) => number;

export async function perform<T>(reads: Reads<T>, file: Pick<ReadableFile, 'read'>): Promise<T> {
  let step = reads.next();
  while (!step.done) step = reads.next(await file.read(...step.value));
  return step.value;
}

export function performSync<T>(reads: Reads<T>, read: ReadSync): T {
  let step = reads.next();
  while (!step.done) step = reads.next(read(...step.value));
  return step.value;
}

/** Reads `length` bytes, or fewer at the end of the file. The result begins its own ArrayBuffer. */
export function* bytesAt(position: number, length: number): Reads<Buffer> {
  const bytes = Buffer.allocUnsafeSlow(length);
  return bytes.subarray(0, yield [bytes, position]);
}

const READ_AHEAD_BYTES = 256 << 10;

/** Serves small consecutive reads from larger ones. */
export class ReadAhead {
  private from = 0;
  private bytes: Buffer = Buffer.alloc(0);

  /** @param end nothing is read ahead beyond this position */
  constructor(private readonly end: number) {}

  *bytesAt(position: number, length: number): Reads<Buffer> {
    if (position < this.from || position + length > this.from + this.bytes.length) {
      this.bytes = yield* bytesAt(position, Math.max(length, Math.min(READ_AHEAD_BYTES, this.end - position)));
      this.from = position;
    }
    return this.bytes.subarray(position - this.from, position - this.from + length);
  }
}
