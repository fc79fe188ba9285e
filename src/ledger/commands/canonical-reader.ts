import { normaliseId, readUuidBytes, type TransferId } from './identifiers';
import { textOf } from './message-fields';
import { WireType } from './wire';

/** Maximum length of a varint. Eight bytes are enough for every safe integer. */
const MAX_VARINT_BYTES = 8;
const UPPER_CASE_A = 0x41;
const UPPER_CASE_F = 0x46;
const uuid = { kind: 'uuid', bytes: Buffer.alloc(16) } as const;
/** A cache of recent results of `text`, indexed by a hash of the text's bytes. The array's length is a power of two. */
const recentTexts = new Array<string>(256).fill('');
const MAX_RECENT_TEXT_LENGTH = 32;

/** A part of a buffer. */
export class ByteRange {
  start = 0;
  length = 0;
}

export function decodeTextRange(bytes: Uint8Array, { start, length }: ByteRange): string {
  return textOf(bytes, start, start + length);
}

/**
 * Reads an id from ASCII bytes. Returns undefined unless the id is valid and is written exactly as `formatId` would
 * write it. The result is valid until the next call.
 */
export function canonicalId(bytes: Uint8Array, range: ByteRange): TransferId | undefined {
  const { start, length } = range;
  if (!readUuidBytes(bytes, start, length, uuid.bytes)) {
    const id = normaliseId(decodeTextRange(bytes, range));
    return id?.kind === 'text' ? id : undefined;
  }
  for (let at = start; at < start + length; at++) {
    const byte = bytes[at] as number;
    if (byte >= UPPER_CASE_A && byte <= UPPER_CASE_F) return undefined;
  }
  return uuid;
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
  /** The end of the outer message. Used while a nested message is being read. */
  private outerEnd = 0;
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

  /** Like `range`, for a string that has only ASCII characters. */
  ascii(field: number, range: ByteRange): boolean {
    const { bytes, at: before } = this;
    if (!this.range(field, range)) return false;
    let bits = 0;
    for (let at = range.start, end = this.at; at < end; at++) bits |= bytes[at] as number;
    return bits < 0x80 || this.decline(before, range);
  }

  /**
   * Like `ascii`, but returns a string, or undefined if the field is absent. Recent strings are cached, because shares,
   * ledger codes and many amounts recur. Comparing bytes with a cached string is cheaper than creating a new string.
   */
  text(field: number, range = this.scratch): string | undefined {
    if (!this.ascii(field, range)) return undefined;
    const { bytes } = this;
    const { start, length } = range;
    if (length > MAX_RECENT_TEXT_LENGTH) return textOf(bytes, start, start + length);
    let slot = 0;
    for (let i = 0; i < length; i++) slot = (slot * 31 + (bytes[start + i] as number)) & (recentTexts.length - 1);
    const recentText = recentTexts[slot] as string;
    let isSame = recentText.length === length;
    for (let i = 0; isSame && i < length; i++) isSame = recentText.charCodeAt(i) === bytes[start + i];
    return isSame ? recentText : (recentTexts[slot] = textOf(bytes, start, start + length));
  }

  /** Enters a nested message. Only one level of nesting is supported. Returns false if another field is next. */
  enter(field: number): boolean {
    if (!this.range(field, this.scratch)) return false;
    this.outerEnd = this.end;
    this.end = this.at;
    this.at = this.scratch.start;
    return true;
  }

  /** Continues with the outer message. Returns false if the nested message has not been read to its end. */
  leave(): boolean {
    const { isAtEnd } = this;
    this.end = this.outerEnd;
    return isAtEnd;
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
