import {
  ACCOUNT_HAS_HOLDS,
  ColdWord,
  HOT_PAGE_SHIFT,
  HOT_WORDS,
  HotWord,
  ACCOUNT_WAS_FORCED,
} from '../tables/account-table';
import { MAX_MINOR } from '../commands/amounts';
import { invariant } from '../invariant';
import {
  HAS_MAXIMUM,
  HAS_MINIMUM,
  LIMIT_PAGE_SHIFT,
  LIMIT_WORDS,
  MAXIMUM_WORD,
  MINIMUM_WORD,
} from '../tables/limit-table';
import { type Tables } from '../tables/tables';
import { add128, compare128, copy128, fromBigInt128, subtract128, toBigInt128, word, isZero128 } from '../codecs/words';

const HOT_MASK = (1 << HOT_PAGE_SHIFT) - 1;
const LIMIT_MASK = (1 << LIMIT_PAGE_SHIFT) - 1;
const WORD_RANGE = 0x1_0000_0000;
/**
 * A 128-bit number is small if it is below 2^52. Its second word is then below this limit, and its two upper words are
 * zero. The sum of two small numbers is exact as a double.
 */
const SMALL_AMOUNT_HIGH_WORD_LIMIT = 1 << 20;

/**
 * After every change both balances are read back from the table. Otherwise a write to a page that the table no longer
 * uses would silently create or lose money.
 */
const POST_CHECK_MESSAGE = 'After a transfer is posted, the table must contain the new totals of both accounts.';
const HOLD_CHECK_MESSAGE = 'After a hold is changed, the table must contain the new totals of both accounts.';

/** Indexes into `scratch` of the operands of a comparison. */
const LEFT_OPERAND = 0;
const RIGHT_OPERAND = 4;
const MAX_TOTAL = 8;

/**
 * Checks the balance limits (rule 7 of docs/rules-of-money.md), and makes every change to an account's posted and
 * pending totals. Comparisons are between sums of non-negative numbers. Each sum is below 2·10^38 and thus below 2^128,
 * so nothing overflows.
 */
export class Posting {
  private readonly scratch = new Uint32Array(12);

  constructor(private readonly tables: Tables) {
    fromBigInt128(this.scratch, MAX_TOTAL, MAX_MINOR);
  }

  /**
   * The fast path: posts the amount if all numbers are small and no rule forbids the transfer. If this method returns
   * false, nothing was changed and the full rules must decide.
   * @param debit,credit handles of two accounts that exist
   * @param amount from 1 to 2^52 - 1
   */
  postSmall(debit: number, credit: number, amount: number): boolean {
    const hot = this.tables.accounts.hot;
    if (hot.isFrozen) {
      hot.writablePageOf(debit);
      hot.writablePageOf(credit);
    }
    const debitPage = hot.pages[debit >>> HOT_PAGE_SHIFT] as Uint32Array;
    const creditPage = hot.pages[credit >>> HOT_PAGE_SHIFT] as Uint32Array;
    const d = (debit & HOT_MASK) * HOT_WORDS;
    const c = (credit & HOT_MASK) * HOT_WORDS;
    if (
      debitPage[d + HotWord.LEDGER] !== creditPage[c + HotWord.LEDGER] ||
      // An account's own limits are covered by the flags below.
      (this.tables.accounting.mayLimitSpending && this.tables.spendingPolicies.isLimited(debit)) ||
      // Each flag stands for a rule that this path does not have.
      (word(debitPage, d + HotWord.FLAGS) | word(creditPage, c + HotWord.FLAGS)) !== 0
    ) {
      return false;
    }
    const payerDebits = readSmallAmount(debitPage, d + HotWord.DEBITS_POSTED);
    const payerCredits = readSmallAmount(debitPage, d + HotWord.CREDITS_POSTED);
    const payeeDebits = readSmallAmount(creditPage, c + HotWord.DEBITS_POSTED);
    const payeeCredits = readSmallAmount(creditPage, c + HotWord.CREDITS_POSTED);
    if (payerDebits < 0 || payerCredits < 0 || payeeDebits < 0 || payeeCredits < 0) return false;
    const floor = this.smallLimit(word(debitPage, d + HotWord.LIMITS), HAS_MINIMUM, MINIMUM_WORD);
    const ceiling = this.smallLimit(word(creditPage, c + HotWord.LIMITS), HAS_MAXIMUM, MAXIMUM_WORD);
    const debits = payerDebits + amount;
    const credits = payeeCredits + amount;
    if (debits > payerCredits + floor || credits > payeeDebits + ceiling) return false;
    writeSmallAmount(debitPage, d + HotWord.DEBITS_POSTED, debits);
    writeSmallAmount(creditPage, c + HotWord.CREDITS_POSTED, credits);
    incrementVersion(debitPage, d);
    incrementVersion(creditPage, c);
    const isStored =
      readLower64Bits(hot.pages[debit >>> HOT_PAGE_SHIFT] as Uint32Array, d + HotWord.DEBITS_POSTED) === debits &&
      readLower64Bits(hot.pages[credit >>> HOT_PAGE_SHIFT] as Uint32Array, c + HotWord.CREDITS_POSTED) === credits;
    invariant(isStored, POST_CHECK_MESSAGE);
    return true;
  }

  /** Whether credits posted - minimum >= debits posted + debits pending + amount. */
  mayDebit(debit: number, amount: Uint32Array): boolean {
    const { accounts, limits } = this.tables;
    const limit = accounts.limitsOf(debit);
    const limitPage = limits.rows.pageOf(limit);
    const limitAt = limits.rows.startOf(limit);
    if ((word(limitPage, limitAt) & HAS_MINIMUM) === 0) return true;
    const hot = accounts.hot.pageOf(debit);
    const at = accounts.hot.startOf(debit);
    const s = this.scratch;
    copy128(s, LEFT_OPERAND, hot, at + HotWord.CREDITS_POSTED);
    add128(s, LEFT_OPERAND, limitPage, limitAt + MINIMUM_WORD);
    copy128(s, RIGHT_OPERAND, hot, at + HotWord.DEBITS_POSTED);
    add128(s, RIGHT_OPERAND, accounts.cold.pageOf(debit), accounts.cold.startOf(debit) + ColdWord.DEBITS_PENDING);
    add128(s, RIGHT_OPERAND, amount, 0);
    return compare128(s, LEFT_OPERAND, s, RIGHT_OPERAND) >= 0;
  }

  /** Whether debits posted + maximum >= credits posted + credits pending + amount. */
  mayCredit(credit: number, amount: Uint32Array): boolean {
    const { accounts, limits } = this.tables;
    const limit = accounts.limitsOf(credit);
    const limitPage = limits.rows.pageOf(limit);
    const limitAt = limits.rows.startOf(limit);
    if ((word(limitPage, limitAt) & HAS_MAXIMUM) === 0) return true;
    const hot = accounts.hot.pageOf(credit);
    const at = accounts.hot.startOf(credit);
    const s = this.scratch;
    copy128(s, LEFT_OPERAND, hot, at + HotWord.DEBITS_POSTED);
    add128(s, LEFT_OPERAND, limitPage, limitAt + MAXIMUM_WORD);
    copy128(s, RIGHT_OPERAND, hot, at + HotWord.CREDITS_POSTED);
    add128(s, RIGHT_OPERAND, accounts.cold.pageOf(credit), accounts.cold.startOf(credit) + ColdWord.CREDITS_PENDING);
    add128(s, RIGHT_OPERAND, amount, 0);
    return compare128(s, LEFT_OPERAND, s, RIGHT_OPERAND) >= 0;
  }

  /**
   * Returns how much more an account can pay or receive before it reaches its limit, or undefined if it has no limit.
   * The result is negative if the account is outside its limit.
   */
  headroom(handle: number, side: 'debit' | 'credit'): bigint | undefined {
    const { accounts, limits } = this.tables;
    const posted = accounts.creditsPosted(handle) - accounts.debitsPosted(handle);
    const row = accounts.limitsOf(handle);
    const limit = side === 'debit' ? limits.minimum(row) : limits.maximum(row);
    if (limit === undefined) return undefined;
    return side === 'debit'
      ? posted - accounts.debitsPending(handle) - limit
      : limit - posted - accounts.creditsPending(handle);
  }

  /**
   * Like `mayDebit` or `mayCredit`, but assumes that the transaction first moves `allowance` in the other direction.
   */
  mayMove(handle: number, side: 'debit' | 'credit', amount: Uint32Array, allowance: bigint): boolean {
    const headroom = this.headroom(handle, side);
    return headroom === undefined || headroom + allowance >= toBigInt128(amount, 0);
  }

  /**
   * Whether total debits of `debit` or total credits of `credit` would exceed 38 digits. Handle 0 is an empty account.
   */
  overflows(debit: number, credit: number, amount: Uint32Array): boolean {
    const { hot, cold } = this.tables.accounts;
    const topWords =
      word(amount, 3) |
      word(hot.pageOf(debit), hot.startOf(debit) + HotWord.DEBITS_POSTED + 3) |
      word(cold.pageOf(debit), cold.startOf(debit) + ColdWord.DEBITS_PENDING + 3) |
      word(hot.pageOf(credit), hot.startOf(credit) + HotWord.CREDITS_POSTED + 3) |
      word(cold.pageOf(credit), cold.startOf(credit) + ColdWord.CREDITS_PENDING + 3);
    // The sum of three numbers below 2^96 has at most 30 digits.
    if (topWords === 0) return false;
    const s = this.scratch;
    copy128(s, LEFT_OPERAND, hot.pageOf(debit), hot.startOf(debit) + HotWord.DEBITS_POSTED);
    add128(s, LEFT_OPERAND, cold.pageOf(debit), cold.startOf(debit) + ColdWord.DEBITS_PENDING);
    add128(s, LEFT_OPERAND, amount, 0);
    copy128(s, RIGHT_OPERAND, hot.pageOf(credit), hot.startOf(credit) + HotWord.CREDITS_POSTED);
    add128(s, RIGHT_OPERAND, cold.pageOf(credit), cold.startOf(credit) + ColdWord.CREDITS_PENDING);
    add128(s, RIGHT_OPERAND, amount, 0);
    return compare128(s, LEFT_OPERAND, s, MAX_TOTAL) > 0 || compare128(s, RIGHT_OPERAND, s, MAX_TOTAL) > 0;
  }

  /** Marks an account if a forced transfer has just taken it outside its limit. */
  markIfOutside(handle: number, side: 'debit' | 'credit'): void {
    // The transfer has already saved the row in the journal.
    if ((this.headroom(handle, side) ?? 0n) < 0n) this.tables.accounts.setFlags(handle, ACCOUNT_WAS_FORCED);
  }

  /** Moves an amount from one account to the other. The caller has checked the limits. */
  post(debit: number, credit: number, amount: Uint32Array): void {
    const { journal } = this.tables;
    const hot = this.tables.accounts.hot;
    journal.saveRow(hot, debit);
    journal.saveRow(hot, credit);
    const debitPage = hot.writablePageOf(debit);
    const d = hot.startOf(debit);
    const s = this.scratch;
    copy128(s, LEFT_OPERAND, debitPage, d + HotWord.DEBITS_POSTED);
    add128(s, LEFT_OPERAND, amount, 0);
    copy128(debitPage, d + HotWord.DEBITS_POSTED, s, LEFT_OPERAND);
    incrementVersion(debitPage, d);
    const creditPage = hot.writablePageOf(credit);
    const c = hot.startOf(credit);
    copy128(s, RIGHT_OPERAND, creditPage, c + HotWord.CREDITS_POSTED);
    add128(s, RIGHT_OPERAND, amount, 0);
    copy128(creditPage, c + HotWord.CREDITS_POSTED, s, RIGHT_OPERAND);
    incrementVersion(creditPage, c);
    const isStored =
      compare128(hot.pageOf(debit), d + HotWord.DEBITS_POSTED, s, LEFT_OPERAND) === 0 &&
      compare128(hot.pageOf(credit), c + HotWord.CREDITS_POSTED, s, RIGHT_OPERAND) === 0;
    invariant(isStored, POST_CHECK_MESSAGE);
  }

  /** Adds an amount to the pending totals of both accounts. The caller has checked the limits. */
  hold(debit: number, credit: number, amount: Uint32Array): void {
    const { cold } = this.tables.accounts;
    const s = this.scratch;
    copy128(s, LEFT_OPERAND, cold.pageOf(debit), cold.startOf(debit) + ColdWord.DEBITS_PENDING);
    add128(s, LEFT_OPERAND, amount, 0);
    copy128(s, RIGHT_OPERAND, cold.pageOf(credit), cold.startOf(credit) + ColdWord.CREDITS_PENDING);
    add128(s, RIGHT_OPERAND, amount, 0);
    this.writePending(debit, credit, true);
  }

  /**
   * Subtracts an amount from the pending totals of both accounts.
   * @param bumpsVersion whether to increment the balance versions; false if a post follows, which increments them
   */
  release(debit: number, credit: number, amount: Uint32Array, bumpsVersion: boolean): void {
    const { cold } = this.tables.accounts;
    const s = this.scratch;
    copy128(s, LEFT_OPERAND, cold.pageOf(debit), cold.startOf(debit) + ColdWord.DEBITS_PENDING);
    copy128(s, RIGHT_OPERAND, cold.pageOf(credit), cold.startOf(credit) + ColdWord.CREDITS_PENDING);
    const hasEnoughOnHold = compare128(s, LEFT_OPERAND, amount, 0) >= 0 && compare128(s, RIGHT_OPERAND, amount, 0) >= 0;
    invariant(hasEnoughOnHold, 'An account must have at least as much on hold as is released.');
    subtract128(s, LEFT_OPERAND, amount, 0);
    subtract128(s, RIGHT_OPERAND, amount, 0);
    this.writePending(debit, credit, bumpsVersion);
  }

  /** Reverts `hold`, including its increments of the versions. */
  undoHold(debit: number, credit: number, amount: Uint32Array): void {
    this.release(debit, credit, amount, false);
    this.hideTemporaryHold(debit, credit, true);
  }

  /**
   * Removes the version increments that a cross-partition transfer's temporary hold caused in both accounts. Call this
   * right after the hold has ended. As in a ledger with one partition, a posted transfer then counts as one change, and
   * a refused transfer counts as no change.
   */
  hideTemporaryHold(debit: number, credit: number, isPosted: boolean): void {
    const { accounts } = this.tables;
    const versionSteps = temporaryHoldVersionSteps(isPosted);
    accounts.setVersion(debit, accounts.version(debit) - versionSteps);
    accounts.setVersion(credit, accounts.version(credit) - versionSteps);
  }

  private writePending(debit: number, credit: number, bumpsVersion: boolean): void {
    const { accounts, journal } = this.tables;
    const { cold } = accounts;
    journal.saveRow(cold, debit);
    journal.saveRow(cold, credit);
    copy128(cold.writablePageOf(debit), cold.startOf(debit) + ColdWord.DEBITS_PENDING, this.scratch, LEFT_OPERAND);
    copy128(cold.writablePageOf(credit), cold.startOf(credit) + ColdWord.CREDITS_PENDING, this.scratch, RIGHT_OPERAND);
    const isStored =
      compare128(cold.pageOf(debit), cold.startOf(debit) + ColdWord.DEBITS_PENDING, this.scratch, LEFT_OPERAND) === 0 &&
      compare128(cold.pageOf(credit), cold.startOf(credit) + ColdWord.CREDITS_PENDING, this.scratch, RIGHT_OPERAND) ===
        0;
    invariant(isStored, HOLD_CHECK_MESSAGE);
    this.markHolds(debit, bumpsVersion);
    this.markHolds(credit, bumpsVersion);
  }

  /** Updates the account's ACCOUNT_HAS_HOLDS flag, which makes the fast path skip the account. */
  private markHolds(handle: number, bumpsVersion: boolean): void {
    const { accounts, journal } = this.tables;
    const { cold, hot } = accounts;
    const coldPage = cold.pageOf(handle);
    const at = cold.startOf(handle);
    const hasHolds =
      !isZero128(coldPage, at + ColdWord.DEBITS_PENDING) || !isZero128(coldPage, at + ColdWord.CREDITS_PENDING);
    journal.saveRow(hot, handle);
    const page = hot.writablePageOf(handle);
    const start = hot.startOf(handle);
    const flags = word(page, start + HotWord.FLAGS);
    page[start + HotWord.FLAGS] = hasHolds ? flags | ACCOUNT_HAS_HOLDS : flags & ~ACCOUNT_HAS_HOLDS;
    if (bumpsVersion) incrementVersion(page, start);
  }

  /**
   * Returns a limit as a double. Returns Infinity if there is no limit. Returns -Infinity if the limit is too large for
   * the fast path, which makes `postSmall` return false.
   */
  private smallLimit(row: number, presenceFlag: number, at: number): number {
    const page = this.tables.limits.rows.pages[row >>> LIMIT_PAGE_SHIFT] as Uint32Array;
    const start = (row & LIMIT_MASK) * LIMIT_WORDS;
    if ((word(page, start) & presenceFlag) === 0) return Infinity;
    const limit = readSmallAmount(page, start + at);
    return limit < 0 ? -Infinity : limit;
  }
}

/** Returns a 128-bit number as a double if it is small, and -1 otherwise. */
function readSmallAmount(page: Uint32Array, at: number): number {
  const high = word(page, at + 1);
  if ((word(page, at + 2) | word(page, at + 3)) !== 0 || high >= SMALL_AMOUNT_HIGH_WORD_LIMIT) return -1;
  return high * WORD_RANGE + word(page, at);
}

/** Returns the lower 64 bits as a double. The result is exact below 2^53, which covers any sum of two small numbers. */
function readLower64Bits(page: Uint32Array, at: number): number {
  return word(page, at + 1) * WORD_RANGE + word(page, at);
}

function writeSmallAmount(page: Uint32Array, at: number, value: number): void {
  const low = value >>> 0;
  page[at] = low;
  page[at + 1] = (value - low) / WORD_RANGE;
}

function incrementVersion(page: Uint32Array, row: number): void {
  const version = word(page, row + HotWord.VERSION) + 1;
  page[row + HotWord.VERSION] = version;
  if (version === WORD_RANGE) page[row + HotWord.VERSION_HIGH] = word(page, row + HotWord.VERSION_HIGH) + 1;
}

/** Returns how many changes of a balance are due only to the temporary hold of a cross-partition transfer. */
export function temporaryHoldVersionSteps(isPosted: boolean): number {
  return isPosted ? 1 : 2;
}
