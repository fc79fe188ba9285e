import { isUtf8Range, textOf } from './message-fields';
import { WireType } from './wire';

/** Maximum length of a varint. Eight bytes are enough for every safe integer. */
const MAX_VARINT_BYTES = 8;

/** A part of a buffer. */
export class ByteRange {
  start = 0;
  length = 0;
}

/**
 * Reads a protobuf message only if it is encoded exactly as `WireWriter` would encode it. The fields must be in the
 * order in which the caller reads them, default values must be omitted, and varints must be as short as possible. A
 * field in any other form is reported as absent and is not consumed. So the message is canonical if `at` reaches the
 * end of the message.
 */
export class CanonicalReader {
  bytes: Uint8Array = new Uint8Array(0);
  at = 0;
  private end = 0;
  private readonly scratch = new ByteRange();

  reset(bytes: Uint8Array, start: number, end: number): void {
    this.bytes = bytes;
    this.at = start;
    this.end = end;
  }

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

  /**
   * Reads the position of a bytes field into `range`. If another field is next, returns false and empties the range.
   */
  range(field: number, range: ByteRange): boolean {
    const before = this.at;
    const length = this.varint() === field * 8 + WireType.BYTES ? this.varint() : 0;
    if (length === 0 || length > this.end - this.at) return this.decline(before, range);
    range.start = this.at;
    range.length = length;
    this.at += length;
    return true;
  }

  /** Reads a string field. Returns undefined if another field is next, or if the string is not valid UTF-8. */
  text(field: number): string | undefined {
    const { bytes, scratch, at: before } = this;
    if (!this.range(field, scratch)) return undefined;
    if (isUtf8Range(bytes, scratch.start, this.at)) return textOf(bytes, scratch.start, this.at);
    this.at = before;
    return undefined;
  }

  private decline(fieldStart: number, range: ByteRange): false {
    this.at = fieldStart;
    range.start = range.length = 0;
    return false;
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
