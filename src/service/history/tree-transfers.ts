/**
 * Lists the transfers of an account and its subaccounts. Each partition lists those of its own accounts, as of the state
 * that the first page saw. Their rows are merged by time, and the running balance is carried from page to page, so the
 * opening balance and the changes add up to the closing balance whatever is written meanwhile.
 */
import { type Consistency } from '../../group/node-port';
import {
  type AccountTree,
  type ListCursor,
  type PastBalance,
  type PastTransfer,
  type PastTransfersQuery,
  type PastTransfersResult,
  timeOf,
} from '../../partitions/history';
import { type Ledger } from '../../partitions/ledger';
import { sumOfTotals } from '../../projection/history/balance-query';
import { parseMinorUnits } from '../../projection/history/number-parsing';
import { addRunningBalances } from '../../projection/history/running-balances';
import { type CallContext } from '../call-context';
import { remainingTimeoutMs, remainingWorkMs, withDeadline, withTimeout } from '../deadline';
import { invalid } from '../errors';
import { mayListRefusedPayments } from './account-refusals';
import {
  allPartitions,
  checkMembers,
  currentSources,
  partitionsOfTree,
  readTreeMembers,
  requireMembers,
  resolveTree,
  type TreeSource,
} from './account-tree';
import { type CheckedTreeQuery, type TransferPage } from './history-queries';
import { queryForConcealment, withConcealedRefusals, withGlobalHandles } from './history-reads';
import { refuseOffsets } from './merged-transfers';
import { mayListRefusals } from './send-totals';
import { withReadableAccounts } from './statement-rows';
import { encodeTreePageToken, type PartitionCursor } from './tree-page-token';
import { type PartitionRow, type ReadPartition, withPartsJoined } from './tree-parts';

interface PartitionPage {
  readonly cursor: PartitionCursor;
  readonly result: PastTransfersResult;
}

/** @param prefersJson asks for the `json` of the page, unless this node has to merge or filter its rows */
export async function readTreePage(
  ledger: Ledger,
  list: CheckedTreeQuery,
  consistency: Consistency,
  caller: CallContext,
  prefersJson: boolean,
): Promise<TransferPage> {
  const budget = withDeadline(caller.budget, performance);
  const context = { ...caller, budget };
  const tree = await resolveTree(ledger, list.tree, consistency, context);
  const { sources, refusedTo } = await sourcesOf(ledger, tree, list, consistency, context);
  const wanted: PastTransfersQuery = { ...list.query, tree, caller: context.quotaOwner };
  const conceals = mayListRefusals(wanted) && !context.access.grants.allowsAll('read');
  const asJson = prefersJson && sources.length === 1 && !conceals && !wanted.grouped;
  const query = {
    ...(conceals ? queryForConcealment(wanted) : wanted),
    ...(refusedTo && { refusedTo }),
    ...(sources.length > 1 && { merged: {} }),
    ...(asJson && { asJson, ...(list.token && { startBalance: String(list.token.balance) }) }),
  };
  const read: ReadPartition = ({ partition, needs }, request) =>
    withTimeout(ledger.history(partition, request, needs, remainingWorkMs(budget)), remainingTimeoutMs(budget), 'read');
  const allPages = await readPages(sources, list, query, read);
  const members = allPages.flatMap(({ result }) => result.members ?? []);
  checkMembers(context.access, tree, members);
  requireMembers(list.tree, tree, members);
  const pages = allPages.filter(({ result }) => refusedTo !== undefined || result.members?.length);
  const homes = pages.flatMap(({ cursor: { partition, asOf }, result }) =>
    result.members?.length ? { partition, asOf, needs: asOf } : [],
  );
  if (homes.length > 1) refuseSeveralLabels(query);
  const { rows, cursors, isEnd } = merge(await completed(ledger, pages, query, context), query);
  const joined = await withPartsJoined(rows, query, { homes, members, read });
  const { balance, ...statement } = withBalances(joined, allPages, tree, list);
  const shown = conceals
    ? await withConcealedRefusals(ledger, statement.transfers, wanted, context)
    : statement.transfers;
  const [
    {
      cursor,
      result: { json },
    },
  ] = allPages as [PartitionPage];
  const { token, offset } =
    sources.length > 1
      ? ledger.position()
      : { token: ledger.partition(cursor.partition).tokenFor(cursor.asOf.index), offset: cursor.asOf.offset };
  return {
    owner: { account: tree.name, ledger: tree.ledger, accounts: members.length },
    answer: {
      ...statement,
      ...(json !== undefined && { json }),
      asOf: cursor.asOf,
      transfers: await withReadableAccounts(ledger, shown, context),
    },
    nextPageToken: isEnd ? '' : encodeTreePageToken(ledger, { balance, cursors }, list.queryKey),
    position: { token, offset },
  };
}

/** Each partition filters its own transfers, so none would find a transaction whose labels are divided between them. */
function refuseSeveralLabels({ grouped, labels = {} }: PastTransfersQuery): void {
  if (!grouped || Object.keys(labels).length < 2) return;
  const message =
    'These accounts are in several partitions, so their grouped statement can be filtered by only one label. ' +
    'Give the rarest one, and compare the other labels of the rows.';
  throw invalid('labels', 'FILTER_INVALID', message);
}

/** A refusal is recorded only in its payer's partition, so refused payments to the accounts can be in any partition. */
async function sourcesOf(
  ledger: Ledger,
  tree: AccountTree,
  { query, token }: CheckedTreeQuery,
  consistency: Consistency,
  context: CallContext,
): Promise<{ readonly sources: readonly TreeSource[]; readonly refusedTo?: readonly string[] }> {
  const homes = partitionsOfTree(ledger, tree);
  if (homes.length > 1) refuseOffsets(query, 'specify times');
  const listsRefusedPayments = ledger.partitionCount > 1 && mayListRefusedPayments(query);
  const sources: readonly TreeSource[] =
    token?.cursors.map(({ partition, asOf }) => ({ partition, asOf, needs: asOf })) ??
    currentSources(ledger, listsRefusedPayments ? allPartitions(ledger) : homes, consistency);
  if (!listsRefusedPayments) return { sources };
  const ofHomes = sources.filter(({ partition }) => homes.includes(partition));
  return { sources, refusedTo: (await readTreeMembers(ledger, tree, ofHomes, context)).map(({ name }) => name) };
}

function readPages(
  sources: readonly TreeSource[],
  list: CheckedTreeQuery,
  query: PastTransfersQuery,
  read: ReadPartition,
): Promise<PartitionPage[]> {
  return Promise.all(
    sources.map(async (source, i): Promise<PartitionPage> => {
      const { partition, asOf } = source;
      const place = list.token?.cursors[i]?.place;
      const result = await read(source, { ...query, ...(asOf && (place ? { after: { asOf, place } } : { asOf })) });
      return { cursor: { partition, asOf: result.asOf, place }, result };
    }),
  );
}

/** Gives the rows cluster-wide handles. A grouped statement shows none. */
async function completed(
  ledger: Ledger,
  pages: readonly PartitionPage[],
  { grouped }: PastTransfersQuery,
  { budget }: CallContext,
): Promise<readonly PartitionPage[]> {
  if (ledger.partitionCount === 1 || grouped) return pages;
  const { deadline } = withDeadline(budget, performance);
  return Promise.all(
    pages.map(async ({ cursor, result }) => ({
      cursor,
      result: { ...result, transfers: await withGlobalHandles(ledger, cursor.partition, result.transfers, deadline) },
    })),
  );
}

/** Takes rows in list order until the page is full, or until a partition that has further rows has run out. */
function merge(
  pages: readonly PartitionPage[],
  query: PastTransfersQuery,
): { readonly rows: PartitionRow[]; readonly cursors: PartitionCursor[]; readonly isEnd: boolean } {
  const streams = pages.map(({ cursor, result }) => ({ cursor, ...result, taken: 0 }));
  type Stream = (typeof streams)[number];
  const isBefore = (a: Stream, b: Stream): boolean => {
    const [x, y] = [a.transfers[a.taken] as PastTransfer, b.transfers[b.taken] as PastTransfer];
    const order =
      timeOf(x, query) - timeOf(y, query) ||
      x.timestamp - y.timestamp ||
      (a.ranks?.[a.taken] ?? 0) - (b.ranks?.[b.taken] ?? 0) ||
      a.cursor.partition - b.cursor.partition;
    return query.newestFirst ? order > 0 : order < 0;
  };
  const hasRows = ({ taken, transfers }: Stream): boolean => taken < transfers.length;
  const rows: PartitionRow[] = [];
  while (rows.length < query.limit && streams.every((stream) => hasRows(stream) || !stream.next)) {
    let first: Stream | undefined;
    for (const stream of streams) if (hasRows(stream) && (!first || isBefore(stream, first))) first = stream;
    if (!first) break;
    rows.push({ partition: first.cursor.partition, past: first.transfers[first.taken++] as PastTransfer });
  }
  const placeOf = (stream: Stream): ListCursor | undefined => {
    if (stream.next && !hasRows(stream)) return stream.next;
    const last = stream.transfers[stream.taken - 1];
    return last ? (last.place ?? { time: timeOf(last, query), offset: last.offset }) : stream.cursor.place;
  };
  return {
    // The account that now has the name of a refused payee may have been opened after the refusal.
    rows: rows.filter(({ past }) => past.result === 'ok' || past.entry?.side !== 'credit' || past.creditHandle !== 0),
    cursors: streams.map((stream) => ({ ...stream.cursor, place: placeOf(stream) })),
    isEnd: streams.every((stream) => !hasRows(stream) && !stream.next),
  };
}

/** Adds the opening, running and closing balances, unless the filters exclude transfers that move money. */
function withBalances(
  transfers: readonly PastTransfer[],
  pages: readonly PartitionPage[],
  { scale }: AccountTree,
  { query: { by, newestFirst }, token }: CheckedTreeQuery,
): Pick<PastTransfersResult, 'transfers' | 'opening' | 'closing'> & { readonly balance: bigint } {
  if (!pages.every(({ result }) => result.opening)) return { transfers, balance: 0n };
  const sumOf = (end: 'opening' | 'closing'): PastBalance =>
    sumOfTotals(
      pages.flatMap(({ result }) => result[end] ?? []),
      scale,
      by,
    );
  const [opening, closing] = [sumOf('opening'), sumOf('closing')];
  const start = token?.balance ?? parseMinorUnits((newestFirst ? closing : opening).posted, scale);
  const endOfJson = pages[0]?.result.endBalance;
  const balance =
    endOfJson === undefined ? addRunningBalances(transfers, start, scale, newestFirst) : BigInt(endOfJson);
  return { transfers, opening, closing, balance };
}
