/**
 * Completes the list of one account's transfers in a ledger with several partitions. A refused transfer is recorded only
 * in its payer's partition, so the refused payments to the account are collected from all partitions, and are merged by
 * time with the rows of the account's own partition.
 */
import { formatMinor } from '../../ledger/commands/amounts';
import {
  type HistoryPoint,
  type ListCursor,
  type PastBalanceResult,
  timeOf,
  type PastTransfer,
  type PastTransfersQuery,
  type PastTransfersResult,
} from '../../partitions/history';
import { type AccountView } from '../../ledger/reader';
import { localHandle, partitionOfHandle } from '../../placement/account-placement';
import { type TransferWindow } from './readable-transfers';

/** The balance after each of these refusals takes a query of its own, so their number per page is limited. */
const MAX_REFUSALS_PER_PAGE = 200;

export interface AccountSources {
  readonly account: AccountView;
  readOwnPartition(query: PastTransfersQuery): Promise<PastTransfersResult>;
  readAllPartitions(query: PastTransfersQuery): Promise<TransferWindow>;
  balanceAt(at: HistoryPoint): Promise<PastBalanceResult>;
}

/** Whether the list can contain refused payments to its account. Those of other partitions have no offset in it. */
export function mayListRefusedPayments({ side, results, fromOffset, toOffset }: Partial<PastTransfersQuery>): boolean {
  const hasOffsets = fromOffset !== undefined || toOffset !== undefined;
  return side !== 'debit' && !hasOffsets && (results?.some((result) => result !== 'ok') ?? true);
}

export async function withRefusedPayments(
  query: PastTransfersQuery,
  sources: AccountSources,
): Promise<PastTransfersResult> {
  const { after, ...firstPageQuery } = query;
  const hasOwnPlace = after !== undefined && after.asOf.offset >= 0;
  const own = await sources.readOwnPartition(hasOwnPlace ? query : firstPageQuery);
  const refusals = await sources.readAllPartitions(refusalQueryOf(query, sources.account));
  const { rows, ownCount, refusalCount } = merge(query, own, refusals.answer);
  const transfers: PastTransfer[] = [];
  for (const row of rows) {
    if (row.entry) transfers.push(row);
    else if (row.creditHandle === sources.account.handle)
      transfers.push(await withEntry(row, query, own.opening !== undefined, sources));
  }
  const { next: ownNext, ...answer } = own;
  const hasOwnRowsLeft = ownCount < own.transfers.length;
  const hasRefusalsLeft = refusalCount < refusals.answer.transfers.length || refusals.answer.next !== undefined;
  if (!ownNext && !hasOwnRowsLeft && !hasRefusalsLeft) return { ...answer, transfers };
  const lastOwnRow = own.transfers[ownCount - 1];
  const ownPlace =
    (hasOwnRowsLeft ? undefined : ownNext) ??
    (lastOwnRow ? placeOf(lastOwnRow, query) : hasOwnPlace ? after.place : undefined);
  const lastRefusal = refusalCount === 0 ? undefined : refusals.placeAfter(refusalCount - 1);
  const refusalPlace = lastRefusal ? { ...lastRefusal.place, partition: lastRefusal.asOf.index } : after?.place.refusal;
  const { time = 0, offset = -1 } = ownPlace ?? {};
  const next = { time, offset, refusal: refusalPlace };
  // As long as the account's own partition has not been read at all, the next page does not need the same state of it.
  return { ...answer, transfers, next, ...(!ownPlace && { asOf: { index: own.asOf.index, offset: -1 } }) };
}

function refusalQueryOf(query: PastTransfersQuery, { name, handle }: AccountView): PastTransfersQuery {
  const { account: _account, side: _side, after, ...criteria } = query;
  const place = after?.place.refusal;
  return {
    ...criteria,
    refusedPayee: { name, partition: partitionOfHandle(handle), handle: localHandle(handle) },
    limit: Math.min(query.limit, MAX_REFUSALS_PER_PAGE),
    ...(place && { after: { asOf: { index: place.partition, offset: place.offset }, place } }),
  };
}

/** Takes rows in list order until the page is full, or until a list that has further pages has run out. */
function merge(
  query: PastTransfersQuery,
  own: PastTransfersResult,
  refusals: PastTransfersResult,
): { readonly rows: readonly PastTransfer[]; readonly ownCount: number; readonly refusalCount: number } {
  const rows: PastTransfer[] = [];
  let [ownCount, refusalCount] = [0, 0];
  while (rows.length < query.limit) {
    const [ownRow, refusal] = [own.transfers[ownCount], refusals.transfers[refusalCount]];
    if ((!ownRow && own.next !== undefined) || (!refusal && refusals.next !== undefined)) break;
    const isOwnOlder = ownRow && refusal && timeOf(ownRow, query) <= timeOf(refusal, query);
    const row = !refusal || (ownRow && isOwnOlder !== (query.newestFirst === true)) ? ownRow : refusal;
    if (!row) break;
    rows.push(row);
    if (row === ownRow) ownCount++;
    else refusalCount++;
  }
  return { rows, ownCount, refusalCount };
}

function placeOf(row: PastTransfer, query: PastTransfersQuery): ListCursor {
  return { time: timeOf(row, query), offset: row.offset };
}

/**
 * Adds the entry that shows the account's unchanged balance.
 * @param isStatement whether the list has all movements of the account. By effective time, only such a list has balances
 */
async function withEntry(
  refusal: PastTransfer,
  query: PastTransfersQuery,
  isStatement: boolean,
  sources: AccountSources,
): Promise<PastTransfer> {
  const zero = formatMinor(0n, sources.account.ledger.scale);
  const entry = { side: 'credit', change: zero, pendingChange: zero } as const;
  if (query.by === 'effective' && !isStatement) return { ...refusal, entry };
  const { balance } = await sources.balanceAt({ time: timeOf(refusal, query), by: query.by });
  return { ...refusal, entry: { ...entry, balance: balance?.posted ?? zero } };
}
