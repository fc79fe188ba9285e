/** Compares the transactions of a journal, or the rows of a statement, with the ledger. It reads and writes nothing. */
import { DAY_MICROS, midnightOf } from '../../../../text/calendar';
import { dateText } from '../../../../text/time-text';
import { type Effect, type FileTransactions, mirrored, prefixOf } from './file-transactions';

/** With more transactions beyond one of its ends, a file is clearly an export of only some days. */
const MAX_OUTSIDE = 20;
/** The id that the manual gives to the opening balances, in any namespace and edition. */
const OPENING_PATTERN = /(?:^|:)opening(?:~\d+)?$/i;
/** A bank may book a payment a few days before or after the day that the ledger has for it. */
export const MAX_SHIFT_DAYS = 4;
/** A card payment stays pending for up to a month, and usually gets another text when it is booked. */
const MAX_PENDING_DAYS = 35;
/** Where a statement's row looks for its transfer, most likely first. `placesOf` says where a transfer is found. */
const PLACES_OF_ROWS: readonly ((time: number) => string | number)[] = [
  (time) => `at ${time}`,
  // Two different times of day mean two payments, whereas midnight stands for the whole day.
  (time) => (time === midnightOf(time) ? time / DAY_MICROS : `at ${midnightOf(time)}`),
  ...[0, -1, 1, -2, 2, -3, 3, -4, 4].map((days) => (time: number) => `near ${Math.floor(time / DAY_MICROS) + days}`),
];

export interface BookedTransaction extends Readonly<Effect> {
  readonly id: string;
  /** The transaction of the file that has its id. */
  readonly index?: number | undefined;
  /** The time and day of its first transfer. One that was booked late has those of the source. */
  readonly time: number;
  readonly day: number;
  /** The day that an import without `--time-zone` would have meant. */
  readonly otherDay: number;
  /** Whether an import of these books made it, an import of another journal with these accounts, or anything else. */
  readonly origin: 'books' | 'journal' | 'other';
  /** Whether it was imported together with a transaction that the file has. */
  readonly wasSentWithFile?: boolean;
  /** When the ledger got it. */
  readonly timestamp?: number;
  /** Whether it may come from a journal without ids. */
  readonly isNumbered?: boolean;
  /** An import through a clearing account reads signed amounts the other way round. */
  readonly mayBeMirrored?: boolean;
  /** The ids of the reversals that undo all of it. */
  readonly reversals: readonly string[];
  /** The first day of its ledger that is not closed. */
  readonly openDay?: number;
  /** For a statement: the transfer's description and transaction, and whether the statement of its other account made it. */
  readonly text?: string;
  readonly transaction?: string;
  readonly isMove?: boolean;
}

export interface Booked {
  /** Not zero for each transaction of the file that the ledger has unchanged. These are not in `transactions`. */
  readonly unchanged: ArrayLike<number>;
  readonly transactions: readonly BookedTransaction[];
  /** Why the ledger may have further transactions on the days of the file. */
  readonly gap: string | undefined;
  /** Whether `transactions` has all that journals have booked before and after those days. */
  readonly hasAllDays: boolean;
}

/** Only a statement has these findings. docs/internals/imports.md explains them. */
export type RowFinding = 'redated' | 'identical' | 'renamed' | 'retaken' | 'surplus' | 'unproven';

/** docs/bulk-import.md explains each. */
export type Finding =
  | RowFinding
  | 'new'
  | 'same'
  | 'late'
  | 'duplicate'
  | 'similar'
  | 'reversed'
  | 'changed'
  | 'moved'
  | 'missing'
  | 'outside'
  | 'divided'
  | 'partial'
  | 'unseen'
  | 'unchecked';

export interface Difference {
  readonly finding: Finding;
  /** The transaction of the file, and that of the ledger, if the finding is about one. */
  readonly index?: number | undefined;
  readonly booked?: BookedTransaction;
}

export interface Comparison {
  /** Not zero for each transaction of the file that the ledger has. Those without a difference are otherwise new. */
  readonly same: Uint8Array;
  readonly differences: readonly Difference[];
}

interface CompareOptions {
  readonly hasNamespace: boolean;
  /** Whether the transactions that the ledger has may be those of an interrupted run, and not of an earlier export. */
  readonly isResumed?: boolean;
  /** Whether the user has said that the transaction in a line is not the one that it resembles. */
  readonly isAnother: (line: number) => boolean;
  readonly statement?: Statement;
}

/** A bank rewords its rows, gives them other days, and starts and ends an export at any time of day. */
interface Statement {
  readonly rows: readonly {
    readonly id: string;
    readonly time: number;
    readonly text: string;
    readonly isEvent: boolean;
  }[];
  readonly hasBalance: boolean;
}

export function compare(file: FileTransactions, booked: Booked, options: CompareOptions): Comparison {
  return new Matching(file, booked, options).run();
}

class Matching {
  private readonly same: Uint8Array;
  private readonly ofRows = new Map<number, Difference>();
  /** The transactions in force that no transaction of the file stands for. */
  private readonly unclaimed: Set<BookedTransaction>;
  /** The prefixes of other ids under which the ledger has these books. */
  private readonly earlierPrefixes = new Set<string>();

  constructor(
    private readonly file: FileTransactions,
    private readonly booked: Booked,
    private readonly options: CompareOptions,
  ) {
    this.same = Uint8Array.from(booked.unchanged, (edition) => Math.min(edition, 1));
    this.unclaimed = new Set(booked.transactions.filter(({ daily, reversals }) => daily !== 0 && !reversals.length));
  }

  run(): Comparison {
    const { file, unclaimed } = this;
    const reversed = this.booked.transactions.filter(({ reversals }) => reversals.length > 0);
    // A correction is not a payment that the file could have, unless the file also has what it undoes.
    const undoing = new Set(reversed.flatMap((one) => (this.sideOf(one) === 'within' ? one.reversals : [])));
    const corrections = [...unclaimed].filter(({ id }) => undoing.has(id));
    for (const one of corrections) unclaimed.delete(one);
    for (const one of unclaimed) if (this.isOpen(one.index) && this.isSame(one.index, one)) this.claim(one.index, one);
    this.pair([...unclaimed], (index, one) => this.claim(index, one));
    this.pairReversed(reversed, corrections);
    if (file.hasIds) for (const one of unclaimed) if (one.index !== undefined) this.compareById(one.index, one);
    // The opening balances stand for the time before the journal, so not even an export of all days has them.
    for (const one of unclaimed) if (OPENING_PATTERN.test(one.id) && one.day < file.firstDay) unclaimed.delete(one);
    const { statement } = this.options;
    const lacking = statement ? this.lackingRows(statement) : this.lacking();
    if (statement) this.findRedated(statement);
    else if (file.hasIds) this.findSimilar(lacking);
    return { same: this.same, differences: [...this.ofRows.values(), ...lacking] };
  }

  private isOpen(index: number | undefined): index is number {
    return index !== undefined && this.same[index] === 0 && !this.ofRows.has(index);
  }

  /** Without ids, the position in a day means nothing, because an insertion shifts it. */
  private isSame(index: number, one: BookedTransaction): boolean {
    const hasItsId = one.index === index || (!this.file.hasIds && one.origin === 'books' && !!one.isNumbered);
    return hasItsId && one.daily === this.file.at(index).daily;
  }

  private claim(index: number, one: BookedTransaction): void {
    if (this.isSame(index, one)) this.same[index] = 1;
    else {
      this.ofRows.set(index, { finding: 'duplicate', index, booked: one });
      if (this.options.isAnother(this.file.at(index).line)) return;
      if (one.origin === 'journal') this.earlierPrefixes.add(prefixOf(one.id));
    }
    this.unclaimed.delete(one);
  }

  /** Gives open transactions of the file one of the candidates each, with the same first day, accounts and amounts. */
  private pair(candidates: readonly BookedTransaction[], found: (index: number, one: BookedTransaction) => void): void {
    if (candidates.length === 0) return;
    const { file, options } = this;
    const [byKey, amounts] = [new Map<string, BookedTransaction[]>(), new Set<number>()];
    // Each list is used from its end, so that the transactions of these books come first.
    for (const one of candidates.toSorted((a, b) => +(a.origin === 'books') - +(b.origin === 'books')))
      for (const sums of one.mayBeMirrored ? [one.sums, mirrored(one.sums)] : [one.sums]) {
        amounts.add(sums);
        for (const place of this.placesOf(one)) byKey.getOrInsert(`${place} ${sums}`, []).push(one);
      }
    const used = new Set<BookedTransaction>();
    const take = (key: string): BookedTransaction | undefined => {
      const list = byKey.get(key) ?? [];
      while (used.has(list.at(-1)!)) list.pop();
      return list.pop();
    };
    // A transaction that the user has called another payment must not take the place of one that is not.
    const open = [...this.same.keys().filter((index) => this.isOpen(index) && amounts.has(file.at(index).sums))];
    open.sort((a, b) => +options.isAnother(file.at(a).line) - +options.isAnother(file.at(b).line));
    for (const placeOf of options.statement ? PLACES_OF_ROWS : [undefined])
      for (const index of open.filter((each) => this.isOpen(each))) {
        const { day, otherDay, sums } = file.at(index);
        const one = placeOf
          ? take(`${placeOf(options.statement!.rows[index]!.time)} ${sums}`)
          : (take(`${day} ${sums}`) ?? take(`${otherDay} ${sums}`));
        if (!one) continue;
        used.add(one);
        found(index, one);
      }
  }

  private placesOf(one: BookedTransaction): Iterable<string | number> {
    if (!this.options.statement) return new Set([one.day, one.otherDay]);
    return [`at ${one.time}`, one.day, ...(one.isMove || this.isInside(one) ? [`near ${one.day}`] : [])];
  }

  /** Whether the file must have all of the transaction's day. */
  private isInside({ day }: BookedTransaction): boolean {
    return day > this.file.firstDay && day < this.file.lastDay;
  }

  /** A transaction that was reversed in full is gone, unless the file has the reversal too. */
  private pairReversed(reversed: readonly BookedTransaction[], corrections: readonly BookedTransaction[]): void {
    const pairs = new Map<BookedTransaction, number>();
    const note = (index: number, one: BookedTransaction): void => {
      pairs.set(one, index);
      this.ofRows.set(index, { finding: 'reversed', index, booked: one });
    };
    for (const one of reversed) if (this.isOpen(one.index) && this.isSame(one.index, one)) note(one.index, one);
    this.pair(
      reversed.filter((one) => !pairs.has(one)),
      note,
    );
    const refunds = new Set([...pairs.keys()].flatMap(({ reversals }) => reversals));
    const inFile = new Set<string>();
    this.pair(
      corrections.filter(({ id }) => refunds.has(id)),
      (index, one) => {
        inFile.add(one.id);
        this.claim(index, one);
      },
    );
    for (const [one, index] of pairs) {
      const isRefunded = one.reversals.every((id) => inFile.has(id));
      if (isRefunded || !this.isSame(index, one)) this.ofRows.delete(index);
      if (isRefunded) this.claim(index, one);
    }
  }

  private compareById(index: number, one: BookedTransaction): void {
    const { day, sums } = this.file.at(index);
    const isLate = day < (one.openDay ?? 0) && day < one.day && this.isOpen(index);
    const finding = sums !== one.sums ? 'changed' : isLate ? 'late' : 'moved';
    this.ofRows.set(index, { finding, index, booked: one });
    this.unclaimed.delete(one);
  }

  /**
   * A new id cannot tell a recurring transaction from one that the source has deleted and entered again on another day.
   * After a renumbering, or in a new namespace, it cannot tell a renamed account from another payment of that day either.
   */
  private findSimilar(lacking: readonly Difference[]): void {
    const { file, ofRows } = this;
    const isRenumbered = [...ofRows.values()].some(
      ({ finding, index, booked }) =>
        finding === 'duplicate' && booked!.origin !== 'other' && !this.options.isAnother(file.at(index!).line),
    );
    // That a file is a batch explains why it lacks a transaction, but not why it has one like it.
    const named = [...ofRows.values(), ...lacking.filter(({ finding }) => finding !== 'divided')];
    const listed = new Set(named.map(({ booked }) => booked));
    const candidates = [...this.unclaimed].filter((one) => one.origin !== 'other' && !listed.has(one));
    if (candidates.length === 0 && this.booked.hasAllDays) return;
    candidates.sort((a, b) => a.time - b.time);
    const latest = new Map(candidates.map((one) => [one.sums, one]));
    const ofDays = new Map(
      (this.areBooksKnown && !isRenumbered ? [] : candidates).map((one) => [`${one.day} ${one.total}`, one]),
    );
    for (let index = 0; index < file.count; index++) {
      const { sums, daily, day, total } = file.at(index);
      if (!this.isOpen(index) || daily === 0) continue;
      const booked = latest.get(sums) ?? (ofDays.size > 0 ? ofDays.get(`${day} ${total}`) : undefined);
      if (booked || !this.booked.hasAllDays)
        ofRows.set(index, { finding: 'similar', index, ...(booked && { booked }) });
    }
  }

  /** Finds the new rows that the bank may have moved from days that the file lacks. */
  private findRedated({ rows, hasBalance }: Statement): void {
    const { file } = this;
    const candidates = this.unclaimedOfBooks().filter((one) => !this.isInside(one));
    const isNear = ({ day }: BookedTransaction, first: number, last = first): boolean =>
      day >= first - MAX_PENDING_DAYS && day <= last + MAX_PENDING_DAYS;
    const near = Map.groupBy(candidates, (one) => isNear(one, file.firstDay, file.lastDay) && one.sums);
    const byText = Map.groupBy(candidates, ({ sums, text }) => `${sums} ${text}`);
    for (const [index, { text, isEvent }] of rows.entries()) {
      if (isEvent || !this.isOpen(index)) continue;
      const { day, sums } = file.at(index);
      // Another time of the same day means another payment, unless the balance is wrong.
      const isMoved = (one: BookedTransaction): boolean => hasBalance || one.day !== day;
      const booked =
        near.get(sums)?.findLast((one) => isMoved(one) && isNear(one, day)) ??
        byText.get(`${sums} ${text}`)?.findLast(isMoved);
      if (booked || !this.booked.hasAllDays)
        this.ofRows.set(index, { finding: 'redated', index, ...(booked && { booked }) });
    }
  }

  /** Finds the imported rows that the bank has changed, moved or deleted, and says if the file cannot show them all. */
  private lackingRows({ rows }: Statement): Difference[] {
    const { file, ofRows, options } = this;
    const fresh = [...rows.keys()].filter(
      (index) => this.isOpen(index) || (ofRows.has(index) && options.isAnother(file.at(index).line)),
    );
    // The file may have only a part of its first and last day, so there it takes a row that could be the replacement.
    const overlaps = fresh.length < rows.length && !options.isResumed;
    const signsOf = (text: string, time: number, sums: number): unknown[] => {
      if (text === '') return overlaps ? [`day ${midnightOf(time)}`, sums] : [];
      return [overlaps ? `text ${text}` : `${time} ${text}`];
    };
    const signs = new Set(
      fresh.flatMap((index) =>
        [rows[index]!.text, ''].flatMap((text) => signsOf(text, rows[index]!.time, file.at(index).sums)),
      ),
    );
    // The fee of a payment that a row stands for is a transfer of its own.
    const claimed = new Set(ofRows.values().flatMap(({ index, booked }) => [rows[index!]!.id, booked!.id]));
    const ofBooks = this.unclaimedOfBooks().filter(({ transaction = '' }) => !claimed.has(transaction));
    const missing = ofBooks
      .filter((one) => this.sideOf(one) === 'within' && !one.isMove)
      .filter((one) => this.isInside(one) || signsOf(one.text!, one.time, one.sums).some((sign) => signs.has(sign)))
      .map((booked): Difference => ({ finding: 'missing', booked }));
    const hasOtherRows = !this.booked.hasAllDays || ofBooks.length > 0;
    return hasOtherRows && fresh.some((index) => !rows[index]!.isEvent)
      ? [...missing, { finding: 'partial' }]
      : missing;
  }

  private get areBooksKnown(): boolean {
    return this.same.includes(1) || this.booked.transactions.some(({ origin }) => origin === 'books');
  }

  private sideOf({ day }: BookedTransaction): 'before' | 'within' | 'after' {
    return day < this.file.firstDay ? 'before' : day > this.file.lastDay ? 'after' : 'within';
  }

  /** Finds the transactions of these books that the file lacks, and says if the file cannot show them all. */
  private lacking(): Difference[] {
    const { file, booked, options } = this;
    const { repeats, hasNew } = this.counts();
    const ofBooks = this.unclaimedOfBooks();
    // A program that sends its new transactions in batches divides days. Without a namespace, it may also repeat one.
    const mayBeBatch = file.hasIds && (repeats === 0 || !options.hasNamespace);
    // If the user confirms a duplicate as a further payment, the first payment stays booked.
    const answered = new Set([...this.ofRows.values()].map((difference) => difference.booked));
    const differences: Difference[] = [];
    for (const one of ofBooks.filter((each) => this.sideOf(each) === 'within')) {
      if (this.isInside(one) || !mayBeBatch) differences.push({ finding: 'missing', booked: one });
      else if (repeats > 0 || (one.time >= file.firstTime && one.time <= file.lastTime && !answered.has(one)))
        differences.push({ finding: 'divided', booked: one });
    }
    // Without ids, what looks new may have been moved here from any other day.
    const mayHaveMoved = !file.hasIds && hasNew;
    for (const side of ['before', 'after']) {
      const outside = ofBooks.filter((one) => this.sideOf(one) === side);
      // The next export often repeats the last transaction of the one before it, but seldom ends before it.
      const seemsComplete = ({ length }: readonly BookedTransaction[]): boolean =>
        length <= MAX_OUTSIDE && length < repeats + (side === 'after' ? 1 : 0);
      const isOfAllDays = seemsComplete(outside) || (mayHaveMoved && outside.length <= MAX_OUTSIDE);
      const lacked = isOfAllDays ? outside : outside.filter((one) => this.isOfRepeatedMonth(one));
      if (!isOfAllDays && !seemsComplete(lacked)) continue;
      for (const one of lacked) differences.push({ finding: mayBeBatch ? 'divided' : 'outside', booked: one });
    }
    const listed = new Set(differences.map((difference) => difference.booked));
    const candidates = [...ofBooks, ...[...this.unclaimed].filter((one) => one.origin !== 'other' && one.isNumbered)];
    // A new namespace may stand for the same source as an earlier one.
    const ofOtherJournals = this.areBooksKnown ? [] : [...this.unclaimed].filter(({ origin }) => origin === 'journal');
    const hasUnlisted = !booked.hasAllDays || candidates.some((one) => !listed.has(one));
    if (booked.gap !== undefined) differences.push({ finding: file.hasIds ? 'unchecked' : 'unseen' });
    else if (mayHaveMoved && hasUnlisted) differences.push({ finding: 'unseen' });
    // Ids show what was moved into the file's days, but not what was deleted on other days and replaced here.
    else if (hasNew && [...ofBooks, ...ofOtherJournals].some((one) => !listed.has(one)))
      differences.push({ finding: 'partial' });
    return differences;
  }

  /** Whether the file is a new export of one month, and the earlier export had this transaction. */
  private isOfRepeatedMonth({ day, wasSentWithFile = false }: BookedTransaction): boolean {
    const monthOf = (one: number): string => dateText(one * DAY_MICROS).slice(0, 7);
    return wasSentWithFile && [this.file.firstDay, this.file.lastDay].every((end) => monthOf(end) === monthOf(day));
  }

  private counts(): { readonly repeats: number; readonly hasNew: boolean } {
    let [repeats, hasNew] = [0, false];
    for (let index = 0; index < this.file.count; index++) {
      const { line, daily } = this.file.at(index);
      if (this.same[index]) repeats += this.options.isResumed ? 0 : 1;
      else if (this.ofRows.has(index) && !this.options.isAnother(line)) repeats++;
      else hasNew ||= daily !== 0;
    }
    return { repeats, hasNew };
  }

  private unclaimedOfBooks(): BookedTransaction[] {
    const { file, earlierPrefixes } = this;
    const ofBooks = [...this.unclaimed].filter(
      ({ id, origin }) => origin === 'books' || (origin === 'journal' && earlierPrefixes.has(prefixOf(id))),
    );
    // The opening balances of books without ids are imported by themselves, under an id.
    const [named, second] = file.hasIds ? [] : ofBooks.filter(({ isNumbered }) => !isNumbered);
    return named && !second && named.day <= file.firstDay ? ofBooks.filter((one) => one !== named) : ofBooks;
  }
}
