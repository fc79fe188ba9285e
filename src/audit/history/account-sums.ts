/** Queries that recompute the rows of accounts and holds from the transfers, in the manner of record-sums.ts. */
import { NO_GROUP } from '../../projection/rows/name-groups';
import { type PartitionRows, type Row, type Slice } from './partition-rows';
import { HAS_GROUPS_SQL, inLedgerSql, isKeptSql } from './record-sums';

const DATED_TOTALS_PER_SLICE = 2_000;
const DATED_KEY = 'account, by_effective, level, at';

/** A balance has the totals of the account's last transfer, and has had them since its `as_of_offset`. */
export function balancesSql({ first, last }: Slice): string {
  const totalsOf = (row: string): string =>
    `ARRAY[${row}.debits_posted, ${row}.credits_posted, ${row}.debits_pending, ${row}.credits_pending]`;
  const differsAt = (offset: string): string => `${totalsOf('b')} <>
    coalesce((SELECT ${totalsOf('e')} FROM ledger.balance_at_offset(b.account, ${offset}) e), '{0,0,0,0}')`;
  return `
    SELECT format('the transfers of the account %s do not add up to its row of balances', coalesce(a.name, '#' || b.account))
      FROM ledger.balances b LEFT JOIN LATERAL (SELECT name FROM ledger.accounts WHERE handle = b.account OFFSET 0) a ON true
     WHERE b.account BETWEEN ${first} AND ${last} AND CASE WHEN ${inLedgerSql('b.account')}
           THEN a.name IS NULL OR ${differsAt(String(Number.MAX_SAFE_INTEGER))} OR ${differsAt('greatest(b.as_of_offset, ledger.first_kept_offset() - 1)')} END`;
}

/** An account's name matches the pattern of its group, and it has a posting at its `first_effective`. */
export function groupMembersSql({ first, last }: Slice): string {
  const isFirstOn = (side: string): string => `b.first_effective IN (
    SELECT t.time FROM ledger.transfers t WHERE t.${side}_account = b.account AND t.amount_moved > 0
       AND t.effective_time IS NULL AND t.log_offset <= reach.last_offset)`;
  return `
    SELECT format('the account %s does not belong to its row of name_groups', a.name)
      FROM ledger.balances b, LATERAL (SELECT * FROM ledger.accounts WHERE handle = b.account OFFSET 0) a
     WHERE b.account BETWEEN ${first} AND ${last} AND ${HAS_GROUPS_SQL} AND b.name_group IS DISTINCT FROM ${NO_GROUP}
       AND (SELECT bool_and(coalesce(segment IS NOT NULL AND wanted IN (segment, '*'), false)) FROM ledger.name_groups g,
                   unnest(string_to_array(g.pattern, ':'), string_to_array(a.name, ':')) s (wanted, segment)
             WHERE g.number = b.name_group AND g.ledger = a.ledger) IS NOT TRUE
    UNION ALL
    SELECT format('the account #%s has no posting at its first_effective in balances', b.account) FROM ledger.balances b
     WHERE b.account BETWEEN ${first} AND ${last} AND ${HAS_GROUPS_SQL} AND isfinite(b.first_effective)
       AND CASE WHEN ${isKeptSql('b.first_effective')} THEN NOT coalesce(
           (SELECT true FROM ledger.dated_totals d
             WHERE d.account = b.account AND d.by_effective AND d.level = 0 AND d.at = b.first_effective),
           (SELECT ${isFirstOn('debit')} OR ${isFirstOn('credit')} FROM (
              SELECT greatest(max(last_offset), ledger.offset_at(b.first_effective, (SELECT min(partition) FROM ledger.checkpoint)))
                FROM ledger.shifted_across(b.first_effective)) reach (last_offset))) END`;
}

export const EMPTY_GROUPS_SQL = `
  SELECT format('the row %s of name_groups has no account', g.number) FROM ledger.name_groups g
   WHERE ${HAS_GROUPS_SQL}
     AND (SELECT min(b.name_group) FROM ledger.balances b WHERE b.name_group >= g.number) IS DISTINCT FROM g.number`;

/** A hold has the accounts of the transfer that made it, and the amount and status that the later ones gave it. */
export function holdsSql(partition: number, { first, last }: Slice): string {
  const transferAt = (offset: string): string => `LATERAL (SELECT * FROM ledger.transfers t
    WHERE t.partition = ${partition} AND t.log_offset = ${offset} AND t.hold = h.number OFFSET 0)`;
  return `
    SELECT format('the row %s of holds differs from its transfers', h.number) FROM ledger.holds h
      LEFT JOIN ${transferAt('h.log_offset')} made ON true LEFT JOIN ${transferAt('h.ended_offset')} ended ON true
     WHERE h.partition = ${partition} AND h.number BETWEEN ${first} AND ${last}
       AND (h.debit_account, h.credit_account, h.status, h.amount) IS DISTINCT FROM (made.debit_account, made.credit_account,
           CASE WHEN h.ended_offset IS NULL THEN 'pending'
                WHEN ended.amount_moved > 0 OR h.late_post_offset IS NOT NULL THEN 'posted'
                WHEN ended.kind LIKE '%expiry' THEN 'expired' ELSE 'voided' END,
           CASE WHEN h.ended_offset IS NULL THEN coalesce(made.amount_held, 0) + (
                  SELECT coalesce(sum(amount_held), 0) - coalesce(sum(amount_released), 0) FROM ledger.transfers t
                   WHERE t.refers_to = made.id AND t.hold = h.number)
                WHEN ended.hold IS NOT NULL THEN coalesce(ended.amount_released, 0) END)`;
}

/** A hold has a deadline that its transfer or an adjustment gave it. The projector may round a very distant one. */
export function deadlinesSql(partition: number, { first, last }: Slice): string {
  return `
    SELECT format('no transfer has set the deadline in the row %s of holds', h.number) FROM ledger.holds h,
           LATERAL (SELECT * FROM ledger.transfers WHERE partition = ${partition} AND log_offset = h.log_offset OFFSET 0) made
     WHERE h.partition = ${partition} AND h.number BETWEEN ${first} AND ${last} AND h.expires_at IS DISTINCT FROM made.expires_at
       AND NOT EXISTS (SELECT FROM ledger.transfers t WHERE t.refers_to = made.id AND t.hold = h.number
                          AND (t.expires_at = h.expires_at OR t.expires_at > '2200-01-01') OFFSET 0)`;
}

/**
 * Checks the rows of `dated_totals` for some accounts, a page at a time, because one account can have millions.
 * @param code restricts the check to one ledger
 */
export async function findWrongDatedTotal(
  rows: PartitionRows,
  { first, last }: Slice,
  code: string | null,
): Promise<string | undefined> {
  const sql = datedTotalsSql(rows.partition, last);
  for (let after: Row = [String(first - 1), 'true', '32767', 'infinity']; ;) {
    const [row] = await rows.read(sql, [code, ...after]);
    const [description, ...key] = row ?? [];
    if (description !== null) return description;
    after = key;
  }
}

/**
 * A day is the sum of its hours, an hour that of its moments, and a moment that of its transfers. The result has the
 * description of a wrong row or null, and the page's last key.
 */
function datedTotalsSql(partition: number, lastAccount: number): string {
  // `missingDatedTotalsSql` checks the sides that are zero. If one account makes nearly all payments, the planner would
  // search those sides by time alone, and read the same transfers again for every account.
  const movedSql = (condition: string): string =>
    ['debit', 'credit']
      .map(
        (side) =>
          `CASE WHEN d.${side}s = 0 THEN 0 ELSE (SELECT sum(t.amount_moved) FILTER (WHERE t.effective_time IS NOT NULL)
             FROM ledger.transfers t WHERE t.${side}_account = d.account AND ${condition}) END`,
      )
      .join(', ');
  // With a condition on the effective time, the planner would read a partial index of the whole history.
  const inBatchSql = 't.log_offset BETWEEN b.first_offset AND b.last_offset';
  return `
    WITH page AS MATERIALIZED (
      SELECT * FROM ledger.dated_totals
       WHERE (${DATED_KEY}) > ($2::text::bigint, $3::text::boolean, $4::text::smallint, $5::text::timestamptz)
         AND account <= ${lastAccount} ORDER BY ${DATED_KEY} LIMIT ${DATED_TOTALS_PER_SLICE})
    SELECT (SELECT min(format('dated_totals differs from the transfers of the account #%s at %s', d.account, d.at)) FROM page d
             WHERE ARRAY[d.debits, d.credits] IS DISTINCT FROM CASE
                   WHEN NOT (${isKeptSql('d.at')} AND ${inLedgerSql('d.account')}) THEN ARRAY[d.debits, d.credits]
                   WHEN d.level <> 0 THEN (
                     SELECT ARRAY[sum(p.debits), sum(p.credits)] FROM ledger.dated_totals p
                      WHERE p.account = d.account AND p.by_effective = d.by_effective AND p.level = d.level - 1
                        AND p.at >= d.at AND p.at < d.at + (ARRAY[1, 24])[d.level] * interval '1 hour'
                        AND d.at = date_trunc((ARRAY['hour', 'day'])[d.level], d.at, 'UTC0'))
                   WHEN d.by_effective THEN ARRAY[${movedSql('t.effective_time = d.at')}]
                   ELSE (SELECT ARRAY[${movedSql(inBatchSql)}]
                           FROM ledger.batches b WHERE b.partition = ${partition} AND b.time = d.at) END),
           account, by_effective, level, to_json(at) #>> '{}'
      FROM page ORDER BY account DESC, by_effective DESC, level DESC, at DESC LIMIT 1`;
}
