import type { IdHashes } from './id-hashes';

/** Base-2 logarithm of the approximate number of ids in a bucket. */
const BUCKET_SHIFT = 3;
/** Large filters have nearly all ids, so they use larger buckets, which take 3.4 to 3.8 bytes per id instead of 4.5 to 6. */
const LARGE_FILTER_ROWS = 1 << 22;
const LARGE_BUCKET_SHIFT = 5;

/**
 * Ids are probed in blocks of this size, so that the CPU can overlap their memory accesses. For the current block, the
 * scratch arrays below hold the ids that passed the Bloom filter, and the range of entries in each such id's bucket.
 */
const PROBE_BLOCK_IDS = 64;
const idsPassingBloom = new Uint32Array(PROBE_BLOCK_IDS);
const bucketStarts = new Uint32Array(PROBE_BLOCK_IDS);
const bucketEnds = new Uint32Array(PROBE_BLOCK_IDS);

/** The data of a filter. */
export interface FilterParts {
  /** The number of bits that select an id's bucket. These are the leading bits of the id's first hash. */
  readonly bits: number;
  /**
   * For each bucket, the number of the bucket's first entry. One extra element at the end holds the total number of
   * entries.
   */
  readonly starts: Uint32Array;
  /** For each entry, the lower 16 bits of the id's second hash. */
  readonly remainders: Uint16Array;
  /** For each entry, the next 8 bits of the second hash. */
  readonly highRemainders: Uint8Array;
  /** The smallest and largest id prefix in the filter. An id's prefix is its first six bytes, read as a number. */
  readonly minPrefix: number;
  readonly maxPrefix: number;
  /** The Bloom filter (see {@link IdFilter.bloomBits}). It is computed from the other parts if omitted. */
  readonly bloomBits?: Uint32Array;
}

/**
 * Tells whether an index may contain an id, and at which entry. The filter is the sorted index without the row numbers.
 * The filter has no false negatives, and its false positive rate is 8 to 32 in 2^24.
 */
export class IdFilter implements FilterParts {
  readonly bits: number;
  readonly starts: Uint32Array;
  readonly remainders: Uint16Array;
  readonly highRemainders: Uint8Array;
  readonly minPrefix: number;
  readonly maxPrefix: number;
  /**
   * A small Bloom filter with two words per bucket. One bit of an id's remainder selects the word, and five other bits
   * select a bit within that word. The Bloom filter rules out seven out of eight absent ids with a single memory read,
   * and without a loop whose length the CPU cannot predict.
   */
  readonly bloomBits: Uint32Array;
  private readonly shift: number;
  /** Stores the result of the reads in `prefetch`, so that they are not optimised away. */
  prefetched = 0;

  constructor(parts: FilterParts) {
    this.bits = parts.bits;
    this.starts = parts.starts;
    this.remainders = parts.remainders;
    this.highRemainders = parts.highRemainders;
    this.minPrefix = parts.minPrefix;
    this.maxPrefix = parts.maxPrefix;
    this.shift = 31 - parts.bits;
    this.bloomBits = parts.bloomBits ?? buildBloomBits(parts);
  }

  /** Returns the number of hash bits that select a bucket in a filter for this many rows. */
  static bitsFor(rows: number): number {
    return Math.max(0, Math.ceil(Math.log2(rows)) - (rows > LARGE_FILTER_ROWS ? LARGE_BUCKET_SHIFT : BUCKET_SHIFT));
  }

  get bytes(): number {
    const { starts, remainders, highRemainders, bloomBits } = this;
    return starts.byteLength + remainders.byteLength + highRemainders.byteLength + bloomBits.byteLength;
  }

  /**
   * Calls `onCandidate` for each possible match, with the position of the id in `hashes` and the entry number in the
   * index.
   */
  probe(hashes: IdHashes, onCandidate: (id: number, place: number) => void): void {
    if (hashes.minPrefix > this.maxPrefix || hashes.maxPrefix < this.minPrefix) return;
    for (let from = 0; from < hashes.count; from += PROBE_BLOCK_IDS) {
      const passedCount = this.applyBloomFilter(hashes, from, Math.min(PROBE_BLOCK_IDS, hashes.count - from));
      this.prefetch(hashes, passedCount);
      for (let i = 0; i < passedCount; i++) this.compare(hashes, i, onCandidate);
    }
  }

  /**
   * Stores the ids that pass the Bloom filter in `idsPassingBloom` and returns their count. The loop has no branches,
   * so that the CPU can overlap the memory reads.
   */
  private applyBloomFilter(hashes: IdHashes, from: number, count: number): number {
    const { bloomBits, shift } = this;
    const { first, second } = hashes;
    let passedCount = 0;
    for (let id = from; id < from + count; id++) {
      const bucket = ((first[id] as number) >>> 1) >>> shift;
      const remainder = second[id] as number;
      idsPassingBloom[passedCount] = id;
      passedCount += ((bloomBits[2 * bucket + (remainder & 1)] as number) >>> ((remainder >>> 1) & 31)) & 1;
    }
    return passedCount;
  }

  /**
   * Looks up the buckets of the ids in `idsPassingBloom` and loads each bucket's first entries into the CPU cache. A
   * filter does not fit in the cache, and short loops let the cache misses overlap.
   */
  private prefetch(hashes: IdHashes, passedCount: number): void {
    const { starts, remainders, shift } = this;
    let prefetched = 0;
    for (let i = 0; i < passedCount; i++) {
      const bucket = ((hashes.first[idsPassingBloom[i] as number] as number) >>> 1) >>> shift;
      bucketStarts[i] = starts[bucket] as number;
      bucketEnds[i] = starts[bucket + 1] as number;
    }
    for (let i = 0; i < passedCount; i++) prefetched ^= remainders[bucketStarts[i] as number] as number;
    this.prefetched = prefetched;
  }

  private compare(hashes: IdHashes, i: number, onCandidate: (id: number, place: number) => void): void {
    const { remainders, highRemainders, minPrefix, maxPrefix } = this;
    const id = idsPassingBloom[i] as number;
    const time = hashes.times[id] as number;
    if (time < minPrefix || time > maxPrefix) return;
    const second = hashes.second[id] as number;
    const end = bucketEnds[i] as number;
    for (let place = bucketStarts[i] as number; place < end; place++) {
      if (remainders[place] === (second & 0xffff) && highRemainders[place] === ((second >>> 16) & 0xff))
        onCandidate(id, place);
    }
  }
}

/**
 * glibc maps an allocation of this size separately, and returns it to the system when it is freed; see M_MMAP_THRESHOLD
 * in mallopt(3). Smaller filters would leave holes in the heap after a merge. The unused part is never resident.
 */
const SEPARATELY_MAPPED_BYTES = 32 << 20;
const MIN_SEPARATELY_MAPPED_ROWS = 1 << 21;

type FilterArrays = Required<Pick<FilterParts, 'starts' | 'remainders' | 'highRemainders' | 'bloomBits'>>;

/** Allocates the zeroed arrays of a filter in one buffer. Call `buildBloomBits` after filling the others. */
export function allocateFilter(rows: number, bits: number): FilterArrays {
  const buckets = 2 ** bits;
  const remaindersAt = 12 * buckets + 4;
  const buffer = new ArrayBuffer(
    Math.max(remaindersAt + 3 * rows, rows < MIN_SEPARATELY_MAPPED_ROWS ? 0 : SEPARATELY_MAPPED_BYTES),
  );
  return {
    bloomBits: new Uint32Array(buffer, 0, 2 * buckets),
    starts: new Uint32Array(buffer, 8 * buckets, buckets + 1),
    remainders: new Uint16Array(buffer, remaindersAt, rows),
    highRemainders: new Uint8Array(buffer, remaindersAt + 2 * rows, rows),
  };
}

/** Fills and returns `parts.bloomBits`, or a new array if there is none. */
export function buildBloomBits(parts: FilterParts): Uint32Array {
  const buckets = 2 ** parts.bits;
  const { starts, remainders, bloomBits = new Uint32Array(2 * buckets) } = parts;
  for (let bucket = 0; bucket < buckets; bucket++) {
    const end = starts[bucket + 1] as number;
    for (let place = starts[bucket] as number; place < end; place++) {
      const remainder = remainders[place] as number;
      const at = 2 * bucket + (remainder & 1);
      bloomBits[at] = (bloomBits[at] as number) | (1 << ((remainder >>> 1) & 31));
    }
  }
  return bloomBits;
}

/** Sorts the ids of a run by bucket. */
export class FilterBuilder {
  /** Two words per entry: the first hash of its id, and its row number relative to the start of the run. */
  readonly entries: Int32Array;
  private readonly bits: number;
  private readonly shift: number;
  private readonly starts: Uint32Array;
  private readonly remainders: Uint16Array;
  private readonly highRemainders: Uint8Array;

  constructor(private readonly hashes: IdHashes) {
    const { count } = hashes;
    this.bits = IdFilter.bitsFor(count);
    this.shift = 31 - this.bits;
    const buckets = 2 ** this.bits;
    const starts = (this.starts = new Uint32Array(buckets + 1));
    this.remainders = new Uint16Array(count);
    this.highRemainders = new Uint8Array(count);
    this.entries = new Int32Array(2 * count);
    for (let i = 0; i < count; i++) starts[this.bucketOf(i) + 1]! += 1;
    for (let bucket = 0; bucket < buckets; bucket++) starts[bucket + 1]! += starts[bucket] as number;
    this.place();
  }

  private place(): void {
    const { entries, highRemainders, remainders, shift } = this;
    const { count, first, second } = this.hashes;
    const nextPlaceByBucket = this.starts.slice();
    for (let i = 0; i < count; i++) {
      const hash = first[i] as number;
      const bucket = (hash >>> 1) >>> shift;
      const place = nextPlaceByBucket[bucket] as number;
      nextPlaceByBucket[bucket] = place + 1;
      const secondHash = second[i] as number;
      remainders[place] = secondHash;
      highRemainders[place] = secondHash >>> 16;
      entries[2 * place] = hash;
      entries[2 * place + 1] = i;
    }
  }

  filter(): IdFilter {
    const { bits, starts, remainders, highRemainders, hashes } = this;
    return new IdFilter({
      bits,
      starts,
      remainders,
      highRemainders,
      minPrefix: hashes.minPrefix,
      maxPrefix: hashes.maxPrefix,
    });
  }

  private bucketOf(i: number): number {
    return ((this.hashes.first[i] as number) >>> 1) >>> this.shift;
  }
}
