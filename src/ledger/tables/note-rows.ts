import { copy128, highWord, joinWords, word, WORD_RANGE } from '../codecs/words';
import { invariant } from '../invariant';
import { EXTRAS_LENGTH_MASK, NOTE_RESULT, Row, RowFlag, isNoteRow } from './transfer-row';
import type { TransferTable } from './transfer-table';

/** What a set of notes describes. The numbers are stored in rows. */
export const NoteOwner = {
  /** The key is the transaction's id. All other owners have a number as their key; see `noteKey`. */
  TRANSACTION: 0,
  /** The number is the transfer's row. */
  TRANSFER: 1,
  /** Consecutive holds that have all ended. */
  HOLD_BLOCK: 2,
  /** The ids of consecutive transactions. */
  ID_BLOCK: 3,
} as const;
export type NoteOwner = (typeof NoteOwner)[keyof typeof NoteOwner];

/** The words of a note row. LENGTH is the size of all parts together. */
const Word = {
  OWNER: Row.CODE,
  VERSION: Row.USER_DATA,
  PART: Row.USER_DATA + 1,
  LENGTH: Row.AMOUNT,
  VERSION_HIGH: Row.AMOUNT + 1,
} as const;
/** A note is stored as a u8 kind, a u32 length and the value. */
const NOTE_HEADER_BYTES = 5;
const PART_BYTES = EXTRAS_LENGTH_MASK;
/** An odd multiplier, so that the versions and parts of sequential ids get different keys. */
const KEY_STEP = 0x9e3779b1;

interface Note {
  readonly kind: number;
  readonly value: Uint8Array;
  /** Whether the note supersedes the earlier notes of its kind. */
  readonly replaces: boolean;
}

export type NotesByKind = ReadonlyMap<number, Buffer>;

/** All notes of one owner, oldest first. */
interface NoteSet {
  readonly owner: NoteOwner;
  /** The key of the first row of version 0. */
  readonly key: readonly [number, number, number, number];
  /** The number of versions that have been written. */
  versions: number;
  notes: Note[];
  /** How many of the last notes have not been written yet. */
  unwritten: number;
  /** The next changed set with the same hash. */
  next: NoteSet | undefined;
}

/** Returns the key for a handle, a row or a block. */
export function noteKey(number: number): Uint32Array {
  // This is several times faster than `Uint32Array.of`.
  const key = new Uint32Array(4);
  key[0] = number;
  if (number >= WORD_RANGE) key[1] = highWord(number);
  return key;
}

/**
 * Stores notes as rows of the transfer table, so that they are hashed, spilled and prefetched like transfers
 * (docs/internals/ids.md). Changes are collected until the end of the batch. All notes of a changed owner are then
 * appended as its next version. Each version has its own key, so finding the newest of n takes about 2 log n lookups.
 */
export class NoteRows {
  /** The number of note rows in the transfer table. */
  count = 0;
  /** The sets with unwritten notes, by the hash of their key. */
  private changed = new Map<number, NoteSet>();
  /** The set of each unwritten note, in order. */
  private changes: NoteSet[] = [];
  /** The last set of each kind of owner, because a request asks for the same one several times. */
  private readonly recent: (NoteSet | undefined)[] = [undefined, undefined, undefined, undefined];
  private readonly rowKey = new Uint32Array(4);

  /** @param isActive whether the rules store notes in this way */
  constructor(
    private readonly transfers: TransferTable,
    readonly isActive: () => boolean,
  ) {}

  /** The number of notes that the current batch has added. */
  get unwritten(): number {
    return this.changes.length;
  }

  /** Whether the current batch may have added notes to the transaction whose id has this hash. */
  mayHaveUnwritten(hash: number): boolean {
    return this.changes.length > 0 && this.changed.has(hash);
  }

  /** Returns the newest value of this kind. The caller must not change it. */
  find(owner: NoteOwner, key: Uint32Array, kind: number): Uint8Array | undefined {
    if (this.count + this.changes.length === 0) return undefined;
    const { notes } = this.setOf(owner, key);
    for (let i = notes.length - 1; i >= 0; i--) if (notes[i]?.kind === kind) return notes[i]?.value;
    return undefined;
  }

  /** Returns the values of a kind whose notes do not replace each other, oldest first. */
  findAll(owner: NoteOwner, key: Uint32Array, kind: number): Uint8Array[] {
    return this.setOf(owner, key)
      .notes.filter((note) => note.kind === kind)
      .map(({ value }) => value);
  }

  /**
   * Returns the notes, by kind, of the newest written version that is old enough. All earlier versions must be old enough
   * too. Only queries may call this, because earlier versions are not prefetched.
   */
  findVersion(
    owner: NoteOwner,
    key: Uint32Array,
    isOldEnough: (notes: NotesByKind) => boolean,
  ): NotesByKind | undefined {
    const set = emptySet(owner, key);
    this.newestRows(set);
    let found: NotesByKind | undefined;
    for (let low = 0, high = set.versions, version = high - 1; low < high; version = Math.floor((low + high) / 2)) {
      const rows = this.partsOf(set, version, this.rowOf(set, version, 0, 0));
      const notes = new Map(this.notesIn(rows).map(({ kind, value }) => [kind, Buffer.from(value)]));
      if (isOldEnough(notes)) [found, low] = [notes, version + 1];
      else high = version;
    }
    return found;
  }

  /** @param value is not copied, so the caller must not change it afterwards */
  add(owner: NoteOwner, key: Uint32Array, kind: number, value: Uint8Array, replaces = true): void {
    this.addTo(this.setOf(owner, key), { kind, value, replaces });
  }

  /** Stores a block. A block is written only once, so this needs no lookup. */
  addBlock(owner: NoteOwner, number: number, value: Uint8Array): void {
    this.addTo(emptySet(owner, noteKey(number)), { kind: 0, value, replaces: false });
  }

  block(owner: NoteOwner, number: number): Uint8Array {
    const value = this.find(owner, noteKey(number), 0);
    invariant(value !== undefined, 'A block that has left its table must be in a note row.');
    return value;
  }

  /** Looks up all rows that reading or changing the owner's notes needs; see SpilledRowCache.recordMisses. */
  touch(owner: NoteOwner, key: Uint32Array): void {
    this.newestRows(emptySet(owner, key));
  }

  /** Calls `visit` with the row of every transfer that has notes. Reads the whole spill store. */
  forEachTransfer(visit: (row: number) => void): void {
    if (this.count === 0) return;
    this.transfers.forEachRow((words, at) => {
      const isFirst = versionIn(words, at) + word(words, at + Word.PART) === 0;
      if (isNoteRow(words, at) && isFirst && word(words, at + Word.OWNER) === NoteOwner.TRANSFER)
        visit(numberInKey(word(words, at + Row.ID + 1), word(words, at + Row.ID + 2)));
    });
  }

  /** Removes the newest unwritten notes, so that `unwritten` of them remain. */
  truncate(unwritten: number): void {
    while (this.changes.length > unwritten) {
      const set = this.changes.pop() as NoteSet;
      set.notes.pop();
      if (--set.unwritten > 0) continue;
      if (set.next) this.changed.set(this.hashOf(set), set.next);
      else this.changed.delete(this.hashOf(set));
    }
  }

  /** Appends a version of each changed set. This cannot be rolled back. */
  flush(): void {
    if (this.changes.length === 0) return;
    for (const set of this.changes) {
      if (set.unwritten > 0) this.write(set);
      set.unwritten = 0;
    }
    this.changes = [];
    // After `clear`, the map's discarded storage would keep the sets alive until the next full garbage collection.
    this.changed = new Map();
    this.forgetRecent();
  }

  /** Call this before a batch, so that what a query has read cannot hide a row that was not prefetched. */
  forgetRecent(): void {
    this.recent.fill(undefined);
  }

  private addTo(set: NoteSet, note: Note): void {
    set.notes.push(note);
    this.changes.push(set);
    if (set.unwritten++ > 0) return;
    const hash = this.hashOf(set);
    set.next = this.changed.get(hash);
    this.changed.set(hash, set);
  }

  private setOf(owner: NoteOwner, key: Uint32Array): NoteSet {
    const recent = this.recent[owner];
    if (recent && belongsTo(recent, owner, key)) return recent;
    const empty = emptySet(owner, key);
    let set = this.changed.get(this.hashOf(empty));
    while (set && !belongsTo(set, owner, key)) set = set.next;
    return (this.recent[owner] = set ?? this.read(empty));
  }

  private read(set: NoteSet): NoteSet {
    const rows = this.newestRows(set);
    if (rows.length > 0) set.notes = this.notesIn(rows);
    return set;
  }

  private notesIn(rows: readonly number[]): Note[] {
    invariant(!rows.includes(-1), 'All parts of a set of notes must be stored.');
    return decodeNotes(Buffer.concat(rows.map((row) => this.transfers.noteBytes(row))));
  }

  /** Returns the rows of the newest version, and sets `set.versions`. */
  private newestRows(set: NoteSet): number[] {
    let row = this.count === 0 ? -1 : this.firstRowOf(set);
    if (row < 0) return [];
    let newest = 0;
    for (let absent = set.owner >= NoteOwner.HOLD_BLOCK ? 1 : Infinity; absent > newest + 1;) {
      const version = absent === Infinity ? 2 * newest + 1 : Math.floor((newest + absent) / 2);
      const later = this.rowOf(set, version, 0, row);
      if (later < 0) absent = version;
      else [newest, row] = [version, later];
    }
    set.versions = newest + 1;
    return this.partsOf(set, newest, row);
  }

  /** Returns all rows of the version that begins with `row`. */
  private partsOf(set: NoteSet, version: number, row: number): number[] {
    const rows = [row];
    const length = this.transfers.wordOf(row, Word.LENGTH);
    for (let part = 1; part * PART_BYTES < length; part++) rows.push(this.rowOf(set, version, part, row));
    return rows;
  }

  private firstRowOf(set: NoteSet): number {
    if (set.owner === NoteOwner.TRANSFER) return this.rowOf(set, 0, 0, numberInKey(set.key[1], set.key[2]));
    if (set.owner === NoteOwner.TRANSACTION) return this.rowOf(set, 0, 0, 0);
    // A block that is still in memory is not prefetched, so the spill store must not be asked for its second copy.
    const inMemory = this.rowOf(set, 0, 0, this.transfers.rows.first);
    return inMemory >= 0 ? inMemory : this.rowOf(set, 0, 0, 0);
  }

  /** @param from the row cannot be older than this one, which often rules out the spill store */
  private rowOf(set: NoteSet, version: number, part: number, from: number): number {
    const { transfers } = this;
    for (const row of transfers.rowsWithKey(this.keyOf(set, version, part), from)) {
      const [words, at] = [transfers.pageOf(row), transfers.startOf(row)];
      const isSamePart = versionIn(words, at) === version && words[at + Word.PART] === part;
      if (isNoteRow(words, at) && isSamePart && words[at + Word.OWNER] === set.owner) return row;
    }
    return -1;
  }

  private write(set: NoteSet): void {
    const { transfers } = this;
    const length = encodeNotes(set.notes);
    for (let part = 0, from = 0; from < length; part++, from += PART_BYTES) {
      const key = this.keyOf(set, set.versions, part);
      const row = transfers.appendEmpty(transfers.hashOf(key, 0));
      const words = transfers.rows.pageOf(row);
      const at = transfers.rows.startOf(row);
      copy128(words, at + Row.ID, key, 0);
      words[at + Word.OWNER] = set.owner;
      words[at + Word.VERSION] = set.versions;
      words[at + Word.VERSION_HIGH] = highWord(set.versions);
      words[at + Word.PART] = part;
      words[at + Word.LENGTH] = length;
      // The flag keeps a lookup of a UUID from finding the row.
      transfers.setOutcome(row, NOTE_RESULT, RowFlag.TEXT_ID, -1, 0);
      const size = Math.min(PART_BYTES, length - from);
      const { page, start } = transfers.extras.reserve(row, size);
      page.set(new Uint8Array(encodedMemory, from, size), start);
      this.count++;
    }
  }

  /** The result is valid until the next call. */
  private keyOf({ key }: NoteSet, version: number, part: number): Uint32Array {
    const { rowKey } = this;
    rowKey[0] = key[0];
    rowKey[1] = key[1];
    rowKey[2] = key[2] + Math.imul(part, KEY_STEP);
    rowKey[3] = key[3] + Math.imul(version, KEY_STEP);
    return rowKey;
  }

  private hashOf(set: NoteSet): number {
    return this.transfers.hashOf(this.keyOf(set, 0, 0), 0);
  }
}

function versionIn(words: Uint32Array, at: number): number {
  return joinWords(word(words, at + Word.VERSION), word(words, at + Word.VERSION_HIGH));
}

/** Takes the second and the third word of a numbered key. */
function numberInKey(second: number, third: number): number {
  return joinWords(third, second & 0xffff);
}

/**
 * A numbered key begins with four zero bytes and the upper 16 bits of its number. As the time of a UUIDv7, that is in the
 * first minutes of 1970, so a new UUIDv7 can still skip the filters of older runs.
 */
function emptySet(owner: NoteOwner, id: Uint32Array): NoteSet {
  const key: NoteSet['key'] =
    owner === NoteOwner.TRANSACTION
      ? [word(id, 0), word(id, 1), word(id, 2), word(id, 3)]
      : [0, (owner << 24) | (word(id, 1) & 0xffff), word(id, 0), 0];
  return { owner, key, versions: 0, notes: [], unwritten: 0, next: undefined };
}

function belongsTo({ owner: actual, key }: NoteSet, owner: NoteOwner, id: Uint32Array): boolean {
  if (actual !== owner) return false;
  if (owner !== NoteOwner.TRANSACTION) return key[2] === id[0] && (key[1] & 0xffff) === id[1];
  return key[0] === id[0] && key[1] === id[1] && key[2] === id[2] && key[3] === id[3];
}

/** While a set is encoded: for each kind, the position of the oldest note that still applies. */
const firstCurrent = new Uint32Array(256);

/** The set that was encoded last. The memory grows to the size of the largest set. */
let encodedMemory = new ArrayBuffer(PART_BYTES);
let encoded = Buffer.from(encodedMemory);

/** Encodes the notes that still apply into `encoded`, and returns their length. */
function encodeNotes(notes: readonly Note[]): number {
  let capacity = 0;
  for (const { kind, value } of notes) {
    firstCurrent[kind] = 0;
    capacity += NOTE_HEADER_BYTES + value.length;
  }
  if (capacity > encoded.length) encoded = Buffer.from((encodedMemory = new ArrayBuffer(capacity)));
  for (let i = 0; i < notes.length; i++) if (notes[i]!.replaces) firstCurrent[notes[i]!.kind] = i;
  let at = 0;
  for (let i = 0; i < notes.length; i++) {
    const { kind, value } = notes[i]!;
    if (i < word(firstCurrent, kind)) continue;
    encoded[at] = kind;
    encoded.set(value, encoded.writeUInt32LE(value.length, at + 1));
    at += NOTE_HEADER_BYTES + value.length;
  }
  return at;
}

function decodeNotes(bytes: Buffer): Note[] {
  const notes: Note[] = [];
  for (let at = 0; at < bytes.length;) {
    const end = at + NOTE_HEADER_BYTES + bytes.readUInt32LE(at + 1);
    notes.push({ kind: bytes.readUInt8(at), value: bytes.subarray(at + NOTE_HEADER_BYTES, end), replaces: false });
    at = end;
  }
  return notes;
}
