import { type LedgerClient, uuidV7 } from '../../../client';
import { type FileCheck } from '../../../books/import-files/file-check';
import { otherReadings } from '../../../books/import-files/formats/text-encoding';
import { missingOption, type ValidationErrors } from '../../../books/import-files/needs';
import { normaliseName } from '../../../ledger/commands/identifiers';
import { existingNames, inParts, unlessDenied } from './account-lookup';
import { scalesOfLedgers } from './ledger-scales';
import { MAX_TRIED_ITEMS } from './known-ids';

const NOT_FOUND_RESULTS: ReadonlySet<string> = new Set([
  'debit_account_not_found',
  'credit_account_not_found',
  'ledger_not_found',
]);
const OPEN_HINT = 'to import all rows, first open each missing account with ledger account open';

/** An account can never move to another ledger, so the default applies only where there is no other one. */
export async function requireLedger(client: LedgerClient<'return'>, { lineWithoutLedger }: FileCheck): Promise<void> {
  if (lineWithoutLedger === undefined) return;
  if ([...(await scalesOfLedgers(client)).keys()].every((code) => code === 'USD')) return;
  throw missingOption(
    'the account has no ledger, and USD is not the only one',
    { '--ledger CODE': '' },
    lineWithoutLedger,
  );
}

/**
 * Checks the accounts in the file against the ledger. Throws Refused if any check of the file has failed.
 * @param encoding the value of `--encoding`
 */
export async function checkAccounts(
  client: LedgerClient<'return'>,
  { accounts }: FileCheck,
  errors: ValidationErrors,
  encoding = 'utf-8',
): Promise<void> {
  const existing = await existingNames(client, [...accounts.keys()]);
  // A wrong code page decodes without an error, and would open a second account beside the one that is meant.
  const newNames = [...accounts.keys()].filter((name) => !existing.has(name) && /\P{ASCII}/u.test(name));
  const readings = otherReadings(newNames, encoding);
  for (const meant of (await unlessDenied(existingNames(client, [...readings.keys()].filter(normaliseName)))) ?? []) {
    const name = readings.get(meant)!;
    const advice = 'correct --encoding, or open the account first if it is another or the older name is garbled';
    errors.add(accounts.get(name)!.line, `the new account ${name} is ${meant} in another code page; ${advice}`);
  }
  const rows = [...new Set([...accounts].filter(([name]) => !existing.has(name)).map(([, row]) => row))];
  // The dry run accepts unknown accounts if their ledger opens accounts automatically. The amount is irrelevant here,
  // and has not been parsed yet.
  const probes = rows.map(({ transfer: { debitAccount = '', creditAccount = '', ledger } }) => ({
    id: uuidV7(),
    amount: '1',
    debitAccount,
    creditAccount,
    ...(ledger !== undefined && { ledger }),
  }));
  const outcomes = await inParts(
    probes,
    MAX_TRIED_ITEMS,
    async (transfers) => (await client.dryRun({ transfers })).transfers,
  );
  const codes = outcomes.some(({ result }) => NOT_FOUND_RESULTS.has(result))
    ? await scalesOfLedgers(client)
    : new Map();
  const advisedLedgers = new Set<string | undefined>();
  for (const [i, { result, message }] of outcomes.entries()) {
    if (!NOT_FOUND_RESULTS.has(result)) continue;
    const [{ line }, { debitAccount, creditAccount, ledger }] = [rows[i]!, probes[i]!];
    const isFirst = !advisedLedgers.has(ledger);
    advisedLedgers.add(ledger);
    const name = result === 'credit_account_not_found' ? creditAccount : debitAccount;
    const problem = `${result}: ${message} (${name}${ledger === undefined ? '' : `, ${ledger}`})`;
    if (ledger === undefined) {
      const choices = { '--ledger CODE': 'if the ledger opens accounts' };
      errors.add(line, isFirst ? { problem, choices, remark: 'otherwise open it' } : problem);
    } else if (result !== 'ledger_not_found' && (codes.size === 0 || codes.has(ledger))) {
      errors.add(line, problem);
      errors.hint ||= OPEN_HINT;
    } else if (isFirst) {
      const advice = codes.has(ledger.toUpperCase())
        ? `; if you mean ${ledger.toUpperCase()}, write it in capitals`
        : '';
      errors.add(line, `ledger_not_found: There is no ledger ${ledger}${advice}`);
    }
  }
  errors.throwIfAny();
}
