/**
 * Page tokens for the list of an account tree. The position begins with the running balance, in three numbers. Five
 * numbers follow for each partition: its number, the Raft index and the offset + 1 that the first page reflected, and
 * the time and the offset + 2 at which its rows have ended so far. That last number is 0 before its first row.
 */
import { type AsOf, type ListCursor } from '../../partitions/history';
import { type Ledger } from '../../partitions/ledger';
import { decodePageToken, encodePageToken, hasNumbers, withClusterTag, withoutClusterTag } from '../page-token';

/** Three times this many bits hold the signed sum of a thousand 128-bit balances. */
const BITS = 48;
const BALANCE_SHIFTS = [2 * BITS, BITS, 0].map(BigInt);
const NUMBERS_PER_PARTITION = 5;

export interface PartitionCursor {
  readonly partition: number;
  readonly asOf: AsOf;
  readonly place: ListCursor | undefined;
}

export interface TreePageToken {
  /** The posted balance at the end of the previous page in minor units, or 0 if the list has no balances. */
  readonly balance: bigint;
  readonly cursors: readonly PartitionCursor[];
}

export function encodeTreePageToken(ledger: Ledger, { balance, cursors }: TreePageToken, queryKey: string): string {
  const position = [
    ...BALANCE_SHIFTS.map((shift) => Number(BigInt.asUintN(BITS, balance >> shift))),
    ...cursors.flatMap(({ partition, asOf, place }) => [
      partition,
      asOf.index,
      asOf.offset + 1,
      place?.time ?? 0,
      place ? place.offset + 2 : 0,
    ]),
  ];
  return withClusterTag(ledger, encodePageToken(position, queryKey));
}

/** Throws INVALID_ARGUMENT if the token is invalid or belongs to another query or cluster. */
export function decodeTreePageToken(ledger: Ledger, taggedToken: string, queryKey: string): TreePageToken {
  const token = withoutClusterTag(ledger, taggedToken);
  const countFor = (partitions: number): number => BALANCE_SHIFTS.length + partitions * NUMBERS_PER_PARTITION;
  let partitions = ledger.partitionCount;
  while (partitions > 1 && !hasNumbers(token, countFor(partitions))) partitions--;
  const isValid = (value: number, at: number): boolean =>
    at >= countFor(0) && (at - countFor(0)) % NUMBERS_PER_PARTITION === 0
      ? value < ledger.partitionCount
      : value <= 2 ** 53;
  const numbers = decodePageToken(token, countFor(partitions), queryKey, isValid);
  const balance = BALANCE_SHIFTS.reduce((sum, shift, i) => sum + (BigInt(numbers[i] ?? 0) << shift), 0n);
  const cursors = Array.from({ length: partitions }, (_, i) => {
    const [partition = 0, index = 0, asOf = 0, time = 0, offset = 0] = numbers.slice(countFor(i));
    return {
      partition,
      asOf: { index, offset: asOf - 1 },
      place: offset === 0 ? undefined : { time, offset: offset - 2 },
    };
  });
  return { balance: BigInt.asIntN(BALANCE_SHIFTS.length * BITS, balance), cursors };
}
