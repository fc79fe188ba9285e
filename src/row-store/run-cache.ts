/** Keeps the block checksums and the table pages of recently read runs, within one budget for all partitions of a node. */
import type { FileSystem } from '../platform/files';

/** This covers 130 million rows in plain runs, or 30 million in compressed ones. */
export const RUN_CACHE_BYTES = 16 << 20;
/** The objects that hold an entry. */
const ENTRY_OVERHEAD_BYTES = 300;
/** More than the pages of the largest run. */
const KEYS_PER_SECTION = 2 ** 16;

interface Sized {
  readonly byteLength: number;
}

/** The entries of one reader. Any of them may be evicted at any time. */
export interface CacheSection<T> {
  get(key: number): T | undefined;
  set(key: number, value: T): void;
}

const caches = new WeakMap<FileSystem, RunCache>();

export class RunCache {
  /** The least recently used entry comes first. */
  private readonly entries = new Map<number, Sized>();
  private sections = 0;
  bytes = 0;

  /** Tests lower it. */
  budget = RUN_CACHE_BYTES;

  static of(files: FileSystem): RunCache {
    return caches.getOrInsertComputed(files, () => new RunCache());
  }

  /** A section need not be closed, because its entries are evicted once nobody uses them. */
  section<T extends Sized>(): CacheSection<T> {
    const base = this.sections++ * KEYS_PER_SECTION;
    return { get: (key) => this.get(base + key) as T | undefined, set: (key, value) => this.set(base + key, value) };
  }

  private get(key: number): Sized | undefined {
    const value = this.entries.get(key);
    if (value && this.entries.delete(key)) this.entries.set(key, value);
    return value;
  }

  private set(key: number, value: Sized): void {
    this.evict(key);
    this.entries.set(key, value);
    this.bytes += value.byteLength + ENTRY_OVERHEAD_BYTES;
    if (this.bytes <= this.budget) return;
    // Finding the oldest entry skips all deleted ones, so several are evicted at once.
    for (const oldest of this.entries.keys()) {
      if (this.bytes <= this.budget * (15 / 16)) break;
      this.evict(oldest);
    }
  }

  private evict(key: number): void {
    const value = this.entries.get(key);
    if (value && this.entries.delete(key)) this.bytes -= value.byteLength + ENTRY_OVERHEAD_BYTES;
  }
}
