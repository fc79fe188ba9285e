import { HoldStatus, type HoldTable } from './hold-table';

/** With fewer entries than this, removing resolved holds is not worth the effort. */
const MIN_CLEANUP = 1024;

/**
 * Holds with a timeout, ordered by expiry and then by creation: a binary heap of hold numbers. A hold that has been
 * posted or voided remains until it reaches the top or until the next cleanup, which comes when the heap has doubled
 * since the last one. So the heap has at most about twice as many entries as there are holds that can still expire. It
 * is not part of snapshots but rebuilt from the hold table.
 */
export class ExpiryQueue {
  private heap: number[] = [];
  private cleanUpAt = MIN_CLEANUP;

  constructor(private readonly holds: HoldTable) {}

  push(hold: number): void {
    if (this.heap.length >= this.cleanUpAt) this.cleanUp();
    const { heap } = this;
    let at = heap.length;
    heap.push(hold);
    while (at > 0) {
      const parent = (at - 1) >>> 1;
      if (!this.isBefore(hold, heap[parent] as number)) break;
      heap[at] = heap[parent] as number;
      at = parent;
    }
    heap[at] = hold;
  }

  /** The pending hold that expires first, or 0 if there is none. */
  first(): number {
    while (this.heap.length > 0) {
      const hold = this.heap[0] as number;
      if (this.holds.status(hold) === HoldStatus.PENDING) return hold;
      this.dropFirst();
    }
    return 0;
  }

  /** The number of pending holds that have expired at `time`, but at most `limit`. */
  countExpired(time: number, limit: number): number {
    let count = 0;
    const stack = [0];
    for (let at = stack.pop(); at !== undefined && count < limit; at = stack.pop()) {
      const hold = this.heap[at];
      // In a heap, the entries below this one expire no earlier.
      if (hold === undefined || this.holds.expiresAt(hold) > time) continue;
      if (this.holds.status(hold) === HoldStatus.PENDING) count++;
      stack.push(2 * at + 2, 2 * at + 1);
    }
    return count;
  }

  /** Rebuilds the heap after the hold table was restored. */
  rebuild(): void {
    this.heap = [];
    for (let hold = 1; hold <= this.holds.count; hold++) {
      if (this.holds.expiresAt(hold) !== 0 && this.holds.status(hold) === HoldStatus.PENDING) this.heap.push(hold);
    }
    this.sortHeap();
  }

  private cleanUp(): void {
    this.heap = this.heap.filter((hold) => this.holds.status(hold) === HoldStatus.PENDING);
    this.sortHeap();
  }

  private sortHeap(): void {
    // A sorted array is a valid heap.
    this.heap.sort((a, b) => (this.isBefore(a, b) ? -1 : 1));
    this.cleanUpAt = Math.max(MIN_CLEANUP, 2 * this.heap.length);
  }

  private dropFirst(): void {
    const { heap } = this;
    const last = heap.pop() as number;
    if (heap.length === 0) return;
    let at = 0;
    for (;;) {
      let child = 2 * at + 1;
      if (child >= heap.length) break;
      if (child + 1 < heap.length && this.isBefore(heap[child + 1] as number, heap[child] as number)) child++;
      if (!this.isBefore(heap[child] as number, last)) break;
      heap[at] = heap[child] as number;
      at = child;
    }
    heap[at] = last;
  }

  private isBefore(a: number, b: number): boolean {
    const difference = this.holds.expiresAt(a) - this.holds.expiresAt(b);
    return difference < 0 || (difference === 0 && a < b);
  }
}
