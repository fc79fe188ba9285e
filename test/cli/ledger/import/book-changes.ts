/** Draws transactions, and the changes that a bookkeeper makes to them between two exports. */
import { isDeepStrictEqual } from 'node:util';
import { type SeededRandom } from '../../../support/seeded-random';
import { type BookAccount, type BookEntry, type BookTransaction } from './journal-exports';

/** Few amounts make equal transactions and entries that cancel out likely. */
const AMOUNTS = [500, -500, 1234, 150_000];

export type Books = readonly BookTransaction[];
/** Returns what replaces the transaction, or undefined if the change does not apply to it. */
export type Change = (target: BookTransaction, drawer: BookDrawer, books: Books) => Books | undefined;

export const byDay = (books: Books): Books => books.toSorted((a, b) => a.day.localeCompare(b.day));

export class BookDrawer {
  private lastId = 0;

  /** @param pairAccounts appear only in pairs of entries, whose removal leaves the other accounts as they are */
  constructor(
    readonly random: SeededRandom,
    readonly days: readonly string[],
    readonly accounts: readonly BookAccount[],
    readonly pairAccounts: readonly BookAccount[],
  ) {}

  /** All books have a voided transaction, two identical ones, and one with equal entries and a pair of the other accounts. */
  books(hasPlans: boolean): Books {
    const { random } = this;
    const [repeated, paired] = [this.sale(), this.withEqualEntries(this.sale())];
    const books = [
      { ...this.sale(), isVoided: true },
      repeated,
      this.twinOf(repeated),
      { ...paired, entries: this.withPair(paired.entries, this.pairAccounts) },
    ];
    for (let count = 1 + random.below(6); count > 0; count--) {
      const drawn = random.chance(0.2) ? this.twinOf(random.pick(books)) : this.sale();
      books.push({ ...drawn, type: hasPlans && random.chance(0.4) ? 'Plan' : 'Sale', isVoided: random.chance(0.1) });
    }
    return byDay(this.shuffled(books)).map((transaction, i) => ({ ...transaction, id: i + 1 }));
  }

  sale(day = this.random.pick(this.days)): BookTransaction {
    const { random } = this;
    const amounts = Array.from({ length: 1 + random.below(3) }, () => random.pick(AMOUNTS));
    let entries = [...amounts, -amounts.reduce((sum, cents) => sum + cents)]
      .filter((cents) => cents !== 0)
      .map((cents) => ({ account: random.pick(this.accounts), cents }));
    if (random.chance(0.4)) entries = this.withPair(entries, this.pairAccounts);
    return { id: ++this.lastId, day, type: 'Sale', isVoided: false, entries };
  }

  /** Makes one of the entries twice, as two equal items of an invoice are. One further entry balances the repeated one. */
  withEqualEntries(transaction: BookTransaction): BookTransaction {
    // Each balancing entry is different from all others, so the result never looks like two copies of a transaction.
    const [account, other] = this.shuffled(this.accounts);
    const item = { account: account!, cents: 777 };
    const added = [item, item, { account: other!, cents: -2 * item.cents }];
    return { ...transaction, entries: added.reduce((all, one) => this.inserted(all, one), transaction.entries) };
  }

  twinOf(transaction: BookTransaction): BookTransaction {
    return { ...transaction, id: ++this.lastId };
  }

  /** Inserts a debit and a credit of one amount anywhere. */
  withPair(entries: readonly BookEntry[], accounts: readonly BookAccount[]): BookEntry[] {
    const [one, other] = this.shuffled(accounts);
    const cents = this.random.pick(AMOUNTS);
    return this.inserted(this.inserted(entries, { account: one!, cents }), { account: other!, cents: -cents });
  }

  inserted<Item>(items: readonly Item[], item: Item): Item[] {
    return items.toSpliced(this.random.below(items.length + 1), 0, item);
  }

  shuffled<Item>(items: readonly Item[]): Item[] {
    return items.reduce<Item[]>((result, item) => this.inserted(result, item), []);
  }
}

/** Turns a change of entries into that of a transaction. Amounts of zero are left out. */
const ofEntries =
  (change: (entries: BookEntry[], drawer: BookDrawer) => readonly BookEntry[] | undefined): Change =>
  (target, drawer) => {
    const entries = change([...target.entries], drawer)?.filter(({ cents }) => cents !== 0);
    return target.isVoided || !entries?.length ? undefined : [{ ...target, entries }];
  };

const times = (factor: number): Change =>
  ofEntries((entries) => entries.map((entry) => ({ ...entry, cents: entry.cents * factor })));

/** Adds an amount to one of the entries, so that the transaction balances again. */
function rebalanced(entries: readonly BookEntry[], cents: number, { random }: BookDrawer): BookEntry[] {
  const chosen = random.pick(entries);
  return entries.map((entry) => (entry === chosen ? { ...entry, cents: entry.cents + cents } : entry));
}

const withoutPair = (accountsOf: (drawer: BookDrawer) => readonly BookAccount[]): Change =>
  ofEntries((entries, drawer) => {
    const candidates = drawer.shuffled(entries.filter(({ account }) => accountsOf(drawer).includes(account)));
    const other = candidates.find(({ cents }) => cents === -candidates[0]!.cents);
    return other && entries.filter((entry) => entry !== other && entry !== candidates[0]);
  });

const deleted: Change = (target) => (target.isVoided ? undefined : []);

export const enteredAgain: Change = (target, drawer) =>
  target.day < drawer.days.at(-1)! ? [{ ...drawer.twinOf(target), day: drawer.days.at(-1)! }] : undefined;

const ofTwin =
  (change: Change): Change =>
  (target, drawer, books) => {
    const equals = books.filter((other) => isDeepStrictEqual({ ...other, id: target.id }, target));
    return equals.length > 1 ? change(target, drawer, books) : undefined;
  };

export const CHANGES: Readonly<Record<string, Change>> = {
  'nothing changed': (target) => [target],
  voided: (target) => (target.isVoided ? undefined : [{ ...target, isVoided: true }]),
  restored: (target) => (target.isVoided ? [{ ...target, isVoided: false }] : undefined),
  'amounts doubled': times(2),
  'sides exchanged': times(-1),
  'entries reordered': ofEntries((entries, drawer) => drawer.shuffled(entries)),
  'account replaced': ofEntries((entries, { random, accounts }) => {
    const at = random.below(entries.length);
    return entries.with(at, { ...entries[at]!, account: random.pick(accounts) });
  }),
  'entry added': ofEntries((entries, drawer) => {
    const entry = { account: drawer.random.pick(drawer.accounts), cents: drawer.random.pick(AMOUNTS) };
    return drawer.inserted(rebalanced(entries, -entry.cents, drawer), entry);
  }),
  'entry removed': ofEntries((entries, drawer) => {
    const [removed] = entries.splice(drawer.random.below(entries.length), 1);
    return rebalanced(entries, removed!.cents, drawer);
  }),
  'pair added': ofEntries((entries, drawer) => drawer.withPair(entries, drawer.accounts)),
  'pair removed': withoutPair(({ accounts }) => accounts),
  'pair of other accounts added': ofEntries((entries, drawer) =>
    entries.some(({ account }) => drawer.pairAccounts.includes(account))
      ? undefined
      : drawer.withPair(entries, drawer.pairAccounts),
  ),
  'pair of other accounts removed': withoutPair(({ pairAccounts }) => pairAccounts),
  repeated: (target, drawer) => (target.isVoided ? undefined : drawer.shuffled([target, drawer.twinOf(target)])),
  'another inserted': (target, drawer) => [drawer.sale(target.day), target],
  moved: (target, { random, days }) => [{ ...target, day: random.pick(days.filter((day) => day !== target.day)) }],
  deleted,
  'left out by the filter': (target) => [{ ...target, type: 'Plan' }],
  'one of two identical ones deleted': ofTwin(deleted),
  'one of two identical ones doubled': ofTwin(times(2)),
};
