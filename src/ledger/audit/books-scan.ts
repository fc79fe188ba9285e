/**
 * Checks the books of one partition while it goes on applying batches. The scan reads copy-on-write views of the accounts
 * and holds, so all its slices see the same state. It reads no transfers, so its cost does not grow with the history.
 */
import { add128, compare128, fromBigInt128, isZero128, toBigInt128, word } from '../codecs/words';
import { type FrozenRows } from '../containers/paged-rows';
import { reservationsOf } from '../snapshot/state-invariants';
import { ACCOUNT_IN_TRANSIT, ColdWord, HotWord } from '../tables/account-table';
import { holdNumberIn, pendingHoldIn } from '../tables/hold-table';
import { type Tables } from '../tables/tables';

/** Credits minus debits, in minor units. */
export interface Imbalance {
  posted: bigint;
  held: bigint;
}

/** An account whose held amount on one side is not the sum of its open holds. Amounts are in minor units. */
export interface HeldMismatch {
  readonly handle: number;
  readonly side: 'debit' | 'credit';
  readonly held: bigint;
  readonly ofHolds: bigint;
}

export interface ScannedBooks {
  /** The sum of the accounts of each ledger, by the ledger's number. */
  readonly sums: Map<number, Imbalance>;
  /** At most MAX_MISMATCHES. */
  readonly mismatches: HeldMismatch[];
  /** The handles of the in-transit accounts. */
  readonly inTransit: number[];
  /** The open hold that expires first. */
  firstExpiry?: { readonly hold: number; readonly expiresAt: number };
}

/**
 * Each call of `next` scans one slice, and yields the share of the rows that is done. The first call captures the state.
 * The caller must go on to the end or call `return`, which releases that state.
 */
export type BooksScan = Generator<number, ScannedBooks | undefined, void>;

const SLICE_ROWS = 1_024;
const MAX_MISMATCHES = 10;

export function* scanBooks(tables: Tables): BooksScan {
  const { accounts, holds } = tables;
  const live = [accounts.hot, accounts.cold, holds.rows, holds.numbers, holds.uppers];
  const views = live.map((rows) => rows.freeze());
  const [hot, cold, holdRows, holdNumbers, holdUppers] = views as [
    FrozenRows,
    FrozenRows,
    FrozenRows,
    FrozenRows,
    FrozenRows,
  ];
  try {
    const books: ScannedBooks = { sums: new Map(), mismatches: [], inTransit: [] };
    const ofHolds = new HeldTotals();
    for (const reservation of reservationsOf(tables)) ofHolds.add(reservation);
    const total = holdRows.rows + hot.rows;
    const [first, second] = [new Uint32Array(accounts.hot.wordsPerRow), new Uint32Array(accounts.cold.wordsPerRow)];
    const holdWords = new Uint32Array(holds.rows.wordsPerRow);
    for (let row = 0; row < holdRows.rows; row++) {
      if ((row + 1) % SLICE_ROWS === 0) yield row / total;
      const hold = pendingHoldIn(holdRows.readRow(row, holdWords));
      if (hold === undefined) continue;
      ofHolds.add(hold);
      const { expiresAt } = hold;
      if (expiresAt === 0 || expiresAt >= (books.firstExpiry?.expiresAt ?? Infinity)) continue;
      const uppers = row < holdUppers.rows ? holdUppers.readRow(row, second) : undefined;
      const number = row < holdNumbers.rows ? holdNumberIn(holdNumbers.readRow(row, first), uppers) : row + 1;
      books.firstExpiry = { hold: number, expiresAt };
    }
    const sums = new Map<number, LedgerSums>();
    for (let handle = 1; handle < hot.rows; handle++) {
      if (handle % SLICE_ROWS === 0) yield (holdRows.rows + handle) / total;
      const ledger = word(hot.readRow(handle, first), HotWord.LEDGER);
      let sum = sums.get(ledger);
      if (!sum) sums.set(ledger, (sum = new LedgerSums()));
      sum.add(first, cold.readRow(handle, second));
      if ((word(first, HotWord.FLAGS) & ACCOUNT_IN_TRANSIT) !== 0) books.inTransit.push(handle);
      compareHeld(books, handle, 'debit', second, ofHolds);
      compareHeld(books, handle, 'credit', second, ofHolds);
    }
    for (const [ledger, sum] of sums) books.sums.set(ledger, sum.imbalance());
    return books;
  } finally {
    for (const [i, rows] of live.entries()) rows.thaw(views[i] as FrozenRows);
  }
}

/** Adds 128-bit amounts in place. A bigint for each account would make garbage whose collection delays requests. */
class WideSum {
  private readonly words = new Uint32Array(4);
  private overflows = 0;

  add(source: Uint32Array, at: number): void {
    if (isZero128(source, at)) return;
    add128(this.words, 0, source, at);
    if (compare128(this.words, 0, source, at) < 0) this.overflows++;
  }

  get value(): bigint {
    return (BigInt(this.overflows) << 128n) + toBigInt128(this.words, 0);
  }
}

class LedgerSums {
  private readonly credits = new WideSum();
  private readonly debits = new WideSum();
  private readonly heldCredits = new WideSum();
  private readonly heldDebits = new WideSum();

  add(hot: Uint32Array, cold: Uint32Array): void {
    this.credits.add(hot, HotWord.CREDITS_POSTED);
    this.debits.add(hot, HotWord.DEBITS_POSTED);
    this.heldCredits.add(cold, ColdWord.CREDITS_PENDING);
    this.heldDebits.add(cold, ColdWord.DEBITS_PENDING);
  }

  imbalance(): Imbalance {
    return { posted: this.credits.value - this.debits.value, held: this.heldCredits.value - this.heldDebits.value };
  }
}

function compareHeld(
  { mismatches }: ScannedBooks,
  handle: number,
  side: HeldMismatch['side'],
  cold: Uint32Array,
  totals: HeldTotals,
): void {
  const at = side === 'debit' ? ColdWord.DEBITS_PENDING : ColdWord.CREDITS_PENDING;
  if (totals.equals(handle, side, cold, at) || mismatches.length >= MAX_MISMATCHES) return;
  mismatches.push({ handle, side, held: toBigInt128(cold, at), ofHolds: totals.of(handle, side) });
}

const PAGE_ACCOUNTS = 1_024;
const ACCOUNT_WORDS = 8;

/** The sums of the open holds by account. They are outside the heap, in pages that exist only where there are holds. */
class HeldTotals {
  private readonly pages = new Map<number, Uint32Array>();
  private readonly amount = new Uint32Array(4);

  add({ debit, credit, amount }: { readonly debit: number; readonly credit: number; readonly amount: bigint }): void {
    fromBigInt128(this.amount, 0, amount);
    add128(this.writablePageOf(debit), startOf(debit, 'debit'), this.amount, 0);
    add128(this.writablePageOf(credit), startOf(credit, 'credit'), this.amount, 0);
  }

  of(handle: number, side: HeldMismatch['side']): bigint {
    const page = this.pages.get(Math.floor(handle / PAGE_ACCOUNTS));
    return page ? toBigInt128(page, startOf(handle, side)) : 0n;
  }

  equals(handle: number, side: HeldMismatch['side'], held: Uint32Array, at: number): boolean {
    const page = this.pages.get(Math.floor(handle / PAGE_ACCOUNTS));
    return page ? compare128(page, startOf(handle, side), held, at) === 0 : isZero128(held, at);
  }

  private writablePageOf(handle: number): Uint32Array {
    const number = Math.floor(handle / PAGE_ACCOUNTS);
    let page = this.pages.get(number);
    if (!page) this.pages.set(number, (page = new Uint32Array(PAGE_ACCOUNTS * ACCOUNT_WORDS)));
    return page;
  }
}

function startOf(handle: number, side: HeldMismatch['side']): number {
  return (handle % PAGE_ACCOUNTS) * ACCOUNT_WORDS + (side === 'debit' ? 0 : 4);
}
