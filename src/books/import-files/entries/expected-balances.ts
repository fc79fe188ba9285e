/** Reads a file of the balances that accounts should have. */
import { UsageError } from '../../../errors/command-errors';
import { FilePasses, type PassControl } from '../file-passes';
import { tableOptions } from '../formats/table-layout';
import { openText } from '../import-input';
import { type ImportProfile, withFlags } from '../profiles/import-profile';
import { RowError } from '../row-values';
import { ValidationErrors } from '../validation-errors';
import { AMOUNT_COLUMNS, BALANCES_PROFILE } from './entry-columns';
import { type AccountAmount, EntryTable } from './entry-table';

export const MAX_COMPARED_ACCOUNTS = 1_000_000;

/** Returns the balances by account. Throws a UsageError if a row cannot be read. */
export async function readExpectedBalances(
  { path, isSheet }: { readonly path: string; readonly isSheet: boolean },
  flags: ImportProfile,
  scales: ReadonlyMap<string, number>,
  control: PassControl,
): Promise<Map<string, AccountAmount>> {
  const profile = withFlags(BALANCES_PROFILE, flags);
  const { text, open } = await openText(path, profile.encoding, isSheet);
  const passes = new FilePasses(
    control,
    { format: 'csv', records: isSheet ? 'sheet' : 'lines', table: tableOptions(text, profile, false), open },
    { kind: undefined, ledger: undefined, namespace: undefined },
  );
  const table = new EntryTable(passes, AMOUNT_COLUMNS, profile, scales);
  // The second pass reports the same errors.
  await table.read(new ValidationErrors(), (texts, line) => table.learn(texts, line));
  table.options.amounts.decide();
  const errors = new ValidationErrors();
  const balances = new Map<string, AccountAmount>();
  await table.read(errors, (texts) => {
    const balance = table.amountOf(texts);
    if (balances.has(balance.account)) throw new RowError(`${balance.account} is listed twice`);
    if (balance.account !== '') balances.set(balance.account, balance);
    if (balances.size > MAX_COMPARED_ACCOUNTS)
      throw new UsageError(`the file has more than ${MAX_COMPARED_ACCOUNTS} accounts; split it, and add --only-listed`);
  });
  const mistakes = errors.list(20);
  if (mistakes !== '') throw new UsageError(`nothing was compared, because the file has mistakes:${mistakes}`);
  return balances;
}
