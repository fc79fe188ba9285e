import {
  type Encoded,
  type ProposalRef,
  type MultiPayerTransaction,
  type StartCrossTransferCommand,
} from '../commands/commands';
import { OutcomeFlag } from '../records/outcome-row';
import { burnsId, ResultCode } from '../commands/result-codes';
import { AmountForm, type TransferFields } from '../codecs/transfer-fields';
import { fromBigInt128 } from '../codecs/words';
import {
  type CrossTransferDecision,
  type TransactionRange,
  type OpenCrossTransfer,
  NO_ID,
  NO_REFERENCES,
  usesExistingHold,
} from '../tables/cross-transfer-table';
import { wordsOfDigest } from '../commands/transaction-digest';
import { NoteKind } from '../tables/note-table';
import { type LegacyTransferRules } from './legacy-transfer-rules';
import { packProposal, unpackProposal } from './proposal-table';
import { encodeMember } from '../transaction-views';
import { type Tables } from '../tables/tables';
import { TransferExtras } from '../tables/transfer-extras';
import { SUBJECT_SHIFT } from '../tables/transfer-row';
import { type ApplyContext } from '../rules/apply-context';
import { isCrossTransactionId } from '../tables/id-kinds';
import { MONEY_FLOWS_VERSION } from '../commands/versions';

/**
 * Rules for transactions whose payers are in several partitions (src/partitions/cross/cross-transfer.ts describes the
 * protocol). The first payer's partition is the coordinator, which stores the proposals and makes the decision. Each
 * payer's partition starts its own transfers as usual. In addition, it processes each proposal only once, and it stores
 * the transaction.
 */
export class MultiPayerRules {
  private readonly amount = new Uint32Array(4);
  private readonly extras = new TransferExtras();

  constructor(
    private readonly tables: Tables,
    private readonly rules: LegacyTransferRules,
  ) {}

  /**
   * Stores a proposed transfer until its transaction is decided. A retry joins the transaction that is already in
   * progress. Returns false if the records do not form a transaction.
   * @param id the id of the transaction
   * @param group the offset range of the transaction's records
   */
  propose(
    command: Encoded<StartCrossTransferCommand>,
    id: string,
    group: TransactionRange,
    context: ApplyContext,
  ): boolean {
    const { crossTransfers } = this.tables;
    const { from, to, multiPayer, transfer, reversed, isOrdered } = command;
    const firstProposalStart = crossTransfers.proposals.firstOf(id);
    const { digest } = multiPayer as MultiPayerTransaction;
    const start = context.offset;
    if (firstProposalStart !== undefined && firstProposalStart !== group.first) {
      const existing = crossTransfers.openAt(firstProposalStart + start - group.first);
      const isSameAttempt = existing !== undefined && unpackProposal(existing).isRetry === (command.isRetry === true);
      if (isSameAttempt && existing.multiPayer?.digest.equals(digest) === true)
        this.rules.writeInProgress(existing, context);
      // A different transaction with this id is in progress. Wait instead of refusing, because the other transaction
      // may still fail, and this transaction may be a valid retry.
      else if (isOrdered === true) context.writeResult(this.rules.waiting.postponeAll());
      else this.refuse(ResultCode.EXISTS_WITH_DIFFERENT_TRANSFERS, 0, context);
      return true;
    }
    if (firstProposalStart === undefined && start !== group.first) return false;
    crossTransfers.putOpen({
      start,
      time: context.time,
      to,
      debit: 0,
      credit: 0,
      ...packProposal(command),
      subject: context.subject >>> SUBJECT_SHIFT,
      id: NO_ID,
      kind: 'proposal',
      transfer,
      ...NO_REFERENCES,
      holdStart: reversed ?? 0,
      group,
      decision: undefined,
      multiPayer: { digest, id, from },
    });
    context.write(ResultCode.TRANSFER_UNDER_WAY, 0, 0, 0, undefined);
    return true;
  }

  /** Records the decision on a proposal. A proposal has no amount on hold, so no balance changes. */
  decide(proposal: OpenCrossTransfer, result: ResultCode, context: ApplyContext): void {
    const decision = { result, offset: context.offset, time: context.time };
    this.tables.crossTransfers.putOpen({ ...proposal, decision });
    this.writeDecisionOutcome(decision, 0, context);
  }

  writeDecisionOutcome({ result, offset, time }: CrossTransferDecision, flags: number, context: ApplyContext): void {
    context.write(result, flags, 0, 0, undefined);
    context.setOffsetAndTime(offset, time);
  }

  /**
   * If the proposal was already processed, writes the original response again. Returns false if the proposal is new.
   */
  replayResponse({ partition, start, oldest }: ProposalRef, fields: TransferFields, context: ApplyContext): boolean {
    const { crossTransfers } = this.tables;
    crossTransfers.finishBefore(partition, oldest);
    const response = crossTransfers.proposals.responseTo(partition, start);
    if (response === undefined && !crossTransfers.isFinished(partition, start)) return false;
    const crossTransfer = response && crossTransfers.openAt(response.start);
    if (crossTransfer !== undefined) {
      this.rules.writeInProgress(crossTransfer, context);
      this.setStartedAmount(crossTransfer, fields, context);
      // The coordinator tells an increase from other adjustments by this flag.
      if (crossTransfer.kind === 'increase') context.addFlags(OutcomeFlag.HOLDS);
    } else {
      const isRefused = response !== undefined && response.result !== ResultCode.OK;
      this.refuse(isRefused ? response.result : ResultCode.PENDING_TRANSFER_NOT_FOUND, OutcomeFlag.REPLAYED, context);
    }
    return true;
  }

  /**
   * Writes the amount of a started transfer to the transfer's outcome. If a post or void specifies an amount, the
   * outcome has the hold's amount instead, because the coordinator has to know how much is released. The same applies
   * to an adjustment that is not an increase.
   */
  setStartedAmount({ kind, hold, moved }: OpenCrossTransfer, fields: TransferFields, context: ApplyContext): void {
    const reportsHold =
      usesExistingHold(kind) && hold !== 0 && (kind === 'adjust' || fields.amountForm !== AmountForm.NONE);
    fromBigInt128(this.amount, 0, reportsHold ? this.tables.holds.amount(hold) : moved);
    context.setAmount(this.amount, 0);
  }

  /**
   * Compares a transfer with the transfer at the same position in the stored successful transaction with the same id,
   * and refuses the new transfer if the two differ. Unlike a digest, this comparison ignores how an account, the ledger
   * or the amount is spelled. Returns true if a refusal was written.
   */
  refuseUnlessMember(fields: TransferFields, context: ApplyContext): boolean {
    const { rules, tables } = this;
    const result = rules.decide(fields, context.time);
    const row = rules.originalRow;
    const member =
      row >= 0 &&
      tables.transfers.result(row) === 0 &&
      encodeMember(row, fields.transactionIndex, fields.transactionSize);
    const isMember =
      member &&
      tables.notes.findAll(NoteKind.TRANSACTION_MEMBER, fields.group.words).some((note) => note.equals(member));
    if (isMember && result === ResultCode.OK) return false;
    const hasOtherLabels = isMember && result === ResultCode.EXISTS_WITH_DIFFERENT_LABELS;
    this.refuse(hasOtherLabels ? result : ResultCode.EXISTS_WITH_DIFFERENT_TRANSFERS, 0, context);
    return true;
  }

  /** Whether this partition has started the transfer that `partition` proposed at the offset `proposal`. */
  hasStarted(partition: number, proposal: number): boolean {
    return this.tables.crossTransfers.proposals.responseTo(partition, proposal)?.result === ResultCode.OK;
  }

  /**
   * Stores this partition's response to a proposal.
   * @param result OK if the transfer was started in this partition
   */
  storeResponse({ partition, start: proposal }: ProposalRef, result: ResultCode, context: ApplyContext): void {
    const start = result === ResultCode.OK ? context.offset : -1;
    this.tables.crossTransfers.proposals.putResponse({ partition, proposal, start, result });
  }

  /**
   * Compares the transaction with the stored transaction that has the same id. If the transfer must be refused as a
   * result, writes the refusal and returns true.
   */
  refuseIfConflicting(fields: TransferFields, { digest }: MultiPayerTransaction, context: ApplyContext): boolean {
    const { transactions } = this.tables;
    const { group, transactionIndex, source } = fields;
    if (!group.isGiven || !fields.isIdValid(group)) return false;
    const ageResult = this.rules.checkAge(source, group, context.time);
    const existing = ageResult === ResultCode.OK ? transactions.find(source, group) : -1;
    if (ageResult !== ResultCode.OK) this.refuse(ageResult, 0, context);
    else if (existing < 0 && !isCrossTransactionId(this.tables, group)) return false;
    else if (existing < 0 || !transactions.hasDigest(existing, wordsOfDigest(digest))) {
      this.refuse(ResultCode.EXISTS_WITH_DIFFERENT_TRANSFERS, 0, context);
    } else if (transactions.failed(existing) < 0 || transactions.failed(existing) === transactionIndex) return false;
    else {
      const flags = OutcomeFlag.REPLAYED | OutcomeFlag.REFUSED_BEFORE;
      this.refuse(ResultCode.LINKED_TRANSFER_FAILED, flags, context);
    }
    return true;
  }

  /** Whether this transfer made an earlier attempt at its transaction fail. Call this after `refuseIfConflicting`. */
  hasFailedItsTransaction(fields: TransferFields): boolean {
    const { transactions } = this.tables;
    const { group, transactionIndex, source } = fields;
    const existing = group.isGiven && fields.isIdValid(group) ? transactions.find(source, group) : -1;
    return existing >= 0 && transactions.failed(existing) === transactionIndex;
  }

  /**
   * Checks a transfer of a transaction whose payers are all local. Refuses the transfer if the transaction id belongs
   * to a stored multi-payer transaction, because the request can then only be a subset of that transaction. Returns
   * true if a refusal was written.
   */
  refuseIfSubset(fields: TransferFields, context: ApplyContext): boolean {
    const { transactions, transfers } = this.tables;
    const { group, source } = fields;
    if (!group.isGiven || !fields.isIdValid(group)) return false;
    const existing = transactions.find(source, group);
    // Single-partition transactions are stored in the same table, so check that the stored transaction is
    // cross-partition. From rules version 4 on, skip that check: any stored transaction makes the id unavailable, and
    // the transaction's first row may be in the spill store.
    const isMultiPayer =
      existing >= 0 &&
      (this.tables.rulesVersion >= MONEY_FLOWS_VERSION ||
        transfers.readExtras(transactions.firstRow(existing), this.extras).remoteLocation !== undefined);
    if (isMultiPayer) this.refuse(ResultCode.EXISTS_WITH_DIFFERENT_TRANSFERS, 0, context);
    return isMultiPayer;
  }

  /** Stores the transaction. Call this right after the transfer was stored under its id. */
  storeTransaction(fields: TransferFields, digest: Buffer, result: ResultCode, { offset, time }: ApplyContext): void {
    const { transactions, transfers } = this.tables;
    const { group: id, transactionIndex, transactionSize: size, source } = fields;
    const isFinal = result === ResultCode.OK || burnsId(result);
    if (!isFinal || !fields.isIdValid(id) || transactions.find(source, id) >= 0) return;
    const failed = result === ResultCode.OK ? -1 : transactionIndex;
    const firstRow = transfers.count - 1;
    transactions.add({ id, source, digest: wordsOfDigest(digest), offset, time, firstRow, size, failed, result });
  }

  private refuse(result: ResultCode, flags: number, context: ApplyContext): void {
    context.write(result, flags, 0, 0, undefined);
    if ((flags & OutcomeFlag.REPLAYED) === 0) this.tables.count(result);
    else this.tables.replayed++;
  }
}
