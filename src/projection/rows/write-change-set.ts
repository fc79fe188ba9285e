/** Writes a change set to the database: new rows with COPY, and updates with one statement per table. */
import { type Transaction, type Write } from '../database';
import { type BalanceUpdates } from './balance-updates';
import { type ChangeSet } from './change-set';
import { type TransferPart } from './transfer-parts';
import { countCheck, rowUpdates } from './update-rows';
import { requireAllParts } from './part-list';

/**
 * Returns the writes of everything except labels and balances. A bulk load updates balances once for several change sets.
 * @param loadingPart the table part that this transaction is bulk-loading, if any. That part isn't attached yet
 */
export function changeSetWrites(changeSet: ChangeSet, group: number, loadingPart: TransferPart | undefined): Write[] {
  const copies: Write[] = [];
  for (const tableRows of changeSet.copies()) {
    const { table, columns, rows } = tableRows;
    if (rows.count === 0) continue;
    // Transfers before the boundary belong to the last existing part.
    const goesToLoadingPart =
      loadingPart !== undefined &&
      'isPastBoundary' in tableRows &&
      (tableRows.isPastBoundary || changeSet.firstOffset >= loadingPart.first);
    const target = goesToLoadingPart ? `ledger.${loadingPart.name}` : table;
    copies.push({ table: target, columns, rows: rows.finish(), check: countCheck(target, rows.count) });
  }
  const { accounts, crossTransfers, datedTotals, holds } = changeSet;
  const range = [String(changeSet.firstOffset), String(changeSet.lastOffset + 1)];
  return [
    ...copies,
    ...rowUpdates('ledger.accounts', ACCOUNT_SETTINGS_SQL, accounts.settingsUpdates()),
    ...rowUpdates('ledger.holds', CHANGE_HOLDS_SQL, holds.changeUpdates(), String(group)),
    ...rowUpdates('ledger.holds', END_HOLDS_SQL, holds.endUpdates(), String(group)),
    ...rowUpdates('ledger.holds', LATE_POSTS_SQL, holds.latePosts, String(group)),
    ...rowUpdates('ledger.crossings', END_CROSS_TRANSFERS_SQL, crossTransfers.endUpdates()),
    ...datedTotals.writes(),
    { sql: REFUSED_PARTIES_RANGE_SQL, parameters: range, isPrepared: true },
    ...changeSet.groups.writes(),
  ];
}

export function balanceWrites(balances: BalanceUpdates): Write[] {
  if (balances.size === 0) return [];
  const check = countCheck('ledger.balances', balances.size);
  return [{ sql: BALANCES_SQL, parameters: balances.arrays(), isPrepared: true, check }];
}

/**
 * Updates the balances. Each row's version is checked, so that another writer's change is never overwritten. The
 * subqueries hide the arrays from the planner, which would parse them too, and then read all balances for a hash join.
 */
const BALANCES_SQL = `UPDATE ledger.balances b
        SET debits_posted = d.debits, credits_posted = d.credits, debits_pending = d.debits_pending,
            credits_pending = d.credits_pending, version = d.version, as_of_offset = d.last_offset,
            first_effective = least(b.first_effective, timestamptz 'epoch' + d.micros * interval '1 microsecond')
       FROM (SELECT unnest((SELECT $1::text::bigint[])), unnest((SELECT $2::text::bigint[])), unnest((SELECT $3::text::numeric[])),
                    unnest((SELECT $4::text::numeric[])), unnest((SELECT $5::text::numeric[])), unnest((SELECT $6::text::numeric[])),
                    unnest((SELECT $7::text::bigint[])), unnest((SELECT $8::text::bigint[])), unnest((SELECT $9::text::bigint[])))
            AS d (account, before, debits, credits, debits_pending, credits_pending, version, last_offset, micros)
      WHERE b.account = d.account AND b.version - d.before = 0`;

/** An older release does not write `refused_parties`, so the range begins again after records that it has projected. */
const REFUSED_PARTIES_RANGE_SQL = `UPDATE ledger.refused_parties_range
   SET first_offset = CASE WHEN next_offset = $1::text::bigint THEN first_offset ELSE $1::text::bigint END,
       next_offset = $2::text::bigint`;

const ACCOUNT_SETTINGS_SQL = `UPDATE ledger.accounts a
        SET min_balance = d.min, max_balance = d.max, closed = d.closed
       FROM unnest($1::text::bigint[], $2::text::numeric[], $3::text::numeric[], $4::text::boolean[])
            AS d (handle, min, max, closed)
      WHERE a.handle = d.handle`;

const CHANGE_HOLDS_SQL = `UPDATE ledger.holds h
        SET amount = h.amount + d.added,
            expires_at = coalesce(timestamptz 'epoch' + d.micros * interval '1 microsecond', h.expires_at)
       FROM unnest($1::text::bigint[], $2::text::numeric[], $3::text::bigint[]) AS d (number, added, micros)
      WHERE h.partition = $4::text::integer AND h.number = d.number`;

/** Updates only holds that are still pending, so that another writer's change is never overwritten. */
const END_HOLDS_SQL = `UPDATE ledger.holds h
        SET status = d.status, ended_offset = d.ended
       FROM unnest($1::text::bigint[], $2::text::text[], $3::text::bigint[]) AS d (number, status, ended)
      WHERE h.partition = $4::text::integer AND h.number = d.number AND h.status = 'pending'`;

const LATE_POSTS_SQL = `UPDATE ledger.holds h
   SET status = 'posted', late_post_offset = d.post
  FROM unnest($1::text::bigint[], $2::text::bigint[]) AS d (number, post)
 WHERE h.partition = $3::text::integer AND h.number = d.number AND h.status = 'expired'`;

/**
 * Updates only cross-partition transfers that are still in flight, so that another writer's change is never
 * overwritten.
 */
const END_CROSS_TRANSFERS_SQL = `UPDATE ledger.crossings c
        SET status = d.status, result = d.result, ended_offset = d.ended, command = NULL, hidden_changes = d.hidden,
            ended_at = timestamptz 'epoch' + d.micros * interval '1 microsecond'
       FROM unnest($1::text::text[], $2::text::integer[], $3::text::bigint[], $4::text::text[], $5::text::text[],
                   $6::text::bigint[], $7::text::bigint[], $8::text::integer[])
            AS d (side, payer, start, status, result, micros, ended, hidden)
      WHERE c.side = d.side AND c.payer_partition = d.payer AND c.start_offset = d.start AND c.command IS NOT NULL`;

/**
 * For each id among these refused transfers, sets `spends_id` on the first transfer with that id, unless an earlier row
 * has spent the id. The statement joins the offsets instead of testing them in a condition, because in a condition
 * Postgres would parse the array again for each row.
 */
export async function spendIds(transaction: Transaction, offsets: readonly number[], group: number): Promise<void> {
  await transaction.query(
    `UPDATE ledger.transfers t
        SET spends_id = true
       FROM (SELECT DISTINCT ON (r.id) r.id, r.log_offset
               FROM unnest($2::text::bigint[]) AS o (log_offset)
               JOIN ledger.transfers r ON r.partition = $1::text::integer AND r.log_offset = o.log_offset
              ORDER BY r.id, r.log_offset) d
      WHERE t.partition = $1::text::integer AND t.log_offset = d.log_offset
        AND NOT EXISTS (SELECT FROM ledger.transfers s
                         WHERE s.id = d.id AND s.partition = $1::text::integer AND s.spends_id)`,
    [String(group), `{${offsets.join(',')}}`],
  );
  // The earlier row could be in a missing part, and the wrong result would stay after that part is back.
  await requireAllParts(transaction);
}
