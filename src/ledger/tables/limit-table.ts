import { PagedRows } from '../containers/paged-rows';
import { compare128, copy128, fromBigInt128, toBigInt128, word } from '../codecs/words';

/**
 * A row has one word of flags, followed by the absolute values of the minimum and the maximum. Each value takes four
 * words.
 */
export const LIMIT_WORDS = 9;
export const LIMIT_PAGE_SHIFT = 12;
export const HAS_MINIMUM = 1;
export const HAS_MAXIMUM = 2;
/** Marks a row that only one account refers to. */
const IS_PRIVATE = 4;
/** The positions of the limits in a row. A minimum is never positive, so its sign is not stored. */
export const MINIMUM_WORD = 1;
export const MAXIMUM_WORD = 5;

/**
 * Pairs of a minimum and a maximum balance. Accounts refer to a pair by its row, so that all accounts with the default
 * limits share one row. Shared rows never change.
 */
export class LimitTable {
  readonly rows = new PagedRows(LIMIT_WORDS, LIMIT_PAGE_SHIFT);

  /**
   * Adds a row and returns its number. Limits are in minor units, and undefined means no limit. The minimum is never
   * positive and the maximum never negative.
   */
  add(minimum: bigint | undefined, maximum: bigint | undefined): number {
    return this.write(this.rows.append(), 0, minimum, maximum);
  }

  /** Changes the limits of the account that has `row`, and returns its new row. Only the first change adds a row. */
  replace(row: number, minimum: bigint | undefined, maximum: bigint | undefined): number {
    const isPrivate = (word(this.rows.pageOf(row), this.rows.startOf(row)) & IS_PRIVATE) !== 0;
    return this.write(isPrivate ? row : this.rows.append(), IS_PRIVATE, minimum, maximum);
  }

  private write(row: number, flags: number, minimum: bigint | undefined, maximum: bigint | undefined): number {
    const page = this.rows.writablePageOf(row);
    const at = this.rows.startOf(row);
    page[at] = flags | (minimum === undefined ? 0 : HAS_MINIMUM) | (maximum === undefined ? 0 : HAS_MAXIMUM);
    fromBigInt128(page, at + MINIMUM_WORD, -(minimum ?? 0n));
    fromBigInt128(page, at + MAXIMUM_WORD, maximum ?? 0n);
    return row;
  }

  minimum(row: number): bigint | undefined {
    const page = this.rows.pageOf(row);
    const at = this.rows.startOf(row);
    return word(page, at) & HAS_MINIMUM ? -toBigInt128(page, at + MINIMUM_WORD) : undefined;
  }

  maximum(row: number): bigint | undefined {
    const page = this.rows.pageOf(row);
    const at = this.rows.startOf(row);
    return word(page, at) & HAS_MAXIMUM ? toBigInt128(page, at + MAXIMUM_WORD) : undefined;
  }

  /** Whether an account with a balance of zero may be debited by `amount`. */
  allowsFirstDebit(row: number, amount: Uint32Array, at: number): boolean {
    const page = this.rows.pageOf(row);
    const start = this.rows.startOf(row);
    return (word(page, start) & HAS_MINIMUM) === 0 || compare128(amount, at, page, start + MINIMUM_WORD) <= 0;
  }

  /**
   * Writes the amount by which an account with a balance of zero may be debited.
   * @returns false if there is no minimum, in which case any amount may be debited
   */
  firstAvailable(row: number, target: Uint32Array): boolean {
    const page = this.rows.pageOf(row);
    const start = this.rows.startOf(row);
    if ((word(page, start) & HAS_MINIMUM) === 0) return false;
    copy128(target, 0, page, start + MINIMUM_WORD);
    return true;
  }

  /** Whether an account with a balance of zero may be credited by `amount`. */
  allowsFirstCredit(row: number, amount: Uint32Array, at: number): boolean {
    const page = this.rows.pageOf(row);
    const start = this.rows.startOf(row);
    return (word(page, start) & HAS_MAXIMUM) === 0 || compare128(amount, at, page, start + MAXIMUM_WORD) <= 0;
  }
}
