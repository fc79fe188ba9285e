/**
 * Reads transfers one window at a time. Each statement scans a bounded number of rows in index order, returns the rows
 * that pass the filters, and reports how far it has read. This way no query occupies the database for long, whatever
 * filters the query has. See {@link Restriction} for the exception.
 */
import { type ListCursor, type PastTransfersQuery } from '../../partitions/history';
import { type TextRow } from '../database';
import { IS_NOT_PLAIN_SQL, IS_REFUSED_SQL } from '../rows/transfer-parts';
import { AMOUNT_SQL, approximateSql, BLOCKS_END_SQL, OFFSETS_PER_BLOCK } from '../schema/migrations/amount-blocks';
import { batchTimeSql } from '../schema/migrations/shifted-records';
import { CLOSING_BALANCE_SQL } from './balance-query';
import { parseSafeInteger } from './number-parsing';
import { type HistoryDatabase, type HistoryStatement } from './history-database';
import { STATE_COLUMNS_SQL } from './query-range';
import { scopeParameter, transferInScopeSql } from './read-scope';
import { parseRowLiterals } from './row-literals';
import { type SparseIndex, sparseKey, sparseWindowSql } from './sparse-scans';
import { cutSql, microsSql, offsetBeforeSql, timestampSql } from './sql-fragments';
import { COLUMN, KIND_SQL, type StoredRow, storedRowSql, timeIn } from './transfer-row';
import { type TypedStatement, withTypedParameters } from './typed-statement';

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
  /** See {@link canReadInOnePass}. */
  readonly isOnePass?: boolean;
  /** Takes the place of the index `all`. */
  readonly sparse?: SparseIndex;
  readonly hasEffectiveTime: boolean;
  /** True if a scan in offset order returns its rows in order of time; see {@link sortedWindowSql}. */
  readonly sortsShifted: boolean;
  readonly newestFirst: boolean;
}

/** A transfer's row, with its position in the list. */
export interface ListedRow {
  readonly row: StoredRow;
  readonly reversedBy: readonly string[];
  readonly position: ListCursor;
}

const INDEX_CONDITIONS: Record<Exclude<IndexScan['index'], 'labels'>, string> = {
  all: 'true',
  blocks: 'true',
  debit: 't.debit_account = $2::text::bigint',
  credit: 't.credit_account = $2::text::bigint',
  bothSides: '$2::text::bigint IN (t.debit_account, t.credit_account)',
  ids: 't.id = ANY (ARRAY(SELECT jsonb_array_elements_text($2::text::jsonb)))',
  transactions: 't.group_id = ANY (ARRAY(SELECT jsonb_array_elements_text($2::text::jsonb)))',
  refused: `t.${IS_REFUSED_SQL}`,
  // With one partition, a row with one of the excluded results names no payee's account either.
  refusedPayee: `t.unknown_credit = $2::text::jsonb ->> 'name' AND t.${IS_REFUSED_SQL}
    AND t.credit_account IS DISTINCT FROM ($2::text::jsonb ->> 'handle')::bigint
    AND t.result NOT IN ('linked_transfer_failed', 'exists_with_different_transfers', 'credit_account_not_found')`,
  notPlain: `t.${IS_NOT_PLAIN_SQL}`,
};

/** Looks up each id of $2 on its own. Without statistics, Postgres would rather read the whole range of offsets. */
function rowsOfIdsSql(column: 'id' | 'group_id'): string {
  return `(SELECT t.* FROM (SELECT DISTINCT jsonb_array_elements_text($2::text::jsonb)) wanted (id),
    LATERAL (SELECT * FROM ledger.transfers t WHERE t.${column} = wanted.id OFFSET 0) t)`;
}

/** A post or reversal inherits labels, so its own match ends with its id; see `labelSuffix`. */
const HAS_MATCH_SQL = `(t.labels ->> $20::text IS NOT NULL AND
  (t.refers_to IS NULL OR right(t.labels ->> $20::text, length(t.id) + 5) = ' for ' || t.id))`;
const IS_OPEN_HOLD_SQL = `(SELECT h.status = 'pending' FROM ledger.holds h WHERE h.partition = t.partition AND h.number = t.hold)`;

/** The labels that the first change after offset $22 replaced. Null if there was no such change. */
const EARLIER_LABELS_SQL = `CASE WHEN $22::text IS NOT NULL THEN (
  SELECT coalesce(c.labels_before, '{}')::text FROM ledger.label_changes c
   WHERE c.kind = 'transfer' AND c.key = t.log_offset AND c.log_offset > $22::text::bigint
   ORDER BY c.log_offset LIMIT 1) END`;

/**
 * The query's filters, which use parameters $9 to $22. Parameters $1 to $8 select the index range and the window size.
 * An incoming cross-partition transfer appears only in lists for its payee.
 */
const FILTERS_SQL = `
       t.kind <> 'crossing' AND ($9::text IS NOT NULL OR NOT starts_with(t.kind, 'arrival_')) AND
       ($9::text IS NULL OR t.debit_account = $9::text::bigint AND $10::text IS DISTINCT FROM 'credit'
          OR t.credit_account = $9::text::bigint AND $10::text IS DISTINCT FROM 'debit')
   AND ($13::text IS NULL OR (SELECT $13::text::jsonb) ? t.result)
   AND ($17::text = 'all' OR t.effective_time IS NULL)
   AND ($18::text IS NULL OR t.labels @> (SELECT $18::text::jsonb))`;
/** Postgres sets up every expression of a plan for each run, so a list without these filters has a statement without them. */
const RARE_FILTERS_SQL = `
       ($11::text IS NULL OR t.ledger = $11::text)
   AND ($12::text IS NULL OR ${KIND_SQL} = ANY (ARRAY(SELECT jsonb_array_elements_text($12::text::jsonb))))
   AND ($14::text IS NULL OR t.code = ANY (ARRAY(SELECT jsonb_array_elements_text($14::text::jsonb)::bigint)))
   AND (($15::text IS NULL OR ${AMOUNT_SQL} >= $15::text::numeric)
          AND ($16::text IS NULL OR ${AMOUNT_SQL} <= $16::text::numeric)
        OR $24::text::boolean AND t.id = t.group_id AND t.result <> 'ok')
   AND ($19::text IS NULL OR t.id = ANY (ARRAY(SELECT jsonb_array_elements_text($19::text::jsonb))))
   AND ($20::text IS NULL OR ${HAS_MATCH_SQL} = $21::text::boolean AND (t.amount_moved <> 0 OR ${IS_OPEN_HOLD_SQL}))`;

const FILTER_SETS = {
  ok: `t.kind <> 'crossing' AND t.result = 'ok'`,
  common: FILTERS_SQL,
  rare: `${FILTERS_SQL} AND ${RARE_FILTERS_SQL}`,
};
type FilterSet = keyof typeof FILTER_SETS;

/** Returns the smallest set of conditions that has what the scan's index leaves to check. */
function filterSetOf(scan: IndexScan, query: PastTransfersQuery): FilterSet {
  if (hasRareFilters(scan, query)) return 'rare';
  const { by, labels, results } = query;
  const isOnlyOk = results?.length === 1 && results[0] === 'ok';
  return scan.index === 'bothSides' && by === 'posting' && !labels && isOnlyOk ? 'ok' : 'common';
}

function hasRareFilters({ index }: IndexScan, query: PastTransfersQuery): boolean {
  const { ledger, kinds, codes, minAmount, maxAmount, ids, reconciled, labelsAt } = query;
  const filter = ledger ?? kinds ?? codes ?? minAmount ?? maxAmount ?? reconciled ?? labelsAt;
  return filter !== undefined || (ids !== undefined && index !== 'ids');
}

/**
 * Whether one aggregate can count a window and return its rows, which halves the work of Postgres. The window then
 * returns every row that passes the filters, so it should not be larger than the page.
 */
export function canReadInOnePass(scan: IndexScan, query: PastTransfersQuery): boolean {
  return query.by === 'posting' && !scan.sortsShifted && !query.scope && !hasRareFilters(scan, query);
}

const IDS_SQL = `array_agg(t.id) FILTER (WHERE t.result = 'ok') AS ids`;
/**
 * The reversals of the transfers `ids` up to the offset $6, each as both ids and its offset. IS TRUE keeps the planner
 * from using another index.
 */
const REVERSALS_SQL = `array_to_json(ARRAY(
  SELECT ARRAY[t.refers_to, t.id, t.log_offset::text] FROM ledger.transfers t
   WHERE t.refers_to = ANY (ids) AND t.refers_to IS NOT NULL
     AND (t.kind IN ('reversal', 'arrival_reversal') AND t.result = 'ok' AND t.log_offset <= $6::text::bigint) IS TRUE))`;

/** Returns the condition for rows from the position ($3, $4) to the time $5, in the order of a column of times. */
function timeRangeSql(time: string, newestFirst: boolean): string {
  return newestFirst
    ? `${time} IS NOT NULL AND (${time}, t.log_offset) < (${timestampSql('$3')}, $4::text::bigint)
       AND ${time} >= coalesce(${timestampSql('$5')}, timestamptz '-infinity') AND t.log_offset <= $6::text::bigint`
    : `${time} IS NOT NULL AND (${time}, t.log_offset) > (${timestampSql('$3')}, $4::text::bigint)
       AND (${time}, t.log_offset) < (coalesce(${timestampSql('$5')}, timestamptz 'infinity'),
                                      CASE WHEN $5::text IS NULL THEN ${2n ** 63n - 1n} ELSE -1 END)
       AND t.log_offset <= $6::text::bigint`;
}

/** Returns the condition for the part of the index that lies between the position ($3, $4) and $5. */
function rangeSql(scan: IndexScan): string {
  if (scan.hasEffectiveTime) return timeRangeSql('t.effective_time', scan.newestFirst);
  const [low, high] = offsetBoundsSql(scan);
  return `t.log_offset > ${low} AND t.log_offset <= ${high}`;
}

/** Returns the offset before that part, and its last offset. */
function offsetBoundsSql({ sortsShifted, newestFirst }: IndexScan): readonly [string, string] {
  const group = '$1::text::integer';
  const offset = newestFirst ? '$4::text::bigint - 1' : '$4::text::bigint';
  const from = sortsShifted ? `(SELECT ${cutSql(timestampSql('$3'), offset, group)})` : offset;
  const to = sortsShifted
    ? `(SELECT ${offsetBeforeSql(timestampSql('$5'), group)} WHERE $5::text IS NOT NULL)`
    : '$5::text::bigint';
  const [low, high] = newestFirst ? [`coalesce(${to}, -1)`, from] : [from, to];
  return [low, `least(${high}, $6::text::bigint)`];
}

/**
 * Returns SQL for a window that skips the blocks without the ledger $11 or an amount from $15 to $16. The limits keep
 * Postgres from reading the ranges in parallel, so they stay in order, and only as many are read as the window needs.
 */
function blockWindowSql(scan: IndexScan): string {
  const [low, high] = offsetBoundsSql(scan);
  const direction = scan.newestFirst ? 'DESC' : 'ASC';
  const [min, max] = ['$15::text::numeric', 'coalesce($16::text::numeric, 1e38)'].map(approximateSql);
  // Only the first block can lack rows within the bounds.
  const blocks = `(SELECT DISTINCT ON (first_offset) first_offset, first_offset + ${OFFSETS_PER_BLOCK - 1} FROM ledger.amount_blocks
     WHERE first_offset > ${low} - ${OFFSETS_PER_BLOCK} AND first_offset <= ${high} AND ($11::text IS NULL OR ledger = $11::text)
       AND amounts[width_bucket((SELECT ${max}), amounts)] >= (SELECT ${min})
     ORDER BY first_offset ${direction} LIMIT $7::text::bigint + 1)`;
  const newest = `(SELECT ${BLOCKS_END_SQL}, $6::text::bigint LIMIT 1)`;
  return `(${(scan.newestFirst ? [newest, blocks] : [blocks, newest]).join(' UNION ALL ')}) r (first_offset, last_offset),
    LATERAL (SELECT t.* FROM ledger.transfers t
              WHERE t.partition = $1::text::integer AND t.log_offset > greatest(r.first_offset - 1, ${low})
                AND t.log_offset <= least(r.last_offset, ${high})
              ORDER BY t.log_offset ${direction} LIMIT $7::text::bigint) t
    LIMIT $7::text::bigint`;
}

/**
 * Returns SQL for the rows whose times fall into the window `w`, which was read in offset order and ends at `z` if it
 * is full. Rows that are shifted out of the window are left to another window. A row that is shifted into the window
 * must have crossed one of the window's two ends, so only the runs across those ends are read.
 * @param condition selects the rows that the scan's index covers
 */
function sortedWindowSql(condition: string, newestFirst: boolean): string {
  const isFullSql = 'e.seen = $7::text::bigint';
  const [start, end] = [timestampSql('$3'), `(CASE WHEN ${isFullSql} THEN z.time ELSE ${timestampSql('$5')} END)`];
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
 * Limits a list to the transfers of one account ($9) or of a caller's scope ($23). The end of a window can become a page
 * token. A window over the whole log ends at a mere log position, but the end of any other window would reveal the
 * labels, id or effective time of its last row. Such windows therefore count only the rows within the restriction.
 */
type Restriction = 'none' | 'account' | 'scope';

const RESTRICTION_SQL: Record<Restriction, (row: string) => string> = {
  none: () => 'true',
  // IS TRUE keeps the planner from reading the whole account instead of using the scan's index.
  account: (row) => `($9::text::bigint IN (${row}.debit_account, ${row}.credit_account)) IS TRUE`,
  scope: (row) => transferInScopeSql('$23', row),
};

function restrictionOf({ index }: IndexScan, { account, scope }: PastTransfersQuery): Restriction {
  if (scope) return 'scope';
  return account !== undefined && (index === 'ids' || index === 'transactions' || index === 'labels')
    ? 'account'
    : 'none';
}

/**
 * A label is common if it has this many rows. The label index is slow for such a label, because the index returns all
 * matches for every window.
 */
const MIN_ROWS_OF_COMMON_LABEL = 2_000;
const LABEL_MATCHES_SQL = `m AS MATERIALIZED (SELECT * FROM ledger.transfers_with_labels($2::text::jsonb, ${MIN_ROWS_OF_COMMON_LABEL}))`;

function statementOf(name: string, scan: IndexScan, restriction: Restriction, filters: FilterSet): HistoryStatement {
  const { index, sparse, hasEffectiveTime, sortsShifted, newestFirst, countsLabels } = scan;
  const range = rangeSql(scan);
  const columns = hasEffectiveTime ? ['effective_time', 'log_offset'] : ['log_offset'];
  const orderSql = (alias: string, backwards: boolean): string =>
    columns.map((column) => `${alias}.${column}${backwards ? ' DESC' : ''}`).join(', ');
  const windowSql = `${range} ORDER BY ${orderSql('t', newestFirst)} LIMIT $7::text::bigint`;
  const restrictionSql = RESTRICTION_SQL[restriction];
  const isWholeLog = index === 'all' && !hasEffectiveTime;
  const labelledSql = countsLabels ? 'm t' : 'ledger.transfers_with_labels($2::text::jsonb, NULL) t';
  // The matches are sorted first, so that their rows are only looked up until the window is full.
  const labelWindowSql =
    restriction === 'none'
      ? `${labelledSql} WHERE ${windowSql}`
      : `(SELECT t.* FROM ${labelledSql} WHERE ${range} ORDER BY ${orderSql('t', newestFirst)} OFFSET 0) t
         WHERE (SELECT ${restrictionSql('u')} FROM ledger.transfers u
                 WHERE u.partition = $1::text::integer AND u.log_offset = t.log_offset) AND ${windowSql}`;
  const offsetsSql = sparse
    ? sparseWindowSql(sparse, range, orderSql('t', newestFirst))
    : index === 'labels' && `SELECT t.log_offset FROM ${labelWindowSql}`;
  const indexSql = sparse || index === 'labels' ? 'true' : INDEX_CONDITIONS[index];
  const condition = offsetsSql
    ? `t.log_offset = ANY (ARRAY(${offsetsSql}))`
    : `${indexSql} AND ${isWholeLog ? 'true' : restrictionSql('t')} AND ${windowSql}`;
  // Without statistics, the partition looks selective, and Postgres would read every row through the primary key.
  const partitionSql = `(t.partition = $1::text::integer)${hasEffectiveTime && !offsetsSql ? ' IS TRUE' : ''}`;
  const tableSql =
    index === 'ids' ? rowsOfIdsSql('id') : index === 'transactions' ? rowsOfIdsSql('group_id') : 'ledger.transfers';
  const filtersSql = `${FILTER_SETS[filters]} AND ${isWholeLog || sparse ? restrictionSql('t') : 'true'}`;
  const rowSql = storedRowSql(filters === 'rare' ? `coalesce(${EARLIER_LABELS_SQL}, t.labels::text)` : undefined);
  const coveredSql = `${indexSql} AND ${restrictionSql('t')}`;
  const rowsSql = sortsShifted ? sortedWindowSql(coveredSql, newestFirst) : 'w';
  const listOrderSql = `${sortsShifted ? `t.time${newestFirst ? ' DESC' : ''}, ` : ''}${orderSql('t', newestFirst)}`;
  const endTimeSql = sortsShifted ? batchTimeSql('w') : hasEffectiveTime ? 'w.effective_time' : 'w.time';
  const usedSql = scan.isOnePass
    ? columnsUsedIn(rowSql, filtersSql, scan.readsClosing ? CLOSING_BALANCE_SQL.aggregate : '')
    : 't.*';
  const sideSql = (side: 'debit' | 'credit'): string =>
    `(SELECT ${usedSql} FROM ledger.transfers t WHERE ${partitionSql} AND ${INDEX_CONDITIONS[side]} AND ${restrictionSql('t')} AND ${windowSql})`;
  const sourceSql =
    index === 'bothSides'
      ? `(${sideSql('debit')} UNION ALL ${sideSql('credit')}) t ORDER BY ${orderSql('t', newestFirst)} LIMIT $7::text::bigint`
      : `${tableSql} t WHERE ${partitionSql} AND ${condition}`;
  const scannedSql = `SELECT t.* FROM ${index === 'blocks' ? blockWindowSql(scan) : sourceSql}`;
  const matchesSql = `SELECT t.* FROM ${rowsSql} t WHERE ${filtersSql} ORDER BY ${listOrderSql} LIMIT $8::text::bigint`;
  const endSql = `SELECT w.log_offset, ${endTimeSql} AS time
    FROM (SELECT partition, log_offset, time, effective_time FROM w ORDER BY ${orderSql('w', !newestFirst)} LIMIT 1) w OFFSET 0`;
  const sql = summarySql(scan, { scannedSql, filtersSql, rowSql, matchesSql, endSql });
  return { name, readsCheckpoint: true, isShort: scan.isOnePass === true, sql };
}

/** Lists the columns of `t` in these expressions. With any other column, each branch of a union needs a further step. */
function columnsUsedIn(...expressions: string[]): string {
  return [...new Set(expressions.join().match(/\bt\.\w+/g))].join(', ');
}

/** Returns the statement whose only row summarizes the window `scannedSql`. The last two parts read that window as `w`. */
function summarySql(
  { countsLabels, readsClosing, isOnePass, newestFirst }: IndexScan,
  {
    scannedSql,
    filtersSql,
    rowSql,
    matchesSql,
    endSql,
  }: Record<`${'scanned' | 'filters' | 'row' | 'matches' | 'end'}Sql`, string>,
): string {
  const closing = readsClosing ? CLOSING_BALANCE_SQL : undefined;
  const tables = [
    ...(countsLabels ? [LABEL_MATCHES_SQL] : []),
    ...(isOnePass ? [] : [`w AS MATERIALIZED (${scannedSql})`]),
  ];
  const countSql = `count(*) AS seen${closing ? `, ${closing.aggregate}` : ''}`;
  const windowSql = isOnePass
    ? `(SELECT ${countSql}, ${newestFirst ? 'min' : 'max'}(t.log_offset) AS seen_offset, ${IDS_SQL},
               string_agg(${rowSql}, chr(10)) FILTER (WHERE ${filtersSql}) AS rows
          FROM (${scannedSql}) t) e`
    : `(SELECT ${countSql} FROM w t) e
       LEFT JOIN LATERAL (${endSql}) z ON true
       LEFT JOIN LATERAL (SELECT string_agg(${rowSql}, chr(10)) AS rows, ${IDS_SQL} FROM (${matchesSql}) t) f ON true`;
  return `
${tables.length === 0 ? '' : `WITH ${tables.join(', ')}`}
SELECT ${STATE_COLUMNS_SQL}, e.seen::text, rows::text, ${REVERSALS_SQL} AS reversals,
       ${isOnePass ? 'e.seen_offset::text' : `${microsSql('z.time')} AS seen_time, z.log_offset::text AS seen_offset`}
       ${countsLabels ? ', (SELECT count(*) FROM m)::text AS label_matches' : ''} ${closing ? `, ${closing.columns}` : ''}
  FROM ${windowSql}
  LEFT JOIN ledger.checkpoint c ON c.partition = $1::text::integer`;
}

const STATEMENTS = new Map<string, TypedStatement>();

function cachedStatementOf(scan: IndexScan, query: PastTransfersQuery): TypedStatement {
  const [restriction, filters] = [restrictionOf(scan, query), filterSetOf(scan, query)];
  // Postgres keeps only 63 bytes of a name.
  const name =
    `history ${scan.sparse ?? scan.index}${scan.countsLabels ? ' counted' : ''}${restriction === 'none' ? '' : ` of ${restriction}`}` +
    `${scan.hasEffectiveTime ? ' dated' : ''}${scan.sortsShifted ? ' sorted' : ''}${scan.newestFirst ? ' desc' : ''}` +
    ` ${filters}${scan.isOnePass ? ' once' : ''}${scan.readsClosing ? ' closing' : ''}`;
  const statement = STATEMENTS.get(name) ?? withTypedParameters(statementOf(name, scan, restriction, filters));
  STATEMENTS.set(name, statement);
  return statement;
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
}

export interface Window {
  /** The statement's only row, which also has the state of the projection and any closing balance. */
  readonly summary: TextRow;
  readonly rows: readonly ListedRow[];
  /** The position up to which the window was scanned, or undefined if the scan reached its end. */
  readonly scannedTo: ListCursor | undefined;
  readonly hasCommonLabels?: boolean;
}

interface WindowSize {
  readonly scanLimit: number;
  readonly resultLimit: number;
}

export async function readWindow(
  database: HistoryDatabase,
  group: number,
  scan: IndexScan,
  query: PastTransfersQuery,
  bounds: Bounds,
  size: WindowSize,
): Promise<Window> {
  const { account, side, ledger, kinds, results, codes, minAmount, maxAmount, by } = query;
  const jsonParameter = (values: object | undefined): string | null =>
    values === undefined ? null : JSON.stringify(values);
  const numberParameter = (value: number | undefined): string | null => (value === undefined ? null : String(value));
  const { refusedPayee: payee } = query;
  const keys = {
    refusedPayee: jsonParameter(payee && { name: payee.name, handle: payee.partition === group ? payee.handle : 0 }),
    all: scan.sparse ? sparseKey(query) : null,
    blocks: null,
    refused: null,
    notPlain: null,
    ids: jsonParameter(query.ids),
    transactions: jsonParameter(query.transactions),
    labels: jsonParameter(query.labels),
    debit: numberParameter(account),
    credit: numberParameter(account),
    bothSides: numberParameter(account),
  };
  const values = [
    String(group),
    keys[scan.index],
    String(bounds.after.time),
    String(bounds.after.offset),
    numberParameter(bounds.until),
    String(bounds.visible),
    String(size.scanLimit),
    String(size.resultLimit),
    numberParameter(account),
    side ?? null,
    ledger ?? null,
    jsonParameter(kinds),
    jsonParameter(results),
    jsonParameter(codes?.map(String)),
    minAmount ?? null,
    maxAmount ?? null,
    by === 'posting' || scan.hasEffectiveTime ? 'all' : 'undated',
    keys.labels,
    scan.index === 'ids' ? null : keys.ids,
    query.reconciled?.key ?? null,
    query.reconciled ? String(query.reconciled.isMatched) : null,
    numberParameter(query.labelsAt?.[group]),
    query.scope && scopeParameter(query.scope),
    String(query.keepsRefusedSends === true),
  ];
  const statement = cachedStatementOf(scan, query);
  const parameters = statement.sources.map((source) => values[source] ?? null);
  const [summary] = await database.rows(statement, parameters);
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
  const rows = parseRowLiterals(summary['rows'] ?? '')
    .map((row) => ({
      row,
      reversedBy: (row[COLUMN.result] === 'ok' ? reversals?.get(row[COLUMN.id] ?? '') : undefined) ?? NO_REVERSALS,
      position: { time: isLogOrder ? 0 : timeIn(row, timeColumn), offset: parseSafeInteger(row[COLUMN.offset]) },
    }))
    // An aggregate does not have to keep the order of the rows.
    .sort((a, b) => compareInList(a.position, b.position, query));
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
  for (const [original, id] of inLogOrder) {
    if (!idsByOriginal.get(original)?.push(id)) idsByOriginal.set(original, [id]);
  }
  return idsByOriginal;
}

/** Returns a negative number if `a` comes before `b` in the list. */
export function compareInList(a: ListCursor, b: ListCursor, { newestFirst = false }: PastTransfersQuery): number {
  return (a.time - b.time || a.offset - b.offset) * (newestFirst ? -1 : 1);
}
