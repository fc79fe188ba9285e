/** Reads a file of the balances that accounts should have. */
import { UsageError } from '../../../errors/command-errors';
import { FilePasses, type PassControl } from '../file-passes';
import { tableOptions } from '../formats/table-layout';
import { openText } from '../import-input';
import { throwIfNeeded, ValidationErrors } from '../needs';
import { type ColumnUse } from '../profiles/column-mapping';
import { type ImportProfile, mappingOf, withFlags } from '../profiles/import-profile';
import { type RowFate } from '../row-fates';
import { RowError } from '../row-values';
import { UndeclaredColumns } from '../undeclared-columns';
import { AMOUNT_COLUMNS, BALANCE_TITLES, BALANCES_PROFILE, headerOf, OTHER_FIGURE_TITLES, XERO_TRIAL_BALANCE } from './entry-columns';
import { type AccountAmount, EntryTable } from './entry-table';

export const MAX_COMPARED_ACCOUNTS = 1_000_000;
const MAX_LISTED_LINES = 10;

type Balances = ReadonlyMap<string, AccountAmount>;

/** The rows with figures that are not compared, for one reason. */
export interface SkippedRows {
  readonly reason: 'total' | 'filtered' | 'no account';
  count: number;
  /** The first few of them. */
  readonly lines: number[];
}

export interface ExpectedBalances {
  readonly balances: Balances;
  readonly columns: readonly ColumnUse[];
  readonly skipped: readonly SkippedRows[];
}

/** Throws a UsageError if a row cannot be read. */
export async function readExpectedBalances(
  { path, isSheet }: { readonly path: string; readonly isSheet: boolean },
  flags: ImportProfile,
  scales: ReadonlyMap<string, number>,
  control: PassControl,
): Promise<ExpectedBalances> {
  const { text, open } = await openText(path, flags.encoding, isSheet);
  const tableOf = (profile: ImportProfile): EntryTable => {
    const passes = new FilePasses(
      control,
      { format: 'csv', records: isSheet ? 'sheet' : 'lines', table: tableOptions(text, profile, false), open },
      { kind: undefined, ledger: undefined, namespace: undefined },
    );
    return new EntryTable(passes, AMOUNT_COLUMNS, profile, scales);
  };
  const profiles = profilesOf(text, flags);
  const { mistakes, ...expected } = await readTable(tableOf(profiles.balances));
  if (mistakes !== '') throw new UsageError(`nothing was compared, because the file has mistakes:${mistakes}`);
  const movements = profiles.movements && (await readTable(tableOf(profiles.movements)));
  if (movements?.mistakes !== '' || !differOnlyInSigns(expected.balances, movements.balances)) return expected;
  const columns = expected.columns.map(({ column, usedAs }, i) => ({
    column,
    usedAs: usedAs.length === 0 && movements.columns[i]?.usedAs.length ? ['sign'] : usedAs,
  }));
  return { ...expected, columns, balances: movements.balances };
}

/**
 * A trial balance also has the movements of its period. Beside a column of balances, they are read only to learn what
 * its signs mean.
 */
function profilesOf(head: string, flags: ImportProfile): { balances: ImportProfile; movements?: ImportProfile } {
  const given = mappingOf(flags);
  const { names, has } = headerOf(flags.columns ?? head, given);
  const chosen = (layout: ImportProfile): ImportProfile => withFlags(withFlags(BALANCES_PROFILE, layout), flags);
  const otherFigures = { 'ignore-columns': [...OTHER_FIGURE_TITLES, ...BALANCE_TITLES] };
  if (['amount', 'debit', 'credit'].some((field) => given.map.has(field))) return { balances: chosen(otherFigures) };
  if (names.includes('debit_year_to_date') && !names.includes('debit')) return { balances: chosen(XERO_TRIAL_BALANCE) };
  const amount = BALANCE_TITLES.filter((title) => names.includes(title) && !given.unused.includes(title));
  if (amount.length === 0) return { balances: chosen({}) };
  const balances = chosen({ ...otherFigures, map: { amount } });
  // The column `closing` of the ledger's own report is credits minus debits.
  const hasKnownSigns = flags.credits !== undefined || has('direction') || amount.includes('closing');
  const hasMovements = has('debit') && has('credit') && !hasKnownSigns;
  return { balances, ...(hasMovements && { movements: chosen({ 'ignore-columns': ['*'] }) }) };
}

async function readTable(table: EntryTable): Promise<ExpectedBalances & { readonly mistakes: string }> {
  let undeclared: UndeclaredColumns | undefined;
  // The second pass reports the same errors.
  await table.read(new ValidationErrors(), (texts, line, cells) => {
    table.learn(texts, line);
    (undeclared ??= new UndeclaredColumns(table.header!, 'balances', undefined)).learn(cells);
  });
  throwIfNeeded(undeclared?.needs() ?? []);
  table.options.amounts.decide();
  const errors = new ValidationErrors();
  const balances = new Map<string, AccountAmount>();
  const skipped: SkippedRows[] = [];
  const skip = (reason: RowFate | 'no account', line: number): void => {
    if (reason !== 'total' && reason !== 'filtered' && reason !== 'no account') return;
    let rows = skipped.find((each) => each.reason === reason);
    if (!rows) skipped.push((rows = { reason, count: 0, lines: [] }));
    if (rows.count++ < MAX_LISTED_LINES) rows.lines.push(line);
  };
  const visit: Parameters<EntryTable['read']>[1] = (texts, line) => {
    const balance = table.amountOf(texts);
    if (balance.account === '') return skip('no account', line);
    if (balances.has(balance.account)) throw new RowError(`${balance.account} is listed twice`);
    balances.set(balance.account, balance);
    if (balances.size > MAX_COMPARED_ACCOUNTS)
      throw new UsageError(`the file has more than ${MAX_COMPARED_ACCOUNTS} accounts; split it, and add --only-listed`);
  };
  await table.read(errors, visit, skip);
  return { balances, columns: table.header?.columnUses() ?? [], skipped, mistakes: errors.list(20) };
}

/**
 * Accounting programs print a debit balance as positive, or print every balance without a sign. If the debits and
 * credits of every account add up to its balance in one of these ways, they say what the signs mean.
 */
function differOnlyInSigns(balances: Balances, movements: Balances): boolean {
  const holdsForAll = (convert: (moved: AccountAmount['amount']) => AccountAmount['amount']): boolean =>
    [...balances.values()].every(({ account, amount }) => {
      const moved = movements.get(account)?.amount;
      return moved !== undefined && convert(moved).equals(amount);
    });
  return (
    balances.size === movements.size && (holdsForAll((moved) => moved.negated()) || holdsForAll((moved) => moved.abs()))
  );
}
