import { createHash } from 'node:crypto';
import { normaliseId } from '../../src/ledger/commands/identifiers';
import { EPOCH_MICROS } from './process-life';

const NOTHING = Buffer.alloc(0);
const MAX_BYTES = 120;

export interface TransferContents {
  readonly userData: bigint;
  readonly metadata: Buffer;
}

/**
 * Derives a transfer's non-monetary fields from its id, so that they are the same on every attempt. A transfer with a
 * UUID gets no metadata, so that it fits in a packed row.
 */
export function contentsOf(id: string): TransferContents {
  const digest = createHash('sha256').update(id).digest();
  const userData = digest[0]! % 3 === 0 ? 0n : digest.readBigUInt64LE(8);
  const hasMetadata = digest[1]! % 2 === 0 && normaliseId(id)?.kind !== 'uuid';
  const bytes = digest.readUInt16LE(2) % MAX_BYTES;
  return { userData, metadata: hasMetadata ? Buffer.alloc(bytes, `of ${id}; `) : NOTHING };
}

/**
 * Derives a UUID from a name. Its first word is never all zeros or all ones, because such ids are reserved. Half of them
 * are a UUIDv7 of the days before the run, which the levels of ids also find by its time.
 */
export function uuidOf(name: string): string {
  const hex = createHash('sha256').update(name).digest('hex');
  const time = EPOCH_MICROS / 1000 - Number.parseInt(hex.slice(32, 39), 16);
  const digits =
    hex[39]! < '8'
      ? `${time.toString(16).padStart(12, '0')}7${hex.slice(13, 16)}8${hex.slice(17, 32)}`
      : `a1${hex.slice(2, 32)}`;
  return digits.replace(/(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
}
