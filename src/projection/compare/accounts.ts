/** Compares ledgers, accounts and balances with the state, column by column. */
import { formatMinor } from '../../ledger/commands/amounts';
import { type LedgerReader, type LedgerView } from '../../ledger/reader';
import { bytesText, type ExpectedValue, labelsText, minorOrNull, timeOrNull, timeText } from './text';
import { type Queries } from '../database';
import { type FoundRow, pagesOf } from './cursor';
import { type Differences } from './differences';

/** OFFSET 0 forces lookups by key. Without statistics, a join may read a whole table for each account. */
const ACCOUNT_TABLES_SQL = `ledger.accounts a
  CROSS JOIN LATERAL (SELECT * FROM ledger.balances WHERE account = a.handle OFFSET 0) b
  LEFT JOIN LATERAL (SELECT * FROM ledger.grant_terms WHERE account = a.handle AND opened_at = a.opened_at OFFSET 0) g ON true`;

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
  // With several partitions, not every handle has an account.
  const nextHandle = (after: number): number => {
    let handle = after + 1;
    while (handle <= accounts && !reader.accountByHandle(handle)) handle++;
    return handle;
  };
  let handle = nextHandle(0);
  const compareNext = (found: FoundRow | undefined): void => {
    const name = reader.accountByHandle(handle)?.name ?? '';
    compareRow(`Account "${name}"`, accountColumns(reader, handle, lastChangeOf), found, differences);
    handle = nextHandle(handle);
  };
  if (handle <= accounts) {
    const columns = accountColumns(reader, handle, lastChangeOf).map(([column]) => `${tableAliasOf(column)}.${column}`);
    const sql = `SELECT ${columns.join(', ')}, a.handle FROM ${ACCOUNT_TABLES_SQL} WHERE a.handle <= ${accounts} ORDER BY a.handle`;
    for await (const rows of pagesOf(queries, 'compared_accounts', sql)) {
      for (const row of rows) {
        const foundHandle = Number(row[columns.length]);
        while (handle < foundHandle) compareNext(undefined);
        if (handle === foundHandle) compareNext(row);
      }
    }
  }
  while (handle <= accounts) compareNext(undefined);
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
      `SELECT ${column} FROM ledger.${table} WHERE ${column} < 1
        UNION SELECT ${column} FROM ledger.${table} WHERE ${column} > ${accounts} ORDER BY 1 LIMIT 10`,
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
  found: FoundRow | undefined,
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
