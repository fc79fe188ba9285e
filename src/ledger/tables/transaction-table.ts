import { formatUuid } from '../commands/identifiers';
import { textOf } from '../codecs/message-fields';
import { invariant } from '../invariant';
import { type ByteArena } from '../containers/byte-arena';
import { HashIndex, hashWords } from '../containers/hash-index';
import { NoteOwner, type NoteRows } from './note-rows';
import { NoteKind } from './note-table';
import { PagedRows } from '../containers/paged-rows';
import { IdKind, type IdFields } from '../codecs/transfer-fields';
import {
  compare128,
  copy128,
  highWord,
  joinFirst,
  joinSecond,
  joinSigned,
  joinWords,
  lowWord,
  upperHalves,
  word,
} from '../codecs/words';

const TRANSACTION_WORDS = 22;
const TRANSACTION_PAGE_SHIFT = 12;
export const DIGEST_WORDS = 8;
const Word = {
  ID: 0,
  DIGEST: 4,
  OFFSET: 12,
  TIMESTAMP: 14,
  /** Row of the first transfer. For a refused transaction, the row of the transfer that failed. */
  FIRST: 16,
  SIZE: 17,
  /** Index of the transfer that failed, plus 1; 0 if the transaction succeeded. */
  FAILED: 18,
  RESULT: 19,
  /** Reference to a text id in the arena; 0 if the id is a UUID. */
  TEXT: 20,
  /** In a note, that word has the upper bits of FIRST and NUMBER instead. */
  UPPER: 20,
  /** Only in a note: the transaction's number. */
  NUMBER: 21,
} as const;

/** A note has the words from DIGEST on. Its key is the id. */
const NOTE_START = 4 * Word.DIGEST;
/** A transfer has only the number of its transaction, so the ids are also stored by number, in blocks of this size. */
const BLOCK_IDS = 32;
/** No id contains this character. */
const ID_SEPARATOR = '\0';

interface NewTransaction {
  readonly id: IdFields;
  readonly source: Uint8Array;
  readonly digest: Uint32Array;
  readonly offset: number;
  readonly time: number;
  readonly firstRow: number;
  readonly size: number;
  /** Index of the transfer that failed; -1 if the transaction succeeded. */
  readonly failed: number;
  readonly result: number;
}

/**
 * Transactions by id: those that succeeded, and those whose refusal is permanent. They are numbered from 0 and never
 * change. Older rules keep them in `rows`. From version 5 on they are notes, and only the transaction that was last
 * found or added can be read by its number.
 */
export class TransactionTable {
  readonly rows = new PagedRows(TRANSACTION_WORDS, TRANSACTION_PAGE_SHIFT);
  /** The number of transactions that are not in `rows`. */
  storedCount = 0;
  /** The canonical ids of the newest transactions, which do not fill a block yet. */
  newestIds: string[] = [];
  private ids = new HashIndex();
  private readonly current = new Uint32Array(TRANSACTION_WORDS);
  private readonly currentNote = new Uint8Array(this.current.buffer, NOTE_START);

  constructor(
    private readonly arena: ByteArena,
    private readonly seed: number,
    private readonly stored: NoteRows,
  ) {}

  get count(): number {
    return this.rows.rows + this.storedCount;
  }

  /** Returns the number of the transaction with this id, or -1. */
  find(source: Uint8Array, id: IdFields): number {
    const row =
      this.rows.rows === 0
        ? -1
        : this.ids.find(this.hashOf(id.words, 0), (number) => this.hasId(number - 1, source, id)) - 1;
    const note = row < 0 && this.stored.find(NoteOwner.TRANSACTION, id.words, noteKindOf(id.kind === IdKind.TEXT));
    if (!note) return row;
    this.currentNote.set(note);
    return this.currentNumber;
  }

  add(transaction: NewTransaction): number {
    const isNote = this.stored.isActive();
    const row = isNote ? this.count : this.rows.append();
    const page = isNote ? this.current : this.rows.writablePageOf(row);
    const at = this.startOf(row);
    const { id, source } = transaction;
    copy128(page, at + Word.ID, id.words, 0);
    for (let i = 0; i < DIGEST_WORDS; i++) page[at + Word.DIGEST + i] = word(transaction.digest, i);
    page[at + Word.OFFSET] = lowWord(transaction.offset);
    page[at + Word.OFFSET + 1] = highWord(transaction.offset);
    page[at + Word.TIMESTAMP] = lowWord(transaction.time);
    page[at + Word.TIMESTAMP + 1] = highWord(transaction.time);
    page[at + Word.FIRST] = transaction.firstRow;
    page[at + Word.SIZE] = transaction.size;
    page[at + Word.FAILED] = transaction.failed + 1;
    page[at + Word.RESULT] = transaction.result;
    const isText = id.kind === IdKind.TEXT;
    if (isNote) {
      this.storeCurrent(row, transaction.firstRow, isText);
      this.storedCount++;
      this.newestIds.push(isText ? textOf(source, id.textStart, id.textStart + id.textLength) : uuidText(id.words));
    } else {
      page[at + Word.TEXT] = isText ? this.arena.store(source, id.textStart, id.textLength) : 0;
      this.ids.insert(this.hashOf(id.words, 0), row + 1);
    }
    return row;
  }

  /** Returns the canonical id of any transaction. This may read the spill store, so it is not for the rules. */
  idText(row: number): string {
    if (row < this.rows.rows) {
      const text = this.wordOf(row, Word.TEXT);
      return text === 0 ? uuidText(this.keyAt(row)) : this.arena.copyOf(text).toString('utf8');
    }
    const firstNewest = this.count - this.newestIds.length;
    if (row >= firstNewest) return this.newestIds[row - firstNewest] as string;
    const block = this.stored.block(NoteOwner.ID_BLOCK, Math.floor(row / BLOCK_IDS));
    const separator = ID_SEPARATOR.charCodeAt(0);
    let start = 0;
    for (let skipped = row % BLOCK_IDS; skipped > 0 && start < block.length;)
      if (block[start++] === separator) skipped--;
    const end = block.indexOf(separator, start);
    return textOf(block, start, end < 0 ? block.length : end);
  }

  /** Call this when the rules begin to store notes. */
  beginBlocks(): void {
    for (let row = this.count - (this.count % BLOCK_IDS); row < this.count; row++)
      this.newestIds.push(this.idText(row));
  }

  /** Stores the blocks of ids that are full. This cannot be rolled back. */
  storeBlocks(): void {
    const { newestIds } = this;
    while (newestIds.length >= BLOCK_IDS)
      this.storeBlock(this.count - newestIds.length, newestIds.splice(0, BLOCK_IDS));
  }

  /** The words of the id in a row. */
  keyAt(row: number): Uint32Array {
    return this.rows.pageOf(row).subarray(this.rows.startOf(row), this.rows.startOf(row) + Word.DIGEST);
  }

  hasRowWithKey(key: Uint32Array): boolean {
    return this.ids.find(this.hashOf(key, 0), (number) => compare128(this.keyAt(number - 1), 0, key, 0) === 0) !== 0;
  }

  /** The arena reference of the first text id whose transfers are not older than the row `transfer`, or Infinity. */
  firstRefFrom(transfer: number): number {
    for (let row = 0; row < this.rows.rows; row++)
      if (this.firstRow(row) >= transfer && this.wordOf(row, Word.TEXT) !== 0) return this.wordOf(row, Word.TEXT);
    return Infinity;
  }

  /** Copies a row to NoteRows. */
  migrate(row: number): void {
    const start = this.rows.startOf(row);
    this.current.set(this.rows.pageOf(row).subarray(start, start + TRANSACTION_WORDS));
    this.storeCurrent(row, this.firstRow(row), this.wordOf(row, Word.TEXT) !== 0);
    if (row % BLOCK_IDS === 0 && row + BLOCK_IDS <= this.rows.rows)
      this.storeBlock(
        row,
        Array.from({ length: BLOCK_IDS }, (_, i) => this.idText(row + i)),
      );
  }

  /** Frees the rows once they have all been migrated. */
  clear(): void {
    this.storedCount = this.count;
    this.rows.clear();
    this.ids = new HashIndex();
  }

  hasDigest(row: number, digest: Uint32Array): boolean {
    return digest.every((part, i) => this.wordOf(row, Word.DIGEST + i) === part);
  }

  digest(row: number): Buffer {
    const start = this.startOf(row) + Word.DIGEST;
    return Buffer.from(this.pageOf(row).slice(start, start + DIGEST_WORDS).buffer);
  }

  size(row: number): number {
    return this.wordOf(row, Word.SIZE);
  }

  firstRow(row: number): number {
    return joinFirst(this.wordOf(row, Word.FIRST), row < this.rows.rows ? 0 : this.wordOf(row, Word.UPPER));
  }

  /** Returns the index of the transfer that failed, or -1 if the transaction succeeded. */
  failed(row: number): number {
    return this.wordOf(row, Word.FAILED) - 1;
  }

  result(row: number): number {
    return this.wordOf(row, Word.RESULT);
  }

  /** Offset of the first transfer's record; -1 if that record has no offset. */
  offset(row: number): number {
    return joinSigned(this.wordOf(row, Word.OFFSET), this.wordOf(row, Word.OFFSET + 1));
  }

  timestamp(row: number): number {
    return joinWords(this.wordOf(row, Word.TIMESTAMP), this.wordOf(row, Word.TIMESTAMP + 1));
  }

  /** Builds the index after the rows were restored. */
  indexAll(): void {
    for (let row = 0; row < this.rows.rows; row++) {
      this.ids.insert(this.hashOf(this.rows.pageOf(row), this.rows.startOf(row)), row + 1);
    }
  }

  /** Removes rows from `count` on. Their text ids must still be in the arena. */
  truncate(count: number): void {
    if (this.stored.isActive()) {
      for (; this.count > count; this.storedCount--) this.newestIds.pop();
      return;
    }
    for (let row = this.count - 1; row >= count; row--) {
      this.ids.remove(this.hashOf(this.rows.pageOf(row), this.rows.startOf(row)), row + 1);
    }
    this.rows.truncate(count);
  }

  private hasId(row: number, source: Uint8Array, id: IdFields): boolean {
    const text = this.wordOf(row, Word.TEXT);
    if (id.kind === IdKind.TEXT) return text !== 0 && this.arena.equals(text, source, id.textStart, id.textLength);
    const page = this.rows.pageOf(row);
    const at = this.rows.startOf(row);
    return text === 0 && id.words.every((part, i) => page[at + i] === part);
  }

  private hashOf(words: Uint32Array, at: number): number {
    return hashWords(word(words, at), word(words, at + 1), word(words, at + 2), word(words, at + 3), this.seed);
  }

  private wordOf(row: number, at: number): number {
    return word(this.pageOf(row), this.startOf(row) + at);
  }

  private pageOf(row: number): Uint32Array {
    if (row < this.rows.rows) return this.rows.pageOf(row);
    invariant(this.currentNumber === row, 'Only the transaction that was found last can be read.');
    return this.current;
  }

  private startOf(row: number): number {
    return row < this.rows.rows ? this.rows.startOf(row) : 0;
  }

  private get currentNumber(): number {
    return joinSecond(word(this.current, Word.NUMBER), word(this.current, Word.UPPER));
  }

  private storeCurrent(number: number, firstRow: number, isText: boolean): void {
    this.current[Word.UPPER] = upperHalves(firstRow, number);
    this.current[Word.NUMBER] = number;
    this.stored.add(NoteOwner.TRANSACTION, this.current, noteKindOf(isText), Buffer.from(this.currentNote));
  }

  private storeBlock(first: number, ids: readonly string[]): void {
    this.stored.addBlock(NoteOwner.ID_BLOCK, first / BLOCK_IDS, Buffer.from(ids.join(ID_SEPARATOR)));
  }
}

function noteKindOf(isText: boolean): NoteKind {
  return isText ? NoteKind.TEXT_TRANSACTION : NoteKind.UUID_TRANSACTION;
}

const uuidWords = new Uint32Array(4);
const uuidBytes = Buffer.from(uuidWords.buffer);

function uuidText(words: Uint32Array): string {
  copy128(uuidWords, 0, words, 0);
  return formatUuid(uuidBytes);
}
