import { invariant } from '../invariant';

/** The initial size is small, because the tables of a stream partition stay empty. */
const INITIAL_SLOTS = 1 << 3;
/**
 * Maximum number of slots per segment (256 KiB). Splitting such a segment moves about 20,000 slots, which takes a
 * fraction of a millisecond.
 */
const MAX_SLOTS = 1 << 15;
/**
 * Once there are 2^20 segments, a full segment grows instead of being split. Only badly distributed hashes can cause
 * this.
 */
const MAX_DEPTH = 20;
/**
 * The amounts that are added to `loadJitter` when a segment is split. The amounts are irrational numbers, so that the
 * fill limits of the segments stay evenly spread after any number of splits.
 */
const LOWER_JITTER_STEP = Math.sqrt(5) - 2;
const UPPER_JITTER_STEP = Math.SQRT2 - 1;
/**
 * Target load factor if the number of entries is known in advance. The value is low enough that few segments have to be
 * split soon afterwards.
 */
const RESERVED_LOAD_FACTOR = 0.6;
/**
 * After a sweep, a segment may be filled to at most this fraction of its limit. A fuller segment is split, so that
 * sweeps stay rare.
 */
const MAX_FILL_AFTER_SWEEP = 0.75;
const MAX_DISTANCE = 0xffff_ffff;

/**
 * A hash table from 32-bit hashes to positive numbers. The keys are stored elsewhere, so the caller has to compare the
 * keys. A slot has 8 bytes: the hash, then the number's distance from the base of its segment. That base follows `forget`,
 * so numbers can have any size while those in use are less than 2^32 apart. Hashes are signed, because JavaScript may
 * allocate memory for integers of 2^31 and more.
 *
 * The table grows by extendible hashing (Fagin, Nievergelt, Pippenger and Strong, 1979): the first bits of a hash
 * select a segment, the last bits select the slot where the search starts, and a full segment is split in two. So there
 * is never a long pause to rehash the whole table.
 *
 * Normally, use `find`. Where a callback is too slow, search the slots directly: get `slots = slotsOf(hash)`, start at
 * slot `hash & (slots.length / 2 - 1)` and continue, wrapping around, until `slots[2 * slot + 1]` is 0. Read a
 * number as `baseOf(hash) + (slots[2 * slot + 1] >>> 0)`, and skip numbers that were forgotten.
 */
export class HashIndex {
  private depth = 0;
  /**
   * One entry for each value of the first `depth` bits. Several entries share a segment if that segment has been split
   * fewer than `depth` times.
   */
  private directory: Segment[] = [new Segment(0, new Int32Array(INITIAL_SLOTS * 2), 0)];
  /** The slots of each directory entry's segment. Storing the slots here saves one indirection per lookup. */
  private slots: Int32Array[] = this.directory.map((segment) => segment.slots);
  private evictedUpTo = 0;

  /** Preallocates capacity for `count` numbers in an empty index. */
  reserve(count: number): void {
    invariant(this.depth === 0, 'Capacity can only be reserved in an empty index.');
    const depth = Math.max(0, Math.ceil(Math.log2(count / (MAX_SLOTS * RESERVED_LOAD_FACTOR))));
    if (depth === 0 || depth > MAX_DEPTH) return;
    this.depth = depth;
    this.directory = Array.from(
      { length: 1 << depth },
      (_, at) => new Segment(depth, new Int32Array(MAX_SLOTS * 2), (at * LOWER_JITTER_STEP) % 1),
    );
    this.slots = this.directory.map((segment) => segment.slots);
  }

  slotsOf(hash: number): Int32Array {
    return this.slots[this.entryOf(hash)] as Int32Array;
  }

  /** It is 0 in an index that has forgotten nothing. */
  baseOf(hash: number): number {
    return (this.directory[this.entryOf(hash)] as Segment).base;
  }

  /** Returns the first number with this hash for which `matches` is true, or 0. */
  find(hash: number, matches: (number: number) => boolean): number {
    const { base, slots } = this.directory[this.entryOf(hash)] as Segment;
    const mask = (slots.length >>> 1) - 1;
    for (let slot = hash & mask; ; slot = (slot + 1) & mask) {
      const distance = (slots[slot * 2 + 1] as number) >>> 0;
      if (distance === 0) return 0;
      if (slots[slot * 2] === hash && matches(base + distance)) return base + distance;
    }
  }

  /** Adds a positive number under a hash. The caller has checked that the number's key is not in the index. */
  insert(hash: number, number: number): void {
    let segment = this.directory[this.entryOf(hash)] as Segment;
    while (segment.isFull()) {
      if (!segment.sweep(this.evictedUpTo)) this.splitOrGrow(segment, hash);
      segment = this.directory[this.entryOf(hash)] as Segment;
    }
    if (number - segment.base > MAX_DISTANCE) {
      invariant(number - this.evictedUpTo <= MAX_DISTANCE, 'The numbers in an index must be less than 2^32 apart.');
      segment.moveBase(this.evictedUpTo);
    }
    segment.put(hash, number);
  }

  /** Removes a number that was inserted under this hash. Used when a transaction is rolled back. */
  remove(hash: number, number: number): void {
    (this.directory[this.entryOf(hash)] as Segment).remove(hash, number);
  }

  /**
   * Marks all numbers up to `upTo` as no longer needed. The numbers are removed in bulk when their segment is full.
   * Removing each number separately would be slower than inserting it was, because its slot is no longer in the CPU
   * cache.
   */
  forget(upTo: number): void {
    this.evictedUpTo = upTo;
  }

  private entryOf(hash: number): number {
    // Two shifts, because JavaScript treats a shift by 32 as a shift by 0.
    return (hash >>> 1) >>> (31 - this.depth);
  }

  private splitOrGrow(segment: Segment, hash: number): void {
    const canSplit = segment.capacity >= MAX_SLOTS && segment.depth < MAX_DEPTH;
    if (canSplit && segment.depth === this.depth) {
      this.directory = this.directory.flatMap((entry) => [entry, entry]);
      this.slots = this.slots.flatMap((slots) => [slots, slots]);
      this.depth++;
    }
    const directorySpan = 1 << (this.depth - segment.depth);
    const first = this.entryOf(hash) & ~(directorySpan - 1);
    if (canSplit) {
      const [lower, upper] = segment.split();
      this.assignSegment(lower, first, directorySpan / 2);
      this.assignSegment(upper, first + directorySpan / 2, directorySpan / 2);
    } else {
      segment.grow();
      this.assignSegment(segment, first, directorySpan);
    }
  }

  private assignSegment(segment: Segment, first: number, entryCount: number): void {
    this.directory.fill(segment, first, first + entryCount);
    this.slots.fill(segment.slots, first, first + entryCount);
  }
}

class Segment {
  slots: Int32Array;
  private usedSlots = 0;
  private fillLimit: number;
  /** The slots count from this number. It and all lower ones have been removed. */
  base = 0;

  constructor(
    /** Number of leading bits that all hashes in this segment share. */
    readonly depth: number,
    /** The slots, with two words each. They must all be zero. */
    slots: Int32Array,
    /** A value from 0 to 1 that varies the maximum load factor between segments. */
    private readonly loadJitter: number,
  ) {
    this.slots = slots;
    this.fillLimit = this.computeFillLimit();
  }

  get capacity(): number {
    return this.slots.length >>> 1;
  }

  isFull(): boolean {
    return this.usedSlots >= this.fillLimit;
  }

  /**
   * Returns the fill limit, between 1/2 and 3/4 of the slots. All segments fill up at the same rate, so with a single
   * limit all segments would be split at the same time.
   */
  private computeFillLimit(): number {
    return Math.floor(this.capacity * (0.5 + 0.25 * this.loadJitter));
  }

  /** Removes all numbers up to `upTo`. Returns whether that freed enough slots. */
  sweep(upTo: number): boolean {
    if (upTo === this.base || this.capacity > MAX_SLOTS) return false;
    this.moveBase(upTo);
    return this.usedSlots <= this.fillLimit * MAX_FILL_AFTER_SWEEP;
  }

  moveBase(base: number): void {
    const { slots } = this;
    const oldSlots = this.capacity > MAX_SLOTS ? new Int32Array(slots.length) : splitCopy.subarray(0, slots.length);
    oldSlots.set(slots);
    this.usedSlots = moveSlotsAboveLimit(oldSlots, base - this.base, slots.fill(0));
    this.base = base;
  }

  put(hash: number, number: number): void {
    putSlot(this.slots, hash, number - this.base);
    this.usedSlots++;
  }

  remove(hash: number, number: number): void {
    removeSlot(this.slots, hash, number - this.base);
    this.usedSlots--;
  }

  grow(): void {
    const oldSlots = this.slots;
    this.slots = new Int32Array(oldSlots.length * 2);
    this.fillLimit = this.computeFillLimit();
    moveSlots(oldSlots, 0, this.slots, this.slots);
  }

  /**
   * Splits the segment in two. The lower half reuses this segment's memory, because allocating memory costs more than
   * copying the slots.
   */
  split(): [Segment, Segment] {
    const oldSlots = splitCopy.subarray(0, this.slots.length);
    oldSlots.set(this.slots);
    const lower = new Segment(this.depth + 1, this.slots.fill(0), (this.loadJitter + LOWER_JITTER_STEP) % 1);
    const upper = new Segment(
      this.depth + 1,
      new Int32Array(oldSlots.length),
      (this.loadJitter + UPPER_JITTER_STEP) % 1,
    );
    upper.usedSlots = moveSlots(oldSlots, 1 << (31 - this.depth), lower.slots, upper.slots);
    lower.usedSlots = this.usedSlots - upper.usedSlots;
    lower.base = upper.base = this.base;
    return [lower, upper];
  }
}

/** A temporary copy of a segment's slots, used while the segment is split or swept. */
const splitCopy = new Int32Array(MAX_SLOTS * 2);

function putSlot(slots: Int32Array, hash: number, number: number): void {
  const mask = (slots.length >>> 1) - 1;
  let slot = hash & mask;
  while (slots[slot * 2 + 1] !== 0) slot = (slot + 1) & mask;
  slots[slot * 2] = hash;
  slots[slot * 2 + 1] = number;
}

/**
 * Empties a slot and moves later entries up, so that no search ends too early (Knuth, The Art of Computer Programming,
 * volume 3, section 6.4, algorithm R).
 */
function removeSlot(slots: Int32Array, hash: number, number: number): void {
  const mask = (slots.length >>> 1) - 1;
  let hole = hash & mask;
  while (slots[hole * 2 + 1] !== (number | 0)) {
    invariant(slots[hole * 2 + 1] !== 0, 'A number can only be removed from an index that contains it.');
    hole = (hole + 1) & mask;
  }
  for (let next = (hole + 1) & mask; slots[next * 2 + 1] !== 0; next = (next + 1) & mask) {
    const homeSlot = (slots[next * 2] as number) & mask;
    // An entry must not move to a slot before its home slot, because searches for the entry start at the home slot.
    if (((next - homeSlot) & mask) < ((next - hole) & mask)) continue;
    slots[hole * 2] = slots[next * 2] as number;
    slots[hole * 2 + 1] = slots[next * 2 + 1] as number;
    hole = next;
  }
  slots[hole * 2] = slots[hole * 2 + 1] = 0;
}

/** Distributes the entries by one bit of their hashes. Returns how many have the bit set. */
function moveSlots(oldSlots: Int32Array, bit: number, unset: Int32Array, set: Int32Array): number {
  let moved = 0;
  for (let i = 0; i < oldSlots.length; i += 2) {
    const number = oldSlots[i + 1] as number;
    if (number === 0) continue;
    const hash = oldSlots[i] as number;
    const isSet = (hash & bit) !== 0;
    if (isSet) moved++;
    putSlot(isSet ? set : unset, hash, number);
  }
  return moved;
}

/** Copies the entries with numbers above `limit`, and subtracts it from them. Returns how many were copied. */
function moveSlotsAboveLimit(oldSlots: Int32Array, limit: number, to: Int32Array): number {
  let moved = 0;
  for (let i = 0; i < oldSlots.length; i += 2) {
    const number = (oldSlots[i + 1] as number) >>> 0;
    if (number <= limit) continue;
    moved++;
    putSlot(to, oldSlots[i] as number, number - limit);
  }
  return moved;
}

/**
 * A signed 32-bit hash of a 128-bit key. Each node has a secret seed, so that an attacker cannot choose colliding ids.
 */
export function hashWords(a: number, b: number, c: number, d: number, seed: number): number {
  let hash = mixWord(seed, a);
  hash = mixWord(hash, b);
  hash = mixWord(hash, c);
  return finalizeHash(mixWord(hash, d) ^ 16);
}

/** A signed 32-bit hash of bytes. */
export function hashBytes(bytes: Uint8Array, start: number, length: number, seed: number): number {
  let hash = seed;
  for (let i = start; i < start + length; i++) {
    // Use FNV-1a, because names are short and need not be aligned.
    hash = Math.imul(hash ^ (bytes[i] as number), 0x01000193);
  }
  return finalizeHash(hash ^ length);
}

/** One round of MurmurHash3 (x86, 32 bits). */
function mixWord(hash: number, value: number): number {
  let k = Math.imul(value, 0xcc9e2d51);
  k = (k << 15) | (k >>> 17);
  const mixed = hash ^ Math.imul(k, 0x1b873593);
  return (Math.imul((mixed << 13) | (mixed >>> 19), 5) + 0xe6546b64) | 0;
}

/** MurmurHash3's finaliser: every bit of the input changes about half of the output. */
function finalizeHash(hash: number): number {
  let h = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  h = Math.imul(h ^ (h >>> 13), 0xc2b2ae35);
  return h ^ (h >>> 16);
}
