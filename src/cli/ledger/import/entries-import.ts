/** The steps that an import of journal entries adds to that of transfers. */
import { join } from 'node:path';
import { EntryTransfers } from '../../../books/import-files/entries/entry-transfers';
import { type FilePasses } from '../../../books/import-files/file-passes';
import { type ImportProfile } from '../../../books/import-files/profiles/import-profile';
import { type CheckContext, checkFile } from './check-file';
import { type CheckedFile } from './checked-file';
import { checkLimits } from './export-import';
import { scalesOfLedgers } from './ledger-scales';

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
  const checked = await checkFile(entries.with(paired.file), { ...context, isJournal: true });
  const notes: string[] = [];
  return {
    ...checked,
    skipped: paired.zeroEntries,
    prepare: async (client, isResumed) => {
      await checked.prepare(client, isResumed);
      if (isResumed || options.rowByRow || options.dryRun || options.force) return;
      // A refusal would use up the id of a transaction that has already happened.
      const hint = 'if the old system allowed these transactions, --force imports them as they were';
      notes.push(...(await checkLimits(client, checked.passes, session.terminal.signal, hint)));
    },
    report: () => Promise.resolve({ notes, columns: paired.columns }),
  };
}
