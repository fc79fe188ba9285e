/**
 * Brings the name groups and their totals up to the checkpoint. The groups and totals lag behind if an older release
 * has written rows. They are recomputed if the rows were adopted from another cluster, because some rows may have been
 * removed.
 */
import { FULL_SCAN_TIMEOUT_MS, type Transaction } from '../database';
import { yieldToEventLoop } from '../../platform/waiting';
import { GROUPS_ARE_CURRENT_SQL, groupTotalsSql, postingsSql } from '../schema/migrations/name-groups';
import { addGroupTotalsSql } from './group-totals';
import { type NameGroup, NameGroups } from './name-groups';

/**
 * Number of accounts per step. The work is split into steps, so that a process that runs the embedded Postgres keeps
 * sending its heartbeat.
 */
const ACCOUNTS_PER_STEP = 20_000;
const OFFSETS_PER_STEP = 2 ** 20;

const RESET_SQL = `
  DELETE FROM ledger.group_totals;
  DELETE FROM ledger.name_groups;
  UPDATE ledger.balances SET name_group = NULL, first_effective = NULL WHERE name_group IS NOT NULL`;

/**
 * Updates the name groups and their totals if they lag behind the checkpoint.
 * @param transaction must have locked the checkpoint
 */
export async function catchUpGroups(transaction: Transaction, partition: number): Promise<void> {
  const { rows } = await transaction.query(
    `SELECT log_offset, CASE WHEN grouped_cluster = cluster_id THEN grouped_offset END AS grouped
       FROM ledger.checkpoint c WHERE partition = ${partition} AND NOT ${GROUPS_ARE_CURRENT_SQL}`,
  );
  const [staleCheckpoint] = rows;
  if (!staleCheckpoint) return;
  const run = async (sql: string): Promise<void> => {
    await transaction.script(sql, FULL_SCAN_TIMEOUT_MS);
    await yieldToEventLoop();
  };
  if (staleCheckpoint['grouped'] === null) await run(RESET_SQL);
  await groupNewAccounts(transaction);
  const end = Number(staleCheckpoint['log_offset']);
  for (let first = Number(staleCheckpoint['grouped'] ?? -1) + 1; first <= end; first += OFFSETS_PER_STEP) {
    const last = Math.min(end, first + OFFSETS_PER_STEP - 1);
    await run(addGroupTotalsSql(groupTotalsSql(partition, first, last)));
    await run(`
      UPDATE ledger.balances b SET first_effective = p.earliest
        FROM (SELECT account, min(coalesce(effective_time, time)) AS earliest
                FROM (${postingsSql(`t.partition = ${partition} AND t.log_offset BETWEEN ${first} AND ${last}`)}) p GROUP BY 1) p
       WHERE b.account = p.account AND p.earliest < coalesce(b.first_effective, 'infinity')`);
  }
  await run(
    `UPDATE ledger.checkpoint SET grouped_cluster = cluster_id, grouped_offset = log_offset WHERE partition = ${partition}`,
  );
}

/**
 * Assigns a name group to each account that has no group yet. These are the newest accounts, so their handles form one
 * range.
 */
async function groupNewAccounts(transaction: Transaction): Promise<void> {
  const groups = new NameGroups();
  await groups.load(transaction);
  const createdGroups: NameGroup[] = [];
  const { rows: oldest } = await transaction.query(
    'SELECT min(account) AS first, max(account) AS last FROM ledger.balances WHERE name_group IS NULL',
  );
  for (
    let first = Number(oldest[0]?.['first'] ?? 1);
    first <= Number(oldest[0]?.['last']);
    first += ACCOUNTS_PER_STEP
  ) {
    const stepRangeSql = `BETWEEN ${first} AND ${first + ACCOUNTS_PER_STEP - 1}`;
    const { rows } = await transaction.table(
      `SELECT handle, ledger, name FROM ledger.accounts WHERE handle ${stepRangeSql} ORDER BY handle`,
    );
    const numbers = rows.map(([, ledger, name]) =>
      groups.groupOf(ledger ?? '', name ?? '', (group) => createdGroups.push(group)),
    );
    await transaction.query(
      `UPDATE ledger.balances b SET name_group = d.number
         FROM unnest($1::text::bigint[], $2::text::integer[]) AS d (account, number)
        WHERE b.account = d.account AND b.account ${stepRangeSql}`,
      [`{${rows.map(([handle]) => handle).join()}}`, `{${numbers.join()}}`],
    );
    await yieldToEventLoop();
  }
  await transaction.query(
    `INSERT INTO ledger.name_groups (number, ledger, pattern)
     SELECT * FROM jsonb_to_recordset($1::text::jsonb) AS d (number integer, ledger text, pattern text)`,
    [JSON.stringify(createdGroups)],
  );
}
