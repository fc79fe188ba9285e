import { yieldToEventLoop } from '../../../platform/waiting';

const INITIAL_CAPACITY = 256;
const SIFTS_PER_TURN = 32_768;
const MAX_KEY = 2n ** 127n - 1n;

/**
 * Orders the handles of accounts by 128-bit keys, and by handle among equal keys. This is a heapsort that runs only as
 * far as the ranks are read, so the first page of a long list takes linear time. Call `add`, then `finish`, then `read`.
 */
export class Ranking {
  size = 0;
  private high = new BigInt64Array(INITIAL_CAPACITY);
  private low = new BigUint64Array(INITIAL_CAPACITY);
  private handles = new Float64Array(INITIAL_CAPACITY);
  /** The number of ranks that are known. They lie behind the heap, with the first rank at the end. */
  private sorted = 0;

  add(handle: number, key: bigint): void {
    if (this.size === this.handles.length) this.resize(2 * this.size);
    // Only the sum of several grants can exceed the range.
    const clamped = key > MAX_KEY ? MAX_KEY : key < -MAX_KEY ? -MAX_KEY : key;
    this.high[this.size] = clamped >> 64n;
    this.low[this.size] = clamped;
    this.handles[this.size++] = handle;
  }

  async finish(): Promise<void> {
    this.resize(this.size);
    for (let at = (this.size >> 1) - 1; at >= 0; at--) {
      this.siftDown(at, this.size);
      if (at > 0 && at % SIFTS_PER_TURN === 0) await yieldToEventLoop();
    }
  }

  /** Returns up to `count` handles from the rank `from` on, or undefined if an earlier rank has not been read yet. */
  read(from: number, count: number): number[] | undefined {
    if (from > this.sorted) return undefined;
    const end = Math.min(from + count, this.size);
    while (this.sorted < end) {
      const last = this.size - ++this.sorted;
      this.swap(0, last);
      this.siftDown(0, last);
    }
    return Array.from(this.handles.subarray(this.size - end, this.size - from)).reverse();
  }

  private siftDown(start: number, heapSize: number): void {
    for (let at = start, child = 2 * at + 1; child < heapSize; at = child, child = 2 * at + 1) {
      if (child + 1 < heapSize && this.precedes(child + 1, child)) child++;
      if (!this.precedes(child, at)) return;
      this.swap(at, child);
    }
  }

  private precedes(a: number, b: number): boolean {
    const { high, low, handles } = this;
    if (high[a] !== high[b]) return high[a]! < high[b]!;
    return low[a] === low[b] ? handles[a]! < handles[b]! : low[a]! < low[b]!;
  }

  private swap(a: number, b: number): void {
    const { high, low, handles } = this;
    const highOfA = high[a]!;
    const lowOfA = low[a]!;
    const handleOfA = handles[a]!;
    high[a] = high[b]!;
    low[a] = low[b]!;
    handles[a] = handles[b]!;
    high[b] = highOfA;
    low[b] = lowOfA;
    handles[b] = handleOfA;
  }

  private resize(capacity: number): void {
    const { high, low, handles, size } = this;
    (this.high = new BigInt64Array(capacity)).set(high.subarray(0, size));
    (this.low = new BigUint64Array(capacity)).set(low.subarray(0, size));
    (this.handles = new Float64Array(capacity)).set(handles.subarray(0, size));
  }
}
