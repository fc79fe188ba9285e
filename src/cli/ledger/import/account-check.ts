import { type FileCheck } from '../../../books/import-files/file-check';
import { otherReadings } from '../../../books/import-files/formats/text-encoding';
import { type ImportRow, transfersOf } from '../../../books/import-files/import-row';
import { missingOption, type ValidationErrors } from '../../../books/import-files/needs';
import { type LedgerClient, uuidV7 } from '../../../client';
import { normaliseName } from '../../../ledger/commands/identifiers';
import {
  existingNames,
  ifReadable,
  readChart,
  scalesOfLedgers,
  tryTransfers,
  type TypeLookup,
  unlessDenied,
} from './lookups';
import { type RowResult, type RowSink } from './row-sender';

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
  const outcomes = await tryTransfers(client, probes);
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

/** Adds the name of the account to `account_not_in_chart`. A profile can supply names that the row does not show. */
export function withUnchartedAccounts(client: LedgerClient<'return'>, next: RowSink): RowSink {
  const isUncharted = ({ result }: RowResult): boolean => result === 'account_not_in_chart';
  return {
    submit: async (units, isWholeInput) => {
      const results = await next.submit(units, isWholeInput);
      const rows = results.filter(isUncharted).map(({ row }) => row);
      if (rows.length === 0) return results;
      const charts = new Map<string, TypeLookup | undefined>();
      for (const ledger of new Set(rows.map(ledgerOf))) if (ledger) charts.set(ledger, await readChart(client, ledger));
      const existing = await ifReadable(existingNames(client, [...new Set(rows.flatMap(namesOf))]));
      return results.map((one) => {
        if (!isUncharted(one)) return one;
        const chart = charts.get(ledgerOf(one.row));
        const names = namesOf(one.row).filter(
          (name) => !existing?.has(name) && (chart?.(name) ?? 'outside') === 'outside',
        );
        if (names.length === 0) return one;
        // A caller that may not read the chart or the accounts still learns which names are in question.
        return {
          ...one,
          message: `${one.message} Add ${names.join(chart && existing ? ' and ' : ' or ')} to the chart.`,
        };
      });
    },
  };
}

function ledgerOf({ account, transfer }: ImportRow): string {
  return (account ?? transfer)?.ledger ?? '';
}

function namesOf(row: ImportRow): string[] {
  const names = transfersOf(row).flatMap(({ debitAccount, creditAccount }) => [debitAccount, creditAccount]);
  return [...new Set([row.account?.name, ...names].flatMap((name) => name?.normalize('NFC') ?? []))];
}
