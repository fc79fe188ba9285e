/**
 * Replaces a retired part of `ledger.transfers` with a small one that has the rows which later questions need. These rows
 * stay in the same table, so every query finds a past balance or the start of a hold where it always does.
 */
import { type Database, FULL_SCAN_TIMEOUT_MS, type Queries } from '../database';
import { attachedParts, resetPartList, requireAllParts } from '../rows/part-list';
import { TransferPart } from '../rows/transfer-parts';
import { type ListedPart } from '../schema/migrations/part-list';
import { CLOSE_MARGIN_SQL, KEPT_PART_PREFIX } from '../schema/migrations/retired-history';
import { type Horizon } from './horizon';

/** A smaller part of kept rows is merged into the next one, so that such parts stay few. */
const MAX_MERGED_ROWS = 250_000;
/** Reading this many rows of a part takes about as long as looking up one account in it. */
const ROWS_PER_LOOKUP = 16;

/** Reports read the transfers of the hour in which their range begins. */
export const IS_DATED_LATER_SQL = `effective_time >= (SELECT date_trunc('hour', ledger.retired_before() - ${CLOSE_MARGIN_SQL}, 'UTC0'))`;

/** Readers queue behind a waiting lock, so each attempt is short. */
const LOCK_PARENT_SQL = `
  SET LOCAL lock_timeout = '200ms';
  DO $lock$ BEGIN
    FOR attempt IN 1..10 LOOP
      BEGIN
        LOCK TABLE ONLY ledger.transfers;
        RETURN;
      EXCEPTION WHEN lock_not_available THEN
        PERFORM pg_sleep(0.2);
      END;
    END LOOP;
    RAISE EXCEPTION 'a long query or transaction is using the table of transfers' USING ERRCODE = 'lock_not_available';
  END $lock$`;

/** Retires the oldest part that lies before the horizon. Resolves to false if there is none. */
export function retireNextPart(database: Database, partition: number, horizon: Horizon): Promise<boolean> {
  return database.transaction(async (transaction) => {
    const parts = await partsToReplace(transaction, horizon);
    const [first, end] = [parts[0]?.first, parts.at(-1)?.end];
    if (first === undefined || end === undefined) return false;
    await requireAllParts(transaction);
    const kept = new TransferPart(first, end, `${KEPT_PART_PREFIX}${end}`);
    // The table is filled while it is unlogged, because a subscriber already has these rows.
    await kept.create(transaction, 'UNLOGGED');
    const run = (sql: string): Promise<void> => transaction.script(sql, FULL_SCAN_TIMEOUT_MS);
    await run(`SET LOCAL jit = off; ${copySql(kept, partition, await accountsSql(transaction, kept))}`);
    if (database.persistence === 'LOGGED') await run(`ALTER TABLE ledger.${kept.name} SET LOGGED`);
    await kept.createIndexes(transaction);
    await run(`ANALYZE ledger.${kept.name}; ${LOCK_PARENT_SQL}`);
    await run(`DROP TABLE ${parts.map(({ name }) => `ledger."${name.replaceAll('"', '""')}"`).join(', ')}`);
    await kept.attach(transaction, end);
    await resetPartList(transaction);
    return true;
  });
}

async function partsToReplace(queries: Queries, { firstOffset }: Horizon): Promise<ListedPart[]> {
  const parts = await attachedParts(queries);
  const at = parts.findIndex(({ name }) => !name.startsWith(KEPT_PART_PREFIX));
  const [previous, part] = [parts[at - 1], parts[at]];
  if (!part || part.end > firstOffset) return [];
  if (!previous) return [part];
  const { affected } = await queries.query(`SELECT FROM ledger.${previous.name} OFFSET ${MAX_MERGED_ROWS} LIMIT 1`);
  return affected === 0 ? [previous, part] : [part];
}

function inPartSql({ first, end }: TransferPart): string {
  return `log_offset >= ${first} AND log_offset < ${end}`;
}

/** Returns SQL for the accounts that can have rows in the part. */
async function accountsSql(queries: Queries, part: TransferPart): Promise<string> {
  const { rows } = await queries.query('SELECT max(handle)::text AS count FROM ledger.accounts');
  if (Number(rows[0]?.['count']) * ROWS_PER_LOOKUP < part.end - part.first)
    return `SELECT handle FROM ledger.accounts WHERE opened_offset < ${part.end}`;
  return `SELECT DISTINCT unnest(ARRAY[debit_account, credit_account]) FROM ledger.transfers WHERE ${inPartSql(part)}`;
}

/**
 * The last row of each account before each close and before the horizon has its totals. The last successful one also says
 * when they changed.
 */
function lastRowsSql(part: TransferPart, accounts: string): string {
  const lastSql = (side: string): string =>
    `(SELECT log_offset FROM ledger.transfers WHERE ${side}_account = a.handle AND ${inPartSql(part)} AND log_offset < c.cut
         AND (result = 'ok' OR NOT only_ok) ORDER BY log_offset DESC LIMIT 1)`;
  return `
    SELECT greatest(${lastSql('debit')}, ${lastSql('credit')})
      FROM (${accounts}) a (handle), unnest(ARRAY[false, true]) only_ok,
           (SELECT first_offset FROM ledger.retired_closes() WHERE first_offset BETWEEN ${part.first} AND ${part.end}
            UNION SELECT ${part.end}) c (cut)`;
}

/** The rows at the moment of a close, and those of the requests that were in flight then. */
const ROWS_AT_CLOSES_SQL = `
  SELECT generate_series(first_offset, last_offset) FROM ledger.retired_closes()
  UNION ALL
  SELECT generate_series(first_offset, last_offset) FROM ledger.shifted_records WHERE first_offset < ledger.first_kept_offset()`;

/** The tables `holds` and `shifted_records` must have been swept, because their remaining rows keep their transfers. */
function copySql(part: TransferPart, partition: number, accounts: string): string {
  const rowsWhere = (condition: string): string =>
    `LATERAL (SELECT * FROM ledger.transfers WHERE ${condition} AND ${inPartSql(part)} OFFSET 0) t`;
  return `
    WITH open_holds AS (SELECT * FROM ledger.holds WHERE log_offset < ${part.end}),
    listed AS (
      SELECT log_offset, id, group_id FROM ledger.transfers WHERE ${IS_DATED_LATER_SQL} AND log_offset < ${part.end}
      UNION ALL
      SELECT t.* FROM open_holds h, LATERAL (SELECT log_offset, id, group_id FROM ledger.transfers
                                              WHERE partition = ${partition} AND log_offset = h.log_offset OFFSET 0) t),
    wanted (log_offset) AS (
      SELECT log_offset FROM listed
      UNION SELECT unnest(ARRAY[ended_offset, late_post_offset]) FROM open_holds
      UNION SELECT t.log_offset FROM listed l, ${rowsWhere('refers_to = l.id')}
      UNION SELECT t.log_offset FROM (SELECT DISTINCT group_id FROM listed) l, ${rowsWhere('group_id = l.group_id')}
      UNION SELECT t.log_offset FROM ledger.retired_closes() c,
                   ${rowsWhere(`effective_time BETWEEN c.before - ${CLOSE_MARGIN_SQL} AND c.before`)}
      UNION (${ROWS_AT_CLOSES_SQL})
      UNION ${lastRowsSql(part, accounts)})
    INSERT INTO ledger.${part.name}
    SELECT t.* FROM (SELECT * FROM wanted WHERE ${inPartSql(part)} ORDER BY 1) w,
           ${rowsWhere(`partition = ${partition} AND log_offset = w.log_offset`)}`;
}
