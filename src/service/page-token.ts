/**
 * Page tokens of lists. A token holds a position and a digest of the filters. The digest prevents the token from being
 * used with different filters, because the list would then skip items. Tokens are not secret.
 *
 * Layout (big-endian, base64url): u8 version, a u64 for each number of the position, and 8 bytes of SHA-256. The tag of
 * the cluster follows.
 */
import { hash } from 'node:crypto';
import { type Limits, DEFAULT_PAGE_ITEMS } from '../group/limits';
import { type Ledger } from '../partitions/ledger';
import { CursorTags } from './cluster-tag';
import { type ApiError, invalid } from './errors';

const VERSION = 2;
const DIGEST_BYTES = 8;

export function encodePageToken(position: readonly number[], filters: string): string {
  const bytes = Buffer.allocUnsafe(sizeOf(position.length));
  bytes[0] = VERSION;
  position.forEach((value, i) => bytes.writeBigUInt64BE(BigInt(value), 1 + 8 * i));
  bytes.write(digestOf(filters), bytes.length - DIGEST_BYTES, 'hex');
  return bytes.toString('base64url');
}

/**
 * Decodes a page token, and returns the `count` numbers that make up its position. Each number must satisfy `isValid`.
 */
export function decodePageToken(
  token: string,
  count: number,
  filters: string,
  isValid: (value: number, index: number) => boolean,
): number[] {
  const bytes = hasNumbers(token, count) ? Buffer.from(token, 'base64url') : Buffer.alloc(0);
  const hasExpectedLayout = bytes.length === sizeOf(count) && bytes[0] === VERSION;
  const position = hasExpectedLayout
    ? Array.from({ length: count }, (_, i) => Number(bytes.readBigUInt64BE(1 + 8 * i)))
    : [];
  if (!hasExpectedLayout || !position.every(isValid)) throw tokenError('is invalid. Use one from an earlier response.');
  if (bytes.subarray(-DIGEST_BYTES).toString('hex') === digestOf(filters)) return position;
  throw tokenError('belongs to a list with other filters; ask for its first page.');
}

export function withClusterTag(ledger: Ledger, token: string): string {
  return new CursorTags(ledger.partition(0)).add(token);
}

/** Returns the token for `decodePageToken`. Throws if another cluster gave it, whose positions mean other items. */
export function withoutClusterTag(ledger: Ledger, token: string): string {
  const bare = token === '' ? token : new CursorTags(ledger.partition(0)).remove(token);
  if (bare !== undefined) return bare;
  throw tokenError('is from another cluster, or from before a restore or a repartition; ask for the first page.');
}

/** Whether the token is as long as one whose position has `count` numbers. */
export function hasNumbers(token: string, count: number): boolean {
  return token.length === Math.ceil((sizeOf(count) * 4) / 3);
}

function sizeOf(count: number): number {
  return 1 + 8 * count + DIGEST_BYTES;
}

/** Returns the page size to use for a request. A `size` of 0 selects the default. */
export function checkedPageSize(size: number, { pageItems }: Limits): number {
  if (size <= pageItems) return size === 0 ? Math.min(DEFAULT_PAGE_ITEMS, pageItems) : size;
  throw invalid('page_size', 'PAGE_TOO_LARGE', `A page has at most ${pageItems} items, not ${size}.`);
}

function tokenError(problem: string): ApiError {
  return invalid('page_token', 'PAGE_TOKEN_INVALID', `The page token ${problem}`);
}

function digestOf(filters: string): string {
  return hash('sha256', filters).slice(0, 2 * DIGEST_BYTES);
}
