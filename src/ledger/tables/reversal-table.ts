import { HashIndex, hashWords } from './hash-index';
import { type Journal } from './journal';
import { PagedRows } from './paged-rows';
import { add128, toBigInt128, word } from '../commands/words';

const REVERSAL_WORDS = 8;
const REVERSAL_PAGE_SHIFT = 12;
const Word = {
  /** Row of the transfer that was reversed. */
  TRANSFER: 0,
  /** Row of the latest reversal of that transfer. Each reversal's extras refer to the previous reversal. */
  NEWEST: 1,
  /** Total of all reversals, in minor units. */
  SUM: 2,
  COUNT: 6,
} as const;

/** The transfers that were reversed. Each entry has the total reversed amount and the transfer's latest reversal. */
export class ReversalTable {
  readonly rows = new PagedRows(REVERSAL_WORDS, REVERSAL_PAGE_SHIFT);
  private readonly index = new HashIndex();

  constructor(
    private readonly journal: Journal,
    private readonly seed: number,
  ) {}

  get count(): number {
    return this.rows.rows;
  }

  /** The entry of a transfer, or -1 if it has not been reversed. */
  find(transfer: number): number {
    return this.index.find(this.hashOf(transfer), (number) => this.transfer(number - 1) === transfer) - 1;
  }

  /** Records that `reversal` has moved `amount` back. */
  add(transfer: number, reversal: number, amount: Uint32Array): void {
    let entry = this.find(transfer);
    if (entry < 0) {
      entry = this.rows.append();
      this.rows.writablePageOf(entry)[this.rows.startOf(entry)] = transfer;
      this.index.insert(this.hashOf(transfer), entry + 1);
    } else this.journal.saveRow(this.rows, entry);
    const page = this.rows.writablePageOf(entry);
    const at = this.rows.startOf(entry);
    page[at + Word.NEWEST] = reversal;
    add128(page, at + Word.SUM, amount, 0);
    page[at + Word.COUNT] = word(page, at + Word.COUNT) + 1;
  }

  transfer(entry: number): number {
    return word(this.rows.pageOf(entry), this.rows.startOf(entry) + Word.TRANSFER);
  }

  newest(entry: number): number {
    return word(this.rows.pageOf(entry), this.rows.startOf(entry) + Word.NEWEST);
  }

  sum(entry: number): bigint {
    return toBigInt128(this.rows.pageOf(entry), this.rows.startOf(entry) + Word.SUM);
  }

  /** Builds the index after the rows were restored. */
  indexAll(): void {
    for (let entry = 0; entry < this.count; entry++) this.index.insert(this.hashOf(this.transfer(entry)), entry + 1);
  }

  /** Removes the entries from `count` on. */
  truncate(count: number): void {
    for (let entry = this.count - 1; entry >= count; entry--) {
      this.index.remove(this.hashOf(this.transfer(entry)), entry + 1);
    }
    this.rows.truncate(count);
  }

  private hashOf(transfer: number): number {
    return hashWords(transfer, 0, 0, 0, this.seed);
  }
}
