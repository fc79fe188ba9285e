/**
 * Checks that a file of transfers has no id that stands for something else, in the ledger or in an earlier row. Such a
 * conflict shows that the ids do not identify the payments, so a row with a free id may have been paid under another.
 */
import { type FilePasses } from '../../../books/import-files/file-passes';
import { lineId } from '../../../books/import-files/ids/derived-ids';
import { type NamedTransfer } from '../../../books/import-files/import-row';
import { ValidationErrors } from '../../../books/import-files/needs';
import { parseExact } from '../../../books/import-files/statement/exact';
import { isDerivedId } from '../../../books/import-files/statement/money-in';
import { type LedgerClient, whyUnsendable } from '../../../client';
import { CommandRefusedError, UsageError } from '../terminal';
import { checkWithDryRun, LIMIT_RESULT } from './dry-run';
import { answerAt, type ImportOptions } from './import-options';
import { isDryRunUnavailable, knownIds, lookUp, MAX_TRIED_ITEMS } from './lookups';
import { type RowResult, type RowSink } from './row-sender';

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

/** Throws Refused if a row differs from the transfer under its id, or was paid from a line that now has no row. */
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
