/**
 * Lists the transfers of all accounts in a ledger with several partitions, merged by time. The cursor is the last
 * transfer of a page, and all partitions resume from it. Transfers with the same time are ordered by their rank in the
 * coordinator's round, and then by partition number.
 */
import {
  timeOf,
  UNBOUNDED_POSITION,
  type PastTransfer,
  type PastTransfersResult,
  type PastTransfersQuery,
} from '../../partitions/history';
import { invalid } from '../errors';
import { type TransferWindow } from './readable-transfers';

/** Queries one partition. */
type PartitionQueryRunner = (partition: number, query: PastTransfersQuery) => Promise<PastTransfersResult>;

interface PartitionPlace {
  readonly partition: number;
  readonly time: number;
  readonly rank: number;
  readonly offset: number;
}

interface PartitionTransfer extends PartitionPlace {
  readonly past: PastTransfer;
}

interface PartitionPage {
  readonly found: readonly PartitionTransfer[];
  readonly isEnd: boolean;
  /** Set if the partition stopped before the page was full. The merged page cannot extend beyond this place. */
  readonly stop?: PartitionPlace;
}

/** A cursor keeps the rank and the partition in one number, so that tokens without a rank stay valid. */
const RANK_FACTOR = 2 ** 16;

function indexOf({ rank, partition }: PartitionPlace): number {
  return rank * RANK_FACTOR + partition;
}

/**
 * Reads one page of transfers, merged from all partitions.
 * @returns a page whose `asOf.index` holds the rank and partition of its last transfer, for the next query
 */
export async function mergedTransfers(
  query: PastTransfersQuery,
  count: number,
  queryPartition: PartitionQueryRunner,
): Promise<TransferWindow> {
  refuseOffsets(query, 'specify times or an account');
  const partitions = Array.from({ length: count }, (_, partition) => partition);
  const partitionPages = await Promise.all(
    partitions.map((partition) => readPartitionPage(partition, query, queryPartition)),
  );
  const { limit, newestFirst = false } = query;
  const sortSign = newestFirst ? -1 : 1;
  const compare = (a: PartitionPlace, b: PartitionPlace): number =>
    sortSign * (a.time - b.time || indexOf(a) - indexOf(b) || a.offset - b.offset);
  const [firstStop] = partitionPages.flatMap(({ stop }) => stop ?? []).sort(compare);
  const found = partitionPages
    .flatMap((list) => list.found)
    .filter((row) => !firstStop || compare(row, firstStop) <= 0);
  const page = found.sort(compare).slice(0, limit);
  const stop = page.length < limit ? firstStop : undefined;
  const last = stop ?? page.at(-1);
  const isEnd = found.length <= limit && partitionPages.every((list) => list.isEnd);
  const next = last && !isEnd && { time: last.time, offset: last.offset, ...(stop && { scannedTime: stop.time }) };
  const answer = {
    asOf: { index: last ? indexOf(last) : 0, offset: last?.offset ?? -1 },
    transfers: page.map(({ past }) => past),
    ...(next && { next }),
  };
  const placeAfter: TransferWindow['placeAfter'] = (index) => {
    const row = page[index] as PartitionTransfer;
    return { asOf: { index: indexOf(row), offset: row.offset }, place: { time: row.time, offset: row.offset } };
  };
  return { answer, placeAfter };
}

export function refuseOffsets({ fromOffset, toOffset }: PastTransfersQuery, advice: string): void {
  if (fromOffset === undefined && toOffset === undefined) return;
  throw invalid('from_offset', 'FILTER_INVALID', `Each partition of the ledger has its own offsets: ${advice}.`);
}

/** Reads up to one page of transfers from one partition. */
async function readPartitionPage(
  partition: number,
  query: PastTransfersQuery,
  queryPartition: PartitionQueryRunner,
): Promise<PartitionPage> {
  const found: PartitionTransfer[] = [];
  let remainingQuery: PastTransfersQuery | undefined = resumedQuery(partition, query);
  while (remainingQuery && found.length < query.limit) {
    const { asOf, next, transfers, ranks = [] }: PastTransfersResult = await queryPartition(partition, remainingQuery);
    for (const [i, past] of transfers.entries())
      found.push({ partition, rank: ranks[i] ?? 0, time: timeOf(past, query), offset: past.offset, past });
    if (next?.scannedTime !== undefined)
      return {
        found,
        isEnd: false,
        stop: { partition, rank: ranks.at(-1) ?? 0, time: next.scannedTime, offset: next.offset },
      };
    remainingQuery = next && { ...remainingQuery, after: { asOf, place: next } };
  }
  return { found, isEnd: remainingQuery === undefined };
}

/** Translates the merged cursor into a query for one partition that resumes after the previous page. */
function resumedQuery(partition: number, query: PastTransfersQuery): PastTransfersQuery {
  const { after, ...criteria } = query;
  if (!after) return { ...criteria, merged: {} };
  const { time, offset } = after.place;
  const [rank, last] = [Math.floor(after.asOf.index / RANK_FACTOR), after.asOf.index % RANK_FACTOR];
  return partition === last
    ? { ...criteria, merged: {}, after: { asOf: UNBOUNDED_POSITION, place: { time, offset } } }
    : { ...criteria, merged: { cut: { time, rank: partition < last ? rank + 1 : rank } } };
}
