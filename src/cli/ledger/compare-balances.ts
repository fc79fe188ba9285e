/** Compares a file of expected balances with the posted balances of the ledger. */
import {
  type AccountAmount,
  type ExpectedBalances,
  MAX_COMPARED_ACCOUNTS,
  readExpectedBalances,
} from '../../books/import-files/entries/entry-table';
import { withInput } from '../../books/import-files/import-input';
import { ExactDecimal, ZERO } from '../../books/import-files/statement/exact';
import { type BalanceOptions, type BalanceView, type LedgerClient, LedgerError } from '../../client';
import { profileFromOptions } from './import/given-profile';
import { scalesOfLedgers } from './import/lookups';
import { chosenLedger } from './ledger-choice';
import { type Session } from './session';
import { CommandRefusedError, throwIfInterrupted, UsageError } from './terminal';
import { type PastPointFlags, pastPointOf } from './zoned-times';

const NAMES_PER_CALL = 1000;
const CONCURRENT_QUERIES = 8;
const MAX_TABLE_ROWS = 100;
/** The accounts between partitions. With one partition, other names with this prefix can be the user's own. */
const IN_TRANSIT_PATTERN = /^in-transit:\d+:\d+:/;
const SKIP_REASONS = { total: 'a total', filtered: '--only or --skip', 'no account': 'a missing account name' };
const COLUMNS = ['account', 'expected', 'actual', 'difference', 'note'] as const;

export interface CompareFlags extends PastPointFlags {
  readonly ledger?: string;
  readonly sheet?: string;
  readonly onlyListed: boolean;
}

type Difference = Readonly<Record<(typeof COLUMNS)[number], string>>;
type Expected = ReadonlyMap<string, AccountAmount>;

export async function compareBalances(session: Session, file: string, flags: CompareFlags): Promise<void> {
  const { output, progress, terminal } = session;
  const { point, options: past } = pastPointOf(flags);
  const differences: Difference[] = [];
  let accounts = 0;
  await session.connected(async (client) => {
    if (flags.ledger !== undefined) await chosenLedger(client, flags.ledger);
    const { balances: expected, ...reading } = await readFile(session, client, file, flags);
    explainReading(session, reading);
    if (expected.size === 0 && (flags.onlyListed || flags.ledger === undefined))
      throw new UsageError('compare-balances: the file lists no account');
    try {
      for await (const page of currentBalances(client, expected, flags)) {
        throwIfInterrupted(terminal);
        for (const balance of point ? await pastBalances(client, page, past) : page)
          differences.push(...differenceOf(balance, expected.get(balance.account)));
        if (differences.length > MAX_COMPARED_ACCOUNTS)
          throw new CommandRefusedError('balances_differ', `more than ${MAX_COMPARED_ACCOUNTS} accounts`);
        accounts += page.length;
        progress?.showText(`${accounts} accounts compared`);
      }
    } finally {
      progress?.clear();
    }
  });
  const isTable = output.format === 'table';
  if (isTable && differences.length === 0)
    return output.line(`The balances of all ${accounts} accounts are as expected.`);
  const rows = differences
    .slice(0, isTable ? MAX_TABLE_ROWS : undefined)
    .map((row) => COLUMNS.map((name) => row[name] || undefined));
  output.list({ accounts, differences }, COLUMNS, rows);
  const advice = rows.length < differences.length ? '; --output csv lists them all' : '';
  if (rows.length > 0)
    throw new CommandRefusedError('balances_differ', `${differences.length} of ${accounts} accounts${advice}`);
}

async function readFile(
  { terminal }: Session,
  client: LedgerClient<'return'>,
  file: string,
  flags: CompareFlags,
): Promise<ExpectedBalances> {
  const scales = await scalesOfLedgers(client);
  try {
    return await withInput(terminal, file, flags.sheet, (path, sheet) =>
      readExpectedBalances({ path, isSheet: sheet !== undefined }, profileFromOptions(flags).flags, scales, terminal),
    );
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    throw new UsageError(`compare-balances: ${error.message.replace(/^import: /, '')}`);
  }
}

function explainReading({ output }: Session, { columns, skipped }: Omit<ExpectedBalances, 'balances'>): void {
  const uses = columns.map(({ column, usedAs }) => {
    const fields = usedAs.map((field) => (field === 'amount' ? 'balance' : field));
    return `${column} (${fields.join(', ') || 'not used'})`;
  });
  output.printError(`columns: ${uses.join(', ')}`);
  for (const { reason, count, lines } of skipped) {
    const [rows, places] = count === 1 ? ['1 row was', 'line'] : [`${count} rows were`, 'lines'];
    const more = count > lines.length ? ' and more' : '';
    output.printError(`${rows} not compared, because of ${SKIP_REASONS[reason]}: ${places} ${lines.join(', ')}${more}`);
  }
}

/** Yields the listed accounts, and then the other accounts of their ledgers. */
async function* currentBalances(
  client: LedgerClient<'return'>,
  expected: Expected,
  flags: CompareFlags,
): AsyncGenerator<readonly BalanceView[]> {
  const names = [...expected.keys()];
  const ledgers = new Set<string>();
  for (let i = 0; i < names.length; i += NAMES_PER_CALL) {
    const { balances } = await client.balances(names.slice(i, i + NAMES_PER_CALL));
    for (const { ledger } of balances) if (ledger !== '') ledgers.add(ledger);
    yield balances.map((balance, n) => ({ ...balance, account: names[i + n]! }));
  }
  if (flags.onlyListed) return;
  for (const ledger of flags.ledger === undefined ? ledgers : [flags.ledger]) {
    let pageToken = '';
    do {
      const page = await client.listAccounts({ ledger, pageSize: NAMES_PER_CALL, pageToken });
      yield page.accounts.flatMap(({ account, balance }) =>
        expected.has(account.name) || IN_TRANSIT_PATTERN.test(account.name) ? [] : balance,
      );
      pageToken = page.nextPageToken;
    } while (pageToken !== '');
  }
}

async function pastBalances(
  client: LedgerClient<'return'>,
  current: readonly BalanceView[],
  past: BalanceOptions,
): Promise<BalanceView[]> {
  const read = async (balance: BalanceView): Promise<BalanceView> => {
    try {
      return balance.ledger === '' ? balance : await client.balance(balance.account, past);
    } catch (error) {
      // The account was opened later.
      if (error instanceof LedgerError && error.code === 'NOT_FOUND') return { ...balance, posted: '0' };
      throw error;
    }
  };
  const balances: BalanceView[] = [];
  for (let i = 0; i < current.length; i += CONCURRENT_QUERIES)
    balances.push(...(await Promise.all(current.slice(i, i + CONCURRENT_QUERIES).map(read))));
  return balances;
}

function differenceOf({ account, ledger, posted }: BalanceView, listed: AccountAmount | undefined): Difference[] {
  const expected = listed?.amount ?? ZERO;
  const actual = ledger === '' ? ZERO : new ExactDecimal(posted);
  const hasOtherLedger = ledger !== '' && ledger !== (listed?.ledger ?? ledger);
  if (actual.equals(expected) && !hasOtherLedger) return [];
  let note = '';
  if (!listed) note = 'not in the file';
  else if (ledger === '') note = 'no such account';
  else if (hasOtherLedger) note = `in ${ledger}, not ${listed.ledger}`;
  else if (actual.equals(expected.negated())) note = 'opposite sign; see --credits';
  const places = Math.max(expected.decimalPlaces(), posted.split('.')[1]?.length ?? 0);
  const difference = actual.minus(expected).toFixed(places);
  return [{ account, expected: expected.toFixed(places), actual: actual.toFixed(places), difference, note }];
}
