/**
 * Writes Protocol Buffers into a reusable buffer without allocating objects. Follows the Protocol Buffers encoding
 * guide.
 */
const VARINT = 0;
const LENGTH_DELIMITED = 2;
const MAX_VARINT_BYTES = 10;
/**
 * Strings up to this length are copied in JavaScript. Buffer.write is faster for longer strings, but has the overhead
 * of a call into C++.
 */
const SHORT_TEXT_LENGTH = 64;
/** A decimal with up to this many digits is below 2^53, so a JavaScript number holds it exactly. */
const SAFE_DIGITS = 15;
const TWO_TO_28 = 0x1000_0000;

export class ProtobufWriter {
  private bytes: Buffer;
  private position = 0;

  constructor(initialBytes = 4096) {
    this.bytes = Buffer.allocUnsafeSlow(initialBytes);
  }

  get length(): number {
    return this.position;
  }

  /** Discards everything from `length` on. */
  rewind(length = 0): void {
    this.position = length;
  }

  /** Returns a copy of the written bytes. */
  copy(): Buffer {
    const { bytes, position } = this;
    const copy = Buffer.allocUnsafe(position);
    if (position > SHORT_TEXT_LENGTH) bytes.copy(copy, 0, 0, position);
    else for (let i = 0; i < position; i++) copy[i] = bytes[i]!;
    return copy;
  }

  /** Returns the written bytes without copying them. Use it only if the writer will not be reused. */
  view(): Buffer {
    return this.bytes.subarray(0, this.position);
  }

  /** Writes an unsigned integer field. A value of 0 is omitted, as in proto3. */
  uintField(number: number, value: number | bigint): void {
    if (value === 0 || value === 0n) return;
    this.tag(number * 8 + VARINT);
    this.integer(value);
  }

  textField(number: number, text: string): void {
    if (text.length === 0) return;
    this.tag(number * 8 + LENGTH_DELIMITED);
    this.text(text);
  }

  bytesField(number: number, value: Uint8Array): void {
    if (value.length === 0) return;
    this.tag(number * 8 + LENGTH_DELIMITED);
    this.blob(value);
  }

  /** Starts a nested message. Pass the returned value to `endMessage`, which fills in the length. */
  beginMessage(number: number): number {
    this.tag(number * 8 + LENGTH_DELIMITED);
    return this.beginLength();
  }

  /** Writes the field number and wire type that precede a value. */
  tag(tag: number): void {
    this.reserve(MAX_VARINT_BYTES);
    this.writeVarint(tag);
  }

  /** Writes an integer of up to 64 bits, which may be given as decimal text. A negative one takes ten bytes. */
  integer(value: number | bigint | string): void {
    this.reserve(MAX_VARINT_BYTES);
    const number = typeof value === 'string' && value.length > SAFE_DIGITS ? NaN : Math.trunc(Number(value));
    if (number >= 0 && number <= Number.MAX_SAFE_INTEGER) this.writeVarint(number);
    else if (number === -1) this.writeMinusOne();
    else this.writeBigVarint(BigInt.asUintN(64, BigInt(value)));
  }

  /**
   * Writes a string, preceded by its length.
   * @param text must not contain unpaired surrogates, which cannot be encoded in UTF-8
   */
  text(text: string): void {
    // A UTF-16 unit takes at most three bytes in UTF-8.
    this.reserve(MAX_VARINT_BYTES + text.length * 3);
    if (text.length <= SHORT_TEXT_LENGTH && this.tryWriteAscii(text)) return;
    this.writeVarint(Buffer.byteLength(text, 'utf8'));
    this.position += this.bytes.write(text, this.position, 'utf8');
  }

  blob(value: Uint8Array): void {
    this.reserve(MAX_VARINT_BYTES + value.length);
    this.writeVarint(value.length);
    this.bytes.set(value, this.position);
    this.position += value.length;
  }

  /** Like `beginMessage`, after the tag has been written. */
  beginLength(): number {
    this.reserve(1);
    // Reserve one byte for the length. If the length needs more bytes, `endMessage` moves the message to make room.
    return ++this.position;
  }

  endMessage(start: number): void {
    const length = this.position - start;
    if (length < 0x80) {
      this.bytes[start - 1] = length;
      return;
    }
    let lengthBytes = 1;
    for (let rest = length; rest >= 0x80; rest = Math.floor(rest / 0x80)) lengthBytes++;
    this.reserve(lengthBytes);
    this.bytes.copyWithin(start - 1 + lengthBytes, start, this.position);
    this.position = start - 1;
    this.writeVarint(length);
    this.position += length;
  }

  /** Writes a short ASCII string. Returns false and writes nothing if a character is not ASCII. */
  private tryWriteAscii(text: string): boolean {
    const { bytes } = this;
    const start = this.position;
    // SHORT_TEXT_LENGTH is below 128, so the length takes one byte.
    bytes[start] = text.length;
    for (let i = 0; i < text.length; i++) {
      const codeUnit = text.charCodeAt(i);
      if (codeUnit >= 0x80) return false;
      bytes[start + 1 + i] = codeUnit;
    }
    this.position = start + 1 + text.length;
    return true;
  }

  private writeVarint(value: number): void {
    const { bytes } = this;
    let rest = value;
    // Bit operations work on 32 bits, so the lower 28 bits of a larger number are written first.
    if (rest >= TWO_TO_28) {
      const high = Math.floor(rest / TWO_TO_28);
      const low = rest - high * TWO_TO_28;
      for (let shift = 0; shift < 28; shift += 7) bytes[this.position++] = (low >>> shift) | 0x80;
      rest = high;
    }
    for (; rest >= 0x80; rest >>>= 7) bytes[this.position++] = rest | 0x80;
    bytes[this.position++] = rest;
  }

  /** Writes -1 without using a bigint. This case is common, because many fields use -1 for "none". */
  private writeMinusOne(): void {
    for (let i = 1; i < MAX_VARINT_BYTES; i++) this.bytes[this.position++] = 0xff;
    this.bytes[this.position++] = 1;
  }

  private writeBigVarint(value: bigint): void {
    let rest = value;
    while (rest >= 0x80n) {
      this.bytes[this.position++] = Number(rest & 0x7fn) | 0x80;
      rest >>= 7n;
    }
    this.bytes[this.position++] = Number(rest);
  }

  private reserve(extraBytes: number): void {
    if (this.position + extraBytes <= this.bytes.length) return;
    const largerBuffer = Buffer.allocUnsafeSlow(Math.max(this.bytes.length * 2, this.position + extraBytes));
    this.bytes.copy(largerBuffer, 0, 0, this.position);
    this.bytes = largerBuffer;
  }
}

/**
 * Maximum buffer size that the shared writer keeps. After a larger message the writer is replaced, to free that memory.
 */
const MAX_RETAINED_BYTES = 2 * 1024 * 1024;
let sharedWriter = new ProtobufWriter();

/**
 * Returns the message that `write` writes. `write` must not call this function itself, because the writer is shared.
 */
export function encodeWith(write: (writer: ProtobufWriter) => void): Buffer {
  sharedWriter.rewind();
  write(sharedWriter);
  const bytes = sharedWriter.copy();
  if (bytes.length > MAX_RETAINED_BYTES) sharedWriter = new ProtobufWriter();
  return bytes;
}
