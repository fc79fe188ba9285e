/** Finds transactions of a journal that the ledger has under other ids, with the same day, accounts and amounts. */
import { type FilePasses, interruptedError } from '../../../../books/import-files/file-passes';
import { SeenTexts } from '../../../../books/import-files/ids/seen-texts';
import { type LedgerClient, LedgerError, type TransferView } from '../../../../client';
import { type Calendar, DAY_MICROS, midnightOf } from '../../../../text/calendar';
import { chunksOf, type RowUnit } from '../input-chunks';
import { canonicalId } from '../known-ids';
import { ifReadable } from '../statement/account-history';
import { hasTransfers } from '../statement/account-sides';
import { reversalsInForce } from '../statement/undone-rows';
import { Fingerprints, mirrored } from './fingerprints';
import { inGroups } from './transaction-effects';

/** The number of transfers that are read from the history, in addition to twice as many as the file has. */
export const MAX_EXTRA_TRANSFERS = 200_000;
/** The transfers of a transaction are close together in the history. It counts as complete after this many others. */
const MAX_OPEN_TRANSACTIONS = 20_000;
/** Days that are at most this far apart are read with one query. */
const MAX_GAP_MICROS = 7 * DAY_MICROS;
export const PAGE_SIZE = 1000;
export const MAX_EXAMPLES = 10;
const MAX_KEPT_IDS = 10_000;

export interface OverlapScope {
  readonly passes: FilePasses;
  readonly signal: AbortSignal;
  /** The accounts of the file, or undefined if there are too many to list. */
  readonly accounts: readonly string[] | undefined;
  /** Whether a transaction is new to the ledger, if a dry run has shown that. */
  readonly isNew?: ((line: number) => boolean) | undefined;
  /** Whether the file books each entry against a clearing account. */
  readonly usesClearingAccount?: boolean;
  /** When a transaction on several days would begin with the other choice of `--clearing-account`. */
  readonly otherTimeAt?: (line: number) => number | undefined;
}

export interface Overlap {
  readonly count: number;
  readonly examples: readonly string[];
  /** Whether the ledger seems to have the transaction that begins in this line. */
  readonly has: (line: number) => boolean;
  /** Why the search was not complete. */
  readonly gap: string | undefined;
}

/** What a transaction of the ledger does on one day. */
interface BookedTransaction {
  readonly id: string;
  readonly days: readonly number[];
  fingerprint: bigint;
  /** The accounts that take part in all its transfers. */
  common: readonly string[];
  readonly first: Pick<TransferView, 'debitAccount' | 'creditAccount'>;
  /** An account of the first transfer that is on the other side in a later one. */
  passing: string | undefined;
  /** Whether it may be the first day of a transaction that the file has on several days. */
  mayContinue: boolean;
  /** Its transfers, as long as each of them has a reversal. */
  reversed: TransferView[] | undefined;
  /** The ids of the transfers that it reverses. */
  readonly reverses: string[];
}

export async function findOverlap(client: LedgerClient, scope: OverlapScope): Promise<Overlap> {
  if (!(await anyHasTransfers(client, scope.accounts)))
    return { count: 0, examples: [], has: () => false, gap: undefined };
  return new OverlapSearch(client, scope).run();
}

/** Returns the warnings that precede an import. */
export function overlapWarnings({ count, examples, gap }: Overlap, advice: string): string[] {
  const subject = count === 1 ? '1 transaction has' : `${count} transactions have`;
  const list = [...examples, ...(count > examples.length ? [`and ${count - examples.length} more`] : [])];
  const found =
    `warning: ${subject} the same day, accounts and amounts as one that the ledger has under another id, and may be ` +
    `booked twice. That happens with a renumbered journal, or after an earlier import with other options. ${advice}`;
  return [
    ...(count === 0 ? [] : [`${found}${list.map((example) => `\n  ${example}`).join('')}`]),
    ...(gap === undefined ? [] : [`could not check whether the ledger has these transactions under other ids: ${gap}`]),
  ];
}

export async function anyHasTransfers(client: LedgerClient, accounts: readonly string[] | undefined): Promise<boolean> {
  if (!accounts) return true;
  for (let i = 0; i < accounts.length; i += PAGE_SIZE) {
    const page = await ifReadable(client.balances(accounts.slice(i, i + PAGE_SIZE)));
    if (!page || page.balances.some(hasTransfers)) return true;
  }
  return false;
}

class OverlapSearch {
  private readonly calendar: Calendar;
  private readonly fingerprints = new Fingerprints();
  private readonly now = Date.now() * 1000;
  /** The ids of all transactions of the file, and those of them that the history has. */
  private readonly fileIds = new SeenTexts();
  private readonly bookedIds = new SeenTexts();
  /** The day and fingerprint of each transaction of the file, and how often the history has them under other ids. */
  private readonly keys = new SeenTexts();
  private readonly matches = new SeenTexts('transactions');
  private readonly matchedIds = new Map<string, string>();
  /** The first days and the accounts of the file's transactions that have entries on several days. */
  private readonly spreadAccounts = new SeenTexts();
  /** The matches that may have been undone, and the transfers whose reversals are transactions of the file. */
  private readonly reversedMatches: { key: string; id: string; transfers: readonly TransferView[] }[] = [];
  private readonly reversedInFile = new SeenTexts();
  /** Local times of midnight. */
  private readonly days = new Set<number>();
  private readonly ledgers = new Set<string | undefined>();
  private limit = MAX_EXTRA_TRANSFERS;

  constructor(
    private readonly client: LedgerClient,
    private readonly scope: OverlapScope,
  ) {
    this.calendar = scope.passes.calendar;
  }

  async run(): Promise<Overlap> {
    await this.readFile((unit, line) => this.noteTransaction(unit, line));
    const gap = await this.readHistory();
    const lines = new SeenTexts();
    const examples: string[] = [];
    const used = new SeenTexts('transactions');
    let count = 0;
    const match = (unit: RowUnit, line: number): void => {
      if (this.scope.isNew?.(line) === false || this.bookedIds.get(canonicalId(unit.transaction))) return;
      const { days, fingerprint } = this.summaryOf(unit, line);
      const keys = days.map((day) => `${day} ${fingerprint}`);
      const key = keys.find((each) => (used.get(each) ?? 0) < (this.matches.get(each) ?? 0));
      if (key === undefined) return;
      used.count(key);
      lines.add(String(line), line);
      if (count++ >= MAX_EXAMPLES) return;
      const other = this.matchedIds.get(key) ?? 'another one';
      const date = this.calendar.dateAt(this.calendar.timeAt(days[0]!));
      examples.push(`line ${line}: transaction ${unit.transaction} of ${date} resembles ${other}`);
    };
    if (this.matchedIds.size > 0) await this.readFile(match);
    return { count, examples, has: (line) => lines.get(String(line)) !== undefined, gap };
  }

  private async readFile(visit: (unit: RowUnit, line: number) => void): Promise<void> {
    const { passes, signal } = this.scope;
    for await (const { units } of chunksOf(passes.file.open().stream, passes.reader)) {
      if (signal.aborted) throw interruptedError();
      for (const unit of units) if (unit.transaction !== '') visit(unit, unit.rows[0]!.line);
    }
  }

  private noteTransaction(unit: RowUnit, line: number): void {
    this.fileIds.add(canonicalId(unit.transaction), line);
    this.limit += 2 * unit.rows.length;
    if (this.scope.isNew?.(line) === false) return;
    const { days, fingerprint, isSpread } = this.summaryOf(unit, line);
    for (const day of days) {
      this.keys.add(`${day} ${fingerprint}`, line);
      this.days.add(day);
      if (!isSpread) continue;
      for (const { transfer } of unit.rows)
        for (const account of [transfer?.debitAccount, transfer?.creditAccount])
          this.spreadAccounts.add(`${day} ${account}`, line);
    }
    for (const { transfer } of unit.rows) if (this.ledgers.size < 2) this.ledgers.add(transfer?.ledger);
  }

  /** A transaction is known by its first day and its whole effect, in which a clearing account cancels out. */
  private summaryOf(
    { rows }: RowUnit,
    line: number,
  ): { readonly days: readonly number[]; readonly fingerprint: bigint; readonly isSpread: boolean } {
    let [first, last] = [Infinity, -Infinity];
    let fingerprint = 0n;
    for (const { transfer } of rows) {
      const day = this.dayOf(transfer?.effectiveTime || this.now);
      [first, last] = [Math.min(first, day), Math.max(last, day)];
      const { debitAccount = '', creditAccount = '', amount = '' } = transfer ?? {};
      fingerprint = this.fingerprints.add(fingerprint, debitAccount, creditAccount, amount);
    }
    const otherTime = this.scope.otherTimeAt?.(line);
    if (otherTime === undefined) return { days: [first], fingerprint, isSpread: first !== last };
    return { days: [first, this.dayOf(otherTime)], fingerprint, isSpread: true };
  }

  private dayOf(time: number): number {
    return midnightOf(this.calendar.localTime(time));
  }

  /** Returns the reason if it could not read all days. */
  private async readHistory(): Promise<string | undefined> {
    const [ledger] = this.ledgers.size === 1 ? this.ledgers : [];
    const open = new Map<string, BookedTransaction>();
    let count = 0;
    let gap: string | undefined;
    try {
      for await (const view of this.transfersOnDays(ledger)) {
        if (this.scope.signal.aborted) throw interruptedError();
        if (++count > this.limit) {
          const day = this.calendar.dateAt(view.effectiveTime || view.timestamp);
          gap = `it has more than ${this.limit} transfers on their days, so the search ended on ${day}`;
          break;
        }
        this.noteTransfer(open, view);
        if (open.size >= 2 * MAX_OPEN_TRANSACTIONS) await this.complete(open, MAX_OPEN_TRANSACTIONS);
      }
      await this.complete(open, 0);
      await this.countReversedMatches();
      return gap;
    } catch (error) {
      if (!(error instanceof LedgerError)) throw error;
      return `the history is not available. ${error.message}`;
    }
  }

  private async *transfersOnDays(ledger: string | undefined): AsyncGenerator<TransferView> {
    const filter = { ...(ledger !== undefined && { ledger }), by: 'effective', pageSize: PAGE_SIZE } as const;
    for (const range of this.ranges()) yield* this.client.iterateTransfers({ ...range, ...filter });
  }

  /** Each range also has the midnight in UTC of its days, at which an import without `--time-zone` books them. */
  private ranges(): { readonly fromTime: number; readonly toTime: number }[] {
    const ranges: { fromTime: number; toTime: number }[] = [];
    for (const day of [...this.days].sort((a, b) => a - b)) {
      const fromTime = Math.max(0, Math.min(day, this.calendar.timeAt(day)));
      const toTime = this.calendar.timeAt(day + DAY_MICROS);
      const last = ranges.at(-1);
      if (last && fromTime - last.toTime <= MAX_GAP_MICROS) last.toTime = toTime;
      else ranges.push({ fromTime, toTime });
    }
    return ranges;
  }

  private noteTransfer(open: Map<string, BookedTransaction>, view: TransferView): void {
    const id = view.transaction || view.id;
    if (this.fileIds.get(id) !== undefined) return void this.bookedIds.add(id, 1);
    const day = this.dayOf(view.effectiveTime || view.timestamp);
    const name = `${day} ${view.transaction ? 'transaction' : 'transfer'} ${id}`;
    let booked = open.get(name);
    if (!booked) open.set(name, (booked = this.beginWith(view)));
    this.addTransfer(booked, view);
    booked.mayContinue ||=
      view.transaction !== '' &&
      booked.days.some((each) =>
        [view.debitAccount, view.creditAccount].some((account) => this.spreadAccounts.get(`${each} ${account}`)),
      );
  }

  private beginWith(view: TransferView): BookedTransaction {
    const { debitAccount, creditAccount } = view;
    const time = view.effectiveTime || view.timestamp;
    const day = this.dayOf(time);
    return {
      id: view.transaction || view.id,
      days: time === midnightOf(time) && time !== day ? [day, time] : [day],
      fingerprint: 0n,
      common: [debitAccount, creditAccount],
      first: { debitAccount, creditAccount },
      passing: undefined,
      mayContinue: false,
      reversed: [],
      reverses: [],
    };
  }

  private addTransfer(booked: BookedTransaction, view: TransferView): void {
    const { debitAccount, creditAccount } = view;
    booked.fingerprint = this.fingerprints.add(booked.fingerprint, debitAccount, creditAccount, view.amountMoved);
    booked.common = booked.common.filter((account) => account === debitAccount || account === creditAccount);
    if (debitAccount === booked.first.creditAccount) booked.passing = debitAccount;
    if (creditAccount === booked.first.debitAccount) booked.passing = creditAccount;
    if (view.reversedBy.length === 0) booked.reversed = undefined;
    else booked.reversed?.push(view);
    if (view.reverses !== '') booked.reverses.push(view.reverses);
  }

  /** Compares the oldest open transactions with the file, until `rest` remain. */
  private async complete(open: Map<string, BookedTransaction>, rest: number): Promise<void> {
    const beginnings: BookedTransaction[] = [];
    for (const [name, booked] of open) {
      if (open.size <= rest) break;
      open.delete(name);
      if (!this.compare(booked) && booked.mayContinue) beginnings.push(booked);
    }
    await inGroups(beginnings, (booked) => this.compareAllDays(booked));
  }

  /** The later days of a transaction can be anywhere in the history, so it is read by its id. */
  private async compareAllDays({ id, days }: BookedTransaction): Promise<void> {
    if (this.scope.signal.aborted) throw interruptedError();
    const { transfers } = await this.client.getTransaction(id);
    const [first] = transfers.toSorted((a, b) => (a.effectiveTime || a.timestamp) - (b.effectiveTime || b.timestamp));
    const whole = first && this.beginWith(first);
    if (!whole || whole.days[0] !== days[0]) return;
    for (const view of transfers) this.addTransfer(whole, view);
    this.compare(whole);
  }

  /** Returns whether the file has such a transaction. */
  private compare({ id, days, fingerprint, common, passing, reversed, reverses }: BookedTransaction): boolean {
    // An import through a clearing account reads signed amounts the other way round. Without such an account, the
    // mirror image of a transaction is its refund.
    const mayBeMirrored =
      this.scope.usesClearingAccount === true || (passing !== undefined && common.includes(passing));
    const fingerprints = mayBeMirrored ? [fingerprint, mirrored(fingerprint)] : [fingerprint];
    const key = days.flatMap((day) => fingerprints.map((each) => `${day} ${each}`)).find((k) => this.keys.get(k));
    if (key === undefined || fingerprint === 0n) return false;
    for (const original of reverses) this.reversedInFile.add(original, 1);
    if (reversed) this.reversedMatches.push({ key, id, transfers: reversed });
    else this.countMatch(key, id);
    return true;
  }

  /** A transaction that was reversed in full is gone, unless the file has the reversal too. */
  private async countReversedMatches(): Promise<void> {
    await inGroups(this.reversedMatches, async ({ key, id, transfers }) => {
      if (this.scope.signal.aborted) throw interruptedError();
      for (const transfer of transfers) {
        const isInFile = this.reversedInFile.get(transfer.id) !== undefined;
        if (isInFile || (await reversalsInForce(this.client, transfer)).length === 0) return this.countMatch(key, id);
      }
    });
  }

  private countMatch(key: string, id: string): void {
    this.matches.count(key);
    if (this.matchedIds.size < MAX_KEPT_IDS && !this.matchedIds.has(key)) this.matchedIds.set(key, id);
  }
}
