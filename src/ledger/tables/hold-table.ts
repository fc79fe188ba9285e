import { bufferOf } from '../../platform/values';
import { invariant } from '../invariant';
import { HashIndex, hashWords } from '../containers/hash-index';
import { type Journal } from '../containers/journal';
import { NoteOwner, type NoteRows, noteKey } from './note-rows';
import { PagedRows } from '../containers/paged-rows';
import { SortedPairs } from '../containers/sorted-pairs';
import { copy128, highWord, joinWords, lowWord, readWord, toBigInt128, word, WORD_RANGE } from '../codecs/words';

export const HOLD_WORDS = 14;
const HOLD_PAGE_SHIFT = 14;
/** Holds leave the table in blocks, so that they share an entry in the spill store's index. */
const BLOCK_HOLDS = 8;
const HOLD_BYTES = 4 * HOLD_WORDS;
const Word = {
  /** Row of the pending transfer. */
  TRANSFER: 0,
  STATUS: 1,
  /** Microseconds since the Unix epoch; 0 if the hold never expires. */
  EXPIRES_AT: 2,
  /**
   * The amount on hold in minor units. If the hold has ended, this is the amount that was on hold just before the end.
   */
  AMOUNT: 4,
  /** Row of the transfer that posted or voided the hold, plus 1; 0 if there is none. */
  RESOLVER: 8,
  /** Offset of the record that resolved the hold. */
  RESOLVED_AT: 9,
  /** Until then, that word has the number of the hold's payment in SpendingTable, or 0. */
  PAYMENT: 9,
  /**
   * The row number, plus 1, of the last transfer that changed the hold and left it open. That transfer's extras refer
   * to the previous change.
   */
  LAST_CHANGE: 11,
  /**
   * The hold's account handles. They are stored here so that expiring the hold does not require reading the pending
   * transfer, which may no longer be in memory.
   */
  DEBIT: 12,
  CREDIT: 13,
} as const;

/** Beside each row are four 16-bit fields with the upper bits of its numbers. */
const UPPER_WORDS = 2;
const UPPER_BYTES = 4 * UPPER_WORDS;
const Upper = { TRANSFER: 0, RESOLVER: 1, LAST_CHANGE: 2, NUMBER: 3 } as const;
type Upper = (typeof Upper)[keyof typeof Upper];

export const HoldStatus = { PENDING: 0, POSTED: 1, VOIDED: 2, EXPIRED: 3 } as const;
export type HoldStatus = (typeof HoldStatus)[keyof typeof HoldStatus];
/** A flag beside the status POSTED or VOIDED; see `isUsedUp`. */
const USED_UP = 0x100;
/** Flags beside POSTED or VOIDED: whether the request named the hold, or its whole transaction. Rules version 7 added them. */
export const EndScope = { UNKNOWN: 0, HOLD: 0x200, TRANSACTION: 0x400 } as const;
export type EndScope = (typeof EndScope)[keyof typeof EndScope];
const END_SCOPE = EndScope.HOLD | EndScope.TRANSACTION;

/**
 * The holds of pending transfers, numbered 1, 2, 3 … in the order of creation. A row no longer changes once its hold
 * has ended.
 * From rules version 5 on, a block of holds moves to NoteRows once all of them have ended, and the last rows fill the gaps.
 * The upper bits of the block's holds follow their rows, unless they are all zero.
 */
export class HoldTable {
  readonly rows = new PagedRows(HOLD_WORDS, HOLD_PAGE_SHIFT);

  /** From rules version 5 on: the number of the hold in each row. */
  readonly numbers = new PagedRows(1, HOLD_PAGE_SHIFT);
  /** The upper bits for the first of `rows`. Those of all further rows are zero, so this stays empty in most ledgers. */
  readonly uppers = new PagedRows(UPPER_WORDS, HOLD_PAGE_SHIFT);
  /** The number of holds that have moved to NoteRows. */
  storedCount = 0;
  /** Finds the holds that are not in the row `hold - 1`. */
  private readonly index = new HashIndex();
  /** The holds that may have ended during this batch. */
  private readonly endedHolds = new Set<number>();
  /** The pending holds up to `listedCount`, by account. These change only after a batch, so they need no rollback. */
  private readonly pending = { debit: new SortedPairs(), credit: new SortedPairs() };
  private listedCount = 0;
  private lastFound = 0;
  private readonly storedRow = new Uint32Array(HOLD_WORDS);
  private readonly storedUppers = new Uint32Array(UPPER_WORDS);
  /** The row that `pageOf` or `writablePageOf` returned last, or -1 for a stored one, and where it begins in its page. */
  private row = 0;
  private start = 0;

  constructor(
    private readonly journal: Journal,
    private readonly stored: NoteRows,
  ) {}

  get count(): number {
    return this.rows.rows + this.storedCount;
  }

  /** The number of whole blocks in `rows`, while no hold has moved. */
  get fullBlocks(): number {
    return Math.floor(this.rows.rows / BLOCK_HOLDS);
  }

  add(transfer: number, debit: number, credit: number, amount: Uint32Array, expiresAt: number): number {
    const row = this.rows.append();
    const page = this.rows.writablePageOf(row);
    const at = this.rows.startOf(row);
    page[at + Word.TRANSFER] = transfer;
    this.setUpper(row, Upper.TRANSFER, transfer);
    page[at + Word.EXPIRES_AT] = lowWord(expiresAt);
    page[at + Word.EXPIRES_AT + 1] = highWord(expiresAt);
    copy128(page, at + Word.AMOUNT, amount, 0);
    page[at + Word.DEBIT] = debit;
    page[at + Word.CREDIT] = credit;
    if (this.stored.isActive()) this.assign(this.numbers.append(), this.count);
    return this.count;
  }

  /** @param resolver row of the transfer that posts or voids the hold; -1 if it expires */
  resolve(hold: number, status: HoldStatus, resolver: number, offset: number): void {
    const page = this.writablePageOf(hold);
    const at = this.start;
    if (this.stored.isActive()) this.endedHolds.add(hold);
    page[at + Word.STATUS] = status;
    this.setRow(page, Word.RESOLVER, Upper.RESOLVER, resolver + 1);
    page[at + Word.RESOLVED_AT] = lowWord(offset);
    page[at + Word.RESOLVED_AT + 1] = highWord(offset);
  }

  /** Changes a hold that stays open, on behalf of the transfer in `row`. */
  change(hold: number, row: number, amount: Uint32Array, expiresAt = this.expiresAt(hold)): void {
    const page = this.writablePageOf(hold);
    const at = this.start;
    copy128(page, at + Word.AMOUNT, amount, 0);
    page[at + Word.EXPIRES_AT] = lowWord(expiresAt);
    page[at + Word.EXPIRES_AT + 1] = highWord(expiresAt);
    this.setRow(page, Word.LAST_CHANGE, Upper.LAST_CHANGE, row + 1);
  }

  /** Valid only while the hold is pending. */
  payment(hold: number): number {
    return this.wordOf(hold, Word.PAYMENT);
  }

  setPayment(hold: number, payment: number): void {
    const page = this.writablePageOf(hold);
    page[this.start + Word.PAYMENT] = payment;
  }

  /** From rules version 5 on: returns the first `limit` pending holds of an account after the hold `after`. */
  pendingOf(account: number, side: 'debit' | 'credit' | undefined, after: number, limit: number): number[] {
    const lists = side ? [this.pending[side]] : Object.values(this.pending);
    return lists
      .flatMap((list) => list.valuesOf(account, after, limit))
      .sort((a, b) => a - b)
      .slice(0, limit);
  }

  /** Yields at least the pending holds of the accounts, also during a batch or a dry run, and under any rules. */
  *candidatesOf(accounts: Iterable<number>): Generator<number> {
    for (const account of accounts) yield* this.pendingOf(account, undefined, 0, Infinity);
    for (let hold = this.listedCount + 1; hold <= this.count; hold++) yield hold;
  }

  /** Row of the last transfer that changed the hold and left it open, or -1. */
  lastChange(hold: number): number {
    return this.rowIn(hold, Word.LAST_CHANGE, Upper.LAST_CHANGE) - 1;
  }

  transfer(hold: number): number {
    return this.rowIn(hold, Word.TRANSFER, Upper.TRANSFER);
  }

  debit(hold: number): number {
    return this.wordOf(hold, Word.DEBIT);
  }

  credit(hold: number): number {
    return this.wordOf(hold, Word.CREDIT);
  }

  status(hold: number): HoldStatus {
    return (this.wordOf(hold, Word.STATUS) & ~(USED_UP | END_SCOPE)) as HoldStatus;
  }

  /** Whether a post with `keep_rest`, or a partial void of its transaction, has ended the hold, from rules version 7 on. */
  isUsedUp(hold: number): boolean {
    return (this.wordOf(hold, Word.STATUS) & USED_UP) !== 0;
  }

  /** Call this after `resolve`. */
  setUsedUp(hold: number): void {
    const page = this.writablePageOf(hold);
    page[this.start + Word.STATUS] = (page[this.start + Word.STATUS] as number) | USED_UP;
  }

  endScope(hold: number): EndScope {
    return (this.wordOf(hold, Word.STATUS) & END_SCOPE) as EndScope;
  }

  /** Call this after `resolve`. */
  setEndScope(hold: number, scope: EndScope): void {
    const page = this.writablePageOf(hold);
    page[this.start + Word.STATUS] = (page[this.start + Word.STATUS] as number) | scope;
  }

  /** Whether a record with an offset below this one has ended the hold. */
  endedBefore(hold: number, offset: number): boolean {
    if (this.isPending(hold)) return false;
    return joinWords(this.wordOf(hold, Word.RESOLVED_AT), this.wordOf(hold, Word.RESOLVED_AT + 1)) < offset;
  }

  /** Microseconds since the Unix epoch; 0 if the hold never expires. */
  expiresAt(hold: number): number {
    return joinWords(this.wordOf(hold, Word.EXPIRES_AT), this.wordOf(hold, Word.EXPIRES_AT + 1));
  }

  /** Whether the hold's timeout has passed at `time`. */
  isDue(hold: number, time: number): boolean {
    const expiresAt = this.expiresAt(hold);
    return expiresAt !== 0 && expiresAt <= time;
  }

  /** Row of the transfer that posted or voided the hold, or -1. */
  resolver(hold: number): number {
    return this.rowIn(hold, Word.RESOLVER, Upper.RESOLVER) - 1;
  }

  amount(hold: number): bigint {
    return toBigInt128(this.pageOf(hold), this.start + Word.AMOUNT);
  }

  copyAmount(hold: number, target: Uint32Array): void {
    copy128(target, 0, this.pageOf(hold), this.start + Word.AMOUNT);
  }

  /** Unlike `status`, this never needs the spill store. */
  isPending(hold: number): boolean {
    const row = this.rowOf(hold);
    return row >= 0 && this.rows.pageOf(row)[this.rows.startOf(row) + Word.STATUS] === HoldStatus.PENDING;
  }

  /** The number of the hold in a row. */
  numberAt(row: number): number {
    const { numbers } = this;
    if (row >= numbers.rows) return row + 1;
    const low = word(numbers.pageOf(row), numbers.startOf(row));
    return row < this.uppers.rows ? joinWords(low, this.upperAt(row, Upper.NUMBER)) : low;
  }

  /** See NoteRows.touch. */
  touch(hold: number): void {
    if (hold !== 0 && this.rowOf(hold) < 0) this.stored.touch(NoteOwner.HOLD_BLOCK, noteKey(blockOf(hold)));
  }

  /** Call this when the rules begin to store notes. */
  beginBlocks(): void {
    for (let hold = 1; hold <= this.rows.rows; hold++) this.assign(this.numbers.append(), hold);
    this.listedCount = this.storedCount;
    this.listNewHolds();
  }

  /** Updates the lists of pending holds, and moves the blocks whose last hold has ended. This cannot be rolled back. */
  afterBatch(): void {
    this.listNewHolds();
    if (this.endedHolds.size === 0) return;
    const blocks = new Set<number>();
    for (const hold of this.endedHolds) {
      blocks.add(blockOf(hold));
      if (this.rowOf(hold) < 0 || this.isPending(hold)) continue;
      this.pending.debit.delete(this.debit(hold), hold);
      this.pending.credit.delete(this.credit(hold), hold);
    }
    // A dry run also adds to the set, so its order can differ between nodes.
    for (const block of [...blocks].sort((a, b) => b - a)) this.storeIfEnded(block);
    this.endedHolds.clear();
  }

  storeIfEnded(block: number): void {
    const first = block * BLOCK_HOLDS + 1;
    for (let hold = first; hold < first + BLOCK_HOLDS; hold++) if (this.rowOf(hold) < 0 || this.isPending(hold)) return;
    const bytes = Buffer.allocUnsafe(BLOCK_HOLDS * HOLD_BYTES);
    let uppers: Uint32Array | undefined;
    for (let i = BLOCK_HOLDS - 1; i >= 0; i--) {
      const row = this.rowOf(first + i);
      bytes.set(bufferOf(this.wordsAt(row)), i * HOLD_BYTES);
      for (let j = 0; j < UPPER_WORDS; j++) {
        const upper = this.upperWord(row, j);
        if (upper !== 0) (uppers ??= new Uint32Array(BLOCK_HOLDS * UPPER_WORDS))[i * UPPER_WORDS + j] = upper;
      }
      this.remove(row);
    }
    this.storedCount += BLOCK_HOLDS;
    this.stored.addBlock(NoteOwner.HOLD_BLOCK, block, uppers ? Buffer.concat([bytes, bufferOf(uppers)]) : bytes);
  }

  /** Removes the holds that were added since there were `count`. */
  truncate(count: number): void {
    this.truncateRows(count - this.storedCount);
  }

  /** Returns `uppers` with a row for every hold, because its length otherwise differs between nodes. */
  completeUppers(): PagedRows {
    while (this.uppers.rows < this.rows.rows) this.uppers.append();
    return this.uppers;
  }

  /** Builds the indexes after the rows were restored. */
  indexAll(): void {
    for (let row = 0; row < this.numbers.rows; row++) {
      this.assign(row, this.numberAt(row));
      this.listIfPending(this.numberAt(row));
    }
    this.listedCount = this.numbers.rows + this.storedCount;
  }

  private listNewHolds(): void {
    while (this.listedCount < this.count) this.listIfPending(++this.listedCount);
  }

  private listIfPending(hold: number): void {
    if (!this.isPending(hold)) return;
    this.pending.debit.add(this.debit(hold), hold);
    this.pending.credit.add(this.credit(hold), hold);
  }

  private remove(row: number): void {
    const last = this.rows.rows - 1;
    if (row !== last) {
      this.unindex(row);
      this.rows.writablePageOf(row).set(this.wordsAt(last), this.rows.startOf(row));
      for (let i = 0; row < this.uppers.rows && i < UPPER_WORDS; i++)
        this.uppers.writablePageOf(row)[this.uppers.startOf(row) + i] = this.upperWord(last, i);
      this.assign(row, this.numberAt(last));
    }
    this.truncateRows(last);
  }

  private truncateRows(rows: number): void {
    this.rows.truncate(rows);
    for (let row = rows; row < this.numbers.rows; row++) this.unindex(row);
    if (this.numbers.rows > rows) this.numbers.truncate(rows);
    if (this.uppers.rows > rows) this.uppers.truncate(rows);
  }

  private assign(row: number, hold: number): void {
    this.numbers.writablePageOf(row)[this.numbers.startOf(row)] = hold;
    this.setUpper(row, Upper.NUMBER, hold);
    if (hold !== row + 1) this.index.insert(hashOf(hold), row + 1);
  }

  private unindex(row: number): void {
    const hold = this.numberAt(row);
    if (hold !== row + 1) this.index.remove(hashOf(hold), row + 1);
  }

  /** Returns -1 if the hold is not in `rows`. */
  private rowOf(hold: number): number {
    if (hold >= 1 && hold <= this.rows.rows && this.numberAt(hold - 1) === hold) return hold - 1;
    return this.search(hold);
  }

  /** A request reads many fields of one hold, so the last result is tried first. */
  private search(hold: number): number {
    const { lastFound } = this;
    if (lastFound < this.numbers.rows && this.numberAt(lastFound) === hold) return lastFound;
    const row = this.index.find(hashOf(hold), (number) => this.numberAt(number - 1) === hold) - 1;
    if (row >= 0) this.lastFound = row;
    return row;
  }

  private wordsAt(row: number): Uint32Array {
    return this.rows.pageOf(row).subarray(this.rows.startOf(row), this.rows.startOf(row) + HOLD_WORDS);
  }

  private pageOf(hold: number): Uint32Array {
    const row = (this.row = this.rowOf(hold));
    this.start = row < 0 ? 0 : this.rows.startOf(row);
    if (row >= 0) return this.rows.pageOf(row);
    const [block, i] = [this.stored.block(NoteOwner.HOLD_BLOCK, blockOf(hold)), (hold - 1) % BLOCK_HOLDS];
    bufferOf(this.storedRow).set(block.subarray(i * HOLD_BYTES, (i + 1) * HOLD_BYTES));
    const from = BLOCK_HOLDS * HOLD_BYTES + i * UPPER_BYTES;
    for (let j = 0; j < UPPER_WORDS; j++)
      this.storedUppers[j] = from < block.length ? readWord(block, from + 4 * j) : 0;
    return this.storedRow;
  }

  private writablePageOf(hold: number): Uint32Array {
    const row = (this.row = this.rowOf(hold));
    invariant(row >= 0, 'A hold that has ended must not change.');
    this.journal.saveRow(this.rows, row);
    this.start = this.rows.startOf(row);
    return this.rows.writablePageOf(row);
  }

  private wordOf(hold: number, at: number): number {
    return word(this.pageOf(hold), this.start + at);
  }

  /** Reads a field that refers to a row of the transfer table. */
  private rowIn(hold: number, at: number, field: Upper): number {
    const low = this.wordOf(hold, at);
    const high = this.row < 0 ? upperIn(this.storedUppers, 0, field) : this.upperAt(this.row, field);
    return high === 0 ? low : joinWords(low, high);
  }

  /** @param page the last result of `writablePageOf` */
  private setRow(page: Uint32Array, at: number, field: Upper, value: number): void {
    page[this.start + at] = value;
    if (this.isNarrow(this.row, value)) return;
    this.journal.saveRow(this.completeUppers(), this.row);
    this.setUpper(this.row, field, value);
  }

  /** Whether neither the row nor the value has upper bits. */
  private isNarrow(row: number, value: number): boolean {
    return row >= this.uppers.rows && value < WORD_RANGE;
  }

  private upperAt(row: number, field: Upper): number {
    return row < this.uppers.rows ? upperIn(this.uppers.pageOf(row), this.uppers.startOf(row), field) : 0;
  }

  private upperWord(row: number, at: number): number {
    return row < this.uppers.rows ? word(this.uppers.pageOf(row), this.uppers.startOf(row) + at) : 0;
  }

  private setUpper(row: number, field: Upper, value: number): void {
    if (this.isNarrow(row, value)) return;
    const change = highWord(value) ^ this.upperAt(row, field);
    const [page, at] = [this.completeUppers().writablePageOf(row), this.uppers.startOf(row) + (field >> 1)];
    page[at] = word(page, at) ^ (change << (16 * (field & 1)));
  }
}

function upperIn(words: Uint32Array, start: number, field: Upper): number {
  return (word(words, start + (field >> 1)) >>> (16 * (field & 1))) & 0xffff;
}

/** Decodes the number of a hold from copies of its rows in `numbers` and, if it has one, `uppers`. */
export function holdNumberIn(number: Uint32Array, uppers: Uint32Array | undefined): number {
  return joinWords(word(number, 0), uppers ? upperIn(uppers, 0, Upper.NUMBER) : 0);
}

/** Decodes a copy of a row. Returns undefined if the hold has ended. */
export function pendingHoldIn(
  row: Uint32Array,
): { debit: number; credit: number; amount: bigint; expiresAt: number } | undefined {
  if (word(row, Word.STATUS) !== HoldStatus.PENDING) return undefined;
  return {
    debit: word(row, Word.DEBIT),
    credit: word(row, Word.CREDIT),
    amount: toBigInt128(row, Word.AMOUNT),
    expiresAt: joinWords(word(row, Word.EXPIRES_AT), word(row, Word.EXPIRES_AT + 1)),
  };
}

function blockOf(hold: number): number {
  return Math.floor((hold - 1) / BLOCK_HOLDS);
}

/** Only holds that are a multiple of 2^32 apart share a hash. */
function hashOf(hold: number): number {
  return hashWords(hold, 0, 0, 0, 0);
}
