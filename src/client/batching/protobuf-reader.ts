/**
 * Reads the fields of a Protocol Buffers message one at a time, without allocating objects. Follows the Protocol
 * Buffers encoding guide.
 */
const TWO_32 = 0x1_0000_0000;

/** Thrown when the bytes are not the expected message, which means that the server uses a different protocol. */
export class ProtobufFormatError extends Error {
  constructor(problem: string) {
    super(`The server's answer cannot be decoded: ${problem}.`);
    this.name = 'ProtobufFormatError';
  }
}

/**
 * Usage: `while (reader.next()) switch (reader.field) { case 1: reader.uint() …; default: reader.skip(); }`.
 * To read a nested message: `const end = reader.enter(); while (reader.next()) …; reader.leave(end)`.
 */
export class ProtobufReader {
  /** Number of the current field. */
  field = 0;
  private wireType = 0;
  private position = 0;
  private end: number;

  constructor(private readonly bytes: Buffer) {
    this.end = bytes.length;
  }

  /** Moves to the next field. Returns false at the end of the message. */
  next(): boolean {
    if (this.position >= this.end) {
      if (this.position > this.end) throw new ProtobufFormatError('a field reaches beyond the end of its message');
      return false;
    }
    const tag = this.uint();
    this.field = Math.floor(tag / 8);
    this.wireType = tag % 8;
    return true;
  }

  /** Reads an unsigned integer, which is exact up to 2^53. */
  uint(): number {
    let value = 0;
    let factor = 1;
    for (let count = 0; count < 10; count++) {
      const byte = this.byte();
      value += (byte & 0x7f) * factor;
      if (byte < 0x80) return value;
      factor *= 0x80;
    }
    throw new ProtobufFormatError('a number has more than ten bytes');
  }

  /** Reads a signed 64-bit integer without zigzag encoding, which is exact within ±2^53. */
  int(): number {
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
      if (byte < 0x80) return (high | 0) * TWO_32 + (low >>> 0);
    }
    throw new ProtobufFormatError('a number has more than ten bytes');
  }

  bool(): boolean {
    return this.uint() !== 0;
  }

  /** Reads a string that is known to be ASCII, such as a result name, an amount or a consistency token. */
  ascii(): string {
    const start = this.lengthDelimited();
    return this.bytes.toString('latin1', start, this.position);
  }

  text(): string {
    const start = this.lengthDelimited();
    return this.bytes.toString('utf8', start, this.position);
  }

  /** Reads a bytes field as a view into the message, without copying. */
  blob(): Buffer {
    const start = this.lengthDelimited();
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

  /** Enters a nested message. Pass the returned value to `leave`. */
  enter(): number {
    const start = this.lengthDelimited();
    const outer = this.end;
    this.end = this.position;
    this.position = start;
    return outer;
  }

  leave(outer: number): void {
    this.position = this.end;
    this.end = outer;
  }

  /** Skips an unknown field. */
  skip(): void {
    if (this.wireType === 0) this.uint();
    else if (this.wireType === 1) this.position += 8;
    else if (this.wireType === 2) this.lengthDelimited();
    else if (this.wireType === 5) this.position += 4;
    else throw new ProtobufFormatError(`field ${this.field} has wire type ${this.wireType}`);
  }

  private lengthDelimited(): number {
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
