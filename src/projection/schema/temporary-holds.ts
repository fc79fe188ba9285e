/**
 * Hides the temporary holds of cross-partition transfers from the balances that users query. The table `balances` keeps
 * these holds, because it mirrors the state of its partition.
 */

/**
 * Schema migration 16: each side of a cross-partition transfer names the accounts of its temporary hold. The same facts are in
 * `ledger.transfers`, but a view that read that table would have to plan and lock all of its parts. Every side that
 * ends leaves a dead entry in the index `crossings_open`, which the view scans, so the table is vacuumed early.
 */
export const TEMPORARY_HOLDS_MIGRATION = `
ALTER TABLE ledger.crossings
  ADD COLUMN held_debit bigint, ADD COLUMN held_credit bigint,
  SET (autovacuum_vacuum_scale_factor = 0.02);
COMMENT ON COLUMN ledger.crossings.held_debit IS 'The account of this partition whose pending debits include the amount until this side ends. Null if the side has no temporary hold, or an older release started it.';
COMMENT ON COLUMN ledger.crossings.held_credit IS 'The account of this partition whose pending credits include that amount.';
`;

/**
 * A condition that is always true. Until a table has been analyzed, Postgres assumes that almost no `command` is null,
 * and would scan all ended sides. It also assumes that a range matches few rows, so this makes it use `crossings_open`.
 */
const ANY_START_OFFSET_SQL = `c.start_offset BETWEEN 0 AND ${Number.MAX_SAFE_INTEGER}`;

/** The columns of `account_balances` that a temporary hold changes, each with the SQL that takes the change back. */
const CORRECTIONS: Readonly<Record<string, string>> = {
  available: '+ coalesce(h.debits, 0)',
  debits_pending: '- coalesce(h.debits, 0)',
  credits_pending: '- coalesce(h.credits, 0)',
  version: '- coalesce(h.changes, 0)',
};

/**
 * Returns a subquery for a partition's `account_balances` without temporary holds. The holds are summed once per query
 * rather than once per account, so that a report over all accounts costs about the same as without this correction.
 * @param columns the columns of the partition's view
 */
export function balancesWithoutTemporaryHoldsSql(schema: string, columns: readonly string[]): string {
  const selectedColumns = columns.map((column) => `b.${column} ${CORRECTIONS[column] ?? ''} AS ${column}`);
  return `(
  SELECT ${selectedColumns.join(', ')}
    FROM ${schema}.account_balances b
    LEFT JOIN (SELECT s.handle, sum(s.debits) AS debits, sum(s.credits) AS credits, count(*) AS changes
                 FROM ${schema}.crossings c
                CROSS JOIN LATERAL (VALUES (c.held_debit, c.amount, 0), (c.held_credit, 0, c.amount))
                      s (handle, debits, credits)
                WHERE c.command IS NOT NULL AND c.held_debit IS NOT NULL AND ${ANY_START_OFFSET_SQL}
                GROUP BY s.handle) h ON h.handle = b.handle) balances`;
}
