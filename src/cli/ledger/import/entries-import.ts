/** The steps that an import of journal entries adds to that of transfers. */
import { join } from 'node:path';
import { type LedgerClient } from '../../../client';
import { type AcrossMidnight, EntryTransfers } from '../../../books/import-files/entries/entry-transfers';
import { type FilePasses } from '../../../books/import-files/file-passes';
import { type ImportProfile } from '../../../books/import-files/profiles/import-profile';
import { ValidationErrors } from '../../../books/import-files/validation-errors';
import { UsageError } from '../terminal';
import { type CheckContext, checkFile } from './check-file';
import { type CheckedFile } from './checked-file';
import { checkWithDryRun, LIMIT_RESULT } from './dry-run-check';
import { warnBeforeSending } from './import-warning';
import { scalesOfLedgers } from './ledger-scales';
import { type RowResult } from './row-sender';

const CONFLICT_ADVICE =
  'Leave out payments that the ledger has made itself. ' +
  'Use the same --force, --label and --time-zone as in the earlier import. If the transactions have been renumbered, ' +
  'export only the new ones and give them a new prefix with --derive-ids. --row-by-row imports the other rows anyway, ' +
  'but books a renumbered transaction twice';

const UNCHECKED_ADVICE =
  'Nothing was sent. Remove that cause, or add --yes to import without the check. A renumbered transaction is then ' +
  'booked twice, and one that exceeds a limit uses up its id';

export async function checkEntries(
  entries: FilePasses,
  profile: ImportProfile,
  context: CheckContext,
): Promise<CheckedFile> {
  const { session, options, folder } = context;
  const scales = await session.connected(scalesOfLedgers);
  const paired = await new EntryTransfers(entries, profile, scales, join(folder, 'transfers')).write();
  if (paired.hasSignedAmounts && profile.credits === undefined)
    session.output.printError('positive amounts are read as credits; if they are debits, add --credits minus');
  if (paired.acrossMidnight) session.output.printError(midnightNote(paired.acrossMidnight));
  if (paired.postingDateLine !== undefined) {
    const warning =
      `line ${paired.postingDateLine} is the first posting with a date of its own. It will count on the date of its ` +
      "transaction, so past balances can differ from hledger's. This cannot be corrected later. Split such " +
      "transactions with a clearing account, or add --yes if the transaction's date is right";
    await warnBeforeSending(session, options, warning, 'Import these postings with the dates of their transactions?');
  }
  const checked = await checkFile(entries.with(paired.file), { ...context, isJournal: true });
  const notes: string[] = [];
  return {
    ...checked,
    skipped: paired.zeroEntries,
    prepare: async (client, isResumed) => {
      await checked.prepare(client, isResumed);
      if (isResumed || options.rowByRow || options.dryRun) return;
      notes.push(...(await checkTransactions(client, checked.passes, session.terminal.signal, options.force)));
      if (notes[0] !== undefined && !options.yes) throw new UsageError(`${notes[0]} ${UNCHECKED_ADVICE}`);
    },
    report: () => Promise.resolve({ notes, columns: paired.columns }),
  };
}

function midnightNote({ first, count }: AcrossMidnight): string {
  const subject = count === 1 ? `transaction ${first} passes` : `transaction ${first} and ${count - 1} more pass`;
  return `${subject} midnight; all entries count on the earlier day, so date them that way when you compare balances`;
}

/**
 * Throws if a limit would refuse a transaction, which would use up its id, or if an id belongs to another transaction.
 * hledger renumbers its transactions when one is inserted, so the last ones would then be booked again under new ids.
 */
async function checkTransactions(
  client: LedgerClient,
  passes: FilePasses,
  signal: AbortSignal,
  force: boolean,
): Promise<string[]> {
  const isConflict = ({ result }: RowResult): boolean => result.startsWith('exists');
  const conflicts = new ValidationErrors(CONFLICT_ADVICE);
  const refusals = new ValidationErrors();
  refusals.hint = 'if the old system allowed these transactions, --force imports them as they were';
  const check = (one: RowResult): void => {
    const { row, result, replayed } = one;
    if (isConflict(one)) conflicts.add(row.line, refusalText(one));
    else if (!force && !replayed && LIMIT_RESULT.test(result)) refusals.add(row.line, refusalText(one));
  };
  const notes = await checkWithDryRun(client, passes, signal, check, { force });
  conflicts.throwIfAny();
  refusals.throwIfAny();
  return notes;
}

/** A line number alone is of no use if the rows came through a pipe. */
function refusalText({ row: { transaction, transfer }, result, message }: RowResult): string {
  const payment = transfer ? `: ${transfer.amount} from ${transfer.debitAccount} to ${transfer.creditAccount}` : '';
  return `${result}: ${message} (transaction ${transaction}${payment})`;
}
