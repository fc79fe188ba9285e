import { type ByteArena } from './byte-arena';
import { HashIndex, hashWords } from './hash-index';
import { PagedRows } from './paged-rows';
import { IdKind, type IdFields } from '../commands/transfer-fields';
import { highWord, joinSigned, joinWords, lowWord, word } from '../commands/words';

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
} as const;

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

/** Transactions by id: those that succeeded, and those whose refusal is permanent. Rows never change. */
export class TransactionTable {
  readonly rows = new PagedRows(TRANSACTION_WORDS, TRANSACTION_PAGE_SHIFT);
  private readonly ids = new HashIndex();

  constructor(
    private readonly arena: ByteArena,
    private readonly seed: number,
  ) {}

  get count(): number {
    return this.rows.rows;
  }

  /** Returns the row of the transaction with this id, or -1. Text ids are compared byte by byte, not just by hash. */
  find(source: Uint8Array, id: IdFields): number {
    return this.ids.find(this.hashOf(id.words, 0), (number) => this.hasId(number - 1, source, id)) - 1;
  }

  add(transaction: NewTransaction): number {
    const row = this.rows.append();
    const page = this.rows.writablePageOf(row);
    const at = this.rows.startOf(row);
    const { id } = transaction;
    page.set(id.words, at + Word.ID);
    page.set(transaction.digest, at + Word.DIGEST);
    page[at + Word.OFFSET] = lowWord(transaction.offset);
    page[at + Word.OFFSET + 1] = highWord(transaction.offset);
    page[at + Word.TIMESTAMP] = lowWord(transaction.time);
    page[at + Word.TIMESTAMP + 1] = highWord(transaction.time);
    page[at + Word.FIRST] = transaction.firstRow;
    page[at + Word.SIZE] = transaction.size;
    page[at + Word.FAILED] = transaction.failed + 1;
    page[at + Word.RESULT] = transaction.result;
    const isText = id.kind === IdKind.TEXT;
    page[at + Word.TEXT] = isText ? this.arena.store(transaction.source, id.textStart, id.textLength) : 0;
    this.ids.insert(this.hashOf(id.words, 0), row + 1);
    return row;
  }

  hasDigest(row: number, digest: Uint32Array): boolean {
    const page = this.rows.pageOf(row);
    const at = this.rows.startOf(row) + Word.DIGEST;
    return digest.every((part, i) => page[at + i] === part);
  }

  digest(row: number): Buffer {
    const start = this.rows.startOf(row) + Word.DIGEST;
    return Buffer.from(this.rows.pageOf(row).slice(start, start + DIGEST_WORDS).buffer);
  }

  size(row: number): number {
    return this.wordOf(row, Word.SIZE);
  }

  firstRow(row: number): number {
    return this.wordOf(row, Word.FIRST);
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

  /** Returns the arena reference of a text id. Returns 0 if the id is a UUID; use `uuid` to read such an id. */
  textRef(row: number): number {
    return this.wordOf(row, Word.TEXT);
  }

  uuid(row: number): Buffer {
    const start = this.rows.startOf(row) + Word.ID;
    return Buffer.from(this.rows.pageOf(row).slice(start, start + 4).buffer);
  }

  /** Builds the index after the rows were restored. */
  indexAll(): void {
    for (let row = 0; row < this.count; row++) {
      this.ids.insert(this.hashOf(this.rows.pageOf(row), this.rows.startOf(row)), row + 1);
    }
  }

  /** Removes rows from `count` on. Their text ids must still be in the arena. */
  truncate(count: number): void {
    for (let row = this.count - 1; row >= count; row--) {
      this.ids.remove(this.hashOf(this.rows.pageOf(row), this.rows.startOf(row)), row + 1);
    }
    this.rows.truncate(count);
  }

  private hasId(row: number, source: Uint8Array, id: IdFields): boolean {
    const text = this.textRef(row);
    if (id.kind === IdKind.TEXT) return text !== 0 && this.arena.equals(text, source, id.textStart, id.textLength);
    const page = this.rows.pageOf(row);
    const at = this.rows.startOf(row);
    return text === 0 && id.words.every((part, i) => page[at + i] === part);
  }

  private hashOf(words: Uint32Array, at: number): number {
    return hashWords(word(words, at), word(words, at + 1), word(words, at + 2), word(words, at + 3), this.seed);
  }

  private wordOf(row: number, at: number): number {
    return word(this.rows.pageOf(row), this.rows.startOf(row) + at);
  }
}
