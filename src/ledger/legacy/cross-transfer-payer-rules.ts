import { decodeTransferCommand, encodeTransfer } from '../codecs/command-codec';
import {
  type DecideCrossTransferCommand,
  type Encoded,
  type ProposalRef,
  type MultiPayerTransaction,
  type StartCrossTransferCommand,
} from '../commands/commands';
import { hasDeferredCondition } from '../commands/conditions';
import { OutcomeFlag } from '../records/outcome-row';
import { burnsId, isResultCode, ResultCode } from '../commands/result-codes';
import { decodeTransfer } from '../codecs/transfer-codec';
import { AmountForm, TransferFields, TransferFlag } from '../codecs/transfer-fields';
import { WireReader } from '../codecs/wire';
import { fromBigInt128, toBigInt128, word } from '../codecs/words';
import {
  changesExistingHold,
  type CrossTransferDecision,
  type CrossTransferKind,
  type TransactionRange,
  locksHold,
  NO_ID,
  usesExistingHold,
  type OpenCrossTransfer,
} from '../tables/cross-transfer-table';
import { invariant } from '../invariant';
import { type LedgerEntry } from '../tables/ledger-table';
import { type Tables } from '../tables/tables';
import { TransferExtras } from '../tables/transfer-extras';
import { SUBJECT_SHIFT } from '../tables/transfer-row';
import { type ApplyContext } from '../rules/apply-context';
import { InTransitAccounts } from '../participant/in-transit-accounts';
import { type Posting } from '../rules/posting';
import { type LegacyTransferRules, type SenderKnowledge } from './legacy-transfer-rules';
import { MultiPayerRules } from './multi-payer-rules';
import { type Labels } from '../labels/labels';
import { decodeLabels, ownLabelBytes } from '../labels/labels-codec';
import { noteKey, NoteKind } from '../tables/note-table';
import { encodeMember } from '../transaction-views';
import { type Refusal, TransactionIdRules } from './transaction-id-rules';
import { digestOfEncodedTransfers } from '../commands/transaction-digest';
import { isValidStep } from './cross-transfer-validity';
import { hiddenStepFlag } from './provisional-accounts';
import { MONEY_FLOWS_VERSION, PARTITION_GUARANTEES_VERSION } from '../commands/versions';

type StartCommand = Encoded<StartCrossTransferCommand>;

/**
 * The payer's side of cross-partition transfers. These rules record the decision and store each transfer under its id.
 */
export class CrossTransferPayerRules {
  private readonly fields = new TransferFields();
  private readonly wire = new WireReader();
  private readonly amount = new Uint32Array(4);
  private readonly extras = new TransferExtras();
  private readonly inTransit: InTransitAccounts;
  private readonly multiPayer: MultiPayerRules;
  private readonly transactionIds: TransactionIdRules;

  constructor(
    private readonly tables: Tables,
    private readonly posting: Posting,
    private readonly rules: LegacyTransferRules,
  ) {
    this.inTransit = new InTransitAccounts(tables);
    this.transactionIds = new TransactionIdRules(tables, rules);
    this.multiPayer = new MultiPayerRules(tables, rules);
  }

  /**
   * Puts the amount on hold. If the payer's checks fail, the transfer is refused immediately, like a local transfer.
   */
  start(command: StartCommand, context: ApplyContext): boolean {
    const { fields, multiPayer } = this;
    const { transfer } = command;
    if (!decodeTransfer(this.wire, fields, transfer, 0, transfer.length)) return false;
    if (!isValidStep(command, fields, this.tables.rulesVersion)) return false;
    const hasNewFields =
      (command.transactionDigest ?? command.payeeRefusal ?? command.isLocal ?? command.payeeLedger) !== undefined;
    if (hasNewFields && this.tables.rulesVersion < PARTITION_GUARANTEES_VERSION) return false;
    const group =
      fields.transactionSize > 0
        ? { first: context.offset - fields.transactionIndex, size: fields.transactionSize }
        : undefined;
    const digest = command.multiPayer?.digest ?? command.transactionDigest;
    const isDecidedHere = command.multiPayer?.proposal === undefined;
    if (isDecidedHere && this.transactionIds.answerById(fields, digest, command.multiPayer !== undefined, context))
      return true;
    if (command.multiPayer === undefined) {
      if (!multiPayer.refuseIfSubset(fields, context)) this.startUncoordinated(command, group, context);
      return true;
    }
    const { proposal } = command.multiPayer;
    if (proposal === undefined) {
      if (group === undefined) return false;
      const localDigest = command.isRetry === true ? command.transactionDigest : undefined;
      if (localDigest && this.transactionIds.replayLocalRefusal(fields, localDigest, context)) return true;
      return multiPayer.propose(command, fields.transactionId, group, context);
    }
    if (multiPayer.replayResponse(proposal, fields, context)) return true;
    const isRefused =
      command.isRetry === true
        ? multiPayer.refuseUnlessMember(fields, context)
        : multiPayer.refuseIfConflicting(fields, command.multiPayer, context);
    if (isRefused) return true;
    const { subject: recordSubject } = context;
    context.subject = this.tables.subjects.numberOf(proposal.subject) << SUBJECT_SHIFT;
    this.startProposedTransfer(command, command.multiPayer, proposal, context);
    context.subject = recordSubject;
    return true;
  }

  private decideStart(command: StartCommand, context: ApplyContext): ResultCode {
    const { from, to, reversed, payeeRefusal, payeeLedger } = command;
    if (command.isLocal === true) return this.decideLocally(command, context);
    const payee = {
      isDebit: false,
      partition: to,
      start: context.offset,
      reversed: reversed ?? 0,
      refusal: payeeRefusal,
      ledger: payeeLedger,
      isHere: from === to && this.tables.rulesVersion >= PARTITION_GUARANTEES_VERSION,
      inTransitAccount: (ledger: LedgerEntry) => this.inTransit.findOrOpen(from, to, ledger, context),
    };
    return this.rules.decide(this.fields, context.time, payee, senderKnowledgeOf(command), command);
  }

  /**
   * Only a change to a hold can start without an in-transit account, and only if it is in a multi-payer transaction or
   * has a deferred condition. If the rules accept any other transfer here, the state has changed since the transfer was
   * routed, so the sender has to route the transfer again.
   */
  private decideLocally(command: StartCommand, context: ApplyContext): ResultCode {
    const { fields, rules } = this;
    const result = rules.decide(fields, context.time, undefined, senderKnowledgeOf(command), command);
    const canStart =
      fields.pending.isGiven && (command.multiPayer !== undefined || hasDeferredCondition(fields.conditions));
    return result !== ResultCode.OK || rules.originalRow >= 0 || canStart ? result : ResultCode.PARTITION_UNAVAILABLE;
  }

  private decideProposedTransfer(command: StartCommand, context: ApplyContext): ResultCode {
    const { fields, rules, tables } = this;
    const result = this.decideStart(command, context);
    if (result === ResultCode.TRANSFER_UNDER_WAY && rules.inProgress?.multiPayer?.id === fields.transactionId)
      return ResultCode.EXISTS;
    if (command.isComputed === true && rules.originalRow < 0 && isNoLongerAvailable(result, fields))
      return ResultCode.PARTITION_UNAVAILABLE;
    if (result !== ResultCode.OK || rules.originalRow >= 0 || !fields.pending.isGiven) return result;
    // The decision is final, so the hold must not change before the decision is made. Earlier changes to the hold must
    // also have reached the payee's partition.
    const isReady =
      command.available === undefined
        ? !rules.waiting.isActive || !tables.crossTransfers.isHoldInFlight(rules.plan.hold)
        : this.earlierTransferOf(command) !== undefined;
    return isReady ? result : ResultCode.PARTITION_UNAVAILABLE;
  }

  /**
   * Returns the earlier transfer in the same transaction that either creates the hold or makes the first change to the
   * hold.
   */
  private earlierTransferOf({ reversed = 0, available }: StartCommand): OpenCrossTransfer | undefined {
    const earlierTransfer = available === undefined ? undefined : this.tables.crossTransfers.openAt(reversed);
    const hasHold = earlierTransfer !== undefined && (earlierTransfer.kind === 'pending' || locksHold(earlierTransfer));
    return hasHold && earlierTransfer.multiPayer?.id === this.fields.transactionId ? earlierTransfer : undefined;
  }

  /**
   * A transfer may refer to an earlier transfer of the same transaction. Until the earlier transfer is decided, only
   * its start offset is known.
   */
  private holdOf(command: StartCommand): Pick<OpenCrossTransfer, 'hold' | 'holdStart'> {
    const { hold } = this.rules.plan;
    if (command.available === undefined)
      return { hold, holdStart: hold === 0 ? 0 : (this.tables.crossTransfers.findHold(hold)?.start ?? 0) };
    const earlierTransfer = this.fields.pending.isGiven ? this.earlierTransferOf(command) : undefined;
    if (earlierTransfer !== undefined && locksHold(earlierTransfer)) return earlierTransfer;
    return { hold: 0, holdStart: command.reversed ?? 0 };
  }

  /** Looks up the hold or the row that an earlier transfer of the same transaction has just created. */
  private withOwnReference(started: OpenCrossTransfer): OpenCrossTransfer {
    const { kind, hold, holdStart, reversed, to, transfer } = started;
    if (changesExistingHold(kind) && hold === 0) {
      const createdHold = this.tables.crossTransfers.openAt(holdStart)?.hold ?? 0;
      invariant(createdHold !== 0, 'The transfers of a transaction must be decided in order.');
      return { ...started, hold: createdHold };
    }
    if (kind !== 'reversal' || reversed >= 0) return started;
    decodeTransfer(this.wire, this.fields, transfer, 0, transfer.length);
    const row = this.rules.reversals.findOwn(this.fields, to, holdStart);
    invariant(row >= 0, 'A transfer must be stored before a later transfer of its transaction reverses it.');
    return { ...started, reversed: row };
  }

  private startUncoordinated(command: StartCommand, group: TransactionRange | undefined, context: ApplyContext): void {
    const { fields, rules, tables } = this;
    const followsRefusal = this.followsRefusal(group, context.offset);
    // From rules version 4 on, only the first failed transfer in a transaction may use up its id. A later transfer is
    // only compared with an earlier use of its id. Older rules also stored the refusals of later transfers.
    const isSkipped = followsRefusal && tables.rulesVersion >= PARTITION_GUARANTEES_VERSION;
    const result = isSkipped ? rules.decide(fields, context.time) : this.decideStart(command, context);
    const unsettledTransfer = result === ResultCode.OK ? this.unsettledTransfer(rules.originalRow) : undefined;
    const conflict = this.transactionIds.conflictOf(fields, result, command.transactionDigest !== undefined);
    const isNew = rules.originalRow < 0 && result !== ResultCode.TRANSFER_UNDER_WAY;
    if (conflict !== undefined) rules.writeRefusal(conflict, context);
    else if (unsettledTransfer !== undefined) rules.writeInProgress(unsettledTransfer, context);
    else if (isNew && isSkipped) this.writeLinkedFailure(context);
    else if (isNew && followsRefusal && result === ResultCode.OK)
      rules.writeRefusal(ResultCode.LINKED_TRANSFER_FAILED, context);
    else if (!rules.writeRetryOrRefusal(result, fields, context)) this.begin(command, group, context);
    else if (isNew && burnsId(result)) this.rememberPayerRefusal(result, command.transactionDigest, context);
  }

  private writeLinkedFailure(context: ApplyContext): void {
    context.writeResult(ResultCode.LINKED_TRANSFER_FAILED);
    this.tables.count(ResultCode.LINKED_TRANSFER_FAILED);
  }

  /** If the transfer whose refusal was just stored belongs to a transaction, remembers that transaction as refused. */
  private rememberPayerRefusal(result: ResultCode, digest: Buffer | undefined, context: ApplyContext): void {
    const { fields, rules, tables } = this;
    if (digest === undefined) return;
    this.transactionIds.rememberRefusal(fields, { result, failedCondition: rules.plan.detail }, () => digest, context);
    this.addToTransaction(tables.transfers.count - 1);
  }

  /**
   * Starts a transfer that another partition coordinates. Every refusal is stored, because a late duplicate of the
   * coordinator's message must get the same result.
   */
  private startProposedTransfer(
    command: StartCommand,
    group: MultiPayerTransaction,
    proposal: ProposalRef,
    context: ApplyContext,
  ): void {
    const { fields, rules, multiPayer } = this;
    // The records of this chunk come from different calls, so a record that has to wait must not delay the other
    // records.
    rules.waiting.reset();
    const savepoint = this.tables.begin();
    const result = this.decideProposedTransfer(command, context);
    const isSkipped = rules.originalRow < 0 && this.isSkipped(command, proposal, result);
    // Roll back a skipped transfer. The checks may have opened an in-transit account, and the transfer's outcome would
    // not report that account.
    if (isSkipped) this.tables.rollBack(savepoint);
    else this.tables.commit(savepoint);
    if (isSkipped && command.isCancelled !== true)
      return context.writeResult(ResultCode.RECORD_UNUSED, OutcomeFlag.REPLAYED);
    if (isSkipped) {
      this.writeLinkedFailure(context);
      return multiPayer.storeResponse(proposal, ResultCode.LINKED_TRANSFER_FAILED, context);
    }
    const isBusy =
      result === ResultCode.TRANSFER_UNDER_WAY ||
      (result === ResultCode.OK && this.unsettledTransfer(rules.originalRow) !== undefined);
    if (isBusy) {
      // Another transfer with this id is still in progress. Refuse instead of waiting, so that two transactions cannot
      // deadlock.
      rules.writeRefusal(ResultCode.PARTITION_UNAVAILABLE, context);
      return multiPayer.storeResponse(proposal, ResultCode.PARTITION_UNAVAILABLE, context);
    }
    const isKnown = rules.originalRow >= 0;
    if (!rules.writeRetryOrRefusal(result, fields, context)) {
      this.begin(command, undefined, context);
      multiPayer.storeResponse(proposal, ResultCode.OK, context);
    } else if (!isKnown) {
      multiPayer.storeResponse(proposal, result, context);
      multiPayer.storeTransaction(fields, group.digest, result, context);
    } else if (this.tables.rulesVersion >= PARTITION_GUARANTEES_VERSION && multiPayer.hasFailedItsTransaction(fields)) {
      // Under rules version 3, only this partition stored the refusal, so the coordinator has to learn of it from here.
      context.addFlags(OutcomeFlag.REFUSED_IN_TRANSACTION);
    }
  }

  /**
   * Whether a new transfer is skipped, meaning neither started nor refused. This applies to a cancelled transfer, and
   * to a tentative transfer that cannot start yet.
   */
  private isSkipped(
    { isCancelled, isTentative, follows }: StartCommand,
    { partition }: ProposalRef,
    result: ResultCode,
  ): boolean {
    if (isTentative !== true) return isCancelled === true;
    const isNextInOrder = follows === undefined || this.multiPayer.hasStarted(partition, follows);
    return !isNextInOrder || result !== ResultCode.OK;
  }

  /**
   * Returns the open transfer for `row` if the payee's side is not settled yet. A retry must not report success before
   * then, because the caller may read the payee's balance next. Returns undefined if the transfer was refused or is
   * settled, or if `row` is -1.
   */
  private unsettledTransfer(row: number): OpenCrossTransfer | undefined {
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
  private begin(command: StartCommand, group: TransactionRange | undefined, context: ApplyContext): void {
    const { transfer, from, to, multiPayer } = command;
    const { fields, rules, tables } = this;
    const { plan } = rules;
    const kind = rules.increasesHold(fields) ? 'increase' : kindOfFields(fields);
    const inheritedLabels = plan.labels && decodeLabels(plan.labels)?.inherited;
    const opened = rules.openMissingAccounts(fields, context);
    const openedAccountFlags = opened !== 0 && rules.provisional.mark(plan.debit) ? 0 : opened;
    if (!usesExistingHold(kind)) this.posting.hold(plan.debit, plan.credit, plan.moved);
    const { hold, holdStart } = this.holdOf(command);
    const { words } = fields.id;
    const started: OpenCrossTransfer = {
      start: context.offset,
      time: context.time,
      to,
      debit: plan.debit,
      credit: plan.credit,
      amount: toBigInt128(plan.amount, 0),
      moved: kind === 'adjust' ? 0n : toBigInt128(plan.moved, 0),
      subject: context.subject >>> SUBJECT_SHIFT,
      id: [word(words, 0), word(words, 1), word(words, 2), word(words, 3)],
      kind,
      transfer: inheritedLabels ? withInheritedLabels(transfer, inheritedLabels) : transfer,
      group,
      hold,
      holdStart,
      reversed: plan.reversed,
      decision: undefined,
      multiPayer: multiPayer && {
        digest: multiPayer.digest,
        id: fields.transactionId,
        from,
      },
    };
    tables.crossTransfers.putOpen(started);
    const holdFlags = multiPayer ? OutcomeFlag.AMOUNT_IS_REQUESTED : 0;
    const flags = usesExistingHold(kind) ? holdFlags : OutcomeFlag.HOLDS | openedAccountFlags;
    context.write(ResultCode.TRANSFER_UNDER_WAY, flags | hiddenStepFlag(tables), plan.debit, plan.credit, plan.ledger);
    if (!usesExistingHold(kind)) context.setAmount(plan.moved, 0);
    else if (multiPayer) this.multiPayer.setStartedAmount(started, fields, context);
  }

  /**
   * Applies the decision on a transfer. The first decision in the log is final, and any later decision gets the outcome
   * of the first.
   */
  decide(command: DecideCrossTransferCommand, context: ApplyContext): boolean {
    const { start, result, finishes = false } = command;
    if (!isResultCode(result) || result === ResultCode.TRANSFER_UNDER_WAY) return false;
    const { crossTransfers } = this.tables;
    const crossTransfer = crossTransfers.openAt(start);
    if (crossTransfer === undefined) context.write(ResultCode.PENDING_TRANSFER_NOT_FOUND, 0, 0, 0, undefined);
    else if (crossTransfer.decision !== undefined)
      this.writeDecisionOutcome(crossTransfer, crossTransfer.decision, OutcomeFlag.REPLAYED, context);
    else this.applyDecision(crossTransfer, command, context);
    if (finishes) crossTransfers.finish(start);
    return true;
  }

  /**
   * Returns the result of a transfer, taking its transaction into account. The first decision in a transaction applies
   * to the whole transaction, so the transfers are all posted or all cancelled. A transaction can be posted only if all
   * of its transfers are in progress.
   */
  private resultInTransaction({ group, start }: OpenCrossTransfer, result: ResultCode): ResultCode {
    if (group === undefined) return result;
    const cancellationResult = result === ResultCode.OK ? ResultCode.LINKED_TRANSFER_FAILED : result;
    // Transfers are decided in order, so the previous transfer usually has the decision already.
    let decided = this.memberAt(start - 1, group)?.decision;
    for (let other = group.first; decided === undefined && other < group.first + group.size; other++) {
      const member = this.memberAt(other, group);
      if (member === undefined) return cancellationResult;
      decided = member.decision;
    }
    if (decided === undefined) return result;
    return decided.result === ResultCode.OK ? ResultCode.OK : cancellationResult;
  }

  private applyDecision(started: OpenCrossTransfer, command: DecideCrossTransferCommand, context: ApplyContext): void {
    const { finishes = false, keepsIdFree = false } = command;
    const requested: ResultCode = command.result;
    const { fields, rules, multiPayer, tables } = this;
    const proposedResult = this.resultInTransaction(started, requested);
    if (started.group !== undefined && burnsId(proposedResult) && !keepsIdFree)
      this.rememberRefusal(started, { result: proposedResult, failedCondition: command.failedCondition }, context);
    if (started.kind === 'proposal') return multiPayer.decide(started, proposedResult, context);
    // In a multi-payer transaction, the hold stays locked after the first check, so no second check is needed.
    const checksHold = requested === ResultCode.OK && started.hold !== 0 && started.multiPayer === undefined;
    const result = checksHold ? this.checkHolds(started, proposedResult, context.time) : proposedResult;
    const posts = result === ResultCode.OK;
    const transferWithReference = posts && started.multiPayer ? this.withOwnReference(started) : started;
    const crossTransfer = posts ? this.withCurrentAmount(transferWithReference) : started;
    this.plan(crossTransfer);
    const failedCondition = result === ResultCode.CONDITION_FAILED ? (command.failedCondition ?? 0) : 0;
    rules.plan.detail = failedCondition;
    const flags = posts ? rules.confirmAccounts(context) | this.post(crossTransfer, context) : 0;
    if (!posts && !usesExistingHold(started.kind))
      this.posting.release(crossTransfer.debit, crossTransfer.credit, rules.plan.moved, true);
    const { hold } = rules.plan;
    if (command.countsOnce === true && !usesExistingHold(started.kind) && (!posts || hold === 0))
      this.posting.hideTemporaryHold(started.debit, started.credit, posts);
    if (posts || burnsId(result)) this.store(result, crossTransfer, command, context);
    if (crossTransfer.multiPayer) multiPayer.storeTransaction(fields, crossTransfer.multiPayer.digest, result, context);
    const decision = { result, offset: context.offset, time: context.time };
    const decided = finishes && hold === crossTransfer.hold ? crossTransfer : { ...crossTransfer, hold, decision };
    // If this command also finishes the transfer, the transfer's entry is removed right afterwards and need not be
    // updated.
    if (!finishes) tables.crossTransfers.putOpen(decided);
    tables.count(result);
    const inheritsLabels =
      posts && fields.labels.length > 0 && ownLabelBytes(fields.labels).length < fields.labels.length;
    this.writeDecisionOutcome(decided, decision, flags | (inheritsLabels ? OutcomeFlag.INHERITS_LABELS : 0), context);
    if (failedCondition !== 0) context.setCondition(failedCondition);
  }

  /** Remembers the refusal of a transaction that this partition decides. */
  private rememberRefusal(
    { group, multiPayer, transfer }: OpenCrossTransfer,
    refusal: Refusal,
    context: ApplyContext,
  ): void {
    const { fields } = this;
    const { first, size } = group as TransactionRange;
    decodeTransfer(this.wire, fields, transfer, 0, transfer.length);
    const members = (): Buffer[] =>
      Array.from({ length: size }, (_, i) => this.tables.crossTransfers.openAt(first + i)?.transfer ?? []).flat();
    this.transactionIds.rememberRefusal(
      fields,
      refusal,
      () => multiPayer?.digest ?? digestOfEncodedTransfers(members()),
      context,
    );
  }

  private store(
    result: ResultCode,
    { subject }: OpenCrossTransfer,
    { namesTransaction }: DecideCrossTransferCommand,
    context: ApplyContext,
  ): void {
    const { fields, tables } = this;
    const row = tables.transfers.count;
    this.rules.storeDecided(result, fields, subject, context);
    if (this.addToTransaction(row) && namesTransaction === true)
      tables.notes.add(NoteKind.TRANSACTION_OF_TRANSFER, noteKey(row), Buffer.from(fields.transactionId));
  }

  /**
   * Lets a lookup of the current transfer's transaction find its row. Returns false if there is no such transaction.
   */
  private addToTransaction(row: number): boolean {
    const { fields, tables } = this;
    const { group, transactionIndex, transactionSize } = fields;
    if (transactionSize === 0 || tables.rulesVersion < MONEY_FLOWS_VERSION || !fields.isIdValid(group)) return false;
    tables.notes.add(NoteKind.TRANSACTION_MEMBER, group.words, encodeMember(row, transactionIndex, transactionSize));
    return true;
  }

  /**
   * Checks whether the transfer's hold has expired or been changed by another transfer since this transfer started. The
   * first transfer of a transaction checks the holds of every transfer in the transaction, because the first decision
   * applies to the whole transaction.
   * @param proposedResult the result to return if the holds are still valid
   */
  private checkHolds(crossTransfer: OpenCrossTransfer, proposedResult: ResultCode, time: number): ResultCode {
    const { group, start } = crossTransfer;
    const holdResult = this.checkHold(crossTransfer, time);
    if (holdResult !== ResultCode.OK || group === undefined || proposedResult !== ResultCode.OK)
      return holdResult === ResultCode.OK ? proposedResult : holdResult;
    if (this.memberAt(start - 1, group)?.decision !== undefined) return proposedResult;
    const members = Array.from({ length: group.size }, (_, i) => this.memberAt(group.first + i, group));
    const undecidedHoldMembers = members
      .filter((member) => member !== undefined)
      .filter(({ hold, decision }) => hold !== 0 && !decision);
    const areDistinct = new Set(undecidedHoldMembers.map(({ hold }) => hold)).size === undecidedHoldMembers.length;
    const areOpen = undecidedHoldMembers.every((member) => this.checkHold(member, time) === ResultCode.OK);
    return areDistinct && areOpen ? ResultCode.OK : ResultCode.LINKED_TRANSFER_FAILED;
  }

  private checkHold(started: OpenCrossTransfer, time: number): ResultCode {
    const status = this.rules.holds.checkStatus(started.hold, time);
    if (status !== ResultCode.OK) return status;
    const { amount, hold, kind, moved } = this.withCurrentAmount(started);
    const held = this.tables.holds.amount(hold);
    if (kind === 'post' || kind === 'void')
      return amount <= held ? ResultCode.OK : ResultCode.PENDING_TRANSFER_AMOUNT_EXCEEDED;
    // The payee has accepted a specific increase. If the adjustment now needs a different increase, the adjustment must
    // start again.
    const isStillValid = kind === 'increase' ? held + moved === amount : amount <= held;
    return isStillValid ? ResultCode.OK : ResultCode.PARTITION_UNAVAILABLE;
  }

  /** If the command gives no amount, fills in the amount that is on hold at the time of the decision. */
  private withCurrentAmount(crossTransfer: OpenCrossTransfer): OpenCrossTransfer {
    const { hold, kind, transfer } = crossTransfer;
    if (!usesExistingHold(kind)) return crossTransfer;
    decodeTransfer(this.wire, this.fields, transfer, 0, transfer.length);
    if (this.fields.amountForm !== AmountForm.NONE) return crossTransfer;
    const amount = this.tables.holds.amount(hold);
    return { ...crossTransfer, amount, moved: kind === 'adjust' ? 0n : amount };
  }

  /** Rebuilds the decoded fields and the plan from the stored command. */
  private plan(crossTransfer: OpenCrossTransfer): void {
    const { fields } = this;
    const { plan } = this.rules;
    decodeTransfer(this.wire, fields, crossTransfer.transfer, 0, crossTransfer.transfer.length);
    for (let i = 0; i < NO_ID.length; i++) fields.id.words[i] = crossTransfer.id[i] as number;
    plan.begin(crossTransfer.debit, crossTransfer.credit, this.ledgerOf(crossTransfer));
    fromBigInt128(plan.amount, 0, crossTransfer.amount);
    fromBigInt128(plan.moved, 0, crossTransfer.moved);
    plan.isInMinorUnits = true;
    plan.isBalancing = (fields.flags & TransferFlag.BALANCING) !== 0;
    const isLocal = changesExistingHold(crossTransfer.kind) && !this.tables.accounts.isInTransit(crossTransfer.credit);
    if (!isLocal) plan.remote = { isDebit: false, partition: crossTransfer.to, start: crossTransfer.start };
    plan.hold = crossTransfer.hold;
  }

  /**
   * Applies an accepted transfer on the payer's side. The transfer will be stored in the next row.
   * @returns KEEPS_HOLD if the transfer changed a hold that stays open, and otherwise 0
   */
  private post(crossTransfer: OpenCrossTransfer, context: ApplyContext): number {
    const { kind, to, start } = crossTransfer;
    const { fields, tables } = this;
    const { holds, plan } = this.rules;
    const row = tables.transfers.count;
    if (kind === 'plain' || kind === 'reversal') this.move(crossTransfer);
    else if (kind === 'pending') {
      holds.createFromReservation(row, fields.timeout, plan, context.time);
      tables.crossTransfers.putHold({ hold: plan.hold, isPayerSide: true, partition: to, start });
    } else return this.changeHold(crossTransfer, context);
    return 0;
  }

  private changeHold({ kind, hold }: OpenCrossTransfer, context: ApplyContext): number {
    const { fields, tables } = this;
    const { holds, plan } = this.rules;
    const row = tables.transfers.count;
    if (kind === 'adjust' || kind === 'increase') holds.planAdjustment(plan);
    // The start record of an increase has already added to the pending totals.
    if (kind === 'increase') holds.recordAdjustment(row, fields.timeout, plan, context.time);
    const flags = kind === 'increase' ? OutcomeFlag.KEEPS_HOLD : holds.apply(row, fields, plan, context);
    if (fields.timeout !== 0) tables.queueExpiry(hold);
    if ((flags & OutcomeFlag.KEEPS_HOLD) === 0) tables.crossTransfers.endHold(hold);
    return flags & OutcomeFlag.KEEPS_HOLD;
  }

  private move({ reversed }: OpenCrossTransfer): void {
    const { reversals, transfers } = this.tables;
    const { plan } = this.rules;
    const row = transfers.count;
    this.posting.release(plan.debit, plan.credit, plan.moved, false);
    this.posting.post(plan.debit, plan.credit, plan.moved);
    if (reversed < 0) return;
    plan.previousReversal = reversals.newest(reversed) + 1;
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
    const hasNoEffect = posts ? kind === 'pending' || kind === 'increase' : usesExistingHold(kind);
    const effect = hasNoEffect ? 0 : posts ? this.effectOf(crossTransfer, flags) : OutcomeFlag.RELEASES;
    const payer = this.tables.accounts.isProvisional(debit) ? 0 : debit;
    context.write(decision.result, effect | flags, payer, credit, this.ledgerOf(crossTransfer));
    fromBigInt128(this.amount, 0, hasNoEffect ? 0n : moved);
    // The amount released by decreasing a hold is known only while that decrease is being decided.
    const isNewAdjustment = posts && kind === 'adjust' && (flags & OutcomeFlag.REPLAYED) === 0;
    context.setAmount(isNewAdjustment ? this.rules.plan.moved : this.amount, 0);
    context.setHold(posts ? hold : 0);
    context.setOffsetAndTime(decision.offset, decision.time);
  }

  private effectOf({ kind, hold, moved }: OpenCrossTransfer, flags: number): number {
    if (kind === 'void' || kind === 'expiry' || kind === 'adjust') return OutcomeFlag.RELEASES;
    const isPartial =
      kind === 'post' && (flags & OutcomeFlag.KEEPS_HOLD) === 0 && moved < this.tables.holds.amount(hold);
    return OutcomeFlag.POSTS | (isPartial ? OutcomeFlag.POSTS_PART : 0);
  }

  private ledgerOf({ debit }: OpenCrossTransfer): LedgerEntry | undefined {
    return this.tables.ledgers.byNumber(this.tables.accounts.ledgerOf(debit));
  }
}

function senderKnowledgeOf({
  available,
  isLocal,
  payeeRefusal,
  payeeLedger,
}: StartCommand): SenderKnowledge | undefined {
  // A closed payee in another partition is checked later, together with the payer.
  const refusal = payeeRefusal === ResultCode.CREDIT_ACCOUNT_CLOSED && isLocal !== true ? undefined : payeeRefusal;
  if (available === undefined && (isLocal !== true || refusal === undefined)) return undefined;
  return { available, refusal: refusal ?? ResultCode.OK, ledger: payeeLedger };
}

const REFUSALS_OF_USED_REFERENCE: ReadonlySet<ResultCode> = new Set([
  ResultCode.PENDING_TRANSFER_ALREADY_POSTED,
  ResultCode.PENDING_TRANSFER_ALREADY_VOIDED,
  ResultCode.PENDING_TRANSFER_EXPIRED,
  ResultCode.PENDING_TRANSFER_AMOUNT_EXCEEDED,
  ResultCode.REVERSED_TRANSFER_AMOUNT_EXCEEDED,
]);

/**
 * Whether a refusal means that less is available than when the amount was computed. The amount of a reversal does not
 * depend on the payer's balance, so a lack of funds is final for a reversal.
 */
function isNoLongerAvailable(result: ResultCode, { hasReference }: TransferFields): boolean {
  return hasReference ? REFUSALS_OF_USED_REFERENCE.has(result) : result === ResultCode.INSUFFICIENT_FUNDS;
}

function kindOfFields({ flags, reverses }: TransferFields): CrossTransferKind {
  if ((flags & TransferFlag.POST) !== 0) return 'post';
  if ((flags & TransferFlag.VOID) !== 0) return 'void';
  if ((flags & TransferFlag.ADJUST) !== 0) return 'adjust';
  if (reverses.isGiven) return 'reversal';
  return (flags & TransferFlag.PENDING) === 0 ? 'plain' : 'pending';
}

function withInheritedLabels(transfer: Buffer, inheritedLabels: Labels): Buffer {
  const command = decodeTransferCommand(transfer, 0, transfer.length);
  invariant(command !== undefined, 'A transfer that has started must decode to a command.');
  return encodeTransfer({ ...command, inheritedLabels });
}
