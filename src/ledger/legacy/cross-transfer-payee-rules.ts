import { MAX_MINOR } from '../commands/amounts';
import { encodeTransfer } from '../codecs/command-codec';
import {
  type Encoded,
  type ReserveCrossTransferCommand,
  type ResolveCrossTransferCommand,
  type SettleCrossTransferCommand,
} from '../commands/commands';
import { writeOriginKey } from '../commands/origin-key';
import { withTextId } from '../codecs/text-id-transfer';
import { OutcomeFlag } from '../records/outcome-row';
import { ResultCode } from '../commands/result-codes';
import { decodeTransfer } from '../codecs/transfer-codec';
import { IdKind, TransferFields, TransferFlag } from '../codecs/transfer-fields';
import { WireReader } from '../codecs/wire';
import { fromBigInt128, toBigInt128 } from '../codecs/words';
import { type IncomingCrossTransfer } from '../tables/cross-transfer-table';
import { type LedgerEntry } from '../tables/ledger-table';
import { type Tables } from '../tables/tables';
import { type AccountRules, isAccountName } from '../rules/account-rules';
import { type ApplyContext } from '../rules/apply-context';
import { InTransitAccounts } from '../participant/in-transit-accounts';
import { type Posting } from '../rules/posting';
import { isValidStep } from './cross-transfer-validity';
import { type LegacyTransferRules } from './legacy-transfer-rules';
import { hiddenStepFlag } from './provisional-accounts';

type ReserveCommand = Encoded<ReserveCrossTransferCommand>;
type Parties = Omit<IncomingCrossTransfer, 'status' | 'result' | 'transfer'>;

const NO_BYTES = Buffer.alloc(0);

/** The accounts of an incoming transfer that passed the payee's checks. */
interface AcceptedAccounts extends Pick<IncomingCrossTransfer, 'debit' | 'credit'> {
  /** OutcomeFlag.OPENED_CREDIT if the transfer opened the payee's account, and 0 otherwise. */
  readonly opened: number;
}

/**
 * The payee's side of cross-partition transfers. These rules check the payee and reserve the amount, and then settle
 * the transfer as the payer's partition instructs.
 */
export class CrossTransferPayeeRules {
  private readonly fields = new TransferFields();
  private readonly wire = new WireReader();
  private readonly amount = new Uint32Array(4);
  private readonly inTransit: InTransitAccounts;

  constructor(
    private readonly tables: Tables,
    private readonly accountRules: AccountRules,
    private readonly posting: Posting,
    private readonly rules: LegacyTransferRules,
  ) {
    this.inTransit = new InTransitAccounts(tables);
  }

  /**
   * Reserves an incoming transfer: puts the amount on hold, settles the transfer immediately, or stores the reason for
   * a refusal. If the transfer is already settled or cancelled, the command is a late duplicate, and only an outcome
   * that says so is written.
   */
  reserve(command: ReserveCommand, context: ApplyContext): boolean {
    const { from, start, oldest, amount } = command;
    const { crossTransfers, subjects } = this.tables;
    // Store the id as text, because the row is indexed by the transfer's origin instead of by its id.
    const transfer = withTextId(command.transfer);
    if (amount <= 0n || amount > MAX_MINOR || !this.decodeReservedTransfer(command, transfer)) return false;
    crossTransfers.finishBefore(from, oldest);
    const existing = crossTransfers.incomingAt(from, start);
    if (existing !== undefined) this.replayOutcome(existing, context);
    else if (crossTransfers.isFinished(from, start)) this.refuse(ResultCode.PENDING_TRANSFER_NOT_FOUND, 0, context);
    else {
      const subject = subjects.numberOf(command.subject);
      const parties = this.checkPayee(command, context);
      if (typeof parties !== 'number') this.acceptTransfer(command, transfer, parties, subject, context);
      else
        crossTransfers.putIncoming({
          from,
          start,
          status: 'refused',
          result: parties,
          debit: 0,
          credit: 0,
          amount,
          subject,
          transfer: NO_BYTES,
        });
    }
    return true;
  }

  /** Decodes the transfer into `fields`, and returns whether it is well-formed. */
  private decodeReservedTransfer(command: ReserveCommand, transfer: Buffer): boolean {
    const { fields } = this;
    return (
      decodeTransfer(this.wire, fields, transfer, 0, transfer.length) &&
      fields.id.kind === IdKind.TEXT &&
      isValidStep(command, fields, this.tables.rulesVersion) &&
      isAccountName(transfer, fields.credit.nameStart, fields.credit.nameLength)
    );
  }

  private get payeeName(): string {
    return this.fields.text(this.fields.credit.nameStart, this.fields.credit.nameLength);
  }

  private replayOutcome({ status, result, debit, credit, amount }: IncomingCrossTransfer, context: ApplyContext): void {
    if (status === 'cancelled') return this.refuse(ResultCode.PENDING_TRANSFER_ALREADY_VOIDED, 0, context);
    if (status === 'refused') return this.refuse(result, OutcomeFlag.REPLAYED | OutcomeFlag.REFUSED_BEFORE, context);
    this.writeOkOutcome(OutcomeFlag.HOLDS | OutcomeFlag.REPLAYED, debit, credit, amount, context);
  }

  /** Checks the payee: account, closed status and limits (rules 3, 6 and 7 of docs/rules-of-money.md). */
  private checkPayee(command: ReserveCommand, context: ApplyContext): AcceptedAccounts | ResultCode {
    const { fields, tables } = this;
    const { from, to, allowance = 0n } = command;
    const ledger = tables.ledgers.find(command.ledger);
    const { nameStart, nameLength } = fields.credit;
    const payee = tables.accounts.findName(fields.source, nameStart, nameLength);
    const { provisional } = this.rules;
    const result =
      this.rules.waiting.isRetired ||
      provisional.blocks(payee, fields, fields.credit, fields.ledgerLength > 0 ? ledger : undefined, true)
        ? ResultCode.PARTITION_UNAVAILABLE
        : this.checkAccount(payee, ledger, command);
    if (result !== ResultCode.OK) return this.refuseAndReturn(result, context);
    const debit = this.inTransit.findOrOpen(to, from, ledger as LedgerEntry, context);
    if (debit === 0) return this.refuseAndReturn(ResultCode.EXISTS_WITH_DIFFERENT_LIMITS, context);
    fromBigInt128(this.amount, 0, command.amount);
    const limitCheckResult = this.checkLimits(debit, payee, ledger as LedgerEntry, allowance);
    const mustWait =
      limitCheckResult === ResultCode.EXCEEDS_MAX_BALANCE &&
      this.rules.waiting.couldCredit(payee, command.amount - allowance, fields.transactionId);
    const limitResult = mustWait ? ResultCode.PARTITION_UNAVAILABLE : limitCheckResult;
    if (limitResult !== ResultCode.OK) {
      // The outcome includes the in-transit account, because this record may have opened that account.
      context.write(limitResult, 0, debit, 0, ledger);
      return limitResult;
    }
    if (payee !== 0) return { debit, credit: payee, opened: 0 };
    const credit = this.accountRules.openByTransfer(
      fields.source,
      nameStart,
      nameLength,
      ledger as LedgerEntry,
      context,
    );
    const isProvisional = command.settles !== true && provisional.mark(credit);
    return { debit, credit, opened: isProvisional ? 0 : OutcomeFlag.OPENED_CREDIT };
  }

  private acceptTransfer(
    { from, start, amount, settles = false }: ReserveCommand,
    transfer: Buffer,
    { debit, credit, opened }: AcceptedAccounts,
    subject: number,
    context: ApplyContext,
  ): void {
    const { crossTransfers } = this.tables;
    const incoming = {
      from,
      start,
      status: 'held',
      result: ResultCode.OK,
      debit,
      credit,
      amount,
      subject,
      transfer,
    } as const;
    const fields = this.planDecodedTransfer(incoming);
    const isPending = (fields.flags & TransferFlag.PENDING) !== 0;
    const flags = opened | (settles ? this.rules.confirmAccounts(context) : hiddenStepFlag(this.tables));
    if (settles && !isPending) this.posting.post(debit, credit, this.rules.plan.moved);
    else this.posting.hold(debit, credit, this.rules.plan.moved);
    if (settles) this.storeTransfer(incoming, fields, isPending, context);
    else crossTransfers.putIncoming(incoming);
    this.writeOkOutcome(flags | (settles && !isPending ? 0 : OutcomeFlag.HOLDS), debit, credit, amount, context);
    if (settles) context.setHold(this.rules.plan.hold);
  }

  /**
   * Stores an incoming transfer permanently. The amount of a pending transfer stays on hold until `resolve` is applied.
   */
  private storeTransfer(
    incoming: Omit<IncomingCrossTransfer, 'status'>,
    fields: TransferFields,
    isPending: boolean,
    context: ApplyContext,
  ): void {
    const { rules, tables } = this;
    const { from, start, result, debit, credit, amount, subject } = incoming;
    if (isPending) {
      rules.holds.createFromReservation(tables.transfers.count, 0, rules.plan, context.time);
      tables.crossTransfers.putHold({ hold: rules.plan.hold, isPayerSide: false, partition: from, start });
    }
    rules.storeDecided(ResultCode.OK, fields, subject, context);
    tables.crossTransfers.putIncoming({
      from,
      start,
      status: 'posted',
      result,
      debit,
      credit,
      amount,
      subject,
      transfer: NO_BYTES,
    });
  }

  /** @param payee handle, or 0 for an account that does not exist */
  private checkAccount(payee: number, ledger: LedgerEntry | undefined, { scale }: ReserveCommand): ResultCode {
    const { accounts } = this.tables;
    // An account is opened automatically only if the transfer specifies the ledger. The same rule applies within a
    // single partition.
    const mayOpen = payee === 0 && ledger !== undefined && this.fields.ledgerLength > 0;
    const policy = mayOpen ? this.tables.accounting.openingPolicy(ledger, this.payeeName) : undefined;
    if (policy?.isAllowed === false) return ResultCode.ACCOUNT_NOT_IN_CHART;
    if (payee === 0 && policy?.autoOpen !== true) return ResultCode.CREDIT_ACCOUNT_NOT_FOUND;
    const isSameLedger =
      ledger !== undefined && ledger.scale === scale && (payee === 0 || accounts.ledgerOf(payee) === ledger.number);
    if (!isSameLedger) return ResultCode.ACCOUNTS_MUST_HAVE_THE_SAME_LEDGER;
    return payee !== 0 && accounts.isClosed(payee) ? ResultCode.CREDIT_ACCOUNT_CLOSED : ResultCode.OK;
  }

  private checkLimits(debit: number, payee: number, ledger: LedgerEntry, allowance: bigint): ResultCode {
    const { amount, posting, tables } = this;
    const mayCredit =
      payee === 0
        ? tables.limits.allowsFirstCredit(tables.accounting.openingPolicy(ledger, this.payeeName).limits, amount, 0)
        : posting.mayCredit(payee, amount) || (allowance > 0n && posting.mayMove(payee, 'credit', amount, allowance));
    if (!mayCredit) return ResultCode.EXCEEDS_MAX_BALANCE;
    return posting.overflows(debit, payee, amount) ? ResultCode.OVERFLOW : ResultCode.OK;
  }

  /**
   * Posts or releases the amount on hold. If a cancellation arrives before its transfer, a tombstone is stored so that
   * the transfer is refused later. A refusal here means that the two partitions disagree about the transfer, which only
   * corruption can cause.
   */
  settle(command: SettleCrossTransferCommand, context: ApplyContext): boolean {
    const { from, start, oldest, posts } = command;
    const { crossTransfers } = this.tables;
    crossTransfers.finishBefore(from, oldest);
    const status =
      crossTransfers.incomingAt(from, start)?.status ?? (crossTransfers.isFinished(from, start) ? 'finished' : 'new');
    const isSettled = status === 'finished' || (posts ? status === 'posted' : status !== 'posted' && status !== 'new');
    if (status === 'held' && posts && command.hold !== undefined) {
      const hold = crossTransfers.findIncomingHold(from, command.hold);
      this.increaseHold(crossTransfers.incomingAt(from, start) as IncomingCrossTransfer, hold, context);
    } else if (status === 'held')
      this.settleHeldTransfer(crossTransfers.incomingAt(from, start) as IncomingCrossTransfer, command, context);
    else if (isSettled) context.write(ResultCode.OK, OutcomeFlag.REPLAYED, 0, 0, undefined);
    else if (status === 'posted') this.refuse(ResultCode.PENDING_TRANSFER_ALREADY_POSTED, 0, context);
    else if (posts) this.refuse(ResultCode.PENDING_TRANSFER_NOT_FOUND, 0, context);
    else {
      const emptyFields = { debit: 0, credit: 0, amount: 0n, subject: 0, transfer: NO_BYTES };
      crossTransfers.putIncoming({ from, start, status: 'cancelled', result: ResultCode.OK, ...emptyFields });
      context.write(ResultCode.OK, 0, 0, 0, undefined);
    }
    return true;
  }

  /** Adds the amount that `reserve` has put on hold to an existing hold. */
  private increaseHold(incoming: IncomingCrossTransfer, hold: number, context: ApplyContext): void {
    if (hold === 0) return this.refuse(ResultCode.PENDING_TRANSFER_NOT_FOUND, 0, context);
    const { holds, plan } = this.rules;
    const fields = this.plan(
      { ...incoming, amount: this.tables.holds.amount(hold) + incoming.amount },
      incoming.transfer,
    );
    plan.hold = hold;
    holds.planAdjustment(plan);
    holds.recordAdjustment(this.tables.transfers.count, 0, plan, context.time);
    this.storeTransfer(incoming, fields, false, context);
    this.writeOkOutcome(OutcomeFlag.KEEPS_HOLD, incoming.debit, incoming.credit, 0n, context);
    context.setHold(hold);
  }

  private settleHeldTransfer(
    incoming: IncomingCrossTransfer,
    command: SettleCrossTransferCommand,
    context: ApplyContext,
  ): void {
    const { posts, countsOnce = false } = command;
    const { posting, rules, tables } = this;
    const { debit, credit, amount } = incoming;
    const { plan } = rules;
    const fields = this.plan(incoming, incoming.transfer);
    const staysOnHold = posts && (fields.flags & TransferFlag.PENDING) !== 0;
    const opened = posts ? rules.confirmAccounts(context) : 0;
    if (!staysOnHold) posting.release(debit, credit, plan.moved, !posts);
    if (posts && !staysOnHold) posting.post(debit, credit, plan.moved);
    if (countsOnce && !staysOnHold) posting.hideTemporaryHold(debit, credit, posts);
    if (posts) this.storeTransfer(incoming, fields, staysOnHold, context);
    else tables.crossTransfers.putIncoming({ ...incoming, status: 'cancelled', transfer: NO_BYTES });
    const effect = staysOnHold ? 0 : posts ? OutcomeFlag.POSTS : OutcomeFlag.RELEASES;
    this.writeOkOutcome(effect | opened, debit, credit, staysOnHold ? 0n : amount, context);
    context.setHold(plan.hold);
  }

  /**
   * Posts or releases a hold in the same way as the payer's partition did. A result other than OK means that there is
   * no matching hold, which only corruption can cause.
   */
  resolve(command: ResolveCrossTransferCommand, context: ApplyContext): boolean {
    const { from, start, oldest } = command;
    const { crossTransfers, holds } = this.tables;
    crossTransfers.finishBefore(from, oldest);
    if (crossTransfers.incomingAt(from, start) !== undefined || crossTransfers.isFinished(from, start)) {
      context.write(ResultCode.OK, OutcomeFlag.REPLAYED, 0, 0, undefined);
      return true;
    }
    const hold = crossTransfers.findIncomingHold(from, command.hold);
    if (hold === 0) this.refuse(ResultCode.PENDING_TRANSFER_NOT_FOUND, 0, context);
    else if (command.amount > holds.amount(hold)) this.refuse(ResultCode.PENDING_TRANSFER_AMOUNT_EXCEEDED, 0, context);
    else this.changeHold(hold, command, context);
    return true;
  }

  private changeHold(hold: number, command: ResolveCrossTransferCommand, context: ApplyContext): void {
    const { rules, tables } = this;
    const { crossTransfers, holds, subjects, transfers } = tables;
    const { from, start, transfer } = command;
    const amount = command.amount > 0n ? command.amount : holds.amount(hold);
    const subject = subjects.numberOf(command.subject);
    const parties = { from, start, debit: holds.debit(hold), credit: holds.credit(hold), amount, subject };
    const fields = this.plan(parties, transfer ? withTextId(encodeTransfer(transfer)) : NO_BYTES);
    rules.plan.hold = hold;
    if ((fields.flags & TransferFlag.ADJUST) !== 0) rules.holds.planAdjustment(rules.plan);
    const effect = transfer ? rules.holds.apply(transfers.count, fields, rules.plan, context) : OutcomeFlag.RELEASES;
    if (transfer) rules.storeDecided(ResultCode.OK, fields, subject, context);
    else rules.holds.release(hold, context.offset);
    if ((effect & OutcomeFlag.KEEPS_HOLD) === 0) crossTransfers.endHold(hold);
    const status = command.amount > 0n || (effect & OutcomeFlag.KEEPS_HOLD) !== 0 ? 'posted' : 'cancelled';
    crossTransfers.putIncoming({ ...parties, status, result: ResultCode.OK, transfer: NO_BYTES });
    this.writeOkOutcome(effect, parties.debit, parties.credit, toBigInt128(rules.plan.moved, 0), context);
    context.setHold(hold);
  }

  /**
   * Fills in the plan as if the transfer were local. The transfer's lookup key is derived from the transfer's origin;
   * see `writeOriginKey`.
   */
  private plan(parties: Parties, transfer: Buffer): TransferFields {
    decodeTransfer(this.wire, this.fields, transfer, 0, transfer.length);
    return this.planDecodedTransfer(parties);
  }

  private planDecodedTransfer({ from, start, debit, credit, amount }: Parties): TransferFields {
    const { fields, tables } = this;
    const { plan } = this.rules;
    writeOriginKey(from, start, fields.id.words);
    plan.begin(debit, credit, tables.ledgers.byNumber(tables.accounts.ledgerOf(credit)));
    fromBigInt128(plan.amount, 0, amount);
    fromBigInt128(plan.moved, 0, amount);
    plan.isInMinorUnits = true;
    plan.isBalancing = (fields.flags & TransferFlag.BALANCING) !== 0;
    plan.mayExpire = false;
    plan.remote = { isDebit: true, partition: from, start };
    return fields;
  }

  private refuseAndReturn(result: ResultCode, context: ApplyContext): ResultCode {
    this.refuse(result, 0, context);
    return result;
  }

  private refuse(result: ResultCode, flags: number, context: ApplyContext): void {
    context.write(result, flags, 0, 0, undefined);
  }

  private writeOkOutcome(flags: number, debit: number, credit: number, amount: bigint, context: ApplyContext): void {
    const { accounts, ledgers } = this.tables;
    context.write(ResultCode.OK, flags, debit, credit, ledgers.byNumber(accounts.ledgerOf(credit)));
    fromBigInt128(this.amount, 0, amount);
    context.setAmount(this.amount, 0);
  }
}
