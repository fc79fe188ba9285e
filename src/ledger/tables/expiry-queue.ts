import { type HoldTable } from './hold-table';

/** Minimum heap size for a cleanup. Removing outdated entries from a smaller heap is not worth the effort. */
const MIN_CLEANUP_HEAP_SIZE = 1024;

/** A heap entry. It has its own copy of the expiry time, because an adjustment can change the hold's expiry time. */
interface Entry {
  readonly hold: number;
  readonly expiresAt: number;
}

/**
 * A binary heap of the holds that have a timeout, ordered by expiry time and then by creation. When a hold ends or gets
 * a new timeout, its old entry stays in the heap until the entry reaches the top or until the next cleanup. A cleanup
 * runs whenever the heap has doubled in size since the previous cleanup. So the heap has at most about twice as many
 * entries as there are holds that can still expire. The heap is not stored in snapshots, but is rebuilt from the hold
 * table.
 */
export class ExpiryQueue {
  private heap: Entry[] = [];
  private cleanUpHeapSize = MIN_CLEANUP_HEAP_SIZE;

  /** @param isLocked whether a hold must not expire yet. A locked hold has to be pushed again when its lock ends. */
  constructor(
    private readonly holds: HoldTable,
    private readonly isLocked: (hold: number) => boolean = () => false,
  ) {}

  push(hold: number): void {
    if (this.heap.length >= this.cleanUpHeapSize) this.cleanUp();
    const { heap } = this;
    const entry = { hold, expiresAt: this.holds.expiresAt(hold) };
    let at = heap.length;
    heap.push(entry);
    while (at > 0) {
      const parent = (at - 1) >>> 1;
      if (!isBefore(entry, heap[parent] as Entry)) break;
      heap[at] = heap[parent] as Entry;
      at = parent;
    }
    heap[at] = entry;
  }

  /** The pending hold that expires first, or 0 if there is none. */
  first(): number {
    for (let entry = this.heap[0]; entry !== undefined; entry = this.heap[0]) {
      if (this.isCurrent(entry)) return entry.hold;
      this.dropFirst();
    }
    return 0;
  }

  /** The number of pending holds that have expired at `time`, but at most `limit`. */
  countExpired(time: number, limit: number): number {
    const expired = new Set<number>();
    const stack = [0];
    for (let at = stack.pop(); at !== undefined && expired.size < limit; at = stack.pop()) {
      const entry = this.heap[at];
      // In a heap, this entry's descendants expire no earlier than this entry, so they can be skipped.
      if (entry === undefined || entry.expiresAt > time) continue;
      if (this.isCurrent(entry)) expired.add(entry.hold);
      stack.push(2 * at + 2, 2 * at + 1);
    }
    return expired.size;
  }

  /** Rebuilds the heap after the hold table was restored. */
  rebuild(): void {
    this.heap = [];
    for (let row = 0; row < this.holds.rows.rows; row++) {
      const hold = this.holds.numberAt(row);
      const expiresAt = this.holds.expiresAt(hold);
      if (expiresAt !== 0 && this.holds.isPending(hold)) this.heap.push({ hold, expiresAt });
    }
    this.sortHeap();
  }

  private isCurrent({ hold, expiresAt }: Entry): boolean {
    const { holds } = this;
    return holds.isPending(hold) && holds.expiresAt(hold) === expiresAt && !this.isLocked(hold);
  }

  private cleanUp(): void {
    this.heap = this.heap.filter((entry) => this.isCurrent(entry));
    this.sortHeap();
  }

  private sortHeap(): void {
    // A sorted array is a valid heap.
    this.heap.sort((a, b) => (isBefore(a, b) ? -1 : 1));
    this.cleanUpHeapSize = Math.max(MIN_CLEANUP_HEAP_SIZE, 2 * this.heap.length);
  }

  private dropFirst(): void {
    const { heap } = this;
    const last = heap.pop() as Entry;
    if (heap.length === 0) return;
    let at = 0;
    for (;;) {
      let child = 2 * at + 1;
      if (child >= heap.length) break;
      if (child + 1 < heap.length && isBefore(heap[child + 1] as Entry, heap[child] as Entry)) child++;
      if (!isBefore(heap[child] as Entry, last)) break;
      heap[at] = heap[child] as Entry;
      at = child;
    }
    heap[at] = last;
  }
}

function isBefore(a: Entry, b: Entry): boolean {
  return a.expiresAt < b.expiresAt || (a.expiresAt === b.expiresAt && a.hold < b.hold);
}
