import { type Journal } from './journal';
import { PagedRows } from './paged-rows';
import { copy128, highWord, joinWords, lowWord, toBigInt128, word } from '../commands/words';

export const HOLD_WORDS = 14;
const HOLD_PAGE_SHIFT = 14;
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

export const HoldStatus = { PENDING: 0, POSTED: 1, VOIDED: 2, EXPIRED: 3 } as const;
export type HoldStatus = (typeof HoldStatus)[keyof typeof HoldStatus];

/**
 * The holds of pending transfers, numbered 1, 2, 3 … in the order of creation. A row no longer changes once its hold
 * has ended.
 */
export class HoldTable {
  readonly rows = new PagedRows(HOLD_WORDS, HOLD_PAGE_SHIFT);

  constructor(private readonly journal: Journal) {}

  get count(): number {
    return this.rows.rows;
  }

  add(transfer: number, debit: number, credit: number, amount: Uint32Array, expiresAt: number): number {
    const row = this.rows.append();
    const page = this.rows.writablePageOf(row);
    const at = this.rows.startOf(row);
    page[at + Word.TRANSFER] = transfer;
    page[at + Word.EXPIRES_AT] = lowWord(expiresAt);
    page[at + Word.EXPIRES_AT + 1] = highWord(expiresAt);
    copy128(page, at + Word.AMOUNT, amount, 0);
    page[at + Word.DEBIT] = debit;
    page[at + Word.CREDIT] = credit;
    return row + 1;
  }

  /** @param resolver row of the transfer that posts or voids the hold; -1 if it expires */
  resolve(hold: number, status: HoldStatus, resolver: number, offset: number): void {
    this.journal.saveRow(this.rows, hold - 1);
    const page = this.rows.writablePageOf(hold - 1);
    const at = this.rows.startOf(hold - 1);
    page[at + Word.STATUS] = status;
    page[at + Word.RESOLVER] = resolver + 1;
    page[at + Word.RESOLVED_AT] = lowWord(offset);
    page[at + Word.RESOLVED_AT + 1] = highWord(offset);
  }

  /** Changes a hold that stays open, on behalf of the transfer in `row`. */
  change(hold: number, row: number, amount: Uint32Array, expiresAt = this.expiresAt(hold)): void {
    this.journal.saveRow(this.rows, hold - 1);
    const page = this.rows.writablePageOf(hold - 1);
    const at = this.rows.startOf(hold - 1);
    copy128(page, at + Word.AMOUNT, amount, 0);
    page[at + Word.EXPIRES_AT] = lowWord(expiresAt);
    page[at + Word.EXPIRES_AT + 1] = highWord(expiresAt);
    page[at + Word.LAST_CHANGE] = row + 1;
  }

  /** Row of the last transfer that changed the hold and left it open, or -1. */
  lastChange(hold: number): number {
    return this.wordOf(hold, Word.LAST_CHANGE) - 1;
  }

  transfer(hold: number): number {
    return this.wordOf(hold, Word.TRANSFER);
  }

  debit(hold: number): number {
    return this.wordOf(hold, Word.DEBIT);
  }

  credit(hold: number): number {
    return this.wordOf(hold, Word.CREDIT);
  }

  status(hold: number): HoldStatus {
    return this.wordOf(hold, Word.STATUS) as HoldStatus;
  }

  /** Microseconds since the Unix epoch; 0 if the hold never expires. */
  expiresAt(hold: number): number {
    return joinWords(this.wordOf(hold, Word.EXPIRES_AT), this.wordOf(hold, Word.EXPIRES_AT + 1));
  }

  /** Row of the transfer that posted or voided the hold, or -1. */
  resolver(hold: number): number {
    return this.wordOf(hold, Word.RESOLVER) - 1;
  }

  amount(hold: number): bigint {
    return toBigInt128(this.rows.pageOf(hold - 1), this.rows.startOf(hold - 1) + Word.AMOUNT);
  }

  copyAmount(hold: number, target: Uint32Array): void {
    copy128(target, 0, this.rows.pageOf(hold - 1), this.rows.startOf(hold - 1) + Word.AMOUNT);
  }

  private wordOf(hold: number, at: number): number {
    return word(this.rows.pageOf(hold - 1), this.rows.startOf(hold - 1) + at);
  }
}
