/**
 * Derives the encoder and the decoder of a little-endian binary record from one list of its fields and their positions.
 * Bytes that belong to no field are zero. This mechanism is meant for headers and snapshots. It is too slow to use once
 * per transfer.
 */
import { readU64, writeU64 } from './u64';

type Read<T> = (bytes: Buffer, at: number) => T;
type Write<T> = (bytes: Buffer, value: T, at: number) => void;

export interface LayoutField<T> {
  /** Position in the record, in bytes. */
  readonly at: number;
  readonly read: Read<T>;
  readonly write: Write<T>;
}

export class FixedLayout<T> {
  private readonly entries: readonly (readonly [keyof T, LayoutField<unknown>])[];

  constructor(
    readonly size: number,
    fields: { readonly [Key in keyof T]: LayoutField<T[Key]> },
  ) {
    this.entries = Object.entries(fields) as [keyof T, LayoutField<unknown>][];
  }

  /** @param tail bytes of variable length that follow the record */
  encode(value: T, tail?: Uint8Array): Buffer {
    const bytes = Buffer.alloc(this.size + (tail?.length ?? 0));
    this.write(bytes, value, 0);
    if (tail) bytes.set(tail, this.size);
    return bytes;
  }

  write(bytes: Buffer, value: T, start: number): void {
    for (const [key, { at, write }] of this.entries) write(bytes, value[key], start + at);
  }

  /**
   * Decodes a record. The caller must have checked that `bytes` is long enough. The result shares no memory with
   * `bytes`.
   */
  decode(bytes: Buffer, start = 0): T {
    const value = {} as Record<keyof T, unknown>;
    for (const [key, { at, read }] of this.entries) value[key] = read(bytes, start + at);
    return value as T;
  }
}

export function layoutField<T>(read: Read<T>, write: Write<T>): (at: number) => LayoutField<T> {
  return (at) => ({ at, read, write });
}

function numberField(type: 'UInt8' | 'UInt16LE' | 'UInt32LE' | 'DoubleLE'): (at: number) => LayoutField<number> {
  const [read, write] = [`read${type}`, `write${type}`] as const;
  return layoutField(
    (bytes, at) => bytes[read](at),
    (bytes, value, at) => bytes[write](value, at),
  );
}

export const u8 = numberField('UInt8');
export const u16 = numberField('UInt16LE');
export const u32 = numberField('UInt32LE');
export const f64 = numberField('DoubleLE');
/** Decodes to -1 if the stored number is not a safe integer. */
export const u64 = layoutField(readU64, writeU64);

export function fixedBytes(at: number, length: number): LayoutField<Buffer> {
  const read: Read<Buffer> = (bytes, start) => Buffer.from(bytes.subarray(start, start + length));
  return { at, read, write: (bytes, value, start) => value.copy(bytes, start, 0, length) };
}

/** An id of a fixed number of ASCII characters. The empty string is stored as zeros. */
export function fixedText(at: number, length: number): LayoutField<string> {
  const read: Read<string> = (bytes, start) => bytes.toString('latin1', start, start + length).replace(/^\0+$/, '');
  return { at, read, write: (bytes, value, start) => bytes.write(value, start, length, 'latin1') };
}
