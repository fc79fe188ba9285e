/**
 * Page tokens for history queries. The position in a token has four numbers. The first two identify the state that the
 * first page reflected: its Raft index and its offset + 1. The last two say where the previous page ended: a time and
 * an offset + 1.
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

/** Decodes a page token. Throws INVALID_ARGUMENT if the token is invalid or belongs to another query. */
export function decodeHistoryPageToken(token: string, queryKey: string): HistoryPageToken {
  const [index = -1, asOf = -1, time = -1, offset = -1] = decodePageToken(
    token,
    4,
    queryKey,
    (value) => value <= 2 ** 53,
  );
  return { asOf: { index, offset: asOf - 1 }, place: { time, offset: offset - 1 } };
}
