/**
 * Page tokens for history queries. The position has four numbers: the Raft index and the offset + 1 that the first page
 * reflected, and the time and the offset + 1 at which the previous page ended.
 */
import { decodePageToken, encodePageToken } from '../page-token';
import { type AsOf, type ListCursor } from '../../ledger/history';

export interface HistoryPageToken {
  readonly asOf: AsOf;
  readonly place: ListCursor;
}

export function encodeHistoryPageToken({ asOf, place }: HistoryPageToken, queryKey: string): string {
  return encodePageToken([asOf.index, asOf.offset + 1, place.time, place.offset + 1], queryKey);
}

/** Decodes a page token. Throws INVALID_ARGUMENT for an invalid token and for one that belongs to another query. */
export function decodeHistoryPageToken(token: string, queryKey: string): HistoryPageToken {
  const [index = -1, asOf = -1, time = -1, offset = -1] = decodePageToken(
    token,
    4,
    queryKey,
    (value) => value <= 2 ** 53,
  );
  return { asOf: { index, offset: asOf - 1 }, place: { time, offset: offset - 1 } };
}
