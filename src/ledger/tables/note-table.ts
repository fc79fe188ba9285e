import { copy128, word } from '../commands/words';
import { type ByteArena } from './byte-arena';
import { HashIndex, hashWords } from './hash-index';
import { PagedRows } from './paged-rows';

/** The kinds of notes. The numbers are stored in snapshots. */
export const NoteKind = {
  /** The labels that an account was opened with. The key is its handle. */
  FIRST_ACCOUNT_LABELS: 1,
  /** The labels of an account after a change. The key is its handle. */
  ACCOUNT_LABELS: 2,
  /** The labels of a transfer after a change. The key is its row. */
  TRANSFER_LABELS: 3,
  /** The request and the legs of a split, see split-note.ts. The key is the transaction's id. */
  SPLIT: 4,
  /** One decided transfer of a cross-partition transaction. The key is the transaction's id. */
  TRANSACTION_MEMBER: 5,
  /** How the ledger's partitions are replicated, see metadata/replication.ts. The key is 0. */
  REPLICATION: 20,
  /** See `hasOnlyClaimedIds` in metadata/replication.ts. The key is 0, and the value is a cluster id or empty. */
  ONLY_CLAIMED_IDS: 21,
  /**
   * The permanent refusal of a cross-partition transaction, stored in the partition that decided the transaction. The
   * key is the transaction's id.
   */
  TRANSACTION_REFUSAL: 30,
  /** The id of the transaction that a cross-partition transfer belongs to, as text. The key is the transfer's row. */
  TRANSACTION_OF_TRANSFER: 31,
  /** A transaction that the coordinator has decided; see participant/transaction-note.ts. The key is its id. */
  DECIDED_TRANSACTION: 32,
  /** Present if accounts are placed by their placement keys. The key is 0, and the value is empty. */
  PLACEMENT_KEYS: 70,
} as const;
export type NoteKind = (typeof NoteKind)[keyof typeof NoteKind];

const NOTE_WORDS = 7;
const NOTE_PAGE_SHIFT = 12;

const Word = {
  KEY: 0,
  KIND: 4,
  /** Reference to the value in the arena; 0 if the value is empty. */
  VALUE: 5,
  /** Row of the previous note with the same kind and key, plus 1; 0 if there is none. */
  PREVIOUS: 6,
} as const;

/** Returns the key for a handle or a row number. */
export function noteKey(number: number): Uint32Array {
  return Uint32Array.of(number, 0, 0, 0);
}

/**
 * Stores data that only a few accounts and transfers have. Each note is a byte string, looked up by its kind and a
 * 128-bit key. Rows never change: a new note supersedes the previous note with the same kind and key, so a rollback
 * only has to truncate the table.
 */
export class NoteTable {
  readonly rows = new PagedRows(NOTE_WORDS, NOTE_PAGE_SHIFT);
  /** An index of the newest row for each kind and key. */
  private readonly index = new HashIndex();
  /**
   * The kinds of notes that have ever been indexed. A lookup of any other kind skips the index, because searching a
   * large index would cost a cache miss.
   */
  private readonly usedKinds: boolean[] = [];

  constructor(
    private readonly arena: ByteArena,
    private readonly seed: number,
  ) {}

  get count(): number {
    return this.rows.rows;
  }

  /** Returns a copy of the newest value. */
  find(kind: NoteKind, key: Uint32Array): Buffer | undefined {
    const row = this.newestRow(kind, key);
    return row < 0 ? undefined : this.valueAt(row);
  }

  /** Returns all values that were ever added under this kind and key, oldest first. */
  findAll(kind: NoteKind, key: Uint32Array): Buffer[] {
    const values: Buffer[] = [];
    for (let row = this.newestRow(kind, key); row >= 0; row = this.wordOf(row, Word.PREVIOUS) - 1) {
      values.push(this.valueAt(row));
    }
    return values.reverse();
  }

  add(kind: NoteKind, key: Uint32Array, value: Uint8Array): void {
    const previous = this.newestRow(kind, key);
    const row = this.rows.append();
    const page = this.rows.writablePageOf(row);
    const at = this.rows.startOf(row);
    copy128(page, at + Word.KEY, key, 0);
    page[at + Word.KIND] = kind;
    page[at + Word.VALUE] = value.length === 0 ? 0 : this.arena.store(value);
    page[at + Word.PREVIOUS] = previous + 1;
    this.indexRow(row);
  }

  /** Builds the index after the rows were restored. */
  indexAll(): void {
    for (let row = 0; row < this.count; row++) this.indexRow(row);
  }

  /** Removes the rows from `count` on. */
  truncate(count: number): void {
    for (let row = this.count - 1; row >= count; row--) {
      const hash = this.hashOfRow(row);
      const previous = this.wordOf(row, Word.PREVIOUS);
      this.index.remove(hash, row + 1);
      if (previous !== 0) this.index.insert(hash, previous);
    }
    this.rows.truncate(count);
  }

  private indexRow(row: number): void {
    const hash = this.hashOfRow(row);
    const previous = this.wordOf(row, Word.PREVIOUS);
    if (previous !== 0) this.index.remove(hash, previous);
    this.index.insert(hash, row + 1);
    this.usedKinds[this.wordOf(row, Word.KIND)] = true;
  }

  private newestRow(kind: number, key: Uint32Array): number {
    if (this.usedKinds[kind] !== true) return -1;
    const matches = (number: number): boolean =>
      this.wordOf(number - 1, Word.KIND) === kind && key.every((part, i) => this.wordOf(number - 1, i) === part);
    return this.index.find(this.hashOf(kind, key), matches) - 1;
  }

  private valueAt(row: number): Buffer {
    const ref = this.wordOf(row, Word.VALUE);
    return ref === 0 ? Buffer.alloc(0) : this.arena.copyOf(ref);
  }

  private hashOfRow(row: number): number {
    return this.hashOf(this.wordOf(row, Word.KIND), this.rows.pageOf(row), this.rows.startOf(row) + Word.KEY);
  }

  private hashOf(kind: number, key: Uint32Array, at = 0): number {
    return hashWords(word(key, at), word(key, at + 1), word(key, at + 2), word(key, at + 3), this.seed ^ kind);
  }

  private wordOf(row: number, at: number): number {
    return word(this.rows.pageOf(row), this.rows.startOf(row) + at);
  }
}
