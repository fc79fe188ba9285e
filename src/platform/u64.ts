/**
 * Unsigned 64-bit little-endian integers as JavaScript numbers. Indexes, terms, offsets, byte counts and microseconds
 * stay below 2^53 for centuries. A larger number means a corrupt file, so it is rejected and not rounded.
 */

const TWO_TO_32 = 0x1_0000_0000;

/** The high word of the largest safe integer. */
const MAX_SAFE_HIGH_WORD = 0x1f_ffff;

/**
 * Reads an unsigned 64-bit integer. Returns -1 if it is not a safe integer, so that the caller can report which field
 * is invalid.
 */
export function readU64(buf: Buffer, at: number): number {
  const high = buf.readUInt32LE(at + 4);
  return high > MAX_SAFE_HIGH_WORD ? -1 : high * TWO_TO_32 + buf.readUInt32LE(at);
}

export function writeU64(buf: Buffer, value: number, at: number): void {
  if (!Number.isSafeInteger(value) || value < 0) {
    throw new RangeError(`${value} cannot be stored as an unsigned integer: expected a safe integer of at least 0.`);
  }
  buf.writeUInt32LE(value % TWO_TO_32, at);
  buf.writeUInt32LE(Math.floor(value / TWO_TO_32), at + 4);
}
