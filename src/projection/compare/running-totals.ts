/**
 * Sums all transfers in log order. Compares the sums so far with the running totals in each row, and compares the final
 * sums with the ledger state.
 */
import { formatMinor, MAX_SCALE } from '../../ledger/commands/amounts';
import { type AccountView, type LedgerReader } from '../../ledger/reader';
import { type Queries, type TextRow } from '../database';
import { type Differences } from './differences';
import { readHorizon } from '../retirement/horizon';

/** Number of rows per fetch. */
const PAGE_SIZE = 10_000;

/** The query filters on the partition so that it can use the index on (partition, log_offset). */
const transfersBeforeSql = (group: number, first: number, offset: number): string => `
  SELECT log_offset, coalesce(unknown_debit, unknown_credit) AS other_account, debit_account, credit_account, amount_moved, amount_held, amount_released,
         payer_debits, payer_credits, payer_debits_pending, payer_credits_pending,
         payee_debits, payee_credits, payee_debits_pending, payee_credits_pending
    FROM ledger.transfers WHERE partition = ${group} AND log_offset >= ${first} AND log_offset < ${offset} ORDER BY log_offset`;

const TOTAL_COLUMNS = ['debits', 'credits', 'debits_pending', 'credits_pending'] as const;
type Totals = Record<(typeof TOTAL_COLUMNS)[number], bigint>;

const ZERO_TOTALS: Totals = { debits: 0n, credits: 0n, debits_pending: 0n, credits_pending: 0n };

interface RunningTotalsOptions {
  /** The partition; 0 by default. */
  readonly group?: number;
  /** Called with the number of rows compared so far. */
  readonly onRows: (checkedRowCount: number) => void;
  /** Skips rows at or after this offset. Used when the ledger state is older than the projection. */
  readonly before?: number;
}

/**
 * Checks the running totals in every row of `ledger.transfers`.
 * @param queries a transaction, which is needed because the rows are read through a cursor
 */
export async function compareRunningTotals(
  queries: Queries,
  reader: LedgerReader,
  differences: Differences,
  { group = 0, before = Number.MAX_SAFE_INTEGER, onRows }: RunningTotalsOptions,
): Promise<void> {
  const { firstOffset } = await readHorizon(queries);
  // The state is then older than the rows, which are all compared with the log.
  if (before < firstOffset) return;
  const sums = await totalsBefore(queries, firstOffset, reader.counts().accounts);
  await queries.query(
    `DECLARE transfers_in_order NO SCROLL CURSOR FOR ${transfersBeforeSql(group, firstOffset, before)}`,
  );
  let isLastPage = false;
  for (let checkedRowCount = 0; !isLastPage; onRows(checkedRowCount)) {
    const { rows } = await queries.query(`FETCH FORWARD ${PAGE_SIZE} FROM transfers_in_order`);
    for (const row of rows) {
      checkRunningTotals(row, 'payer', sums, reader, differences);
      checkRunningTotals(row, 'payee', sums, reader, differences);
    }
    checkedRowCount += rows.length;
    isLastPage = rows.length < PAGE_SIZE;
  }
  await queries.query('CLOSE transfers_in_order');
  compareWithState(sums, reader, differences);
}

/** Returns the totals that the retired history has left. They are right if they lead to those of the state. */
async function totalsBefore(queries: Queries, offset: number, accounts: number): Promise<Map<number, Totals>> {
  const sums = new Map<number, Totals>();
  for (let first = 1; offset > 0 && first <= accounts; first += PAGE_SIZE) {
    const { rows } = await queries.table(`
      SELECT handle, b.debits_posted, b.credits_posted, b.debits_pending, b.credits_pending
        FROM generate_series(${first}, ${Math.min(accounts, first + PAGE_SIZE - 1)}) handle, ledger.balance_at_offset(handle, ${offset - 1}) b`);
    for (const [handle, ...texts] of rows) {
      const [debits = 0n, credits = 0n, debits_pending = 0n, credits_pending = 0n] = texts.map(parseUnits);
      sums.set(Number(handle), { debits, credits, debits_pending, credits_pending });
    }
  }
  return sums;
}

/**
 * Checks one party's running totals in a row. After a mismatch, the check continues from the row's own totals, so that
 * one wrong row does not cause all later rows to be reported.
 */
function checkRunningTotals(
  row: TextRow,
  party: 'payer' | 'payee',
  sums: Map<number, Totals>,
  reader: LedgerReader,
  differences: Differences,
): void {
  const side = party === 'payer' ? 'debit' : 'credit';
  const handleText = row[`${side}_account`] ?? null;
  // A refused transfer may name an account that does not exist.
  if (handleText === null) return;
  const account = reader.accountByHandle(Number(handleText));
  if (account === undefined) {
    differences.add(
      `The transfer at offset ${row['log_offset']} is of account ${handleText}, which the state does not have.`,
    );
    return;
  }
  const previousTotals = sums.get(account.handle) ?? ZERO_TOTALS;
  const moved = parseUnits(row['amount_moved']);
  const pending = parseUnits(row['amount_held']) - parseUnits(row['amount_released']);
  const expected: Totals = {
    ...previousTotals,
    [`${side}s`]: previousTotals[`${side}s`] + moved,
    [`${side}s_pending`]: previousTotals[`${side}s_pending`] + pending,
  };
  const found = { ...ZERO_TOTALS };
  for (const total of TOTAL_COLUMNS) found[total] = parseUnits(row[`${party}_${total}`]);
  sums.set(account.handle, found);
  // The rows of a cross-partition transfer do not show the transfer's temporary hold, so the pending totals in those
  // rows cannot be derived.
  const isCrossTransfer =
    row['other_account'] !== null && row['debit_account'] !== null && row['credit_account'] !== null;
  const mismatchedTotal = TOTAL_COLUMNS.find(
    (total) => found[total] !== expected[total] && !(isCrossTransfer && total === `${side}s_pending`),
  );
  if (mismatchedTotal === undefined) return;
  differences.add(
    `The transfer at offset ${row['log_offset']} has ${party}_${mismatchedTotal} ${row[`${party}_${mismatchedTotal}`] ?? 'null'} ` +
      `of account "${account.name}"; what was moved and held up to it comes to ${formatUnits(expected[mismatchedTotal], account.ledger.scale)}.`,
  );
}

function compareWithState(sums: ReadonlyMap<number, Totals>, reader: LedgerReader, differences: Differences): void {
  for (let handle = 1; handle <= reader.counts().accounts; handle++) {
    const account = reader.accountByHandle(handle);
    const balance = reader.balance(handle);
    if (account === undefined || balance === undefined) continue;
    const units = (minor: bigint): bigint => unitsOfMinor(minor, account.ledger.scale);
    const state: Totals = {
      debits: units(balance.debitsPosted),
      credits: units(balance.creditsPosted),
      debits_pending: units(balance.debitsPending),
      credits_pending: units(balance.creditsPending),
    };
    const found = sums.get(handle) ?? ZERO_TOTALS;
    const mismatchedTotal = TOTAL_COLUMNS.find((total) => found[total] !== state[total]);
    if (mismatchedTotal !== undefined)
      differences.add(describeMismatch(account, mismatchedTotal, found[mismatchedTotal], state[mismatchedTotal]));
  }
}

function describeMismatch({ name, ledger }: AccountView, total: string, found: bigint, state: bigint): string {
  const text = (units: bigint): string => formatUnits(units, ledger.scale);
  return `The last transfer of account "${name}" leaves it with ${total} ${text(found)} in the rows; the state has ${text(state)}.`;
}

/**
 * Parses a decimal into units of the finest scale that a ledger can have. Null counts as zero. A sum of valid amounts
 * is always a whole number of units. If the text has a fraction of a unit, one unit is added so that the error shows up
 * as a difference.
 */
function parseUnits(text: string | null | undefined): bigint {
  if (text === null || text === undefined) return 0n;
  const point = text.indexOf('.');
  const decimals = point < 0 ? '' : text.slice(point + 1);
  const integerPart = point < 0 ? text : text.slice(0, point);
  if (decimals.length <= MAX_SCALE) return BigInt(integerPart + decimals.padEnd(MAX_SCALE, '0'));
  const units = BigInt(integerPart + decimals.slice(0, MAX_SCALE));
  return /[1-9]/.test(decimals.slice(MAX_SCALE)) ? units + 1n : units;
}

function unitsOfMinor(minor: bigint, scale: number): bigint {
  return minor * 10n ** BigInt(MAX_SCALE - scale);
}

/** Formats units at the ledger's scale if that is exact, and at the finest scale otherwise. */
function formatUnits(units: bigint, scale: number): string {
  const unit = 10n ** BigInt(MAX_SCALE - scale);
  return units % unit === 0n ? formatMinor(units / unit, scale) : formatMinor(units, MAX_SCALE);
}
