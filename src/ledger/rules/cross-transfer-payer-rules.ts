import { encodeTransfer } from '../commands/command-codec';
import {
  type DecideCrossTransferCommand,
  type FinishCrossTransfersCommand,
  type ProposalRef,
  type MultiPayerTransaction,
  type StartCrossTransferCommand,
} from '../commands/commands';
import { formatId } from '../commands/identifiers';
import { OutcomeFlag } from '../commands/outcome-row';
import { burnsId, isResultCode, ResultCode } from '../commands/result-codes';
import { decodeTransfer } from '../commands/transfer-codec';
import { TransferFields, TransferFlag } from '../commands/transfer-fields';
import { WireReader } from '../commands/wire';
import { fromBigInt128, toBigInt128 } from '../commands/words';
import {
  type CrossTransferDecision,
  type TransactionRange,
  type CrossTransferKind,
  transactionRangeOf,
  kindOf,
  type OpenCrossTransfer,
} from '../tables/cross-transfer-table';
import { type LedgerEntry } from '../tables/ledger-table';
import { type Tables } from '../tables/tables';
import { TransferExtras } from '../tables/transfer-extras';
import { SUBJECT_SHIFT } from '../tables/transfer-row';
import { type ApplyContext } from './apply-context';
import { InTransitAccounts } from './in-transit-accounts';
import { type Posting } from './posting';
import { MultiPayerRules } from './multi-payer-rules';
import { type TransferRules } from './transfer-rules';

/** The payer's side of cross-partition transfers. It records the decision and stores each transfer under its id. */
export class CrossTransferPayerRules {
  private readonly fields = new TransferFields();
  private readonly wire = new WireReader();
  private readonly amount = new Uint32Array(4);
  private readonly extras = new TransferExtras();
  private readonly inTransit: InTransitAccounts;
  private readonly multiPayer: MultiPayerRules;

  constructor(
    private readonly tables: Tables,
    private readonly posting: Posting,
    private readonly rules: TransferRules,
  ) {
    this.inTransit = new InTransitAccounts(tables);
    this.multiPayer = new MultiPayerRules(tables, rules);
  }

  /**
   * Puts the amount on hold. If the payer's checks fail, the transfer is refused immediately, like a local transfer.
   */
  start(command: StartCrossTransferCommand, context: ApplyContext): boolean {
    const { fields, multiPayer } = this;
    const { transfer } = command;
    const bytes = encodeTransfer(transfer);
    if (!decodeTransfer(this.wire, fields, bytes, 0, bytes.length)) return false;
    const group = transactionRangeOf(context.offset, transfer.group);
    if (command.multiPayer === undefined) {
      if (!multiPayer.refuseIfSubset(fields, context)) this.startUncoordinated(command, bytes, group, context);
      return true;
    }
    const { proposal } = command.multiPayer;
    if (proposal === undefined) return group !== undefined && multiPayer.propose(command, bytes, group, context);
    if (
      multiPayer.replayResponse(proposal, context) ||
      multiPayer.refuseIfConflicting(fields, command.multiPayer, context)
    )
      return true;
    const { subject: recordSubject } = context;
    context.subject = this.tables.subjects.numberOf(proposal.subject) << SUBJECT_SHIFT;
    this.startProposed(command, command.multiPayer, proposal, bytes, context);
    context.subject = recordSubject;
    return true;
  }

  private decideStart({ from, to, reversed }: StartCrossTransferCommand, context: ApplyContext): ResultCode {
    return this.rules.decide(this.fields, context.time, {
      isDebit: false,
      partition: to,
      start: context.offset,
      reversed,
      inTransitAccount: (ledger) => this.inTransit.findOrOpen(from, to, ledger, context),
    });
  }

  private startUncoordinated(
    command: StartCrossTransferCommand,
    bytes: Buffer,
    group: TransactionRange | undefined,
    context: ApplyContext,
  ): void {
    const { fields, rules } = this;
    const result = this.decideStart(command, context);
    const unsettled = result === ResultCode.OK ? this.unsettled(rules.originalRow) : undefined;
    if (unsettled !== undefined) rules.writeInProgress(unsettled, context);
    else if (rules.writeRetryOrRefusal(result, fields, context)) return;
    else if (this.followsRefusal(group, context.offset)) {
      rules.writeRefusal(ResultCode.LINKED_TRANSFER_FAILED, context);
    } else this.begin(command, bytes, group, context);
  }

  /**
   * Starts a transfer that another partition coordinates. Every refusal is stored, because a late duplicate of the
   * coordinator's message must get the same result.
   */
  private startProposed(
    command: StartCrossTransferCommand,
    group: MultiPayerTransaction,
    proposal: ProposalRef,
    bytes: Buffer,
    context: ApplyContext,
  ): void {
    const { fields, rules, multiPayer } = this;
    const result = this.decideStart(command, context);
    const isBusy =
      result === ResultCode.TRANSFER_UNDER_WAY ||
      (result === ResultCode.OK && this.unsettled(rules.originalRow) !== undefined);
    if (isBusy) {
      // Another transfer with this id is still in progress. Refuse instead of waiting, so that two transactions cannot
      // deadlock.
      rules.writeRefusal(ResultCode.PARTITION_UNAVAILABLE, context);
      return multiPayer.storeResponse(proposal, ResultCode.PARTITION_UNAVAILABLE, context);
    }
    const isKnown = rules.originalRow >= 0;
    if (!rules.writeRetryOrRefusal(result, fields, context)) {
      this.begin(command, bytes, undefined, context);
      multiPayer.storeResponse(proposal, ResultCode.OK, context);
    } else if (!isKnown) {
      multiPayer.storeResponse(proposal, result, context);
      multiPayer.storeTransaction(fields, group.digest, result, context);
    }
  }

  /**
   * Returns the open transfer for `row` if the payee's side is not settled yet. A retry must not report success before
   * then, because the caller may read the payee's balance next. Returns undefined if the transfer was refused or is
   * settled, or if `row` is -1.
   */
  private unsettled(row: number): OpenCrossTransfer | undefined {
    const { crossTransfers, transfers } = this.tables;
    if (row < 0 || transfers.result(row) !== (ResultCode.OK as number)) return undefined;
    return crossTransfers.openAt(transfers.readExtras(row, this.extras).crossTransferStart);
  }

  /**
   * Whether an earlier transfer in the transaction has already failed. The coordinator cancels the transfers that
   * started before the failure.
   */
  private followsRefusal(group: TransactionRange | undefined, start: number): boolean {
    return group !== undefined && start !== group.first && this.memberAt(start - 1, group) === undefined;
  }

  private memberAt(start: number, group: TransactionRange): OpenCrossTransfer | undefined {
    const crossTransfer = this.tables.crossTransfers.openAt(start);
    return crossTransfer?.group?.first === group.first ? crossTransfer : undefined;
  }

  /**
   * Puts the planned amount on hold and records the transfer as open. A post or void changes no balance until it is
   * decided.
   */
  private begin(
    { transfer, from, to, multiPayer }: StartCrossTransferCommand,
    bytes: Buffer,
    group: TransactionRange | undefined,
    context: ApplyContext,
  ): void {
    const { fields, rules, tables } = this;
    const { plan } = rules;
    const kind = kindOf(transfer);
    const opened = rules.openMissingAccounts(fields, context);
    if (!endsHold(kind)) this.posting.hold(plan.debit, plan.credit, plan.moved);
    tables.crossTransfers.putOpen({
      start: context.offset,
      time: context.time,
      to,
      debit: plan.debit,
      credit: plan.credit,
      amount: toBigInt128(plan.amount, 0),
      moved: toBigInt128(plan.moved, 0),
      subject: context.subject >>> SUBJECT_SHIFT,
      id: fields.id.words.slice(),
      kind,
      transfer: bytes,
      group,
      hold: plan.hold,
      holdStart: tables.crossTransfers.findHold(plan.hold)?.start ?? 0,
      reversed: plan.reversed,
      decision: undefined,
      multiPayer: multiPayer && {
        digest: multiPayer.digest,
        id: transfer.group ? formatId(transfer.group.id) : '',
        from,
      },
    });
    const flags = endsHold(kind) ? 0 : OutcomeFlag.HOLDS | opened;
    context.write(ResultCode.TRANSFER_UNDER_WAY, flags, plan.debit, plan.credit, plan.ledger);
    if (!endsHold(kind)) context.setAmount(plan.moved, 0);
  }

  /** The first decision in the log is final. Later decisions get the first one as their outcome. */
  decide({ start, result, finishes = false }: DecideCrossTransferCommand, context: ApplyContext): boolean {
    if (!isResultCode(result) || result === ResultCode.TRANSFER_UNDER_WAY) return false;
    const { crossTransfers } = this.tables;
    const crossTransfer = crossTransfers.openAt(start);
    if (crossTransfer === undefined) context.write(ResultCode.PENDING_TRANSFER_NOT_FOUND, 0, 0, 0, undefined);
    else if (crossTransfer.decision !== undefined)
      this.writeDecisionOutcome(crossTransfer, crossTransfer.decision, OutcomeFlag.REPLAYED, context);
    else this.applyDecision(crossTransfer, this.resultInTransaction(crossTransfer, result), context);
    if (finishes) crossTransfers.finish(start);
    return true;
  }

  /**
   * The first decision in a transaction applies to all of its transfers, regardless of later decisions, so they are all
   * posted or all cancelled. A transaction can be posted only if all of its transfers are in progress.
   */
  private resultInTransaction({ group, start }: OpenCrossTransfer, result: ResultCode): ResultCode {
    if (group === undefined) return result;
    const cancelled = result === ResultCode.OK ? ResultCode.LINKED_TRANSFER_FAILED : result;
    // Transfers are decided in order, so the previous transfer usually has the decision already.
    let decided = this.memberAt(start - 1, group)?.decision;
    for (let other = group.first; decided === undefined && other < group.first + group.size; other++) {
      const member = this.memberAt(other, group);
      if (member === undefined) return cancelled;
      decided = member.decision;
    }
    if (decided === undefined) return result;
    return decided.result === ResultCode.OK ? ResultCode.OK : cancelled;
  }

  private applyDecision(crossTransfer: OpenCrossTransfer, proposed: ResultCode, context: ApplyContext): void {
    const { fields, rules, multiPayer, tables } = this;
    const { kind, hold } = crossTransfer;
    if (kind === 'proposal') return multiPayer.decide(crossTransfer, proposed, context);
    // Since this post or void started, the hold may have expired or been resolved by another transfer.
    const needsHoldCheck = endsHold(kind) && proposed === ResultCode.OK;
    const result = needsHoldCheck ? rules.holds.checkStatus(hold, context.time) : proposed;
    const posts = result === ResultCode.OK;
    this.plan(crossTransfer);
    if (posts) this.post(crossTransfer, context);
    else if (!endsHold(kind)) this.posting.release(crossTransfer.debit, crossTransfer.credit, rules.plan.moved, true);
    const decided = { ...crossTransfer, hold: rules.plan.hold };
    if (posts || burnsId(result)) rules.storeDecided(result, fields, crossTransfer.subject, context);
    if (crossTransfer.multiPayer) multiPayer.storeTransaction(fields, crossTransfer.multiPayer.digest, result, context);
    const decision = { result, offset: context.offset, time: context.time };
    tables.crossTransfers.putOpen({ ...decided, decision });
    tables.count(result);
    this.writeDecisionOutcome(decided, decision, 0, context);
  }

  /** Rebuilds the decoded fields and the plan from the stored command. */
  private plan(crossTransfer: OpenCrossTransfer): void {
    const { fields } = this;
    const { plan } = this.rules;
    decodeTransfer(this.wire, fields, crossTransfer.transfer, 0, crossTransfer.transfer.length);
    fields.id.words.set(crossTransfer.id);
    plan.begin(crossTransfer.debit, crossTransfer.credit, this.ledgerOf(crossTransfer));
    fromBigInt128(plan.amount, 0, crossTransfer.amount);
    fromBigInt128(plan.moved, 0, crossTransfer.moved);
    plan.isInMinorUnits = true;
    plan.isBalancing = (fields.flags & TransferFlag.BALANCING) !== 0;
    plan.remote = { isDebit: false, partition: crossTransfer.to, start: crossTransfer.start };
    plan.hold = crossTransfer.hold;
  }

  /** Applies an accepted transfer on the payer's side. The transfer will be stored in the next row. */
  private post({ kind, to, start, reversed }: OpenCrossTransfer, context: ApplyContext): void {
    const { crossTransfers, reversals, transfers } = this.tables;
    const { holds, plan } = this.rules;
    const row = transfers.count;
    if (kind === 'pending') {
      holds.createFromReservation(row, this.fields.timeout, plan, context.time);
      return crossTransfers.putHold({ hold: plan.hold, isPayerSide: true, partition: to, start });
    }
    if (endsHold(kind)) {
      if (kind === 'post') holds.post(row, plan, context.offset);
      else holds.void(row, plan, context.offset);
      return crossTransfers.endHold(plan.hold);
    }
    this.posting.release(plan.debit, plan.credit, plan.moved, false);
    this.posting.post(plan.debit, plan.credit, plan.moved);
    if (reversed < 0) return;
    const entry = reversals.find(reversed);
    plan.previousReversal = entry < 0 ? 0 : reversals.newest(entry) + 1;
    reversals.add(reversed, row, plan.moved);
  }

  private writeDecisionOutcome(
    crossTransfer: OpenCrossTransfer,
    decision: CrossTransferDecision,
    flags: number,
    context: ApplyContext,
  ): void {
    if (crossTransfer.kind === 'proposal') return this.multiPayer.writeDecisionOutcome(decision, flags, context);
    const { debit, credit, hold, kind, moved } = crossTransfer;
    const posts = decision.result === ResultCode.OK;
    // An accepted pending transfer was already counted by its start record, and a cancelled post or void changes
    // nothing.
    const hasNoEffect = posts ? kind === 'pending' : endsHold(kind);
    const effect = hasNoEffect ? 0 : posts ? this.effectOf(crossTransfer) : OutcomeFlag.RELEASES;
    context.write(decision.result, effect | flags, debit, credit, this.ledgerOf(crossTransfer));
    fromBigInt128(this.amount, 0, hasNoEffect ? 0n : moved);
    context.setAmount(this.amount, 0);
    context.setHold(posts ? hold : 0);
    context.setOffsetAndTime(decision.offset, decision.time);
  }

  private effectOf({ kind, hold, moved }: OpenCrossTransfer): number {
    if (kind === 'void' || kind === 'expiry') return OutcomeFlag.RELEASES;
    const isPartial = kind === 'post' && moved < this.tables.holds.amount(hold);
    return OutcomeFlag.POSTS | (isPartial ? OutcomeFlag.POSTS_PART : 0);
  }

  /**
   * Starts releasing an expired hold in the payee's partition. An expiry cannot be refused, so it is created as already
   * decided.
   */
  startExpiry(hold: number, context: ApplyContext): void {
    const { crossTransfers, holds } = this.tables;
    const remoteHold = crossTransfers.findHold(hold);
    if (remoteHold === undefined) return;
    crossTransfers.endHold(hold);
    const { offset, time } = context;
    const amount = holds.amount(hold);
    crossTransfers.putOpen({
      start: offset,
      time,
      to: remoteHold.partition,
      debit: holds.debit(hold),
      credit: holds.credit(hold),
      amount,
      moved: amount,
      subject: 0,
      id: new Uint32Array(4),
      kind: 'expiry',
      transfer: Buffer.alloc(0),
      group: undefined,
      hold,
      holdStart: remoteHold.start,
      reversed: -1,
      decision: { result: ResultCode.OK, offset, time },
    });
  }

  /**
   * Stops tracking transfers that are settled on both sides. Undecided transfers are kept even if the command lists
   * them.
   */
  finish({ starts }: FinishCrossTransfersCommand, context: ApplyContext): boolean {
    const { crossTransfers } = this.tables;
    for (const start of starts) if (crossTransfers.openAt(start)?.decision !== undefined) crossTransfers.finish(start);
    context.write(ResultCode.OK, 0, 0, 0, undefined);
    return true;
  }

  private ledgerOf({ debit }: OpenCrossTransfer): LedgerEntry | undefined {
    return this.tables.ledgers.byNumber(this.tables.accounts.ledgerOf(debit));
  }
}

function endsHold(kind: CrossTransferKind): boolean {
  return kind === 'post' || kind === 'void';
}
