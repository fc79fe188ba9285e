/**
 * UUIDs of version 7 (RFC 9562, 5.7): 48 bits of milliseconds, then 74 random bits. A transfer without an id gets one
 * before its first attempt, so that retries have the same id.
 */
import { randomFillSync } from 'node:crypto';
import { formatUuid } from '../../ledger/commands/identifiers';

const POOL_BYTES = 4096;
const TIME_BYTES = 6;
const RANDOM_BYTES = 10;

/** A pool of random bytes, so that one system call serves hundreds of ids. */
const randomPool = Buffer.alloc(POOL_BYTES);
let usedPoolBytes = POOL_BYTES;
const bytes = new Uint8Array(16);

/**
 * Returns a new UUIDv7.
 * @param nowMs milliseconds since the Unix epoch
 */
export function uuidV7(nowMs: number = Date.now()): string {
  return formatUuid(newUuidBytes(nowMs));
}

/** Returns a new UUIDv7 whose last byte is not random. */
export function uuidV7EndingIn(lastByte: number): string {
  const uuid = newUuidBytes(Date.now());
  uuid[15] = lastByte;
  return formatUuid(uuid);
}

/** The result is overwritten by the next call. */
function newUuidBytes(nowMs: number): Uint8Array {
  if (usedPoolBytes + RANDOM_BYTES > POOL_BYTES) {
    randomFillSync(randomPool);
    usedPoolBytes = 0;
  }
  for (let i = TIME_BYTES - 1, rest = Math.trunc(nowMs); i >= 0; i--, rest = Math.floor(rest / 256)) bytes[i] = rest;
  for (let i = 0; i < RANDOM_BYTES; i++) bytes[TIME_BYTES + i] = randomPool[usedPoolBytes++]!;
  bytes[6] = 0x70 | (bytes[6]! & 0x0f);
  bytes[8] = 0x80 | (bytes[8]! & 0x3f);
  return bytes;
}
