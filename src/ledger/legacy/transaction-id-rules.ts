import { OutcomeFlag } from '../records/outcome-row';
import { burnsId, ResultCode } from '../commands/result-codes';
import { type TransferFields } from '../codecs/transfer-fields';
import { wordsOfDigest } from '../commands/transaction-digest';
import { NoteKind } from '../tables/note-table';
import { type Tables } from '../tables/tables';
import { type ApplyContext } from '../rules/apply-context';
import { rowOfMember } from '../transaction-views';
import { type LegacyTransferRules } from './legacy-transfer-rules';
import { PARTITION_GUARANTEES_VERSION } from '../commands/versions';

/**
 * The layout of a TRANSACTION_REFUSAL note, which begins with the transaction's digest. Only a refusal that a
 * condition has caused has the last byte.
 */
const RefusalNoteLayout = { INDEX: 32, RESULT: 34, OFFSET: 35, TIME: 43, CONDITION: 51 } as const;

export interface RefusalNote {
  readonly digest: Buffer;
  /** The index of the transfer that failed. The other fields describe its outcome. */
  readonly failed: number;
  readonly result: ResultCode;
  readonly offset: number;
  readonly time: number;
  readonly condition: number;
}

export function decodeRefusalNote(note: Buffer): RefusalNote {
  return {
    digest: note.subarray(0, RefusalNoteLayout.INDEX),
    failed: note.readUInt16LE(RefusalNoteLayout.INDEX),
    result: note.readUInt8(RefusalNoteLayout.RESULT),
    offset: note.readDoubleLE(RefusalNoteLayout.OFFSET),
    time: note.readDoubleLE(RefusalNoteLayout.TIME),
    condition: note[RefusalNoteLayout.CONDITION] ?? 0,
  };
}

export interface Refusal {
  readonly result: ResultCode;
  /** If the result is CONDITION_FAILED: the number of the condition. */
  readonly failedCondition?: number | undefined;
}

/**
 * Reserves the id of a cross-partition transaction in the partition that decides the transaction. The id then cannot be
 * used for other transfers, and a permanently refused transaction is never decided again.
 */
export class TransactionIdRules {
  constructor(
    private readonly tables: Tables,
    private readonly rules: LegacyTransferRules,
  ) {}

  /**
   * If the transaction id was used before and that use determines the transfer's outcome, writes the outcome. Returns
   * whether an outcome was written.
   * @param digest identifies the transfers of the transaction; undefined if the record has no digest
   */
  answerById(fields: TransferFields, digest: Buffer | undefined, isProposal: boolean, context: ApplyContext): boolean {
    const { notes } = this.tables;
    if (!this.appliesTo(fields)) return false;
    if (this.rules.waiting.isClaimedElsewhere(fields, true) || (isProposal && this.isInFlightWithoutProposal(fields))) {
      context.writeResult(this.rules.waiting.postpone(fields, 0, 0));
      return true;
    }
    const note = digest && notes.find(NoteKind.TRANSACTION_REFUSAL, fields.group.words);
    if (!note) return false;
    const refusal = decodeRefusalNote(note);
    if (!digest.equals(refusal.digest)) {
      context.writeResult(ResultCode.EXISTS_WITH_DIFFERENT_TRANSFERS);
      this.tables.count(ResultCode.EXISTS_WITH_DIFFERENT_TRANSFERS);
      return true;
    }
    const distance = fields.transactionIndex - refusal.failed;
    const result = distance === 0 ? refusal.result : ResultCode.LINKED_TRANSFER_FAILED;
    context.writeResult(result, OutcomeFlag.REPLAYED | OutcomeFlag.REFUSED_BEFORE);
    context.setOffsetAndTime(refusal.offset + distance, refusal.time);
    if (distance === 0) context.setCondition(refusal.condition);
    this.tables.replayed++;
    return true;
  }

  /**
   * Answers a proposal with a stored refusal, if this partition has already decided the same transfers on its own and
   * refused them. Such a retry arrives as a proposal if one of its ids, or a referenced transfer, has since appeared in
   * another partition. Returns whether an outcome was written.
   */
  replayLocalRefusal(
    { group, transactionIndex, source }: TransferFields,
    digest: Buffer,
    context: ApplyContext,
  ): boolean {
    const { transactions } = this.tables;
    const storedTransaction = transactions.find(source, group);
    if (
      storedTransaction < 0 ||
      transactions.failed(storedTransaction) < 0 ||
      !transactions.hasDigest(storedTransaction, wordsOfDigest(digest))
    )
      return false;
    const result =
      transactions.failed(storedTransaction) === transactionIndex
        ? transactions.result(storedTransaction)
        : ResultCode.LINKED_TRANSFER_FAILED;
    context.writeResult(result, OutcomeFlag.REPLAYED | OutcomeFlag.REFUSED_BEFORE);
    context.setOffsetAndTime(
      transactions.offset(storedTransaction) + transactionIndex,
      transactions.timestamp(storedTransaction),
    );
    this.tables.replayed++;
    return true;
  }

  /**
   * Checks a transfer against an earlier transaction with the same transaction id. This applies to transactions whose
   * payers are all in this partition. Call this right after `TransferRules.decide`. Returns a refusal, or undefined if
   * the transfer may continue.
   */
  conflictOf(fields: TransferFields, result: ResultCode, hasDigest: boolean): ResultCode | undefined {
    const { crossTransfers, notes, transfers } = this.tables;
    if (!this.appliesTo(fields)) return undefined;
    // The newest note describes the last transfer of the earlier transaction. The rows of that transaction are
    // consecutive.
    const lastMemberNote = notes.find(NoteKind.TRANSACTION_MEMBER, fields.group.words);
    if (lastMemberNote === undefined) {
      // A retry of a refused transaction would already have been recognised by its digest. So if this transfer was
      // refused earlier, that refusal was not part of this transaction.
      const { originalRow } = this.rules;
      const earlierResult: ResultCode =
        hasDigest && originalRow >= 0 && result === ResultCode.OK ? transfers.result(originalRow) : ResultCode.OK;
      if (earlierResult !== ResultCode.OK) return earlierResult;
      const isNew = originalRow < 0 && result !== ResultCode.TRANSFER_UNDER_WAY;
      const isTaken =
        isNew && fields.transactionIndex === 0 && crossTransfers.hasUndecidedTransaction(fields.transactionId);
      return isTaken ? this.rules.waiting.postpone(fields, 0, 0) : undefined;
    }
    // A refused transaction has a note only for the transfer that failed, and `answerById` has already handled that
    // case.
    if (notes.find(NoteKind.TRANSACTION_REFUSAL, fields.group.words) !== undefined) return undefined;
    const [row, index, size] = [
      rowOfMember(lastMemberNote),
      lastMemberNote.readUInt16LE(4),
      lastMemberNote.readUInt16LE(6),
    ];
    const isSameRow =
      size === fields.transactionSize && this.rules.originalRow === row - index + fields.transactionIndex;
    if (isSameRow && result === ResultCode.EXISTS_WITH_DIFFERENT_LABELS) return result;
    return isSameRow && result === ResultCode.OK ? undefined : ResultCode.EXISTS_WITH_DIFFERENT_TRANSFERS;
  }

  /** If the refusal is permanent, records that this transfer made its transaction fail. */
  rememberRefusal(
    fields: TransferFields,
    { result, failedCondition = 0 }: Refusal,
    digest: () => Buffer | undefined,
    context: ApplyContext,
  ): void {
    const requestDigest = burnsId(result) && this.appliesTo(fields) ? digest() : undefined;
    if (requestDigest === undefined) return;
    const hasCondition = result === ResultCode.CONDITION_FAILED && failedCondition !== 0;
    const note = Buffer.alloc(RefusalNoteLayout.CONDITION + Number(hasCondition));
    if (hasCondition) note.writeUInt8(failedCondition, RefusalNoteLayout.CONDITION);
    requestDigest.copy(note);
    note.writeUInt16LE(fields.transactionIndex, RefusalNoteLayout.INDEX);
    note.writeUInt8(result, RefusalNoteLayout.RESULT);
    note.writeDoubleLE(context.offset, RefusalNoteLayout.OFFSET);
    note.writeDoubleLE(context.time, RefusalNoteLayout.TIME);
    this.tables.notes.add(NoteKind.TRANSACTION_REFUSAL, fields.group.words, note);
  }

  /**
   * Whether a transaction with this id is in flight and has no proposal here. A new proposal can join a multi-payer
   * transaction with the same id, but has to wait for any other transaction.
   */
  private isInFlightWithoutProposal(fields: TransferFields): boolean {
    const { crossTransfers } = this.tables;
    const id = fields.transactionId;
    return crossTransfers.proposals.firstOf(id) === undefined && crossTransfers.hasUndecidedTransaction(id);
  }

  private appliesTo(fields: TransferFields): boolean {
    return (
      this.tables.rulesVersion >= PARTITION_GUARANTEES_VERSION &&
      fields.transactionSize > 0 &&
      fields.isIdValid(fields.group)
    );
  }
}
