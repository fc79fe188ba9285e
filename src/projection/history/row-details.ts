/**
 * Looks up what the rows of a page do not store. Postgres prepares a lookup for every part of the table, even if no row
 * needs it, so each lookup is a statement of its own. They share a round trip, and most pages need none of them.
 */
import { type PastHold } from '../../partitions/history';
import { REQUESTED_AMOUNT_SQL } from '../schema/migrations/statements';
import { type AccountNames } from './account-names';
import { type HistoryDatabase, type HistoryStatement } from './history-database';
import { parseSafeInteger } from './number-parsing';
import { microsSql } from './sql-fragments';
import { Parameters } from './sql-parameters';
import { COLUMN, integerIn, kindOf, type RowDetails, type StoredHold, type StoredRow } from './transfer-row';

const HOLDS = new Parameters<PageRows>();
const PARTITION = HOLDS.declare('partition', 'integer', ({ group }) => group);
const VISIBLE = HOLDS.declare('visible', 'bigint', ({ visible }) => visible);
const OFFSETS = HOLDS.declare('offsets', 'bigint[]', ({ rows }) => rows.map((row) => integerIn(row, COLUMN.offset)));
const NUMBERS = HOLDS.declare('numbers', 'bigint[]', ({ rows }) => rows.map((row) => integerIn(row, COLUMN.hold)));
const ARE_EXPIRIES = HOLDS.declare('areExpiries', 'bigint[]', ({ rows }) =>
  rows.map((row) => Number(kindOf(row) === 'expiry')),
);

/**
 * Reads the hold of each row, and one other transfer: for an expiry the pending one, and otherwise the one that ended the
 * hold. Anything after the visible offset is treated as if it had not happened.
 */
const HOLDS_QUERY = {
  name: 'history holds',
  isShort: true,
  ...HOLDS.build(`
SELECT t.log_offset::text, h.number::text, h.amount::text, ${microsSql('h.expires_at')} AS expires_at,
       CASE WHEN h.late_post_offset > ${VISIBLE} AND h.ended_offset <= ${VISIBLE} THEN 'expired'
            WHEN h.ended_offset <= ${VISIBLE} THEN h.status ELSE 'pending' END AS status,
       CASE WHEN t.is_expiry = 1 THEN o.id END AS pending_id, CASE WHEN t.is_expiry = 0 THEN o.id END AS resolved_by,
       CASE WHEN t.is_expiry = 1 THEN o.unknown_debit END AS debit_name, CASE WHEN t.is_expiry = 1 THEN o.unknown_credit END AS credit_name,
       CASE WHEN t.is_expiry = 1 THEN o.group_id END AS pending_group, CASE WHEN t.is_expiry = 1 THEN o.labels::text END AS pending_labels
  FROM unnest(${OFFSETS}, ${NUMBERS}, ${ARE_EXPIRIES}) t (log_offset, hold, is_expiry)
 CROSS JOIN LATERAL (SELECT * FROM ledger.holds h WHERE h.partition = ${PARTITION} AND h.number = t.hold OFFSET 0) h
  LEFT JOIN LATERAL (
    SELECT o.id, o.unknown_debit, o.unknown_credit, o.group_id, o.labels FROM ledger.transfers o
     WHERE o.partition = h.partition AND o.log_offset =
       CASE WHEN t.is_expiry = 1 THEN h.log_offset
            WHEN coalesce(h.late_post_offset, h.ended_offset) <= ${VISIBLE} THEN coalesce(h.late_post_offset, h.ended_offset) END
    OFFSET 0) o ON true`),
} satisfies HistoryStatement;

const AMOUNTS_QUERY: HistoryStatement = {
  name: 'history requested amounts',
  sql: `
SELECT t.log_offset::text, (${REQUESTED_AMOUNT_SQL})::text AS amount
  FROM unnest($2::text::bigint[]) wanted,
       LATERAL (SELECT * FROM ledger.transfers WHERE partition = $1::text::integer AND log_offset = wanted OFFSET 0) t`,
};

export interface PageRows {
  readonly group: number;
  /** The last offset that is visible to the query. */
  readonly visible: number;
  /** The account of the list, if it has one. */
  readonly account: number | undefined;
  readonly rows: readonly StoredRow[];
}

/** @returns the details, and the scale of the list's account */
export async function readRowDetails(
  database: HistoryDatabase,
  names: AccountNames,
  page: PageRows,
): Promise<RowDetails & { readonly scale: number }> {
  const { account = 0, rows } = page;
  const handles = new Set<number>().add(account);
  for (const row of rows) handles.add(integerIn(row, COLUMN.debitHandle)).add(integerIn(row, COLUMN.creditHandle));
  handles.delete(0);
  const reading = names.read(database, handles);
  const [accounts, holds, amounts] = rows.some((row) => hasHold(row) || lacksAmount(row))
    ? await Promise.all([reading, readHolds(database, page), readAmounts(database, page)])
    : [await reading];
  return {
    scale: accounts.get(account)?.scale ?? 0,
    nameOf: (handle) => accounts.get(handle)?.name ?? '',
    holdOf: (row) => (hasHold(row) ? holds?.get(holdKey(row[COLUMN.offset], row[COLUMN.hold])) : undefined),
    amountOf: (row) => amounts?.get(row[COLUMN.offset]) ?? '',
  };
}

function hasHold(row: StoredRow): boolean {
  return row[COLUMN.hold] !== null;
}

function lacksAmount(row: StoredRow): boolean {
  return row[COLUMN.ledger] === null && row[COLUMN.amount] !== null;
}

type ByOffset<T> = ReadonlyMap<string | null | undefined, T>;

/** The expiries of a grouped statement can share an offset; see expiry-legs.ts. */
function holdKey(...offsetAndNumber: (string | null | undefined)[]): string {
  return offsetAndNumber.join();
}

async function readHolds(
  database: HistoryDatabase,
  page: PageRows,
): Promise<ReadonlyMap<string, StoredHold> | undefined> {
  const rows = page.rows.filter(hasHold);
  if (rows.length === 0) return undefined;
  const holds = await database.rows(HOLDS_QUERY, HOLDS_QUERY.valuesOf({ ...page, rows }));
  return new Map(
    holds.map((hold) => [
      holdKey(hold['log_offset'], hold['number']),
      {
        number: parseSafeInteger(hold['number']),
        amount: hold['amount'] ?? '',
        status: hold['status'] as PastHold['status'],
        expiresAt: hold['expires_at'] ? parseSafeInteger(hold['expires_at']) : undefined,
        resolvedBy: hold['resolved_by'] ?? undefined,
        pendingId: hold['pending_id'] ?? undefined,
        pendingGroup: hold['pending_group'] ?? undefined,
        pendingLabels: hold['pending_labels'] ?? undefined,
        debitName: hold['debit_name'] ?? undefined,
        creditName: hold['credit_name'] ?? undefined,
      },
    ]),
  );
}

async function readAmounts(database: HistoryDatabase, page: PageRows): Promise<ByOffset<string> | undefined> {
  const rows = page.rows.filter(lacksAmount);
  if (rows.length === 0) return undefined;
  const offsets = `{${rows.map((row) => row[COLUMN.offset]).join()}}`;
  const amounts = await database.rows(AMOUNTS_QUERY, [String(page.group), offsets]);
  return new Map(amounts.map((row) => [row['log_offset'], row['amount'] ?? '']));
}
