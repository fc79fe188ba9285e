/** Builds a page of transfers by merging one or more index scans in list order until the page is full. */
import {
  type ListCursor,
  MAX_TREE_ACCOUNTS,
  type PastBalance,
  type PastTransfer,
  type PastTransfersResult,
  type PastTransfersQuery,
} from '../../partitions/history';
import { type TextRow } from '../database';
import { AccountNames } from './account-names';
import {
  MAX_OFFSET,
  balanceByPosting,
  balancesAtPlaces,
  closingBalancesIn,
  type HistoricalBalance,
} from './balance-query';
import { type ProjectedState, type QueryRange, resolveQueryRange, stateIn } from './query-range';
import { withExpiriesTogether } from './expiry-legs';
import { type HistoryDatabase } from './history-database';
import { parseMinorUnits } from './number-parsing';
import { withCutResolved, withRanks } from './round-order';
import { readRowDetails } from './row-details';
import { addRunningBalances } from './running-balances';
import { countDated, MAX_SCOPE_WINDOW_ROWS, sparseCost, type SparseIndex } from './sparse-scans';
import { INFINITE_TIME } from './sql-fragments';
import { COLUMN, entryOf, type Mutable, type RowDetails, transferOf, treeEntryOf } from './transfer-row';
import { canReadInOnePass, compareInList, type ListedRow, readWindow } from './transfer-windows';
import { namesAndHandlesOf, readMembers, readTreeBalances } from './tree-members';
import { maxTreeWindowRows } from './tree-scans';
import { type Bounds, type IndexScan } from './window-parameters';

/**
 * Number of rows that a scan reads per statement. The number starts small, and grows if the filters reject most rows.
 */
const INITIAL_WINDOW_ROWS = 32;
const MAX_WINDOW_ROWS = 4_096;
/** Approximate size limit of a page, so that pages of transfers with long metadata have fewer rows. */
const MAX_PAGE_BYTES = 1024 * 1024;
const ESTIMATED_ROW_BYTES = 400;
/** The number of windows that a scan searches for a common label before it switches to the label index. */
const MAX_WINDOWS_FOR_LABELS = 5;
/**
 * The number of windows after which a scan of a caller's scope in posting order reports how far it has read. Otherwise a
 * partition without transfers of the caller would be read to its end for every page.
 */
const MAX_WINDOWS_FOR_SCOPE = 8;
/** The same for a query with `endsEarly`. */
const MAX_WINDOWS_FOR_SEARCH = 16;
/** A scan switches to a sparse index once it has read as many rows as that index costs, within these bounds. */
const ROWS_BEFORE_SPARSE = { min: 1_200, max: 12_000 };

/** The state of one index scan: the matching rows that it has buffered, and how far it has read. */
class ScanCursor {
  /** If set, the first window of the label index was incomplete, and the scan must be discarded. */
  hasCommonLabels = false;
  /** See `Window`. This is the summary of the first one. */
  summary: TextRow | undefined;
  private rows: ListedRow[] = [];
  private scanLimit: number;
  private windowCount = 0;
  private rowsRead = 0;
  private costOfSparse: number | undefined;
  /** The position up to which the scan has read, or undefined once the scan has finished. */
  private scanPosition: ListCursor | undefined;

  constructor(
    private readonly database: HistoryDatabase,
    private readonly group: number,
    private scan: IndexScan,
    private query: PastTransfersQuery,
    { visible, start, undatedCursor: undated, until, members }: QueryRange,
  ) {
    this.scanLimit = Math.max(INITIAL_WINDOW_ROWS, query.limit + 1);
    const { after, by, fromTime, newestFirst = false, toTime } = query;
    const isByTime = scan.hasEffectiveTime || scan.sortsShifted;
    if (newestFirst) {
      const end = toTime === undefined ? { time: INFINITE_TIME, offset: MAX_OFFSET } : { time: toTime, offset: -1 };
      this.scanPosition = isByTime
        ? (after?.place ?? end)
        : { time: by === 'posting' ? 0 : INFINITE_TIME, offset: undated };
      this.bounds = { until: isByTime ? fromTime : start, visible: visible.offset, members };
    } else {
      const rangeStart = { time: fromTime ?? 0, offset: -1 };
      this.scanPosition = isByTime ? (after?.place ?? rangeStart) : { time: 0, offset: undated };
      this.bounds = { until: isByTime ? toTime : until, visible: visible.offset, members };
    }
  }

  private readonly bounds: Omit<Bounds, 'after'>;

  get head(): ListedRow | undefined {
    return this.rows[0];
  }

  take(): void {
    this.rows.shift();
  }

  /** The position up to which the scan has read, or undefined once the scan has finished. */
  get horizon(): ListCursor | undefined {
    return this.scanPosition;
  }

  /** Whether the scan has hardly looked beyond the page, so that a few hidden rows can look like a further page. */
  get hasReadOnlyThePage(): boolean {
    return this.scan.isOnePass === true && this.windowCount === 1;
  }

  /** Reads the next rows, if there are any. */
  async fetchMore(): Promise<void> {
    if (!this.scanPosition) return;
    const sparse = !this.scan.sparse && sparseIndexFor(this.scan, this.query);
    if (sparse) await this.considerSparseIndex(sparse);
    if (this.scan.sparse === 'scope') this.scanLimit = Math.min(MAX_SCOPE_WINDOW_ROWS, this.scanLimit);
    if (this.scan.index === 'tree') this.scanLimit = Math.min(maxTreeWindowRows(this.bounds.members), this.scanLimit);
    const scan =
      this.windowCount === 0 ? this.scan : { ...this.scan, countsLabels: false, readsClosing: false, isOnePass: false };
    const resultLimit = this.query.limit + 1;
    const windowLimits = { scanLimit: scan.isOnePass ? resultLimit : this.scanLimit, resultLimit };
    this.rowsRead += windowLimits.scanLimit;
    const { until, visible, members } = this.bounds;
    const bounds = { until, visible, members, after: this.scanPosition };
    const { database, group, query } = this;
    const window = await readWindow(database, { group, scan, query, bounds, size: windowLimits });
    this.summary ??= window.summary;
    this.hasCommonLabels = window.hasCommonLabels === true;
    if (++this.windowCount === MAX_WINDOWS_FOR_LABELS && this.query.labels) this.switchToLabelIndex();
    this.rows.push(...window.rows);
    this.scanPosition = window.scannedTo;
    if (window.rows.length < windowLimits.resultLimit) this.scanLimit = Math.min(MAX_WINDOW_ROWS, this.scanLimit * 4);
  }

  private async considerSparseIndex(sparse: SparseIndex): Promise<void> {
    const { query, scan } = this;
    // Such a window counts only the rows of the scope, so even the first one could read the whole index.
    const rowsRead =
      query.scope && scan.hasEffectiveTime ? await countDated(this.database, ROWS_BEFORE_SPARSE.max) : this.rowsRead;
    if (rowsRead < ROWS_BEFORE_SPARSE.min) return;
    const cost = (this.costOfSparse ??= await sparseCost(this.database, sparse, query));
    if (cost < Infinity && rowsRead >= Math.min(cost, ROWS_BEFORE_SPARSE.max)) this.scan = { ...scan, sparse };
  }

  private switchToLabelIndex(): void {
    const { index } = this.scan;
    if (index === 'ids' || index === 'refusedPayee') return;
    this.scan = { ...this.scan, index: 'labels' };
  }
}

/**
 * Returns one page of transfers.
 * @param isLate checked between statements; once it returns true, the page is returned with the rows found so far
 */
export async function queryTransfers(
  database: HistoryDatabase,
  group: number,
  request: PastTransfersQuery,
  isLate: () => boolean,
  names = new AccountNames(),
): Promise<PastTransfersResult | undefined> {
  const query = await withCutResolved(database, request);
  const range = await resolveQueryRange(database, group, query);
  return range && (await readTransfersIn({ database, group, names, isLate }, query, range)).page;
}

export interface PageSource {
  readonly database: HistoryDatabase;
  readonly group: number;
  readonly names: AccountNames;
  readonly isLate: () => boolean;
}

/**
 * Like `queryTransfers`, for a known range. The newest page of an account usually takes one statement.
 * @returns also the state that the first statement saw, which is undefined if nothing has been projected
 */
export async function readTransfersIn(
  source: PageSource,
  query: PastTransfersQuery,
  range: QueryRange,
): Promise<PageAndState> {
  const { tree } = query;
  if (!tree) return scanTransfers(source, query, range);
  const { members, state } = await readMembers(source, tree, range.visible.offset);
  const isScanned = members.length <= MAX_TREE_ACCOUNTS && (members.length > 0 || query.refusedTo !== undefined);
  const treeRange = { ...range, members: isScanned ? members : [] };
  const [scanned, balances] = await Promise.all([
    isScanned ? scanTransfers(source, query, treeRange) : { page: { asOf: range.visible, transfers: [] }, state },
    includesAllMovements(query) ? readTreeBalances(source, tree, query, treeRange) : undefined,
  ]);
  const page: Mutable<PastTransfersResult> = Object.assign(scanned.page, balances, {
    members: namesAndHandlesOf(members),
  });
  if (balances && query.asJson) {
    const { newestFirst, startBalance } = query;
    const first = (newestFirst ? balances.closing : balances.opening).posted;
    const start = startBalance === undefined ? parseMinorUnits(first, tree.scale) : BigInt(startBalance);
    page.endBalance = String(addRunningBalances(page.transfers, start, tree.scale, newestFirst));
  }
  return { page, state };
}

interface PageAndState {
  readonly page: PastTransfersResult;
  readonly state: ProjectedState | undefined;
}

async function scanTransfers(source: PageSource, query: PastTransfersQuery, range: QueryRange): Promise<PageAndState> {
  const { database, group, names } = source;
  const readsClosing = startsWithClosingBalance(query);
  const startScans = async (usesLabelIndex: boolean): Promise<ScanCursor[]> => {
    const scans = planScans(query, range, usesLabelIndex, readsClosing).map(
      (scan) =>
        new ScanCursor(
          database,
          group,
          Object.assign(scan, { isOnePass: canReadInOnePass(scan, query, range) }),
          query,
          range,
        ),
    );
    await Promise.all(scans.map((scan) => scan.fetchMore()));
    return scans.some(({ hasCommonLabels }) => hasCommonLabels) ? startScans(false) : scans;
  };
  const [scans, rangeBalances] = await Promise.all([
    startScans(query.labels !== undefined),
    readsClosing ? undefined : readRangeBalances(database, group, query, range),
  ]);
  const summary = scans[0]?.summary ?? {};
  const { rows: scanned, next } = await mergeScans(scans, query, source.isLate);
  const rows = query.grouped ? await withExpiriesTogether(source, query, range, scanned) : scanned;
  const clusterId = summary['cluster_id'];
  names.useCluster(clusterId ?? '');
  const pageRows = { group, visible: range.visible.offset, account: query.account, rows: rows.map(({ row }) => row) };
  const details = await readRowDetails(database, names, pageRows);
  const balances = readsClosing ? balancesOfWholeHistory(summary, details.scale, range) : rangeBalances;
  const transfers = query.tree
    ? treeTransfersOf(rows, query, { ...details, scale: query.tree.scale }, range)
    : transfersOf(rows, query, details, balances?.runningBalance);
  const found: Mutable<PastTransfersResult> = { asOf: range.visible, transfers };
  if (next) found.next = next;
  if (balances) [found.opening, found.closing] = [balances.opening, balances.closing];
  const page = await withRanks(database, query, found);
  return { page, state: clusterId ? stateIn(summary) : undefined };
}

/** Takes rows from the scans in list order, until the page is full. */
async function mergeScans(
  scans: readonly ScanCursor[],
  query: PastTransfersQuery,
  isLate: () => boolean,
): Promise<{ readonly rows: readonly ListedRow[]; readonly next: ListCursor | undefined }> {
  const rows: ListedRow[] = [];
  let bytes = 0;
  const isFull = (): boolean => rows.length >= query.limit || bytes >= MAX_PAGE_BYTES;
  // Other callers' labels decide which index is used. Looking for the next match hides that choice, because a further
  // page is then offered only if there is a match.
  const looksAhead = query.labels !== undefined;
  let windowsLeft = query.scope && query.by === 'posting' ? MAX_WINDOWS_FOR_SCOPE - scans.length : Infinity;
  if (query.endsEarly) windowsLeft = MAX_WINDOWS_FOR_SEARCH;
  for (;;) {
    const laggingScan = nextScanToAdvance(scans, query);
    if (!laggingScan) {
      const next = scanWithNextRow(scans, query);
      if (!next?.head || isFull()) break;
      rows.push(next.head);
      bytes += ESTIMATED_ROW_BYTES + (next.head.row[COLUMN.metadata]?.length ?? 0);
      next.take();
    } else if ((isFull() && !looksAhead && !laggingScan.hasReadOnlyThePage) || windowsLeft === 0 || isLate()) {
      break;
    } else {
      windowsLeft--;
      await laggingScan.fetchMore();
    }
  }
  if (scans.every(({ head, horizon }) => !head && !horizon)) return { rows, next: undefined };
  return {
    rows,
    next: isFull() ? rows.at(-1)?.position : firstInListOrder(scans, (scan) => scan.horizon, query)?.horizon,
  };
}

/** @param runningBalance the posted balance at the start of the page, if the page has to compute balances itself */
function transfersOf(
  rows: readonly ListedRow[],
  { account, by, newestFirst, grouped }: PastTransfersQuery,
  details: RowDetails & { readonly scale: number },
  runningBalance: bigint | undefined,
): PastTransfer[] {
  const transfers = rows.map(({ row, reversedBy }) => {
    const transfer = transferOf(row, reversedBy, details, grouped);
    if (account !== undefined) transfer.entry = entryOf(row, account, details.scale, by === 'posting');
    return transfer;
  });
  if (runningBalance !== undefined) addRunningBalances(transfers, runningBalance, details.scale, newestFirst);
  return transfers;
}

function treeTransfersOf(
  rows: readonly ListedRow[],
  { grouped, side, refusedTo }: PastTransfersQuery,
  details: RowDetails & { readonly scale: number },
  { members = [] }: QueryRange,
): PastTransfer[] {
  const [handles, payees] = [new Set(members.map(({ handle }) => handle)), new Set(refusedTo)];
  return rows.map(({ row, reversedBy }) => {
    const transfer = transferOf(row, reversedBy, details, grouped);
    const isPayee =
      handles.has(transfer.creditHandle) || (transfer.result !== 'ok' && payees.has(transfer.creditAccount));
    const sides = { debit: handles.has(transfer.debitHandle), credit: isPayee };
    transfer.entry = treeEntryOf(row, transfer, sides, details.scale, side);
    return transfer;
  });
}

function planScans(
  query: PastTransfersQuery,
  range: QueryRange,
  usesLabelIndex: boolean,
  readsClosing: boolean,
): IndexScan[] {
  const { account, by, ids, transactions, newestFirst = false, side } = query;
  const idIndex = ids ? 'ids' : transactions && 'transactions';
  const onlyIndex = query.refusedPayee ? 'refusedPayee' : (idIndex ?? (usesLabelIndex ? 'labels' : undefined));
  const name = onlyIndex ?? (query.tree ? 'tree' : account === undefined ? 'all' : (side ?? 'bothSides'));
  return (by === 'posting' ? [false] : [false, true]).map((hasEffectiveTime) => ({
    index: name === 'all' && !hasEffectiveTime ? narrowestIndex(query) : name,
    countsLabels: name === 'labels',
    readsClosing,
    hasEffectiveTime,
    sortsShifted: range.sortsShifted && !hasEffectiveTime,
    newestFirst,
  }));
}

/** Returns the smallest index that is in offset order and contains every transfer that could pass the filters. */
function narrowestIndex({
  results,
  kinds,
  ledger,
  minAmount,
  maxAmount,
  scope,
}: PastTransfersQuery): IndexScan['index'] {
  if (results && !results.includes('ok')) return 'refused';
  if (kinds && !kinds.includes('plain')) return 'notPlain';
  // Where a window of blocks ends would reveal the amounts of transfers outside a caller's scope.
  return !scope && (ledger ?? minAmount ?? maxAmount) !== undefined ? 'blocks' : 'all';
}

const DATED_INDEXES: Partial<Record<IndexScan['index'], SparseIndex>> = {
  blocks: 'datedAmounts',
  refused: 'datedRefused',
  notPlain: 'datedNotPlain',
};

function sparseIndexFor({ index, hasEffectiveTime }: IndexScan, query: PastTransfersQuery): SparseIndex | undefined {
  if (index !== 'all' || query.labels) return undefined;
  if (query.scope) return hasEffectiveTime ? 'datedScope' : 'scope';
  return hasEffectiveTime ? DATED_INDEXES[narrowestIndex(query)] : undefined;
}

/**
 * Returns the scan that must read further before the page's next row is known. A scan must read further if its next row
 * might sort before all buffered rows.
 */
function nextScanToAdvance(sources: readonly ScanCursor[], query: PastTransfersQuery): ScanCursor | undefined {
  if (sources.every(({ head }) => head)) return undefined;
  const head = scanWithNextRow(sources, query)?.head;
  const upperBound = head?.position;
  const laggingScans = sources.filter(
    ({ head: own, horizon }) => !own && horizon && (!upperBound || compareInList(horizon, upperBound, query) < 0),
  );
  return firstInListOrder(laggingScans, (source) => source.horizon, query);
}

function scanWithNextRow(sources: readonly ScanCursor[], query: PastTransfersQuery): ScanCursor | undefined {
  return firstInListOrder(sources, ({ head }) => head?.position, query);
}

/** Returns the scan whose position comes first in list order. Scans without a position are ignored. */
function firstInListOrder(
  sources: readonly ScanCursor[],
  positionOf: (source: ScanCursor) => ListCursor | undefined,
  query: PastTransfersQuery,
): ScanCursor | undefined {
  let first: { source: ScanCursor; position: ListCursor } | undefined;
  for (const source of sources) {
    const position = positionOf(source);
    if (position && (!first || compareInList(position, first.position, query) < 0)) first = { source, position };
  }
  return first?.source;
}

interface RangeBalances {
  readonly opening: PastBalance;
  readonly closing: PastBalance;
  /** The posted balance at the start of the page, if the page has to compute balances itself. */
  readonly runningBalance: bigint | undefined;
}

/** Whether the list is an account's whole statement and begins with its newest row, which has the closing balance. */
function startsWithClosingBalance(query: PastTransfersQuery): boolean {
  const { account, after, by, newestFirst, fromOffset, toOffset, fromTime, toTime } = query;
  const isWholeHistory = (after ?? fromOffset ?? toOffset ?? fromTime ?? toTime) === undefined;
  return (
    account !== undefined && by === 'posting' && newestFirst === true && isWholeHistory && includesAllMovements(query)
  );
}

function balancesOfWholeHistory(summary: TextRow, scale: number, { sortsShifted }: QueryRange): RangeBalances {
  const { initial, balance, posted } = closingBalancesIn(summary, scale);
  return { opening: initial, closing: balance, runningBalance: sortsShifted ? posted : undefined };
}

/**
 * Returns the opening and closing balances of the range. No balances are returned if the filters could exclude
 * transfers that move money.
 */
async function readRangeBalances(
  database: HistoryDatabase,
  group: number,
  query: PastTransfersQuery,
  { visible, sortsShifted, start, until }: QueryRange,
): Promise<RangeBalances | undefined> {
  const { account, after, by, fromTime = 0, newestFirst = false, toTime = INFINITE_TIME } = query;
  if (account === undefined || !includesAllMovements(query)) return undefined;
  const upperBound = visible.offset;
  if (by === 'posting' && !sortsShifted) {
    const atOffset = (offset: number): Promise<HistoricalBalance | undefined> =>
      balanceByPosting(database, group, account, { offset }, upperBound);
    const isWhole = start < 0;
    const [atStart, closing] = await Promise.all([
      isWhole ? undefined : atOffset(start),
      atOffset(Math.max(start, until ?? upperBound)),
    ]);
    const opening = isWhole ? closing?.initial : atStart?.balance;
    return opening && closing && { opening, closing: closing.balance, runningBalance: undefined };
  }
  const last = query.toTime === undefined ? MAX_OFFSET : -1;
  const [opening, closing, cursorBalance] = await balancesAtPlaces(
    database,
    { group, account, by, visible: upperBound },
    [
      { time: fromTime, offset: -1 },
      { time: Math.max(fromTime, toTime), offset: last },
      // In a newest-first list, the starting balance must exclude the last transfer of the previous page.
      ...(after ? [{ ...after.place, offset: after.place.offset - (newestFirst ? 1 : 0) }] : []),
    ],
  );
  const first = newestFirst ? closing : opening;
  const runningBalance = (after ? cursorBalance : first)?.posted;
  return opening && closing && runningBalance !== undefined
    ? { opening: opening.balance, closing: closing.balance, runningBalance }
    : undefined;
}

function includesAllMovements({
  side,
  ids,
  transactions,
  kinds,
  codes,
  minAmount,
  maxAmount,
  results,
  ledger,
  labels,
  reconciled,
}: PastTransfersQuery): boolean {
  const filters = [side, ids, transactions, kinds, codes, minAmount, maxAmount, ledger, labels, reconciled];
  return filters.every((filter) => filter === undefined) && (results === undefined || results.includes('ok'));
}
