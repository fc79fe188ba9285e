/**
 * Writes Protocol Buffers into a reusable buffer without allocating objects. It is used for SubmitBatchRequest, which
 * is on the hot path of every transfer. Follows the Protocol Buffers encoding guide.
 */
const VARINT = 0;
const LENGTH_DELIMITED = 2;
const MAX_VARINT_BYTES = 10;
/**
 * Strings up to this length are copied in JavaScript. Buffer.write is faster for longer strings, but has the overhead
 * of a call into C++.
 */
const SHORT_TEXT = 64;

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
    return Buffer.from(this.bytes.subarray(0, this.position));
  }

  /** Returns the written bytes without copying them. Use it only if the writer will not be reused. */
  view(): Buffer {
    return this.bytes.subarray(0, this.position);
  }

  /** Writes an unsigned integer field. A value of 0 is omitted, as in proto3. */
  uintField(number: number, value: number | bigint): void {
    if (value === 0 || value === 0n) return;
    this.reserve(2 * MAX_VARINT_BYTES);
    this.varint(number * 8 + VARINT);
    if (typeof value === 'bigint' && value > Number.MAX_SAFE_INTEGER) this.bigVarint(value);
    else this.varint(Number(value));
  }

  /** @param text must not contain unpaired surrogates, which cannot be encoded in UTF-8 */
  textField(number: number, text: string): void {
    if (text.length === 0) return;
    // A UTF-16 unit takes at most three bytes in UTF-8.
    this.reserve(2 * MAX_VARINT_BYTES + text.length * 3);
    this.varint(number * 8 + LENGTH_DELIMITED);
    if (text.length <= SHORT_TEXT && this.asciiText(text)) return;
    this.varint(Buffer.byteLength(text, 'utf8'));
    this.position += this.bytes.write(text, this.position, 'utf8');
  }

  bytesField(number: number, value: Uint8Array): void {
    if (value.length === 0) return;
    this.reserve(2 * MAX_VARINT_BYTES + value.length);
    this.varint(number * 8 + LENGTH_DELIMITED);
    this.varint(value.length);
    this.bytes.set(value, this.position);
    this.position += value.length;
  }

  /** Starts a nested message. Pass the returned value to `endMessage`, which fills in the length. */
  beginMessage(number: number): number {
    this.reserve(2 * MAX_VARINT_BYTES);
    this.varint(number * 8 + LENGTH_DELIMITED);
    // Reserve one byte for the length. In the rare case that it needs more, `endMessage` moves the message.
    return ++this.position;
  }

  endMessage(start: number): void {
    const length = this.position - start;
    let lengthBytes = 1;
    for (let rest = length; rest >= 0x80; rest = Math.floor(rest / 0x80)) lengthBytes++;
    if (lengthBytes > 1) {
      this.reserve(lengthBytes);
      this.bytes.copyWithin(start - 1 + lengthBytes, start, this.position);
    }
    this.position = start - 1;
    this.varint(length);
    this.position += length;
  }

  /** Returns false and writes nothing if a character is not ASCII. */
  private asciiText(text: string): boolean {
    const { bytes } = this;
    const start = this.position;
    // SHORT_TEXT is below 128, so the length takes one byte.
    bytes[start] = text.length;
    for (let i = 0; i < text.length; i++) {
      const unit = text.charCodeAt(i);
      if (unit >= 0x80) return false;
      bytes[start + 1 + i] = unit;
    }
    this.position = start + 1 + text.length;
    return true;
  }

  private varint(value: number): void {
    let rest = value;
    while (rest >= 0x80) {
      this.bytes[this.position++] = (rest % 0x80) | 0x80;
      rest = Math.floor(rest / 0x80);
    }
    this.bytes[this.position++] = rest;
  }

  private bigVarint(value: bigint): void {
    let rest = value;
    while (rest >= 0x80n) {
      this.bytes[this.position++] = Number(rest & 0x7fn) | 0x80;
      rest >>= 7n;
    }
    this.bytes[this.position++] = Number(rest);
  }

  private reserve(extraBytes: number): void {
    if (this.position + extraBytes <= this.bytes.length) return;
    const larger = Buffer.allocUnsafeSlow(Math.max(this.bytes.length * 2, this.position + extraBytes));
    this.bytes.copy(larger, 0, 0, this.position);
    this.bytes = larger;
  }
}
