/** Writes the fields of a small body; the counterpart of WireReader. */
export class WireWriter {
  private bytes: Buffer;
  private at = 0;

  constructor(capacity = 128) {
    this.bytes = Buffer.allocUnsafe(capacity);
  }

  u16(value: number): this {
    const at = this.reserve(2);
    this.bytes.writeUInt16LE(value, at);
    return this;
  }

  u32(value: number): this {
    const at = this.reserve(4);
    this.bytes.writeUInt32LE(value, at);
    return this;
  }

  /**
   * Writes a UTF-8 string prefixed with its length in bytes (u16). Throws RangeError if it is longer than `maxBytes`.
   */
  text(value: string, maxBytes: number, label: string): this {
    const length = Buffer.byteLength(value);
    if (length > maxBytes) {
      throw new RangeError(`${label} has ${length} bytes of UTF-8; at most ${maxBytes} fit on the wire.`);
    }
    this.u16(length);
    const at = this.reserve(length);
    this.bytes.write(value, at, length, 'utf8');
    return this;
  }

  /** Returns a view of the written bytes. Don't use the writer afterwards. */
  finish(): Buffer {
    return this.bytes.subarray(0, this.at);
  }

  /**
   * Makes space for `length` more bytes, and returns their position. It may replace `bytes` with a larger buffer, so
   * call it before each write.
   */
  private reserve(length: number): number {
    const at = this.at;
    if (at + length > this.bytes.length) {
      const grown = Buffer.allocUnsafe(Math.max(this.bytes.length * 2, at + length));
      this.bytes.copy(grown, 0, 0, at);
      this.bytes = grown;
    }
    this.at = at + length;
    return at;
  }
}

/** Truncates a string so that it fits into `maxBytes` of UTF-8. */
export function truncateText(text: string, maxBytes: number): string {
  let cut = text;
  while (Buffer.byteLength(cut) > maxBytes) cut = cut.slice(0, Math.floor(cut.length * 0.9));
  return cut;
}
