import { isUtf8 } from 'node:buffer';
import { textOf } from '../../platform/utf8-text';
import { WireReader, WireType } from './wire';
import { joinWords, SAFE_INTEGER_HIGH_WORD_LIMIT, toBigInt64 } from './words';

export { textOf };

const EMPTY: Buffer = Buffer.alloc(0);

/** `read` never calls itself, so all instances can share one reader. */
const reader = new WireReader();
/**
 * Each field takes four entries. The first is the field's number. The next two are the start and length of a bytes
 * field, or the two words of a numeric value. The last is the field's end.
 */
const ENTRIES_PER_FIELD = 4;
const BYTES_LETTER = 'b'.charCodeAt(0);
const NUMBER_LETTER = 'n'.charCodeAt(0);

/**
 * A generic decoder for the fields of a protobuf message. The decoder only records where the fields are, so the bytes
 * must not change while the decoder is in use.
 */
export class MessageFields {
  private source = EMPTY;
  /** Only the first `used` entries are valid, so that an instance can be reused without allocating. */
  private readonly entries: number[] = [];
  private used = 0;
  /** Bit `n % 32` is set if field `n` is present, so that most absent fields need no search. */
  private presentFields = 0;
  /** Whether any number in the message is 2^53 or more. */
  private hasUnsafeNumber = false;
  /**
   * Whether `WireWriter` would write the same bytes: the fields are in ascending order, only lists are repeated, no
   * value is the default, and no varint is padded. Nested messages are not examined.
   */
  isCanonical = true;

  /**
   * Reads the fields of a message.
   * @param types one letter per field, starting with field 1: `b` for bytes, `n` for a number
   * @param lists the repeated fields; only `isCanonical` depends on this
   * @returns false if there is an unknown field or a field has the wrong type
   */
  read(bytes: Uint8Array, start: number, end: number, types: string, lists?: readonly number[]): boolean {
    if (bytes !== this.source)
      this.source = Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    this.used = this.presentFields = 0;
    this.hasUnsafeNumber = false;
    reader.reset(bytes, start, end);
    let isCanonical = true;
    for (let previous = 0; reader.next(); previous = reader.field) {
      const { field, type } = reader;
      // For a bytes field, these words contain the length.
      if ((reader.low | reader.high) === 0 || field < previous || (field === previous && !lists?.includes(field)))
        isCanonical = false;
      const expectedType = types.charCodeAt(field - 1);
      if (expectedType === BYTES_LETTER && type === WireType.BYTES) this.add(field, reader.start, reader.length);
      else if (expectedType === NUMBER_LETTER && type === WireType.VARINT) this.add(field, reader.low, reader.high);
      else return false;
      if (type === WireType.VARINT && reader.high >= SAFE_INTEGER_HIGH_WORD_LIMIT) this.hasUnsafeNumber = true;
    }
    this.isCanonical = isCanonical && !reader.hasPadding;
    return !reader.malformed;
  }

  /** Returns a copy of the field's value. */
  bytes(field: number): Buffer {
    return this.copyAt(this.find(field));
  }

  /** Returns the position of the field's value. */
  range(field: number): { start: number; length: number } {
    const at = this.find(field);
    return { start: this.startOrLowWord(at), length: this.lengthOrHighWord(at) };
  }

  /** Returns the end of the last field whose number is at most `field`, or 0 if there is none. */
  endOfFieldsUpTo(field: number): number {
    let at = this.used - ENTRIES_PER_FIELD;
    while (at >= 0 && (this.entries[at] as number) > field) at -= ENTRIES_PER_FIELD;
    return at < 0 ? 0 : (this.entries[at + 3] as number);
  }

  /** All values of a repeated field. */
  all(field: number): readonly Buffer[] {
    return this.decodeAll(field, copyOf);
  }

  /** Passes each value of a repeated field to `decode` without copying it. */
  decodeAll<T>(field: number, decode: (bytes: Buffer, start: number, end: number) => T): T[] {
    const values: T[] = [];
    for (let at = 0; at < this.used; at += ENTRIES_PER_FIELD) {
      if (this.entries[at] === field)
        values.push(decode(this.source, this.startOrLowWord(at), this.startOrLowWord(at) + this.lengthOrHighWord(at)));
    }
    return values;
  }

  /** Passes the field's value to `decode` without copying it. */
  decode<T>(field: number, decode: (bytes: Buffer, start: number, end: number) => T): T {
    const at = this.find(field);
    return decode(this.source, this.startOrLowWord(at), this.startOrLowWord(at) + this.lengthOrHighWord(at));
  }

  /** Returns all values of a repeated field as strings, or undefined if any of them is not valid UTF-8. */
  allTexts(field: number): readonly string[] | undefined {
    const values = this.all(field);
    return values.every((bytes) => isUtf8(bytes)) ? values.map((bytes) => bytes.toString('utf8')) : undefined;
  }

  /**
   * Whether these fields are valid UTF-8. As in every protobuf library, an invalid string makes the message malformed.
   */
  isText(...fields: number[]): boolean {
    for (const field of fields) {
      const at = this.find(field);
      if (at < 0) continue;
      if (!isUtf8Range(this.source, this.startOrLowWord(at), this.startOrLowWord(at) + this.lengthOrHighWord(at)))
        return false;
    }
    return true;
  }

  text(field: number): string {
    const at = this.find(field);
    return at < 0
      ? ''
      : textOf(this.source, this.startOrLowWord(at), this.startOrLowWord(at) + this.lengthOrHighWord(at));
  }

  long(field: number): bigint {
    const at = this.find(field);
    return toBigInt64(this.startOrLowWord(at), this.lengthOrHighWord(at));
  }

  number(field: number): number {
    const at = this.find(field);
    return joinWords(this.startOrLowWord(at), this.lengthOrHighWord(at));
  }

  has(field: number): boolean {
    return this.find(field) >= 0;
  }

  /** Whether the values of these fields are safe integers. */
  areSafeIntegers(...fields: number[]): boolean {
    return !this.hasUnsafeNumber || fields.every((field) => Number.isSafeInteger(this.number(field)));
  }

  /** Whether the message has a field with this number or a higher one. */
  hasFieldFrom(field: number): boolean {
    for (let at = 0; at < this.used; at += ENTRIES_PER_FIELD) if ((this.entries[at] as number) >= field) return true;
    return false;
  }

  private add(field: number, startOrLowWord: number, lengthOrHighWord: number): void {
    const { entries, used } = this;
    this.presentFields |= 1 << field;
    entries[used] = field;
    entries[used + 1] = startOrLowWord;
    entries[used + 2] = lengthOrHighWord;
    entries[used + 3] = reader.at;
    this.used = used + ENTRIES_PER_FIELD;
  }

  /**
   * Returns the position of a field's last value, because in protobuf the last value wins. Negative if there is none.
   */
  private find(field: number): number {
    if ((this.presentFields & (1 << field)) === 0) return -1;
    let at = this.used - ENTRIES_PER_FIELD;
    while (at >= 0 && this.entries[at] !== field) at -= ENTRIES_PER_FIELD;
    return at;
  }

  private startOrLowWord(at: number): number {
    return at < 0 ? 0 : (this.entries[at + 1] as number);
  }

  private lengthOrHighWord(at: number): number {
    return at < 0 ? 0 : (this.entries[at + 2] as number);
  }

  private copyAt(at: number): Buffer {
    return copyOf(this.source, this.startOrLowWord(at), this.startOrLowWord(at) + this.lengthOrHighWord(at));
  }
}

/** Up to this length, copying bytes in a loop is faster than a call into C++. */
const MAX_LOOP_COPY_BYTES = 64;

/** Copies a range into a new buffer. */
export function copyOf(bytes: Uint8Array, start: number, end: number): Buffer {
  if (end === start) return EMPTY;
  if (end - start > MAX_LOOP_COPY_BYTES) return Buffer.from(bytes.subarray(start, end));
  const copy = Buffer.allocUnsafe(end - start);
  for (let at = start; at < end; at++) copy[at - start] = bytes[at] as number;
  return copy;
}

export function isUtf8Range(bytes: Uint8Array, start: number, end: number): boolean {
  for (let at = start; at < end; at++) if ((bytes[at] as number) >= 0x80) return isUtf8(bytes.subarray(at, end));
  return true;
}

/** Whether a range is UTF-8 without U+0000. */
export function isStorableRange(bytes: Uint8Array, start: number, end: number): boolean {
  let bits = 0;
  for (let at = start; at < end; at++) {
    if (bytes[at] === 0) return false;
    bits |= bytes[at] as number;
  }
  return bits < 0x80 || isUtf8Range(bytes, start, end);
}
