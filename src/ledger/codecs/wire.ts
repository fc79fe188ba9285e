/**
 * Reads and writes the wire format of protocol buffers (https://protobuf.dev/programming-guides/encoding). The state
 * machine decodes hundreds of thousands of commands a second from untrusted bytes, so this module uses no library.
 */
import { joinWords } from './words';

const NO_BYTES = Buffer.alloc(0);

export const WireType = { VARINT: 0, FIXED64: 1, BYTES: 2, FIXED32: 5 } as const;

/**
 * Reads the fields of a message one after the other. After `next()` the value of the field is in `low` and `high`
 * (VARINT) or at `start` with `length` (BYTES). This never throws: if the bytes are malformed, `next()` returns false
 * and `malformed` is true. Protobuf groups count as malformed, because no message here has ever used them.
 */
export class WireReader {
  malformed = false;
  /** Whether a varint so far was longer than necessary. */
  hasPadding = false;
  field = 0;
  type = 0;
  low = 0;
  high = 0;
  start = 0;
  length = 0;
  bytes: Uint8Array = NO_BYTES;
  /** The end of the current field. */
  at = 0;
  private end = 0;

  reset(bytes: Uint8Array, start: number, end: number): void {
    this.bytes = bytes;
    this.at = start;
    this.end = end;
    this.malformed = this.hasPadding = false;
  }

  next(): boolean {
    if (this.at >= this.end || this.malformed) return false;
    this.malformed = !this.readField();
    return !this.malformed;
  }

  /** The last VARINT as a double, which is exact up to 2^53. */
  get value(): number {
    return joinWords(this.low, this.high);
  }

  private readField(): boolean {
    if (!this.readVarint() || this.high !== 0) return false;
    this.field = this.low >>> 3;
    this.type = this.low & 7;
    if (this.field === 0) return false;
    if (this.type === WireType.VARINT) return this.readVarint();
    if (this.type === WireType.BYTES) {
      if (!this.readVarint() || this.high !== 0) return false;
      return this.consumeBytes(this.low);
    }
    if (this.type === WireType.FIXED64) return this.consumeBytes(8);
    return this.type === WireType.FIXED32 && this.consumeBytes(4);
  }

  private consumeBytes(length: number): boolean {
    if (length > this.end - this.at) return false;
    this.start = this.at;
    this.length = length;
    this.at += length;
    return true;
  }

  /**
   * Reads a varint of at most ten bytes. A value of more than 64 bits is treated as malformed instead of being
   * truncated, so that every reader gets the same number.
   */
  private readVarint(): boolean {
    // Most tags and lengths take one byte, and this method is small enough to be inlined.
    const first = this.at < this.end ? (this.bytes[this.at] as number) : 0x80;
    if (first >= 0x80) return this.readLongVarint();
    this.at++;
    this.low = first;
    this.high = 0;
    return true;
  }

  private readLongVarint(): boolean {
    let low = 0;
    let high = 0;
    for (let shift = 0; shift < 70; shift += 7) {
      if (this.at >= this.end) return false;
      const byte = this.bytes[this.at++] as number;
      const bits = byte & 0x7f;
      if (shift < 28) low |= bits << shift;
      else if (shift === 28) {
        low |= bits << 28;
        high = bits >>> 4;
      } else if (shift < 63) high |= bits << (shift - 32);
      else if (bits > 1) return false;
      else high |= bits << 31;
      if (byte < 0x80) {
        if (byte === 0) this.hasPadding = true;
        this.low = low >>> 0;
        this.high = high >>> 0;
        return true;
      }
    }
    return false;
  }
}

/** A length below this value is encoded in one byte. */
const ONE_BYTE_LENGTH_LIMIT = 0x80;
/** Up to this length, a loop copies bytes faster than a call into C++. */
const MAX_LOOP_COPY_BYTES = 48;
const WORD_BYTES = 4;
const MAX_BYTES_PER_CODE_UNIT = 3;

/** Writes the fields of a message to a growing buffer. As usual in proto3, fields with default values are left out. */
export class WireWriter {
  private buffer: Buffer;
  private used = 0;

  constructor(initialBytes = 256) {
    this.buffer = Buffer.allocUnsafe(initialBytes);
  }

  /** Bytes written so far. */
  get length(): number {
    return this.used;
  }

  /** The buffer whose first `length` bytes have been written. A later write may replace it with a larger copy. */
  get memory(): Buffer {
    return this.buffer;
  }

  /** Empties the writer for reuse. Later writes overwrite the bytes that `finish` has returned. */
  clear(): void {
    this.used = 0;
  }

  /** Starts a record that is preceded by its length as a u32. Pass the returned value to `endRecord`. */
  beginRecord(): number {
    this.word(0);
    return this.used;
  }

  endRecord(start: number): void {
    const end = this.used;
    this.used = start - WORD_BYTES;
    this.word(end - start);
    this.used = end;
  }

  /** Returns the bytes written so far. Later writes do not change them. */
  finish(): Buffer {
    return this.buffer.subarray(0, this.used);
  }

  uint(field: number, value: number | bigint): void {
    if (typeof value === 'number' ? value === 0 : value === 0n) return;
    this.tag(field, WireType.VARINT);
    this.varint(value);
  }

  bool(field: number, value: boolean): void {
    this.uint(field, value ? 1 : 0);
  }

  string(field: number, value: string): void {
    if (value === '') return;
    const start = this.beginNested(field);
    this.rawText(value);
    this.endNested(start);
  }

  /** Writes a message in place. `write` adds its fields to this writer. */
  nested<T>(field: number, write: (out: WireWriter, value: T) => void, value: T): void {
    const start = this.beginNested(field);
    write(this, value);
    this.endNested(start);
  }

  /** Starts a message field. Pass the returned value to `endNested`, which fills in the length. */
  beginNested(field: number): number {
    this.beginBytes(field, 0);
    return this.used - 1;
  }

  endNested(start: number): void {
    const length = this.used - start - 1;
    if (length < ONE_BYTE_LENGTH_LIMIT) {
      this.buffer[start] = length;
      return;
    }
    const lengthBytes = Math.ceil((32 - Math.clz32(length)) / 7);
    this.ensureCapacity(lengthBytes);
    this.buffer.copyWithin(start + lengthBytes, start + 1, this.used);
    this.used = start;
    this.varint(length);
    this.used += length;
  }

  bytes(field: number, value: Uint8Array): void {
    if (value.length > 0) this.message(field, value);
  }

  /** Writes a field even if it is empty, because an empty message differs from an absent one. */
  message(field: number, value: Uint8Array): void {
    this.beginBytes(field, value.length);
    this.raw(value);
  }

  /** Like the method `bytes`, but writes only a part of `source`. */
  range(field: number, source: Uint8Array, start: number, length: number): void {
    if (length === 0) return;
    this.beginBytes(field, length);
    this.rawRange(source, start, length);
  }

  /** Starts a bytes field. The caller must then write exactly `length` bytes. */
  beginBytes(field: number, length: number): void {
    const tag = field * 8 + WireType.BYTES;
    const { buffer, used } = this;
    if ((tag | length) < ONE_BYTE_LENGTH_LIMIT && used + 2 <= buffer.length) {
      buffer[used] = tag;
      buffer[used + 1] = length;
      this.used = used + 2;
    } else {
      this.longVarint(tag);
      this.longVarint(length);
    }
  }

  raw(value: Uint8Array): void {
    this.rawRange(value, 0, value.length);
  }

  rawRange(source: Uint8Array, start: number, length: number): void {
    this.ensureCapacity(length);
    const { buffer, used } = this;
    if (length > MAX_LOOP_COPY_BYTES)
      buffer.set(length === source.length ? source : source.subarray(start, start + length), used);
    else for (let i = 0; i < length; i++) buffer[used + i] = source[start + i] as number;
    this.used = used + length;
  }

  /** Writes a string as UTF-8, without a tag or a length. */
  private rawText(value: string): void {
    const { length } = value;
    this.ensureCapacity(length);
    const { buffer, used } = this;
    let bits = 0;
    for (let i = 0; i < length; i++) bits |= buffer[used + i] = value.charCodeAt(i);
    if (bits >= 0x80) this.ensureCapacity(MAX_BYTES_PER_CODE_UNIT * length);
    this.used += bits < 0x80 ? length : this.buffer.write(value, used);
  }

  byte(value: number): void {
    this.ensureCapacity(1);
    this.buffer[this.used++] = value;
  }

  /** Writes a little-endian u32. */
  word(value: number): void {
    this.ensureCapacity(WORD_BYTES);
    const { buffer, used } = this;
    buffer[used] = value;
    buffer[used + 1] = value >>> 8;
    buffer[used + 2] = value >>> 16;
    buffer[used + 3] = value >>> 24;
    this.used = used + WORD_BYTES;
  }

  private tag(field: number, type: number): void {
    this.varint(field * 8 + type);
  }

  /** Writes a varint. Most tags and lengths take one byte, and this method is small enough to be inlined. */
  private varint(value: number | bigint): void {
    if (typeof value === 'number' && value >= 0 && value < 0x80) this.byte(value);
    else this.longVarint(value);
  }

  private longVarint(value: number | bigint): void {
    this.ensureCapacity(10);
    let smallValue = typeof value === 'number' && value <= 0x7fff_ffff ? value : 0;
    if (smallValue !== value) {
      let rest = BigInt(value);
      if (rest < 0n || rest >= 1n << 64n) throw new RangeError(`${value} is not an unsigned 64-bit integer.`);
      for (; rest > 0x7fff_ffffn; rest >>= 7n) this.buffer[this.used++] = Number(rest & 0x7fn) | 0x80;
      smallValue = Number(rest);
    }
    if (smallValue < 0) throw new RangeError(`${value} is not an unsigned 64-bit integer.`);
    for (; smallValue >= 0x80; smallValue >>>= 7) this.buffer[this.used++] = (smallValue & 0x7f) | 0x80;
    this.buffer[this.used++] = smallValue;
  }

  private ensureCapacity(extraBytes: number): void {
    if (this.used + extraBytes > this.buffer.length) this.grow(extraBytes);
  }

  private grow(extraBytes: number): void {
    const grownBuffer = Buffer.allocUnsafe(Math.max(this.buffer.length * 2, this.used + extraBytes));
    this.buffer.copy(grownBuffer, 0, 0, this.used);
    this.buffer = grownBuffer;
  }
}
