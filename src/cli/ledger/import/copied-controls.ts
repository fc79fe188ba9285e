/**
 * Sets the freezes, spending limits, locks and closings of an export's accounts. They would refuse the old transfers, so
 * the import of the transfers sets them last, from the file `accounts.csv` in its folder.
 */
import { existsSync } from 'node:fs';
import { mkdtemp, open, readdir } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { FilePasses } from '../../../books/import-files/file-passes';
import { detectFileFormat, openText } from '../../../books/import-files/import-input';
import { exportColumnsOf } from '../../../books/import-files/sources/export-reader';
import { type ImportRow } from '../../../books/import-files/import-row';
import { type LedgerClient } from '../../../client';
import { MAX_SPENDING_COUNT } from '../../../ledger/spending/spending-limits';
import { type UpdateAccount } from '../../../proto/generated/ledger-v1';
import { publishedPackage } from '../../../proto/load';
import { CommandRefusedError, UsageError } from '../terminal';
import { lookUpAccounts, unlessDenied } from './account-lookup';
import { type CheckContext } from './checked-file';
import { hasRealLimits } from './copied-spending';
import { chunksOf, type RowUnit } from './input-chunks';
import { type RowResult, RowSender } from './row-sender';

const ACCOUNTS_FILE = 'accounts.csv';
const HEADER_BYTES = 1_024;

/** Whether the import of some export of transfers would find this export of accounts. */
export async function isBesideTransfers(file: string): Promise<boolean> {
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

/** Returns the controls in the folder of an export. Throws a UsageError if a row is invalid. */
export async function controlsBeside({ file, folder, session }: CheckContext): Promise<FilePasses | undefined> {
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
export async function setControls(
  client: LedgerClient<'return'>,
  passes: FilePasses,
  since: number,
): Promise<string[]> {
  const newer = new NewerControls(client, since);
  const sender = new RowSender(client, true);
  const { stream } = passes.file.open();
  let [count, refusedCount] = [0, 0];
  let firstRefused: RowResult | undefined;
  try {
    for await (const { units } of chunksOf(stream, passes.reader)) {
      const results = await sender.submit(await newer.leftOutOf(units));
      const refused = results.filter(({ result }) => result !== 'ok');
      count += results.length;
      refusedCount += refused.length;
      firstRefused ??= refused[0];
    }
  } finally {
    stream.destroy();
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
export async function setZones(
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
