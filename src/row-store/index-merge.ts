import { invariant } from '../ledger/invariant';
import { allocateFilter, buildBloomBits, IdFilter } from './id-filter';
import type { FileIndex } from './id-index';
import { IndexWriter } from './index-writer';
import type { RunName } from './run-format';
import type { RunFolder } from './run-writer';
import { BLOCK_ENTRIES, INDEX_BLOCK_BYTES } from './index-format';

/** How many neighbouring indexes of similar size are merged. */
const MERGE_FAN_IN = 4;
/**
 * Maximum number of rows in a merged index, so that its filter fits into one array and a merge does not take too long.
 */
export const MAX_INDEXED_ROWS = 1 << 26;
/** A merge needs three times the memory of its filters, so one with more rows than this may cover only half of all rows. */
const SMALL_MERGE_ROWS = 1 << 24;

interface NamedIndex {
  readonly name: RunName;
}

/**
 * Selects the next indexes to merge, as in a log-structured merge tree. Finds the lowest level that has at least four
 * indexes, and selects four of them, together with any smaller indexes that lie between those four. This keeps the
 * number of indexes low, no matter how many runs there are. Returns undefined if there is nothing to merge.
 */
export function nextMerge<T extends NamedIndex>(
  indexes: readonly T[],
  limit = MAX_INDEXED_ROWS,
): readonly T[] | undefined {
  const maxRows = Math.min(limit, Math.max(SMALL_MERGE_ROWS, rowsOf(indexes) / 2));
  const levels = [...new Set(indexes.map(levelOf))].sort((a, b) => a - b);
  for (const level of levels) {
    const indexesToMerge = findMergeAtLevel(indexes, level, maxRows);
    if (indexesToMerge) return indexesToMerge;
  }
  return undefined;
}

function findMergeAtLevel<T extends NamedIndex>(
  indexes: readonly T[],
  level: number,
  maxRows: number,
): readonly T[] | undefined {
  let positionsAtLevel: number[] = [];
  for (const [at, index] of indexes.entries()) {
    if (levelOf(index) > level) positionsAtLevel = [];
    if (levelOf(index) !== level) continue;
    positionsAtLevel.push(at);
    if (positionsAtLevel.length < MERGE_FAN_IN) continue;
    const indexesToMerge = indexes.slice(positionsAtLevel.shift(), at + 1);
    if (rowsOf(indexesToMerge) <= maxRows) return indexesToMerge;
  }
  return undefined;
}

function rowsOf(indexes: readonly NamedIndex[]): number {
  return indexes.reduce((sum, { name }) => sum + name.count, 0);
}

/** Returns the merge level of an index. Indexes of level n have at least 4^n rows, but fewer than 4^(n+1). */
function levelOf({ name }: NamedIndex): number {
  return (31 - Math.clz32(name.count)) >>> 1;
}

/**
 * Merges adjacent indexes into a new index. One pass over the entries is enough, because the entries of each index are
 * sorted by bucket. Yields to the event loop after each chunk that is read or written.
 */
export async function mergeIndexes(
  folder: RunFolder,
  indexes: readonly FileIndex[],
): Promise<{ readonly name: RunName; readonly filter: IdFilter }> {
  const merge = new IndexMerge(indexes);
  const writer = await IndexWriter.create(folder, merge.name);
  try {
    await merge.writeTo(writer);
    const filter = merge.filter();
    await writer.finish(filter);
    return { name: merge.name, filter };
  } finally {
    await writer.close();
  }
}

/** Number of entries per write. */
const ENTRIES_PER_WRITE = 1 << 15;

class IndexMerge {
  readonly name: RunName;
  private readonly bits: number;
  /**
   * The smallest number of bucket bits among the source indexes. Fewer bits mean wider buckets. Each merge step handles
   * one bucket of this widest size.
   */
  private readonly wideBits: number;
  private readonly streams: readonly EntryStream[];
  private readonly starts: Uint32Array;
  private readonly remainders: Uint16Array;
  private readonly highRemainders: Uint8Array;
  private readonly bloomBits: Uint32Array;
  /**
   * For each output bucket within the current wide bucket, the position at which that output bucket's next entry goes.
   */
  private readonly next: Uint32Array;
  private mergedCount = 0;
  /** Merged entries that are not written yet, two words each. */
  private writeBuffer = new Int32Array(2 * ENTRIES_PER_WRITE);
  private written = 0;

  constructor(private readonly indexes: readonly FileIndex[]) {
    const first = indexes[0]!.name.first;
    const { chain } = indexes.at(-1)!.name;
    const count = rowsOf(indexes);
    this.name = { first, count, chain, extras: 0 };
    this.bits = IdFilter.bitsFor(count);
    this.wideBits = Math.min(...indexes.map(({ filter }) => filter.bits));
    this.streams = indexes.map((index) => new EntryStream(index));
    const arrays = allocateFilter(count, this.bits);
    this.starts = arrays.starts;
    this.remainders = arrays.remainders;
    this.highRemainders = arrays.highRemainders;
    this.bloomBits = arrays.bloomBits;
    this.next = new Uint32Array(2 ** (this.bits - this.wideBits));
  }

  async writeTo(writer: IndexWriter): Promise<void> {
    const buckets = 2 ** this.wideBits;
    for (let wideBucket = 0; wideBucket < buckets; wideBucket++) {
      let bucketEntryCount = 0;
      for (const stream of this.streams) {
        const pendingLoad = stream.begin(wideBucket, this.wideBits);
        if (pendingLoad) await pendingLoad;
        bucketEntryCount += stream.to - stream.from;
      }
      if (this.mergedCount + bucketEntryCount > this.written + this.writeBuffer.length / 2)
        await this.flushBuffer(writer, bucketEntryCount);
      this.begin(wideBucket);
      for (const stream of this.streams) this.copyEntries(stream);
      this.mergedCount += bucketEntryCount;
    }
    await this.flushBuffer(writer, 0);
    this.starts[2 ** this.bits] = this.mergedCount;
    invariant(this.mergedCount === this.name.count, 'A merged index must have all entries of its sources.');
  }

  filter(): IdFilter {
    const filters = this.indexes.map(({ filter }) => filter);
    const minPrefix = Math.min(...filters.map((source) => source.minPrefix));
    const maxPrefix = Math.max(...filters.map((source) => source.maxPrefix));
    const { bits, starts, remainders, highRemainders, bloomBits } = this;
    const parts = { bits, starts, remainders, highRemainders, bloomBits, minPrefix, maxPrefix };
    buildBloomBits(parts);
    return new IdFilter(parts);
  }

  /** Writes the merged entries, and makes sure that the buffer has room for `capacity` more entries. */
  private async flushBuffer(writer: IndexWriter, capacity: number): Promise<void> {
    await writer.add(this.writeBuffer.subarray(0, 2 * (this.mergedCount - this.written)));
    this.written = this.mergedCount;
    if (2 * capacity > this.writeBuffer.length) this.writeBuffer = new Int32Array(2 * capacity);
  }

  /**
   * Counts the entries of each output bucket within a wide bucket, and derives the buckets' start positions from the
   * counts.
   */
  private begin(wideBucket: number): void {
    const { next, starts, streams } = this;
    const [shift, mask] = [31 - this.bits, next.length - 1];
    next.fill(0);
    for (const { from, to, words, firstRead } of streams) {
      for (let at = 2 * (from - firstRead); at < 2 * (to - firstRead); at += 2) {
        next[(((words[at] as number) >>> 1) >>> shift) & mask]! += 1;
      }
    }
    let position = this.mergedCount;
    for (let part = 0; part < next.length; part++) {
      const count = next[part] as number;
      starts[wideBucket * next.length + part] = next[part] = position;
      position += count;
    }
  }

  /** Sorts the entries of one index into their buckets. */
  private copyEntries({ index, from, to, words, firstRead }: EntryStream): void {
    const { next, writeBuffer, written, remainders, highRemainders } = this;
    const [shift, mask] = [31 - this.bits, next.length - 1];
    const offset = index.name.first - this.name.first;
    const { filter } = index;
    for (let entry = from; entry < to; entry++) {
      const at = 2 * (entry - firstRead);
      const hash = words[at] as number;
      const part = ((hash >>> 1) >>> shift) & mask;
      const position = next[part] as number;
      next[part] = position + 1;
      remainders[position] = filter.remainders[entry] as number;
      highRemainders[position] = filter.highRemainders[entry] as number;
      writeBuffer[2 * (position - written)] = hash;
      writeBuffer[2 * (position - written) + 1] = (words[at + 1] as number) + offset;
    }
  }
}

/** Number of blocks that are read at once. */
const BLOCKS_PER_READ = 64;
const BLOCK_WORDS = INDEX_BLOCK_BYTES / 4;

/** Reads the entries of an index bucket by bucket. */
class EntryStream {
  /** The range of entries in the current bucket, from `from` up to but excluding `to`. */
  from = 0;
  to = 0;
  /**
   * The entries from `firstRead` on, two words each: the first hash of an id, and its row number relative to the start
   * of the index.
   */
  readonly words = new Int32Array(BLOCKS_PER_READ * BLOCK_WORDS);
  /** Number of the first entry in `words`; a multiple of BLOCK_ENTRIES. */
  firstRead = 0;
  private loadedEntryCount = 0;
  private readonly buffer = Buffer.from(this.words.buffer);

  constructor(readonly index: FileIndex) {}

  /**
   * Moves to the given bucket. `bits` is the number of hash bits that `bucket` consists of. Buckets must be visited in
   * ascending order. Returns a promise if the entries have to be read from disk, otherwise undefined.
   */
  begin(bucket: number, bits: number): Promise<void> | undefined {
    const { filter } = this.index;
    const subBucketCount = 1 << (filter.bits - bits);
    this.from = filter.starts[bucket * subBucketCount] as number;
    this.to = filter.starts[(bucket + 1) * subBucketCount] as number;
    return this.to === this.from || this.to <= this.firstRead + this.loadedEntryCount ? undefined : this.load();
  }

  /** Fills the buffer, starting with the block in which the current bucket begins. */
  private async load(): Promise<void> {
    const first = Math.floor(this.from / BLOCK_ENTRIES);
    const blocks = await this.index.readBlocks(first, this.buffer);
    // Each block ends with a checksum. Move the entries together, so that the checksums leave no gaps between them.
    for (let i = 1; i < blocks; i++) {
      const from = i * BLOCK_WORDS;
      this.words.copyWithin(i * 2 * BLOCK_ENTRIES, from, from + 2 * BLOCK_ENTRIES);
    }
    this.firstRead = first * BLOCK_ENTRIES;
    this.loadedEntryCount = blocks * BLOCK_ENTRIES;
    invariant(this.to <= this.firstRead + this.loadedEntryCount, 'The entries of a bucket must fit into one read.');
  }
}
