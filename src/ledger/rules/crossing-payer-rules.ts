import { encodeTransfer } from '../commands/command-codec';
import {
  type DecideCrossingCommand,
  type FinishCrossingsCommand,
  type ProposalPlace,
  type SpreadGroup,
  type StartCrossingCommand,
} from '../commands/commands';
import { formatId } from '../commands/identifiers';
import { OutcomeFlag } from '../commands/outcome-row';
import { burnsId, isResultCode, ResultCode } from '../commands/result-codes';
import { decodeTransfer } from '../commands/transfer-codec';
import { TransferFields, TransferFlag } from '../commands/transfer-fields';
import { WireReader } from '../commands/wire';
import { fromBigInt128, toBigInt128 } from '../commands/words';
import {
  type CrossingDecision,
  type CrossingGroup,
  type CrossingKind,
  groupOf,
  kindOf,
  type OpenCrossing,
} from '../tables/crossing-table';
import { type LedgerEntry } from '../tables/ledger-table';
import { type Tables } from '../tables/tables';
import { TransferExtras } from '../tables/transfer-extras';
import { SUBJECT_SHIFT } from '../tables/transfer-row';
import { type ApplyContext } from './apply-context';
import { AccountsInTransit } from './crossing-accounts';
import { type Posting } from './posting';
import { SpreadGroupRules } from './spread-group-rules';
import { type TransferRules } from './transfer-rules';

/** The payer's side of cross-partition transfers. It records the decision and stores each transfer under its id. */
export class CrossingPayerRules {
  private readonly fields = new TransferFields();
  private readonly wire = new WireReader();
  private readonly amount = new Uint32Array(4);
  private readonly extras = new TransferExtras();
  private readonly inTransit: AccountsInTransit;
  private readonly spread: SpreadGroupRules;

  constructor(
    private readonly tables: Tables,
    private readonly posting: Posting,
    private readonly rules: TransferRules,
  ) {
    this.inTransit = new AccountsInTransit(tables);
    this.spread = new SpreadGroupRules(tables, rules);
  }

  /**
   * Puts the amount on hold. If the payer's checks fail, the transfer is refused immediately, like a local transfer.
   */
  start(command: StartCrossingCommand, context: ApplyContext): boolean {
    const { fields, spread } = this;
    const { transfer } = command;
    const bytes = encodeTransfer(transfer);
    if (!decodeTransfer(this.wire, fields, bytes, 0, bytes.length)) return false;
    const group = groupOf(context.offset, transfer.group);
    if (command.spread === undefined) {
      if (!spread.isPart(fields, context)) this.startHere(command, bytes, group, context);
      return true;
    }
    const { proposal } = command.spread;
    if (proposal === undefined) return group !== undefined && spread.propose(command, bytes, group, context);
    if (spread.answerAgain(proposal, context) || spread.isOther(fields, command.spread, context)) return true;
    const { subject: writer } = context;
    context.subject = this.tables.subjects.numberOf(proposal.subject) << SUBJECT_SHIFT;
    this.startProposed(command, command.spread, proposal, bytes, context);
    context.subject = writer;
    return true;
  }

  private decideStart({ from, to, reversed }: StartCrossingCommand, context: ApplyContext): ResultCode {
    return this.rules.decide(this.fields, context.time, {
      isDebit: false,
      partition: to,
      start: context.offset,
      reversed,
      accountIn: (ledger) => this.inTransit.between(from, to, ledger, context),
    });
  }

  private startHere(
    command: StartCrossingCommand,
    bytes: Buffer,
    group: CrossingGroup | undefined,
    context: ApplyContext,
  ): void {
    const { fields, rules } = this;
    const result = this.decideStart(command, context);
    const unsettled = result === ResultCode.OK ? this.unsettled(rules.first) : undefined;
    if (unsettled !== undefined) rules.answerUnderWay(unsettled, context);
    else if (rules.answerAtOnce(result, fields, context)) return;
    else if (this.followsRefusal(group, context.offset)) {
      rules.answerRefusal(ResultCode.LINKED_TRANSFER_FAILED, context);
    } else this.begin(command, bytes, group, context);
  }

  /**
   * Starts a transfer that another partition coordinates. Every refusal is stored, because a late duplicate of the
   * coordinator's message must get the same result.
   */
  private startProposed(
    command: StartCrossingCommand,
    group: SpreadGroup,
    proposal: ProposalPlace,
    bytes: Buffer,
    context: ApplyContext,
  ): void {
    const { fields, rules, spread } = this;
    const result = this.decideStart(command, context);
    const isBusy =
      result === ResultCode.TRANSFER_UNDER_WAY ||
      (result === ResultCode.OK && this.unsettled(rules.first) !== undefined);
    if (isBusy) {
      // Another transfer with this id is still in progress. Refuse instead of waiting, so that two transactions cannot
      // deadlock.
      rules.answerRefusal(ResultCode.PARTITION_UNAVAILABLE, context);
      return spread.answered(proposal, ResultCode.PARTITION_UNAVAILABLE, context);
    }
    const isKnown = rules.first >= 0;
    if (!rules.answerAtOnce(result, fields, context)) {
      this.begin(command, bytes, undefined, context);
      spread.answered(proposal, ResultCode.OK, context);
    } else if (!isKnown) {
      spread.answered(proposal, result, context);
      spread.remember(fields, group.digest, result, context);
    }
  }

  /**
   * Returns the open transfer for `row` if the payee's side is not settled yet. A retry must not report success before
   * then, because the caller may read the payee's balance next. Returns undefined if the transfer was refused or is
   * settled, or if `row` is -1.
   */
  private unsettled(row: number): OpenCrossing | undefined {
    const { crossings, transfers } = this.tables;
    if (row < 0 || transfers.result(row) !== (ResultCode.OK as number)) return undefined;
    return crossings.openAt(transfers.readExtras(row, this.extras).crossingStart);
  }

  /**
   * Whether an earlier transfer in the transaction has already failed. The coordinator cancels the transfers that
   * started before the failure.
   */
  private followsRefusal(group: CrossingGroup | undefined, start: number): boolean {
    return group !== undefined && start !== group.first && this.memberAt(start - 1, group) === undefined;
  }

  private memberAt(start: number, group: CrossingGroup): OpenCrossing | undefined {
    const crossing = this.tables.crossings.openAt(start);
    return crossing?.group?.first === group.first ? crossing : undefined;
  }

  /**
   * Puts the planned amount on hold and records the transfer as open. A post or void changes no balance until it is
   * decided.
   */
  private begin(
    { transfer, from, to, spread }: StartCrossingCommand,
    bytes: Buffer,
    group: CrossingGroup | undefined,
    context: ApplyContext,
  ): void {
    const { fields, rules, tables } = this;
    const { plan } = rules;
    const kind = kindOf(transfer);
    const opened = rules.openMissing(fields, context);
    if (!endsHold(kind)) this.posting.hold(plan.debit, plan.credit, plan.moved);
    tables.crossings.putOpen({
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
      heldSince: tables.crossings.holdWith(plan.hold)?.start ?? 0,
      reversed: plan.reversed,
      decision: undefined,
      spread: spread && { digest: spread.digest, id: transfer.group ? formatId(transfer.group.id) : '', from },
    });
    const flags = endsHold(kind) ? 0 : OutcomeFlag.HOLDS | opened;
    context.write(ResultCode.TRANSFER_UNDER_WAY, flags, plan.debit, plan.credit, plan.ledger);
    if (!endsHold(kind)) context.setAmount(plan.moved, 0);
  }

  /** The first decision in the log is final. Later decisions get the first one as their outcome. */
  decide({ start, result, finishes = false }: DecideCrossingCommand, context: ApplyContext): boolean {
    if (!isResultCode(result) || result === ResultCode.TRANSFER_UNDER_WAY) return false;
    const { crossings } = this.tables;
    const crossing = crossings.openAt(start);
    if (crossing === undefined) context.write(ResultCode.PENDING_TRANSFER_NOT_FOUND, 0, 0, 0, undefined);
    else if (crossing.decision !== undefined) this.answer(crossing, crossing.decision, OutcomeFlag.REPLAYED, context);
    else this.carryOut(crossing, this.resultInGroup(crossing, result), context);
    if (finishes) crossings.finish(start);
    return true;
  }

  /**
   * The first decision in a transaction applies to all of its transfers, regardless of later decisions, so they are all
   * posted or all cancelled. A transaction can be posted only if all of its transfers are in progress.
   */
  private resultInGroup({ group, start }: OpenCrossing, result: ResultCode): ResultCode {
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

  private carryOut(crossing: OpenCrossing, proposed: ResultCode, context: ApplyContext): void {
    const { fields, rules, spread, tables } = this;
    const { kind, hold } = crossing;
    if (kind === 'proposal') return spread.decide(crossing, proposed, context);
    // Since this post or void started, the hold may have expired or been resolved by another transfer.
    const isLate = endsHold(kind) && proposed === ResultCode.OK;
    const result = isLate ? rules.holds.checkStatus(hold, context.time) : proposed;
    const posts = result === ResultCode.OK;
    this.plan(crossing);
    if (posts) this.post(crossing, context);
    else if (!endsHold(kind)) this.posting.release(crossing.debit, crossing.credit, rules.plan.moved, true);
    const decided = { ...crossing, hold: rules.plan.hold };
    if (posts || burnsId(result)) rules.rememberDecided(result, fields, crossing.subject, context);
    if (crossing.spread) spread.remember(fields, crossing.spread.digest, result, context);
    const decision = { result, offset: context.offset, time: context.time };
    tables.crossings.putOpen({ ...decided, decision });
    tables.count(result);
    this.answer(decided, decision, 0, context);
  }

  /** Rebuilds the decoded fields and the plan from the stored command. */
  private plan(crossing: OpenCrossing): void {
    const { fields } = this;
    const { plan } = this.rules;
    decodeTransfer(this.wire, fields, crossing.transfer, 0, crossing.transfer.length);
    fields.id.words.set(crossing.id);
    plan.begin(crossing.debit, crossing.credit, this.ledgerOf(crossing));
    fromBigInt128(plan.amount, 0, crossing.amount);
    fromBigInt128(plan.moved, 0, crossing.moved);
    plan.isInMinorUnits = true;
    plan.movesOther = (fields.flags & TransferFlag.BALANCING) !== 0;
    plan.remote = { isDebit: false, partition: crossing.to, start: crossing.start };
    plan.hold = crossing.hold;
  }

  /** Applies an accepted transfer on the payer's side. The transfer will be stored in the next row. */
  private post({ kind, to, start, reversed }: OpenCrossing, context: ApplyContext): void {
    const { crossings, reversals, transfers } = this.tables;
    const { holds, plan } = this.rules;
    const row = transfers.count;
    if (kind === 'pending') {
      holds.keep(row, this.fields.timeout, plan, context.time);
      return crossings.putHold({ hold: plan.hold, isPayers: true, partition: to, start });
    }
    if (endsHold(kind)) {
      if (kind === 'post') holds.post(row, plan, context.offset);
      else holds.void(row, plan, context.offset);
      return crossings.endHold(plan.hold);
    }
    this.posting.release(plan.debit, plan.credit, plan.moved, false);
    this.posting.post(plan.debit, plan.credit, plan.moved);
    if (reversed < 0) return;
    const entry = reversals.find(reversed);
    plan.previousReversal = entry < 0 ? 0 : reversals.newest(entry) + 1;
    reversals.add(reversed, row, plan.moved);
  }

  private answer(crossing: OpenCrossing, decision: CrossingDecision, flags: number, context: ApplyContext): void {
    if (crossing.kind === 'proposal') return this.spread.answerDecision(decision, flags, context);
    const { debit, credit, hold, kind, moved } = crossing;
    const posts = decision.result === ResultCode.OK;
    // An accepted pending transfer was already counted by its start record, and a cancelled post or void changes
    // nothing.
    const isVain = posts ? kind === 'pending' : endsHold(kind);
    const effect = isVain ? 0 : posts ? this.effectOf(crossing) : OutcomeFlag.RELEASES;
    context.write(decision.result, effect | flags, debit, credit, this.ledgerOf(crossing));
    fromBigInt128(this.amount, 0, isVain ? 0n : moved);
    context.setAmount(this.amount, 0);
    context.setHold(posts ? hold : 0);
    context.setPlace(decision.offset, decision.time);
  }

  private effectOf({ kind, hold, moved }: OpenCrossing): number {
    if (kind === 'void' || kind === 'expiry') return OutcomeFlag.RELEASES;
    const isPart = kind === 'post' && moved < this.tables.holds.amount(hold);
    return OutcomeFlag.POSTS | (isPart ? OutcomeFlag.POSTS_PART : 0);
  }

  /**
   * Starts releasing an expired hold in the payee's partition. An expiry cannot be refused, so it is created as already
   * decided.
   */
  expired(hold: number, context: ApplyContext): void {
    const { crossings, holds } = this.tables;
    const place = crossings.holdWith(hold);
    if (place === undefined) return;
    crossings.endHold(hold);
    const { offset, time } = context;
    const amount = holds.amount(hold);
    crossings.putOpen({
      ...{ start: offset, time, to: place.partition, debit: holds.debit(hold), credit: holds.credit(hold) },
      ...{ amount, moved: amount, subject: 0, id: new Uint32Array(4), kind: 'expiry', transfer: Buffer.alloc(0) },
      ...{ group: undefined, hold, heldSince: place.start, reversed: -1 },
      decision: { result: ResultCode.OK, offset, time },
    });
  }

  /**
   * Stops tracking transfers that are settled on both sides. Undecided transfers are kept even if the command lists
   * them.
   */
  finish({ starts }: FinishCrossingsCommand, context: ApplyContext): boolean {
    const { crossings } = this.tables;
    for (const start of starts) if (crossings.openAt(start)?.decision !== undefined) crossings.finish(start);
    context.write(ResultCode.OK, 0, 0, 0, undefined);
    return true;
  }

  private ledgerOf({ debit }: OpenCrossing): LedgerEntry | undefined {
    return this.tables.ledgers.byNumber(this.tables.accounts.ledgerOf(debit));
  }
}

function endsHold(kind: CrossingKind): boolean {
  return kind === 'post' || kind === 'void';
}
