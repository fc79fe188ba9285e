import { type ByteArena } from '../containers/byte-arena';
import { HashIndex, hashWords } from '../containers/hash-index';
import { PagedRows } from '../containers/paged-rows';
import { invariant } from '../invariant';
import { FIRST_NUMBER } from './first-number';
import { SpilledRowCache, type SpillStore } from './spill-store';
import { chainStart, RowChain } from './row-chain';
import { RowExtras } from './row-extras';
import { TransferExtras } from './transfer-extras';
import { type TransferId } from '../commands/identifiers';
import {
  IdKind,
  type IdFields,
  idFieldsOf,
  KIND_FLAGS,
  type TransferFields,
  TransferFlag,
} from '../codecs/transfer-fields';
import {
  Row,
  RowFlag,
  ROW_TRANSFER_FLAGS_SHIFT,
  SUBJECT_SHIFT,
  TRANSFER_PAGE_SHIFT,
  TRANSFER_WORDS,
  NOTE_RESULT,
  isNoteRow,
} from './transfer-row';
import { highWord, joinSigned, joinWords, lowWord, toBigInt128, word } from '../codecs/words';

/** Number of rows whose index slots are prefetched at a time while the index is built. */
const INDEX_BLOCK_ROWS = 64;
/**
 * A special lookup result: no transfer has the id, but a row with the same hash may be a claim on the id (see
 * claim-rows.ts), or the note of a transaction.
 */
export const MAY_BE_CLAIMED = -2;
/**
 * A mask of flag bits in Row.OFFSET_HIGH_RESULT_FLAGS. If a transfer moved exactly its requested amount, all of these
 * bits are clear.
 */
const NON_PLAIN_TRANSFER_BITS =
  (0xff << 16) |
  ((TransferFlag.PENDING | TransferFlag.VOID | TransferFlag.ADJUST | TransferFlag.BALANCING) <<
    (24 + ROW_TRANSFER_FLAGS_SHIFT));
const NO_ROWS: readonly number[] = [];

/**
 * The stored transfers by id, in log order: successful transfers, and refused transfers whose ids are used up. The
 * oldest rows may exist only in the spill store (docs/internals/ids.md). `spillCache` contains the spilled rows that the
 * current batch needs.
 */
export class TransferTable {
  /** The rows in memory. Rows before `rows.first` are only in the spill store. */
  readonly rows = new PagedRows(TRANSFER_WORDS, TRANSFER_PAGE_SHIFT);
  readonly spillCache: SpilledRowCache;
  readonly extras: RowExtras;
  readonly chain: RowChain;
  /** True while a batch is being applied. During that time, a read from the spill store is a missed prefetch. */
  isApplying = false;
  private readonly index = new HashIndex();
  /** The consecutive rows that `append` has not added to the index yet. */
  private firstUnindexedRow = 0;
  private unindexedRows = 0;
  private readonly scratch = new TransferExtras();
  private readonly blockHashes = new Int32Array(INDEX_BLOCK_ROWS);
  /** `prefetchSlots` stores a result here, so that the compiler does not optimise its reads away. */
  prefetchSink = 0;

  constructor(
    arena: ByteArena,
    private readonly seed: number,
    private readonly spillStore?: SpillStore,
    /** The first row of the history; see FIRST_NUMBER. */
    readonly origin = FIRST_NUMBER,
  ) {
    this.spillCache = new SpilledRowCache(spillStore, (words, at) => this.hashOf(words, at));
    this.extras = new RowExtras(arena, this.rows, this.spillCache);
    this.chain = new RowChain(this.rows, (row, rows) => this.extras.entriesOf(row, rows));
    this.beginAt(origin, chainStart());
  }

  get count(): number {
    return this.rows.rows;
  }

  /** The index of all rows. */
  private get ids(): HashIndex {
    if (this.unindexedRows !== 0) this.indexNewRows();
    return this.index;
  }

  /** Number of rows in the spill store. Some of them may still be in memory as well. */
  get spilled(): number {
    return this.spillStore?.rows ?? this.origin;
  }

  /** The hash of an id, given as four words at `at`. */
  hashOf(words: Uint32Array, at: number): number {
    return hashWords(word(words, at), word(words, at + 1), word(words, at + 2), word(words, at + 3), this.seed);
  }

  /** Returns the index slots to search for a hash. Used for prefetching. */
  slotsOf(hash: number): Int32Array {
    return this.ids.slotsOf(hash);
  }

  /**
   * Returns the row of the transfer whose UUID is the four words at `from`. If there is no such transfer, returns -1 or
   * MAY_BE_CLAIMED.
   */
  findUuid(hash: number, words: Uint32Array, from: number): number {
    const slots = this.ids.slotsOf(hash);
    const mask = (slots.length >>> 1) - 1;
    let notFoundResult = -1;
    for (let slot = hash & mask; ; slot = (slot + 1) & mask) {
      if (slots[slot * 2 + 1] === 0)
        return this.rows.first === 0 ? notFoundResult : this.findSpilledUuid(hash, words, from, notFoundResult);
      const row = this.rowInSlot(slots, slot, hash);
      if (row < 0) continue;
      if (this.hasUuid(row, words, from)) return row;
      notFoundResult = MAY_BE_CLAIMED;
    }
  }

  /** Returns -1 if the slot has another hash, or a row that has left memory. */
  private rowInSlot(slots: Int32Array, slot: number, hash: number): number {
    if (slots[slot * 2] !== hash) return -1;
    const row = this.index.baseOf(hash) + ((slots[slot * 2 + 1] as number) >>> 0) - 1;
    return row < this.rows.first ? -1 : row;
  }

  private findSpilledUuid(hash: number, words: Uint32Array, from: number, notFoundResult: number): number {
    const candidates = this.candidates(hash, words, from);
    for (const row of candidates) if (this.hasUuid(row, words, from)) return row;
    return candidates.length > 0 ? MAY_BE_CLAIMED : notFoundResult;
  }

  /**
   * Returns the transfers, claims and notes that are stored under these four words.
   * @param from older rows need not be found
   */
  rowsWithKey(words: Uint32Array, from = 0): readonly number[] {
    const hash = this.hashOf(words, 0);
    const slots = this.ids.slotsOf(hash);
    const mask = (slots.length >>> 1) - 1;
    let rows = this.rows.first <= from ? NO_ROWS : this.candidates(hash, words, 0);
    if (rows.length > 0) rows = rows.filter((row) => this.hasKey(row, words));
    for (let slot = hash & mask; slots[slot * 2 + 1] !== 0; slot = (slot + 1) & mask) {
      const row = this.rowInSlot(slots, slot, hash);
      if (row >= 0 && this.hasKey(row, words)) rows = rows.length === 0 ? [row] : [...rows, row];
    }
    return rows;
  }

  private hasKey(row: number, words: Uint32Array): boolean {
    const [page, at] = [this.pageOf(row), this.startOf(row) + Row.ID];
    return page[at] === words[0] && page[at + 1] === words[1] && page[at + 2] === words[2] && page[at + 3] === words[3];
  }

  /**
   * Returns the spilled rows that may have this id. While a batch is applied, all of the batch's ids have already been
   * preloaded.
   */
  private candidates(hash: number, words: Uint32Array, from: number): readonly number[] {
    return this.spillCache.find(hash, words, from, !this.isApplying);
  }

  private hasUuid(row: number, words: Uint32Array, from: number): boolean {
    const page = this.pageOf(row);
    const at = this.startOf(row);
    return (
      page[at] === words[from] &&
      page[at + 1] === words[from + 1] &&
      page[at + 2] === words[from + 2] &&
      page[at + 3] === words[from + 3] &&
      ((word(page, at + Row.OFFSET_HIGH_RESULT_FLAGS) >>> 24) & RowFlag.TEXT_ID) === 0
    );
  }

  /** Row of the transfer with this id, or -1. Text ids are compared byte by byte, not just by hash. */
  find(hash: number, source: Uint8Array, id: IdFields): number {
    if (id.kind === IdKind.UUID) return Math.max(-1, this.findUuid(hash, id.words, 0));
    const slots = this.ids.slotsOf(hash);
    const mask = (slots.length >>> 1) - 1;
    for (let slot = hash & mask; slots[slot * 2 + 1] !== 0; slot = (slot + 1) & mask) {
      const row = this.rowInSlot(slots, slot, hash);
      if (row >= 0 && this.hasText(row, source, id)) return row;
    }
    if (this.rows.first === 0) return -1;
    for (const row of this.candidates(hash, id.words, 0)) if (this.hasText(row, source, id)) return row;
    return -1;
  }

  /** Like `find`, for an id that was not decoded in place. */
  findId(value: TransferId): number {
    const { id, source } = idFieldsOf(value);
    return this.find(this.hashOf(id.words, 0), source, id);
  }

  private hasText(row: number, source: Uint8Array, id: IdFields): boolean {
    if ((this.flags(row) & RowFlag.TEXT_ID) === 0 || this.result(row) === NOTE_RESULT) return false;
    // An incoming cross-partition transfer stores its id as text but is indexed by its origin (see `writeOriginKey`),
    // so the key must match too.
    if (this.wordOf(row, Row.ID) !== id.words[0] || this.wordOf(row, Row.ID + 1) !== id.words[1]) return false;
    return this.readExtras(row, this.scratch).isTextId(source, id.textStart, id.textLength);
  }

  /** The page that contains a row, for reading. A spilled row is a page of its own. */
  pageOf(row: number): Uint32Array {
    return row >= this.rows.first ? this.rows.pageOf(row) : this.spillCache.row(row, !this.isApplying);
  }

  /** Index of the row's first word in `pageOf`. */
  startOf(row: number): number {
    return row >= this.rows.first ? this.rows.startOf(row) : 0;
  }

  /**
   * Appends a row with the id, user data and code of a command. The caller fills in the rest.
   * @param hash undefined if the caller has not just looked up the id. The id's index slot is then not in the processor's
   * cache, so the row is indexed later, together with the rows that follow it
   */
  append(hash: number | undefined, fields: TransferFields): number {
    const row = this.rows.append();
    const page = this.rows.pageOf(row);
    const at = this.rows.startOf(row);
    for (let i = 0; i < 4; i++) page[at + Row.ID + i] = word(fields.id.words, i);
    page[at + Row.USER_DATA] = fields.userDataLow;
    page[at + Row.USER_DATA + 1] = fields.userDataHigh;
    page[at + Row.CODE] = fields.code;
    if (hash !== undefined) this.ids.insert(hash, row + 1);
    else if (this.unindexedRows++ === 0) this.firstUnindexedRow = row;
    else if (this.unindexedRows === INDEX_BLOCK_ROWS) this.indexNewRows();
    return row;
  }

  /** Appends an empty row, which the fast path then fills in. */
  appendEmpty(hash: number): number {
    const row = this.rows.append();
    this.ids.insert(hash, row + 1);
    return row;
  }

  setOutcome(row: number, result: number, flags: number, offset: number, time: number): void {
    const page = this.rows.pageOf(row);
    const at = this.rows.startOf(row);
    page[at + Row.OFFSET] = lowWord(offset);
    page[at + Row.OFFSET_HIGH_RESULT_FLAGS] = (highWord(offset) & 0xffff) | (result << 16) | (flags << 24);
    page[at + Row.TIMESTAMP] = lowWord(time);
    page[at + Row.TIMESTAMP + 1] = highWord(time);
  }

  debit(row: number): number {
    return this.wordOf(row, Row.DEBIT);
  }

  credit(row: number): number {
    return this.wordOf(row, Row.CREDIT);
  }

  /**
   * Returns the amount in minor units. If RowFlag.DECIMAL_AMOUNT is set, the value is instead the digits of a decimal,
   * read as an integer.
   */
  amount(row: number): bigint {
    return toBigInt128(this.pageOf(row), this.startOf(row) + Row.AMOUNT);
  }

  result(row: number): number {
    return (this.wordOf(row, Row.OFFSET_HIGH_RESULT_FLAGS) >>> 16) & 0xff;
  }

  flags(row: number): number {
    return this.wordOf(row, Row.OFFSET_HIGH_RESULT_FLAGS) >>> 24;
  }

  /** The transfer's own flags, see `TransferFlag`. */
  transferFlags(row: number): number {
    return this.flags(row) >>> ROW_TRANSFER_FLAGS_SHIFT;
  }

  /**
   * Returns the minor units that the transfer moved from the debit account to the credit account. Returns 0 for a
   * refused transfer, a pending transfer, a void and an adjustment.
   */
  moved(row: number): bigint {
    const flags = this.transferFlags(row);
    if (this.result(row) !== 0 || (flags & (TransferFlag.PENDING | TransferFlag.VOID | TransferFlag.ADJUST)) !== 0)
      return 0n;
    if ((flags & TransferFlag.BALANCING) === 0) return this.amount(row);
    return this.readExtras(row, this.scratch).moved;
  }

  /** Calls `visit` with the two accounts and the moved amount of every row, including the spilled rows. */
  forEachMovement(visit: (debit: number, credit: number, moved: bigint) => void): void {
    this.forEachRow((words, at, row) => {
      if (isNoteRow(words, at)) return;
      const isPlain = (word(words, at + Row.OFFSET_HIGH_RESULT_FLAGS) & NON_PLAIN_TRANSFER_BITS) === 0;
      const moved = isPlain ? toBigInt128(words, at + Row.AMOUNT) : this.moved(row);
      visit(word(words, at + Row.DEBIT), word(words, at + Row.CREDIT), moved);
    });
  }

  /** Calls `visit` for every row, including the spilled rows. The row begins at `words[at]`. */
  forEachRow(visit: (words: Uint32Array, at: number, row: number) => void): void {
    let row = this.origin;
    for (const words of this.spillStore?.scan?.() ?? [])
      for (let at = 0; at < words.length; at += TRANSFER_WORDS) visit(words, at, row++);
    for (; row < this.count; row++) visit(this.pageOf(row), this.startOf(row), row);
  }

  /** The content of a note row, which takes the place of the extras. */
  noteBytes(row: number): Uint8Array {
    return row < this.rows.first ? this.spillCache.extras(row, !this.isApplying) : this.extras.entriesOf(row, 1);
  }

  /** Number of the hold that the transfer created, posted or voided; 0 if there is none. */
  hold(row: number): number {
    if (this.result(row) !== 0 || (this.transferFlags(row) & KIND_FLAGS) === 0) return 0;
    return this.readExtras(row, this.scratch).hold;
  }

  /** Returns the subject number of the caller that wrote the transfer (see SubjectTable), or 0 if it is not known. */
  subject(row: number): number {
    return row < this.extras.lengthsFrom ? 0 : this.wordOf(row, Row.EXTRAS) >>> SUBJECT_SHIFT;
  }

  offset(row: number): number {
    // Sign-extend the 48-bit offset, because a record without an offset is stored with -1.
    const high = (this.wordOf(row, Row.OFFSET_HIGH_RESULT_FLAGS) << 16) >> 16;
    return joinSigned(this.wordOf(row, Row.OFFSET), high);
  }

  timestamp(row: number): number {
    return joinWords(this.wordOf(row, Row.TIMESTAMP), this.wordOf(row, Row.TIMESTAMP + 1));
  }

  readExtras(row: number, into: TransferExtras): TransferExtras {
    return this.extras.read(row, this.wordOf(row, Row.EXTRAS), into, !this.isApplying);
  }

  wordOf(row: number, at: number): number {
    return word(this.pageOf(row), this.startOf(row) + at);
  }

  /**
   * Drops spilled rows from memory, oldest first. Keeps at least the newest `keptRows` rows, unless their extras take
   * more than about `keptBytes` bytes.
   */
  dropSpilled(keptRows: number, keptBytes: number): void {
    const end = Math.min(this.spilled, Math.max(this.count - keptRows, this.extras.table.firstToKeep(keptBytes)));
    if (!this.spillStore || end <= this.rows.first) return;
    // The dropped rows remain part of the state's hash through the chained hash of the spill store.
    this.chain.resumeFrom(this.spillStore.rows, this.spillStore.chain);
    this.ids.forget(end);
    this.rows.dropBefore(end);
    this.extras.table.dropBefore(end);
  }

  /** Removes the rows from `count` on. Used when a transaction is rolled back. */
  truncate(count: number): void {
    for (let row = this.count - 1; row >= count; row--) {
      this.ids.remove(this.hashOf(this.rows.pageOf(row), this.rows.startOf(row)), row + 1);
    }
    this.extras.table.truncate(count);
    this.rows.truncate(count);
  }

  /** Makes an empty table continue after the rows of the spill store. */
  continueAfterSpilled(): void {
    if (this.spillStore) this.beginAt(this.spillStore.rows, this.spillStore.chain);
  }

  private beginAt(row: number, chain: Uint8Array): void {
    invariant(this.count === this.rows.first, 'The first row can only be set while the table is empty.');
    this.rows.clear();
    this.rows.beginAt(row);
    this.chain.resumeFrom(row, chain);
    this.index.forget(row);
    this.extras.table.dropBefore(row);
  }

  /** Builds the index after the rows were restored. */
  indexAll(): void {
    this.ids.reserve(this.count - this.rows.first);
    for (let row = this.rows.first; row < this.count; row += INDEX_BLOCK_ROWS)
      this.indexBlock(row, Math.min(INDEX_BLOCK_ROWS, this.count - row));
  }

  private indexNewRows(): void {
    const count = this.unindexedRows;
    this.unindexedRows = 0;
    this.indexBlock(this.firstUnindexedRow, count);
  }

  private indexBlock(first: number, count: number): void {
    this.prefetchSlots(first, count);
    for (let i = 0; i < count; i++) this.ids.insert(this.blockHashes[i] as number, first + i + 1);
  }

  /**
   * Writes the hashes of a block of rows to `blockHashes`, and reads one word of each row's index slot. The slots are
   * scattered across the index, and in such a small loop the processor can overlap the cache misses.
   */
  private prefetchSlots(first: number, count: number): void {
    const { ids, rows, blockHashes } = this;
    for (let i = 0; i < count; i++) blockHashes[i] = this.hashOf(rows.pageOf(first + i), rows.startOf(first + i));
    let prefetchSink = 0;
    for (let i = 0; i < count; i++) {
      const hash = blockHashes[i] as number;
      const slots = ids.slotsOf(hash);
      prefetchSink ^= slots[(hash & ((slots.length >>> 1) - 1)) * 2] as number;
    }
    this.prefetchSink = prefetchSink;
  }
}
