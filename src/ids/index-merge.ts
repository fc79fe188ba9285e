import { invariant } from '../ledger/invariant';
import { IdFilter } from './id-filter';
import type { FiledIndex } from './id-index';
import { IndexWriter } from './index-writer';
import type { RunName } from './run-format';
import type { RunFolder } from './run-writer';
import { BLOCK_ENTRIES, INDEX_BLOCK_BYTES } from './index-format';

/** How many neighbouring indexes of similar size are merged. */
const MERGED_AT_ONCE = 4;
/**
 * Maximum number of rows in a merged index, so that its filter fits into one array and a merge does not take too long.
 */
export const MOST_INDEXED_ROWS = 1 << 26;

interface Named {
  readonly name: RunName;
}

/**
 * Selects the next indexes to merge, as in a log-structured merge tree: four indexes of the lowest level that has four,
 * together with any smaller indexes between them. This keeps the number of indexes low however many runs there are.
 * Returns undefined if there is nothing to merge.
 */
export function nextMerge<T extends Named>(indexes: readonly T[]): readonly T[] | undefined {
  const levels = [...new Set(indexes.map(levelOf))].sort((a, b) => a - b);
  for (const level of levels) {
    const some = mergeOf(indexes, level);
    if (some) return some;
  }
  return undefined;
}

function mergeOf<T extends Named>(indexes: readonly T[], level: number): readonly T[] | undefined {
  let ofLevel: number[] = [];
  for (const [at, index] of indexes.entries()) {
    if (levelOf(index) > level) ofLevel = [];
    if (levelOf(index) !== level) continue;
    ofLevel.push(at);
    if (ofLevel.length < MERGED_AT_ONCE) continue;
    const some = indexes.slice(ofLevel.shift(), at + 1);
    if (some.reduce((sum, { name }) => sum + name.count, 0) <= MOST_INDEXED_ROWS) return some;
  }
  return undefined;
}

/** Indexes of level n have at least 4^n rows, but fewer than 4^(n+1). */
function levelOf({ name }: Named): number {
  return (31 - Math.clz32(name.count)) >>> 1;
}

/**
 * Merges adjacent indexes into a new one, in a single pass over their entries, which are sorted by bucket. Yields to
 * the event loop after each chunk that is read or written.
 */
export async function mergeIndexes(
  folder: RunFolder,
  indexes: readonly FiledIndex[],
): Promise<{ readonly name: RunName; readonly filter: IdFilter }> {
  const merge = new IndexMerge(indexes);
  const writer = await IndexWriter.create(folder, merge.name);
  try {
    await merge.into(writer);
    const filter = merge.filter();
    await writer.finish(filter);
    return { name: merge.name, filter };
  } finally {
    await writer.close();
  }
}

/** Number of entries per write. */
const PIECE_ENTRIES = 1 << 15;

class IndexMerge {
  readonly name: RunName;
  private readonly bits: number;
  /**
   * The fewest bucket bits of any source index, which gives the widest buckets. Each merge step handles one such wide
   * bucket.
   */
  private readonly wideBits: number;
  private readonly streams: readonly EntryStream[];
  private readonly starts: Uint32Array;
  private readonly remainders: Uint16Array;
  private readonly more: Uint8Array;
  /** For each output bucket within the current wide bucket, the position of its next entry. */
  private readonly next: Uint32Array;
  private merged = 0;
  /** Merged entries that are not written yet, two words each. */
  private piece = new Int32Array(2 * PIECE_ENTRIES);
  private written = 0;

  constructor(private readonly indexes: readonly FiledIndex[]) {
    const first = indexes[0]!.name.first;
    const { chain } = indexes.at(-1)!.name;
    const count = indexes.reduce((sum, { name }) => sum + name.count, 0);
    this.name = { first, count, chain, extras: 0 };
    this.bits = IdFilter.bitsFor(count);
    this.wideBits = Math.min(...indexes.map(({ filter }) => filter.bits));
    this.streams = indexes.map((index) => new EntryStream(index));
    this.starts = new Uint32Array(2 ** this.bits + 1);
    this.remainders = new Uint16Array(count);
    this.more = new Uint8Array(count);
    this.next = new Uint32Array(2 ** (this.bits - this.wideBits));
  }

  async into(writer: IndexWriter): Promise<void> {
    const buckets = 2 ** this.wideBits;
    for (let wide = 0; wide < buckets; wide++) {
      let found = 0;
      for (const stream of this.streams) {
        const loading = stream.begin(wide, this.wideBits);
        if (loading) await loading;
        found += stream.to - stream.from;
      }
      if (this.merged + found > this.written + this.piece.length / 2) await this.writePiece(writer, found);
      this.begin(wide);
      for (const stream of this.streams) this.take(stream);
      this.merged += found;
    }
    await this.writePiece(writer, 0);
    this.starts[2 ** this.bits] = this.merged;
    invariant(this.merged === this.name.count, 'A merged index must have all entries of its sources.');
  }

  filter(): IdFilter {
    const filters = this.indexes.map(({ filter }) => filter);
    const least = Math.min(...filters.map((one) => one.least));
    const greatest = Math.max(...filters.map((one) => one.greatest));
    const { bits, starts, remainders, more } = this;
    return new IdFilter({ bits, starts, remainders, more, least, greatest });
  }

  /** Writes the merged entries and ensures that the buffer has capacity for `capacity` more. */
  private async writePiece(writer: IndexWriter, room: number): Promise<void> {
    await writer.add(this.piece.subarray(0, 2 * (this.merged - this.written)));
    this.written = this.merged;
    if (2 * room > this.piece.length) this.piece = new Int32Array(2 * room);
  }

  /**
   * Counts the entries of each output bucket within a wide bucket, and derives the buckets' start positions from the
   * counts.
   */
  private begin(wide: number): void {
    const { next, starts, streams } = this;
    const [shift, mask] = [31 - this.bits, next.length - 1];
    next.fill(0);
    for (const { from, to, words, firstRead } of streams) {
      for (let at = 2 * (from - firstRead); at < 2 * (to - firstRead); at += 2) {
        next[(((words[at] as number) >>> 1) >>> shift) & mask]! += 1;
      }
    }
    let place = this.merged;
    for (let part = 0; part < next.length; part++) {
      const count = next[part] as number;
      starts[wide * next.length + part] = next[part] = place;
      place += count;
    }
  }

  /** Sorts the entries of one index into their buckets. */
  private take({ index, from, to, words, firstRead }: EntryStream): void {
    const { next, piece, written, remainders, more } = this;
    const [shift, mask] = [31 - this.bits, next.length - 1];
    const offset = index.name.first - this.name.first;
    const { filter } = index;
    for (let entry = from; entry < to; entry++) {
      const at = 2 * (entry - firstRead);
      const hash = words[at] as number;
      const part = ((hash >>> 1) >>> shift) & mask;
      const place = next[part] as number;
      next[part] = place + 1;
      remainders[place] = filter.remainders[entry] as number;
      more[place] = filter.more[entry] as number;
      piece[2 * (place - written)] = hash;
      piece[2 * (place - written) + 1] = (words[at + 1] as number) + offset;
    }
  }
}

/** Blocks per read. */
const READ_BLOCKS = 64;
const BLOCK_WORDS = INDEX_BLOCK_BYTES / 4;

/** Reads the entries of an index bucket by bucket. */
class EntryStream {
  /** The entries of the current bucket; `to` is exclusive. */
  from = 0;
  to = 0;
  /**
   * The entries from `firstRead` on, two words each: the first hash of an id, and its row number relative to the start
   * of the index.
   */
  readonly words = new Int32Array(READ_BLOCKS * BLOCK_WORDS);
  /** Number of the first entry in `words`; a multiple of BLOCK_ENTRIES. */
  firstRead = 0;
  private read = 0;
  private readonly buffer = Buffer.from(this.words.buffer);

  constructor(readonly index: FiledIndex) {}

  /**
   * Moves to a bucket whose width is given by `bits`. Buckets must be visited in ascending order. Returns a promise if
   * the entries have to be read from disk, otherwise undefined.
   */
  begin(bucket: number, bits: number): Promise<void> | undefined {
    const { filter } = this.index;
    const parts = 1 << (filter.bits - bits);
    this.from = filter.starts[bucket * parts] as number;
    this.to = filter.starts[(bucket + 1) * parts] as number;
    return this.to === this.from || this.to <= this.firstRead + this.read ? undefined : this.load();
  }

  /** Fills the buffer, starting with the block in which the current bucket begins. */
  private async load(): Promise<void> {
    const first = Math.floor(this.from / BLOCK_ENTRIES);
    const blocks = await this.index.readBlocks(first, this.buffer);
    // Close the gaps that the checksums at the end of each block leave between entries.
    for (let i = 1; i < blocks; i++) {
      const from = i * BLOCK_WORDS;
      this.words.copyWithin(i * 2 * BLOCK_ENTRIES, from, from + 2 * BLOCK_ENTRIES);
    }
    this.firstRead = first * BLOCK_ENTRIES;
    this.read = blocks * BLOCK_ENTRIES;
    invariant(this.to <= this.firstRead + this.read, 'The entries of a bucket must fit into one read.');
  }
}
