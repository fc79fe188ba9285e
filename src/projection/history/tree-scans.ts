/**
 * Reads a window of the transfers of several accounts. Each account's next offsets come from the indexes of debits and
 * credits, and only the rows of the first ones are fetched, so other accounts' transfers cost nothing.
 */
import { IS_REFUSED_SQL } from '../rows/transfer-parts';
import { type AccountScan, accountScanSql } from './account-scans';
import { type StoredMember } from './balance-query';
import { isRefusedToTreeSql, namesPayeeSql, MEMBERS, PARTITION, REFUSED_TO, SIDE, WINDOW } from './window-parameters';

/** A window can read as many offsets from each account as it has rows, so it is smaller for a large tree. */
const MAX_TREE_WINDOW_ROWS = { small: 1_024, large: 256 };
const MAX_ACCOUNTS_OF_SMALL_TREE = 32;

export function isLargeTree(members: readonly StoredMember[] = []): boolean {
  return members.length > MAX_ACCOUNTS_OF_SMALL_TREE;
}

export function maxTreeWindowRows(members: readonly StoredMember[] | undefined): number {
  return MAX_TREE_WINDOW_ROWS[isLargeTree(members) ? 'large' : 'small'];
}

/** These bounds let Postgres skip the parts of the table from before an account was opened, and after its last use. */
const FIRST_OFFSETS = WINDOW.declare('firstOffsets', 'bigint[]', ({ bounds }) =>
  bounds.members?.map(({ openedOffset }) => openedOffset),
);
const LAST_OFFSETS = WINDOW.declare('lastOffsets', 'bigint[]', ({ bounds, query: { results } }) =>
  bounds.members?.map(({ changedOffset, totals }) => {
    // A refusal changes no total. Nor does the row of a hold that an earlier step has placed under older rules.
    const mayHaveLaterRows =
      (results?.some((result) => result !== 'ok') ?? true) ||
      /[1-9]/.test(`${totals.debitsPending} ${totals.creditsPending}`);
    return mayHaveLaterRows ? bounds.visible : changedOffset;
  }),
);
const ACCOUNTS_SQL = `unnest(${MEMBERS}, ${FIRST_OFFSETS}, ${LAST_OFFSETS}) a (handle, first_offset, last_offset)`;

/** Returns the condition for the rows that belong to the list of the tree. */
export function isInTreeSql(row: string): string {
  return `(${row}.debit_account = ANY (${MEMBERS}) OR ${row}.credit_account = ANY (${MEMBERS}) OR ${isRefusedToTreeSql(row)})`;
}

export interface TreeWindow extends Omit<AccountScan, 'account' | 'side'> {
  /** The columns by which the list is ordered. */
  readonly position: string;
  readonly order: string;
  readonly isLarge: boolean;
  /** False if the list has both sides and no refusals. */
  readonly hasFilters: boolean;
}

/** Returns a FROM list with the rows `t` of a window. */
export function treeWindowSql(window: TreeWindow): string {
  const { position, order, range, columns, limit, isLarge, hasFilters } = window;
  const first = `ORDER BY ${order} LIMIT ${limit}`;
  const ofSide = (side: 'debit' | 'credit'): string => {
    const ownRange = `t.log_offset BETWEEN a.first_offset AND a.last_offset AND ${range}`;
    const next = (rows: string): string =>
      accountScanSql({ ...window, columns: position, account: 'a.handle', side, range: ownRange, limit: rows });
    // Only the accounts whose next rows come first can have a row in the window.
    const accounts = isLarge ? `(SELECT a.* FROM ${ACCOUNTS_SQL}, LATERAL ${next('1')} t ${first}) a` : ACCOUNTS_SQL;
    const isWanted = hasFilters ? `WHERE coalesce(${SIDE}, '${side}') = '${side}'` : '';
    return `(SELECT t.* FROM ${accounts}, LATERAL ${next(limit)} t ${isWanted} ${first})`;
  };
  const refusals = `(SELECT t.* FROM jsonb_array_elements_text(${REFUSED_TO}) payee, LATERAL (
    SELECT ${position} FROM ledger.transfers t
     WHERE t.unknown_credit = payee AND t.${IS_REFUSED_SQL} AND ${namesPayeeSql('t')} AND ${range} ${first}) t ${first})`;
  const sources = [ofSide('debit'), ofSide('credit'), ...(hasFilters ? [refusals] : [])];
  return `(SELECT t.log_offset FROM (${sources.join(' UNION ')}) t ${first}) o,
    LATERAL (SELECT ${columns} FROM ledger.transfers t WHERE t.partition = ${PARTITION} AND t.log_offset = o.log_offset OFFSET 0) t`;
}
