/** Writes the fields of a small body; the counterpart of BodyReader. */
export class BodyWriter {
  private readonly parts: Buffer[] = [];

  u16(value: number): this {
    return this.writeUint(value, 2);
  }

  u32(value: number): this {
    return this.writeUint(value, 4);
  }

  /** Writes a UTF-8 string prefixed with its length in bytes (u16). Throws RangeError if it exceeds `maxBytes`. */
  text(value: string, maxBytes: number, label: string): this {
    const bytes = Buffer.from(value, 'utf8');
    if (bytes.length > maxBytes) {
      throw new RangeError(`${label} has ${bytes.length} bytes of UTF-8; at most ${maxBytes} fit on the wire.`);
    }
    this.u16(bytes.length).parts.push(bytes);
    return this;
  }

  finish(): Buffer {
    return Buffer.concat(this.parts);
  }

  private writeUint(value: number, length: number): this {
    const bytes = Buffer.allocUnsafe(length);
    bytes.writeUIntLE(value, 0, length);
    this.parts.push(bytes);
    return this;
  }
}

/** Truncates a string so that it fits into `maxBytes` of UTF-8. */
export function truncateText(text: string, maxBytes: number): string {
  let truncated = text;
  while (Buffer.byteLength(truncated) > maxBytes) truncated = truncated.slice(0, Math.floor(truncated.length * 0.9));
  return truncated;
}
