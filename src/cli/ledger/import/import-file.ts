/** Runs `ledger import` on one file: validates the file, then sends its rows. */
import { createHash } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { type Command } from 'commander';
import { withoutDescription, withoutDescriptionUses } from '../../../books/import-files/formats/file-header';
import {
  detectFileFormat,
  FilePasses,
  type InputText,
  openText,
  takesDefaultZone,
  withInput,
} from '../../../books/import-files/import-input';
import { type ImportRow } from '../../../books/import-files/import-row';
import { describeNeed, missingOption, MissingOptions, quoted } from '../../../books/import-files/needs';
import {
  BUILT_IN_PROFILES,
  type ImportProfile,
  providerNeed,
  withFlags,
} from '../../../books/import-files/profiles/import-profile';
import { type ColumnUse } from '../../../books/import-files/profiles/column-mapping';
import { describeRows, type RowCounts } from '../../../books/import-files/row-fates';
import { type ReaderOptions } from '../../../books/import-files/row-reader';
import { isUsedIdList } from '../../../books/import-files/sources/used-ids';
import { type WrittenSheet } from '../../../books/import-files/sources/workbook/sheet-as-csv';
import { type LedgerClient, LedgerError } from '../../../client';
import { NEW_WRITE, subjectOfAccount, subjectOfTransfer, type ZoneSubject } from '../../../client/ledger-zones';
import { type Output } from '../output';
import { Session } from '../session';
import { CommandRefusedError, UsageError } from '../terminal';
import { checkFile, rejectBookLate } from './check-file';
import { type CheckedFile, type ImportReport } from './checked-file';
import { ShownDryRun } from './dry-run';
import { importUsedIds } from './export-import';
import { profileFromOptions, saveProfile, withEnvironmentZone } from './given-profile';
import { type ImportOptions } from './import-options';
import { ImportRun, type ImportTally, RefusedRows } from './import-run';
import { type ImportProgress, ImportState } from './import-state';
import { inTurn, TurnLost } from './import-turn';
import { checkJournal } from './journal/journal-import';
import { withUnchartedAccounts } from './ledger-checks';
import { rejectGaps, withAllNeeds } from './needed-options';
import { changing, RowSender, withRows } from './row-sender';

const BULK_OPTIONS = { isBulk: true };

/** The input of an import, as a file that can be read several times. */
interface Input {
  /** As the command names it. */
  readonly file: string;
  readonly path: string;
  readonly sheet: WrittenSheet | undefined;
  /** Directory for temporary files. */
  readonly folder: string;
}

export async function runImport(
  session: Session,
  program: Command,
  file: string | undefined,
  options: ImportOptions,
): Promise<void> {
  if (options.listProfiles) return listProfiles(session);
  rejectGaps(argumentsOf(program));
  const overrides = profileFromOptions(options);
  if (options.saveProfile !== undefined)
    saveProfile(options.saveProfile, withFlags(overrides.baseProfile, overrides.flags));
  if (file !== undefined) return importFile(session, program, file, options);
  if (options.saveProfile === undefined) throw new UsageError('import: name the file to import, or - for stdin');
}

function listProfiles({ output }: Session): void {
  const rows = [...BUILT_IN_PROFILES].map(([name, { description = '' }]) => [name, description]);
  output.list({ profiles: rows.map(([name, description]) => ({ name, description })) }, ['profile', 'reads'], rows);
}

async function importFile(session: Session, program: Command, file: string, options: ImportOptions): Promise<void> {
  if (options.dryRun && (options.resume || options.state !== undefined))
    throw new UsageError('import --dry-run: a dry run changes nothing, so --resume and --state cannot be used with it');
  if (options.dryRun && options.controls)
    throw new UsageError('import --dry-run: a dry run cannot change accounts, so --controls cannot be used with it');
  const { terminal } = session;
  const refusedPath = options.refused ?? (options.dryRun || file === '-' ? undefined : `${file}.refused`);
  await withInput(terminal, file, options.sheet, async (path, sheet, folder) => {
    try {
      await importInput(session, { file, path, sheet, folder }, options, refusedPath);
    } catch (error) {
      const nowhere = new PassThrough().resume();
      const silent = new Session({ ...terminal, stdout: nowhere, stderr: nowhere }, program);
      const failure = await withAllNeeds(error, argumentsOf(program), options, async (assumed) => {
        const input = { file, path, sheet, folder: await mkdtemp(join(folder, 'trial-')) };
        const text = await openText(path, profileOf(session, assumed).encoding, sheet !== undefined);
        const checked = await checkInZone(silent, input, text, { ...assumed, dryRun: true });
        await silent.connected((client) => checked.prepare(client), BULK_OPTIONS);
      });
      // The advised command saves the complete profile, and would not overwrite this one.
      if (failure !== error && options.saveProfile !== undefined) await rm(options.saveProfile);
      throw stateOf(file, options)?.exists ? afterInterruption(failure) : failure;
    }
  });
}

/** The checks do not know that they may follow a part of the import, as they do after a lost turn or with `--resume`. */
function afterInterruption(error: unknown): unknown {
  if (error instanceof UsageError || error instanceof CommandRefusedError)
    error.message = error.message.replace(
      /(nothing) was (?:done|sent)(?: and no id was used)?/i,
      '$1 more was sent (rows from before the interruption stay booked, so go on with --resume)',
    );
  return error;
}

/** Commander keeps what it has parsed in a property that its types omit. */
function argumentsOf(program: Command): readonly string[] {
  return (program as Command & { readonly rawArgs: string[] }).rawArgs;
}

function profileOf({ terminal }: Session, options: ImportOptions): ImportProfile {
  const { baseProfile, flags } = withEnvironmentZone(profileFromOptions(options), terminal);
  return withFlags(baseProfile, flags);
}

async function importInput(
  session: Session,
  input: Input,
  options: ImportOptions,
  refusedPath: string | undefined,
): Promise<void> {
  const { file } = input;
  const profile = profileOf(session, options);
  const text = await openText(input.path, profile.encoding, input.sheet !== undefined);
  if (isUsedIdList(text)) {
    checkJournalOptions(options, false);
    rejectBookLate(options);
    return importUsedIds(session, text, options);
  }
  if (refusedPath === undefined && !options.dryRun)
    throw missingOption('an import from stdin needs a file for its refused rows', { '--refused NAME': '' });
  const checked = await checkInZone(session, input, text, options).catch((error: unknown) => {
    const need = providerNeed(text.text, options.profile);
    // Whoever has described the columns may want other accounts or ids than the profile gives.
    const isDescribed = [options.profile, profile.map, profile.set].some((option) => option !== undefined);
    if (need && !isDescribed && error instanceof UsageError) throw new MissingOptions([need]);
    if (need) session.output.printError(describeNeed(need));
    throw error;
  });
  const { format, table } = checked.passes.file;
  const refused =
    refusedPath === undefined ? undefined : new RefusedRows(refusedPath, format, table, profile.encoding !== undefined);
  const reading = serializeReadOptions(checked.passes.reader, profile);
  return send(session, file, options, { checked, refused, reading }).catch(async (error: unknown) => {
    const state = stateOf(file, options);
    if (!(error instanceof TurnLost) || !state) throw error;
    session.output.printError('the import lost its turn, and compares the file with the ledger again');
    const folder = await mkdtemp(join(input.folder, 'turn-'));
    return importInput(session, { ...input, folder }, { ...options, resume: state.exists }, refusedPath);
  });
}

/** Like `checkInput`, but a file without a zone is read again in that of its ledgers. Only its rows show which these are. */
async function checkInZone(
  session: Session,
  input: Input,
  text: InputText,
  options: ImportOptions,
): Promise<CheckedFile> {
  const inUtc = await checkInput(session, input, text, options);
  const isExport = inUtc.passes.file.omissions !== undefined;
  if (isExport || !takesDefaultZone(withEnvironmentZone(profileFromOptions(options), session.terminal))) return inUtc;
  const zones = await session.connected((client) => zonesOfFile(client, inUtc.passes, session.timeoutMs));
  const timeZone = zones.find((name) => name !== 'UTC');
  if (timeZone === undefined) return inUtc;
  const folder = await mkdtemp(join(input.folder, 'zone-'));
  const zoned = await checkInput(session, { ...input, folder }, text, { ...options, timeZone });
  if (zones.length === 1) return zoned;
  if ((await digestOfTimes(zoned.passes)) === (await digestOfTimes(inUtc.passes))) return inUtc;
  throw missingOption(`the file has dates without a zone, and its ledgers have the zones ${zones.join(' and ')}`, {
    '--time-zone ZONE': 'with the zone of the dates, or import one file for each ledger',
  });
}

/** Detects what the file is, and runs the checks that precede the comparison with the ledger. */
async function checkInput(
  session: Session,
  { file, sheet, folder }: Input,
  text: InputText,
  options: ImportOptions,
): Promise<CheckedFile> {
  const { terminal, progress } = session;
  const overrides = withEnvironmentZone(profileFromOptions(options), terminal);
  const profile = withFlags(overrides.baseProfile, overrides.flags);
  if (sheet) checkSheet(sheet, options.sheet !== undefined);
  const detectOptions = { isSheet: sheet !== undefined, format: options.format, folder, signal: terminal.signal };
  const input = await detectFileFormat(text, overrides, { ...detectOptions, withControls: options.controls });
  if (options.controls && input.format === 'csv')
    throw new UsageError('import --controls: the file must be JSON or an export of `ledger account list`');
  checkJournalOptions(options, input.entryProfile !== undefined);
  const kind = profile.kind === 'entries' ? 'transfers' : profile.kind;
  const defaults = { kind, ledger: profile.ledger, namespace: options.deriveIds };
  const passes = new FilePasses({ signal: terminal.signal, progress }, input, defaults);
  const context = { session, options, profile, file, folder };
  const { entryProfile } = input;
  const checked = await (entryProfile ? checkJournal(passes, entryProfile, context) : checkFile(passes, context));
  return profile['omit-descriptions'] ? omittingDescriptions(checked) : checked;
}

/** The text is removed last, because the comparison with earlier imports needs it. */
function omittingDescriptions(checked: CheckedFile): CheckedFile {
  const [wrapSink, report] = [checked.wrapSink.bind(checked), checked.report.bind(checked)];
  return Object.assign(checked, {
    wrapSink: (client, next) =>
      wrapSink(
        client,
        changing(next, (units) => withRows(units, withoutDescription)),
      ),
    report: async (client, isDone) => {
      const { columns, ...rest } = await report(client, isDone);
      return { ...rest, ...(columns && { columns: columns.map(withoutDescriptionUses) }) };
    },
  } satisfies Partial<CheckedFile>);
}

/** Throws if what the user sees in the workbook may not be what would be imported. */
function checkSheet({ name, otherSheets, hiddenRows: { count, first } }: WrittenSheet, isChosen: boolean): void {
  if (otherSheets.length > 0 && !isChosen) {
    const choices = Object.fromEntries([name, ...otherSheets].map((each) => [`--sheet ${quoted(each)}`, '']));
    throw missingOption('the workbook has several tables, and an import reads one', choices);
  }
  if (count === 0) return;
  const rows = `row${count > 1 ? 's' : ''} ${first.join(', ')}${count > first.length ? ` and ${count - first.length} more` : ''}`;
  throw new UsageError(
    `import: the sheet ${JSON.stringify(name)} hides or filters out ${rows}; nothing was sent. Delete the hidden rows, or show them if they count`,
  );
}

interface PreparedImport {
  readonly checked: CheckedFile;
  readonly refused: RefusedRows | undefined;
  /** The serialized options that determine how rows are parsed. */
  readonly reading: string;
}

/** With `--dry-run`, the rows take the same way, and only their receiver differs. */
async function send(session: Session, file: string, options: ImportOptions, prepared: PreparedImport): Promise<void> {
  const { checked, refused, reading } = prepared;
  const isJson = options.json || session.output.json;
  const state = stateOf(file, options);
  if (!options.resume && state?.exists)
    throw new UsageError(
      `import: ${state.path} says that an import stopped: go on with --resume, or remove the file to start over`,
    );
  const savedProgress = options.resume ? stateToResume(state, reading) : undefined;
  const checkAndSend = async (client: LedgerClient<'return'>): Promise<void> => {
    const { clusterId } = client;
    if (savedProgress && savedProgress.clusterId !== clusterId)
      throw new UsageError('import: the earlier import went to another cluster');
    if (savedProgress) await refused?.resume(savedProgress);
    else refused?.begin();
    await session.waiting('checking the accounts', () => checked.prepare(client, savedProgress?.decisions));
    using dryRun = options.dryRun ? new ShownDryRun(client) : undefined;
    const sink = withUnchartedAccounts(client, dryRun ?? new RowSender(client, options.controls));
    const run = new ImportRun({
      session,
      isJson,
      checked,
      sink: checked.wrapSink(client, sink),
      onResult: (result) => dryRun?.add(result),
      refused,
      state,
      from: savedProgress,
      progress: { clusterId, reading, decisions: checked.decisions },
    });
    try {
      const isDone = await run.run();
      const fileRows = isDone && run.fileRowsOf(checked.passes.file);
      const report = { ...fileRows, ...(await checked.report(client, isDone && !dryRun)) };
      const { tally } = run;
      const { output } = session;
      const { calendar } = checked.passes;
      const refusedFile = tally.refused === 0 ? null : refused?.path;
      if (dryRun && !isDone)
        throw new CommandRefusedError('interrupted', `stopped after ${tally.rows} rows; nothing was done`);
      if (!isJson) {
        printTally(session, tally);
        await dryRun?.printTables(output, tally.refused, calendar);
        printReport(output, report, options.dryRun);
      } else if (dryRun) await dryRun.printJson(output, { ...tally, ...report }, calendar);
      else output.document({ ...tally, done: isDone, refusedFile, ...report });
      if (!isDone) {
        const advice = state?.exists ? '; go on with --resume' : '';
        throw new CommandRefusedError('interrupted', `stopped after ${tally.rows} rows${advice}`);
      }
      const fate = dryRun ? ' would be refused' : `, in ${refusedFile}`;
      if (tally.refused > 0)
        throw new CommandRefusedError('rows_refused', `${tally.refused} of ${tally.rows} rows${fate}`);
    } catch (error) {
      throw error instanceof LedgerError && state?.exists === true ? withResumeAdvice(error, run.tally) : error;
    }
  };
  const { turn } = checked;
  await (turn && !options.dryRun ? inTurn(session, turn, checkAndSend) : session.connected(checkAndSend, BULK_OPTIONS));
}

/** The result has no id, because the command would then advise `--id`, which an import does not take. */
function withResumeAdvice(error: LedgerError, { rows }: ImportTally): LedgerError {
  const { code, reason, message, details } = error;
  const advice = `The import stopped after ${rows} rows. To continue it, run the same command with --resume.`;
  return new LedgerError(code, reason, `${message} ${advice}`, { details, cause: error });
}

/**
 * Serializes the options that determine how rows are parsed. Keep the first four elements unchanged, so that state
 * files written by older versions can still be resumed.
 */
function serializeReadOptions({ format, kind, ledger, namespace }: ReaderOptions, profile: ImportProfile): string {
  const { kind: _kind, ledger: _ledger, description: _description, ...otherOptions } = profile;
  const extraOptions = Object.keys(otherOptions).length === 0 ? [] : [otherOptions];
  return JSON.stringify([format, kind ?? '', ledger ?? '', namespace ?? '', ...extraOptions]);
}

function printTally({ output }: Session, { results, repeats, rows, skipped }: ImportTally): void {
  output.list({}, ['result', 'rows'], [...Object.entries(results), ['all', rows]]);
  if (repeats > 0) output.note(`${repeats} of them had already been processed`);
  if (skipped > 0) output.note(`${skipped} more rows were skipped or move no money`);
}

function printReport(output: Output, report: ImportReport, isDryRun: boolean): void {
  const { statements = [], columns = [], fileRows, notes } = report;
  const rows = statements.map(({ account, moneyIn, moneyOut, closing, balance, checks }) => {
    return [account, moneyIn, moneyOut, closing ?? undefined, balance ?? undefined, checks.join(', ') || 'nothing'];
  });
  if (rows.length > 0) {
    output.line('');
    output.list({}, ['statement of', 'money in', 'money out', 'closes at', 'balance now', 'checked by'], rows);
  }
  const uses = columns.map(({ column, usedAs, reason }) => {
    const unused = reason === undefined ? 'not used' : `not used: ${reason}`;
    return `${column} (${usedAs.join(', ') || unused})`;
  });
  if (uses.length > 0) output.printError(`columns: ${uses.join(', ')}`);
  if (fileRows && needsExplanation(fileRows, columns)) output.printError(describeRows(fileRows, isDryRun));
  for (const note of notes) output.printError(note);
}

/** A file in the ledger's own format that has nothing but a header and its rows is fully described by the tally. */
function needsExplanation(counts: RowCounts, columns: readonly ColumnUse[]): boolean {
  const { all, booked = 0, alreadyThere = 0, refused = 0, notSent = 0, header = 0, empty = 0 } = counts;
  return columns.length > 0 || all > booked + alreadyThere + refused + notSent + header + empty;
}

function checkJournalOptions({ trialBalance, accept }: ImportOptions, isJournal: boolean): void {
  if (accept !== undefined && !isJournal) throw new UsageError('import --accept: the file must have journal entries');
  if (trialBalance !== undefined && !isJournal)
    throw new UsageError('import --trial-balance: the file must have journal entries');
}

/** Returns the state file of the import. An import from stdin saves its progress only if `--state` is given. */
function stateOf(file: string, { state, resume, dryRun }: ImportOptions): ImportState | undefined {
  if (dryRun) return undefined;
  if (state !== undefined) return new ImportState(state);
  if (file !== '-') return new ImportState(`${file}.import-state`);
  if (resume) throw new UsageError('import: name a file with --state when importing from stdin');
  return undefined;
}

function stateToResume(state: ImportState | undefined, reading: string): ImportProgress {
  if (!state?.exists) throw new UsageError(`import --resume: there is no ${state?.path ?? 'state'} to resume from`);
  const savedProgress = state.read();
  if (savedProgress.reading === reading) return savedProgress;
  throw new UsageError(`import --resume: use the same parsing options as before (${savedProgress.reading})`);
}

/** The rows at each end of a file that show whether it was imported before the zone was set. */
const SAMPLED_ROWS = 500;
const MAX_REMEMBERED_SUBJECTS = 100_000;

async function zonesOfFile(
  { zones }: LedgerClient<'return'>,
  passes: FilePasses,
  timeoutMs: number,
): Promise<string[]> {
  const ask = async (subjects: readonly ZoneSubject[]): Promise<string[]> =>
    // The accounts of a row without an answer are opened by another row, or else the row is refused.
    [...new Set(await zones.ask(subjects, { timeoutMs }))].filter((zone) => zone !== '');
  if ((await ask([{}]))[0] === 'UTC') return [];
  const [current, asked] = [new Set<string>(), new Set<string>()];
  let sample: ZoneSubject[] = [];
  for await (const rows of passes.rows()) {
    const subjects = rows.flatMap(subjectsOf);
    sample = [...sample, ...subjects];
    sample.splice(SAMPLED_ROWS, sample.length - 2 * SAMPLED_ROWS);
    if (asked.size > MAX_REMEMBERED_SUBJECTS) asked.clear();
    const fresh = subjects.filter((subject) => !asked.has(keyOf(subject)) && asked.add(keyOf(subject)));
    for (const zone of await ask(fresh.map((subject) => ({ ...subject, id: NEW_WRITE, opens: '' })))) current.add(zone);
  }
  // A file whose rows were all booked in an earlier zone is a retry, and must give the same times again.
  const ofFirstAttempt = await ask(sample);
  return ofFirstAttempt.length === 1 && !current.has(ofFirstAttempt[0]!) && current.size === 1
    ? ofFirstAttempt
    : [...current];
}

function subjectsOf({ transfer, account }: ImportRow): ZoneSubject[] {
  if (transfer) return [subjectOfTransfer(transfer)];
  return account ? [subjectOfAccount(account)] : [];
}

function keyOf({ ledgers = [], accounts = [], refers_to: refersTo = '' }: ZoneSubject): string {
  return ledgers[0] ? `ledger ${ledgers[0]}` : accounts[0] ? `account ${accounts[0]}` : `transfer ${refersTo}`;
}

async function digestOfTimes(passes: FilePasses): Promise<string> {
  const digest = createHash('sha256');
  for await (const rows of passes.rows())
    for (const { transfer, account } of rows)
      digest.update(
        JSON.stringify([transfer?.effectiveTime, transfer?.importedTime, account?.importedTime, account?.grant]),
      );
  return digest.digest('hex');
}
