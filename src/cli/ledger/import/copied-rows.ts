/** Sends the rows of an export, and corrects what would differ from the source if they were only replayed. */
import { type LedgerClient, type TransferView } from '../../../client';
import { type ImportRow, type NamedTransfer } from '../../../books/import-files/import-row';
import { isExpiry } from '../../../books/import-files/sources/export-reader';
import { parseExact } from '../../../books/import-files/statement/exact';
import { SINGLE_REFUNDS_VERSION } from '../../../ledger/commands/versions';
import { CommandRefusedError } from '../terminal';
import { inParts, unlessDenied } from './account-lookup';
import { type ImportOptions } from './import-options';
import { type RowUnit } from './input-chunks';
import { lookUp } from './known-ids';
import { type RowResult, type RowSink, withRows } from './row-sender';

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
    const views = await lookUp(
      this.client,
      posts.map(({ transfer }) => transfer?.pendingId ?? ''),
    );
    const latePosts = new Set(posts.filter((_, i) => views[i]?.hold?.status === 'expired'));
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
    const views = await lookUp(
      this.client,
      heirs.map(({ id }) => id),
    );
    for (const [i, { id, labels = {} }] of heirs.entries()) {
      const surplus = Object.keys(views[i]?.labels ?? {}).filter((key) => !Object.hasOwn(labels, key));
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
    for (const [i, { result, message }] of outcomes.entries())
      if (result !== 'ok')
        throw new CommandRefusedError(result, `the maximum of ${changes[i]?.account} could not be removed: ${message}`);
  }

  /**
   * Counts a row as a repeat if the ledger has the same transfer, but refuses the request as a different one. The
   * source itself and copies of version 0.3 lack the date, and a copy may have been forced or have a shorter timeout.
   */
  private async withEarlierCopies(results: readonly RowResult[]): Promise<RowResult[]> {
    const conflicts = results.flatMap(({ row: { transfer }, result }) =>
      transfer && (result.startsWith('exists') || result === 'linked_transfer_failed') ? transfer : [],
    );
    const views = await lookUp(
      this.client,
      conflicts.map(({ id }) => id),
    );
    const repeats = new Set<unknown>(conflicts.filter((transfer, i) => isCopyOf(views[i], transfer)));
    // The void that stands for an expiry is not needed if the hold has expired here too.
    for (const { row, result } of results)
      if (result === 'pending_transfer_expired' && row.transaction === '' && row.transfer?.kind === 'void')
        repeats.add(row.transfer);
    return results.map((one) =>
      repeats.has(one.row.transfer) ? { ...one, result: 'ok', message: '', replayed: true } : one,
    );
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
