/**
 * Brings together the expiries of a transaction for a grouped statement. Each payer's partition expires its own holds, so
 * any number of other rows can lie between them. The holds with one deadline are listed where the first of them expired.
 * That place does not depend on the page, and no balance changes by the move, because an expiry posts nothing.
 */
import { type PastTransfersQuery } from '../../partitions/history';
import { type HistoryDatabase, type HistoryStatement } from './history-database';
import { type QueryRange } from './query-range';
import { COLUMN, integerIn, kindOf, parseStoredRows, type StoredRow, storedRowsSql, timeIn } from './transfer-row';
import { type ListedRow } from './transfer-windows';

/** For each transaction and deadline of the holds $2, reads the expiries of the accounts $3 up to the offset $4. */
const EXPIRIES_QUERY: HistoryStatement = {
  name: 'history expiries',
  sql: `
SELECT ${storedRowsSql('($3::bigint[])[1]')} AS rows
  FROM (SELECT DISTINCT p.group_id, h.expires_at FROM unnest($2::text::bigint[]) wanted,
          LATERAL (SELECT * FROM ledger.holds WHERE partition = $1::text::integer AND number = wanted OFFSET 0) h,
          LATERAL (SELECT group_id FROM ledger.transfers WHERE partition = h.partition AND log_offset = h.log_offset OFFSET 0) p) g,
       LATERAL (SELECT hold, log_offset FROM ledger.transfers WHERE group_id = g.group_id OFFSET 0) p,
       LATERAL (SELECT * FROM ledger.holds WHERE partition = $1::text::integer AND number = p.hold OFFSET 0) h,
       LATERAL (SELECT * FROM ledger.transfers WHERE partition = h.partition AND log_offset = h.ended_offset OFFSET 0) t
 WHERE h.log_offset = p.log_offset AND h.expires_at IS NOT DISTINCT FROM g.expires_at AND h.ended_offset <= $4::text::bigint
   AND ARRAY[t.debit_account, t.credit_account] && $3::bigint[] AND t.kind IN ('expiry', 'arrival_expiry')
 GROUP BY g.group_id, g.expires_at`,
};

const PLACE_COLUMNS = [COLUMN.offset, COLUMN.time, COLUMN.posted];

/** Replaces a transaction's first expiry in the range with all of them, at its offset, time and balance. Drops the others. */
export async function withExpiriesTogether(
  { database, group }: { readonly database: HistoryDatabase; readonly group: number },
  query: PastTransfersQuery,
  range: QueryRange,
  rows: readonly ListedRow[],
): Promise<readonly ListedRow[]> {
  const holds = rows.filter(({ row }) => kindOf(row) === 'expiry').map(({ row }) => row[COLUMN.hold]);
  const accounts = query.account === undefined ? range.members?.map(({ handle }) => handle) : [query.account];
  if (holds.length === 0 || !accounts) return rows;
  const parameters = [group, `{${holds.join()}}`, `{${accounts.join()}}`, range.visible.offset].map(String);
  const replacements = new Map<number, readonly StoredRow[]>();
  for (const found of await database.rows(EXPIRIES_QUERY, parameters)) {
    const legs = parseStoredRows(found['rows'])
      .filter((row) => isInRange(row, query, range))
      .sort((a, b) => offsetOf(a) - offsetOf(b));
    const [first] = legs;
    if (!first) continue;
    for (const leg of legs) replacements.set(offsetOf(leg), []);
    const moved = legs.map((leg) => leg.map((value, i) => (PLACE_COLUMNS.includes(i) ? (first[i] ?? null) : value)));
    replacements.set(offsetOf(first), query.newestFirst ? moved.toReversed() : moved);
  }
  return rows.flatMap((listed) => replacements.get(offsetOf(listed.row))?.map((row) => ({ ...listed, row })) ?? listed);
}

function isInRange(
  row: StoredRow,
  { by, fromTime = 0, toTime = Infinity }: PastTransfersQuery,
  { sortsShifted, start, until = Infinity }: QueryRange,
): boolean {
  if (by === 'posting' && !sortsShifted) return offsetOf(row) > start && offsetOf(row) <= until;
  const time = timeIn(row, COLUMN.time);
  return time >= fromTime && time < toTime;
}

function offsetOf(row: StoredRow): number {
  return integerIn(row, COLUMN.offset);
}
