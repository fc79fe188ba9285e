/** Deletes the retired rows of the tables that have no parts. */
import { type Database, FULL_SCAN_TIMEOUT_MS } from '../database';
import { OFFSETS_PER_BLOCK } from '../schema/migrations/amount-blocks';
import { OFFSETS_PER_SPAN } from '../schema/migrations/name-groups';
import { CLOSE_MARGIN_SQL } from '../schema/migrations/retired-history';
import { protectingReferences } from '../schema/users-references';
import { IS_DATED_LATER_SQL } from './kept-parts';

/** For each table, the condition that its row `r` is no longer needed. The order matters. */
type Sweeps = Readonly<Record<string, string>>;

/** New rows wait for a step, which reads 16 MiB of a table. */
const PAGES_PER_STEP = 2_048;
/** Earlier servers would read the whole table for each range of pages. */
const PAGE_RANGES_VERSION = 140_000;

const FIRST = 'ledger.first_kept_offset()';
const BEFORE = `(ledger.retired_before() - ${CLOSE_MARGIN_SQL})`;

function hasTransferSql(condition: string): string {
  return `EXISTS (SELECT FROM ledger.transfers t WHERE ${condition} OFFSET 0)`;
}

/** These decide which transfers are kept. An expired hold stays, because a forced post can still follow it. */
export const SWEEPS_BEFORE_PARTS: Sweeps = {
  holds: `status IN ('posted', 'voided') AND greatest(ended_offset, late_post_offset) < ${FIRST}
    AND number NOT IN (SELECT hold FROM ledger.transfers WHERE ${IS_DATED_LATER_SQL} AND log_offset < ${FIRST} AND hold IS NOT NULL)`,
  shifted_records: `last_offset < ${FIRST} AND NOT EXISTS (
    SELECT FROM ledger.retired_closes() c
     WHERE least(r.time, r.batch_time) <= c.before AND greatest(r.time, r.batch_time) >= c.before - ${CLOSE_MARGIN_SQL})`,
};

/** A balance by effective time needs the hours of its own day and the moments of its own hour, also for its last batch. */
function isUnusedDetailSql(level: number, unit: string): string {
  return `level = ${level} AND date_trunc('${unit}', at, 'UTC0') NOT IN (
    SELECT date_trunc('${unit}', moment, 'UTC0') FROM (
      SELECT unnest(ARRAY[before - 2 * ${CLOSE_MARGIN_SQL}, before]) FROM ledger.retired_closes()
      UNION ALL SELECT time FROM ledger.batches
       WHERE partition = (SELECT min(partition) FROM ledger.checkpoint) AND time < ledger.retired_before()) m (moment))`;
}

export function sweepsAfterParts(partition: number): Sweeps {
  const inPartition = `t.partition = ${partition}`;
  return {
    batches: `last_offset < ${FIRST} - 1 AND NOT EXISTS (
      SELECT FROM ledger.retired_closes() c WHERE r.last_offset BETWEEN c.first_offset - 1 AND c.last_offset)`,
    dated_totals: `at < ${BEFORE} AND (${isUnusedDetailSql(0, 'hour')} OR ${isUnusedDetailSql(1, 'day')})`,
    callers: `last_offset < ${FIRST} AND NOT ${hasTransferSql(`${inPartition} AND t.log_offset BETWEEN r.first_offset AND r.last_offset`)}`,
    label_changes: `kind = 'transfer' AND log_offset < ${FIRST} AND NOT ${hasTransferSql(`${inPartition} AND t.log_offset = r.key`)}`,
    crossings: `ended_offset < ${FIRST} AND began_at < ${BEFORE} AND NOT ${hasTransferSql(
      `${inPartition} AND t.log_offset = r.ended_offset
       AND EXISTS (SELECT FROM ledger.holds h WHERE h.partition = ${partition} AND h.number = t.hold)`,
    )}`,
    rounds: `log_offset < ${FIRST} AND time < ${BEFORE}`,
    refused_parties: `log_offset < ${FIRST}`,
    malformed_records: `log_offset < ${FIRST}`,
    // The last block says where the index ends.
    amount_blocks: `first_offset + ${OFFSETS_PER_BLOCK} <= ${FIRST} AND first_offset < (SELECT max(first_offset) FROM ledger.amount_blocks)`,
  };
}

/** Each step of the iterator is one short transaction. */
export async function* sweep(database: Database, sweeps: Sweeps): AsyncGenerator<void> {
  for (const [table, condition] of Object.entries(sweeps)) {
    const { rows } = await database.query(`
      SELECT (pg_relation_size('ledger.${table}') / current_setting('block_size')::integer)::text AS pages,
             current_setting('server_version_num') AS version`);
    const pages = Number(rows[0]?.['pages']);
    const step = Number(rows[0]?.['version']) < PAGE_RANGES_VERSION ? pages : PAGES_PER_STEP;
    for (let page = 0; page < pages; page += step) {
      const sql = `DELETE FROM ledger.${table} r WHERE ctid >= '(${page},0)' AND ctid < '(${page + step},0)' AND ${condition}`;
      await deleteRows(database, sql);
      yield;
    }
    // The embedded Postgres has no background process that makes the space usable again.
    if (database.persistence === 'UNLOGGED') await database.script(`VACUUM ledger.${table}`, FULL_SCAN_TIMEOUT_MS);
  }
}

/** Merges the totals of the retired spans into the first span, because every report adds up all of them. */
export function mergeGroupTotals(database: Database): Promise<void> {
  const hourSql = `CASE WHEN is_dated AND hour >= date_trunc('hour', ${BEFORE}, 'UTC0') THEN hour ELSE 'epoch' END`;
  return deleteRows(
    database,
    `WITH retired AS (DELETE FROM ledger.group_totals WHERE span < ${FIRST} / ${OFFSETS_PER_SPAN} RETURNING *)
     INSERT INTO ledger.group_totals (span, hour, name_group, is_dated, opened, first_postings, debits, credits)
     SELECT 0, ${hourSql}, name_group, is_dated, sum(opened), sum(first_postings), sum(debits), sum(credits)
       FROM retired GROUP BY 2, 3, 4`,
  );
}

function deleteRows(database: Database, sql: string): Promise<void> {
  return database.transaction((transaction) =>
    protectingReferences(transaction, () => transaction.script(`SET LOCAL jit = off; ${sql}`, FULL_SCAN_TIMEOUT_MS)),
  );
}
