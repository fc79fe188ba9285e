import { type LedgerClient, uuidV7 } from '../../../client';
import { type FileCheck, type TransferAtLine } from '../../../books/import-files/file-check';
import { otherReadings } from '../../../books/import-files/formats/text-encoding';
import { missingOption } from '../../../books/import-files/needs';
import { type ValidationErrors } from '../../../books/import-files/validation-errors';
import { normaliseName } from '../../../ledger/commands/identifiers';
import { existingNames, unlessDenied } from './account-lookup';
import { scalesOfLedgers } from './ledger-scales';

const MAX_LEDGERS = 1000;
const LEDGER_CODE_PATTERN = /^[\w.-]{1,32}$/;
/** Maximum number of transfers per dry run. This is well within a dry run's limits of 8,190 items and 1 MiB. */
const MAX_DRY_RUN_TRANSFERS = 1000;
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
  const rowsWithUnknownAccounts = [
    ...new Set([...accounts].filter(([name]) => !existing.has(name)).map(([, row]) => row)),
  ];
  const absentCodes = await absentLedgers(client, rowsWithUnknownAccounts, errors);
  const rows = rowsWithUnknownAccounts.filter(
    ({ transfer: { ledger } }) => ledger === undefined || !absentCodes.has(ledger),
  );
  let isLedgerAdvised = false;
  for (let i = 0; i < rows.length; i += MAX_DRY_RUN_TRANSFERS) {
    const part = rows.slice(i, i + MAX_DRY_RUN_TRANSFERS);
    // The dry run accepts unknown accounts if their ledger opens accounts automatically. The amount is irrelevant
    // here, and has not been parsed yet.
    const transfers = part.map(({ transfer: { debitAccount, creditAccount, ledger } }) => ({
      id: uuidV7(),
      amount: '1',
      ...(ledger === undefined ? {} : { ledger }),
      debitAccount: debitAccount ?? '',
      creditAccount: creditAccount ?? '',
    }));
    const outcome = await client.dryRun({ transfers });
    for (const [n, { result, message }] of outcome.transfers.entries()) {
      const { line = 0, transfer } = part[n] ?? {};
      if (!NOT_FOUND_RESULTS.has(result)) continue;
      const name = result === 'credit_account_not_found' ? transfer?.creditAccount : transfer?.debitAccount;
      const ledger = transfer?.ledger;
      const problem = `${result}: ${message} (${name}${ledger === undefined ? '' : `, ${ledger}`})`;
      const choices = { '--ledger CODE': 'if the ledger opens accounts' };
      errors.add(
        line,
        ledger === undefined && !isLedgerAdvised ? { problem, choices, remark: 'otherwise open it' } : problem,
      );
      isLedgerAdvised ||= ledger === undefined;
      if (ledger !== undefined && result !== 'ledger_not_found') errors.hint ||= OPEN_HINT;
    }
  }
  errors.throwIfAny();
}

/**
 * Returns the ledgers that don't exist. For each such ledger, records an error at the first line that mentions the
 * ledger.
 */
async function absentLedgers(
  client: LedgerClient<'return'>,
  rows: readonly TransferAtLine[],
  errors: ValidationErrors,
): Promise<ReadonlySet<string>> {
  const firstLineByLedger = new Map<string, number>();
  for (const { line, transfer } of rows) {
    const { ledger } = transfer;
    if (ledger !== undefined && !firstLineByLedger.has(ledger) && firstLineByLedger.size < MAX_LEDGERS)
      firstLineByLedger.set(ledger, line);
  }
  const codes = [...firstLineByLedger.keys()].filter((code) => LEDGER_CODE_PATTERN.test(code));
  if (codes.length === 0) return new Set();
  const candidates = [...new Set([...codes, ...codes.map((code) => code.toUpperCase())])];
  // Check whether each ledger exists by opening an account in it in a dry run. Opening the account fails if the ledger
  // does not exist.
  const accounts = candidates.map((ledger) => ({ name: uuidV7(), ledger }));
  const outcome = await client.dryRun({ accounts });
  const absentCodes = new Set(candidates.filter((_, i) => outcome.accounts[i]?.result === 'ledger_not_found'));
  for (const code of codes.filter((code) => absentCodes.has(code))) {
    const upperCaseCode = code.toUpperCase();
    const advice = absentCodes.has(upperCaseCode) ? '' : `; if you mean ${upperCaseCode}, write it in capitals`;
    errors.add(firstLineByLedger.get(code) ?? 0, `ledger_not_found: There is no ledger ${code}${advice}`);
  }
  return absentCodes;
}
