/**
 * Lists the transfers of all accounts in a ledger with several partitions, merged by time. The cursor is the last
 * transfer of a page, and all partitions resume from it. Transfers with the same time are ordered by partition number.
 */
import { type AsOf, type PastTransfer, type PastTransfersResult, type PastTransfersQuery } from '../../ledger/history';
import { invalid } from '../errors';
import { type TransferWindow } from './readable-transfers';

/** Queries one partition. */
type PartitionQueryRunner = (partition: number, query: PastTransfersQuery) => Promise<PastTransfersResult>;

interface PartitionPlace {
  readonly partition: number;
  readonly time: number;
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

/**
 * A position beyond every record. It is used as the upper bound, so that later pages include matching transfers that
 * were added after the first page was read.
 */
const UNBOUNDED_POSITION: AsOf = { index: 0, offset: 2 ** 50 };

/**
 * Reads one page of transfers, merged from all partitions.
 * @returns a page whose `asOf.index` holds the partition of its last transfer; the next query passes that value back
 */
export async function mergedTransfers(
  query: PastTransfersQuery,
  count: number,
  queryPartition: PartitionQueryRunner,
): Promise<TransferWindow> {
  if (query.fromOffset !== undefined || query.toOffset !== undefined) {
    const message = 'Each partition of the ledger has its own offsets: specify times or an account.';
    throw invalid('from_offset', 'FILTER_INVALID', message);
  }
  const partitions = Array.from({ length: count }, (_, partition) => partition);
  const partitionPages = await Promise.all(
    partitions.map((partition) => readPartitionPage(partition, query, queryPartition)),
  );
  const { limit, newestFirst = false } = query;
  const sortSign = newestFirst ? -1 : 1;
  const compare = (a: PartitionPlace, b: PartitionPlace): number =>
    sortSign * (a.time - b.time || a.partition - b.partition || a.offset - b.offset);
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
    asOf: { index: last?.partition ?? 0, offset: last?.offset ?? -1 },
    transfers: page.map(({ past }) => past),
    ...(next && { next }),
  };
  const placeAfter: TransferWindow['placeAfter'] = (index) => {
    const { partition, time, past } = page[index] as PartitionTransfer;
    return { asOf: { index: partition, offset: past.offset }, place: { time, offset: past.offset } };
  };
  return { answer, placeAfter };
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
    const { asOf, next, transfers }: PastTransfersResult = await queryPartition(partition, remainingQuery);
    for (const past of transfers) found.push({ partition, time: timeOf(past, query), offset: past.offset, past });
    if (next?.scannedTime !== undefined)
      return { found, isEnd: false, stop: { partition, time: next.scannedTime, offset: next.offset } };
    remainingQuery = next && { ...remainingQuery, after: { asOf, place: next } };
  }
  return { found, isEnd: remainingQuery === undefined };
}

/** Translates the merged cursor into a query for one partition that resumes after the previous page. */
function resumedQuery(partition: number, query: PastTransfersQuery): PastTransfersQuery {
  const { after, by, newestFirst = false, ...criteria } = query;
  const firstPageQuery = { ...criteria, by, newestFirst };
  if (!after) return firstPageQuery;
  const { time, offset } = after.place;
  const last = after.asOf.index;
  if (partition === last) {
    return {
      ...firstPageQuery,
      after: { asOf: UNBOUNDED_POSITION, place: { time, offset } },
    };
  }
  // Whether this partition's transfers with exactly the cursor's time sort after the cursor. If so, they have not been
  // listed yet.
  const isAfterCursor = newestFirst ? partition < last : partition > last;
  if (newestFirst)
    return { ...firstPageQuery, toTime: Math.min(criteria.toTime ?? Infinity, isAfterCursor ? time + 1 : time) };
  return { ...firstPageQuery, fromTime: Math.max(criteria.fromTime ?? 0, isAfterCursor ? time : time + 1) };
}

/** Returns the time by which the query orders a transfer. */
export function timeOf({ effectiveTime, timestamp }: PastTransfer, { by }: PastTransfersQuery): number {
  return by === 'effective' ? (effectiveTime ?? timestamp) : timestamp;
}
