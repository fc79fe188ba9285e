/**
 * Writes a number as a signed 64-bit little-endian integer, for offsets and times in snapshots. An offset may be -1.
 */
import { layoutField } from '../../platform/fixed-layout';

export function writeInteger(bytes: Buffer, value: number, at: number): void {
  bytes.writeBigInt64LE(BigInt(value), at);
}

export function readInteger(bytes: Buffer, at: number): number {
  return Number(bytes.readBigInt64LE(at));
}

export const i64 = layoutField(readInteger, writeInteger);
