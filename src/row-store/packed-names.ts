import type { RunName } from './run-format';

/**
 * One name takes 48 bytes, in memory and in a page: u48 first, u48 extras, u32 count, and the hash. All numbers are
 * little-endian.
 */
export const PACKED_NAME_BYTES = 48;
const EXTRAS_AT = 6;
const COUNT_AT = 12;
const HASH_AT = 16;
const U48_BYTES = 6;
const INITIAL_NAMES = 16;

/** An append-only list of the names of files that each cover a range, without an object for each name. */
export class PackedNames {
  length = 0;
  private bytes: Buffer;

  /** @param expectedLength avoids copying while that many names are added */
  constructor(expectedLength = 0) {
    this.bytes = Buffer.alloc((expectedLength + INITIAL_NAMES) * PACKED_NAME_BYTES);
  }

  at(number: number): RunName {
    const at = this.positionOf(number);
    return {
      first: this.firstAt(number),
      count: this.bytes.readUInt32LE(at + COUNT_AT),
      chain: this.hashAt(number).toString('hex'),
      extras: this.bytes.readUIntLE(at + EXTRAS_AT, U48_BYTES),
    };
  }

  firstAt(number: number): number {
    return this.bytes.readUIntLE(this.positionOf(number), U48_BYTES);
  }

  endAt(number: number): number {
    return this.firstAt(number) + this.bytes.readUInt32LE(this.positionOf(number) + COUNT_AT);
  }

  /** Returns a view, not a copy. */
  hashAt(number: number): Buffer {
    const at = this.positionOf(number);
    return this.bytes.subarray(at + HASH_AT, at + PACKED_NAME_BYTES);
  }

  /** Returns the number of the last name that begins at or before `position`, or -1 if there is none. */
  find(position: number): number {
    let [low, high] = [-1, this.length - 1];
    while (low < high) {
      const middle = Math.ceil((low + high) / 2);
      if (this.firstAt(middle) <= position) low = middle;
      else high = middle - 1;
    }
    return low;
  }

  /** Returns the number of the first name that does not begin where the previous one ends, or -1 if there is none. */
  firstGap(): number {
    for (let number = 1; number < this.length; number++)
      if (this.firstAt(number) !== this.endAt(number - 1)) return number;
    return -1;
  }

  push({ first, count, chain, extras }: RunName): void {
    const at = this.extend(1);
    this.bytes.writeUIntLE(first, at, U48_BYTES);
    this.bytes.writeUIntLE(extras, at + EXTRAS_AT, U48_BYTES);
    this.bytes.writeUInt32LE(count, at + COUNT_AT);
    this.bytes.write(chain, at + HASH_AT, 'hex');
  }

  /** Appends names that `slice` has returned. */
  pushPacked(packed: Buffer): void {
    const at = this.extend(packed.length / PACKED_NAME_BYTES);
    packed.copy(this.bytes, at);
  }

  /** Returns a view of the packed names from number `from` up to, but excluding, number `to`. */
  slice(from: number, to: number): Buffer {
    return this.bytes.subarray(from * PACKED_NAME_BYTES, Math.min(to, this.length) * PACKED_NAME_BYTES);
  }

  *values(from = 0): Generator<RunName, void, undefined> {
    for (let number = from; number < this.length; number++) yield this.at(number);
  }

  private positionOf(number: number): number {
    if (!(number >= 0 && number < this.length))
      throw new RangeError(`There is no name ${number} among ${this.length}.`);
    return number * PACKED_NAME_BYTES;
  }

  /** Makes room for more names, and returns the position of the first. */
  private extend(count: number): number {
    const at = this.length * PACKED_NAME_BYTES;
    this.length += count;
    const needed = this.length * PACKED_NAME_BYTES;
    if (needed > this.bytes.length) this.bytes = Buffer.concat([this.bytes], needed + (needed >>> 2));
    return at;
  }
}
