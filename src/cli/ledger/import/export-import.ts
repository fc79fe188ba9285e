/** Copies another ledger's export: its checks and notes, and the used ids, controls and zones that follow its rows. */
import { randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdtemp, open, readdir } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { detectFileFormat, FilePasses, type InputText, openText } from '../../../books/import-files/import-input';
import { type ScannedFile } from '../../../books/import-files/first-pass';
import { type ImportRow } from '../../../books/import-files/import-row';
import { MissingOptions, type Need, ValidationErrors } from '../../../books/import-files/needs';
import { exportColumnsOf, type ExportOmissions } from '../../../books/import-files/sources/export-reader';
import { isUsedIdList, momentOf, readUsedIds, type UsedId } from '../../../books/import-files/sources/used-ids';
import { type LedgerClient, LedgerError } from '../../../client';
import { MAX_SPENDING_COUNT } from '../../../ledger/spending/spending-limits';
import { type UpdateAccount } from '../../../proto/generated/ledger-v1';
import { publishedPackage } from '../../../proto/load';
import { calendarMicros } from '../../../text/time-text';
import { type Session } from '../session';
import { CommandRefusedError, UsageError } from '../terminal';
import { type CheckContext, type CheckedFile } from './checked-file';
import { checkSpending, CopiedExpiries, CopiedHolds, CopiedRows, CopiedSpending, hasRealLimits } from './copied-rows';
import { checkWithDryRun, LIMIT_RESULT } from './dry-run';
import { type ImportOptions } from './import-options';
import { chunksOfFile, type RowUnit } from './input-chunks';
import { checkAccounts, requireNoConflicts } from './ledger-checks';
import { lookUpAccounts, unlessDenied } from './lookups';
import { type RowResult, RowSender, type RowSink } from './row-sender';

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

const ACCOUNTS_FILE = 'accounts.csv';
const HEADER_BYTES = 1_024;

/** Whether the import of some export of transfers would find this export of accounts. */
async function isBesideTransfers(file: string): Promise<boolean> {
  if (basename(file) !== ACCOUNTS_FILE) return false;
  const folder = dirname(file);
  for (const entry of await readdir(folder, { withFileTypes: true })) {
    if (entry.isDirectory() || !entry.name.endsWith('.csv')) continue;
    await using handle = await open(join(folder, entry.name));
    const { buffer, bytesRead } = await handle.read(Buffer.alloc(HEADER_BYTES));
    if (exportColumnsOf(new TextDecoder().decode(buffer.subarray(0, bytesRead)))?.[0] === 'offset') return true;
  }
  return false;
}

/**
 * Returns the freezes, spending limits, locks and closings of an export's accounts. They would refuse the old transfers,
 * so the import of the transfers sets them last, from the file `accounts.csv` in its folder. Throws a UsageError if a
 * row is invalid.
 */
async function controlsBeside({ file, folder, session }: CheckContext): Promise<FilePasses | undefined> {
  const path = join(dirname(file), ACCOUNTS_FILE);
  const text = existsSync(path) ? await openText(path, undefined, false) : undefined;
  if (!text || exportColumnsOf(text.text)?.[0] !== 'account') return undefined;
  const { signal } = session.terminal;
  const form = { isSheet: false, format: undefined, withControls: true, signal };
  const input = await detectFileFormat(
    text,
    { baseProfile: {}, flags: {} },
    { ...form, folder: await mkdtemp(join(folder, 'controls-')) },
  );
  const passes = new FilePasses({ signal }, input, { kind: 'accounts', ledger: undefined, namespace: undefined });
  for await (const rows of passes.rows()) {
    const bad = rows.find(({ parseError }) => parseError !== undefined);
    if (bad) throw new UsageError(`import: line ${bad.line} of ${path}: ${bad.parseError}; nothing was done`);
  }
  return passes;
}

type Control = 'frozen' | 'spendingLimits' | 'closed' | 'lock';

/** The controls that were changed in this ledger after an export, whether by an earlier import or by hand. */
class NewerControls {
  /** The accounts that keep a control, although the export has it too. */
  readonly kept = new Set<string>();
  private readonly changed = new Map<string, Set<Control>>();
  private isComplete: boolean | undefined;

  /** @param since the time of the export's last request */
  constructor(
    private readonly client: LedgerClient<'return'>,
    private readonly since: number,
  ) {}

  /** Returns the rows without these controls, and leaves out those that have no other. */
  async leftOutOf(units: readonly RowUnit[]): Promise<RowUnit[]> {
    if (units.length === 0) return [];
    this.isComplete ??= (await unlessDenied(this.readLog())) === true;
    if (!this.isComplete) {
      // Without the log, an account still shows that it has got limits, because an import opens it without any.
      const names = units.flatMap(({ rows }) =>
        rows.flatMap(({ account }) => (account?.spendingLimits ? account.name : [])),
      );
      for (const [name, account] of await lookUpAccounts(this.client, names))
        if (hasRealLimits(account) && !account.spendingLimitsFromChart) this.note(name, ['spendingLimits']);
    }
    return units
      .map((unit) => ({ ...unit, rows: unit.rows.flatMap((row) => this.restOf(row)) }))
      .filter(({ rows }) => rows.length > 0);
  }

  private restOf(row: ImportRow): ImportRow[] {
    const { account } = row;
    const changed = account && this.changed.get(account.name);
    if (!changed) return [row];
    const { spendingLimits, ...bare } = account;
    const stated = Object.entries(row.controls ?? {});
    const rest = stated.filter(([control]) => !changed.has(control as Control));
    const keepsLimits = spendingLimits !== undefined && changed.has('spendingLimits');
    if (keepsLimits || rest.length < stated.length) this.kept.add(account.name);
    if (rest.length === 0 && (keepsLimits || spendingLimits === undefined)) return [];
    return [{ ...row, account: keepsLimits ? bare : account, controls: Object.fromEntries(rest) }];
  }

  /** Resolves to whether the log still has all its records. */
  private async readLog(): Promise<boolean> {
    const { partitions } = await this.client.describeStream();
    const filter = { commands: ['update_account'], results: ['ok'] } as const;
    for (const { partition, firstOffset: from, nextOffset: until } of partitions) {
      if (from === until) continue;
      for await (const { timestamp, value } of this.client.stream().consume({ partition, from, until, filter })) {
        const { update_account: update, outcome } = publishedPackage()['ledger.v1.LogRecord'].deserialize(value);
        if (update && timestamp > this.since)
          this.note(update.account || (outcome?.debit_account ?? ''), controlsOf(update));
      }
    }
    return partitions.every(({ firstOffset }) => firstOffset === 0);
  }

  private note(account: string, controls: readonly Control[]): void {
    for (const control of controls) this.changed.getOrInsertComputed(account, () => new Set()).add(control);
  }
}

function controlsOf(update: UpdateAccount): Control[] {
  const { frozen, closed, spending_limits: spending, freeze_locked, limits_locked } = update;
  // The import of the transfers sets limits that refuse nothing, and then returns to those of the chart.
  const isTemporary =
    spending?.from_chart === true ||
    spending?.limits.some(({ amount, count_plus_one }) => amount === '' && Number(count_plus_one) > MAX_SPENDING_COUNT);
  return [
    ...(frozen === 0 ? [] : (['frozen'] as const)),
    ...(closed === 0 ? [] : (['closed'] as const)),
    ...(spending && !isTemporary ? (['spendingLimits'] as const) : []),
    ...(freeze_locked === 0 && limits_locked === 0 ? [] : (['lock'] as const)),
  ];
}

/**
 * Returns the notes for the report. An account that is refused does not keep the others from getting their controls.
 * @param since the time of the export's last request. Controls that were changed here after it stay as they are.
 */
async function setControls(client: LedgerClient<'return'>, passes: FilePasses, since: number): Promise<string[]> {
  const newer = new NewerControls(client, since);
  const sender = new RowSender(client, true);
  let [count, refusedCount] = [0, 0];
  let firstRefused: RowResult | undefined;
  for await (const { units } of chunksOfFile(passes)) {
    const results = await sender.submit(await newer.leftOutOf(units));
    const refused = results.filter(({ result }) => result !== 'ok');
    count += results.length;
    refusedCount += refused.length;
    firstRefused ??= refused[0];
  }
  if (!firstRefused) return notesOf(count, newer.kept);
  throw new CommandRefusedError(
    firstRefused.result,
    `the transfers are imported, but ${refusedCount} accounts lack their controls, first that in line ${firstRefused.row.line} of ` +
      `${ACCOUNTS_FILE}: ${firstRefused.message} Remove that cause, and import ${ACCOUNTS_FILE} with --controls`,
  );
}

/**
 * Gives each ledger in UTC the zone of its source, and returns the notes for the report. This follows the transfers, so that
 * the copy also knows that their days may have been written in UTC.
 */
async function setZones(
  client: LedgerClient<'return'>,
  zones: ReadonlyMap<string, string>,
  timeoutMs: number,
): Promise<string[]> {
  const notes: string[] = [];
  for (const [code, zone] of zones) {
    const own = await client.zones.of({ ledgers: [code] }, { timeoutMs });
    if (own === zone) continue;
    if (own === 'UTC') await client.accounting.setTimeZone(code, zone);
    notes.push(
      own === 'UTC'
        ? `the ledger ${code} has got the time zone ${zone}`
        : `the ledger ${code} keeps its time zone ${own}, although the export has ${zone}`,
    );
  }
  return notes;
}

function notesOf(count: number, kept: ReadonlySet<string>): string[] {
  const [first, ...others] = kept;
  const names = others.length > 0 ? `${first} and ${others.length} more` : first;
  const set = `the freezes, spending limits, locks and closings of ${count} accounts are set from ${ACCOUNTS_FILE}`;
  const left =
    `controls that were set or changed here after the export stay as they are, in ${names}; ` +
    `to replace them, import ${ACCOUNTS_FILE} with --controls`;
  return [...(count > 0 ? [set] : []), ...(kept.size > 0 ? [left] : [])];
}

const CONCURRENT_WRITES = 200;
/** The time zone can come from the environment, and other imports from stdin need `--refused`. */
const APPLICABLE_OPTIONS = ['json', 'yes', 'timeZone', 'refused', 'encoding'];
/** After these results, no request with the id can pay. */
const USED_UP_PATTERN = /^(?:ok|debit_account_not_found|exists_with_different_\w+|id_expired|id_must_carry_time)$/;

/**
 * Imports the output of `ledger used-ids`. Each id is used up by a request that cannot move money. A refusal stays a
 * refusal, so that no lookup in the copy reports a declined payment as `ok`.
 */
export async function importUsedIds(session: Session, input: InputText, options: ImportOptions): Promise<void> {
  const [other] = Object.entries(options).filter(([name, value]) => value && !APPLICABLE_OPTIONS.includes(name));
  if (other) {
    const flag = other[0].replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
    throw new UsageError(
      `import: --${flag} does not apply to used ids; their import moves no money and is safe to repeat`,
    );
  }
  const rows = await countUsedIds(input);
  const repeats = await session.connected((client) => useUpAll(session, client, input));
  if (options.json || session.output.json) return session.output.document({ rows, repeats, done: true });
  session.output.line(`${rows} ids are used up`);
  if (repeats > 0) session.output.note(`${repeats} of them had already been used`);
}

/** Returns the list in the folder of an export. A failed `ledger used-ids` can leave an empty file, which is no list. */
async function usedIdsBeside(file: string): Promise<InputText | undefined> {
  const path = join(dirname(file), 'used-ids.csv');
  const input = existsSync(path) ? await openText(path, undefined, false) : undefined;
  return input && isUsedIdList(input) ? input : undefined;
}

/** Throws a UsageError if a row is invalid. */
async function countUsedIds(input: InputText): Promise<number> {
  let rows = 0;
  for await (const piece of readUsedIds(input)) rows += piece.length;
  return rows;
}

/** Returns the number of ids that were not free. */
async function useUpAll(
  { progress, terminal }: Session,
  client: LedgerClient<'return'>,
  input: InputText,
): Promise<number> {
  const user = new IdUser(client);
  let [done, repeats] = [0, 0];
  for await (const piece of readUsedIds(input)) {
    for (let i = 0; i < piece.length; i += CONCURRENT_WRITES) {
      if (terminal.signal.aborted)
        throw new CommandRefusedError('interrupted', `stopped after ${done} rows; import the file again`);
      const rows = piece.slice(i, i + CONCURRENT_WRITES);
      const useUp = (kind: UsedId['kind']): Promise<boolean[]> =>
        Promise.all(rows.filter((row) => row.kind === kind).map((row) => user.useUp(row)));
      // A transaction would stay free if the derived id of its transfer were used up before it.
      const wereFree = [...(await useUp('transaction')), ...(await useUp('transfer'))];
      repeats += wereFree.filter((wasFree) => !wasFree).length;
      progress.showText(`${(done += wereFree.length)} ids`);
    }
  }
  progress.clear();
  return repeats;
}

class IdUser {
  /** No account has this name, and a request without a ledger opens none. */
  private readonly missing = `used-id-${randomUUID()}`;
  private payer: Promise<string> | undefined;

  constructor(private readonly client: LedgerClient<'return'>) {}

  /** Returns whether the id was free. */
  async useUp(row: UsedId): Promise<boolean> {
    const { result, message, replayed } = await this.request(row).catch((error: unknown) => {
      if (!(error instanceof LedgerError) || !error.outcomeUnknown) throw error;
      // The usual advice is to repeat a write with `--id`, which an import does not take.
      throw new LedgerError(error.code, error.reason, 'A request got no answer. Import the file again.', {
        cause: error,
      });
    });
    if (!USED_UP_PATTERN.test(result))
      throw new CommandRefusedError(result, `the id ${row.id} is still free, so import the file again: ${message}`);
    return !replayed && (result === 'ok' || result === 'debit_account_not_found');
  }

  private async request({ id, kind, result }: UsedId): Promise<{ result: string; message: string; replayed: boolean }> {
    const { client, missing } = this;
    const creditAccount = `${missing}:payee`;
    if (kind === 'transfer') return client.transfer({ id, debitAccount: missing, creditAccount, amount: '1' });
    const account = result === 'ok' ? await (this.payer ??= this.anyAccount()) : missing;
    // The original may be a reservation that held nothing, which only a pending send leaves open for its settlement.
    return client.send({
      id,
      amount: 'all',
      from: [{ account, max: '0' }],
      to: [{ account: creditAccount }],
      pending: true,
    });
  }

  /** Even a send of nothing needs a source that exists. */
  private async anyAccount(): Promise<string> {
    for await (const { account } of this.client.iterateAccounts())
      if (!account.name.startsWith('in-transit:')) return account.name;
    throw new UsageError('import: this ledger has no accounts; import them and the transfers before the used ids');
  }
}
