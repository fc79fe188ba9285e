/** Reads what the ledger has on and around the days of a journal, and under its ids. */
import { type Decimal } from 'decimal.js';
import { interruptedError } from '../../../../books/import-files/import-input';
import { transactionIdsOf } from '../../../../books/import-files/ids/derived-ids';
import { ZERO } from '../../../../books/import-files/statement/exact';
import { isDerivedId } from '../../../../books/import-files/statement/money-in';
import {
  type BalanceView,
  type LedgerClient,
  type LedgerInfo,
  type TransferFilter,
  type TransferView,
} from '../../../../client';
import { DAY_MICROS } from '../../../../text/calendar';
import { ifReadable, inGroups, lookUp, reversalsInForce } from '../lookups';
import { type Booked, type BookedTransaction } from './compare';
import {
  type Effect,
  type FileTransactions,
  type Fingerprints,
  NO_EFFECT,
  prefixOf,
  seriesOf,
} from './file-transactions';
import { sourceTimeOf } from './late-entries';

/** The number of transfers that are read on the days of the file, in addition to twice as many as it has. */
const MAX_EXTRA_TRANSFERS = 200_000;
/** The number of transfers that are read before those days, and after them. */
const MAX_OUTSIDE_TRANSFERS = 100_000;
/** The number of transactions in memory. Those that the file has unchanged under their ids do not count. */
const MAX_KEPT = 1_000_000;
const PAGE_SIZE = 1000;
const POSITION_PATTERN = /\d{4}-\d\d-\d\d\/\d+(?:~\d+)?$/;

interface BookedScope {
  readonly file: FileTransactions;
  readonly fingerprints: Fingerprints;
  readonly namespace: string | undefined;
  /** The balances of the file's accounts, or undefined if they are too many or the caller may not read them. */
  readonly balances: ReadonlyMap<string, BalanceView> | undefined;
  /** The history leaves out the transfers that the caller may not read. */
  readonly mayReadAll: boolean;
  /** Whether the file books each entry against a clearing account. */
  readonly isMirrored: boolean;
  readonly signal: AbortSignal;
}

/** The transfers of a transaction that have been read so far. */
interface Gathered extends Effect {
  readonly ledger: string;
  readonly timestamp: number;
  time: number;
  count: number;
  /** Whether one of its transfers has the transaction's id, or the id that a journal gives to the first of several. */
  namedLike: 'single' | 'several' | undefined;
  touchesFile: boolean;
  readonly payer: string;
  readonly payee: string;
  /** The accounts that take part in all its transfers, and whether one of them is on both sides. */
  common: readonly string[];
  isPassedOn: boolean;
  /** Its transfers, as long as each of them has a reversal. */
  reversed: TransferView[] | undefined;
  reversals: readonly string[];
}

/** Returns the transfers under an id. A program sends a simple payment as a transfer, not as a transaction. */
export async function transfersWithId(
  client: LedgerClient<'return'>,
  id: string,
): Promise<readonly TransferView[] | undefined> {
  const transaction = await ifReadable(client.getTransaction(id));
  if (transaction) return transaction.result === 'ok' ? transaction.transfers : [];
  const [transfer] = await lookUp(client, [id]);
  return transfer && (transfer.result === 'ok' ? [transfer] : []);
}

export class BookedTransactions {
  /** The last edition of each id of the file that the ledger has used, or zero. */
  readonly editions: Uint16Array;
  private readonly usedAccounts = new Set<string>();
  /** When the ledger got the transactions of the file. All transfers of one request have the same timestamp. */
  private readonly requests = new Set<number>();
  private readonly unchanged: Uint16Array;
  private readonly gathered = new Map<string, Gathered>();
  /** The ids of transactions that seemed unchanged until a further transfer followed. */
  private readonly incomplete = new Set<string>();
  /** Without a history: how much of the debits and credits of each account the transactions in the file explain. */
  private readonly explained = new Map<string, Decimal>();
  private ledgers: readonly LedgerInfo[] = [];
  private state: 'complete' | 'too long' | 'unavailable' = 'complete';
  private hasAllDays = true;

  constructor(
    private readonly client: LedgerClient<'return'>,
    private readonly scope: BookedScope,
  ) {
    this.unchanged = new Uint16Array(scope.file.count);
    this.editions = new Uint16Array(scope.file.count);
  }

  /** The accounts that earlier imports of these books have used. */
  get accounts(): readonly string[] {
    const ofBooks = [...this.gathered].filter(([id, one]) => this.originOf(id, one) === 'books');
    return [...this.usedAccounts, ...ofBooks.flatMap(([, { payer, payee }]) => [payer, payee])];
  }

  get booked(): Booked {
    const transactions = [...this.gathered].map(([id, one]) => this.transactionOf(id, one));
    return { unchanged: this.unchanged, transactions, gap: this.gap, hasAllDays: this.hasAllDays };
  }

  async readHistory(): Promise<void> {
    const { file, fingerprints } = this.scope;
    const { calendar } = fingerprints;
    this.ledgers = (await ifReadable(this.client.accounting.ledgers())) ?? [];
    if (file.firstDay > file.lastDay) return;
    // An import without --time-zone has booked the first day at its midnight in UTC.
    const fromTime = Math.max(1, Math.min(file.firstDay * DAY_MICROS, calendar.timeAt(file.firstDay * DAY_MICROS)));
    const lastDay = Math.max(file.lastDay, file.lastTime > 0 ? fingerprints.dayOf(file.lastTime) : 0);
    const toTime = calendar.timeAt((lastDay + 1) * DAY_MICROS);
    const add = (view: TransferView): void => this.add(view);
    const isComplete = await ifReadable(
      this.read({ fromTime, toTime }, MAX_EXTRA_TRANSFERS + 2 * file.transferCount, add),
    );
    if (!isComplete) this.state = isComplete === undefined ? 'unavailable' : 'too long';
    else {
      const hasEarlier =
        (await ifReadable(this.read({ toTime: fromTime, newestFirst: true }, MAX_OUTSIDE_TRANSFERS, add))) ?? false;
      this.hasAllDays = (await this.read({ fromTime: toTime }, MAX_OUTSIDE_TRANSFERS, add)) && hasEarlier;
      if (!this.hasAllDays) await this.findDistantParts(toTime);
    }
    await this.lookUp([...this.incomplete]);
  }

  /** Reads transactions by their ids, wherever they are in the history. */
  async lookUp(ids: readonly string[]): Promise<void> {
    await inGroups(ids, async (id) => {
      if (this.scope.signal.aborted) throw interruptedError();
      const views = await transfersWithId(this.client, id);
      if (!views) return;
      const place = this.noteId(id);
      if (place && this.unchanged[place.index] === place.edition) this.unchanged[place.index] = 0;
      this.gathered.delete(id);
      for (const view of views) this.gather(id, view);
      this.dropIfUnchanged(id, place);
      if (this.state === 'unavailable') await this.explain(views);
    });
    await this.findReversals();
  }

  /** Returns whether it has read all transfers. */
  private async read(filter: TransferFilter, limit: number, visit: (view: TransferView) => void): Promise<boolean> {
    const { file, signal } = this.scope;
    const [ledger] = file.ledgers.size === 1 ? file.ledgers : [];
    const query = { ...filter, ...(ledger !== undefined && { ledger }), by: 'effective', pageSize: PAGE_SIZE } as const;
    let count = 0;
    for await (const view of this.client.iterateTransfers(query)) {
      if (signal.aborted) throw interruptedError();
      if (++count > limit || this.gathered.size >= MAX_KEPT) return false;
      visit(view);
    }
    return true;
  }

  /** The other days of a transaction can be anywhere in the history, and a late one is at the end of a closed period. */
  private async findDistantParts(after: number): Promise<void> {
    const { client, incomplete } = this;
    for (const [id, one] of this.gathered) {
      const mayContinue = one.namedLike !== 'single' && this.originOf(id, one) !== 'other';
      if (mayContinue && one.time < after) incomplete.add(id);
    }
    for (const { code } of this.ledgers.filter((each) => each.closedBefore && this.scope.file.ledgers.has(each.code)))
      for (const { before } of (await ifReadable(client.accounting.closedPeriods(code))) ?? [])
        if (before >= after)
          await this.read({ fromTime: before, toTime: before + 1 }, MAX_OUTSIDE_TRANSFERS, (view) => {
            if (sourceTimeOf(view) < after) incomplete.add(view.transaction || view.id);
          });
  }

  private add(view: TransferView): void {
    const id = view.transaction || view.id;
    if (id === '') return;
    const place = this.noteId(id);
    if (place) this.requests.add(view.timestamp);
    if (place && this.unchanged[place.index] === place.edition) return void this.incomplete.add(id);
    this.gather(id, view);
    this.dropIfUnchanged(id, place);
  }

  private noteId(id: string): ReturnType<FileTransactions['find']> {
    const place = this.scope.file.find(id);
    if (place) this.editions[place.index] = Math.max(this.editions[place.index]!, place.edition);
    return place;
  }

  private dropIfUnchanged(id: string, place: ReturnType<FileTransactions['find']>): void {
    const one = this.gathered.get(id);
    if (!one || !place || this.unchanged[place.index] || one.reversed) return;
    if (one.daily === 0 || one.daily !== this.scope.file.at(place.index).daily) return;
    this.unchanged[place.index] = place.edition;
    this.gathered.delete(id);
  }

  private gather(id: string, view: TransferView): void {
    const { fingerprints, balances, namespace } = this.scope;
    const { debitAccount: payer, creditAccount: payee } = view;
    const one = this.gathered.getOrInsertComputed(id, () => nothingGathered(view));
    const time = sourceTimeOf(view);
    fingerprints.add(one, view, view.amountMoved, time);
    one.time = Math.min(one.time, time || view.timestamp);
    one.count++;
    if (view.transaction === view.id) one.namedLike = 'single';
    else if (view.transaction !== '' && one.namedLike === undefined && isFirstOfJournal(view))
      one.namedLike = 'several';
    one.touchesFile ||= !balances || balances.has(payer) || balances.has(payee);
    one.isPassedOn ||= payer === one.payee || payee === one.payer;
    one.common = one.common.filter((account) => account === payer || account === payee);
    if (view.reversedBy.length === 0) one.reversed = undefined;
    else one.reversed?.push(view);
    const isOfBooks = namespace === undefined ? one.touchesFile && one.namedLike : id.startsWith(`${namespace}:`);
    if (isOfBooks && this.usedAccounts.size < MAX_KEPT) this.usedAccounts.add(payer).add(payee);
  }

  private async findReversals(): Promise<void> {
    const candidates = [...this.gathered].filter(
      ([id, one]) => one.reversed && !one.reversals.length && (one.touchesFile || this.originOf(id, one) !== 'other'),
    );
    await inGroups(candidates, async ([, one]) => {
      if (this.scope.signal.aborted) throw interruptedError();
      const ids = new Set<string>();
      for (const transfer of one.reversed!) {
        const reversals = await reversalsInForce(this.client, transfer);
        if (reversals.length === 0) return void (one.reversed = undefined);
        for (const { id, transaction } of reversals) ids.add(transaction || id);
      }
      one.reversals = [...ids];
    });
  }

  private async explain(views: readonly TransferView[]): Promise<void> {
    const reversals = await lookUp(
      this.client,
      views.flatMap(({ reversedBy }) => reversedBy),
    );
    for (const view of [...views, ...reversals.filter((each) => each !== undefined)])
      for (const key of [`debitsPosted ${view.debitAccount}`, `creditsPosted ${view.creditAccount}`])
        this.explained.set(key, (this.explained.get(key) ?? ZERO).plus(view.amountMoved || 0));
  }

  /** Even without a history, the balances can show that no other transfer has been made among the file's accounts. */
  private get gap(): string | undefined {
    const { balances, mayReadAll } = this.scope;
    if (!mayReadAll) return 'you may not read all its accounts';
    if (this.state === 'complete') return undefined;
    if (this.state === 'too long') return 'the ledger has too many transfers on its days';
    const hasOthers = (['debitsPosted', 'creditsPosted'] as const).every(
      (side) =>
        !balances ||
        [...balances].some(([name, view]) => (this.explained.get(`${side} ${name}`) ?? ZERO).lt(view[side] || 0)),
    );
    return hasOthers ? 'its accounts have other transfers, and no history is available' : undefined;
  }

  private originOf(id: string, one: Gathered): BookedTransaction['origin'] {
    const { file, namespace } = this.scope;
    if (file.find(id)) return 'books';
    if (!file.ledgers.has(one.ledger) && !file.ledgers.has(undefined)) return 'other';
    if (namespace !== undefined && id.startsWith(`${namespace}:`)) return 'books';
    // A row of a statement gives its id to a transaction too, but only if it has a second transfer for its fee.
    const isImported = one.namedLike === 'single' ? one.count === 1 : one.namedLike !== undefined;
    if (!isImported || !(one.touchesFile || this.requests.has(one.timestamp) || this.isOfSeries(id))) return 'other';
    return file.prefixes.has(prefixOf(id)) && (namespace === undefined || isDerivedId(id)) ? 'books' : 'journal';
  }

  /** Without a namespace, only the id can link a transaction to books that have lost all its accounts. */
  private isOfSeries(id: string): boolean {
    const { file, namespace } = this.scope;
    return namespace === undefined && this.requests.size > 0 && !isDerivedId(id) && file.series.has(seriesOf(id));
  }

  private transactionOf(id: string, one: Gathered): BookedTransaction {
    const { file, fingerprints, isMirrored } = this.scope;
    const { sums, daily, total, time, reversals } = one;
    const day = fingerprints.dayOf(time);
    const closedBefore = this.ledgers.find(({ code }) => code === one.ledger)?.closedBefore;
    return {
      id,
      index: file.find(id)?.index,
      sums,
      daily,
      total,
      time,
      day,
      otherDay: time % DAY_MICROS === 0 ? time / DAY_MICROS : day,
      origin: this.originOf(id, one),
      timestamp: one.timestamp,
      wasSentWithFile: this.requests.has(one.timestamp),
      isNumbered: POSITION_PATTERN.test(id) || isDerivedId(id.replace(/~\d+$/, '')),
      mayBeMirrored: isMirrored || (one.isPassedOn && one.common.length > 0 && one.namedLike === undefined),
      reversals,
      openDay: closedBefore === undefined ? 0 : fingerprints.dayOf(closedBefore - 1) + 1,
    };
  }
}

function nothingGathered({ ledger, timestamp, debitAccount: payer, creditAccount: payee }: TransferView): Gathered {
  return {
    ...NO_EFFECT,
    ledger,
    timestamp,
    time: Infinity,
    count: 0,
    namedLike: undefined,
    touchesFile: false,
    payer,
    payee,
    common: [payer, payee],
    isPassedOn: false,
    reversed: [],
    reversals: [],
  };
}

/** A name that is too long for an id is hashed, and the ids of its transfers cannot be derived from that hash. */
function isFirstOfJournal({ id, transaction }: TransferView): boolean {
  return isDerivedId(id) && (isDerivedId(transaction) || id === transactionIdsOf(transaction, undefined).transferAt(0));
}
