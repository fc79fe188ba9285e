import { type DecimalBytes } from '../codecs/decimal-bytes';
import { ResultCode } from '../commands/result-codes';
import { AmountForm, type TransferFields } from '../codecs/transfer-fields';
import { compare128, copy128, subtract128 } from '../codecs/words';
import { type AccountTable } from '../tables/account-table';
import { type LedgerEntry } from '../tables/ledger-table';
import { HOLD_DECREASE_DETAIL, type RemoteSide } from '../tables/transfer-extras';

/** The values that the rules compute while deciding a transfer. A single instance is reused for every transfer. */
export class TransferPlan {
  /** Account handles. 0 if the account does not exist yet, or if it is inherited from the referenced transfer. */
  debit = 0;
  credit = 0;
  /** Undefined while the ledger is not known. */
  ledger: LedgerEntry | undefined;
  /**
   * The requested amount in minor units. If the transfer is refused before its ledger is known, this holds the digits
   * of the decimal amount as an integer.
   */
  readonly amount = new Uint32Array(4);
  /** The amount to move or hold, in minor units. A balancing transfer moves less than `amount` if less is available. */
  readonly moved = new Uint32Array(4);
  /** True for a balancing transfer and for an adjustment, which are stored with both `amount` and `moved`. */
  isBalancing = false;
  /** Number of the hold that is created, posted or voided; 0 if there is none. */
  hold = 0;
  /** False if something other than this ledger's clock ends the hold. */
  mayExpire = true;
  /** Row of the transfer that is reversed; -1 if there is none. */
  reversed = -1;
  /**
   * Links to the previous reversal of the same transfer, or to the previous change of the same hold. The value is the
   * row number plus 1, or 0 if there is no such row.
   */
  previousReversal = 0;
  /** Row of the transfer that this one refers to; -1 if there is none. */
  referenced = -1;
  /** The `detail` byte of the stored extras; see transfer-extras.ts. */
  detail = 0;
  /** The encoded labels, if the transfer inherits any. */
  labels: Uint8Array | undefined;
  /** If the command asks for them: the payer's and the payee's posted and available minor units, separated by commas. */
  balances: string | undefined;
  /** Stored with the transfer; see transfer-extras.ts. No rule reads this field. */
  remote: RemoteSide | undefined;
  /**
   * True if `amount` is in minor units even when an account was not found. This happens when another partition did the
   * account lookup.
   */
  isInMinorUnits = false;

  constructor(private readonly decimal: DecimalBytes) {}

  begin(debit: number, credit: number, ledger: LedgerEntry | undefined): void {
    this.debit = debit;
    this.credit = credit;
    this.ledger = ledger;
    this.isBalancing = false;
    this.hold = this.previousReversal = 0;
    this.reversed = this.referenced = -1;
    this.detail = 0;
    this.labels = undefined;
    this.remote = undefined;
    this.balances = undefined;
    this.mayExpire = true;
    this.isInMinorUnits = false;
  }

  /**
   * Copies the accounts and the ledger from the referenced transfer. If the command also specifies accounts or a
   * ledger, the values must match.
   * @param mismatchResult the result to return if the command specifies different accounts
   */
  inheritAccounts(
    debit: number,
    credit: number,
    ledger: LedgerEntry | undefined,
    mismatchResult: ResultCode,
  ): ResultCode {
    if ((this.debit !== 0 && this.debit !== debit) || (this.credit !== 0 && this.credit !== credit))
      return mismatchResult;
    if (this.ledger !== undefined && this.ledger !== ledger) return ResultCode.ACCOUNTS_MUST_HAVE_THE_SAME_LEDGER;
    this.debit = debit;
    this.credit = credit;
    this.ledger = ledger;
    return ResultCode.OK;
  }

  /**
   * Reads the amount at the scale of the ledger, which must be known by now.
   * @param fullAmount the amount to use if the command has none
   */
  readAmount(fields: TransferFields, fullAmount = fields.amount): ResultCode {
    if (fields.amountForm === AmountForm.TEXT) {
      const { scale, halfUp } = this.ledger as LedgerEntry;
      const result = this.decimal.readMinor(scale, halfUp, this.amount, 0);
      if (result !== ResultCode.OK) return result;
    } else copy128(this.amount, 0, fields.amountForm === AmountForm.NONE ? fullAmount : fields.amount, 0);
    copy128(this.moved, 0, this.amount, 0);
    return ResultCode.OK;
  }

  /**
   * Sets `moved` to the difference between `amount` and the amount on hold, and `detail` to whether the hold shrinks.
   */
  adjustFrom(heldAmount: Uint32Array): void {
    const decreases = compare128(this.amount, 0, heldAmount, 0) < 0;
    copy128(this.moved, 0, decreases ? heldAmount : this.amount, 0);
    subtract128(this.moved, 0, decreases ? this.amount : heldAmount, 0);
    this.detail = decreases ? HOLD_DECREASE_DETAIL : 0;
    this.isBalancing = true;
  }

  /**
   * Clears the planned effects of a transfer that was refused. Also clears the handles of accounts that are only
   * provisional, or that no longer exist because the transaction that opened them was rolled back.
   */
  clearEffects(accounts: AccountTable): void {
    if (this.debit > accounts.count || accounts.isProvisional(this.debit)) this.debit = 0;
    if (this.credit > accounts.count || accounts.isProvisional(this.credit)) this.credit = 0;
    this.isBalancing = false;
    this.hold = this.previousReversal = 0;
    this.reversed = -1;
    this.labels = undefined;
  }
}
