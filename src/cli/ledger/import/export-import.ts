/** The checks and notes of an import that copies another ledger's export. */
import { type ScannedFile } from '../../../books/import-files/scanned-file';
import { type ExportOmissions } from '../../../books/import-files/sources/export-reader';
import { ValidationErrors } from '../../../books/import-files/validation-errors';
import { type Session } from '../session';
import { checkAccounts } from './account-check';
import { type CheckedFile } from './checked-file';
import { CopiedExpiries } from './copied-expiries';
import { CopiedHolds } from './copied-holds';
import { CopiedRows } from './copied-rows';
import { checkSpending, CopiedSpending } from './copied-spending';
import { LIMIT_RESULT } from './dry-run-check';
import { requireNoConflicts } from './id-conflicts';
import { type ImportOptions } from './import-options';
import { type RowResult, type RowSink } from './row-sender';

const FORCE_HINT =
  'if the export is complete and a limit was tightened or a hold has expired since, --force copies all rows';

/** The file cannot show whether its source has such ids. */
const USED_IDS_NOTE =
  'an export of transfers lacks the ids of declined payments, so their retries can pay here until you also import the output of `ledger --output csv used-ids` from the source';

export function checkedExport(
  { passes, skipped, check, errors }: ScannedFile,
  { controls, deadlines, spending, lacksUsage, lacksEndings }: ExportOmissions,
  { session, options }: { readonly session: Session; readonly options: ImportOptions },
): CheckedFile {
  if (controls > 0)
    session.output.printError(
      `the freezes, spending limits, locks and closings of ${controls} of these accounts are not set yet; import the transfers, and then this file again with --controls`,
    );
  if (lacksUsage)
    session.output.printError(
      'the exports of version 0.3 do not say what is used of a spending limit, so the limits start unused; export both files with this version to keep that',
    );
  if (lacksEndings)
    session.output.printError(
      'the exports of version 0.5 and older do not say how holds ended, so a forced post of a transaction may charge other amounts here; export the transfers with this version to keep that',
    );
  const notes: string[] = [];
  return {
    passes,
    skipped,
    throwIfInvalid: () => errors.throwIfAny(),
    prepare: async (client) => {
      if (options.rowByRow) return;
      await checkAccounts(client, check, errors);
      if (!options.resume) notes.push(...(await checkSpending(client, spending)));
      // A dry run lists its refusals itself.
      if (options.dryRun) return;
      const refusals = new ValidationErrors();
      refusals.hint = FORCE_HINT;
      const onResult = ({ row, result, message }: RowResult): void => {
        const isLatePost = result === 'pending_transfer_expired' && row.transfer?.kind === 'post';
        if (isLatePost || LIMIT_RESULT.test(result)) refusals.add(row.line, `${result}: ${message}`);
      };
      const wrap = (sink: RowSink): RowSink => new CopiedRows(client, sink, { ...options, dryRun: true });
      const file = { passes, lastLine: check.lastLine, options, wrap, onResult };
      await requireNoConflicts(client, file, session.terminal.signal);
      if (!options.force && !options.resume) refusals.throwIfAny();
    },
    wrapSink: (client, sender) => {
      const sink = options.dryRun ? sender : new CopiedExpiries(client, sender);
      const counts = spending.size > 0 && !options.dryRun && !options.controls;
      const rows = new CopiedRows(client, counts ? new CopiedSpending(client, sink, spending) : sink, options);
      return options.dryRun || deadlines.size === 0 ? rows : new CopiedHolds(client, rows, deadlines);
    },
    report: () => Promise.resolve({ notes: check.hasAccountRows ? notes : [...notes, USED_IDS_NOTE] }),
  };
}
