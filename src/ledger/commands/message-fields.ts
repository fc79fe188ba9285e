import { isUtf8 } from 'node:buffer';
import { WireReader, WireType } from './wire';

const EMPTY: Buffer = Buffer.alloc(0);

/** A generic decoder for the fields of a protobuf message. It allocates, so use it only for infrequent commands. */
export class MessageFields {
  private readonly numbers = new Map<number, bigint>();
  private readonly values = new Map<number, Buffer[]>();

  /**
   * @param types one letter per field, starting with field 1: `b` for bytes, `n` for a number
   * @returns false if there is an unknown field or a field has the wrong type
   */
  read(bytes: Uint8Array, start: number, end: number, types: string): boolean {
    this.numbers.clear();
    this.values.clear();
    const reader = new WireReader();
    reader.reset(bytes, start, end);
    while (reader.next()) {
      const { field, type } = reader;
      const expected = types[field - 1];
      if (expected === 'b' && type === WireType.BYTES) {
        const value = Buffer.from(bytes.subarray(reader.start, reader.start + reader.length));
        const earlier = this.values.get(field);
        if (earlier) earlier.push(value);
        else this.values.set(field, [value]);
      } else if (expected === 'n' && type === WireType.VARINT) {
        this.numbers.set(field, (BigInt(reader.high) << 32n) | BigInt(reader.low));
      } else return false;
    }
    return !reader.malformed;
  }

  /** Returns the last value of a field, because in protobuf the last value wins. */
  bytes(field: number): Buffer {
    return this.values.get(field)?.at(-1) ?? EMPTY;
  }

  /** All values of a repeated field. */
  all(field: number): readonly Buffer[] {
    return this.values.get(field) ?? [];
  }

  /** Returns all values of a repeated field as strings, or undefined if any of them is not valid UTF-8. */
  allTexts(field: number): readonly string[] | undefined {
    const values = this.all(field);
    return values.every((bytes) => isUtf8(bytes)) ? values.map((bytes) => bytes.toString('utf8')) : undefined;
  }

  /**
   * Whether these fields are valid UTF-8. As in every protobuf library, an invalid string makes the message malformed.
   */
  isText(...fields: number[]): boolean {
    return fields.every((field) => isUtf8(this.bytes(field)));
  }

  text(field: number): string {
    return this.bytes(field).toString('utf8');
  }

  long(field: number): bigint {
    return this.numbers.get(field) ?? 0n;
  }

  number(field: number): number {
    return Number(this.long(field));
  }

  /** Whether these fields are safe integers. */
  areSafeIntegers(...fields: number[]): boolean {
    return fields.every((field) => Number.isSafeInteger(this.number(field)));
  }
}
