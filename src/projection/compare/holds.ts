/** Compares `ledger.holds` with the state. log.ts checks which transfers created and ended each hold. */
import { formatMinor } from '../../ledger/commands/amounts';
import { type HoldView, type LedgerReader } from '../../ledger/reader';
import { FIRST_NUMBER } from '../../ledger/tables/first-number';
import { compareRow } from './accounts';
import { timeOrNull } from './text';
import { type Queries } from '../database';
import { type Differences } from './differences';
import { readHorizon } from '../retirement/horizon';

/** Number of holds that are compared per query. */
const PAGE_SIZE = 5_000;

export async function compareHolds(queries: Queries, reader: LedgerReader, differences: Differences): Promise<void> {
  const firstKept = await firstKeptHold(queries);
  let from = FIRST_NUMBER + 1;
  for (; reader.hold(from) !== undefined; from += PAGE_SIZE)
    await comparePage(queries, reader, { from, firstKept }, differences);
  const { rows } = await queries.table(
    `SELECT number FROM ledger.holds WHERE number <= ${FIRST_NUMBER} OR number >= $1::text::bigint ORDER BY 1 LIMIT 10`,
    [String(from)],
  );
  for (const [number] of rows) reportUnexpectedHold(number ?? '', differences);
}

/** An earlier hold that was posted or voided may have been retired. */
async function firstKeptHold(queries: Queries): Promise<number> {
  const { firstOffset } = await readHorizon(queries);
  if (firstOffset === 0) return 0;
  const { rows } = await queries.table(`SELECT min(number) FROM ledger.holds WHERE log_offset >= ${firstOffset}`);
  return Number(rows[0]?.[0] ?? Infinity);
}

async function comparePage(
  queries: Queries,
  reader: LedgerReader,
  { from, firstKept }: { readonly from: number; readonly firstKept: number },
  differences: Differences,
): Promise<void> {
  const { rows } = await queries.table(
    `SELECT number, debit_account, amount, expires_at, status, ended_offset, late_post_offset FROM ledger.holds
      WHERE number >= $1::text::bigint AND number < $2::text::bigint`,
    [String(from), String(from + PAGE_SIZE)],
  );
  const rowsByHoldNumber = new Map(rows.map((row) => [Number(row[0]), row]));
  for (let number = from; number < from + PAGE_SIZE; number++) {
    const hold = reader.hold(number);
    const row = rowsByHoldNumber.get(number);
    if (!row && number < firstKept && (hold?.status === 'posted' || hold?.status === 'voided')) continue;
    if (hold !== undefined) compareHold(hold, row, reader, differences);
    else if (row !== undefined) reportUnexpectedHold(String(number), differences);
  }
}

function compareHold(
  hold: HoldView,
  row: readonly (string | null)[] | undefined,
  reader: LedgerReader,
  differences: Differences,
): void {
  const [account, endedOffset] = [row?.[1], row?.[5]];
  // The account is not checked here, because a wrong account is reported during the check of the transfer that created
  // the hold.
  const { ledger, name = '' } = reader.accountByHandle(Number(account)) ?? {};
  // The payee's partition does not store a hold's expiry time, because only the payer's partition expires holds.
  const isIncoming = hold.expiresAt === undefined && name.startsWith('in-transit:');
  const columns = [
    ['amount', ledger && formatMinor(hold.amount, ledger.scale)],
    ['expires_at', isIncoming ? undefined : timeOrNull(hold.expiresAt)],
    ['status', hold.status],
    // Any offset is accepted here. The offset is verified during the check of the transfer that ended the hold.
    ['ended_offset', hold.status === 'pending' ? null : (endedOffset ?? 'one')],
    ['late_post_offset', hold.status === 'posted' ? undefined : null],
  ] as const;
  compareRow(`Hold ${hold.number}`, columns, row?.slice(2), differences);
}

function reportUnexpectedHold(number: string, differences: Differences): void {
  differences.add(`The rows have a hold ${number}, the state has none.`);
}
