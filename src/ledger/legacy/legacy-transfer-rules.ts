import { immediateConditions } from '../commands/conditions';
import { OutcomeFlag } from '../records/outcome-row';
import { ResultCode, burnsId } from '../commands/result-codes';
import { type TransferFields, TransferFlag } from '../codecs/transfer-fields';
import { compare128, fromBigInt128 } from '../codecs/words';
import { type ApplyContext } from '../rules/apply-context';
import { type ConditionRules } from '../rules/condition-rules';
import { type Side, TransferRules } from '../rules/transfer-rules';
import { type OpenCrossTransfer } from '../tables/cross-transfer-table';
import { type LedgerEntry } from '../tables/ledger-table';
import { type RemoteSide } from '../tables/transfer-extras';
import { SUBJECT_SHIFT } from '../tables/transfer-row';
import { CrossTransferRepeats } from './cross-transfer-repeats';
import { LegacyConditionRules } from './legacy-condition-rules';
import { LegacyHoldRules } from './legacy-hold-rules';
import { LegacyReversalRules } from './legacy-reversal-rules';
import { ProvisionalAccounts } from './provisional-accounts';
import { WaitingRules } from './waiting-rules';

/** A payee in another partition. */
export interface RemotePayee extends RemoteSide {
  /**
   * Returns the handle of the in-transit account for the payee's partition, or 0 if a user's account already has the
   * in-transit account's name.
   */
  inTransitAccount(ledger: LedgerEntry): number;
  /** For a reversal: the offset in the payee's partition at which the reversed transfer started. */
  readonly reversed?: number | undefined;
  /** The reason why the payee's account would refuse the transfer, if known. */
  readonly refusal?: ResultCode | undefined;
  /** Whether the payee is in this partition, which is possible for a transfer of a cross-partition transaction. */
  readonly isHere?: boolean | undefined;
  /** The number of the payee's ledger, if the sender has looked it up. */
  readonly ledger?: number | undefined;
}

/** Facts about a transfer that the sender of the record knows. This partition cannot look up these facts itself. */
export interface SenderKnowledge {
  /** The minor units that are left to post, void or reverse. Undefined if the transfer is refused in any case. */
  readonly available: bigint | undefined;
  /** OK if the sender knows of no reason to refuse the transfer. */
  readonly refusal: ResultCode;
  /** The number of the transfer's ledger, in case this partition has neither of its accounts. */
  readonly ledger: number | undefined;
}

/** What earlier transfers of the transaction have reserved for the payer and take from the payee, in minor units. */
interface Allowances {
  readonly allowance?: bigint | undefined;
  readonly payeeAllowance?: bigint | undefined;
}

/** The refusals that take precedence over the check of the imported time. */
const ACCOUNT_REFUSALS: ReadonlySet<ResultCode> = new Set([
  ResultCode.DEBIT_ACCOUNT_NOT_FOUND,
  ResultCode.CREDIT_ACCOUNT_NOT_FOUND,
  ResultCode.ACCOUNT_NOT_IN_CHART,
  ResultCode.ACCOUNTS_MUST_HAVE_THE_SAME_LEDGER,
]);

/** The rules for transfers in versions 1 to 4, which take cross-partition transfers in flight into account. */
export class LegacyTransferRules extends TransferRules {
  override readonly holds: LegacyHoldRules = new LegacyHoldRules(this.tables, this.posting);
  override readonly reversals: LegacyReversalRules = new LegacyReversalRules(this.tables);
  override readonly conditions: ConditionRules = new LegacyConditionRules(this.tables);
  readonly waiting: WaitingRules = new WaitingRules(this.tables);
  readonly provisional: ProvisionalAccounts = new ProvisionalAccounts(this.tables);
  private readonly crossTransferRepeats = new CrossTransferRepeats(this.tables, this.decimal);
  private readonly allowances = { debit: 0n, credit: 0n };
  /** Set by `decide`: the undecided cross-partition transfer that has this id, if any. */
  inProgress: OpenCrossTransfer | undefined;
  private remotePayee: RemotePayee | undefined;
  private payeeRefusal: ResultCode | undefined;
  private known: SenderKnowledge | undefined;
  private readonly available = new Uint32Array(4);

  override writeRetryOrRefusal(result: ResultCode, fields: TransferFields, context: ApplyContext): boolean {
    if (this.originalRow >= 0 || result !== ResultCode.TRANSFER_UNDER_WAY)
      return super.writeRetryOrRefusal(result, fields, context);
    this.writeInProgress(this.inProgress as OpenCrossTransfer, context);
    return true;
  }

  /**
   * @param payee set if the payee is in another partition
   * @param allowances given only for the first step of a cross-partition transfer
   */
  override decide(
    fields: TransferFields,
    time: number,
    payee?: RemotePayee,
    known?: SenderKnowledge,
    allowances?: Allowances,
  ): ResultCode {
    const { validator, plan, tables } = this;
    const idResult = this.checkId(fields, time);
    if (idResult !== undefined) return idResult;
    this.inProgress = this.crossTransferRepeats.find(this.hash as number, fields.id);
    if (this.inProgress !== undefined) return this.crossTransferRepeats.compare(this.inProgress, fields, validator);
    const { waiting } = this;
    const { debit, credit } = validator;
    if (
      waiting.isRetired ||
      waiting.followsWaitingTransfer(fields, debit, credit) ||
      waiting.isClaimedElsewhere(fields, false) ||
      this.needsProvisionalAccount(fields, allowances !== undefined)
    )
      return waiting.postpone(fields, debit, credit);
    this.remotePayee = payee;
    this.payeeRefusal = payee?.refusal;
    this.known = known;
    this.allowances.debit = allowances?.allowance ?? 0n;
    this.allowances.credit = allowances?.payeeAllowance ?? 0n;
    if (payee?.ledger !== undefined) plan.ledger ??= tables.ledgers.byNumber(payee.ledger);
    if (this.payeeRefusal === ResultCode.CREDIT_ACCOUNT_NOT_FOUND && this.checkAccounts(fields) === this.payeeRefusal) {
      // Store the refusal in the same way as for a missing local payee, so that retries are compared in the same way.
      // Do not open an in-transit account: the outcome would not name that account, so the projection would miss it.
      plan.credit = 0;
    } else if (payee !== undefined && plan.ledger !== undefined) {
      plan.remote = payee;
      plan.credit = payee.inTransitAccount(plan.ledger);
      if (plan.credit === 0) return ResultCode.EXISTS_WITH_DIFFERENT_LIMITS;
    }
    const result = this.checkNewTransfer(fields, time);
    if (waiting.dependsOnTransfersInFlight(result, fields, plan, this.allowances))
      return waiting.postpone(fields, debit, credit);
    if (result === ResultCode.OK && plan.referenced >= 0 && !this.inheritLabels(fields))
      return ResultCode.LABELS_TOO_LARGE;
    if (fields.conditions.length === 0) return result;
    return waiting.hasVersionInDoubt(fields)
      ? waiting.postpone(fields, debit, credit)
      : this.conditions.check(fields, plan, result);
  }

  protected override checkNewTransfer(fields: TransferFields, time: number): ResultCode {
    const { known } = this;
    return known !== undefined && known.available === undefined
      ? this.knownRefusal(known, fields, time)
      : super.checkNewTransfer(fields, time);
  }

  protected override checkAccounts(fields: TransferFields): ResultCode {
    const { payeeRefusal, plan } = this;
    const result = super.checkAccounts(
      fields,
      plan.credit === 0 || payeeRefusal === ResultCode.CREDIT_ACCOUNT_NOT_FOUND,
    );
    const ledgersDiffer = plan.ledger !== undefined && payeeRefusal === ResultCode.ACCOUNTS_MUST_HAVE_THE_SAME_LEDGER;
    return result === ResultCode.OK && ledgersDiffer ? payeeRefusal : result;
  }

  protected override checkAmount(fields: TransferFields, time: number): ResultCode {
    if (this.known !== undefined) return this.checkAvailable(fields, this.known);
    return fields.reverses.isGiven
      ? this.reversals.check(fields, this.plan, this.remotePayee)
      : super.checkAmount(fields, time);
  }

  protected override isClosed(side: Side): boolean {
    if (side === 'debit') return super.isClosed(side);
    // In-transit accounts are marked as closed, but cross-partition transfers may use them.
    return (
      (this.plan.remote === undefined && super.isClosed(side)) || this.payeeRefusal === ResultCode.CREDIT_ACCOUNT_CLOSED
    );
  }

  protected override isWithinLimit(side: Side): boolean {
    const allowance = this.allowances[side];
    return (
      super.isWithinLimit(side) ||
      (allowance > 0n && this.posting.mayMove(this.plan[side], side, this.plan.moved, allowance))
    );
  }

  protected override payerHeadroom(): bigint | undefined {
    const headroom = super.payerHeadroom();
    return headroom === undefined ? undefined : headroom + this.allowances.debit;
  }

  override execute(fields: TransferFields, context: ApplyContext, group: number): void {
    const flags = this.confirmAccounts(context);
    super.execute(fields, context, group);
    context.addFlags(flags);
  }

  /** Whether the result depends on whether another request confirms a provisional account. */
  private needsProvisionalAccount(fields: TransferFields, isStep: boolean): boolean {
    const { provisional, tables } = this;
    const { debit, credit, requestedLedger } = this.validator;
    if (provisional.blocks(debit, fields, fields.debit, requestedLedger, isStep)) return true;
    if (provisional.blocks(credit, fields, fields.credit, requestedLedger, isStep)) return true;
    if (fields.conditions.length === 0) return false;
    return immediateConditions(fields.conditions).some(({ account }) => {
      const handle = tables.accounts.findText(account);
      return handle !== debit && handle !== credit && provisional.isInDoubt(handle, isStep ? fields.transactionId : '');
    });
  }

  /** Returns a refusal that the sender has foreseen, and leaves the plan as the other checks would. */
  private knownRefusal({ refusal, ledger = 0 }: SenderKnowledge, fields: TransferFields, time: number): ResultCode {
    const { plan } = this;
    plan.ledger ??= this.tables.ledgers.byNumber(ledger);
    if (ACCOUNT_REFUSALS.has(refusal)) return refusal;
    if (fields.importedTime > time) return ResultCode.IMPORTED_TIME_IN_FUTURE;
    if (!burnsId(refusal)) return refusal;
    // The refusal is stored with its amount, so that a retry can be compared with it.
    const amountResult = plan.ledger ? plan.readAmount(fields) : ResultCode.ACCOUNTS_MUST_HAVE_THE_SAME_LEDGER;
    return amountResult === ResultCode.OK ? refusal : amountResult;
  }

  private checkAvailable(fields: TransferFields, { available = 0n, refusal }: SenderKnowledge): ResultCode {
    const { plan } = this;
    fromBigInt128(this.available, 0, available);
    const result = plan.readAmount(fields, this.available);
    if (result !== ResultCode.OK) return result;
    const adjusts = (fields.flags & TransferFlag.ADJUST) !== 0;
    if (adjusts) plan.adjustFrom(this.available);
    if (adjusts || compare128(plan.amount, 0, this.available, 0) <= 0) return refusal;
    const { REVERSED_TRANSFER_AMOUNT_EXCEEDED, PENDING_TRANSFER_AMOUNT_EXCEEDED } = ResultCode;
    return fields.reverses.isGiven ? REVERSED_TRANSFER_AMOUNT_EXCEEDED : PENDING_TRANSFER_AMOUNT_EXCEEDED;
  }

  /** Confirms the provisional accounts in the plan of an accepted transfer, and returns the outcome flags. */
  confirmAccounts(context: ApplyContext): number {
    const { plan, provisional } = this;
    return (
      (provisional.confirm(plan.debit, context) ? OutcomeFlag.OPENED_DEBIT : 0) |
      (provisional.confirm(plan.credit, context) ? OutcomeFlag.OPENED_CREDIT : 0)
    );
  }

  /** Writes the outcome for a retry of an unsettled cross-partition transfer, with the offset of its start record. */
  writeInProgress({ start, time, debit, credit }: OpenCrossTransfer, context: ApplyContext): void {
    const ledger = this.tables.ledgers.byNumber(this.tables.accounts.ledgerOf(debit));
    context.write(ResultCode.TRANSFER_UNDER_WAY, OutcomeFlag.REPLAYED, debit, credit, ledger);
    context.setOffsetAndTime(start, time);
    this.tables.replayed++;
  }

  /**
   * Stores a cross-partition transfer once it is decided. The plan describes its effect in this partition.
   * @param subject subject number of the original caller, because the decision record is written by the system
   */
  storeDecided(result: ResultCode, fields: TransferFields, subject: number, context: ApplyContext): void {
    const { subject: recordSubject } = context;
    context.subject = subject << SUBJECT_SHIFT;
    this.hash = undefined;
    this.storeTransfer(result, fields, context, 0);
    context.subject = recordSubject;
  }
}
