import { type FilePasses } from '../../../books/import-files/import-input';
import { scanFile } from '../../../books/import-files/first-pass';
import { type ImportRow, type NamedTransfer } from '../../../books/import-files/import-row';
import { columnName } from '../../../books/import-files/profiles/column-mapping';
import { type LedgerClient } from '../../../client';
import { UsageError } from '../terminal';
import { type CheckContext, type CheckedFile } from './checked-file';
import { checkedExport } from './export-import';
import { type ImportOptions, withClosingBalances } from './import-options';
import { type RowUnit } from './input-chunks';
import { bookingLate } from './journal/late-entries';
import { checkAccounts, requireLedger, requireNoConflicts } from './ledger-checks';
import { haveThreeDecimals, inGroups, knownIds, lookUp } from './lookups';
import { changing, withRows } from './row-sender';
import { heldBalances } from './statement/opening-balance';
import { CheckedStatement } from './statement/statement-import';

/** The options that were applied when the entries of a journal were paired. */
const JOURNAL_OPTIONS = ['credits', 'direction', 'status', 'unused', 'minor-units', 'copies', 'clearing-account'];

/** Scans the file, and adds the checks that need the cluster. Throws a UsageError if the file's format is ambiguous. */
export async function checkFile(initialPasses: FilePasses, context: CheckContext): Promise<CheckedFile> {
  const { session, options, profile, folder, isJournal = false } = context;
  const hasJournalOptions = isJournal || initialPasses.file.isRefusedJson === true;
  const ofTransfers = Object.fromEntries(Object.entries(profile).filter(([key]) => !JOURNAL_OPTIONS.includes(key)));
  const scannedFile = await scanFile(initialPasses, {
    profile: hasJournalOptions ? ofTransfers : profile,
    folder,
    isResumed: options.resume,
    requiresDates: !options.yes,
    statementFlags: {
      'opening-balance': options.openingBalance,
      'closing-balance': options.closingBalance,
      'check-balance': options.checkBalance || undefined,
      'money-in': options.moneyIn,
      overlap: hasJournalOptions || options.deriveIds !== undefined ? undefined : options.overlap,
    },
    haveThreeDecimals: (owners) => session.connected((client) => haveThreeDecimals(client, owners)),
    heldBalances: (accounts) => session.connected((client) => heldBalances(client, accounts, options)),
  });
  const { passes, skipped, check, errors, notes, figures: accountFigures } = scannedFile;
  if (options.force && !passes.file.omissions && (accountFigures || check.hasAccountRows))
    throw new UsageError('import --force: the file must have transfers or journal entries');
  if (accountFigures) return new CheckedStatement(scannedFile, withClosingBalances(accountFigures, options), context);
  if (!isJournal) rejectBookLate(options);
  if (passes.file.omissions) return checkedExport(scannedFile, passes.file.omissions, context);
  // Columns that all have the names of their fields need no explanation.
  const isMapped = check.columnUses.some(({ column, usedAs }) => usedAs.join() !== columnName(column));
  const checked: CheckedFile = {
    passes,
    skipped,
    accounts: check.allAccounts,
    // A resumed import checks again, because the ledger and the rest of the input may have changed.
    prepare: async (client) => {
      if (!options.controls) await requireLedger(client, check);
      if (!options.rowByRow) await checkAccounts(client, check, errors, context.profile.encoding);
      if (isJournal) return;
      const file = { passes, lastLine: check.lastLine, options, wrap: checked.wrapSink.bind(checked, client) };
      await requireNoConflicts(client, file, session.terminal.signal);
    },
    wrapSink: (client, sink) => {
      const next = options.force ? changing(sink, (units) => withRows(units, forced)) : sink;
      const verbatim = changing(next, (units) => withVerbatimIds(client, units));
      return options.bookLate ? bookingLate(client, verbatim) : verbatim;
    },
    report: () => Promise.resolve({ notes, ...(isMapped && { columns: check.columnUses }) }),
  };
  return checked;
}

export function rejectBookLate({ bookLate }: ImportOptions): void {
  if (bookLate) throw new UsageError('import --book-late: the file must have journal entries, or be a statement');
}

/** No limit refuses a post, a void or a balancing transfer, and force would change how much they move. */
function forced(row: ImportRow): ImportRow {
  const { transfer } = row;
  if (!transfer || transfer.kind === 'post' || transfer.kind === 'void' || transfer.balancing) return row;
  return { ...row, transfer: { force: true, ...transfer } };
}

/**
 * The import removes whitespace and a spreadsheet's leading quote from ids, but earlier releases sent ids exactly as
 * written. If the ledger already knows an id as it was written, the id is sent unchanged, so that the row is not paid
 * again.
 */
async function withVerbatimIds(client: LedgerClient<'return'>, units: readonly RowUnit[]): Promise<readonly RowUnit[]> {
  const rows = units.flatMap((unit) => unit.rows.filter(({ verbatim, transfer }) => verbatim && transfer));
  if (rows.length === 0) return units;
  const probes = rows.flatMap(({ transfer, verbatim }) =>
    transfer && verbatim?.id !== undefined ? [{ ...transfer, id: verbatim.id }] : [],
  );
  const existingIds = await knownIds(client, probes);
  const references = [...new Set(rows.flatMap(({ verbatim }) => verbatim?.pendingId ?? verbatim?.reverses ?? []))];
  for (const [i, view] of (await lookUp(client, references)).entries()) if (view) existingIds.add(references[i]!);
  const known = withRows(units, (row) => withKnownIds(row, existingIds));
  // The first transfer of a transaction shows which spelling of the transaction's id was used.
  return inGroups(known, async (unit) => {
    const { transfer, verbatim: { transaction } = {} } = unit.rows[0]!;
    const [view] = transfer && transaction !== undefined ? await lookUp(client, [transfer.id]) : [];
    return view && view.transaction === transaction ? { ...unit, transaction } : unit;
  });
}

function withKnownIds(row: ImportRow, existingIds: ReadonlySet<string>): ImportRow {
  if (!row.transfer || !row.verbatim) return row;
  const knownVerbatimIds = Object.entries(row.verbatim).filter(
    ([field, id]) => field !== 'transaction' && existingIds.has(id),
  );
  return { ...row, transfer: { ...row.transfer, ...(Object.fromEntries(knownVerbatimIds) as Partial<NamedTransfer>) } };
}
