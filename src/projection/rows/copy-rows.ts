import { NUMERIC_MAX_BYTES, writeNumeric } from './numeric-wire';

/**
 * Size of one buffer. Rows are written to a list of buffers, so that the data never has to be copied to a larger
 * buffer.
 */
const BUFFER_BYTES = 256 * 1024;
/** Signature, flags and header extension length (PostgreSQL manual, COPY, "Binary Format"). */
const HEADER = Buffer.from('PGCOPY\n\xff\r\n\0\0\0\0\0\0\0\0\0', 'latin1');
const TRAILER = Buffer.from([0xff, 0xff]);
/** The Postgres epoch (2000-01-01) in microseconds since the Unix epoch. */
export const POSTGRES_EPOCH = 946_684_800_000_000;
/** The timestamp value `infinity` (src/include/datatype/timestamp.h, DT_NOEND). */
const INFINITE_TIMESTAMP = 2n ** 63n - 1n;
const TWO_TO_32 = 2 ** 32;
/** A native call copies longer texts faster than a loop does. */
const MAX_LOOP_LENGTH = 64;
const NOT_PRINTABLE_ASCII = /[^ -~]/;
const EMPTY_BUFFER = Buffer.alloc(0);

/**
 * Encodes rows in the binary format of COPY. Call {@link row}, then one method per column, in column order. Each method
 * must match the column's type, because Postgres does not convert the bytes.
 */
export class CopyRows {
  private readonly buffers: Buffer[] = [HEADER];
  /**
   * The current buffer. The buffer is allocated when the first row is written, because most tables get no rows in a
   * given change set.
   */
  protected buffer: Buffer = EMPTY_BUFFER;
  protected at = 0;
  /** The legs of a send share one object of labels. */
  private lastJson: { readonly value: object | null; readonly bytes: Buffer } | undefined;
  private remainingFields = 0;
  /** Number of rows that have been started. */
  count = 0;

  /** @param columnCount the number of columns in each row */
  constructor(protected readonly columnCount: number) {}

  row(): void {
    if (this.remainingFields !== 0) this.throwIncompleteRow();
    this.reserve(2);
    this.buffer[this.at++] = this.columnCount >>> 8;
    this.buffer[this.at++] = this.columnCount;
    this.remainingFields = this.columnCount;
    this.count++;
  }

  null(): void {
    this.nulls(1);
  }

  /** Writes NULL to each of the next `count` columns. */
  nulls(count: number): void {
    this.reserve(4 * count);
    this.remainingFields -= count;
    // NULL is encoded as a length of -1, which has all bits set.
    for (let i = 0; i < count; i++) this.writeUint32(-1);
  }

  bool(value: boolean): void {
    this.beginField(1);
    this.buffer[this.at++] = value ? 1 : 0;
  }

  int2(value: number): void {
    this.beginField(2);
    this.buffer[this.at++] = value >>> 8;
    this.buffer[this.at++] = value;
  }

  int4(value: number): void {
    this.beginField(4);
    this.writeUint32(value);
  }

  /** @param value a safe integer */
  int8(value: number): void {
    if (!Number.isSafeInteger(value)) throw new Error(`A bigint column takes safe integers; ${value} is not one.`);
    this.beginField(8);
    // Both halves are written modulo 2^32, which yields the two's complement representation.
    this.writeUint32(Math.floor(value / TWO_TO_32));
    this.writeUint32(value);
  }

  /** @param micros microseconds since the Unix epoch */
  timestamptz(micros: number): void {
    this.int8(micros - POSTGRES_EPOCH);
  }

  /** Writes the timestamp `infinity`. */
  infinity(): void {
    this.beginField(8);
    this.at = this.buffer.writeBigInt64BE(INFINITE_TIMESTAMP, this.at);
  }

  int8OrNull(value: number | undefined): void {
    if (value === undefined) this.null();
    else this.int8(value);
  }

  numericOrNull(minor: bigint | number | undefined, scale: number): void {
    if (minor === undefined) this.null();
    else this.numeric(minor, scale);
  }

  textOrNull(value: string | undefined): void {
    if (value === undefined) this.null();
    else this.text(value);
  }

  timestamptzOrNull(micros: number | undefined): void {
    if (micros === undefined) this.null();
    else this.timestamptz(micros);
  }

  /**
   * @param minor the value in units of 10^-scale
   * @param scale the number of digits after the decimal point that Postgres shows, 0 or more
   */
  numeric(minor: bigint | number, scale: number): void {
    this.reserve(4 + NUMERIC_MAX_BYTES);
    this.remainingFields--;
    const startPosition = this.at;
    const end = writeNumeric(this.buffer, startPosition + 4, minor, scale);
    this.writeUint32(end - startPosition - 4);
    this.at = end;
  }

  /** Writes text as UTF-8. The value must not contain U+0000, which Postgres rejects. */
  text(value: string): void {
    if (value.length <= MAX_LOOP_LENGTH && !NOT_PRINTABLE_ASCII.test(value)) return this.ascii(value);
    const length = Buffer.byteLength(value);
    this.beginField(length);
    this.at += this.buffer.write(value, this.at, length, 'utf8');
  }

  /** Writes an immutable object as `jsonb`, whose binary format is the version number 1 followed by the text. */
  jsonOrNull(value: object | null | undefined): void {
    if (value === undefined) return this.null();
    if (this.lastJson?.value !== value) this.lastJson = { value, bytes: Buffer.from(`\u0001${JSON.stringify(value)}`) };
    this.bytes(this.lastJson.bytes);
  }

  /** A faster alternative to {@link text} for ASCII-only values, such as result names, ledger codes and UUIDs. */
  ascii(value: string): void {
    const { length } = value;
    this.beginField(length);
    const { buffer } = this;
    let { at } = this;
    // The values are so short that a loop is faster than a native call.
    for (let i = 0; i < length; i++) buffer[at++] = value.charCodeAt(i);
    this.at = at;
  }

  bytes(value: Uint8Array): void {
    this.beginField(value.length);
    this.buffer.set(value, this.at);
    this.at += value.length;
  }

  /** Number of bytes written so far. */
  get byteLength(): number {
    return this.buffers.reduce((sum, buffer) => sum + buffer.length, this.at);
  }

  /** Returns the complete COPY data. No rows can be added afterwards. */
  finish(): readonly Buffer[] {
    if (this.remainingFields !== 0) this.throwIncompleteRow();
    this.buffers.push(this.buffer.subarray(0, this.at), TRAILER);
    this.buffer = EMPTY_BUFFER;
    this.at = 0;
    return this.buffers;
  }

  /**
   * Starts a field by writing its length.
   * @param length the length of the value, in bytes
   */
  private beginField(length: number): void {
    this.reserve(4 + length);
    this.remainingFields--;
    this.writeUint32(length);
  }

  /** Writes 32 bits, big-endian. Writing byte by byte is three times as fast as using Buffer's methods. */
  private writeUint32(value: number): void {
    const { at, buffer } = this;
    buffer[at] = value >>> 24;
    buffer[at + 1] = value >>> 16;
    buffer[at + 2] = value >>> 8;
    buffer[at + 3] = value;
    this.at = at + 4;
  }

  protected reserve(bytes: number): void {
    if (this.at + bytes <= this.buffer.length) return;
    this.buffers.push(this.buffer.subarray(0, this.at));
    this.buffer = Buffer.allocUnsafe(Math.max(BUFFER_BYTES, bytes));
    this.at = 0;
  }

  private throwIncompleteRow(): never {
    throw new Error(`Row ${this.count} of a copy lacks ${this.remainingFields} of its ${this.columnCount} fields.`);
  }
}
