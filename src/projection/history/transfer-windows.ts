/**
 * Reads transfers one window at a time. Each statement scans a bounded number of rows in index order, returns the rows
 * that pass the filters, and reports how far it has read. This way no query occupies the database for long, whatever
 * filters the query has. See {@link Restriction} for the exception.
 */
import { type ListCursor, type PastTransfersQuery } from '../../partitions/history';
import { type TextRow } from '../database';
import { IS_NOT_PLAIN_SQL, IS_REFUSED_SQL } from '../rows/transfer-parts';
import { approximateSql, BLOCKS_END_SQL, OFFSETS_PER_BLOCK } from '../schema/migrations/amount-blocks';
import { batchTimeSql } from '../schema/migrations/shifted-records';
import { accountScanSql } from './account-scans';
import { closingBalanceSql } from './balance-query';
import { parseSafeInteger } from './number-parsing';
import { type HistoryDatabase, type HistoryStatement } from './history-database';
import { type QueryRange, STATE_COLUMNS_SQL } from './query-range';
import { transferInScopeSql } from './read-scope';
import { sparseWindowSql } from './sparse-scans';
import { labelsBeforeChangeSql, cutSql, microsSql, offsetBeforeSql, timestampOfSql } from './sql-fragments';
import { asText, type NumberedSql } from './sql-parameters';
import { COLUMN, integerIn, parseStoredRows, type StoredRow, storedRowsSql, timeIn } from './transfer-row';
import { isInTreeSql, isLargeTree, treeWindowSql } from './tree-scans';
import {
  ACCOUNT,
  AFTER_OFFSET,
  AFTER_TIME,
  elementsSql,
  filtersSqlOf,
  type FilterSet,
  filterSetOf,
  hasRareFilters,
  ifGiven,
  type IndexScan,
  KEYS,
  LABELS_AT,
  LEDGER,
  MAX_AMOUNT,
  MIN_AMOUNT,
  namesPayeeSql,
  PARTITION,
  RESULT_LIMIT,
  SCAN_LIMIT,
  SCOPE,
  UNTIL,
  VISIBLE,
  WINDOW,
  type WindowRequest,
  type WindowSize,
} from './window-parameters';

/** A transfer's row, with its position in the list. */
export interface ListedRow {
  readonly row: StoredRow;
  readonly reversedBy: readonly string[];
  readonly position: ListCursor;
}

const AFTER_TIME_SQL = timestampOfSql(AFTER_TIME);
const UNTIL_TIME_SQL = timestampOfSql(UNTIL);
const CLOSING_BALANCE_SQL = closingBalanceSql(ACCOUNT, VISIBLE);

const INDEX_CONDITIONS: Record<Exclude<IndexScan['index'], 'labels'>, string> = {
  all: 'true',
  blocks: 'true',
  debit: `t.debit_account = ${KEYS.account}`,
  credit: `t.credit_account = ${KEYS.account}`,
  bothSides: `${KEYS.account} IN (t.debit_account, t.credit_account)`,
  tree: isInTreeSql('t'),
  ids: `t.id = ANY (${elementsSql(KEYS.ids)})`,
  transactions: `t.group_id = ANY (${elementsSql(KEYS.transactions)})`,
  refused: `t.${IS_REFUSED_SQL}`,
  refusedPayee: `t.unknown_credit = ${KEYS.refusedPayee} ->> 'name' AND t.${IS_REFUSED_SQL}
    AND t.credit_account IS DISTINCT FROM (${KEYS.refusedPayee} ->> 'handle')::bigint
    AND ${namesPayeeSql('t')}`,
  notPlain: `t.${IS_NOT_PLAIN_SQL}`,
};

/** Looks up each id on its own. Without statistics, Postgres would rather read the whole range of offsets. */
function rowsOfIdsSql(index: 'ids' | 'transactions'): string {
  const column = index === 'ids' ? 'id' : 'group_id';
  return `(SELECT t.* FROM (SELECT DISTINCT jsonb_array_elements_text(${KEYS[index]})) wanted (id),
    LATERAL (SELECT * FROM ledger.transfers t WHERE t.${column} = wanted.id OFFSET 0) t)`;
}

const EARLIER_LABELS_SQL = `CASE WHEN ${asText(LABELS_AT)} IS NOT NULL THEN ${labelsBeforeChangeSql(LABELS_AT)}::text END`;

/**
 * Whether one aggregate can count a window and return its rows, which halves the work of Postgres. The window then
 * returns every row that passes the filters, so it should not be larger than the page.
 */
export function canReadInOnePass(scan: IndexScan, query: PastTransfersQuery, { members }: QueryRange): boolean {
  if (isLargeTree(members)) return false;
  return !scan.sortsShifted && !query.scope && !hasRareFilters(scan, query);
}

const IDS_SQL = `array_agg(t.id) FILTER (WHERE t.result = 'ok') AS ids`;
const IS_REVERSAL_SQL = `t.kind IN ('reversal', 'arrival_reversal') AND t.result = 'ok'`;
const REVERSAL_SQL = 'ARRAY[t.refers_to, t.id, t.log_offset::text]';
/** The reversals of the transfers `ids` up to the visible offset. IS TRUE keeps the planner from using another index. */
const REVERSALS_OF_IDS_SQL = `ARRAY(
  SELECT ${REVERSAL_SQL} FROM ledger.transfers t
   WHERE t.refers_to = ANY (ids) AND t.refers_to IS NOT NULL AND (${IS_REVERSAL_SQL} AND t.log_offset <= ${VISIBLE}) IS TRUE)`;
/**
 * A reversal has the accounts of the transfer that it reverses, and is newer. So a window that begins with an account's
 * newest row contains all reversals of its rows, which saves an index search for each.
 */
const OWN_REVERSALS_SQL = `array_agg(${REVERSAL_SQL}) FILTER (WHERE t.refers_to IS NOT NULL AND ${IS_REVERSAL_SQL}) AS own_reversals`;

/** Returns the condition for rows within the scan's bounds, in the order of a column of times. */
function timeRangeSql(time: string, newestFirst: boolean): string {
  return newestFirst
    ? `${time} IS NOT NULL AND (${time}, t.log_offset) < (${AFTER_TIME_SQL}, ${AFTER_OFFSET})
       AND ${time} >= coalesce(${UNTIL_TIME_SQL}, timestamptz '-infinity') AND t.log_offset <= ${VISIBLE}`
    : `${time} IS NOT NULL AND (${time}, t.log_offset) > (${AFTER_TIME_SQL}, ${AFTER_OFFSET})
       AND (${time}, t.log_offset) < (coalesce(${UNTIL_TIME_SQL}, timestamptz 'infinity'),
                                      CASE WHEN ${asText(UNTIL)} IS NULL THEN ${2n ** 63n - 1n} ELSE -1 END)
       AND t.log_offset <= ${VISIBLE}`;
}

/** Returns the condition for the part of the index that lies within the scan's bounds. */
function rangeSql(scan: IndexScan): string {
  if (scan.hasEffectiveTime) return timeRangeSql('t.effective_time', scan.newestFirst);
  const [low, high] = offsetBoundsSql(scan);
  return `t.log_offset > ${low} AND t.log_offset <= ${high}`;
}

/** Returns the offset before that part, and its last offset. */
function offsetBoundsSql({ sortsShifted, newestFirst }: IndexScan): readonly [string, string] {
  const offset = newestFirst ? `${AFTER_OFFSET} - 1` : AFTER_OFFSET;
  const from = sortsShifted ? `(SELECT ${cutSql(AFTER_TIME_SQL, offset, PARTITION)})` : offset;
  const to = sortsShifted
    ? `(SELECT ${offsetBeforeSql(UNTIL_TIME_SQL, PARTITION)} WHERE ${asText(UNTIL)} IS NOT NULL)`
    : UNTIL;
  const [low, high] = newestFirst ? [`coalesce(${to}, -1)`, from] : [from, to];
  return [low, `least(${high}, ${VISIBLE})`];
}

/**
 * Returns SQL for a window that skips the blocks without the wanted ledger or amounts. The limits keep
 * Postgres from reading the ranges in parallel, so they stay in order, and only as many are read as the window needs.
 */
function blockWindowSql(scan: IndexScan): string {
  const [low, high] = offsetBoundsSql(scan);
  const direction = scan.newestFirst ? 'DESC' : 'ASC';
  const [min, max] = [MIN_AMOUNT, `coalesce(${MAX_AMOUNT}, 1e38)`].map(approximateSql);
  // Only the first block can lack rows within the bounds.
  const blocks = `(SELECT DISTINCT ON (first_offset) first_offset, first_offset + ${OFFSETS_PER_BLOCK - 1} FROM ledger.amount_blocks
     WHERE first_offset > ${low} - ${OFFSETS_PER_BLOCK} AND first_offset <= ${high} AND ${ifGiven(LEDGER, `ledger = ${LEDGER}`)}
       AND amounts[width_bucket((SELECT ${max}), amounts)] >= (SELECT ${min})
     ORDER BY first_offset ${direction} LIMIT ${SCAN_LIMIT} + 1)`;
  const newest = `(SELECT ${BLOCKS_END_SQL}, ${VISIBLE} LIMIT 1)`;
  return `(${(scan.newestFirst ? [newest, blocks] : [blocks, newest]).join(' UNION ALL ')}) r (first_offset, last_offset),
    LATERAL (SELECT t.* FROM ledger.transfers t
              WHERE t.partition = ${PARTITION} AND t.log_offset > greatest(r.first_offset - 1, ${low})
                AND t.log_offset <= least(r.last_offset, ${high})
              ORDER BY t.log_offset ${direction} LIMIT ${SCAN_LIMIT}) t
    LIMIT ${SCAN_LIMIT}`;
}

/**
 * Returns SQL for the rows whose times fall into the window `w`, which was read in offset order and ends at `z` if it
 * is full. Rows that are shifted out of the window are left to another window. A row that is shifted into the window
 * must have crossed one of the window's two ends, so only the runs across those ends are read.
 * @param condition selects the rows that the scan's index covers
 */
function sortedWindowSql(condition: string, newestFirst: boolean): string {
  const isFullSql = `e.seen = ${SCAN_LIMIT}`;
  const [start, end] = [AFTER_TIME_SQL, `(CASE WHEN ${isFullSql} THEN z.time ELSE ${UNTIL_TIME_SQL} END)`];
  const upTo = newestFirst ? '>=' : '<=';
  return `(
    SELECT t.* FROM (
      SELECT * FROM w
      UNION ALL
      SELECT t.* FROM (SELECT * FROM ledger.shifted_across(${start}) UNION SELECT * FROM ledger.shifted_across(${end})) s,
             LATERAL (SELECT t.* FROM ledger.transfers t
                       WHERE t.partition = s.partition AND t.log_offset BETWEEN s.first_offset AND s.last_offset OFFSET 0) t
       WHERE ${start} ${upTo} s.time AND (s.time ${upTo} ${end}) IS NOT FALSE
         AND t.log_offset NOT IN (SELECT log_offset FROM w) AND ${condition}) t
     WHERE ${timeRangeSql('t.time', newestFirst)}
       AND (NOT ${isFullSql} OR (t.time, t.log_offset) ${upTo} (z.time, z.log_offset)))`;
}

/**
 * Limits a list to the transfers of one account, of a tree or of a caller's scope. The end of a window can become a page
 * token. A window over the whole log ends at a mere log position, but the end of any other window would reveal the
 * labels, id or effective time of its last row. Such windows therefore count only the rows within the restriction.
 */
type Restriction = 'none' | 'account' | 'tree' | 'scope';

const RESTRICTION_SQL: Record<Restriction, (row: string) => string> = {
  none: () => 'true',
  // IS TRUE keeps the planner from reading the whole account instead of using the scan's index.
  account: (row) => `(${ACCOUNT} IN (${row}.debit_account, ${row}.credit_account)) IS TRUE`,
  tree: (row) => `${isInTreeSql(row)} IS TRUE`,
  scope: (row) => transferInScopeSql(SCOPE, row),
};

function restrictionOf({ index }: IndexScan, { account, tree, scope }: PastTransfersQuery): Restriction {
  if (scope) return 'scope';
  if (index !== 'ids' && index !== 'transactions' && index !== 'labels') return 'none';
  return tree ? 'tree' : account === undefined ? 'none' : 'account';
}

/** What the text of a statement depends on, apart from its scan. */
interface Variant {
  readonly restriction: Restriction;
  readonly filters: FilterSet;
  readonly isLarge: boolean;
  /** Whether a window in one pass has to return the time of its end, as in a list by effective time. */
  readonly isTimed: boolean;
}

/**
 * A label is common if it has this many rows. The label index is slow for such a label, because the index returns all
 * matches for every window.
 */
const MIN_ROWS_OF_COMMON_LABEL = 2_000;
const LABEL_MATCHES_SQL = `m AS MATERIALIZED (SELECT * FROM ledger.transfers_with_labels(${KEYS.labels}, ${MIN_ROWS_OF_COMMON_LABEL}))`;

function statementSql(scan: IndexScan, { restriction, filters, isLarge, isTimed }: Variant): string {
  const { index, sparse, hasEffectiveTime, sortsShifted, newestFirst, countsLabels } = scan;
  const range = rangeSql(scan);
  const columns = hasEffectiveTime ? ['effective_time', 'log_offset'] : ['log_offset'];
  const orderSql = (alias: string, backwards: boolean): string =>
    columns.map((column) => `${alias}.${column}${backwards ? ' DESC' : ''}`).join(', ');
  const windowSql = `${range} ORDER BY ${orderSql('t', newestFirst)} LIMIT ${SCAN_LIMIT}`;
  const restrictionSql = RESTRICTION_SQL[restriction];
  const isWholeLog = index === 'all' && !hasEffectiveTime;
  const labelledSql = countsLabels ? 'm t' : `ledger.transfers_with_labels(${KEYS.labels}, NULL) t`;
  // The matches are sorted first, so that their rows are only looked up until the window is full.
  const labelWindowSql =
    restriction === 'none'
      ? `${labelledSql} WHERE ${windowSql}`
      : `(SELECT t.* FROM ${labelledSql} WHERE ${range} ORDER BY ${orderSql('t', newestFirst)} OFFSET 0) t
         WHERE (SELECT ${restrictionSql('u')} FROM ledger.transfers u
                 WHERE u.partition = ${PARTITION} AND u.log_offset = t.log_offset) AND ${windowSql}`;
  const offsetsSql = sparse
    ? sparseWindowSql(sparse, { key: KEYS.sparse, range, order: orderSql('t', newestFirst), limit: SCAN_LIMIT })
    : index === 'labels' && `SELECT t.log_offset FROM ${labelWindowSql}`;
  const indexSql = sparse || index === 'labels' ? 'true' : INDEX_CONDITIONS[index];
  const condition = offsetsSql
    ? `t.log_offset = ANY (ARRAY(${offsetsSql}))`
    : `${indexSql} AND ${isWholeLog ? 'true' : restrictionSql('t')} AND ${windowSql}`;
  // Without statistics, the partition looks selective, and Postgres would read every row through the primary key.
  const partitionSql = `(t.partition = ${PARTITION})${hasEffectiveTime && !offsetsSql ? ' IS TRUE' : ''}`;
  const tableSql = index === 'ids' || index === 'transactions' ? rowsOfIdsSql(index) : 'ledger.transfers';
  const filtersSql = `${filtersSqlOf(filters, index === 'tree' || restriction === 'tree')} AND ${isWholeLog || sparse ? restrictionSql('t') : 'true'}`;
  const textSql = storedRowsSql(
    ACCOUNT,
    filters === 'rare' ? `coalesce(${EARLIER_LABELS_SQL}, t.labels::text)` : undefined,
  );
  const coveredSql = `${indexSql} AND ${restrictionSql('t')}`;
  const rowsSql = sortsShifted ? sortedWindowSql(coveredSql, newestFirst) : 'w';
  const listOrderSql = `${sortsShifted ? `t.time${newestFirst ? ' DESC' : ''}, ` : ''}${orderSql('t', newestFirst)}`;
  const endTimeSql = sortsShifted ? batchTimeSql('w') : hasEffectiveTime ? 'w.effective_time' : 'w.time';
  const usedSql = scan.isOnePass
    ? columnsUsedIn(textSql, filtersSql, scan.readsClosing ? CLOSING_BALANCE_SQL.aggregate : '')
    : 't.*';
  const accountScan = { range, hasEffectiveTime, newestFirst, limit: SCAN_LIMIT };
  const sideSql = (side: 'debit' | 'credit'): string =>
    accountScanSql({ ...accountScan, columns: usedSql, account: KEYS.account, side });
  const order = orderSql('t', newestFirst);
  const tree = { ...accountScan, position: orderSql('t', false), order, columns: usedSql, isLarge };
  const sources: Partial<Record<IndexScan['index'], () => string>> = {
    debit: () => `${sideSql('debit')} t`,
    credit: () => `${sideSql('credit')} t`,
    bothSides: () => `(${sideSql('debit')} UNION ALL ${sideSql('credit')}) t ORDER BY ${order} LIMIT ${SCAN_LIMIT}`,
    tree: () => treeWindowSql({ ...tree, hasFilters: filters !== 'ok' && filters !== 'okUndated' }),
    blocks: () => blockWindowSql(scan),
  };
  const scannedSql = `SELECT t.* FROM ${sources[index]?.() ?? `${tableSql} t WHERE ${partitionSql} AND ${condition}`}`;
  const matchesSql = `SELECT t.* FROM ${rowsSql} t WHERE ${filtersSql} ORDER BY ${listOrderSql} LIMIT ${RESULT_LIMIT}`;
  const endSql = `SELECT w.log_offset, ${endTimeSql} AS time
    FROM (SELECT partition, log_offset, time, effective_time FROM w ORDER BY ${orderSql('w', !newestFirst)} LIMIT 1) w OFFSET 0`;
  return summarySql(scan, isTimed, { scannedSql, filtersSql, textSql, matchesSql, endSql });
}

/** Lists the columns of `t` in these expressions. With any other column, each branch of a union needs a further step. */
function columnsUsedIn(...expressions: string[]): string {
  return [...new Set(expressions.join().match(/\bt\.\w+/g))].join(', ');
}

/** Returns the aggregates that find the last row of a window in one pass, and the columns with its position. */
function onePassEndSql(
  { hasEffectiveTime, newestFirst }: IndexScan,
  isTimed: boolean,
): Record<'aggregates' | 'columns', string> {
  const last = newestFirst ? 'min' : 'max';
  const aggregates = `${last}(t.log_offset) AS seen_offset`;
  if (!isTimed) return { aggregates, columns: 'e.seen_offset::text' };
  // Without shifted records, the posting time rises with the offset.
  if (!hasEffectiveTime)
    return {
      aggregates: `${aggregates}, ${last}(t.time) AS seen_time`,
      columns: `e.seen_offset::text, ${microsSql('e.seen_time')} AS seen_time`,
    };
  // Postgres can compare arrays but not rows in an aggregate, so the offset is written as a time.
  return {
    aggregates: `${last}(ARRAY[t.effective_time, ${timestampOfSql('t.log_offset')}]) AS place`,
    columns: `${microsSql('e.place[2]')} AS seen_offset, ${microsSql('e.place[1]')} AS seen_time`,
  };
}

/** Returns the statement whose only row summarizes the window `scannedSql`. The last two parts read that window as `w`. */
function summarySql(
  scan: IndexScan,
  isTimed: boolean,
  {
    scannedSql,
    filtersSql,
    textSql,
    matchesSql,
    endSql,
  }: Record<`${'scanned' | 'filters' | 'text' | 'matches' | 'end'}Sql`, string>,
): string {
  const { countsLabels, readsClosing, isOnePass } = scan;
  const end = onePassEndSql(scan, isTimed);
  const closing = readsClosing ? CLOSING_BALANCE_SQL : undefined;
  const tables = [
    ...(countsLabels ? [LABEL_MATCHES_SQL] : []),
    ...(isOnePass ? [] : [`w AS MATERIALIZED (${scannedSql})`]),
  ];
  const countSql = `count(*) AS seen${closing ? `, ${closing.aggregate}` : ''}`;
  const hasOwnReversals = isOnePass && readsClosing;
  const windowSql = isOnePass
    ? `(SELECT ${countSql}, ${end.aggregates},
               ${hasOwnReversals ? OWN_REVERSALS_SQL : IDS_SQL}, ${textSql} FILTER (WHERE ${filtersSql}) AS rows
          FROM (${scannedSql}) t) e`
    : `(SELECT ${countSql} FROM w t) e
       LEFT JOIN LATERAL (${endSql}) z ON true
       LEFT JOIN LATERAL (SELECT ${textSql} AS rows, ${IDS_SQL} FROM (${matchesSql}) t) f ON true`;
  return `
${tables.length === 0 ? '' : `WITH ${tables.join(', ')}`}
SELECT ${STATE_COLUMNS_SQL}, e.seen::text, rows::text,
       array_to_json(${hasOwnReversals ? 'own_reversals' : REVERSALS_OF_IDS_SQL}) AS reversals,
       ${isOnePass ? end.columns : `${microsSql('z.time')} AS seen_time, z.log_offset::text AS seen_offset`}
       ${countsLabels ? ', (SELECT count(*) FROM m)::text AS label_matches' : ''} ${closing ? `, ${closing.columns}` : ''}
  FROM ${windowSql}
  LEFT JOIN ledger.checkpoint c ON c.partition = ${PARTITION}`;
}

type WindowStatement = HistoryStatement & NumberedSql<WindowRequest>;
const STATEMENTS = new Map<string, WindowStatement>();

/** A window that reads at most this many rows is as quick as a page in one pass, even if it has to sort them. */
const MAX_SHORT_WINDOW_ROWS = 128;

function isShort({ scan, query, size }: WindowRequest): boolean {
  if (scan.isOnePass) return true;
  const isPlain =
    (query.by === 'posting' || query.account !== undefined) &&
    !query.scope &&
    !query.tree &&
    !hasRareFilters(scan, query);
  return isPlain && size.scanLimit <= MAX_SHORT_WINDOW_ROWS && (scan.index !== 'labels' || scan.countsLabels === true);
}

function cachedStatementOf({ scan, query, bounds }: WindowRequest): WindowStatement {
  const [restriction, filters] = [restrictionOf(scan, query), filterSetOf(scan, query)];
  const isLarge = scan.index === 'tree' && isLargeTree(bounds.members);
  const isTimed = scan.isOnePass === true && query.by === 'effective';
  // Postgres keeps only 63 bytes of a name.
  const name =
    `history ${scan.sparse ?? scan.index}${scan.countsLabels ? ' counted' : ''}${restriction === 'none' ? '' : ` of ${restriction}`}` +
    `${scan.hasEffectiveTime ? ' dated' : ''}${scan.sortsShifted ? ' sorted' : ''}${scan.newestFirst ? ' desc' : ''}` +
    `${isLarge ? ' large' : ''} ${filters}${isTimed ? ' timed' : scan.isOnePass ? ' once' : ''}${scan.readsClosing ? ' closing' : ''}`;
  return STATEMENTS.getOrInsertComputed(name, () => ({
    name,
    readsCheckpoint: true,
    ...WINDOW.build(statementSql(scan, { restriction, filters, isLarge, isTimed })),
  }));
}

export interface Window {
  /** The statement's only row, which also has the state of the projection and any closing balance. */
  readonly summary: TextRow;
  readonly rows: readonly ListedRow[];
  /** The position up to which the window was scanned, or undefined if the scan reached its end. */
  readonly scannedTo: ListCursor | undefined;
  readonly hasCommonLabels?: boolean;
}

export async function readWindow(database: HistoryDatabase, request: WindowRequest): Promise<Window> {
  const { scan, query, size } = request;
  const statement = cachedStatementOf(request);
  const [summary] = await database.rows({ isShort: isShort(request), ...statement }, statement.valuesOf(request));
  if (!summary) throw new Error('The query for a window of transfers returned no row; expected one.');
  return windowOf(summary, scan, query, size);
}

const NO_REVERSALS: readonly string[] = [];

function windowOf(summary: TextRow, scan: IndexScan, query: PastTransfersQuery, size: WindowSize): Window {
  if (Number(summary['label_matches']) >= MIN_ROWS_OF_COMMON_LABEL)
    return { summary, rows: [], scannedTo: undefined, hasCommonLabels: true };
  const isLogOrder = query.by === 'posting' && !scan.sortsShifted;
  const timeColumn = scan.hasEffectiveTime ? COLUMN.effective_time : COLUMN.time;
  const reversals = reversalsIn(summary);
  const rows = parseStoredRows(summary['rows']).map((row) => ({
    row,
    reversedBy: (row[COLUMN.result] === 'ok' ? reversals?.get(row[COLUMN.id] ?? '') : undefined) ?? NO_REVERSALS,
    position: { time: isLogOrder ? 0 : timeIn(row, timeColumn), offset: integerIn(row, COLUMN.offset) },
  }));
  // An aggregate does not have to keep the order of the rows, but usually does.
  const compare = (a: ListedRow, b: ListedRow): number => compareInList(a.position, b.position, query);
  if (rows.some((row, i) => i > 0 && compare(rows[i - 1]!, row) > 0)) rows.sort(compare);
  // If the result limit may have cut off matching rows, the window ends at the last row that was returned.
  if (rows.length >= size.resultLimit) return { summary, rows, scannedTo: rows.at(-1)?.position };
  if (parseSafeInteger(summary['seen']) < size.scanLimit) return { summary, rows, scannedTo: undefined };
  const scannedTime = query.scope && { scannedTime: parseSafeInteger(summary['seen_time']) };
  const time = isLogOrder ? 0 : parseSafeInteger(summary['seen_time']);
  return { summary, rows, scannedTo: { time, offset: parseSafeInteger(summary['seen_offset']), ...scannedTime } };
}

function reversalsIn({ reversals }: TextRow): ReadonlyMap<string, readonly string[]> | undefined {
  if (!reversals || reversals === '[]') return undefined;
  const idsByOriginal = new Map<string, string[]>();
  const inLogOrder = (JSON.parse(reversals) as [string, string, string][]).sort((a, b) => Number(a[2]) - Number(b[2]));
  for (const [original, id] of inLogOrder) idsByOriginal.getOrInsert(original, []).push(id);
  return idsByOriginal;
}

/** Returns a negative number if `a` comes before `b` in the list. */
export function compareInList(a: ListCursor, b: ListCursor, { newestFirst = false }: PastTransfersQuery): number {
  return (a.time - b.time || a.offset - b.offset) * (newestFirst ? -1 : 1);
}
