/**
 * Joins the rows that one request has in several partitions of an account tree: the two sides of a transfer between its
 * accounts, or the parts of a transaction in a grouped statement. One of these rows stands for all, and the others are
 * dropped. A side whose counterpart the list does not have yet keeps its own change, as it does in the closing balance.
 */
import {
  type PastTransfer,
  type PastTransfersQuery,
  type PastTransfersResult,
  type StatementEntry,
  timeOf,
  type TreeMember,
} from '../../partitions/history';
import { netEntryOf } from '../../projection/history/net-entry';
import { summaryOf } from '../../projection/history/transaction-page';
import { type TreeSource } from './account-tree';

const PARTS_PER_READ = 1_000;

export interface PartitionRow {
  readonly partition: number;
  readonly past: PastTransfer;
}

export type ReadPartition = (source: TreeSource, query: PastTransfersQuery) => Promise<PastTransfersResult>;

interface Tree {
  /** The partitions that have accounts of the tree, each with the state that the list reflects. */
  readonly homes: readonly Required<TreeSource>[];
  readonly members: readonly TreeMember[];
  readonly read: ReadPartition;
}

export async function withPartsJoined(
  rows: readonly PartitionRow[],
  query: PastTransfersQuery,
  tree: Tree,
): Promise<PastTransfer[]> {
  if (tree.homes.length < 2) return rows.map(({ past }) => past);
  const names = new Set(tree.members.map(({ name }) => name));
  const isTransaction = (past: PastTransfer): boolean => query.grouped === true && past.group !== undefined;
  const isOneSide = (past: PastTransfer): boolean =>
    !isTransaction(past) &&
    past.result === 'ok' &&
    past.entry?.accounts?.length === 1 &&
    names.has(past.debitAccount) &&
    names.has(past.creditAccount);
  const keyOf = (past: PastTransfer): string =>
    isTransaction(past)
      ? `transaction ${query.by === 'effective' ? timeOf(past, query) : ''} ${past.group}`
      : `id ${past.id}`;
  const requests = rows.map(({ past }) => past).filter(({ kind }) => kind !== 'expiry');
  const found = await Promise.all([
    readParts(
      'ids',
      requests.filter(isOneSide).map(({ id }) => id),
      query,
      tree,
    ),
    readParts(
      'transactions',
      requests.flatMap((past) => (isTransaction(past) ? (past.group ?? []) : [])),
      query,
      tree,
    ),
  ]);
  const partsByKey = Map.groupBy(found.flat(), ({ past }) => keyOf(past));
  return rows.flatMap((row) => {
    const { past } = row;
    if (past.kind === 'expiry') return isOneSide(past) ? joinedExpiry(past, query) : past;
    const parts = past.result === 'ok' ? partsByKey.get(keyOf(past)) : undefined;
    return parts?.some(({ partition }) => partition !== row.partition) ? joined(row, parts, query) : past;
  });
}

/** Reads the rows of some requests within the list's range, without the list's other filters. */
async function readParts(
  field: 'ids' | 'transactions',
  ids: readonly string[],
  { kind, caller, tree, by, fromTime, toTime }: PastTransfersQuery,
  { homes, read }: Tree,
): Promise<PartitionRow[]> {
  if (ids.length === 0 || !tree) return [];
  const range = { ...(fromTime !== undefined && { fromTime }), ...(toTime !== undefined && { toTime }) };
  const wanted = field === 'ids' ? { ids } : { transactions: ids, grouped: true };
  const query = { kind, caller, tree, by, ...range, ...wanted, results: ['ok'], limit: PARTS_PER_READ };
  const partsOf = async (home: Required<TreeSource>): Promise<PartitionRow[]> => {
    const { partition, asOf } = home;
    const parts: PartitionRow[] = [];
    for (let request: PastTransfersQuery | undefined = { ...query, asOf }; request;) {
      const { transfers, next }: PastTransfersResult = await read(home, request);
      parts.push(...transfers.map((past) => ({ partition, past })));
      request = next && { ...query, after: { asOf, place: next } };
    }
    return parts;
  };
  return (await Promise.all(homes.map(partsOf))).flat();
}

/** Returns the row with the net change of all parts, or nothing if another part of the list stands for them. */
function joined(row: PartitionRow, parts: readonly PartitionRow[], query: PastTransfersQuery): PastTransfer[] {
  const labels = Object.entries(query.labels ?? {});
  const isListed = ({ past }: PartitionRow): boolean =>
    (query.side === undefined || past.entry?.side === query.side) &&
    labels.every(([key, value]) => past.labels?.[key] === value);
  const listed = parts.filter(isListed);
  const first = listed.find(({ past }) => past.entry?.side === 'debit') ?? listed[0] ?? row;
  if (first.partition !== row.partition) return [];
  const own = parts.filter(({ partition }) => partition === row.partition).map(({ past }) => past);
  const others = parts.filter(({ partition }) => partition !== row.partition).map(({ past }) => past);
  // Older rules could leave both sides of a transfer in one partition, and each of them then has its own row.
  if (own.length > 1) return [row.past];
  if (query.grouped) return [summaryOf([row.past, ...others])];
  return [{ ...row.past, entry: netEntryOf([row.past, ...others].flatMap(({ entry }) => entry ?? [])) }];
}

/** An expiry has no id by which to find its other side. It changes no posted balance, so that side is assumed. */
function joinedExpiry(past: PastTransfer, { side = 'debit', grouped }: PastTransfersQuery): PastTransfer[] {
  if (past.entry?.side !== side) return [];
  const other: StatementEntry =
    side === 'debit'
      ? { ...past.entry, side: 'credit', accounts: [past.creditAccount] }
      : { ...past.entry, side: 'debit', accounts: [past.debitAccount] };
  return [{ ...past, entry: netEntryOf([past.entry, other]), ...(grouped && { otherAccounts: [] }) }];
}
