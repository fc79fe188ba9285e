import { WireFormatError } from './wire-format-error';

/**
 * A decoder that rejects invalid UTF-8, because replacement characters would silently turn a corrupt name into a
 * different name.
 */
const strictUtf8 = new TextDecoder('utf-8', { fatal: true });

/** Reads the fields of a body. Throws WireFormatError if the body ends too early. Integers are little-endian. */
export class BodyReader {
  constructor(
    readonly bytes: Buffer,
    public at = 0,
  ) {}

  get remaining(): number {
    return this.bytes.length - this.at;
  }

  u16(label: string): number {
    return this.bytes.readUInt16LE(this.advance(2, label));
  }

  u32(label: string): number {
    return this.bytes.readUInt32LE(this.advance(4, label));
  }

  /** A view of the next `length` bytes. */
  view(length: number, label: string): Buffer {
    const at = this.advance(length, label);
    return this.bytes.subarray(at, at + length);
  }

  /** Reads a UTF-8 string that is prefixed with its length in bytes (u16). */
  text(maxBytes: number, label: string): string {
    const length = this.u16(label);
    if (length > maxBytes) {
      throw new WireFormatError('too_long', `${label} has ${length} bytes, more than the limit of ${maxBytes}`);
    }
    const bytes = this.view(length, label);
    try {
      return strictUtf8.decode(bytes);
    } catch {
      throw new WireFormatError('malformed', `${label} is not valid UTF-8`);
    }
  }

  /** Throws if bytes are left over, since the two sides then disagree about the format. */
  end(label: string): void {
    if (this.remaining !== 0) throw new WireFormatError('malformed', `${this.remaining} bytes too many in ${label}`);
  }

  private advance(length: number, label: string): number {
    const at = this.at;
    if (length > this.bytes.length - at) {
      throw new WireFormatError(
        'truncated',
        `${label} ends ${length - (this.bytes.length - at)} bytes beyond its frame`,
      );
    }
    this.at = at + length;
    return at;
  }
}
