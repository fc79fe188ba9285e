/** Finds accounts by name, label and balance, with a bounded amount of work per step. */
import { type FundsField, type FundsFilter, storedFundsOf, testOfBounds } from './account-funds';
import { matchesBytes } from './accounting/name-pattern';
import { freeBalanceOf, needsSweep } from './grants/grant-floor';
import { termsOfGrant } from './grants/stored-grants';
import { invariant } from './invariant';
import { type Labels } from './labels/labels';
import { encodeLabels } from './labels/labels-codec';
import { encodedLabelsOfAccount } from './labels/stored-labels';
import { Posting } from './rules/posting';
import { type ReadScope, ScopeSearch } from './scope-search';
import { BLOCK_SIZE, blockOf, firstWhere } from './tables/account-index';
import { ACCOUNT_WAS_FORCED } from './tables/account-table';
import { type Tables } from './tables/tables';

export interface AccountFilter {
  readonly ledger: string | undefined;
  readonly prefix: string;
  /** See name-pattern.ts. It is not indexed, so `prefix` should be its beginning. */
  readonly pattern?: string | undefined;
  readonly labels: Labels;
  readonly scope?: ReadScope | undefined;
  /** Finds only the accounts whose available amount is negative. */
  readonly overdrawn?: boolean | undefined;
  /** Finds only the grants that have expired by this time, in µs, and have money beyond their holds, or a debt. */
  readonly unsweptAt?: number | undefined;
  /** Finds only the accounts whose funds are within bounds, and no in-transit accounts. */
  readonly funds?: FundsFilter | undefined;
}

/** Like `SearchStep`, with one amount in minor units for each candidate. */
export interface AmountStep {
  readonly handles: readonly number[];
  readonly amounts: readonly bigint[];
  readonly next: number | undefined;
}

export interface SearchStep<Account> {
  /** All matches before `next`, in handle order. Other accounts may be among them, so the caller has to check. */
  readonly candidates: readonly Account[];
  /** The handle at which the search continues; undefined at the end. */
  readonly next: number | undefined;
  /** Whether the step has ended at its limit of candidates. Only then does `next` reveal anything about the matches. */
  readonly isFull: boolean;
}

const BLOCKS_PER_STEP = 64;
/** Comparing a block's names with a prefix is much faster than sorting them, so each step sorts only a few blocks. */
const SORTS_PER_STEP = 2;
/** Counts the labels that are indexed, and the accounts whose terms or balances are read. */
const ROW_WORK_PER_STEP = 4 * BLOCK_SIZE;
const SCOPE_WORK_PER_STEP = BLOCKS_PER_STEP * BLOCK_SIZE;

/** Call this after each batch, so that the first search need not read all accounts. */
export function updateAccountIndexes(tables: Tables): void {
  const { count, labelIndex, lockIndex } = tables.accounts;
  // The indexes cannot be rolled back.
  if (tables.journal.isRecording) return;
  lockIndex.update();
  while ((labelIndex.fullBlocks + 1) * BLOCK_SIZE <= count) indexLabels(tables, labelIndex.fullBlocks++, BLOCK_SIZE);
}

function indexLabels(tables: Tables, block: number, size: number): number {
  return tables.accounts.labelIndex.update(block, size, (handle) => encodedLabelsOfAccount(tables, handle));
}

/** Returns at most `limit` handles from `from` on. */
export function searchAccounts(tables: Tables, from: number, limit: number, filter: AccountFilter): SearchStep<number> {
  const candidates: number[] = [];
  const [{ funds }, isWithinBounds] = [filter, testOfBounds(filter.funds?.bounds ?? [])];
  let isFull = false;
  const next = visitAccounts(tables, from, filter, (handle) => {
    if (funds && !isWithinBounds(storedFundsOf(tables, handle, funds.grantsAt))) return true;
    isFull = candidates.length === limit;
    if (!isFull) candidates.push(handle);
    return !isFull;
  });
  return { candidates, next, isFull };
}

/** Like `searchAccounts`, but returns all candidates of the step, each with one amount of its funds. */
export function searchAmounts(tables: Tables, from: number, filter: AccountFilter, field: FundsField): AmountStep {
  const handles: number[] = [];
  const amounts: bigint[] = [];
  const isWithinBounds = testOfBounds(filter.funds?.bounds ?? []);
  const next = visitAccounts(tables, from, filter, (handle) => {
    const funds = storedFundsOf(tables, handle, filter.funds?.grantsAt);
    if (!isWithinBounds(funds)) return true;
    handles.push(handle);
    amounts.push(funds[field]);
    return true;
  });
  return { handles, amounts, next };
}

/**
 * Visits the candidates of one step, whatever their funds, until `visit` returns false. Returns the handle at which the
 * search continues.
 */
function visitAccounts(
  tables: Tables,
  from: number,
  filter: AccountFilter,
  visit: (handle: number) => boolean,
): number | undefined {
  invariant(!tables.isDryRun, 'The accounts of a dry run must not be indexed.');
  const { accounts } = tables;
  const { nameIndex, labelIndex } = accounts;
  const isCandidate = testOfRows(tables, filter);
  const [prefix, hashes] = [Buffer.from(filter.prefix), labelIndex.hashesOf(encodeLabels(filter.labels))];
  const scope = filter.scope && new ScopeSearch(tables, filter.scope);
  const workPerRow = filter.funds?.grantsAt === undefined ? Number((filter.funds ?? filter.pattern) !== undefined) : 4;
  // A search by balance usually reads all blocks, and sorting them would take longer than the search.
  let [sorts, rowWork] = [filter.funds ? SORTS_PER_STEP : 0, 0];
  for (let block = blockOf(Math.max(1, from)); block * BLOCK_SIZE < accounts.count; block++) {
    const first = block * BLOCK_SIZE + 1;
    const hasDoneEnough = rowWork >= ROW_WORK_PER_STEP || (scope?.work ?? 0) >= SCOPE_WORK_PER_STEP;
    if (first > Math.max(1, from) && (block % BLOCKS_PER_STEP === 0 || hasDoneEnough)) return first;
    const size = Math.min(BLOCK_SIZE, accounts.count - first + 1);
    if (hashes.length > 0) rowWork += indexLabels(tables, block, size);
    if ((prefix.length > 0 || scope) && size === BLOCK_SIZE && sorts < SORTS_PER_STEP && nameIndex.sort(block)) sorts++;
    const lists: Positions[] = hashes.map((hash) => labelIndex.find(block, hash));
    if (prefix.length > 0) lists.push(nameIndex.find(block, size, prefix));
    if (filter.funds && prefix.length > 0 && !nameIndex.isSorted(block)) rowWork += size / 4;
    if (scope) lists.push(scope.find(block, size));
    const forced = filter.overdrawn ? forcedIn(tables, first, size) : undefined;
    if (forced) lists.push(overdrawnAmong(tables, first, forced));
    if (filter.unsweptAt !== undefined) lists.push(unsweptIn(tables, first, size, filter.unsweptAt));
    rowWork += filter.unsweptAt === undefined ? (forced?.length ?? 0) : size;
    const positions = intersectionOf(lists, size);
    rowWork += workPerRow * positions.length;
    for (const position of positions) {
      const handle = first + position;
      if (handle >= from && isCandidate(handle) && !visit(handle)) return handle;
    }
  }
  return undefined;
}

/** Returns a test of the conditions that have no index. */
function testOfRows(tables: Tables, { ledger: code, pattern, funds }: AccountFilter): (handle: number) => boolean {
  const { accounts, arena, ledgers } = tables;
  const ledger = code === undefined ? undefined : (ledgers.find(code)?.number ?? -1);
  const patternBytes = pattern === undefined ? undefined : Buffer.from(pattern);
  return (handle) => {
    if (accounts.isAbandoned(handle) || (ledger !== undefined && accounts.ledgerOf(handle) !== ledger)) return false;
    if (patternBytes) {
      const name = accounts.nameRef(handle);
      if (!matchesBytes(patternBytes, arena.pageOf(name), arena.startOf(name), arena.lengthOf(name))) return false;
    }
    if (!funds) return true;
    return !accounts.isInTransit(handle) && (funds.grantsAt === undefined || !termsOfGrant(tables, handle));
  };
}

type Positions = Uint16Array | Uint32Array;

function forcedIn({ accounts }: Tables, first: number, size: number): number[] {
  const positions: number[] = [];
  for (let position = 0; position < size; position++)
    if (accounts.flags(first + position, ACCOUNT_WAS_FORCED) !== 0) positions.push(position);
  return positions;
}

function overdrawnAmong(tables: Tables, first: number, positions: readonly number[]): Positions {
  const posting = new Posting(tables);
  return Uint32Array.from(positions.filter((position) => (posting.headroom(first + position, 'debit') ?? 0n) < 0n));
}

function unsweptIn(tables: Tables, first: number, size: number, time: number): Positions {
  const positions: number[] = [];
  for (let handle = first; handle < first + size; handle++) {
    const terms = termsOfGrant(tables, handle);
    if (terms !== undefined && needsSweep(terms, freeBalanceOf(tables, handle), time)) positions.push(handle - first);
  }
  return Uint32Array.from(positions);
}

const ALL_POSITIONS = Uint16Array.from({ length: BLOCK_SIZE }, (_, position) => position);

function intersectionOf(lists: Positions[], size: number): Positions {
  const [shortest = ALL_POSITIONS.subarray(0, size), ...others] = lists.sort((a, b) => a.length - b.length);
  const found = new Uint16Array(shortest.length);
  let count = 0;
  for (const position of shortest) {
    const isRepeated = count > 0 && position === found[count - 1];
    if (!isRepeated && others.every((list) => list[firstWhere(list, (one) => one >= position)] === position))
      found[count++] = position;
  }
  return found.subarray(0, count);
}
