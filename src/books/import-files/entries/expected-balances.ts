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
import {
  AMOUNT_COLUMNS,
  BALANCE_TITLES,
  BALANCES_PROFILE,
  headerOf,
  OTHER_FIGURE_TITLES,
  XERO_TRIAL_BALANCE,
} from './entry-columns';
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
  const profile = profileOf(text, flags);
  const file = {
    format: 'csv',
    records: isSheet ? 'sheet' : 'lines',
    table: tableOptions(text, profile, false),
    open,
  } as const;
  const passes = new FilePasses(control, file, { kind: undefined, ledger: undefined, namespace: undefined });
  const table = new EntryTable(passes, AMOUNT_COLUMNS, profile, scales);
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
  const mistakes = errors.list(20);
  if (mistakes !== '') throw new UsageError(`nothing was compared, because the file has mistakes:${mistakes}`);
  return { balances, columns: table.header?.columnUses() ?? [], skipped };
}

/** A trial balance also has the movements of its period, which count only if no column has the balances. */
function profileOf(head: string, flags: ImportProfile): ImportProfile {
  const given = mappingOf(flags);
  const { names } = headerOf(flags.columns ?? head, given);
  const chosen = (layout: ImportProfile): ImportProfile => withFlags(withFlags(BALANCES_PROFILE, layout), flags);
  const otherFigures = { 'ignore-columns': [...OTHER_FIGURE_TITLES, ...BALANCE_TITLES] };
  const titles = BALANCE_TITLES.filter((title) => names.includes(title));
  const amount = titles.filter((title) => !given.unused.includes(title));
  if (['amount', 'debit', 'credit'].some((field) => given.map.has(field))) return chosen(otherFigures);
  if (names.includes('debit_year_to_date') && !names.includes('debit')) return chosen(XERO_TRIAL_BALANCE);
  return chosen({ ...(titles.length > 0 && otherFigures), ...(amount.length > 0 && { map: { amount } }) });
}
