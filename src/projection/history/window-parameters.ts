/** Declares the parameters of the statements in transfer-windows.ts, and the filters that use them. */
import { type ListCursor, type PastTransfersQuery } from '../../partitions/history';
import { IS_REFUSED_SQL } from '../rows/transfer-parts';
import { AMOUNT_SQL } from '../schema/migrations/amount-blocks';
import { type StoredMember } from './balance-query';
import { scopeParameter } from './read-scope';
import { type SparseIndex, sparseKey } from './sparse-scans';
import { asText, Parameters } from './sql-parameters';
import { KIND_SQL } from './transfer-row';

/**
 * Selects the index to scan. If `hasEffectiveTime` is true, the scan covers only transfers with an explicit effective
 * time, ordered by effective time. Otherwise the scan is in offset order.
 */
export interface IndexScan {
  readonly index:
    | 'all'
    | 'blocks'
    | 'debit'
    | 'credit'
    | 'bothSides'
    | 'tree'
    | 'ids'
    | 'transactions'
    | 'labels'
    | 'refused'
    | 'refusedPayee'
    | 'notPlain';
  /** Makes a window of the label index stop and report it if the labels are common. */
  readonly countsLabels?: boolean;
  /** Makes a window that begins with the account's newest row return the closing balance too. */
  readonly readsClosing?: boolean;
  /** See `canReadInOnePass`. */
  readonly isOnePass?: boolean;
  /** Takes the place of the index `all`. */
  readonly sparse?: SparseIndex;
  readonly hasEffectiveTime: boolean;
  /** True if a scan in offset order returns its rows in order of time; see `sortedWindowSql`. */
  readonly sortsShifted: boolean;
  readonly newestFirst: boolean;
}

/** The bounds of a scan, which starts after `after` and ends at `until`. */
export interface Bounds {
  readonly after: ListCursor;
  /**
   * The end of the scan, or undefined if it is unbounded.
   * - Oldest first: the last offset of the range, or for a scan by time its exclusive end time.
   * - Newest first: the last offset before the range, or for a scan by time its inclusive start time.
   */
  readonly until: number | undefined;
  /** The last offset that is visible to the query. */
  readonly visible: number;
  /** The accounts of the query's tree. */
  readonly members?: readonly StoredMember[] | undefined;
}

export interface WindowSize {
  readonly scanLimit: number;
  readonly resultLimit: number;
}

/** What the values of a window's parameters are taken from. */
export interface WindowRequest {
  readonly group: number;
  readonly scan: IndexScan;
  readonly query: PastTransfersQuery;
  readonly bounds: Bounds;
  readonly size: WindowSize;
}

export const WINDOW = new Parameters<WindowRequest>();

export const PARTITION = WINDOW.declare('partition', 'integer', ({ group }) => group);
export const AFTER_TIME = WINDOW.declare('afterTime', 'bigint', ({ bounds }) => bounds.after.time);
export const AFTER_OFFSET = WINDOW.declare('afterOffset', 'bigint', ({ bounds }) => bounds.after.offset);
export const UNTIL = WINDOW.declare('until', 'bigint', ({ bounds }) => bounds.until);
export const VISIBLE = WINDOW.declare('visible', 'bigint', ({ bounds }) => bounds.visible);
export const SCAN_LIMIT = WINDOW.declare('scanLimit', 'bigint', ({ size }) => size.scanLimit);
export const RESULT_LIMIT = WINDOW.declare('resultLimit', 'bigint', ({ size }) => size.resultLimit);

/** What each index is searched for. */
export const KEYS = {
  account: WINDOW.declare('accountKey', 'bigint', ({ query }) => query.account),
  ids: WINDOW.declare('idsKey', 'jsonb', ({ query }) => query.ids),
  transactions: WINDOW.declare('transactionsKey', 'jsonb', ({ query }) => query.transactions),
  labels: WINDOW.declare('labelsKey', 'jsonb', ({ query }) => query.labels),
  sparse: WINDOW.declare('sparseKey', 'jsonb', ({ query }) => sparseKey(query)),
  refusedPayee: WINDOW.declare(
    'refusedPayeeKey',
    'jsonb',
    ({ group, query: { refusedPayee: payee } }) =>
      payee && { name: payee.name, handle: payee.partition === group ? payee.handle : 0 },
  ),
};

export const ACCOUNT = WINDOW.declare('account', 'bigint', ({ query }) => query.account);
export const SCOPE = WINDOW.declare('scope', 'jsonb', ({ query }) => query.scope && scopeParameter(query.scope));
export const LABELS_AT = WINDOW.declare('labelsAt', 'bigint', ({ group, query }) => query.labelsAt?.[group]);

/** Returns a condition that also holds if the parameter has no value. */
export function ifGiven(parameter: string, condition: string): string {
  return `(${asText(parameter)} IS NULL OR ${condition})`;
}

export function elementsSql(jsonArray: string, cast = ''): string {
  return `ARRAY(SELECT jsonb_array_elements_text(${jsonArray})${cast})`;
}

export const SIDE = WINDOW.declare('side', 'text', ({ query }) => query.side);
/** An incoming cross-partition transfer appears only in lists for its payee. */
const ACCOUNT_FILTER = `(${asText(ACCOUNT)} IS NOT NULL OR NOT starts_with(t.kind, 'arrival_')) AND
       (${asText(ACCOUNT)} IS NULL OR t.debit_account = ${ACCOUNT} AND ${SIDE} IS DISTINCT FROM 'credit'
          OR t.credit_account = ${ACCOUNT} AND ${SIDE} IS DISTINCT FROM 'debit')`;

/** With one partition, a row with one of the excluded results names no payee's account either. */
export function namesPayeeSql(row: string): string {
  return `${row}.result NOT IN ('linked_transfer_failed', 'exists_with_different_transfers', 'credit_account_not_found')`;
}

export const MEMBERS = WINDOW.declare('members', 'bigint[]', ({ bounds }) =>
  bounds.members?.map(({ handle }) => handle),
);
export const REFUSED_TO = WINDOW.declare('refusedTo', 'jsonb', ({ query }) => query.refusedTo);

export function isRefusedToTreeSql(row: string): string {
  return `${row}.${IS_REFUSED_SQL} AND ${namesPayeeSql(row)} AND ${row}.unknown_credit = ANY (${elementsSql(REFUSED_TO)})`;
}

const TREE_FILTER = `(t.debit_account = ANY (${MEMBERS}) AND ${SIDE} IS DISTINCT FROM 'credit'
          OR (t.credit_account = ANY (${MEMBERS}) OR ${isRefusedToTreeSql('t')}) AND ${SIDE} IS DISTINCT FROM 'debit')`;

const RESULTS = WINDOW.declare('results', 'jsonb', ({ query }) => query.results);
const RESULT_FILTER = ifGiven(RESULTS, `(SELECT ${RESULTS}) ? t.result`);

/** In a list by effective time, the scan in offset order leaves the dated transfers to the other scan. */
const DATES = WINDOW.declare('dates', 'text', ({ query, scan }) =>
  query.by === 'posting' || scan.hasEffectiveTime ? 'all' : 'undated',
);
const DATE_FILTER = `(${DATES} = 'all' OR t.effective_time IS NULL)`;

const LABELS = WINDOW.declare('labels', 'jsonb', ({ query }) => query.labels);
const LABEL_FILTER = ifGiven(LABELS, `t.labels @> (SELECT ${LABELS})`);

export const LEDGER = WINDOW.declare('ledger', 'text', ({ query }) => query.ledger);
const LEDGER_FILTER = ifGiven(LEDGER, `t.ledger = ${LEDGER}`);

const KINDS = WINDOW.declare('kinds', 'jsonb', ({ query }) => query.kinds);
const KIND_FILTER = ifGiven(KINDS, `${KIND_SQL} = ANY (${elementsSql(KINDS)})`);

const CODES = WINDOW.declare('codes', 'jsonb', ({ query }) => query.codes?.map(String));
const CODE_FILTER = ifGiven(CODES, `t.code = ANY (${elementsSql(CODES, '::bigint')})`);

export const MIN_AMOUNT = WINDOW.declare('minAmount', 'numeric', ({ query }) => query.minAmount);
export const MAX_AMOUNT = WINDOW.declare('maxAmount', 'numeric', ({ query }) => query.maxAmount);
const KEEPS_REFUSED_SENDS = WINDOW.declare('keepsRefusedSends', 'boolean', ({ query }) => !!query.keepsRefusedSends);
const AMOUNT_FILTER = `(${ifGiven(MIN_AMOUNT, `${AMOUNT_SQL} >= ${MIN_AMOUNT}`)}
          AND ${ifGiven(MAX_AMOUNT, `${AMOUNT_SQL} <= ${MAX_AMOUNT}`)}
        OR ${KEEPS_REFUSED_SENDS} AND t.id = t.group_id AND t.result <> 'ok')`;

const IDS = WINDOW.declare('ids', 'jsonb', ({ query, scan }) => (scan.index === 'ids' ? undefined : query.ids));
const ID_FILTER = ifGiven(IDS, `t.id = ANY (${elementsSql(IDS)})`);

const MATCH_KEY = WINDOW.declare('matchKey', 'text', ({ query }) => query.reconciled?.key);
const IS_MATCHED = WINDOW.declare('isMatched', 'boolean', ({ query }) => query.reconciled?.isMatched);
/** A post or reversal inherits labels, so its own match ends with its id; see `labelSuffix`. */
const HAS_MATCH_SQL = `(t.labels ->> ${MATCH_KEY} IS NOT NULL AND
  (t.refers_to IS NULL OR right(t.labels ->> ${MATCH_KEY}, length(t.id) + 5) = ' for ' || t.id))`;
const IS_OPEN_HOLD_SQL = `(SELECT h.status = 'pending' FROM ledger.holds h WHERE h.partition = t.partition AND h.number = t.hold)`;
const DAYS_KEY = WINDOW.declare('daysKey', 'text', ({ query }) => query.reconciled?.orDays?.key);
const FIRST_DAY = WINDOW.declare('firstDay', 'text', ({ query }) => query.reconciled?.orDays?.firstDay);
const LAST_DAY = WINDOW.declare('lastDay', 'text', ({ query }) => query.reconciled?.orDays?.lastDay);
/** Instalments have a second day. A transfer without days was booked from its line, or matched by an early version. */
const MAY_HAVE_DAYS_SQL = `${DAYS_KEY} IS NOT NULL AND coalesce(
  left(t.labels ->> ${DAYS_KEY}, 10) COLLATE "C" BETWEEN ${FIRST_DAY} AND ${LAST_DAY}
    OR t.labels ->> ${DAYS_KEY} LIKE '__________ ____-%',
  t.labels ->> ${MATCH_KEY} <> t.id)`;
const MATCH_FILTER = ifGiven(
  MATCH_KEY,
  `(${HAS_MATCH_SQL} = ${IS_MATCHED} OR ${MAY_HAVE_DAYS_SQL}) AND (t.amount_moved <> 0 OR ${IS_OPEN_HOLD_SQL})`,
);

function allOf(...filters: string[]): string {
  return `\n       ${filters.join('\n   AND ')}`;
}

const RARE_FILTERS = allOf(LEDGER_FILTER, KIND_FILTER, CODE_FILTER, AMOUNT_FILTER, ID_FILTER, MATCH_FILTER);

/** Postgres sets up every expression of a plan for each run, so a list without some filters has a statement without them. */
export type FilterSet = 'ok' | 'okUndated' | 'okOfAll' | 'common' | 'rare';

export function filtersSqlOf(set: FilterSet, isTree: boolean): string {
  if (set === 'ok') return `t.kind <> 'crossing' AND t.result = 'ok'`;
  if (set === 'okUndated') return `${filtersSqlOf('ok', isTree)} AND t.effective_time IS NULL`;
  if (set === 'okOfAll') return `${filtersSqlOf('ok', isTree)} AND NOT starts_with(t.kind, 'arrival_')`;
  const ownerFilter = `t.kind <> 'crossing' AND ${isTree ? TREE_FILTER : ACCOUNT_FILTER}`;
  const common = allOf(ownerFilter, RESULT_FILTER, DATE_FILTER, LABEL_FILTER);
  return set === 'rare' ? `${common} AND ${RARE_FILTERS}` : common;
}

/** Returns the smallest set of conditions that has what the scan's index leaves to check. */
export function filterSetOf(scan: IndexScan, query: PastTransfersQuery): FilterSet {
  if (hasRareFilters(scan, query)) return 'rare';
  const { account, by, labels, results, tree } = query;
  if (results?.length !== 1 || results[0] !== 'ok') return 'common';
  const isLogOrder = by === 'posting' && !scan.sortsShifted;
  if (scan.index === 'labels' && isLogOrder && account === undefined && !tree) return 'okOfAll';
  const isBothSides = scan.index === 'bothSides' || (scan.index === 'tree' && !query.side);
  if (!isBothSides || labels) return 'common';
  return by === 'posting' || scan.hasEffectiveTime ? 'ok' : 'okUndated';
}

export function hasRareFilters({ index }: IndexScan, query: PastTransfersQuery): boolean {
  const { ledger, kinds, codes, minAmount, maxAmount, ids, reconciled, labelsAt } = query;
  const filter = ledger ?? kinds ?? codes ?? minAmount ?? maxAmount ?? reconciled ?? labelsAt;
  return filter !== undefined || (ids !== undefined && index !== 'ids');
}
