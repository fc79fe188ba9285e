import { WireType } from '../commands/wire';

/** Maximum length of a varint. Eight bytes are enough for every safe integer. */
const MAX_VARINT_BYTES = 8;

/** A part of a buffer. */
export interface ByteRange {
  readonly start: number;
  readonly length: number;
}

export const NO_RANGE: ByteRange = { start: 0, length: 0 };

/**
 * Reads a protobuf message only if it is encoded exactly as `WireWriter` would encode it: with the fields in the order
 * in which the caller asks for them, without default values, and with the shortest varints. A field in any other form
 * is reported as absent and is not consumed, so the message is canonical if `at` reaches its end.
 */
export class CanonicalReader {
  constructor(
    private readonly bytes: Uint8Array,
    public at: number,
    private readonly end: number,
  ) {}

  get isAtEnd(): boolean {
    return this.at === this.end;
  }

  /**
   * Reads a number field. Returns 0 if another field is next, or if the value is not a safe integer of at most `max`.
   */
  number(field: number, max = Number.MAX_SAFE_INTEGER): number {
    const before = this.at;
    const value = this.varint() === field * 8 + WireType.VARINT ? this.varint() : 0;
    if (value > 0 && value <= max) return value;
    this.at = before;
    return 0;
  }

  /** Reads a bytes field and returns its position, or NO_RANGE if another field is next. */
  range(field: number): ByteRange {
    const before = this.at;
    const length = this.varint() === field * 8 + WireType.BYTES ? this.varint() : 0;
    const start = this.at;
    const isPresent = length > 0 && length <= this.end - start;
    this.at = isPresent ? start + length : before;
    return isPresent ? { start, length } : NO_RANGE;
  }

  /** Like `range`, for a string that has only ASCII characters. */
  ascii(field: number): ByteRange {
    const { bytes, at: before } = this;
    const range = this.range(field);
    let bits = 0;
    for (let at = range.start, end = at + range.length; at < end; at++) bits |= bytes[at] as number;
    if (bits < 0x80) return range;
    this.at = before;
    return NO_RANGE;
  }

  /** Returns a reader for a nested message, or undefined if another field is next. */
  message(field: number): CanonicalReader | undefined {
    const { start, length } = this.range(field);
    return length === 0 ? undefined : new CanonicalReader(this.bytes, start, start + length);
  }

  /** Reads a varint. Returns 0 if it is truncated, too long, or padded with a zero byte. */
  private varint(): number {
    if (this.at >= this.end) return 0;
    const first = this.bytes[this.at++] as number;
    return first < 0x80 ? first : this.longVarint(first & 0x7f);
  }

  private longVarint(lowBits: number): number {
    let value = lowBits;
    for (let i = 1, factor = 0x80; i < MAX_VARINT_BYTES && this.at < this.end; i++, factor *= 0x80) {
      const byte = this.bytes[this.at++] as number;
      value += (byte & 0x7f) * factor;
      if (byte < 0x80) return byte === 0 ? 0 : value;
    }
    return 0;
  }
}
