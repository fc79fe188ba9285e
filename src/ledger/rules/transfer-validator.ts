import { MAX_MINOR } from '../commands/amounts';
import { type DecimalBytes } from '../codecs/decimal-bytes';
import { isLedgerCode } from '../commands/identifiers';
import { ResultCode } from '../commands/result-codes';
import { NAMED_EXPIRY_VERSION, SINGLE_REFUNDS_VERSION } from '../commands/versions';
import {
  type AccountFields,
  AmountForm,
  HOLD_CHANGE_FLAGS,
  KIND_FLAGS,
  KNOWN_FLAGS,
  RESOLVING_FLAGS,
  type TransferFields,
  TransferFlag,
} from '../codecs/transfer-fields';
import { compare128, fromBigInt128, isZero128 } from '../codecs/words';
import { sameBytes } from '../containers/byte-arena';
import { type LedgerEntry } from '../tables/ledger-table';
import { type Tables } from '../tables/tables';
import { isAccountName, mayOpenName, METADATA_MAX_BYTES } from './account-rules';
import { MONEY_FLOWS_VERSION } from '../commands/versions';

const MAX_AMOUNT = new Uint32Array(4);
fromBigInt128(MAX_AMOUNT, 0, MAX_MINOR);
/** Maximum timeout of a hold: 100 years. Adding this to any time in the log still gives a safe integer. */
export const MAX_TIMEOUT_MS = 100 * 366 * 24 * 3600 * 1000;

/**
 * Rule 1: a transfer must be well formed. The API has already checked this, but the state machine must be able to apply
 * anything that is in the log. This class also looks up the accounts and the ledger, because a name that is found needs
 * no further validation.
 */
export class TransferValidator {
  /** Handles, or 0 for an account that does not exist. Valid after `check` returned OK. */
  debit = 0;
  credit = 0;
  /** The ledger that the command specifies, if it exists. */
  requestedLedger: LedgerEntry | undefined;
  /** The ledger that the command specifies, or else the ledger of one of its existing accounts. */
  ledger: LedgerEntry | undefined;

  constructor(
    private readonly tables: Tables,
    private readonly decimal: DecimalBytes,
  ) {}

  /** Validates the transfer. As side effects, scans a decimal amount and computes the words of text ids. */
  check(fields: TransferFields): ResultCode {
    const result = this.checkFields(fields);
    if (result !== ResultCode.OK) {
      this.debit = this.credit = 0;
      this.requestedLedger = this.ledger = undefined;
      return result;
    }
    const { accounts, ledgers } = this.tables;
    const existingHandle = this.debit !== 0 ? this.debit : this.credit;
    this.ledger = this.requestedLedger;
    if (fields.ledgerLength === 0 && existingHandle !== 0)
      this.ledger = ledgers.byNumber(accounts.ledgerOf(existingHandle));
    // Compare the handles too, because the same account can be given once by name and once by handle.
    return existingHandle !== 0 && this.debit === this.credit ? ResultCode.ACCOUNTS_MUST_BE_DIFFERENT : ResultCode.OK;
  }

  private checkFields(fields: TransferFields): ResultCode {
    const { debit, credit } = fields;
    if (!fields.isIdValid(fields.id) || !this.resolveNames(fields)) return ResultCode.MALFORMED_RECORD;
    const amountResult = this.checkAmount(fields);
    if (amountResult !== ResultCode.OK) return amountResult;
    if (!this.areFlagsValid(fields) || fields.metadataLength > METADATA_MAX_BYTES) return ResultCode.MALFORMED_RECORD;
    if (fields.hasPaymentLegFlag && this.tables.rulesVersion < NAMED_EXPIRY_VERSION) return ResultCode.MALFORMED_RECORD;
    if (fields.isUnplanned && this.tables.rulesVersion < SINGLE_REFUNDS_VERSION) return ResultCode.MALFORMED_RECORD;
    if (!fields.hasReference && !(debit.isGiven && credit.isGiven)) return ResultCode.MALFORMED_RECORD;
    const sameHandle =
      debit.hasHandle && debit.handleLow === credit.handleLow && debit.handleHigh === credit.handleHigh;
    return sameHandle || namesSameAccountTwice(fields) ? ResultCode.ACCOUNTS_MUST_BE_DIFFERENT : ResultCode.OK;
  }

  /** Validates the amount. Only a transfer that refers to another one may omit it. */
  private checkAmount(fields: TransferFields): ResultCode {
    const { amount } = fields;
    switch (fields.amountForm) {
      case AmountForm.NONE:
        return fields.hasReference ? ResultCode.OK : ResultCode.MALFORMED_RECORD;
      case AmountForm.TEXT:
        return this.decimal.scan(fields.source, fields.amountStart, fields.amountLength)
          ? this.decimal.checkAtAnyScale()
          : ResultCode.MALFORMED_RECORD;
      default:
        if (isZero128(amount, 0)) return ResultCode.AMOUNT_MUST_NOT_BE_ZERO;
        return compare128(amount, 0, MAX_AMOUNT, 0) > 0 ? ResultCode.AMOUNT_TOO_LARGE : ResultCode.OK;
    }
  }

  /** Whether the flags are known and consistent with the other fields. */
  private areFlagsValid(fields: TransferFields): boolean {
    const { flags, timeout } = fields;
    const kind = flags & KIND_FLAGS;
    const resolvesHold = (flags & RESOLVING_FLAGS) !== 0;
    const isBalancing = (flags & TransferFlag.BALANCING) !== 0;
    const keepsRest = (flags & TransferFlag.KEEP_REST) !== 0;
    const hasAmount = fields.amountForm !== AmountForm.NONE;
    const mayTimeOut = kind === TransferFlag.PENDING || kind === TransferFlag.ADJUST;
    const isImported = fields.importedTime !== 0;
    return (
      (flags & ~KNOWN_FLAGS) === 0 &&
      // At most one kind flag may be set.
      (kind & (kind - 1)) === 0 &&
      resolvesHold === fields.pending.isGiven &&
      !(isBalancing && fields.hasReference) &&
      !(fields.reverses.isGiven && kind !== 0) &&
      ((flags & HOLD_CHANGE_FLAGS) === 0 || this.tables.rulesVersion >= MONEY_FLOWS_VERSION) &&
      (keepsRest
        ? hasAmount && resolvesHold && kind !== TransferFlag.ADJUST
        : !(kind === TransferFlag.VOID && hasAmount)) &&
      (kind !== TransferFlag.ADJUST || hasAmount || timeout !== 0) &&
      // A timeout counts from the ledger's own timestamp, which is meaningless for an imported hold.
      (timeout === 0 || (mayTimeOut && timeout <= MAX_TIMEOUT_MS && !isImported)) &&
      fields.isIdValid(fields.pending) &&
      fields.isIdValid(fields.reverses) &&
      fields.isIdValid(fields.group)
    );
  }

  private resolveNames(fields: TransferFields): boolean {
    this.requestedLedger = undefined;
    if (fields.ledgerLength > 0) {
      this.requestedLedger = this.tables.ledgers.findBytes(fields.source, fields.ledgerStart, fields.ledgerLength);
      if (this.requestedLedger === undefined && !isLedgerCode(fields.text(fields.ledgerStart, fields.ledgerLength)))
        return false;
    }
    this.debit = this.handleOf(fields, fields.debit);
    this.credit = this.handleOf(fields, fields.credit);
    return (
      (this.debit !== 0 || this.isNameValid(fields, fields.debit)) &&
      (this.credit !== 0 || this.isNameValid(fields, fields.credit))
    );
  }

  private handleOf(fields: TransferFields, account: AccountFields): number {
    const { accounts } = this.tables;
    if (account.handleOfName !== 0) return account.handleOfName;
    return account.hasName
      ? accounts.findName(fields.source, account.nameStart, account.nameLength)
      : accounts.findHandle(account.handleLow, account.handleHigh);
  }

  /** Checks the name of an account that does not exist, and that the transfer may therefore open. */
  private isNameValid({ source }: TransferFields, { hasName, nameStart, nameLength }: AccountFields): boolean {
    return (
      !hasName ||
      (isAccountName(source, nameStart, nameLength) && mayOpenName(this.tables, source, nameStart, nameLength))
    );
  }
}

function namesSameAccountTwice(fields: TransferFields): boolean {
  const { debit, credit, source } = fields;
  if (!debit.hasName || debit.nameLength !== credit.nameLength) return false;
  return sameBytes(source, debit.nameStart, source, credit.nameStart, debit.nameLength);
}
