import type { Tables } from './tables';

/** The sizes that grow towards a fixed ceiling. */
export interface TableSizes {
  /** The rows of transfers and notes, including those on disk. */
  readonly rows: number;
  /** The records that the log has ever had. */
  readonly offsets: number;
  readonly textBytes: number;
  /** The open holds that have one side in another partition. */
  readonly crossHolds: number;
  /** The most rows that one table has in memory. */
  readonly tableRows: number;
}

export function sizesOf(tables: Tables): TableSizes {
  const { accounts, arena, chains, crossTransfers, holds, limits, notes, spending, transfers } = tables;
  return {
    rows: transfers.count,
    offsets: tables.nextOffset,
    textBytes: arena.bytes,
    crossHolds: crossTransfers.holdCount,
    tableRows: Math.max(
      accounts.count,
      ...[chains, holds, limits, notes, spending, transfers].map(({ rows }) => rows.rows - rows.first),
    ),
  };
}
