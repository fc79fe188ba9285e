/**
 * Page tokens for history queries. A token holds the log position that the first page reflected, the point where the
 * previous page ended, and a digest of the query, so that it cannot be used with another query. It is not secret.
 *
 * Layout (41 bytes, big-endian, base64url): u8 version; u64 Raft index and u64 offset + 1 of the first page; u64 time
 * and u64 offset + 1 where the previous page ended; 8 bytes of SHA-256.
 */
import { createHash } from 'node:crypto';
import { type AsOf, type ListCursor } from '../../ledger/history';
import { invalid } from '../errors';

const VERSION = 2;
const BYTES = 41;
const DIGEST_AT = 33;

export interface HistoryPageToken {
  readonly asOf: AsOf;
  readonly place: ListCursor;
}

export function encodeHistoryPageToken({ asOf, place }: HistoryPageToken, queryKey: string): string {
  const bytes = Buffer.alloc(BYTES);
  bytes.writeUInt8(VERSION, 0);
  [asOf.index, asOf.offset + 1, place.time, place.offset + 1].forEach((value, i) =>
    bytes.writeBigUInt64BE(BigInt(value), 1 + 8 * i),
  );
  digestOf(queryKey).copy(bytes, DIGEST_AT);
  return bytes.toString('base64url');
}

/** Throws INVALID_ARGUMENT for an invalid token and for one that belongs to another query. */
export function decodeHistoryPageToken(token: string, queryKey: string): HistoryPageToken {
  const bytes = token.length === Math.ceil((BYTES * 4) / 3) ? Buffer.from(token, 'base64url') : Buffer.alloc(0);
  if (bytes.length !== BYTES || bytes[0] !== VERSION)
    throw invalidToken('The page token is invalid. Use one from an earlier response.');
  if (!bytes.subarray(DIGEST_AT).equals(digestOf(queryKey))) {
    throw invalidToken('The page token belongs to a list with other filters; ask for its first page.');
  }
  const [index = -1, asOf = -1, time = -1, offset = -1] = [0, 1, 2, 3].map((i) =>
    Number(bytes.readBigUInt64BE(1 + 8 * i)),
  );
  if (![index, asOf, time, offset].every((value) => Number.isSafeInteger(value) || value === 2 ** 53)) {
    throw invalidToken('The page token is invalid. Use one from an earlier response.');
  }
  return { asOf: { index, offset: asOf - 1 }, place: { time, offset: offset - 1 } };
}

function invalidToken(message: string): Error {
  return invalid('page_token', 'PAGE_TOKEN_INVALID', message);
}

function digestOf(queryKey: string): Buffer {
  return createHash('sha256').update(queryKey).digest().subarray(0, 8);
}
