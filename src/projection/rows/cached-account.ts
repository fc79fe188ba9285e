import { minus, plus, type Quantity } from './exact-sum';
import { type CachedLedger } from './ledger-cache';
import { NO_GROUP } from './name-groups';

/** The balance limits in minor units; undefined means no limit. */
export interface Limits {
  readonly min: bigint | undefined;
  readonly max: bigint | undefined;
}

/** The properties of an account that can change, apart from the balance. */
export interface AccountSettings extends Limits {
  readonly closed: boolean;
}

/** The amounts that one record moves, puts on hold and releases, in minor units. */
export interface RecordAmounts {
  readonly moved: Quantity;
  readonly held: Quantity;
  readonly released: Quantity;
}

/** An inclusive range of times, in microseconds since the Unix epoch. */
export interface TimeRange {
  readonly first: number;
  readonly last: number;
}

/**
 * The state of an account after the records projected so far. The next row's running totals are computed from this
 * state.
 */
export class CachedAccount {
  debits: Quantity = 0;
  credits: Quantity = 0;
  debitsPending: Quantity = 0;
  creditsPending: Quantity = 0;
  version = 0;
  lastOffset = -1;
  /** The account's version in the database, remembered while a change set is modifying the account. */
  versionBefore = 0;
  /** The earliest effective time, in microseconds, of the postings that were made since the account was cached. */
  firstEffective = Infinity;
  /** Includes every effective time in the account's stored dated totals. Undefined if it has no such rows. */
  datedRange: TimeRange | undefined;
  /**
   * The number of the change set that last modified the account. A number is stored instead of a reference, because a
   * reference would keep the change set and all its other accounts in memory.
   */
  changedIn = 0;
  /**
   * The number of the change set that opened the account. The database has no row for the account until that change set
   * is committed.
   */
  openedIn = 0;
  settingsChangedIn = 0;

  constructor(
    readonly handle: number,
    readonly ledger: CachedLedger,
    public settings: AccountSettings,
    readonly nameGroup = NO_GROUP,
  ) {}

  /** Debits the account in the common case, where no hold is involved. */
  pay(amount: Quantity, offset: number): void {
    this.debits = plus(this.debits, amount);
    this.recordChange(offset);
  }

  receive(amount: Quantity, offset: number): void {
    this.credits = plus(this.credits, amount);
    this.recordChange(offset);
  }

  applyDebit({ moved, held, released }: RecordAmounts, offset: number): void {
    this.pay(moved, offset);
    this.debitsPending = minus(plus(this.debitsPending, held), released);
  }

  applyCredit({ moved, held, released }: RecordAmounts, offset: number): void {
    this.receive(moved, offset);
    this.creditsPending = minus(plus(this.creditsPending, held), released);
  }

  private recordChange(offset: number): void {
    this.version++;
    this.lastOffset = offset;
  }
}
