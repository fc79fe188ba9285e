/**
 * Writes a number as a signed 64-bit little-endian integer, for offsets and times in snapshots. An offset may be -1.
 */

export function writeInteger(bytes: Buffer, value: number, at: number): void {
  bytes.writeBigInt64LE(BigInt(value), at);
}

export function readInteger(bytes: Buffer, at: number): number {
  return Number(bytes.readBigInt64LE(at));
}
