import { type DecimalBytes } from '../codecs/decimal-bytes';
import { OutcomeFlag } from '../records/outcome-row';
import { ResultCode } from '../commands/result-codes';
import {
  type AccountFields,
  AmountForm,
  RESOLVING_FLAGS,
  type TransferFields,
  TransferFlag,
} from '../codecs/transfer-fields';
import { compare128, fromBigInt128, toBigInt128 } from '../codecs/words';
import { sameBytes } from '../containers/byte-arena';
import { type LedgerEntry } from '../tables/ledger-table';
import { type Tables } from '../tables/tables';
import {
  HOLD_DECREASE_DETAIL,
  RefKind,
  REMOTE_LOCATION_BYTES,
  TransferExtras,
  isLatePost,
  isUnheldPost,
} from '../tables/transfer-extras';
import { Row, RowFlag } from '../tables/transfer-row';
import { type ApplyContext } from './apply-context';
import { haveSameOwnLabels } from '../labels/labels-codec';

/**
 * Rule 2: checks whether a command is identical to the original command with the same id. The fields are compared in a
 * fixed order, and the first difference determines the result: flags, pending id, reverses, debit account, credit
 * account, ledger (if the command specifies one), amount, code, user data, metadata, timeout, effective time, imported
 * time, labels. Conditions are not compared.
 *
 * If the original command was refused, an account or the ledger may have been unknown at the time. In that case the
 * names and handles in the commands are compared, so that the result stays the same after the account is opened.
 */
export class RepeatRules {
  /** Extras of the original transfer. */
  private readonly original = new TransferExtras();
  private readonly minorAmount = new Uint32Array(4);

  constructor(
    private readonly tables: Tables,
    private readonly decimal: DecimalBytes,
  ) {}

  /**
   * @param row row of the original transfer with this id
   * @param debit,credit handles that the command's accounts currently resolve to, or 0
   * @param ledger the ledger that the command's ledger code or accounts currently resolve to
   */
  compare(
    row: number,
    fields: TransferFields,
    debit: number,
    credit: number,
    ledger: LedgerEntry | undefined,
  ): ResultCode {
    const { transfers } = this.tables;
    const original = transfers.readExtras(row, this.original);
    if (transfers.transferFlags(row) !== fields.flags || original.isForced !== fields.isForced)
      return ResultCode.EXISTS_WITH_DIFFERENT_FLAGS;
    if (!original.refersTo(fields.source, fields.reference)) {
      const refersToHold = fields.pending.isGiven || (transfers.transferFlags(row) & RESOLVING_FLAGS) !== 0;
      return refersToHold ? ResultCode.EXISTS_WITH_DIFFERENT_PENDING_ID : ResultCode.EXISTS_WITH_DIFFERENT_REVERSES;
    }
    const { debitKind, debitStart, debitLength, creditKind, creditStart, creditLength } = original;
    if (!this.isSameAccount(transfers.debit(row), debitKind, debitStart, debitLength, fields.debit, debit, fields)) {
      return ResultCode.EXISTS_WITH_DIFFERENT_DEBIT_ACCOUNT;
    }
    if (
      !this.isSameAccount(transfers.credit(row), creditKind, creditStart, creditLength, fields.credit, credit, fields)
    ) {
      return ResultCode.EXISTS_WITH_DIFFERENT_CREDIT_ACCOUNT;
    }
    if (!this.isSameLedger(row, fields)) return ResultCode.EXISTS_WITH_DIFFERENT_LEDGER;
    if (!this.isSameAmount(row, fields, ledger)) return ResultCode.EXISTS_WITH_DIFFERENT_AMOUNT;
    return this.compareDetails(row, fields);
  }

  /** Compares the fields that do not affect balances. */
  private compareDetails(row: number, fields: TransferFields): ResultCode {
    const { transfers } = this.tables;
    const { original } = this;
    if (transfers.wordOf(row, Row.CODE) !== fields.code) return ResultCode.EXISTS_WITH_DIFFERENT_CODE;
    const sameUserData =
      transfers.wordOf(row, Row.USER_DATA) === fields.userDataLow &&
      transfers.wordOf(row, Row.USER_DATA + 1) === fields.userDataHigh;
    if (!sameUserData) return ResultCode.EXISTS_WITH_DIFFERENT_USER_DATA;
    const sameMetadata =
      fields.metadataLength === original.metadataLength &&
      sameBytes(fields.source, fields.metadataStart, original.page, original.metadataStart, original.metadataLength);
    if (!sameMetadata) return ResultCode.EXISTS_WITH_DIFFERENT_METADATA;
    if (original.timeout !== fields.timeout) return ResultCode.EXISTS_WITH_DIFFERENT_TIMEOUT;
    const attributesResult = original.attributes.compare(fields.attributes);
    if (attributesResult !== ResultCode.OK) return attributesResult;
    return haveSameOwnLabels(original.labels, fields.labels) ? ResultCode.OK : ResultCode.EXISTS_WITH_DIFFERENT_LABELS;
  }

  /** Whether the transfer in `row` was sent with the labels of this command. */
  hasSameLabels(row: number, fields: TransferFields): boolean {
    return haveSameOwnLabels(this.tables.transfers.readExtras(row, this.original).labels, fields.labels);
  }

  /**
   * Writes the outcome of the original transfer: result, offset, time, and the amount that was moved, held or released.
   */
  replayOutcome(row: number, context: ApplyContext): void {
    const { transfers } = this.tables;
    const result: ResultCode = transfers.result(row);
    const debit = transfers.debit(row);
    const credit = transfers.credit(row);
    if (result !== ResultCode.OK) {
      const replayedRefusalFlags = OutcomeFlag.REPLAYED | OutcomeFlag.REFUSED_BEFORE;
      context.write(result, replayedRefusalFlags, debit, credit, this.ledgerOf(row));
      if (result === ResultCode.CONDITION_FAILED) context.setCondition(transfers.readExtras(row, this.original).detail);
    } else {
      const hold = transfers.hold(row);
      const kind = transfers.transferFlags(row);
      context.write(result, OutcomeFlag.REPLAYED | this.effectOf(row), debit, credit, this.ledgerOf(row));
      context.setHold(hold);
      if ((kind & (TransferFlag.BALANCING | TransferFlag.ADJUST)) === 0) {
        context.setAmount(transfers.pageOf(row), transfers.startOf(row) + Row.AMOUNT);
      } else {
        transfers.readExtras(row, this.original).copyMoved(this.minorAmount, 0);
        context.setAmount(this.minorAmount, 0);
      }
    }
    context.setOffsetAndTime(transfers.offset(row), transfers.timestamp(row));
    this.tables.replayed++;
  }

  /** Returns the outcome flags that say what the successful transfer in `row` did with a hold. */
  private effectOf(row: number): number {
    const { holds, transfers } = this.tables;
    const kind = transfers.transferFlags(row);
    if ((kind & RESOLVING_FLAGS) === 0) return (kind & TransferFlag.PENDING) === 0 ? 0 : OutcomeFlag.HOLDS;
    const { detail, hold } = transfers.readExtras(row, this.original);
    if (isLatePost(detail) || isUnheldPost(detail)) return 0;
    const keepsHoldFlag = holds.resolver(hold) === row ? 0 : OutcomeFlag.KEEPS_HOLD;
    if ((kind & TransferFlag.POST) === 0) {
      return (
        keepsHoldFlag |
        ((kind & TransferFlag.VOID) !== 0 || detail === HOLD_DECREASE_DETAIL ? OutcomeFlag.RELEASES : OutcomeFlag.HOLDS)
      );
    }
    const differsFromHold = keepsHoldFlag === 0 && transfers.amount(row) !== holds.amount(hold);
    return keepsHoldFlag | OutcomeFlag.POSTS | (differsFromHold ? OutcomeFlag.POSTS_PART : 0);
  }

  /** Returns the ledger of a stored transfer, or undefined if the transfer was refused before its ledger was known. */
  private ledgerOf(row: number): LedgerEntry | undefined {
    const { accounts, ledgers, transfers } = this.tables;
    const debit = transfers.debit(row);
    if (debit !== 0 && transfers.credit(row) !== 0) return ledgers.byNumber(accounts.ledgerOf(debit));
    return ledgers.byNumber(transfers.readExtras(row, this.original).ledgerNumber);
  }

  private isSameAccount(
    stored: number,
    kind: number,
    start: number,
    length: number,
    account: AccountFields,
    handle: number,
    fields: TransferFields,
  ): boolean {
    // The command inherits this account from the referenced transfer. `compare` has already checked that both commands
    // refer to the same transfer.
    if (!account.isGiven) return kind === RefKind.IN_ROW || kind === RefKind.NONE;
    if (kind === RefKind.IN_ROW) return handle === stored;
    if (kind === RefKind.NONE) return false;
    const { accounts, arena } = this.tables;
    if (kind === RefKind.HANDLE) {
      const { low, high } = this.original.handleAt(start);
      return account.hasHandle
        ? account.handleLow === low && account.handleHigh === high
        : handle !== 0 && high === 0 && handle === low;
    }
    const page = this.original.page;
    if (kind === RefKind.REMOTE) {
      const [name, bytes] = [start + REMOTE_LOCATION_BYTES, length - REMOTE_LOCATION_BYTES];
      return account.nameLength === bytes && sameBytes(fields.source, account.nameStart, page, name, bytes);
    }
    if (account.hasHandle) return handle !== 0 && arena.equals(accounts.nameRef(handle), page, start, length);
    return account.nameLength === length && sameBytes(fields.source, account.nameStart, page, start, length);
  }

  /**
   * Whether the command has the same ledger as the transfer in `row`. A command without a ledger code always matches,
   * because it uses the ledger of its accounts.
   */
  private isSameLedger(row: number, fields: TransferFields): boolean {
    if (fields.ledgerLength === 0) return true;
    const requestedLedger = this.tables.ledgers.findBytes(fields.source, fields.ledgerStart, fields.ledgerLength);
    const storedLedger = this.ledgerOf(row);
    if (storedLedger !== undefined) return requestedLedger === storedLedger;
    const { page, ledgerStart, ledgerLength } = this.original;
    if (ledgerLength === 0) return true;
    return (
      fields.ledgerLength === ledgerLength &&
      sameBytes(fields.source, fields.ledgerStart, page, ledgerStart, ledgerLength)
    );
  }

  private isSameAmount(row: number, fields: TransferFields, currentLedger: LedgerEntry | undefined): boolean {
    const { transfers } = this.tables;
    const page = transfers.pageOf(row);
    const at = transfers.startOf(row) + Row.AMOUNT;
    const isDecimal = (transfers.flags(row) & RowFlag.DECIMAL_AMOUNT) !== 0;
    if (fields.amountForm === AmountForm.NONE) return this.isFullAmount(row, fields);
    const isText = fields.amountForm === AmountForm.TEXT;
    if (isDecimal && isText) {
      // Compare as decimals, because the original was refused before its amount was rounded to a ledger's scale.
      this.decimal.readCoefficient(this.minorAmount, 0);
      return this.decimal.fractionDigits === this.original.detail && compare128(this.minorAmount, 0, page, at) === 0;
    }
    if (!isDecimal && !isText) return compare128(fields.amount, 0, page, at) === 0;
    const ledger = this.ledgerOf(row) ?? currentLedger;
    if (ledger === undefined) return false;
    if (isText) {
      const result = this.decimal.readMinor(ledger.scale, ledger.halfUp, this.minorAmount, 0);
      return result === ResultCode.OK && compare128(this.minorAmount, 0, page, at) === 0;
    }
    return this.decimalEqualsMinor(toBigInt128(page, at), this.original.detail, ledger, fields.amount);
  }

  /**
   * Whether the stored transfer in `row` used the full amount of the hold or transfer that it refers to. A retry
   * without an amount asks for the full amount, so such a retry matches only if the full amount was used.
   */
  private isFullAmount(row: number, fields: TransferFields): boolean {
    const { holds, transfers } = this.tables;
    const amount = transfers.amount(row);
    if (amount === 0n) return true;
    if ((fields.flags & TransferFlag.ADJUST) !== 0) return transfers.result(row) === 0 && this.original.moved === 0n;
    const { reference, source } = fields;
    const referencedRow = transfers.find(transfers.hashOf(reference.words, 0), source, reference);
    if (referencedRow < 0 || (transfers.result(referencedRow) as ResultCode) !== ResultCode.OK) return false;
    if (fields.reverses.isGiven) return amount === transfers.moved(referencedRow);
    const hold = transfers.hold(referencedRow);
    return hold !== 0 && amount === holds.amount(hold);
  }

  /**
   * Whether a refused transfer's stored decimal amount equals a retry's amount in minor units. This case is rare enough
   * to use bigints.
   */
  private decimalEqualsMinor(coefficient: bigint, digits: number, ledger: LedgerEntry, amount: Uint32Array): boolean {
    const droppedDigits = digits - ledger.scale;
    if (droppedDigits > 0 && !ledger.halfUp) return false;
    const divisor = 10n ** BigInt(Math.max(droppedDigits, 0));
    const minorAmount =
      droppedDigits > 0
        ? (coefficient * 2n + divisor) / (divisor * 2n)
        : coefficient * 10n ** BigInt(Math.max(-droppedDigits, 0));
    if (minorAmount >= 1n << 128n) return false;
    fromBigInt128(this.minorAmount, 0, minorAmount);
    return compare128(this.minorAmount, 0, amount, 0) === 0;
  }
}
