/** Checks the accounts and the ids of a file against the ledger, before any row is sent. */
import { type FileCheck } from '../../../books/import-files/first-pass';
import { type FilePasses, otherReadings } from '../../../books/import-files/import-input';
import { lineId } from '../../../books/import-files/ids/derived-ids';
import { type ImportRow, type NamedTransfer, transfersOf } from '../../../books/import-files/import-row';
import { missingOption, ValidationErrors } from '../../../books/import-files/needs';
import { parseExact } from '../../../books/import-files/statement/exact';
import { isDerivedId } from '../../../books/import-files/statement/money-in';
import { type LedgerClient, uuidV7, whyUnsendable } from '../../../client';
import { normaliseName } from '../../../ledger/commands/identifiers';
import { CommandRefusedError, UsageError } from '../terminal';
import { checkWithDryRun, LIMIT_RESULT } from './dry-run';
import { answerAt, type ImportOptions } from './import-options';
import {
  existingNames,
  ifReadable,
  isDryRunUnavailable,
  knownIds,
  lookUp,
  MAX_TRIED_ITEMS,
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

/** The earlier file may have been longer. */
const LINES_AFTER_END = 200;
const MAX_VACATED_LINES = 200_000;

export const SHIFTED_ADVICE =
  'With --derive-ids, the id of a row comes from its line, so an imported row must keep its line and its content. ' +
  'Restore those lines, add new rows at the end and pass --overlap skip, or import only the new rows with another namespace';

const CONFLICT_ADVICE =
  'The other rows may have been paid under other ids too. Remove the rows that were paid, and give the others ids ' +
  'that are not used. If all other rows are right, --row-by-row imports them';

/**
 * Ids from lines cannot tell a file that has grown from another one that begins alike, such as next month's payroll. Only
 * a file with exactly the rows that were imported is certainly a retry.
 */
export class ReusedNamespace {
  private knownLine: number | undefined;
  private newLine: number | undefined;
  private isRefusedFile = false;

  /** Notes the result that a dry run has for a row with such an id. */
  add({ row: { line, record }, result, replayed }: RowResult): void {
    this.isRefusedFile ||= line !== record.line;
    if (replayed && result === 'ok') this.knownLine ??= line;
    else if (!replayed && (result === 'ok' || LIMIT_RESULT.test(result))) this.newLine ??= line;
  }

  /** @param lacksRows whether the namespace has paid lines that have no row in the file */
  throwIfAny({ overlap, resume }: CheckedTransfers['options'], lacksRows = false): void {
    const { knownLine, newLine } = this;
    if (knownLine === undefined || (newLine === undefined && !lacksRows)) return;
    if (resume || this.isRefusedFile || overlap?.rest === 'skip') return;
    const difference = newLine === undefined ? 'the earlier file had further rows' : `line ${newLine} is new`;
    throw new CommandRefusedError(
      'file_has_mistakes',
      `line ${knownLine} was already imported with this namespace, but ${difference}. Nothing was done and no id was used. ` +
        'If this is another file, such as that of the next month, give it its own --derive-ids. If it is the same file, ' +
        'and the imported rows must not be paid again, add --overlap skip',
    );
  }
}

interface CheckedTransfers {
  readonly passes: FilePasses;
  readonly lastLine: number;
  readonly options: Pick<ImportOptions, 'overlap' | 'rowByRow' | 'resume'>;
  readonly wrap: (sink: RowSink) => RowSink;
  /** Receives the other results of the dry run. */
  readonly onResult?: (result: RowResult) => void;
}

/**
 * Checks that a file of transfers has no id that stands for something else, in the ledger or in an earlier row. Such a
 * conflict shows that the ids do not identify the payments, so a row with a free id may have been paid under another.
 * Throws Refused if a row differs from the transfer under its id, or was paid from a line that now has no row.
 */
export async function requireNoConflicts(
  client: LedgerClient<'return'>,
  file: CheckedTransfers,
  signal: AbortSignal,
): Promise<void> {
  const { passes } = file;
  const { overlap, rowByRow } = file.options;
  const { namespace } = passes.reader;
  if (file.lastLine === 0 || (rowByRow && namespace === undefined)) return;
  if ([...(overlap?.lines?.values() ?? [])].includes('skip'))
    throw new UsageError(`import: --overlap skip takes lines only for journals and statements. ${SHIFTED_ADVICE}`);
  const reused = new ReusedNamespace();
  const [shifted, conflicts] = [new ValidationErrors(SHIFTED_ADVICE), new ValidationErrors(CONFLICT_ADVICE)];
  const vacated = namespace === undefined ? undefined : await vacatedLines(client, file, namespace);
  const check = (one: RowResult): void => {
    const { row, result, message, replayed } = one;
    const { line, record, transfer } = row;
    const hasLineId = namespace !== undefined && isDerivedId(transfer?.id ?? '');
    if (hasLineId) reused.add(one);
    if (!transfer || replayed || (rowByRow && !hasLineId)) return;
    if (result.startsWith('exists')) return (hasLineId ? shifted : conflicts).add(record.line, `${result}: ${message}`);
    file.onResult?.(one);
    // A file of refused rows has only some of the lines.
    const earlierLine = hasLineId && line === record.line ? vacated?.get(keyOf(transfer)) : undefined;
    if (earlierLine === undefined || answerAt(overlap, line) === 'take') return;
    shifted.add(
      line,
      `the same payment was imported from line ${earlierLine}; if it is another, add --overlap take=${line}`,
    );
  };
  const note = await checkWithDryRun(client, passes, signal, check, file.wrap);
  shifted.throwIfAny();
  conflicts.throwIfAny();
  reused.throwIfAny(file.options, Boolean(vacated?.size));
  if (note === undefined || (namespace !== undefined && overlap?.rest === 'take')) return;
  const advice =
    namespace === undefined
      ? 'If no id has been used for another payment, add --row-by-row'
      : 'If no row has changed its line since an earlier import with this namespace, add --overlap take';
  throw new UsageError(`import: the ids could not be compared with the ledger, so nothing was sent; ${note} ${advice}`);
}

/** Returns the lines that an earlier import has paid and that have no row now, by their payments. */
async function vacatedLines(
  client: LedgerClient<'return'>,
  { passes, lastLine }: CheckedTransfers,
  namespace: string,
): Promise<ReadonlyMap<string, number>> {
  const hasRow = new Uint8Array(lastLine + LINES_AFTER_END + 1);
  // The caller may try a transfer of the file under other ids.
  let sample: NamedTransfer | undefined;
  for await (const rows of passes.rows()) {
    for (const { line } of rows) hasRow[line] = 1;
    sample ??= rows.find(({ transfer }) => transfer && whyUnsendable(transfer) === undefined)?.transfer;
  }
  const vacated = new Map<string, number>();
  for (let line = 1; sample && line < hasRow.length;) {
    const lineById = new Map<string, number>();
    for (; line < hasRow.length && lineById.size < MAX_TRIED_ITEMS; line++)
      if (hasRow[line] === 0) lineById.set(lineId(namespace, line), line);
    const probes = [...lineById.keys()].map((id) => ({ ...sample, id }));
    const known = await knownIds(client, probes).catch((error: unknown) => {
      // The dry run of the rows then fails too, and that is reported.
      if (isDryRunUnavailable(error)) return undefined;
      throw error;
    });
    const ids = [...(known ?? [])];
    for (const [i, view] of (await lookUp(client, ids)).entries())
      if (view?.result === 'ok') vacated.set(keyOf(view), lineById.get(ids[i]!)!);
    if (vacated.size > MAX_VACATED_LINES)
      throw new UsageError(`import: the file lacks more than ${MAX_VACATED_LINES} imported rows. ${SHIFTED_ADVICE}`);
  }
  return vacated;
}

function keyOf({
  debitAccount,
  creditAccount,
  amount = '',
  effectiveTime = 0,
}: Partial<Omit<NamedTransfer, 'kind'>>): string {
  return JSON.stringify([debitAccount, creditAccount, parseExact(amount)?.toFixed(), effectiveTime]).normalize('NFC');
}
