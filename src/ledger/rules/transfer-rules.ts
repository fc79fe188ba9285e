import { type OpeningPolicy } from '../accounting/accounting-table';
import { ATTRIBUTE_INDEX } from '../codecs/attribute-values';
import { DecimalBytes } from '../codecs/decimal-bytes';
import { timeOfId } from '../commands/id-time';
import { OutcomeFlag } from '../records/outcome-row';
import { burnsId, ResultCode } from '../commands/result-codes';
import {
  type AccountFields,
  AmountForm,
  type IdFields,
  IdKind,
  OwnerUse,
  RESOLVING_FLAGS,
  SideBit,
  type TransferFields,
  TransferFlag,
} from '../codecs/transfer-fields';
import { compare128, copy128, fromBigInt128, isZero128, toBigInt128 } from '../codecs/words';
import { GRANT_FLOOR_VERSION } from '../commands/versions';
import { freeBalanceOf } from '../grants/grant-floor';
import { isExpiredGrant, termsOfGrant } from '../grants/stored-grants';
import { ACCOUNT_CREDITS_FROZEN, ACCOUNT_DEBITS_FROZEN, ACCOUNT_OLD_GRANT } from '../tables/account-table';
import { isUsedByOtherKind } from '../tables/id-kinds';
import { type LedgerEntry } from '../tables/ledger-table';
import { type Tables } from '../tables/tables';
import { HOLD_DECREASE_DETAIL, storeExtras, TransferExtras, isLatePost, isUnheldPost } from '../tables/transfer-extras';
import { Row, ROW_TRANSFER_FLAGS_SHIFT, RowFlag } from '../tables/transfer-row';
import { type AccountRules } from './account-rules';
import { type ApplyContext } from './apply-context';
import { HoldRules } from './hold-rules';
import { type Posting } from './posting';
import { RepeatRules } from './repeat-rules';
import { ReversalRules } from './reversal-rules';
import { TransferPlan } from './transfer-plan';
import { TransferValidator } from './transfer-validator';
import { ConditionRules } from './condition-rules';
import { areWithinLimits, hasLabels, inheritedLabelsOf } from '../labels/labels';
import { allLabels, encodeLabels } from '../labels/labels-codec';
import { labelsOfTransfer } from '../labels/stored-labels';

export type Side = 'debit' | 'credit';

/**
 * The rules for transfers, in the order of docs/rules-of-money.md. The first rule that refuses a transfer determines
 * its result. An instance handles one transfer at a time and keeps intermediate results in its fields, so that deciding
 * a transfer allocates nothing.
 */
export class TransferRules {
  readonly decimal = new DecimalBytes();
  readonly validator: TransferValidator;
  readonly holds: HoldRules;
  readonly repeatRules: RepeatRules;
  readonly conditions: ConditionRules;
  /** Set by `decide`: the row of the original transfer with this id, or -1 if the id is new. */
  originalRow = -1;
  readonly plan = new TransferPlan(this.decimal);
  readonly reversals: ReversalRules;
  /** The hash of the id, or undefined if the id has not been looked up. */
  protected hash: number | undefined;
  private readonly extras = new TransferExtras();

  constructor(
    protected readonly tables: Tables,
    private readonly accountRules: AccountRules,
    protected readonly posting: Posting,
  ) {
    this.validator = new TransferValidator(tables, this.decimal);
    this.holds = new HoldRules(tables, posting);
    this.reversals = new ReversalRules(tables);
    this.conditions = new ConditionRules(tables);

    this.repeatRules = new RepeatRules(tables, this.decimal);
  }

  apply(fields: TransferFields, context: ApplyContext): void {
    const result = this.decide(fields, context.time);
    if (!this.writeRetryOrRefusal(result, fields, context)) this.execute(fields, context, 0);
  }

  /**
   * Writes the outcome of a retry or a refusal. Returns false if the transfer is new and accepted, and must be
   * executed.
   */
  writeRetryOrRefusal(result: ResultCode, fields: TransferFields, context: ApplyContext): boolean {
    if (this.originalRow >= 0) this.writeRetryOutcome(result, context);
    else if (result === ResultCode.OK) return false;
    else {
      if (burnsId(result)) this.storeTransfer(result, fields, context, 0);
      this.writeRefusal(result, context);
    }
    return true;
  }

  /**
   * Evaluates all rules without changing the state. If the id was used before, `originalRow` is set, and the result is
   * OK if the two transfers are identical. If they differ, the result is the code for the first difference.
   */
  decide(fields: TransferFields, time: number): ResultCode {
    return this.checkId(fields, time) ?? this.evaluate(fields, time);
  }

  /** Checks rules 1 and 2, and begins the plan. Returns undefined if the transfer is well formed and its id is new. */
  checkId(fields: TransferFields, time: number): ResultCode | undefined {
    const { validator, plan, tables } = this;
    this.originalRow = -1;
    const validationResult = validator.check(fields);
    plan.begin(validator.debit, validator.credit, validator.ledger);
    if (validationResult !== ResultCode.OK) return validationResult;
    const ageResult = this.checkAge(fields.source, fields.id, time);
    if (ageResult !== ResultCode.OK) return ageResult;
    this.hash = tables.transfers.hashOf(fields.id.words, 0);
    this.originalRow = tables.transfers.find(this.hash, fields.source, fields.id);

    if (this.originalRow < 0)
      return isUsedByOtherKind(tables, fields.source, fields.id, false)
        ? ResultCode.EXISTS_WITH_DIFFERENT_KIND
        : undefined;
    return this.repeatRules.compare(this.originalRow, fields, validator.debit, validator.credit, validator.ledger);
  }

  /** Checks all other rules for the accounts in the plan. */
  evaluate(fields: TransferFields, time: number): ResultCode {
    const { plan } = this;
    const result = this.checkNewTransfer(fields, time);
    if (result === ResultCode.OK && plan.referenced >= 0 && !this.inheritLabels(fields))
      return ResultCode.LABELS_TOO_LARGE;
    return fields.conditions.length === 0 ? result : this.conditions.check(fields, plan, result);
  }

  /** Adds the current labels of the referenced transfer to the plan. Returns false if there would be too many. */
  protected inheritLabels(fields: TransferFields): boolean {
    const { plan, tables } = this;
    const referencedLabels = labelsOfTransfer(
      tables,
      plan.referenced,
      tables.transfers.readExtras(plan.referenced, this.extras),
    );
    if (!hasLabels(referencedLabels)) return true;
    const labels = allLabels(fields.labels);
    const inherited = inheritedLabelsOf(referencedLabels, labels);
    if (hasLabels(inherited)) plan.labels = encodeLabels(labels, inherited);
    return areWithinLimits({ ...inherited, ...labels });
  }

  /**
   * Refuses ids that may already have been forgotten, if the cluster remembers ids for a limited time. This check runs
   * before the id is looked up, so that the result does not depend on whether a node still has the id.
   * @param time time of the batch
   */
  checkAge(source: Uint8Array, id: IdFields, time: number): ResultCode {
    const { dedupAge } = this.tables;
    if (dedupAge === 0) return ResultCode.OK;
    const idCreationTime = timeOfId(source, id);
    // An id from further in the future would have to be remembered for longer than `dedupAge`.
    if (idCreationTime === undefined || idCreationTime - time > dedupAge) return ResultCode.ID_MUST_CARRY_TIME;
    return time - idCreationTime > dedupAge ? ResultCode.ID_EXPIRED : ResultCode.OK;
  }

  /**
   * Checks rules 3 to 7. Afterwards the plan's amounts are in minor units, unless the account checks refused the
   * transfer first.
   */
  protected checkNewTransfer(fields: TransferFields, time: number): ResultCode {
    const { plan } = this;
    const accountResult = this.checkAccounts(fields);
    if (accountResult !== ResultCode.OK) return accountResult;
    if (fields.importedTime > time) return ResultCode.IMPORTED_TIME_IN_FUTURE;
    const refersToHold = (fields.flags & RESOLVING_FLAGS) !== 0;
    const amountResult = this.checkAmount(fields, time);
    // For a post, void or reversal, the ledger is known only now that the referenced transfer has been found.
    if (amountResult === ResultCode.OK && this.isInClosedPeriod(fields)) return ResultCode.PERIOD_CLOSED;
    if (amountResult !== ResultCode.OK) return amountResult;
    // The limits were checked when the hold was made, so only what goes beyond it has to be checked again.
    const added =
      !refersToHold || this.increasesHold(fields) ? plan.moved : this.holds.uncoveredPart(fields, plan, time);
    if (added === undefined) return ResultCode.OK;
    if (this.isClosed('debit')) return ResultCode.DEBIT_ACCOUNT_CLOSED;
    if (this.isClosed('credit')) return ResultCode.CREDIT_ACCOUNT_CLOSED;
    if ((fields.flags & TransferFlag.BALANCING) !== 0) this.capAtAvailable(fields, plan.ledger as LedgerEntry);
    const limitResult = this.checkLimits(fields, added, time);
    if (limitResult !== ResultCode.OK) return limitResult;
    return this.posting.overflows(plan.debit, plan.credit, added) ? ResultCode.OVERFLOW : ResultCode.OK;
  }

  protected isClosed(side: Side): boolean {
    return this.tables.accounts.isClosed(this.plan[side]);
  }

  /** Rule 4: reads the amount, and checks it against the referenced transfer, if there is one. */
  protected checkAmount(fields: TransferFields, time: number): ResultCode {
    if ((fields.flags & RESOLVING_FLAGS) !== 0) return this.holds.check(fields, this.plan, time);
    return fields.reverses.isGiven ? this.reversals.check(fields, this.plan) : this.plan.readAmount(fields);
  }

  private isInClosedPeriod({ attributes }: TransferFields): boolean {
    const { ledger } = this.plan;
    const effectiveTime = attributes.isEmpty ? 0 : attributes.at(ATTRIBUTE_INDEX.effectiveTime);
    return effectiveTime !== 0 && ledger !== undefined && effectiveTime < this.tables.accounting.closedBefore(ledger);
  }

  /** Whether the transfer that `decide` has planned is an adjustment that adds to its hold. */
  increasesHold({ flags }: TransferFields): boolean {
    const { detail, moved } = this.plan;
    return (flags & TransferFlag.ADJUST) !== 0 && detail !== HOLD_DECREASE_DETAIL && !isZero128(moved, 0);
  }

  protected checkAccounts(fields: TransferFields, hasNoPayee = this.plan.credit === 0): ResultCode {
    const { accounts } = this.tables;
    const { debit, credit, ledger } = this.plan;
    const debitResult =
      debit === 0 ? this.checkMissingAccount(fields, fields.debit, ResultCode.DEBIT_ACCOUNT_NOT_FOUND) : ResultCode.OK;
    if (debitResult !== ResultCode.OK) return debitResult;
    const creditResult = hasNoPayee
      ? this.checkMissingAccount(fields, fields.credit, ResultCode.CREDIT_ACCOUNT_NOT_FOUND)
      : ResultCode.OK;
    if (creditResult !== ResultCode.OK) return creditResult;
    // A transfer that refers to another one may omit both the accounts and the ledger.
    if (ledger === undefined && fields.hasReference && fields.ledgerLength === 0) return ResultCode.OK;
    const ledgersDiffer =
      ledger === undefined ||
      (debit !== 0 && accounts.ledgerOf(debit) !== ledger.number) ||
      (credit !== 0 && accounts.ledgerOf(credit) !== ledger.number);
    return ledgersDiffer ? ResultCode.ACCOUNTS_MUST_HAVE_THE_SAME_LEDGER : ResultCode.OK;
  }

  /**
   * Checks whether a transfer may open an account that does not exist. This requires auto_open, and the command must
   * specify the ledger and give the account by name. A transfer that refers to an existing one never
   * opens accounts, because the referenced transfer's accounts already exist.
   */
  private checkMissingAccount(fields: TransferFields, account: AccountFields, notFound: ResultCode): ResultCode {
    if (fields.hasReference && !this.holds.paysWithoutHold(fields)) return account.isGiven ? notFound : ResultCode.OK;
    const ledger = this.validator.requestedLedger;
    if (!account.hasName || ledger === undefined) return notFound;
    const { isAllowed, autoOpen } = this.openingPolicy(fields, account, ledger);
    if (!isAllowed) return ResultCode.ACCOUNT_NOT_IN_CHART;
    return autoOpen ? ResultCode.OK : notFound;
  }

  private openingPolicy(fields: TransferFields, account: AccountFields, ledger: LedgerEntry): OpeningPolicy {
    return this.tables.accounting.openingPolicy(ledger, fields.text(account.nameStart, account.nameLength));
  }

  /**
   * Checks all that a forced transfer can ignore. An account that the transfer would open has a balance of zero and the
   * default limits for its name.
   */
  private checkLimits(fields: TransferFields, added: Uint32Array, time: number): ResultCode {
    const { accounts, limits } = this.tables;
    const { debit, credit } = this.plan;
    const ledger = this.plan.ledger as LedgerEntry;
    const checksDebit = !fields.isForced || (fields.unforcedSides & SideBit.debit) !== 0;
    const checksCredit = !fields.isForced || (fields.unforcedSides & SideBit.credit) !== 0;
    const debitFlags = accounts.flags(debit, ACCOUNT_DEBITS_FROZEN | ACCOUNT_OLD_GRANT);
    if (checksDebit && (debitFlags & ACCOUNT_DEBITS_FROZEN) !== 0) return ResultCode.DEBIT_ACCOUNT_FROZEN;
    if (checksCredit && accounts.flags(credit, ACCOUNT_CREDITS_FROZEN) !== 0) return ResultCode.CREDIT_ACCOUNT_FROZEN;
    if (isZero128(added, 0)) return ResultCode.INSUFFICIENT_FUNDS;
    if (checksDebit) {
      const mayDebit =
        debit === 0
          ? limits.allowsFirstDebit(this.openingPolicy(fields, fields.debit, ledger).limits, added, 0)
          : this.isWithinLimit('debit', added);
      if (!mayDebit || (debitFlags === ACCOUNT_OLD_GRANT && this.fallsBelowZero(fields)))
        return ResultCode.INSUFFICIENT_FUNDS;
      if (this.spendsExpiredGrant(fields, time)) return ResultCode.INSUFFICIENT_FUNDS;
      if (!this.holds.spending.allows(fields, this.plan, time)) return ResultCode.SPENDING_LIMIT_EXCEEDED;
    } else if (this.overdrawsGrant(fields)) return ResultCode.GRANT_OVERDRAWN;
    const checksOwner = fields.ownerUse === OwnerUse.CHECKED || (checksDebit && this.plan.hold !== 0);
    if (checksOwner && !this.holds.spending.ownerAllows(fields, this.plan, time))
      return ResultCode.SPENDING_LIMIT_EXCEEDED;
    if (!checksCredit) return ResultCode.OK;
    const mayCredit =
      credit === 0
        ? limits.allowsFirstCredit(this.openingPolicy(fields, fields.credit, ledger).limits, added, 0)
        : this.isWithinLimit('credit', added);
    return mayCredit ? ResultCode.OK : ResultCode.EXCEEDS_MAX_BALANCE;
  }

  /** A refund may take from an expired grant, and the rules of a send have already decided which of its sources pay. */
  private spendsExpiredGrant({ attributes, isLeg, reverses }: TransferFields, time: number): boolean {
    if (isLeg || reverses.isGiven) return false;
    const effectiveTime = attributes.isEmpty ? 0 : attributes.at(ATTRIBUTE_INDEX.effectiveTime);
    return isExpiredGrant(this.tables, this.plan.debit, Math.min(time, effectiveTime || time));
  }

  private overdrawsGrant(fields: TransferFields): boolean {
    const { tables } = this;
    if (tables.rulesVersion < GRANT_FLOOR_VERSION) return false;
    return termsOfGrant(tables, this.plan.debit) !== undefined && this.fallsBelowZero(fields);
  }

  /** A post takes what its hold has reserved first, even if that hold is due and about to be released. */
  private fallsBelowZero({ flags }: TransferFields): boolean {
    const { plan, tables } = this;
    const isHeld = (flags & TransferFlag.POST) !== 0 && plan.hold !== 0 && tables.holds.isPending(plan.hold);
    const held = isHeld ? tables.holds.amount(plan.hold) : 0n;
    return freeBalanceOf(tables, plan.debit) + held < toBigInt128(plan.moved, 0);
  }

  protected isWithinLimit(side: Side, amount: Uint32Array = this.plan.moved): boolean {
    const { debit, credit } = this.plan;
    return side === 'debit' ? this.posting.mayDebit(debit, amount) : this.posting.mayCredit(credit, amount);
  }

  /** Returns what the payer can pay, or undefined if it has no minimum balance. */
  protected payerHeadroom(): bigint | undefined {
    const { plan, tables } = this;
    if (tables.accounts.flags(plan.debit, ACCOUNT_OLD_GRANT) !== 0) return freeBalanceOf(tables, plan.debit);
    return this.posting.headroom(plan.debit, 'debit');
  }

  /** Sets `moved` to the available amount, but at most the requested amount. The result may be zero. */
  private capAtAvailable(fields: TransferFields, ledger: LedgerEntry): void {
    const { limits } = this.tables;
    const { amount, debit, moved } = this.plan;
    this.plan.isBalancing = true;
    if (debit === 0) {
      const isLimited = limits.firstAvailable(this.openingPolicy(fields, fields.debit, ledger).limits, moved);
      if (!isLimited || compare128(moved, 0, amount, 0) > 0) copy128(moved, 0, amount, 0);
      return;
    }
    const headroom = this.payerHeadroom();
    if (headroom === undefined || headroom >= toBigInt128(amount, 0)) copy128(moved, 0, amount, 0);
    else fromBigInt128(moved, 0, headroom > 0n ? headroom : 0n);
  }

  /** Executes a transfer that `decide` has accepted. */
  execute(fields: TransferFields, context: ApplyContext, group: number): void {
    const { plan } = this;
    const openedAccountFlags = this.openMissingAccounts(fields, context);
    const row = this.tables.transfers.count;
    const flags =
      openedAccountFlags | this.move(row, fields, context) | (plan.labels ? OutcomeFlag.INHERITS_LABELS : 0);
    if (fields.isForced) for (const side of ['debit', 'credit'] as const) this.posting.markIfOutside(plan[side], side);
    if (fields.returnsBalances) plan.balances ??= `${this.balanceText(plan.debit)},${this.balanceText(plan.credit)}`;
    this.storeTransfer(ResultCode.OK, fields, context, group);
    context.write(ResultCode.OK, flags, plan.debit, plan.credit, plan.ledger);
    context.setAmount(plan.moved, 0);
    context.setHold(plan.hold);
    this.tables.count(ResultCode.OK);
  }

  /**
   * Opens the missing accounts of a transfer that `decide` has accepted, and returns the corresponding outcome flags.
   * Accounts are opened this late so that a refused transfer never opens any.
   */
  openMissingAccounts(fields: TransferFields, context: ApplyContext): number {
    const { plan } = this;
    const ledger = plan.ledger as LedgerEntry;
    let flags = 0;
    if (plan.debit === 0) {
      plan.debit = this.open(fields, fields.debit, ledger, context);
      flags |= OutcomeFlag.OPENED_DEBIT;
    }
    if (plan.credit === 0) {
      plan.credit = this.open(fields, fields.credit, ledger, context);
      flags |= OutcomeFlag.OPENED_CREDIT;
    }
    return flags;
  }

  /** Updates the balances and returns the outcome flags that describe the change. */
  private move(row: number, fields: TransferFields, context: ApplyContext): number {
    const { holds, plan, tables } = this;
    const { debit, credit, moved } = plan;
    if ((fields.flags & TransferFlag.PENDING) !== 0) {
      holds.create(row, fields, plan, context.time);
      holds.spending.spend(fields, plan, plan.hold, context.time);
      if (fields.transactionSize === 0) tables.queueExpiry(plan.hold);
      return OutcomeFlag.HOLDS;
    }
    if (isLatePost(plan.detail) && plan.hold !== 0) holds.linkLatePost(row, fields, plan);
    else if (isUnheldPost(plan.detail)) holds.linkUnheldPost(row, fields, plan);
    else if ((fields.flags & RESOLVING_FLAGS) !== 0) {
      const flags = holds.apply(row, fields, plan, context);
      if (fields.timeout !== 0 && fields.transactionSize === 0) tables.queueExpiry(plan.hold);
      return flags;
    }
    this.posting.post(debit, credit, moved);
    holds.spending.spend(fields, plan, 0, context.time);
    if (plan.reversed >= 0) tables.reversals.add(plan.reversed, row, moved);
    return 0;
  }

  private balanceText(handle: number): string {
    const { accounts } = this.tables;
    return `${accounts.creditsPosted(handle) - accounts.debitsPosted(handle)},${this.posting.headroom(handle, 'debit') ?? ''}`;
  }

  private open(fields: TransferFields, account: AccountFields, ledger: LedgerEntry, context: ApplyContext): number {
    return this.accountRules.openByTransfer(fields.source, account.nameStart, account.nameLength, ledger, context);
  }

  writeRefusal(result: ResultCode, context: ApplyContext): void {
    this.plan.clearEffects(this.tables.accounts);
    const { debit, credit, ledger } = this.plan;
    context.write(result, 0, debit, credit, ledger);
    if (result === ResultCode.CONDITION_FAILED) context.setCondition(this.plan.detail);
    this.tables.count(result);
  }

  /** Stores the transfer and its result under its id. For a refused transfer, only the command's fields are stored. */
  storeTransfer(result: ResultCode, fields: TransferFields, context: ApplyContext, group: number): void {
    const { transfers } = this.tables;
    const { plan } = this;
    if (result !== ResultCode.OK) plan.clearEffects(this.tables.accounts);
    // These refusals happen before the ledger is known, so a decimal amount has not been converted to minor units.
    const isLedgerUnknown =
      !plan.isInMinorUnits &&
      (result === ResultCode.DEBIT_ACCOUNT_NOT_FOUND || result === ResultCode.CREDIT_ACCOUNT_NOT_FOUND);
    const isDecimal = isLedgerUnknown && fields.amountForm === AmountForm.TEXT;
    if (isDecimal) this.decimal.readCoefficient(plan.amount, 0);
    // The amount is zero if the command inherits it from the referenced transfer.
    else if (isLedgerUnknown) copy128(plan.amount, 0, fields.amount, 0);
    // The hold may change later, so its current amount could not be used to recognise a retry.
    else if (result === ResultCode.CONDITION_FAILED && fields.pending.isGiven && fields.amountForm === AmountForm.NONE)
      plan.amount.fill(0);
    const row = transfers.append(this.hash, fields);
    const page = transfers.rows.pageOf(row);
    const at = transfers.rows.startOf(row);
    page[at + Row.DEBIT] = plan.debit;
    page[at + Row.CREDIT] = plan.credit;
    page[at + Row.EXTRAS] = context.subject;
    copy128(page, at + Row.AMOUNT, plan.amount, 0);
    const decimalDigits = isDecimal ? this.decimal.fractionDigits : undefined;
    storeExtras(transfers.extras, row, fields, plan, { decimalDigits, group });
    const flags =
      (fields.id.kind === IdKind.TEXT ? RowFlag.TEXT_ID : 0) |
      (isDecimal ? RowFlag.DECIMAL_AMOUNT : 0) |
      (fields.flags << ROW_TRANSFER_FLAGS_SHIFT);
    transfers.setOutcome(row, result, flags, context.offset, context.time);
  }

  /** Rule 2: writes the original outcome, or a refusal if the transfer differs from the original with this id. */
  private writeRetryOutcome(difference: ResultCode, context: ApplyContext): void {
    if (difference !== ResultCode.OK) return this.writeRefusal(difference, context);
    this.repeatRules.replayOutcome(this.originalRow, context);
  }
}
