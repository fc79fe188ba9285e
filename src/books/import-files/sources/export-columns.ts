/**
 * The CSV columns of `ledger transfers` and `ledger account list`. `ledger import` recognizes these files by their
 * headers, and scripts rely on the column positions, so add new columns at the end.
 */
import { GRANT_COLUMNS } from '../grant-values';

/** The columns that also appear in table output. */
export const TRANSFER_LIST_COLUMNS = ['offset', 'time', 'id', 'kind', 'from', 'to', 'amount', 'ledger', 'result'];
export const ACCOUNT_LIST_COLUMNS = ['account', 'handle', 'ledger', 'posted', 'available'];

export const TRANSFER_EXPORT_COLUMNS = [
  ...TRANSFER_LIST_COLUMNS,
  'pending_id',
  'reverses',
  'timeout_ms',
  'transaction',
  'code',
  'user_data',
  'metadata',
  'effective_time',
  'imported_time',
  'balancing_limit',
  'labels',
  'keep_rest',
  'force',
  'after_expiry',
  'spending_used',
  'whole_transaction',
];
export const ACCOUNT_EXPORT_COLUMNS = [
  ...ACCOUNT_LIST_COLUMNS,
  'min_balance',
  'max_balance',
  'closed',
  'user_data',
  'metadata',
  'imported_time',
  'labels',
  'frozen',
  'spending_limits',
  'locked',
  ...GRANT_COLUMNS,
];

/** Returns the columns of an export. `--details` adds the metadata as text, which the import ignores. */
export function exportColumns(columns: readonly string[], withDetails: boolean): readonly string[] {
  if (!withDetails) return columns;
  // The description keeps its position, so newer columns follow it.
  const newer = columns.findIndex((name) => name === 'locked' || name === 'spending_used');
  return columns.toSpliced(newer < 0 ? columns.length : newer, 0, 'description');
}

/** The columns of an export of accounts, as version 0.6 wrote and reads them. */
export const COLUMNS_WITHOUT_GRANTS = ACCOUNT_EXPORT_COLUMNS.filter((name) => !GRANT_COLUMNS.includes(name));

/** The zone of an account's ledger. An export of accounts ends with this column if a ledger is not in UTC. */
export const ZONE_COLUMN = 'ledger_time_zone';

/** The exports of earlier versions end before one of these columns. */
const LATER_COLUMNS = ['labels', 'force', 'frozen', 'locked', 'spending_used', 'whole_transaction', 'grant_of'];

/** The headers that the import recognizes. */
export const EXPORT_HEADERS = [TRANSFER_EXPORT_COLUMNS, ACCOUNT_EXPORT_COLUMNS]
  .flatMap((columns) => [
    columns,
    ...columns.flatMap((name, i) => (LATER_COLUMNS.includes(name) ? [columns.slice(0, i)] : [])),
  ])
  .concat([ACCOUNT_EXPORT_COLUMNS, COLUMNS_WITHOUT_GRANTS].map((columns) => [...columns, ZONE_COLUMN]))
  .flatMap((columns) => [columns, exportColumns(columns, true)]);
