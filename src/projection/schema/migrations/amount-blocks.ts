/**
 * Schema migration 18. For each block of offsets and each ledger, one row has the sorted amounts of the transfers. A
 * list by amount or ledger reads only the blocks that can match. This takes a tenth of the space of a B-tree, and the
 * rows can be added later, when the projection has time.
 */

/** The amounts of a block fit into one page. */
export const OFFSETS_PER_BLOCK = 1_024;

export const AMOUNT_BLOCKS_MIGRATION = `
CREATE TABLE ledger.amount_blocks (
  first_offset bigint NOT NULL,
  ledger text COLLATE "C",
  amounts real[]
) WITH (toast_tuple_target = 8160);
CREATE INDEX amount_blocks_offset ON ledger.amount_blocks (first_offset);
COMMENT ON TABLE ledger.amount_blocks IS 'An index: the approximate amounts of the transfers in each ${OFFSETS_PER_BLOCK} offsets.';
`;

/** The amount of the transfer `t` for filters: the actual one of a successful balancing transfer, or else the requested. */
export const AMOUNT_SQL = `(CASE WHEN t.balancing AND t.result = 'ok' THEN t.amount_moved + coalesce(t.amount_held, 0) ELSE t.amount END)`;

/** The first offset that no block covers. */
export const BLOCKS_END_SQL = `(SELECT coalesce(max(first_offset) + ${OFFSETS_PER_BLOCK}, 0) FROM ledger.amount_blocks)`;

/** Rounding keeps the order, so it can only add candidates. The filter then compares the exact amounts. */
export function approximateSql(amount: string): string {
  return `least(greatest(${amount}, 1e-37), 1e38)::real`;
}

/** Returns SQL for the rows of the complete blocks from `start` to `end`. A block without transfers has an empty row. */
export function blockRowsSql(group: number, start: string, end: string): string {
  return `
SELECT first_offset, b.* FROM generate_series(${start}, ${end} - ${OFFSETS_PER_BLOCK}, ${OFFSETS_PER_BLOCK}) first_offset
  LEFT JOIN LATERAL (
    SELECT ledger, array_agg(DISTINCT amount ORDER BY amount) FROM (
      SELECT t.ledger, ${approximateSql(AMOUNT_SQL)} AS amount FROM ledger.transfers t
       WHERE t.partition = ${group} AND t.log_offset >= first_offset AND t.log_offset < first_offset + ${OFFSETS_PER_BLOCK}
       ORDER BY t.log_offset LIMIT ${OFFSETS_PER_BLOCK}) t
     GROUP BY ledger) b ON true`;
}
