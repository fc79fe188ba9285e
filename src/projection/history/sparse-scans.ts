/**
 * Finds rare transfers through indexes that are not in the order of the list: those of a small scope, and those with an
 * effective time that pass a rare filter. Each window has to sort its candidates, so a scan counts them first.
 */
import { type PastTransfersQuery } from '../../partitions/history';
import {
  absentPathSql,
  APPROXIMATE_AMOUNT_SQL,
  hasAbsentAccountSql,
  IS_DATED_SQL,
  IS_NOT_PLAIN_SQL,
  IS_REFUSED_SQL,
  PARTS_SQL,
} from '../rows/transfer-parts';
import { approximateSql } from '../schema/migrations/amount-blocks';
import { type HistoryDatabase, type HistoryStatement } from './history-database';
import { parseSafeInteger } from './number-parsing';
import { accountsInScopeSql, rowsInScopeSql, scopeParameter } from './read-scope';
import { asText, Parameters } from './sql-parameters';

export type SparseIndex = 'scope' | 'datedScope' | 'datedAmounts' | 'datedRefused' | 'datedNotPlain';

const MAX_CANDIDATES = 50_000;
/** Each account of a scope is looked up in each part of the table. */
const MAX_ACCOUNT_LOOKUPS = 250_000;
/** A window of a scope may read this many rows from each of as many accounts. */
export const MAX_SCOPE_WINDOW_ROWS = 256;

const SIDES = ['debit', 'credit'] as const;
const POSITION = 't.log_offset, t.effective_time';

/** The value of the parameter `key` in the functions below. */
export function sparseKey({ scope, ledger, minAmount, maxAmount = '1e38' }: PastTransfersQuery): string {
  return scope ? scopeParameter(scope) : JSON.stringify({ ledger, minAmount, maxAmount });
}

function datedAmountsSql(key: string): string {
  const field = (name: string): string => `(${key} ->> '${name}')`;
  const [min, max] = ['minAmount', 'maxAmount'].map((name) => `(SELECT ${approximateSql(`${field(name)}::numeric`)})`);
  return `SELECT t.* FROM (SELECT code FROM ledger.ledgers UNION ALL SELECT '') l,
    LATERAL (SELECT ${POSITION} FROM ledger.transfers t WHERE ${IS_DATED_SQL} AND coalesce(ledger, '') = l.code
                AND ${APPROXIMATE_AMOUNT_SQL} BETWEEN ${min} AND ${max} OFFSET 0) t
    WHERE l.code = coalesce(${field('ledger')}, l.code)`;
}

/** The expiry of a hold lacks the name, so it is found through the pending transfer. */
function absentAccountsSql(key: string): string {
  const rowsOf = (side: 'debit' | 'credit'): string =>
    rowsInScopeSql(
      key,
      `${POSITION}, partition, hold`,
      'ledger.transfers t',
      absentPathSql(side),
      hasAbsentAccountSql(side),
    );
  return SIDES.map(
    (side) => `SELECT p.* FROM ${rowsOf(side)}, LATERAL (
      SELECT ${POSITION} UNION ALL
      (SELECT h.ended_offset, NULL::timestamptz FROM ledger.holds h WHERE h.partition = t.partition AND h.number = t.hold
          AND (h.status = 'expired' OR h.late_post_offset IS NOT NULL) LIMIT 1)) p`,
  ).join(' UNION ALL ');
}

/**
 * All transfers of a scope. If this asked for the dated ones, old statistics could make Postgres read all dated transfers
 * for each account. With `=`, it could read the table for each account if a few accounts have most of the rows.
 */
function wholeScopeSql(key: string): string {
  const own = SIDES.map(
    (side) => `SELECT t.* FROM (SELECT handle FROM ${accountsInScopeSql(key)}) a, LATERAL (
      SELECT ${POSITION} FROM ledger.transfers t WHERE t.${side}_account BETWEEN a.handle AND a.handle OFFSET 0) t`,
  );
  return [...own, absentAccountsSql(key)].join(' UNION ALL ');
}

function partialIndexSql(condition: string): (key: string) => string {
  return (key) => `SELECT ${POSITION} FROM ledger.transfers t WHERE ${asText(key)} IS NOT NULL AND ${condition}
    ORDER BY t.partition, t.log_offset`;
}

/** The rows that every window reads. */
const CANDIDATES_SQL: Record<SparseIndex, (key: string) => string> = {
  scope: absentAccountsSql,
  datedScope: wholeScopeSql,
  datedAmounts: datedAmountsSql,
  datedRefused: partialIndexSql(IS_REFUSED_SQL),
  datedNotPlain: partialIndexSql(IS_NOT_PLAIN_SQL),
};

interface SparseWindow {
  readonly key: string;
  /** The condition for the rows `t` that the scan has yet to read. */
  readonly range: string;
  /** The order of the rows `t` in the list. */
  readonly order: string;
  readonly limit: string;
}

/** Returns SQL for the offsets of a window. */
export function sparseWindowSql(index: SparseIndex, { key, range, order, limit }: SparseWindow): string {
  const first = `ORDER BY ${order} LIMIT ${limit}`;
  // Only the accounts whose next rows come first can have a row in the window.
  const ofAccounts = (side: string): string => {
    const next = `SELECT ${POSITION} FROM ledger.transfers t WHERE t.${side}_account = a.handle AND ${range} ORDER BY ${order}`;
    const accounts = `SELECT a.handle FROM (SELECT handle FROM ${accountsInScopeSql(key)}) a, LATERAL (${next} LIMIT 1) t ${first}`;
    return `(SELECT t.* FROM (${accounts}) a, LATERAL (${next} LIMIT ${limit}) t ${first})`;
  };
  const sources = [
    `SELECT DISTINCT t.* FROM (${CANDIDATES_SQL[index](key)} OFFSET 0) t WHERE ${range}`,
    ...(index === 'scope' ? SIDES.map(ofAccounts) : []),
  ];
  return `SELECT t.log_offset FROM (${sources.join(' UNION ')}) t ${first}`;
}

const PARTS_QUERY: HistoryStatement = {
  name: 'history parts',
  sql: `SELECT count(*)::text AS parts, bool_and(is_indexed)::text AS is_indexed FROM (${PARTS_SQL}) p`,
};

const COUNT = new Parameters<PastTransfersQuery>();
const COUNT_KEY = COUNT.declare('key', 'jsonb', sparseKey);

/** Returns how many rows and accounts each window would read, or Infinity if the index should not be used. */
export async function sparseCost(
  database: HistoryDatabase,
  index: SparseIndex,
  query: PastTransfersQuery,
): Promise<number> {
  const [table] = await database.rows(PARTS_QUERY, []);
  // Indexes are missing after a bulk load, and while an older release writes the rows.
  if (table?.['is_indexed'] !== 'true') return Infinity;
  const count = async (name: string, rows: string): Promise<number> => {
    const { sql, valuesOf } = COUNT.build(`SELECT count(*)::text AS count FROM (${rows} LIMIT ${MAX_CANDIDATES}) c`);
    const [row] = await database.rows({ name: `history count ${name}`, sql }, valuesOf(query));
    return parseSafeInteger(row?.['count']);
  };
  const accounts = query.scope ? await count('accounts', `SELECT FROM ${accountsInScopeSql(COUNT_KEY)}`) : 0;
  if (accounts >= MAX_CANDIDATES || accounts * parseSafeInteger(table['parts']) > MAX_ACCOUNT_LOOKUPS) return Infinity;
  const cost = accounts + (await count(index, CANDIDATES_SQL[index](COUNT_KEY)));
  return cost < MAX_CANDIDATES ? cost : Infinity;
}

const DATED_COUNT_QUERY: HistoryStatement = {
  name: 'history count dated',
  sql: `SELECT count(*)::text AS count FROM (
    SELECT FROM ledger.transfers WHERE effective_time IS NOT NULL ORDER BY effective_time LIMIT $1::text::bigint) t`,
};

/** Counts the transfers that have an effective time, up to `limit`. */
export async function countDated(database: HistoryDatabase, limit: number): Promise<number> {
  const [row] = await database.rows(DATED_COUNT_QUERY, [String(limit)]);
  return parseSafeInteger(row?.['count']);
}
