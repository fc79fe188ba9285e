/**
 * Reads the fields of a Protocol Buffers message one at a time, without allocating objects. Follows the Protocol
 * Buffers encoding guide.
 */
import { textOf } from '../../platform/utf8-text';

const TWO_TO_32 = 0x1_0000_0000;
/**
 * If the upper 32 bits of a 64-bit integer are below this value, the integer is less than 2^53, so a JavaScript number
 * holds it exactly.
 */
const SAFE_HIGH_WORD_LIMIT = 0x20_0000;
const lastLargeInteger = { value: 0, text: '0' };

/** Thrown when the bytes are not the expected message, which means that the other side uses a different protocol. */
export class ProtobufFormatError extends Error {
  constructor(problem: string) {
    super(`The message cannot be decoded: ${problem}.`);
    this.name = 'ProtobufFormatError';
  }
}

/**
 * Reads a message field by field. Usage: `while (reader.next()) switch (reader.field) { case 1: reader.uint() …;
 * default: reader.skip(); }`. To read a nested message: `const end = reader.enter(); while (reader.next()) …;
 * reader.leave(end)`.
 */
export class ProtobufReader {
  /** Number of the current field. */
  field = 0;
  private wireType = 0;
  private position = 0;
  private end: number;
  /** The lower and upper 32 bits of the integer that `read64` has read. */
  private low = 0;
  private high = 0;

  constructor(private readonly bytes: Buffer) {
    this.end = bytes.length;
  }

  /** Whether the current message or packed list has unread bytes. */
  get hasMore(): boolean {
    return this.position < this.end;
  }

  get isLengthDelimited(): boolean {
    return this.wireType === 2;
  }

  /** Moves to the next field. Returns false at the end of the message. */
  next(): boolean {
    if (this.position >= this.end) {
      if (this.position > this.end) throw new ProtobufFormatError('a field reaches beyond the end of its message');
      return false;
    }
    const tag = this.uint();
    if (tag >= TWO_TO_32) throw new ProtobufFormatError('a field number is out of range');
    this.field = tag >>> 3;
    this.wireType = tag & 7;
    return true;
  }

  /** Reads an unsigned integer. The result is exact up to 2^53. */
  uint(): number {
    let value = this.byte();
    if (value < 0x80) return value;
    value &= 0x7f;
    let factor = 0x80;
    for (let count = 1; count < 10; count++) {
      const byte = this.byte();
      value += (byte & 0x7f) * factor;
      if (byte < 0x80) return value;
      factor *= 0x80;
    }
    throw new ProtobufFormatError('a number has more than ten bytes');
  }

  /** Reads a signed 64-bit integer that is not zigzag-encoded. The result is exact within ±2^53. */
  int(): number {
    this.read64();
    return this.high * TWO_TO_32 + (this.low >>> 0);
  }

  /** Reads the lower 32 bits of an integer, as a signed number. */
  int32(): number {
    this.read64();
    return this.low;
  }

  /** Reads a 64-bit integer as decimal text, which is always exact. */
  int64Text(isSigned: boolean): string {
    this.read64();
    const high = isSigned ? this.high : this.high >>> 0;
    const low = this.low >>> 0;
    if (high === 0) return String(low);
    if (Math.abs(high) >= SAFE_HIGH_WORD_LIMIT) return String((BigInt(high) << 32n) + BigInt(low));
    // The last conversion is cached, because converting a large number is slow and the items of a batch often have the
    // same timestamp.
    const value = high * TWO_TO_32 + low;
    if (value !== lastLargeInteger.value) {
      lastLargeInteger.value = value;
      lastLargeInteger.text = String(value);
    }
    return lastLargeInteger.text;
  }

  bool(): boolean {
    return this.uint() !== 0;
  }

  text(): string {
    const start = this.readLengthDelimited();
    return textOf(this.bytes, start, this.position);
  }

  /** Reads a bytes field as a view into the message, without copying. */
  blob(): Buffer {
    const start = this.readLengthDelimited();
    return this.bytes.subarray(start, this.position);
  }

  /**
   * Fast path for the most common result: if the field is the string `ok`, consumes it and returns true. Otherwise
   * consumes nothing.
   */
  isOk(): boolean {
    const { bytes, position } = this;
    if (bytes[position] !== 2 || bytes[position + 1] !== 0x6f || bytes[position + 2] !== 0x6b) return false;
    this.position = position + 3;
    return true;
  }

  /** Reads a nested message with `decode`. */
  message<T>(decode: (reader: ProtobufReader) => T): T {
    const outerEnd = this.enter();
    const message = decode(this);
    this.leave(outerEnd);
    return message;
  }

  /** Enters a nested message. Pass the returned value to `leave`. */
  enter(): number {
    const start = this.readLengthDelimited();
    const outerEnd = this.end;
    this.end = this.position;
    this.position = start;
    return outerEnd;
  }

  leave(outerEnd: number): void {
    this.position = this.end;
    this.end = outerEnd;
  }

  /** Skips an unknown field. */
  skip(): void {
    if (this.wireType === 0) this.uint();
    else if (this.wireType === 1) this.position += 8;
    else if (this.wireType === 2) this.readLengthDelimited();
    else if (this.wireType === 5) this.position += 4;
    else throw new ProtobufFormatError(`field ${this.field} has wire type ${this.wireType}`);
  }

  private read64(): void {
    let low = 0;
    let high = 0;
    for (let shift = 0; shift < 70; shift += 7) {
      const byte = this.byte();
      const bits = byte & 0x7f;
      if (shift < 28) low |= bits << shift;
      else if (shift === 28) {
        low |= bits << 28;
        high |= bits >>> 4;
      } else high |= bits << (shift - 32);
      if (byte >= 0x80) continue;
      this.low = low;
      this.high = high;
      return;
    }
    throw new ProtobufFormatError('a number has more than ten bytes');
  }

  private readLengthDelimited(): number {
    const length = this.uint();
    const start = this.position;
    if (length > this.end - start) throw new ProtobufFormatError(`field ${this.field} is cut off`);
    this.position = start + length;
    return start;
  }

  private byte(): number {
    if (this.position >= this.end) throw new ProtobufFormatError('it ends inside a number');
    return this.bytes[this.position++]!;
  }
}
