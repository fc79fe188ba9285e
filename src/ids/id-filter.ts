import type { IdHashes } from './id-hashes';

/** A bucket holds about 2^3 ids. */
const BUCKET_SHIFT = 3;

/**
 * Ids are probed in blocks of this size, so that their memory accesses overlap. The scratch arrays below hold the ids
 * of a block that passed the Bloom filter, and the entry range of each one's bucket.
 */
const BLOCK = 64;
const passed = new Uint32Array(BLOCK);
const begins = new Uint32Array(BLOCK);
const ends = new Uint32Array(BLOCK);

/** The data of a filter. */
export interface FilterParts {
  /** Number of leading bits of an id's first hash that select its bucket. */
  readonly bits: number;
  /** The first entry of each bucket, followed by the total number of entries. */
  readonly starts: Uint32Array;
  /** For each entry, the lower 16 bits of the id's second hash. */
  readonly remainders: Uint16Array;
  /** For each entry, the next 8 bits of the second hash. */
  readonly more: Uint8Array;
  /** Minimum and maximum of the ids' first six bytes, read as a number. */
  readonly least: number;
  readonly greatest: number;
  /** See {@link IdFilter.bloomBits}. Computed from the other parts if omitted. */
  readonly marks?: Uint32Array;
}

/**
 * Tells whether an index may contain an id, and at which entry. The filter is the sorted index without the row numbers.
 * It has no false negatives, and its false positive rate is 8 in 2^24.
 */
export class IdFilter implements FilterParts {
  readonly bits: number;
  readonly starts: Uint32Array;
  readonly remainders: Uint16Array;
  readonly more: Uint8Array;
  readonly least: number;
  readonly greatest: number;
  /**
   * A small Bloom filter of two words per bucket: one bit of the remainder selects the word, five others the bit in it.
   * It rules out seven of eight missing ids with a single read and without an unpredictable loop.
   */
  readonly marks: Uint32Array;
  private readonly shift: number;
  /** Stores the result of the reads in `prefetch`, so that they are not optimised away. */
  touched = 0;

  constructor(parts: FilterParts) {
    this.bits = parts.bits;
    this.starts = parts.starts;
    this.remainders = parts.remainders;
    this.more = parts.more;
    this.least = parts.least;
    this.greatest = parts.greatest;
    this.shift = 31 - parts.bits;
    this.marks = parts.marks ?? marksOf(parts);
  }

  /** Returns the number of hash bits that select a bucket in a filter for this many rows. */
  static bitsFor(rows: number): number {
    return Math.max(0, Math.ceil(Math.log2(rows)) - BUCKET_SHIFT);
  }

  get bytes(): number {
    const { starts, remainders, more, marks } = this;
    return starts.byteLength + remainders.byteLength + more.byteLength + marks.byteLength;
  }

  /**
   * Calls `onCandidate` for each possible match, with the position of the id in `hashes` and the entry number in the
   * index.
   */
  probe(hashes: IdHashes, maybe: (id: number, place: number) => void): void {
    if (hashes.least > this.greatest || hashes.greatest < this.least) return;
    for (let from = 0; from < hashes.count; from += BLOCK) {
      const left = this.pass(hashes, from, Math.min(BLOCK, hashes.count - from));
      this.touch(hashes, left);
      for (let i = 0; i < left; i++) this.compare(hashes, i, maybe);
    }
  }

  /**
   * Stores the ids that pass the Bloom filter in `passed` and returns their count. Branch-free, so that memory reads
   * overlap.
   */
  private pass(hashes: IdHashes, from: number, count: number): number {
    const { marks, shift } = this;
    const { first, second } = hashes;
    let left = 0;
    for (let id = from; id < from + count; id++) {
      const bucket = ((first[id] as number) >>> 1) >>> shift;
      const remainder = second[id] as number;
      passed[left] = id;
      left += ((marks[2 * bucket + (remainder & 1)] as number) >>> ((remainder >>> 1) & 31)) & 1;
    }
    return left;
  }

  /**
   * Looks up the buckets of the ids in `passed` and loads their first entries into the CPU cache. A filter does not fit
   * in the cache, and short loops let the cache misses overlap.
   */
  private touch(hashes: IdHashes, left: number): void {
    const { starts, remainders, shift } = this;
    let touched = 0;
    for (let i = 0; i < left; i++) {
      const bucket = ((hashes.first[passed[i] as number] as number) >>> 1) >>> shift;
      begins[i] = starts[bucket] as number;
      ends[i] = starts[bucket + 1] as number;
    }
    for (let i = 0; i < left; i++) touched ^= remainders[begins[i] as number] as number;
    this.touched = touched;
  }

  private compare(hashes: IdHashes, i: number, maybe: (id: number, place: number) => void): void {
    const { remainders, more, least, greatest } = this;
    const id = passed[i] as number;
    const time = hashes.times[id] as number;
    if (time < least || time > greatest) return;
    const second = hashes.second[id] as number;
    const end = ends[i] as number;
    for (let place = begins[i] as number; place < end; place++) {
      if (remainders[place] === (second & 0xffff) && more[place] === ((second >>> 16) & 0xff)) maybe(id, place);
    }
  }
}

function marksOf({ bits, starts, remainders }: FilterParts): Uint32Array {
  const buckets = 2 ** bits;
  const marks = new Uint32Array(2 * buckets);
  for (let bucket = 0; bucket < buckets; bucket++) {
    const end = starts[bucket + 1] as number;
    for (let place = starts[bucket] as number; place < end; place++) {
      const remainder = remainders[place] as number;
      const at = 2 * bucket + (remainder & 1);
      marks[at] = (marks[at] as number) | (1 << ((remainder >>> 1) & 31));
    }
  }
  return marks;
}

/** Sorts the ids of a run by bucket. */
export class FilterBuilder {
  /** Two words per entry: the first hash of its id, and its row number relative to the start of the run. */
  readonly entries: Int32Array;
  private readonly bits: number;
  private readonly shift: number;
  private readonly starts: Uint32Array;
  private readonly remainders: Uint16Array;
  private readonly more: Uint8Array;

  constructor(private readonly hashes: IdHashes) {
    const { count } = hashes;
    this.bits = IdFilter.bitsFor(count);
    this.shift = 31 - this.bits;
    const buckets = 2 ** this.bits;
    const starts = (this.starts = new Uint32Array(buckets + 1));
    this.remainders = new Uint16Array(count);
    this.more = new Uint8Array(count);
    this.entries = new Int32Array(2 * count);
    for (let i = 0; i < count; i++) starts[this.bucketOf(i) + 1]! += 1;
    for (let bucket = 0; bucket < buckets; bucket++) starts[bucket + 1]! += starts[bucket] as number;
    this.place();
  }

  private place(): void {
    const { entries, more, remainders, shift } = this;
    const { count, first, second } = this.hashes;
    const next = this.starts.slice();
    for (let i = 0; i < count; i++) {
      const hash = first[i] as number;
      const bucket = (hash >>> 1) >>> shift;
      const place = next[bucket] as number;
      next[bucket] = place + 1;
      const rest = second[i] as number;
      remainders[place] = rest;
      more[place] = rest >>> 16;
      entries[2 * place] = hash;
      entries[2 * place + 1] = i;
    }
  }

  filter(): IdFilter {
    const { bits, starts, remainders, more, hashes } = this;
    return new IdFilter({ bits, starts, remainders, more, least: hashes.least, greatest: hashes.greatest });
  }

  private bucketOf(i: number): number {
    return ((this.hashes.first[i] as number) >>> 1) >>> this.shift;
  }
}
