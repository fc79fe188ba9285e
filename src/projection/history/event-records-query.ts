/**
 * Finds the records that may have events of some accounts; service/events/record-event.ts decides which record of a
 * request has its event. Every step is a lookup in an index, so the cost depends only on the accounts' own rows. `OFFSET
 * 0` keeps the planner from turning these lookups into joins over whole tables.
 */
import { type EventRecordsQuery, type EventRecordsResult } from '../../partitions/history';
import { PARTS_SQL, absentPathSql, hasAbsentAccountSql } from '../rows/transfer-parts';
import { type HistoryDatabase, type HistoryStatement } from './history-database';
import { parseSafeInteger } from './number-parsing';

const COLUMNS = 't.log_offset, t.group_id, t.group_index, t.result, t.kind, t.hold';
const MAX_ROWS = '$3::text::bigint';

/** A row has only the name of an account that is in another partition, or that a refused request did not look up. */
function rowsOfSideSql(side: 'debit' | 'credit'): string {
  return `
    SELECT t.* FROM known a, LATERAL (SELECT ${COLUMNS} FROM ledger.transfers t
      WHERE t.${side}_account BETWEEN a.handle AND a.handle OFFSET 0) t
    UNION ALL
    SELECT t.* FROM paths p, LATERAL (SELECT ${COLUMNS} FROM ledger.transfers t
      WHERE ${absentPathSql(side)} = p.path AND ${hasAbsentAccountSql(side)} OFFSET 0) t`;
}

/** Parameters: $1 partition, $2 names, $3 the most rows to read, $4 paths. Indexes are missing after a bulk load. */
const OWN_ROWS_SQL = `
WITH parts AS (SELECT coalesce(bool_and(is_indexed), true) AS is_indexed FROM (${PARTS_SQL}) p),
names AS (SELECT jsonb_array_elements_text($2::text::jsonb) AS name),
known AS (SELECT a.* FROM names n, LATERAL (SELECT handle, opened_offset FROM ledger.accounts WHERE name = n.name OFFSET 0) a),
paths AS (SELECT jsonb_array_elements_text($4::text::jsonb) AS path
          UNION ALL SELECT '/' || name FROM names UNION ALL SELECT '/#' || handle FROM known),
own AS (SELECT * FROM (${rowsOfSideSql('debit')} UNION ALL ${rowsOfSideSql('credit')}) t
         WHERE (SELECT is_indexed FROM parts) LIMIT ${MAX_ROWS}),
state AS (SELECT is_indexed AND (SELECT count(*) FROM own) < ${MAX_ROWS} AS is_complete FROM parts)`;

/** A transaction that was retired here can still have its event among the kept records of another partition. */
const TRANSACTIONS_QUERY: HistoryStatement = {
  name: 'history transactions of accounts',
  sql: `${OWN_ROWS_SQL}
SELECT (is_complete AND ledger.retired_before() IS NULL)::text AS is_complete, (SELECT json_agg(DISTINCT group_id) FROM own WHERE is_complete AND group_id IS NOT NULL)::text AS transactions
  FROM state WHERE $1::text IS NOT NULL`,
};

/** $5 has further transactions. A label or an expiry of any transfer of a transaction can stand for all of them. The accounts of a retired transfer are unknown, so every change of its labels is listed. */
const OFFSETS_QUERY: HistoryStatement = {
  name: 'history event records',
  sql: `${OWN_ROWS_SQL},
related AS (
  SELECT * FROM own WHERE group_id IS NULL
  UNION ALL
  SELECT t.* FROM (SELECT group_id AS id FROM own UNION SELECT jsonb_array_elements_text($5::text::jsonb)) g,
    LATERAL (SELECT ${COLUMNS} FROM ledger.transfers t WHERE t.group_id = g.id OFFSET 0) t),
found AS (
  SELECT log_offset FROM related
   WHERE NOT starts_with(kind, 'arrival_') AND result <> 'linked_transfer_failed' AND (coalesce(group_index, 0) = 0 OR result <> 'ok')
  UNION ALL
  SELECT c.* FROM related t, LATERAL (SELECT log_offset FROM ledger.label_changes WHERE kind = 'transfer' AND key = t.log_offset OFFSET 0) c
  UNION ALL
  SELECT log_offset FROM ledger.label_changes
   WHERE kind = 'transfer' AND key < ledger.first_kept_offset() AND log_offset >= ledger.first_kept_offset()
  UNION ALL
  SELECT h.ended_offset FROM related t, LATERAL (SELECT * FROM ledger.holds WHERE partition = $1::text::integer AND number = t.hold OFFSET 0) h
   WHERE t.kind = 'pending' AND (h.status = 'expired' OR h.late_post_offset IS NOT NULL)
  UNION ALL
  SELECT opened_offset FROM known
  UNION ALL
  SELECT c.* FROM known a, LATERAL (SELECT log_offset FROM ledger.account_changes WHERE account = a.handle OFFSET 0) c
  UNION ALL
  SELECT r.* FROM names n, LATERAL (SELECT log_offset FROM ledger.refused_parties WHERE account = n.name OFFSET 0) r
  LIMIT 2 * ${MAX_ROWS})
SELECT greatest(r.first_offset, ledger.first_kept_offset())::text AS first_offset, r.next_offset::text,
       (CASE WHEN is_complete THEN (SELECT count(*) FROM found) < 2 * ${MAX_ROWS} END)::text AS is_complete,
       (CASE WHEN is_complete THEN (SELECT json_agg(DISTINCT log_offset ORDER BY log_offset) FROM found) END)::text AS offsets
  FROM state, ledger.refused_parties_range r`,
};

export async function queryEventRecords(
  database: HistoryDatabase,
  group: number,
  { names, paths, maxRows, listsTransactions, transactions = [] }: EventRecordsQuery,
): Promise<EventRecordsResult> {
  const parameters = [String(group), JSON.stringify(names), String(maxRows), JSON.stringify(paths)];
  const [row = {}] = listsTransactions
    ? await database.rows(TRANSACTIONS_QUERY, parameters)
    : await database.rows(OFFSETS_QUERY, [...parameters, JSON.stringify(transactions)]);
  return {
    isComplete: row['is_complete'] === 'true',
    from: parseSafeInteger(row['first_offset'] ?? '0'),
    to: parseSafeInteger(row['next_offset'] ?? '0'),
    offsets: JSON.parse(row['offsets'] ?? '[]') as number[],
    transactions: JSON.parse(row['transactions'] ?? '[]') as string[],
  };
}
