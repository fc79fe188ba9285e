import { type ByteArena } from '../containers/byte-arena';
import { EXTRAS_MAX_BYTES, ExtrasTable } from './extras-table';
import { type PagedRows } from '../containers/paged-rows';
import { type SpilledRowCache } from './spill-store';
import { type ReservedExtras, type TransferExtras } from './transfer-extras';
import { EXTRAS_LENGTH_MASK, extrasBytes, Row } from './transfer-row';
import { word } from '../codecs/words';
import { invariant } from '../invariant';

const NO_BYTES = new Uint8Array(0);

/**
 * Locates the extras of transfers, meaning all data that does not fit into a row. Under rules version 1, extras are
 * stored in the arena and the row contains a reference. From version 2 on, starting at row `lengthsFrom`, the row
 * contains only the length of the extras, so that extras can be hashed, spilled and dropped from memory together with
 * their row.
 */
export class RowExtras {
  readonly table = new ExtrasTable();
  /** The first row that contains the length of its extras; Infinity under version 1 of the rules. */
  lengthsFrom = Infinity;
  private readonly reserved: ReservedExtras = { page: NO_BYTES, start: 0 };
  /** Used while a snapshot is restored: all rows before this one already have their extras. */
  private restoreCursor = 0;

  constructor(
    private readonly arena: ByteArena,
    private readonly rows: PagedRows,
    private readonly spillCache: SpilledRowCache,
  ) {}

  /**
   * Whether a row has extras.
   * @param ref the row's word Row.EXTRAS
   */
  has(row: number, ref: number): boolean {
    return (row < this.lengthsFrom ? ref : ref & EXTRAS_LENGTH_MASK) !== 0;
  }

  /**
   * Reads the extras of a row.
   * @param ref the row's word Row.EXTRAS
   * @param mayRead whether the spill store may be read
   */
  read(row: number, ref: number, into: TransferExtras, mayRead: boolean): TransferExtras {
    if (!this.has(row, ref)) return into.clear();
    if (row < this.lengthsFrom) return into.read(this.arena.pageOf(ref), this.arena.startOf(ref));
    if (row < this.rows.first) return into.read(this.spillCache.extras(row, mayRead), 0);
    const address = this.table.addressOf(row);
    return into.read(this.table.pageAt(address), this.table.startOf(address));
  }

  /**
   * Allocates space for the extras of the newest row, and writes the length of the extras, or a reference to them, into
   * the row. The result is valid until the next call.
   */
  reserve(row: number, length: number): ReservedExtras {
    const { arena, reserved, rows, table } = this;
    const isStoredInArena = row < this.lengthsFrom;
    invariant(isStoredInArena || length <= EXTRAS_LENGTH_MASK, 'The length of the extras must fit into the row.');
    const address = isStoredInArena ? arena.reserve(length) : table.reserve(row, length);
    reserved.page = isStoredInArena ? arena.pageOf(address) : table.pageAt(address);
    reserved.start = isStoredInArena ? arena.startOf(address) : table.startOf(address);
    const page = rows.pageOf(row);
    const at = rows.startOf(row) + Row.EXTRAS;
    // The word already contains the subject number, which must be preserved.
    page[at] = isStoredInArena ? address : word(page, at) | length;
    return reserved;
  }

  /** Total length of the extras of consecutive rows in one page. Rows before `lengthsFrom` don't count. */
  bytesOf(row: number, rows: number): number {
    if (!this.table.mayHave(row)) return 0;
    return extrasBytes(this.rows.pageOf(row), this.rows.startOf(row), row, rows, this.lengthsFrom);
  }

  /** Returns the concatenated extras of consecutive rows. */
  entriesOf(row: number, rows: number): Uint8Array {
    const length = this.bytesOf(row, rows);
    if (length === 0) return NO_BYTES;
    let first = Math.max(row, this.lengthsFrom);
    while (this.lengthOf(first) === 0) first++;
    return this.table.readFrom(first, length);
  }

  /**
   * Restores extras from a snapshot, in row order, after the rows themselves. Returns false if the extras don't match
   * the rows.
   */
  restore(bytes: Uint8Array): boolean {
    for (let at = 0; at < bytes.length;) {
      const row = this.nextRowToRestore();
      if (row >= this.rows.rows || at + this.lengthOf(row) > bytes.length) return false;
      const length = this.lengthOf(row);
      if (length > EXTRAS_MAX_BYTES) return false;
      const address = this.table.reserve(row, length);
      this.table.pageAt(address).set(bytes.subarray(at, at + length), this.table.startOf(address));
      this.restoreCursor = row + 1;
      at += length;
    }
    return true;
  }

  /** Whether every restored row has its extras. */
  get isComplete(): boolean {
    const { lengthsFrom, rows } = this;
    return (lengthsFrom === Infinity || lengthsFrom <= rows.rows) && this.nextRowToRestore() >= rows.rows;
  }

  private nextRowToRestore(): number {
    let row = Math.max(this.restoreCursor, this.rows.first, this.lengthsFrom);
    while (row < this.rows.rows && this.lengthOf(row) === 0) row++;
    this.restoreCursor = row;
    return row;
  }

  private lengthOf(row: number): number {
    return word(this.rows.pageOf(row), this.rows.startOf(row) + Row.EXTRAS) & EXTRAS_LENGTH_MASK;
  }
}
