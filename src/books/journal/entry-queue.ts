import { type Labels } from '../../ledger/labels/labels';
import { type JournalEntry } from './journal-format';

/** Limits the waiting transfers, measured as JSON. This is enough for about 300,000 ordinary transfers. */
const MAX_WAITING_CHARACTERS = 64 * 2 ** 20;

export interface Leg {
  readonly date: string;
  readonly id: string;
  readonly transaction: string | undefined;
  readonly debitAccount: string;
  readonly creditAccount: string;
  readonly amount: bigint;
  readonly description: string;
  readonly labels: Labels;
}

interface WaitingEntry {
  readonly legs: [Leg, ...Leg[]];
  characters: number;
  next?: WaitingEntry;
}

/**
 * Collects the transfers of one transaction and day into one entry. Other transfers can lie between them if they have
 * different times or partitions, so a transaction waits until its day is over. If too much is waiting, the oldest entry
 * leaves early, and the rest of its transaction forms another entry.
 */
export class EntryQueue {
  private readonly transactions = new Map<string, WaitingEntry>();
  private oldest: WaitingEntry | undefined;
  private newest: WaitingEntry | undefined;
  private characters = 0;

  constructor(private readonly maxCharacters = MAX_WAITING_CHARACTERS) {}

  /** Adds a transfer. Transfers must be added in the order of their dates. */
  add(leg: Leg): void {
    const characters = JSON.stringify({ ...leg, amount: 0 }).length;
    this.characters += characters;
    const existing = leg.transaction ? this.transactions.get(keyOf(leg)) : undefined;
    if (existing) {
      existing.legs.push(leg);
      existing.characters += characters;
      return;
    }
    const entry: WaitingEntry = { legs: [leg], characters };
    if (leg.transaction) this.transactions.set(keyOf(leg), entry);
    if (this.newest) this.newest.next = entry;
    this.oldest ??= entry;
    this.newest = entry;
  }

  /**
   * Removes and returns the oldest entry, unless it has to wait.
   * @param isEnd whether all transfers have been added
   */
  take(isEnd: boolean): JournalEntry | undefined {
    const entry = this.oldest;
    if (!entry) return undefined;
    const [first] = entry.legs;
    if (first.transaction) {
      const mayGrow = !isEnd && first.date === this.newest?.legs[0].date;
      if (mayGrow && this.characters <= this.maxCharacters) return undefined;
      this.transactions.delete(keyOf(first));
    }
    this.oldest = entry.next;
    this.characters -= entry.characters;
    return journalEntry(entry);
  }
}

function keyOf({ date, transaction }: Leg): string {
  return `${date} ${transaction}`;
}

function journalEntry({ legs }: WaitingEntry): JournalEntry {
  const [{ date, id, transaction, labels: firstLabels }] = legs;
  const shared = Object.fromEntries(
    Object.entries(firstLabels).filter(([key, value]) => legs.every(({ labels }) => labels[key] === value)),
  );
  const postings = legs.flatMap(({ debitAccount, creditAccount, amount, labels }): JournalEntry['postings'] => {
    const own = Object.fromEntries(Object.entries(labels).filter(([key]) => !Object.hasOwn(shared, key)));
    return [
      [debitAccount, amount, own],
      [creditAccount, -amount, own],
    ];
  });
  const descriptions = new Set(legs.map(({ description }) => description).filter((text) => text !== ''));
  return { date, title: transaction || id, description: [...descriptions].join(' / '), labels: shared, postings };
}
