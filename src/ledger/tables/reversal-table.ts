import { HashIndex, hashWords } from '../containers/hash-index';
import { type Journal } from '../containers/journal';
import { NoteOwner, type NoteRows, noteKey } from './note-rows';
import { NoteKind } from './note-table';
import { PagedRows } from '../containers/paged-rows';
import { add128, joinSecond, toBigInt128, upperHalves, word } from '../codecs/words';

const REVERSAL_WORDS = 8;
const REVERSAL_PAGE_SHIFT = 12;
const Word = {
  /** Row of the transfer that was reversed. */
  TRANSFER: 0,
  /** Row of the latest reversal of that transfer. Each reversal's extras refer to the previous reversal. */
  NEWEST: 1,
  /** Total of all reversals, in minor units. */
  SUM: 2,
  /** The number of reversals, up to the largest word. */
  COUNT: 6,
  /** The upper bits of TRANSFER and NEWEST. They are zero in `rows`, which only older rules use. */
  UPPER: 7,
} as const;

/** The transfers that were reversed. Each entry has the total reversed amount and the transfer's latest reversal. */
export class ReversalTable {
  readonly rows = new PagedRows(REVERSAL_WORDS, REVERSAL_PAGE_SHIFT);
  private index = new HashIndex();
  private readonly entry = new Uint32Array(REVERSAL_WORDS);
  private readonly entryBytes = new Uint8Array(this.entry.buffer);

  /** @param stored has the entries that were written under rules version 5 or later */
  constructor(
    private readonly journal: Journal,
    private readonly seed: number,
    private readonly stored: NoteRows,
  ) {}

  /** The number of entries in `rows`. */
  get count(): number {
    return this.rows.rows;
  }

  /** The row of a transfer's latest reversal, or -1. */
  newest(transfer: number): number {
    const entry = this.read(transfer);
    return entry[Word.COUNT] === 0 ? -1 : joinSecond(word(entry, Word.NEWEST), word(entry, Word.UPPER));
  }

  /** The total of a transfer's reversals, in minor units. */
  sum(transfer: number): bigint {
    return toBigInt128(this.read(transfer), Word.SUM);
  }

  /** Records that `reversal` has moved `amount` back. */
  add(transfer: number, reversal: number, amount: Uint32Array): void {
    const entry = this.read(transfer);
    entry[Word.TRANSFER] = transfer;
    entry[Word.NEWEST] = reversal;
    entry[Word.UPPER] = upperHalves(transfer, reversal);
    add128(entry, Word.SUM, amount, 0);
    entry[Word.COUNT] = Math.min(word(entry, Word.COUNT) + 1, 0xffff_ffff);
    if (this.stored.isActive()) return this.store(transfer);
    let row = this.rowOf(transfer);
    if (row < 0) {
      row = this.rows.append();
      this.index.insert(this.hashOf(transfer), row + 1);
    } else this.journal.saveRow(this.rows, row);
    this.rows.writablePageOf(row).set(entry, this.rows.startOf(row));
  }

  /** The transfer that a row of this table belongs to. */
  transfer(row: number): number {
    return word(this.rows.pageOf(row), this.rows.startOf(row) + Word.TRANSFER);
  }

  /** Copies a transfer's entry to NoteRows, unless it has been copied or replaced. */
  migrate(transfer: number): void {
    if (!this.findStored(transfer) && this.read(transfer)[Word.COUNT] !== 0) this.store(transfer);
  }

  /** Frees the rows once they have all been migrated. */
  clear(): void {
    this.rows.clear();
    this.index = new HashIndex();
  }

  /** Returns zeros if the transfer has not been reversed. The result is valid until the next call. */
  private read(transfer: number): Uint32Array {
    const { entry, rows } = this;
    const stored = this.findStored(transfer);
    const row = stored ? -1 : this.rowOf(transfer);
    if (stored) this.entryBytes.set(stored);
    else if (row < 0) entry.fill(0);
    else entry.set(rows.pageOf(row).subarray(rows.startOf(row), rows.startOf(row) + REVERSAL_WORDS));
    return entry;
  }

  private findStored(transfer: number): Uint8Array | undefined {
    return this.stored.find(NoteOwner.TRANSFER, noteKey(transfer), NoteKind.REVERSALS);
  }

  private store(transfer: number): void {
    this.stored.add(NoteOwner.TRANSFER, noteKey(transfer), NoteKind.REVERSALS, Buffer.from(this.entryBytes));
  }

  private rowOf(transfer: number): number {
    return this.index.find(this.hashOf(transfer), (number) => this.transfer(number - 1) === transfer) - 1;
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
