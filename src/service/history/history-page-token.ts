/**
 * Page tokens for history queries. The position in a token has four numbers. The first two identify the state that the
 * first page reflected: its Raft index and its offset + 1. The last two say where the previous page ended: a time and
 * an offset + 1. If the list also has refusals from other partitions, the time, partition and offset of the last one
 * follow.
 */
import { decodePageToken, encodePageToken, hasNumbers, withClusterTag, withoutClusterTag } from '../page-token';
import { type AsOf, type ListCursor } from '../../partitions/history';
import { type Ledger } from '../../partitions/ledger';

const NUMBERS = 4;
const NUMBERS_WITH_REFUSAL = 7;

export interface HistoryPageToken {
  readonly asOf: AsOf;
  readonly place: ListCursor;
}

export function encodeHistoryPageToken(ledger: Ledger, { asOf, place }: HistoryPageToken, queryKey: string): string {
  const { refusal } = place;
  const refusalNumbers = refusal ? [refusal.time, refusal.partition, refusal.offset] : [];
  const position = [asOf.index, asOf.offset + 1, place.time, place.offset + 1, ...refusalNumbers];
  return withClusterTag(ledger, encodePageToken(position, queryKey));
}

/** Decodes a page token. Throws INVALID_ARGUMENT if the token is invalid or belongs to another query or cluster. */
export function decodeHistoryPageToken(ledger: Ledger, taggedToken: string, queryKey: string): HistoryPageToken {
  const token = withoutClusterTag(ledger, taggedToken);
  const count = hasNumbers(token, NUMBERS_WITH_REFUSAL) ? NUMBERS_WITH_REFUSAL : NUMBERS;
  const numbers = decodePageToken(token, count, queryKey, (value) => value <= 2 ** 53);
  const [index = -1, asOf = -1, time = -1, offset = -1, refusalTime, partition = 0, refusalOffset = 0] = numbers;
  const refusal = refusalTime !== undefined && { refusal: { time: refusalTime, partition, offset: refusalOffset } };
  return { asOf: { index, offset: asOf - 1 }, place: { time, offset: offset - 1, ...refusal } };
}
