/** The checks and notes of an import that copies another ledger's export. */
import { type InputText } from '../../../books/import-files/import-input';
import { MissingOptions, type Need, ValidationErrors } from '../../../books/import-files/needs';
import { type ScannedFile } from '../../../books/import-files/first-pass';
import { type ExportOmissions } from '../../../books/import-files/sources/export-reader';
import { momentOf } from '../../../books/import-files/sources/used-ids';
import { calendarMicros } from '../../../text/time-text';
import { checkAccounts } from './account-check';
import { type CheckContext, type CheckedFile } from './checked-file';
import { controlsBeside, isBesideTransfers, setControls, setZones } from './copied-controls';
import { CopiedExpiries } from './copied-expiries';
import { CopiedHolds } from './copied-holds';
import { CopiedRows } from './copied-rows';
import { checkSpending, CopiedSpending } from './copied-spending';
import { checkWithDryRun, LIMIT_RESULT } from './dry-run';
import { requireNoConflicts } from './id-conflicts';
import { type RowResult, type RowSink } from './row-sender';
import { countUsedIds, usedIdsBeside, useUpAll } from './used-id-import';

const FORCE_HINT =
  'if the export is complete and a limit was tightened or a hold has expired since, --force copies all rows';

/** The file cannot show whether its source has such ids. */
const USED_IDS_NEED: Need = {
  problem:
    'without used-ids.csv beside the export, a payment that the source has declined can pay here when it is sent again',
  choices: { '--yes': 'if no request is ever sent again' },
  remark: 'otherwise write that file at the source with `ledger --output csv used-ids > used-ids.csv`, and add nothing',
};

function needOfUsedIds(usedIds: InputText | undefined, { lastRequestTime }: ExportOmissions): Need | undefined {
  if (!usedIds) return USED_IDS_NEED;
  if ((calendarMicros(lastRequestTime) ?? 0) <= (momentOf(usedIds) ?? Infinity)) return undefined;
  const problem =
    'used-ids.csv is older than the export, so a payment that the source has declined since can pay here when it is sent again';
  return { ...USED_IDS_NEED, problem };
}

/** Controls would refuse the old transfers, so the import of those sets them. This makes sure that it can. */
async function requireLaterControls(
  { controls }: ExportOmissions,
  { session, options, file }: CheckContext,
): Promise<void> {
  if (controls === 0) return;
  const subject = `the freezes, spending limits, locks and closings of ${controls} of these accounts`;
  if (await isBesideTransfers(file))
    return session.output.printError(`${subject} are set when you import the transfers from the same folder`);
  if (options.yes || options.dryRun)
    return session.output.printError(
      `${subject} are not set yet; import the transfers, and then this file again with --controls`,
    );
  throw new MissingOptions([
    {
      problem: `${subject} would not be set, so frozen and closed accounts could pay here`,
      choices: { '--yes': 'if you import this file again with --controls, after the transfers' },
      remark: 'otherwise name it accounts.csv, put it in one folder with the export of the transfers, and add nothing',
    },
  ]);
}

function printOmissions({ lacksUsage, lacksEndings }: ExportOmissions, { session }: CheckContext): void {
  if (lacksUsage)
    session.output.printError(
      'the exports of version 0.3 do not say what is used of a spending limit, so the limits start unused; export both files with this version to keep that',
    );
  if (lacksEndings)
    session.output.printError(
      'the exports of version 0.5 and older do not say how holds ended, so a forced post of a transaction may charge other amounts here; export the transfers with this version to keep that',
    );
}

export async function checkedExport(
  { passes, skipped, check, errors }: ScannedFile,
  omissions: ExportOmissions,
  context: CheckContext,
): Promise<CheckedFile> {
  const { deadlines, spending } = omissions;
  const { session, options } = context;
  const { signal } = session.terminal;
  await requireLaterControls(omissions, context);
  printOmissions(omissions, context);
  const hasTransfers = !check.hasAccountRows && !options.controls;
  const usedIds = hasTransfers ? await usedIdsBeside(context.file) : undefined;
  const controls = hasTransfers ? await controlsBeside(context) : undefined;
  const usedIdCount = usedIds && (await countUsedIds(usedIds));
  const need = hasTransfers ? needOfUsedIds(usedIds, omissions) : undefined;
  const notes = need ? [`${need.problem}; \`ledger used-ids\` writes that file`] : [];
  return {
    passes,
    skipped,
    prepare: async (client) => {
      const wrap = (sink: RowSink): RowSink => new CopiedRows(client, sink, { ...options, dryRun: true });
      if (need && !options.yes && !options.dryRun) {
        const stopAtNewRow = ({ result, replayed }: RowResult): void => {
          if (result === 'ok' && !replayed) throw new MissingOptions([need]);
        };
        const unchecked = await checkWithDryRun(client, passes, signal, stopAtNewRow, wrap);
        if (unchecked !== undefined) throw new MissingOptions([need]);
      }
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
      const file = { passes, lastLine: check.lastLine, options, wrap, onResult };
      await requireNoConflicts(client, file, signal);
      if (!options.force && !options.resume) refusals.throwIfAny();
    },
    wrapSink: (client, sender) => {
      const sink = options.dryRun ? sender : new CopiedExpiries(client, sender);
      const counts = spending.size > 0 && !options.dryRun && !options.controls;
      const rows = new CopiedRows(client, counts ? new CopiedSpending(client, sink, spending) : sink, options);
      return options.dryRun || deadlines.size === 0 ? rows : new CopiedHolds(client, rows, deadlines);
    },
    report: async (client, isDone) => {
      if (!isDone) return { notes };
      const done: string[] = [];
      const isLastStep = hasTransfers || options.controls || !(await isBesideTransfers(context.file));
      try {
        if (usedIds) await useUpAll(session, client, usedIds);
        if (usedIds) done.push(`the ${usedIdCount} ids of used-ids.csv are used up`);
      } finally {
        // An id is used up by a send from any account, which a freeze would refuse.
        if (controls)
          done.push(...(await setControls(client, controls, calendarMicros(omissions.lastRequestTime) ?? 0)));
      }
      if (isLastStep)
        done.push(...(await setZones(client, (controls?.file.omissions ?? omissions).zones, session.timeoutMs)));
      return { notes: [...notes, ...done] };
    },
  };
}
