import { MAX_MINOR } from '../commands/amounts';
import { type Encoded, type ReserveCrossTransferCommand, type StartCrossTransferCommand } from '../commands/commands';
import { PARTITION_LIMIT } from '../commands/conditions';
import { accessOf } from '../commands/definitions';
import { isValidOrigin } from '../commands/origin-key';
import { OutcomeFlag } from '../records/outcome-row';
import { ResultCode, burnsId, isResultCode } from '../commands/result-codes';
import { commandOfFields } from '../codecs/transfer-command-codec';
import { AmountForm, type TransferFields, TransferFlag } from '../codecs/transfer-fields';
import { fromBigInt128, toBigInt128, word } from '../codecs/words';
import { type Gate } from '../locks/gate';
import { mayOpenName } from '../rules/account-rules';
import { type ApplyContext } from '../rules/apply-context';
import { type Posting } from '../rules/posting';
import { type OpenCrossTransfer } from '../tables/cross-transfer-table';
import { type Tables } from '../tables/tables';
import { SUBJECT_SHIFT } from '../tables/transfer-row';
import { type SideRules } from './side-rules';

type Start = Encoded<StartCrossTransferCommand>;
type Reservation = Encoded<ReserveCrossTransferCommand>;

const NO_BYTES = Buffer.alloc(0);

/** Whether a transfer can take the three steps below. Its result then depends on each of its accounts separately. */
export function isThreeStepTransfer(fields: TransferFields): boolean {
  const { flags, transactionSize, conditions, debit, credit } = fields;
  return (
    (flags & ~TransferFlag.PENDING) === 0 &&
    transactionSize === 0 &&
    conditions.length === 0 &&
    !fields.hasReference &&
    !fields.isForced &&
    !fields.returnsBalances &&
    debit.hasName &&
    credit.hasName
  );
}

/**
 * The steps of a three-step cross-partition transfer (docs/internals/cross-partition.md). Each step can be repeated.
 * A step that returns false is malformed, and has changed and written nothing.
 */
export class ThreeStepTransfers {
  constructor(
    private readonly tables: Tables,
    private readonly posting: Posting,
    private readonly side: SideRules,
    private readonly gate: Gate,
  ) {}

  /** Puts the amount on hold. A refusal is left to the coordinator, because the payee may have a prior reason. */
  start(command: Start, context: ApplyContext): boolean {
    const { gate, side } = this;
    const { fields } = side;
    const { from, to, transfer } = command;
    if (from === to || Math.max(from, to) >= PARTITION_LIMIT || !side.decode(transfer) || !isThreeStepTransfer(fields))
      return false;
    const isAdmitted = gate.admitsTransfer(fields) && this.tables.rounds.refusedDelivery === 0;
    const idResult = side.checkId(fields, context.time);
    if (idResult === ResultCode.OK) side.repeatRules.replayOutcome(side.originalRow, context);
    else if (isAdmitted && idResult === undefined && this.acceptsPayer(command, context)) this.begin(command, context);
    else if (!this.joinFirstAttempt(transfer, context)) {
      gate.holdBack(accessOf([commandOfFields(fields) ?? []].flat()));
      gate.postpone(context);
    }
    return true;
  }

  private acceptsPayer({ from, to }: Start, context: ApplyContext): boolean {
    const { side, tables } = this;
    const { debit, ledger } = side.plan;
    if (debit === 0 || ledger === undefined) return false;
    // Readers of the log skip a postponed record, so such a record must not open the in-transit account.
    const savepoint = side.inTransit.isOpen(from, to, ledger) ? undefined : tables.begin();
    const isAccepted =
      side.planRemote(from, { isDebit: false, partition: to, start: context.offset }, context) &&
      side.evaluate(side.fields, context.time) === ResultCode.OK;
    if (savepoint && isAccepted) tables.commit(savepoint);
    else if (savepoint) tables.rollBack(savepoint);
    return isAccepted;
  }

  private begin({ transfer, to }: Start, context: ApplyContext): void {
    const { fields, plan } = this.side;
    const { debit, credit } = plan;
    const { words } = fields.id;
    const amount = toBigInt128(plan.moved, 0);
    this.posting.hold(debit, credit, plan.moved);
    this.tables.crossTransfers.putOpen({
      start: context.offset,
      time: context.time,
      to,
      debit,
      credit,
      amount,
      moved: amount,
      subject: context.subject >>> SUBJECT_SHIFT,
      id: [word(words, 0), word(words, 1), word(words, 2), word(words, 3)],
      kind: fields.flags === 0 ? 'plain' : 'pending',
      transfer,
      group: undefined,
      hold: 0,
      holdStart: 0,
      reversed: -1,
      decision: undefined,
    });
    context.write(
      ResultCode.TRANSFER_UNDER_WAY,
      OutcomeFlag.HOLDS | OutcomeFlag.HIDDEN_STEP,
      debit,
      credit,
      plan.ledger,
    );
    context.setAmount(plan.moved, 0);
  }

  /** Lets an exact retry wait for the transfer in flight. Returns false if there is no such transfer. */
  private joinFirstAttempt(transfer: Buffer, context: ApplyContext): boolean {
    const { crossTransfers, transfers } = this.tables;
    const { fields, plan } = this.side;
    const first = crossTransfers
      .undecidedWith(transfers.hashOf(fields.id.words, 0))
      .find((open) => open.transfer.equals(transfer));
    if (first === undefined) return false;
    context.write(ResultCode.TRANSFER_UNDER_WAY, OutcomeFlag.REPLAYED, first.debit, first.credit, plan.ledger);
    context.setOffsetAndTime(first.start, first.time);
    this.tables.replayed++;
    return true;
  }

  /** The commit point: credits the payee or refuses, and remembers the result for repetitions of this step. */
  reserve(command: Reservation, time: number, context: ApplyContext): boolean {
    const { side } = this;
    const { crossTransfers, subjects } = this.tables;
    const { from, to, start, oldest, amount } = command;
    if (!isValidOrigin(command) || to >= PARTITION_LIMIT || amount <= 0n || amount > MAX_MINOR) return false;
    if (!side.decodeIncoming(command.transfer, from, start) || !isThreeStepTransfer(side.fields)) return false;
    crossTransfers.finishBefore(from, oldest);
    const earlier = crossTransfers.incomingAt(from, start);
    if (earlier !== undefined || crossTransfers.isFinished(from, start)) {
      context.writeResult(earlier?.result ?? ResultCode.PENDING_TRANSFER_NOT_FOUND, OutcomeFlag.REPLAYED);
      return true;
    }
    const subject = subjects.numberOf(command.subject);
    context.setTime(time);
    context.subject = subject << SUBJECT_SHIFT;
    const result = this.checkPayee(command, context);
    const { plan } = side;
    // A refusal names the in-transit account too, because this record may have opened it.
    if (result === ResultCode.OK) side.executeSide(context);
    else context.write(result, 0, plan.debit, 0, plan.ledger);
    const status = result === ResultCode.OK ? 'posted' : 'refused';
    crossTransfers.putIncoming({
      from,
      start,
      status,
      result,
      debit: plan.debit,
      credit: plan.credit,
      amount,
      subject,
      transfer: NO_BYTES,
    });
    return true;
  }

  private checkPayee({ from, to, start, amount, ledger: code }: Reservation, context: ApplyContext): ResultCode {
    const { side, tables } = this;
    const { fields } = side;
    const ledger = tables.ledgers.find(code);
    const { nameStart, nameLength } = fields.credit;
    // The coordinator refuses a reserved name.
    const isAdmitted =
      this.gate.admitsCredit(fields, amount) &&
      tables.rounds.refusedDelivery === 0 &&
      mayOpenName(tables, fields.source, nameStart, nameLength);
    side.plan.begin(0, side.handleOf(fields.credit), ledger);
    // The coordinator gives a new time to a transfer whose period has been closed since its start.
    const isReady = isAdmitted && ledger !== undefined && context.time >= tables.accounting.closedBefore(ledger);
    if (!isReady || !side.planRemote(to, { isDebit: true, partition: from, start }, context))
      return ResultCode.PARTITION_UNAVAILABLE;
    side.validator.requestedLedger = fields.ledgerLength > 0 ? ledger : undefined;
    fields.amountForm = AmountForm.MINOR;
    fromBigInt128(fields.amount, 0, amount);
    return side.evaluate(fields, context.time);
  }

  /** Follows the result of `reserve`: takes the amount or releases it, and stores the transfer under its id. */
  decide(open: OpenCrossTransfer, result: number, context: ApplyContext): boolean {
    const { side, tables } = this;
    const { fields, plan } = side;
    const { debit, credit, amount, start } = open;
    if (!isResultCode(result) || result === ResultCode.TRANSFER_UNDER_WAY) return false;
    side.decode(open.transfer);
    fields.id.words.set(open.id);
    side.planDecided({
      hasDebit: false,
      hasCredit: false,
      ledger: tables.accounts.ledgerOf(debit),
      amount,
      moved: amount,
      detail: 0,
    });
    plan.debit = debit;
    plan.credit = credit;
    plan.remote = { isDebit: false, partition: open.to, start };
    context.setTime(open.time);
    context.subject = open.subject << SUBJECT_SHIFT;
    this.posting.undoHold(debit, credit, plan.moved);
    tables.crossTransfers.finish(start);
    if (result === ResultCode.OK) side.executeSide(context);
    else {
      if (burnsId(result)) side.storeTransfer(result, fields, context, 0);
      tables.count(result);
    }
    // Readers of the log have seen the start put the amount on hold, so this outcome says what became of that hold.
    const effect = result !== ResultCode.OK ? OutcomeFlag.RELEASES : plan.hold === 0 ? OutcomeFlag.POSTS : 0;
    if (effect === 0) plan.moved.fill(0);
    context.write(result, effect, debit, credit, plan.ledger);
    context.setAmount(plan.moved, 0);
    context.setHold(plan.hold);
    return true;
  }
}
