import { noteKey, NoteOwner, type NoteRows } from './note-rows';
import { copy128, word } from '../codecs/words';
import { type ByteArena } from '../containers/byte-arena';
import { type ByteChains } from '../containers/byte-chains';
import { HashIndex, hashWords } from '../containers/hash-index';
import { PagedRows } from '../containers/paged-rows';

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
  /** An account's own spending limits, see spending-codec.ts. The key is its handle. */
  SPENDING_LIMITS: 6,
  /** The row of the forced post that followed a hold's expiry, as digits. The key is the pending transfer's row. */
  LATE_POST: 7,
  /** A transfer's own labels after the changes of its whole transaction. The key is its row. */
  TRANSACTION_LABELS: 8,
  /** The posts that did not end a hold; see hold-status.ts. The key is the pending transfer's row. */
  FURTHER_POSTS: 9,
  /** From rules version 6 on: the time of the last change of a transfer's labels, as digits. The key is its row. */
  LABELS_CHANGED_AT: 10,
  /** Only in the coordinator's copy of a transfer: present if `endedUnderOldRules` holds for it. The key is its row. */
  OLD_END: 11,
  /** Present for a forced post that old-refusals.ts describes. The key is its id. */
  OLD_REFUSAL: 12,
  /** The terms of a grant, and the grants of an owner; see grants/stored-grants.ts. The key is the account's handle. */
  GRANT_TERMS: 13,
  OWNED_GRANTS: 14,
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
  /** Only in the coordinator's copies; see `storeUseOfId`. The key is the id. */
  USED_BY_TRANSFER: 33,
  USED_BY_TRANSACTION: 34,
  /** An entry of TransactionTable whose id is a UUID or a text. The key is that id. */
  UUID_TRANSACTION: 40,
  TEXT_TRANSACTION: 41,
  /** An entry of ReversalTable. The key is the row of the reversed transfer. */
  REVERSALS: 42,
  /** The whole `ChangeGuard.key` of a change that was made. The key is its first 16 bytes. */
  CHANGE: 43,
  /** Present if accounts are placed by their placement keys. The key is 0, and the value is empty. */
  PLACEMENT_KEYS: 70,
} as const;
export type NoteKind = (typeof NoteKind)[keyof typeof NoteKind];

export { noteKey };

/** The owner of each kind of note that grows with the history. The other kinds stay in memory. */
const OWNERS: Readonly<Record<NoteKind, NoteOwner | undefined>> = {
  [NoteKind.FIRST_ACCOUNT_LABELS]: undefined,
  [NoteKind.ACCOUNT_LABELS]: undefined,
  [NoteKind.SPENDING_LIMITS]: undefined,
  [NoteKind.OLD_END]: undefined,
  [NoteKind.OLD_REFUSAL]: undefined,
  [NoteKind.GRANT_TERMS]: undefined,
  [NoteKind.OWNED_GRANTS]: undefined,
  [NoteKind.REPLICATION]: undefined,
  [NoteKind.ONLY_CLAIMED_IDS]: undefined,
  [NoteKind.PLACEMENT_KEYS]: undefined,
  [NoteKind.TRANSFER_LABELS]: NoteOwner.TRANSFER,
  [NoteKind.TRANSACTION_OF_TRANSFER]: NoteOwner.TRANSFER,
  [NoteKind.REVERSALS]: NoteOwner.TRANSFER,
  [NoteKind.LATE_POST]: NoteOwner.TRANSFER,
  [NoteKind.FURTHER_POSTS]: NoteOwner.TRANSFER,
  [NoteKind.LABELS_CHANGED_AT]: NoteOwner.TRANSFER,
  [NoteKind.TRANSACTION_LABELS]: NoteOwner.TRANSFER,
  [NoteKind.SPLIT]: NoteOwner.TRANSACTION,
  [NoteKind.CHANGE]: NoteOwner.TRANSACTION,
  [NoteKind.TRANSACTION_MEMBER]: NoteOwner.TRANSACTION,
  [NoteKind.TRANSACTION_REFUSAL]: NoteOwner.TRANSACTION,
  [NoteKind.DECIDED_TRANSACTION]: NoteOwner.TRANSACTION,
  [NoteKind.USED_BY_TRANSFER]: NoteOwner.TRANSACTION,
  [NoteKind.USED_BY_TRANSACTION]: NoteOwner.TRANSACTION,
  [NoteKind.UUID_TRANSACTION]: NoteOwner.TRANSACTION,
  [NoteKind.TEXT_TRANSACTION]: NoteOwner.TRANSACTION,
};

const KINDS = Object.values(NoteKind);
const NOTE_WORDS = 7;
const NOTE_PAGE_SHIFT = 12;

const Word = {
  KEY: 0,
  /** The kind, and the flag IN_CHAIN. */
  KIND: 4,
  /** Reference to the value in the arena, or 0 if the value is empty. With IN_CHAIN, the first row of its chain. */
  VALUE: 5,
  /** Row of the previous note with the same kind and key, plus 1; 0 if there is none. */
  PREVIOUS: 6,
} as const;
const IN_CHAIN = 0x1_0000;

/**
 * Stores data that only a few accounts and transfers have. Each note is a byte string, looked up by its kind and a
 * 128-bit key. Rows never change: a new note supersedes the previous note with the same kind and key, so a rollback
 * only has to truncate the table.
 * From rules version 5 on, the notes of transfers and transactions go to NoteRows instead. From version 9 on, a
 * note is superseded only once. Its value then moves to ByteChains, where later values overwrite it.
 */
export class NoteTable {
  readonly rows = new PagedRows(NOTE_WORDS, NOTE_PAGE_SHIFT);
  /** An index of the newest row for each kind and key. */
  private index = new HashIndex();
  /**
   * The kinds of notes that have ever been indexed. A lookup of any other kind skips the index, because searching a
   * large index would cost a cache miss.
   */
  private readonly usedKinds: boolean[] = [];

  /** The size of the notes in this table that a newer note has replaced. */
  supersededBytes = 0;

  constructor(
    private readonly arena: ByteArena,
    private readonly seed: number,
    private readonly stored: NoteRows,
    private readonly chains: ByteChains,
    private readonly overwrites: () => boolean,
  ) {}

  get isEmpty(): boolean {
    return this.rows.rows + this.stored.count + this.stored.unwritten === 0;
  }

  /** Returns a copy of the newest value. */
  find(kind: NoteKind, key: Uint32Array): Buffer | undefined {
    const owner = OWNERS[kind];
    const value = owner === undefined ? undefined : this.stored.find(owner, key, kind);
    if (value) return Buffer.from(value);
    const row = this.newestRow(kind, key);
    return row < 0 ? undefined : this.valueAt(row);
  }

  /** Returns the accounts that have a note of a kind that is written once and stays in memory. */
  handlesWith(kind: typeof NoteKind.GRANT_TERMS): number[] {
    const handles: number[] = [];
    for (let row = 0; this.usedKinds[kind] === true && row < this.rows.rows; row++)
      if (this.kindAt(row) === kind) handles.push(this.wordOf(row, Word.KEY));
    return handles.sort((a, b) => a - b);
  }

  /** Returns all members of a transaction, oldest first. Only these notes do not replace each other. */
  findAll(kind: typeof NoteKind.TRANSACTION_MEMBER, key: Uint32Array): Buffer[] {
    const values = this.stored.findAll(NoteOwner.TRANSACTION, key, kind).map((value): Buffer => Buffer.from(value));
    if (values.length > 0) return values;
    for (let row = this.newestRow(kind, key); row >= 0; row = this.wordOf(row, Word.PREVIOUS) - 1) {
      values.push(this.valueAt(row));
    }
    return values.reverse();
  }

  add(kind: NoteKind, key: Uint32Array, value: Uint8Array): void {
    const owner = OWNERS[kind];
    if (owner === undefined || !this.stored.isActive()) return this.keepInMemory(kind, key, value);
    const isMember = kind === NoteKind.TRANSACTION_MEMBER;
    if (isMember) this.migrateKind(owner, kind, key);
    this.stored.add(owner, key, kind, Buffer.from(value), !isMember);
  }

  /** Returns the owner and the key of a row, if the note is current and belongs in NoteRows. */
  ownerAt(row: number): readonly [NoteOwner, Uint32Array] | undefined {
    const owner = OWNERS[this.kindAt(row)];
    return owner !== undefined && this.isNewest(row) ? [owner, this.keyAt(row)] : undefined;
  }

  /** Copies an owner's notes to NoteRows, unless they have been copied or replaced. */
  migrate(owner: NoteOwner, key: Uint32Array): void {
    for (const kind of KINDS) if (OWNERS[kind] === owner) this.migrateKind(owner, kind, key);
  }

  /** Whether the table has notes that belong in NoteRows. */
  get hasHistory(): boolean {
    for (let row = 0; row < this.rows.rows; row++) if (OWNERS[this.kindAt(row)] !== undefined) return true;
    return false;
  }

  /** The reference of the first value in the arena, or Infinity. */
  get firstRef(): number {
    for (let row = 0; row < this.rows.rows; row++)
      if (this.wordOf(row, Word.VALUE) !== 0) return this.wordOf(row, Word.VALUE);
    return Infinity;
  }

  /**
   * Keeps only the current notes of the kinds that stay in memory, and stores their values again.
   * @param old has the values
   */
  compact(old: ByteArena): void {
    const { rows } = this;
    const kept: number[] = [];
    for (let row = 0; row < rows.rows; row++)
      if (OWNERS[this.kindAt(row)] === undefined && this.isNewest(row)) kept.push(row);
    const captured = rows.capture();
    rows.clear();
    this.index = new HashIndex();
    this.usedKinds.length = this.supersededBytes = 0;
    for (const row of kept) {
      const words = captured.page(row >>> NOTE_PAGE_SHIFT).subarray(rows.startOf(row));
      const [kind, ref] = [word(words, Word.KIND), word(words, Word.VALUE)];
      const isInArena = ref !== 0 && (kind & IN_CHAIN) === 0;
      this.append(kind, words.subarray(0, Word.KIND), isInArena ? this.arena.store(old.copyOf(ref)) : ref, -1);
    }
  }

  private migrateKind(owner: NoteOwner, kind: NoteKind, key: Uint32Array): void {
    const row = this.newestRow(kind, key);
    if (row < 0 || this.stored.find(owner, key, kind)) return;
    const values = kind === NoteKind.TRANSACTION_MEMBER ? this.findAll(kind, key) : [this.valueAt(row)];
    for (const value of values) this.stored.add(owner, key, kind, value, false);
  }

  private keepInMemory(kind: NoteKind, key: Uint32Array, value: Uint8Array): void {
    const previous = this.newestRow(kind, key);
    if (previous < 0 || !this.overwrites())
      this.append(kind, key, value.length === 0 ? 0 : this.arena.store(value), previous);
    else if (this.isInChain(previous)) this.chains.overwrite(this.wordOf(previous, Word.VALUE), value);
    else this.append(kind | IN_CHAIN, key, this.chains.add(value), previous);
  }

  /** @param previous the row that the new one supersedes, or -1 */
  private append(kind: number, key: Uint32Array, ref: number, previous: number): void {
    const row = this.rows.append();
    const page = this.rows.writablePageOf(row);
    const at = this.rows.startOf(row);
    copy128(page, at + Word.KEY, key, 0);
    page[at + Word.KIND] = kind;
    page[at + Word.VALUE] = ref;
    page[at + Word.PREVIOUS] = previous + 1;
    this.indexRow(row);
  }

  /** Builds the index after the rows were restored. */
  indexAll(): void {
    for (let row = 0; row < this.rows.rows; row++) this.indexRow(row);
  }

  /** Removes the rows from `count` on. */
  truncate(count: number): void {
    for (let row = this.rows.rows - 1; row >= count; row--) {
      const hash = this.hashOfRow(row);
      const previous = this.wordOf(row, Word.PREVIOUS);
      this.index.remove(hash, row + 1);
      if (previous !== 0) this.index.insert(hash, previous);
      this.supersededBytes -= this.bytesAt(previous - 1);
    }
    this.rows.truncate(count);
  }

  private indexRow(row: number): void {
    const hash = this.hashOfRow(row);
    const previous = this.wordOf(row, Word.PREVIOUS);
    if (previous !== 0) this.index.remove(hash, previous);
    this.supersededBytes += this.bytesAt(previous - 1);
    this.index.insert(hash, row + 1);
    this.usedKinds[this.kindAt(row)] = true;
  }

  private newestRow(kind: NoteKind, key: Uint32Array): number {
    if (this.usedKinds[kind] !== true) return -1;
    const matches = (number: number): boolean =>
      this.kindAt(number - 1) === kind && key.every((part, i) => this.wordOf(number - 1, i) === part);
    return this.index.find(this.hashOf(kind, key), matches) - 1;
  }

  private kindAt(row: number): NoteKind {
    return (this.wordOf(row, Word.KIND) & ~IN_CHAIN) as NoteKind;
  }

  private isInChain(row: number): boolean {
    return (this.wordOf(row, Word.KIND) & IN_CHAIN) !== 0;
  }

  private keyAt(row: number): Uint32Array {
    const start = this.rows.startOf(row) + Word.KEY;
    return this.rows.pageOf(row).subarray(start, start + 4);
  }

  private isNewest(row: number): boolean {
    return this.index.find(this.hashOfRow(row), (number) => number === row + 1) !== 0;
  }

  /** The size of a row and its value; 0 for row -1. */
  private bytesAt(row: number): number {
    if (row < 0) return 0;
    const ref = this.wordOf(row, Word.VALUE);
    return 4 * NOTE_WORDS + (ref === 0 ? 0 : this.arena.lengthOf(ref));
  }

  private valueAt(row: number): Buffer {
    const ref = this.wordOf(row, Word.VALUE);
    if (this.isInChain(row)) return this.chains.read(ref);
    return ref === 0 ? Buffer.alloc(0) : this.arena.copyOf(ref);
  }

  private hashOfRow(row: number): number {
    return this.hashOf(this.kindAt(row), this.rows.pageOf(row), this.rows.startOf(row) + Word.KEY);
  }

  private hashOf(kind: number, key: Uint32Array, at = 0): number {
    return hashWords(word(key, at), word(key, at + 1), word(key, at + 2), word(key, at + 3), this.seed ^ kind);
  }

  private wordOf(row: number, at: number): number {
    return word(this.rows.pageOf(row), this.rows.startOf(row) + at);
  }
}
