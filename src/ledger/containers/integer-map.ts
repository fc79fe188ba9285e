const MIN_CAPACITY = 16;
const END = -1;

/**
 * An insertion-ordered map for integer keys whose entries are short-lived. The low bits of the keys must be evenly
 * distributed, as those of offsets and hashes are.
 *
 * A built-in Map replaces its table whenever it has filled up with deleted entries, and the discarded table still refers
 * to its values and to its successor. Under steady load, the garbage collector therefore promotes every value to the
 * old generation. This map reuses its arrays instead.
 */
export class IntegerMap<Value extends object> {
  /** The entries in insertion order. A deleted entry has no value. */
  private entryKeys = new Float64Array(MIN_CAPACITY);
  private entryValues = emptyValues<Value>(MIN_CAPACITY);
  /** The first entry of each bucket, and for each entry the next one in its bucket. */
  private buckets = new Int32Array(MIN_CAPACITY).fill(END);
  private nextInBucket = new Int32Array(MIN_CAPACITY);
  /** The position of the oldest entry, and the position after the newest one. */
  private start = 0;
  private end = 0;
  private count = 0;

  constructor(entries: Iterable<readonly [number, Value]> = []) {
    for (const [key, value] of entries) this.set(key, value);
  }

  get size(): number {
    return this.count;
  }

  /** The value that was inserted first. */
  get first(): Value | undefined {
    return this.count === 0 ? undefined : this.entryValues[this.start];
  }

  get(key: number): Value | undefined {
    const at = this.find(key);
    return at === END ? undefined : this.entryValues[at];
  }

  has(key: number): boolean {
    return this.find(key) !== END;
  }

  /** Adds an entry, or replaces a value without changing the order. Do not add entries during an iteration. */
  set(key: number, value: Value): void {
    const at = this.find(key);
    if (at !== END) return void (this.entryValues[at] = value);
    if (this.end === this.entryKeys.length) this.compact();
    this.append(key, value);
    this.count++;
  }

  delete(key: number): void {
    const { buckets, entryKeys, entryValues, nextInBucket } = this;
    const bucket = key & (buckets.length - 1);
    let previous = END;
    let at = buckets[bucket] as number;
    for (; at !== END && entryKeys[at] !== key; at = nextInBucket[at] as number) previous = at;
    if (at === END) return;
    if (previous === END) buckets[bucket] = nextInBucket[at] as number;
    else nextInBucket[previous] = nextInBucket[at] as number;
    entryValues[at] = undefined;
    this.count--;
    while (this.start < this.end && entryValues[this.start] === undefined) this.start++;
  }

  clear(): void {
    this.entryValues.fill(undefined);
    this.buckets.fill(END);
    this.start = this.end = this.count = 0;
  }

  *values(): Generator<Value> {
    for (const [, value] of this) yield value;
  }

  *[Symbol.iterator](): Generator<[number, Value]> {
    for (let at = this.start; at < this.end; at++) {
      const value = this.entryValues[at];
      if (value !== undefined) yield [this.entryKeys[at] as number, value];
    }
  }

  private find(key: number): number {
    const { buckets, entryKeys, nextInBucket } = this;
    let at = buckets[key & (buckets.length - 1)] as number;
    while (at !== END && entryKeys[at] !== key) at = nextInBucket[at] as number;
    return at;
  }

  private append(key: number, value: Value): void {
    const at = this.end++;
    const bucket = key & (this.buckets.length - 1);
    this.entryKeys[at] = key;
    this.entryValues[at] = value;
    this.nextInBucket[at] = this.buckets[bucket] as number;
    this.buckets[bucket] = at;
  }

  /** Moves the entries to the front. Afterwards at least half of the capacity is free. */
  private compact(): void {
    const { entryKeys, entryValues, start, end, count } = this;
    // The map shrinks only when it is nearly empty, so that a varying load does not resize it all the time.
    const capacity = count > end / 2 ? 2 * end : count < end / 64 ? Math.max(MIN_CAPACITY, end / 2) : end;
    if (capacity !== end) {
      this.entryKeys = new Float64Array(capacity);
      this.entryValues = emptyValues(capacity);
      this.buckets = new Int32Array(capacity);
      this.nextInBucket = new Int32Array(capacity);
    }
    this.buckets.fill(END);
    this.start = this.end = 0;
    for (let at = start; at < end; at++) {
      const value = entryValues[at];
      entryValues[at] = undefined;
      if (value !== undefined) this.append(entryKeys[at] as number, value);
    }
  }
}

function emptyValues<Value>(capacity: number): (Value | undefined)[] {
  return new Array<Value | undefined>(capacity).fill(undefined);
}
