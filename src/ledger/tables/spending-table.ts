import { fromBigInt128, toBigInt128, word } from '../codecs/words';
import { HashIndex, hashWords } from '../containers/hash-index';
import type { Journal } from '../containers/journal';
import { PagedRows } from '../containers/paged-rows';

const SPENDING_WORDS = 9;
const SPENDING_PAGE_SHIFT = 12;
const Word = { ACCOUNT: 0, PAYMENT: 1, KEY: 2, PERIOD: 3, COUNT: 4, AMOUNT: 5 } as const;

export interface Usage {
  /** See `periodAt`. */
  readonly period: number;
  readonly count: number;
  /** Minor units. */
  readonly amount: bigint;
}

export interface KeyedUsage extends Usage {
  readonly key: number;
}

const NO_USAGE: Usage = { period: 0, count: 0, amount: 0n };

/**
 * A meter keeps two periods, because the debits of an account can get their times from several clocks. A debit from
 * just before midnight may then follow one from just after it.
 */
export function keyOfPeriod(meter: number, period: number): number {
  return meter + (period % 2);
}

/** Returns what counts against a period, given the row that has its key. */
export function usageIn(period: number, stored = NO_USAGE): Usage {
  return stored.period < period ? NO_USAGE : stored;
}

/**
 * What accounts with spending limits have spent. A payment is all that one request takes from one account. It has a
 * number and rows only while it has open holds, so the table does not grow with the history.
 *
 * ```
 * payment  key              content
 * 0        0                count: the number of the account's last payment
 * 0        meter + 0 or 1   the account's usage in the latest even or odd period
 * n        0                count: the payment's open holds; amount: what it holds or has posted
 * n        1                count: the owner's payment that a grant's holds belong to; see spending/owners-payment.ts
 * n        meter            what the payment has added to the latest period in which it grew
 * ```
 */
export class SpendingTable {
  readonly rows = new PagedRows(SPENDING_WORDS, SPENDING_PAGE_SHIFT);
  /** Finds the rows of an account and a payment. */
  private readonly index = new HashIndex();
  /** The rows that may show that a payment has ended during this batch. */
  private readonly endedRows = new Set<number>();
  /** Each leg of a send looks up the same row several times. */
  private lastFound = 0;

  constructor(
    private readonly journal: Journal,
    private readonly seed: number,
  ) {}

  get(account: number, payment: number, key: number): Usage {
    const row = this.rowOf(account, payment, key);
    return row < 0 ? NO_USAGE : this.usageAt(row);
  }

  has(account: number, payment: number): boolean {
    return this.rowOf(account, payment, 0) >= 0;
  }

  /** Returns the rows of a payment, or those of the account itself for payment 0, in the order of their keys. */
  all(account: number, payment: number): KeyedUsage[] {
    return this.rowsOf(account, payment)
      .map((row) => this.usageAt(row))
      .sort((a, b) => a.key - b.key);
  }

  set(account: number, payment: number, key: number, { period, count, amount }: Usage): void {
    const { rows } = this;
    let row = this.rowOf(account, payment, key);
    if (row >= 0) this.journal.saveRow(rows, row);
    else this.index.insert(this.hashOf(account, payment), (row = rows.append()) + 1);
    const page = rows.writablePageOf(row);
    const at = rows.startOf(row);
    page[at + Word.ACCOUNT] = account;
    page[at + Word.PAYMENT] = payment;
    page[at + Word.KEY] = key;
    page[at + Word.PERIOD] = period;
    page[at + Word.COUNT] = Math.min(count, 0xffff_ffff);
    fromBigInt128(page, at + Word.AMOUNT, amount);
    if (count === 0) this.endedRows.add(row);
  }

  /** Removes the payments without open holds, and fills the gaps with the last rows. This cannot be rolled back. */
  removeEnded(): void {
    const { rows } = this;
    if (this.endedRows.size === 0) return;
    const ended = [...this.endedRows]
      .filter((row) => row < rows.rows && this.wordOf(row, Word.KEY) + this.wordOf(row, Word.COUNT) === 0)
      .flatMap((row) => this.rowsOf(this.wordOf(row, Word.ACCOUNT), this.wordOf(row, Word.PAYMENT)));
    this.endedRows.clear();
    for (const row of ended.sort((a, b) => b - a)) {
      const last = rows.rows - 1;
      if (row !== last) {
        this.index.remove(this.hashOfRow(row), row + 1);
        const words = rows.pageOf(last).subarray(rows.startOf(last), rows.startOf(last) + SPENDING_WORDS);
        rows.writablePageOf(row).set(words, rows.startOf(row));
        this.index.insert(this.hashOfRow(row), row + 1);
      }
      this.truncate(last);
    }
  }

  truncate(count: number): void {
    if (count === this.rows.rows) return;
    for (let row = count; row < this.rows.rows; row++) this.index.remove(this.hashOfRow(row), row + 1);
    this.rows.truncate(count);
  }

  /** Builds the index after the rows were restored. */
  indexAll(): void {
    for (let row = 0; row < this.rows.rows; row++) this.index.insert(this.hashOfRow(row), row + 1);
  }

  private rowOf(account: number, payment: number, key: number): number {
    if (this.lastFound < this.rows.rows && this.hasKey(this.lastFound, account, payment, key)) return this.lastFound;
    return this.search(account, payment, key);
  }

  private search(account: number, payment: number, key: number): number {
    const row =
      this.index.find(this.hashOf(account, payment), (number) => this.hasKey(number - 1, account, payment, key)) - 1;
    if (row >= 0) this.lastFound = row;
    return row;
  }

  private hasKey(row: number, account: number, payment: number, key: number): boolean {
    const page = this.rows.pageOf(row);
    const at = this.rows.startOf(row);
    return page[at + Word.ACCOUNT] === account && page[at + Word.PAYMENT] === payment && page[at + Word.KEY] === key;
  }

  private rowsOf(account: number, payment: number): number[] {
    const found: number[] = [];
    this.index.find(this.hashOf(account, payment), (number) => {
      if (this.belongsTo(number - 1, account, payment)) found.push(number - 1);
      return false;
    });
    return found;
  }

  private belongsTo(row: number, account: number, payment: number): boolean {
    return this.wordOf(row, Word.ACCOUNT) === account && this.wordOf(row, Word.PAYMENT) === payment;
  }

  private usageAt(row: number): KeyedUsage {
    const page = this.rows.pageOf(row);
    const at = this.rows.startOf(row);
    return {
      key: word(page, at + Word.KEY),
      period: word(page, at + Word.PERIOD),
      count: word(page, at + Word.COUNT),
      amount: toBigInt128(page, at + Word.AMOUNT),
    };
  }

  private hashOfRow(row: number): number {
    return this.hashOf(this.wordOf(row, Word.ACCOUNT), this.wordOf(row, Word.PAYMENT));
  }

  private hashOf(account: number, payment: number): number {
    return hashWords(account, payment, 0, 0, this.seed);
  }

  private wordOf(row: number, at: number): number {
    return word(this.rows.pageOf(row), this.rows.startOf(row) + at);
  }
}
