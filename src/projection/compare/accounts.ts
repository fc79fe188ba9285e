/** Compares ledgers, accounts and balances with the state, column by column. */
import { formatMinor } from '../../ledger/commands/amounts';
import { type LedgerReader, type LedgerView } from '../../ledger/reader';
import { bytesText, type ExpectedValue, labelsText, minorOrNull, timeOrNull, timeText } from './text';
import { type Queries } from '../database';
import { JOIN_GRANT_TERMS_SQL } from '../schema/migrations/grants';
import { type Differences } from './differences';

/** Number of accounts that are compared per query. */
const PAGE_SIZE = 5_000;

type Columns = readonly (readonly [string, ExpectedValue])[];

/**
 * Returns the offset of the last record that changed an account's balance. Returns -1 if no record changed the balance,
 * and undefined if the offset is unknown.
 */
export type LastChangeLookup = (handle: number) => number | undefined;

export async function compareLedgers(queries: Queries, reader: LedgerReader, differences: Differences): Promise<void> {
  const columns = ledgerColumns(undefined).map(([column]) => column);
  const { rows } = await queries.table(`SELECT ${columns.join(', ')} FROM ledger.ledgers ORDER BY number`);
  const found = new Map(rows.map((row) => [row[0] ?? '', row]));
  for (const ledger of reader.ledgers()) {
    compareRow(`Ledger "${ledger.code}"`, ledgerColumns(ledger), found.get(ledger.code), differences);
    found.delete(ledger.code);
  }
  for (const code of found.keys()) differences.add(`The rows have a ledger with code "${code}", the state has none.`);
}

export async function compareAccounts(
  queries: Queries,
  reader: LedgerReader,
  differences: Differences,
  lastChangeOf: LastChangeLookup,
): Promise<void> {
  const { accounts } = reader.counts();
  for (let from = 1; from <= accounts; from += PAGE_SIZE) {
    const pageSize = Math.min(PAGE_SIZE, accounts + 1 - from);
    const handles = Array.from({ length: pageSize }, (_, i) => from + i).filter((one) => reader.accountByHandle(one));
    if (handles[0] === undefined) continue;
    const columns = accountColumns(reader, handles[0], lastChangeOf).map(
      ([column]) => `${tableAliasOf(column)}.${column}`,
    );
    const { rows } = await queries.table(
      `SELECT ${columns.join(', ')}, a.handle FROM ledger.accounts a JOIN ledger.balances b ON b.account = a.handle ${JOIN_GRANT_TERMS_SQL}
        WHERE a.handle >= $1::text::bigint AND a.handle < $2::text::bigint`,
      [String(from), String(from + PAGE_SIZE)],
    );
    const found = new Map(rows.map((row) => [Number(row.at(-1)), row]));
    for (const handle of handles) {
      const name = reader.accountByHandle(handle)?.name ?? '';
      compareRow(`Account "${name}"`, accountColumns(reader, handle, lastChangeOf), found.get(handle), differences);
    }
  }
  await findOrphanRows(queries, accounts, differences);
}

/** Reports rows that refer to accounts that don't exist. */
async function findOrphanRows(queries: Queries, accounts: number, differences: Differences): Promise<void> {
  for (const [table, column] of [
    ['accounts', 'handle'],
    ['balances', 'account'],
    ['dated_totals', 'account'],
  ] as const) {
    const { rows } = await queries.table(
      `SELECT DISTINCT ${column} FROM ledger.${table} WHERE ${column} < 1 OR ${column} > $1::text::bigint ORDER BY 1 LIMIT 10`,
      [String(accounts)],
    );
    for (const [handle] of rows) {
      differences.add(`The rows have a row of ${table} with ${column} ${handle}, the state has no such account.`);
    }
  }
}

/** Reports a row that is missing. If the row exists, reports each column that differs from the state. */
export function compareRow(
  description: string,
  columns: Columns,
  found: readonly (string | null)[] | undefined,
  differences: Differences,
): void {
  if (found === undefined) {
    differences.add(`${description} is missing in the rows; the state has it.`);
    return;
  }
  for (const [i, [column, value]] of columns.entries()) {
    const actual = found[i] ?? null;
    if (value === undefined || actual === value) continue;
    differences.add(
      `${description} has ${column} ${actual ?? 'null'} in the rows; the state has ${column} ${value ?? 'null'}.`,
    );
  }
}

/** Returns the expected columns of a ledger. The code must come first, because the caller uses it as the key. */
function ledgerColumns(ledger: LedgerView | undefined): Columns {
  const scale = ledger?.scale ?? 0;
  return [
    ['code', ledger?.code],
    ['number', String(ledger?.number)],
    ['scale', String(scale)],
    ['auto_open', ledger?.autoOpen === true ? 't' : 'f'],
    ['rounding', ledger?.rounding],
    ['default_min_balance', minorOrNull(ledger?.defaultMinBalance, scale)],
    ['default_max_balance', minorOrNull(ledger?.defaultMaxBalance, scale)],
    ['created_at', timeText(ledger?.createdAt ?? 0)],
    ['created_offset', String(ledger?.offset)],
  ];
}

const BALANCE_COLUMNS = new Set([
  'debits_posted',
  'credits_posted',
  'debits_pending',
  'credits_pending',
  'posted',
  'version',
  'as_of_offset',
]);

function tableAliasOf(column: string): string {
  if (column.startsWith('grant_')) return 'g';
  return BALANCE_COLUMNS.has(column) ? 'b' : 'a';
}

function accountColumns(reader: LedgerReader, handle: number, lastChangeOf: LastChangeLookup): Columns {
  const account = reader.accountByHandle(handle);
  const balance = reader.balance(handle);
  if (account === undefined || balance === undefined) throw new Error(`The state has no account ${handle}.`);
  const { scale } = account.ledger;
  const lastChange = lastChangeOf(handle);
  return [
    ['name', account.name],
    ['ledger', account.ledger.code],
    ['min_balance', minorOrNull(account.minBalance, scale)],
    ['max_balance', minorOrNull(account.maxBalance, scale)],
    ['closed', account.closed ? 't' : 'f'],
    ['user_data', String(account.userData)],
    ['metadata', bytesText(account.metadata)],
    ['opened_at', timeText(account.openedAt)],
    ['opened_offset', String(account.offset)],
    ['imported_time', timeOrNull(account.importedTime)],
    ['labels', labelsText(account.labels)],
    ['grant_of', account.grant?.owner ?? null],
    ['grant_expires_at', timeOrNull(account.grant?.expiresAt)],
    ['grant_priority', account.grant ? String(account.grant.priority) : null],
    ['debits_posted', formatMinor(balance.debitsPosted, scale)],
    ['credits_posted', formatMinor(balance.creditsPosted, scale)],
    ['debits_pending', formatMinor(balance.debitsPending, scale)],
    ['credits_pending', formatMinor(balance.creditsPending, scale)],
    ['posted', formatMinor(balance.posted, scale)],
    ['version', String(balance.version)],
    ['as_of_offset', lastChange === undefined ? undefined : String(lastChange)],
  ];
}
