/**
 * The stored form of a split. It lets a retry return the original result even after balances have changed.
 *
 * ```
 *  0 16 bytes of the request's digest   16 u48 offset   22 u64 time in µs   30 u8 result   31 u8 failed condition
 * 32 u16 number of legs   34 for each leg: u16 selector, u128 amount; then the encoded labels
 * ```
 */
import { u128FromBytes } from '../commands/amounts';
import { type ResultCode } from '../commands/result-codes';
import { fromBigInt128, highWord, lowWord, word } from '../codecs/words';
import { type Leg } from './split';

const NOTE_DIGEST_BYTES = 16;
const HEADER_BYTES = 34;
const LEG_BYTES = 18;
const amountWords = new Uint32Array(4);

export interface SplitNote {
  /** The request's digest, as a string with one character per byte. */
  readonly digest: string;
  readonly labels: Buffer;
  readonly offset: number;
  readonly time: number;
  /**
   * The legs. Empty if the split was refused as a whole or had nothing to move. The next two fields are used only if
   * there are no legs.
   */
  readonly legs: readonly Leg[];
  readonly result: ResultCode;
  /** Number of the condition that failed, or 0. */
  readonly condition: number;
}

export function encodeSplitNote({ digest, labels, offset, time, legs, result, condition }: SplitNote): Buffer {
  const bytes = Buffer.allocUnsafe(HEADER_BYTES + legs.length * LEG_BYTES + labels.length);
  for (let i = 0; i < NOTE_DIGEST_BYTES; i++) bytes[i] = digest.charCodeAt(i);
  writeLittleEndian(bytes, 16, lowWord(offset), 4);
  writeLittleEndian(bytes, 20, highWord(offset), 2);
  writeLittleEndian(bytes, 22, lowWord(time), 4);
  writeLittleEndian(bytes, 26, highWord(time), 4);
  bytes[30] = result;
  bytes[31] = condition;
  writeLittleEndian(bytes, 32, legs.length, 2);
  let at = HEADER_BYTES;
  for (const { selector, amount } of legs) {
    writeLittleEndian(bytes, at, selector, 2);
    fromBigInt128(amountWords, 0, amount);
    for (let i = 0; i < 4; i++) writeLittleEndian(bytes, at + 2 + 4 * i, word(amountWords, i), 4);
    at += LEG_BYTES;
  }
  if (labels.length > 0) bytes.set(labels, at);
  return bytes;
}

/** Returns a copy of an encoded note with another offset and time, or undefined if the bytes are not a note. */
export function placedSplitNote(bytes: Buffer, offset: number, time: number): Buffer | undefined {
  if (bytes.length < HEADER_BYTES || bytes.length < HEADER_BYTES + bytes.readUInt16LE(32) * LEG_BYTES) return undefined;
  const copy = Buffer.from(bytes);
  copy.writeUIntLE(offset, 16, 6);
  copy.writeBigUInt64LE(BigInt(time), 22);
  return copy;
}

/** Writes a little-endian integer. The methods of Buffer are slower, because they validate their arguments. */
function writeLittleEndian(bytes: Uint8Array, at: number, value: number, length: 2 | 4): void {
  bytes[at] = value;
  bytes[at + 1] = value >>> 8;
  if (length === 2) return;
  bytes[at + 2] = value >>> 16;
  bytes[at + 3] = value >>> 24;
}

export function decodeSplitNote(bytes: Buffer): SplitNote {
  const legs = Array.from({ length: bytes.readUInt16LE(32) }, (_, i) => {
    const at = HEADER_BYTES + i * LEG_BYTES;
    return { selector: bytes.readUInt16LE(at), amount: u128FromBytes(bytes, at + 2) };
  });
  return {
    digest: bytes.toString('latin1', 0, NOTE_DIGEST_BYTES),
    labels: bytes.subarray(HEADER_BYTES + legs.length * LEG_BYTES),
    offset: bytes.readUIntLE(16, 6),
    time: Number(bytes.readBigUInt64LE(22)),
    legs,
    result: bytes.readUInt8(30),
    condition: bytes.readUInt8(31),
  };
}
