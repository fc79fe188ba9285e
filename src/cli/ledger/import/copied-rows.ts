/** Sends the rows of an export, and corrects what would differ from the source if they were only replayed. */
import { hash } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import { type ImportRow, type NamedTransfer } from '../../../books/import-files/import-row';
import { type CountedPeriod, type HoldDeadline, isExpiry } from '../../../books/import-files/sources/export-reader';
import { parseExact } from '../../../books/import-files/statement/exact';
import {
  type AccountChange,
  type AccountView,
  type LedgerClient,
  type SpendingLimit,
  type TransferView,
} from '../../../client';
import { SINGLE_REFUNDS_VERSION } from '../../../ledger/commands/versions';
import { MAX_SPENDING_COUNT } from '../../../ledger/spending/spending-limits';
import { DAY_MICROS } from '../../../text/calendar';
import { CommandRefusedError } from '../terminal';
import { type ImportOptions } from './import-options';
import { type RowUnit } from './input-chunks';
import { inParts, lookUp, lookUpAccounts, unlessDenied, withTransfers } from './lookups';
import { repeatOf, type RowResult, type RowSink, timeoutUntil, withRows } from './row-sender';

const UPDATES_PER_CALL = 1000;

export class CopiedRows implements RowSink {
  constructor(
    private readonly client: LedgerClient<'return'>,
    private readonly next: RowSink,
    private readonly options: Pick<ImportOptions, 'force' | 'dryRun' | 'controls' | 'resume'>,
  ) {}

  async submit(units: readonly RowUnit[], isWholeInput: boolean): Promise<RowResult[]> {
    const { force, dryRun, controls, resume } = this.options;
    const sent = this.asDecided(force ? await this.forced(units) : units);
    const results = await this.next.submit(sent, isWholeInput);
    if (!dryRun && !controls) {
      // An interrupted import may have sent rows without correcting them.
      const copied = results.flatMap(({ row, result, replayed }) =>
        result === 'ok' && (resume || !replayed) ? row : [],
      );
      await this.deleteInheritedLabels(copied);
      await this.removeDefaultMaximums(copied);
    }
    return this.withEarlierCopies(results);
  }

  /**
   * The source has decided which holds a reversal releases, and what an expired grant pays. The export says this of posts
   * and voids itself. Older rules decide neither, and their nodes may refuse the mark.
   */
  private asDecided(units: readonly RowUnit[]): readonly RowUnit[] {
    const { rulesVersion } = this.client.layout;
    if (rulesVersion > 0 && rulesVersion < SINGLE_REFUNDS_VERSION) return units;
    const mark = (row: ImportRow): ImportRow => {
      const { transfer } = row;
      // The name of a grant has a colon.
      const isAffected = transfer?.reverses !== undefined || transfer?.debitAccount?.includes(':');
      if (!transfer || !isAffected || transfer.kind === 'post' || transfer.kind === 'void') return row;
      return { ...row, transfer: { ...transfer, wholeTransaction: true } };
    };
    return withRows(units, mark);
  }

  /** No limit refuses a post or a void. A post needs force only if an earlier import's hold has expired here. */
  private async forced(units: readonly RowUnit[]): Promise<RowUnit[]> {
    const posts = units.flatMap(({ rows }) => rows.filter(({ transfer }) => transfer?.kind === 'post'));
    const holds = await withTransfers(this.client, posts, ({ transfer }) => transfer?.pendingId);
    const latePosts = new Set(holds.flatMap(([post, view]) => (view?.hold?.status === 'expired' ? post : [])));
    const force = (row: ImportRow): ImportRow => {
      const { transfer } = row;
      if (!transfer || transfer.kind === 'void' || (transfer.kind === 'post' && !latePosts.has(row))) return row;
      return { ...row, transfer: { ...transfer, force: true } };
    };
    return withRows(units, force);
  }

  /** A post or reversal inherits labels, including those that its original got only afterwards in the source. */
  private async deleteInheritedLabels(rows: readonly ImportRow[]): Promise<void> {
    const heirs = rows.flatMap(({ transfer }) =>
      transfer?.debitAccount && (transfer.pendingId ?? transfer.reverses) ? transfer : [],
    );
    for (const [{ id, labels = {} }, view] of await withTransfers(this.client, heirs, (heir) => heir.id)) {
      const surplus = Object.keys(view?.labels ?? {}).filter((key) => !Object.hasOwn(labels, key));
      if (surplus.length > 0)
        await this.client.labelTransfer(id, Object.fromEntries(surplus.map((key) => [key, null])));
    }
  }

  /** An account that is opened without a maximum gets that of its ledger. */
  private async removeDefaultMaximums(rows: readonly ImportRow[]): Promise<void> {
    const accounts = rows.flatMap(({ account }) => (account && account.maxBalance === undefined ? account : []));
    if (accounts.length === 0) return;
    const ledgers = (await unlessDenied(this.client.accounting.ledgers())) ?? [];
    const codes = new Set(ledgers.flatMap(({ code, defaultMaxBalance }) => (defaultMaxBalance ? code : [])));
    const changes = accounts.flatMap(({ name, ledger }) =>
      codes.has(ledger) ? { account: name, maxBalance: null } : [],
    );
    const outcomes = await inParts(changes, UPDATES_PER_CALL, (part) => this.client.updateAccounts(part));
    requireOk(outcomes, (i) => `the maximum of ${changes[i]?.account} could not be removed`);
  }

  /**
   * Counts a row as a repeat if the ledger has the same transfer, but refuses the request as a different one. The
   * source itself and copies of version 0.3 lack the date, and a copy may have been forced or have a shorter timeout.
   */
  private async withEarlierCopies(results: readonly RowResult[]): Promise<RowResult[]> {
    const conflicts = results.flatMap(({ row: { transfer }, result }) =>
      transfer && (result.startsWith('exists') || result === 'linked_transfer_failed') ? transfer : [],
    );
    const stored = await withTransfers(this.client, conflicts, ({ id }) => id);
    const repeats = new Set<unknown>(stored.flatMap(([transfer, view]) => (isCopyOf(view, transfer) ? transfer : [])));
    // The void that stands for an expiry is not needed if the hold has expired here too.
    for (const { row, result } of results)
      if (result === 'pending_transfer_expired' && row.transaction === '' && row.transfer?.kind === 'void')
        repeats.add(row.transfer);
    return results.map((one) => (repeats.has(one.row.transfer) ? repeatOf(one.row) : one));
  }
}

function isCopyOf(view: TransferView | undefined, transfer: NamedTransfer): boolean {
  if (view?.result !== 'ok') return false;
  if (isExpiry(transfer)) return view.pendingId === transfer.pendingId;
  const { kind = 'plain', pendingId = '', reverses = '', amount, labels = {}, code = 0, userData = 0n } = transfer;
  const { debitAccount = view.debitAccount, creditAccount = view.creditAccount, metadata = Buffer.alloc(0) } = transfer;
  // Version 0.3 copied a post that followed the end of its hold as a plain transfer.
  const isLatePost = kind === 'post' && transfer.force === true && view.kind === 'plain';
  const storedAmount = /[1-9]/.test(view.amountMoved) ? view.amountMoved : view.amount;
  return (
    (isLatePost || (view.kind === kind && view.pendingId === pendingId)) &&
    view.reverses === reverses &&
    view.debitAccount === debitAccount &&
    view.creditAccount === creditAccount &&
    (amount === undefined || parseExact(amount)?.equals(storedAmount || 0) === true) &&
    (view.effectiveTime === 0 || view.effectiveTime === transfer.effectiveTime) &&
    view.code === code &&
    view.userData === userData &&
    view.metadata.equals(metadata) &&
    Object.entries(labels).every(([key, value]) => view.labels?.[key] === value)
  );
}

function requireOk(outcomes: readonly Omit<RowResult, 'row'>[], failure: (i: number) => string, harmless = 'ok'): void {
  for (const [i, { result, message }] of outcomes.entries())
    if (result !== 'ok' && result !== harmless) throw new CommandRefusedError(result, `${failure(i)}: ${message}`);
}

/** How long a hold stays open for rows of its own chunk, and for later ones, which may wait for `--resume`. */
const CHUNK_MICROS = 15 * 60_000_000;
const IMPORT_MICROS = 7 * DAY_MICROS;
/** A timeout starts when its request arrives, so a deadline is never exact. */
const TOLERANCE_MICROS = 5_000_000;

/** Makes the holds of a copy expire when they do in the source. Otherwise the copy would accept a post that is too late. */
export class CopiedHolds implements RowSink {
  constructor(
    private readonly client: LedgerClient<'return'>,
    private readonly next: RowSink,
    private readonly deadlines: ReadonlyMap<string, HoldDeadline>,
  ) {}

  async submit(units: readonly RowUnit[], isWholeInput: boolean): Promise<RowResult[]> {
    const endLine = units.at(-1)?.rows.at(-1)?.line ?? 0;
    const timed = withRows(units, (row) => this.withDeadline(row, endLine));
    const results = await this.next.submit(timed, isWholeInput);
    const lastRows = results.flatMap(({ row, result }) => {
      const deadline = this.deadlines.get(holdOf(row));
      return result === 'ok' && deadline?.lastLine === row.line && deadline.line < row.line ? row : [];
    });
    await this.restoreDeadlines(lastRows);
    return results;
  }

  private withDeadline(row: ImportRow, endLine: number): ImportRow {
    const deadline = this.deadlines.get(holdOf(row));
    if (deadline?.line !== row.line) return row;
    const { expiresAt, lastLine } = deadline;
    if (lastLine === row.line) return { ...row, expiresAt };
    const neededUntil = Date.now() * 1000 + (lastLine <= endLine ? CHUNK_MICROS : IMPORT_MICROS);
    return { ...row, expiresAt: Math.max(expiresAt, neededUntil) };
  }

  /** Shortens the holds that were kept open for these rows, unless somebody has changed them since. */
  private async restoreDeadlines(rows: readonly ImportRow[]): Promise<void> {
    const adjustments = (await withTransfers(this.client, rows, holdOf)).flatMap(([row, view]) => {
      const [pendingId, hold, lastId = ''] = [holdOf(row), view?.hold, row.transfer?.id];
      const { expiresAt } = this.deadlines.get(pendingId)!;
      const isLate = hold?.status === 'pending' && hold.expiresAt > expiresAt + TOLERANCE_MICROS;
      if (!isLate || hold.changedBy?.at(-1) !== lastId) return [];
      const id = `deadline-${hash('sha256', lastId).slice(0, 32)}`;
      return { id, kind: 'adjust' as const, pendingId, timeoutMs: timeoutUntil(expiresAt) };
    });
    if (adjustments.length === 0) return;
    const outcomes = await this.client.transfers(adjustments);
    requireOk(
      outcomes,
      (i) => `the timeout of ${adjustments[i]?.pendingId} could not be set`,
      'pending_transfer_expired',
    );
  }
}

function holdOf({ transfer }: ImportRow): string {
  return transfer?.pendingId ?? transfer?.id ?? '';
}

const POLL_INTERVAL_MS = 5;
const MAX_WAIT_MS = 60_000;

/**
 * Lets the holds that expired in the source expire in the copy. A dry run cannot wait, so the converted file has a void
 * for each expiry. A real void would cancel the hold, which a later post of its transaction would then leave out.
 */
export class CopiedExpiries implements RowSink {
  constructor(
    private readonly client: LedgerClient<'return'>,
    private readonly next: RowSink,
  ) {}

  async submit(units: readonly RowUnit[], isWholeInput: boolean): Promise<RowResult[]> {
    const runs = await this.runsOf(units);
    const results: RowResult[] = [];
    for (const run of runs) {
      const rows = run.flatMap((unit) => unit.rows);
      const answers = await this.next.submit(withRows(run, withExpiryAsTimeout), isWholeInput && runs.length === 1);
      results.push(...answers.map((answer, i) => ({ ...answer, row: rows[i]! })));
      await this.untilReleased(
        rows.flatMap(({ transfer }, i) =>
          isExpiry(transfer) && answers[i]?.result === 'ok' ? (transfer?.pendingId ?? []) : [],
        ),
      );
    }
    return results;
  }

  /** Starts a new run before each row that may depend on the release of a hold, because only such a row has to wait. */
  private async runsOf(units: readonly RowUnit[]): Promise<RowUnit[][]> {
    const transfersOf = ({ rows }: RowUnit) => rows.flatMap(({ transfer }) => transfer ?? []);
    const expiries = units.flatMap(transfersOf).filter(isExpiry);
    const names = expiries.flatMap(({ debitAccount = '', creditAccount = '' }) => [debitAccount, creditAccount]);
    const accounts = await lookUpAccounts(this.client, [...new Set(names)]);
    const runs: RowUnit[][] = [[]];
    const releasing = new Set<string>();
    for (const unit of units) {
      const transfers = transfersOf(unit);
      const needs = transfers.flatMap((one) =>
        isExpiry(one) ? [] : [`hold ${one.pendingId}`, `from ${one.debitAccount}`, `to ${one.creditAccount}`],
      );
      if (needs.some((key) => releasing.has(key))) {
        runs.push([]);
        releasing.clear();
      }
      runs.at(-1)?.push(unit);
      for (const { pendingId, debitAccount = '', creditAccount = '' } of transfers.filter(isExpiry)) {
        const payer = accounts.get(debitAccount);
        const payee = accounts.get(creditAccount);
        releasing.add(`hold ${pendingId}`);
        if (!payer || payer.minBalance || payer.spendingLimits) releasing.add(`from ${debitAccount}`);
        if (!payee || payee.maxBalance) releasing.add(`to ${creditAccount}`);
      }
    }
    return runs;
  }

  private async untilReleased(holds: readonly string[]): Promise<void> {
    const deadline = performance.now() + MAX_WAIT_MS;
    for (let open = holds; open.length > 0;) {
      if (performance.now() > deadline)
        throw new CommandRefusedError(
          'hold_overdue',
          `the hold ${open[0]} has not expired; check "ledger health", and import the file again`,
        );
      await pause(POLL_INTERVAL_MS);
      const views = await lookUp(this.client, open);
      open = open.filter((_, i) => views[i]?.hold?.status === 'pending');
    }
  }
}

function withExpiryAsTimeout(row: ImportRow): ImportRow {
  const { transfer } = row;
  return transfer && isExpiry(transfer) ? { ...row, transfer: { ...transfer, kind: 'adjust', timeoutMs: 1 } } : row;
}

/** The server adds the offsets of a zone to each limit, and a call must stay below 1 MiB. */
const LIMITS_PER_CALL = 50;

/** Consecutive rows in which the debits of each account count in the same periods. */
interface Run {
  readonly units: RowUnit[];
  readonly limits: Map<string, SpendingLimit[]>;
}

/**
 * Makes a copy count the debits that have used a spending limit in the source. The ledger counts only while an account
 * has a limit, and keeps the usage when the limit is replaced. So these debits are sent under temporary limits that
 * refuse nothing, and the real limits, which are set later, go on from there.
 */
export class CopiedSpending implements RowSink {
  constructor(
    private readonly client: LedgerClient<'return'>,
    private readonly next: RowSink,
    private readonly periods: ReadonlyMap<string, readonly CountedPeriod[]>,
  ) {}

  async submit(units: readonly RowUnit[], isWholeInput: boolean): Promise<RowResult[]> {
    const [payers, results] = [await this.payersWithoutLimits(units), new Array<RowResult>()];
    const runs = this.runsOf(units, payers);
    for (const run of runs) {
      await this.update(
        [...run.limits].map(([account, spendingLimits]) => ({
          account,
          spendingLimits: spendingLimits.length > 0 ? spendingLimits : 'default',
          replaceLimits: true,
        })),
      );
      results.push(...(await this.next.submit(run.units, isWholeInput && runs.length === 1)));
    }
    // If the import ends before this, it repeats the chunk, and recognizes the temporary limits.
    await this.update([...payers].map((account) => ({ account, spendingLimits: 'default' })));
    return results;
  }

  /** An account that has its real limits already, as in a second import, counts its debits by itself. */
  private async payersWithoutLimits(units: readonly RowUnit[]): Promise<Set<string>> {
    const names = new Set(
      units.flatMap((unit) => this.periodsOf(unit).flatMap(([name, due]) => (due.length > 0 ? name : []))),
    );
    const accounts = await lookUpAccounts(this.client, [...names]);
    return new Set([...accounts].flatMap(([name, account]) => (hasRealLimits(account) ? [] : name)));
  }

  private runsOf(units: readonly RowUnit[], payers: ReadonlySet<string>): Run[] {
    const [runs, now] = [new Array<Run>(), Date.now() * 1000];
    for (const unit of units) {
      const needed = this.periodsOf(unit)
        .filter(([name]) => payers.has(name))
        .map(([name, due]) => [name, due.filter(({ resetsAt }) => resetsAt > now).map(temporaryLimit)] as const);
      let run = runs.at(-1);
      // An account's periods only grow from row to row, so their number identifies them.
      if (!run || needed.some(([name, limits]) => (run?.limits.get(name) ?? limits).length !== limits.length))
        runs.push((run = { units: [], limits: new Map() }));
      run.units.push(unit);
      for (const [name, limits] of needed) run.limits.set(name, limits);
    }
    return runs;
  }

  /** Returns the payers of a request, each with the periods in which the request counts. */
  private periodsOf({ rows }: RowUnit): [string, CountedPeriod[]][] {
    const lastLine = rows.at(-1)?.line ?? 0;
    return rows.map(({ transfer: { debitAccount = '' } = {} }) => [
      debitAccount,
      this.periods.get(debitAccount)?.filter(({ firstLine }) => firstLine <= lastLine) ?? [],
    ]);
  }

  private async update(changes: readonly AccountChange[]): Promise<void> {
    await inParts(changes, LIMITS_PER_CALL, async (part) => {
      const outcomes = await this.client.updateAccounts(part);
      requireOk(outcomes, (i) => `the spending of ${part[i]?.account} could not be copied`);
      return outcomes;
    });
  }
}

/** Throws Refused if an account's present limits would not count its usage. Returns a note about missing accounts. */
export async function checkSpending(
  client: LedgerClient<'return'>,
  periods: ReadonlyMap<string, readonly CountedPeriod[]>,
): Promise<string[]> {
  const isCurrent = ({ resetsAt }: CountedPeriod): boolean => resetsAt > Date.now() * 1000;
  const names = [...periods].flatMap(([name, own]) => (own.some(isCurrent) ? name : []));
  const accounts = await lookUpAccounts(client, names);
  for (const [name, account] of accounts) {
    const lacking = periods
      .get(name)!
      .find((one) => isCurrent(one) && !account.spendingLimits?.some(({ per }) => per === one.per));
    if (lacking && hasRealLimits(account))
      throw new CommandRefusedError(
        'file_has_mistakes',
        `${name} has used a limit per ${lacking.per} in the source, but has other spending limits here. Nothing was done. Import the accounts with --controls first, or empty the account's cell in the column spending_used.`,
      );
  }
  const [missing, ...others] = names.filter((name) => !accounts.has(name));
  if (missing === undefined) return [];
  const more = others.length > 0 ? ` and ${others.length} more` : '';
  return [
    `the usage of spending limits is not copied for accounts that are not open yet or that you may not read: ${missing}${more}`,
  ];
}

export function hasRealLimits({ spendingLimits: limits }: AccountView): boolean {
  return limits !== undefined && (limits.length === 0 || !limits.every(isTemporary));
}

function temporaryLimit({ per, timeZone }: CountedPeriod): SpendingLimit {
  return { per, timeZone, count: MAX_SPENDING_COUNT };
}

function isTemporary({ amount, count }: SpendingLimit): boolean {
  return amount === undefined && count === MAX_SPENDING_COUNT;
}
