import { RECORD_LENGTH_BYTES } from '../../log/chunk';
import { CommandRange, LogRecordField } from '../codecs/command-codec';
import { transferUsesControls } from '../commands/controls';
import { OutcomeFlag } from '../records/outcome-row';
import { burnsId, ResultCode } from '../commands/result-codes';
import { decodeTransfer } from '../codecs/transfer-codec';
import { type IdFields, IdKind, TransferFields, TransferFlag } from '../codecs/transfer-fields';
import { WireReader } from '../codecs/wire';
import { compare128 } from '../codecs/words';
import { sameBytes } from '../containers/byte-arena';
import { isUsedByOtherKind } from '../tables/id-kinds';
import { type Tables } from '../tables/tables';
import { type ApplyContext } from './apply-context';
import { type TransferRules } from './transfer-rules';
import { TransactionContent } from './transaction-content';
import { CONTROLS_VERSION, MONEY_FLOWS_VERSION } from '../commands/versions';

/**
 * The number of transfers per transaction that are kept in decoded form. Any further transfers are decoded each time
 * they are needed.
 */
const DECODED_MEMBERS = 8;

/** Overwrites `fields` with the transfer at `index` of a transaction. */
export type LoadMember = (index: number, fields: TransferFields) => unknown;

interface Failure {
  readonly fields: TransferFields;
  readonly result: ResultCode;
}

/**
 * Rules for transactions, in which either all transfers are applied or none (see docs/rules-of-money.md). The records
 * of a transaction are consecutive and in a single chunk. Each record contains the transaction's id, its own index and
 * the transaction's size.
 */
export class TransactionRules<Transfers extends TransferRules = TransferRules> {
  private readonly decodedMembers = Array.from({ length: DECODED_MEMBERS }, () => new TransferFields());
  private readonly laterMemberFields = new TransferFields();
  private readonly range = new CommandRange();
  private readonly wire = new WireReader();
  private readonly content: TransactionContent;
  /** Start and end of each transfer's TransferCommand in the chunk, as two entries per transfer. */
  private readonly commandRanges: number[] = [];
  private loadMember: LoadMember | undefined;

  constructor(
    protected readonly tables: Tables,
    protected readonly rules: Transfers,
  ) {
    this.content = new TransactionContent(rules.decimal);
  }

  /**
   * Applies the transaction that begins with the record at `at`.
   * @param at index in `body` of the record's length prefix
   * @param remaining number of records left in the chunk, including this one
   * @returns the number of records in the transaction, or 0 if they do not form a valid transaction, in which case
   * nothing is changed and no outcome is written
   */
  apply(body: Buffer, at: number, remaining: number, context: ApplyContext): number {
    const size = this.readMembers(body, at, remaining);
    if (size > 0) this.decide(size, context, (index, fields) => this.decode(body, index, fields));
    return size;
  }

  /**
   * Applies a transaction whose transfers have no log records of their own.
   * @param load must give every transfer its position and the same valid transaction id
   */
  applyComputed(size: number, context: ApplyContext, load: LoadMember): void {
    this.loadComputed(size, load);
    this.decide(size, context, load);
  }

  /**
   * Like `applyComputed`, for an id that is unused. If a transfer is refused, this returns its result, and has stored
   * nothing and written no outcome.
   */
  tryComputed(size: number, context: ApplyContext, load: LoadMember): ResultCode {
    this.loadComputed(size, load);
    this.loadMember = load;
    return this.executeAll(size, this.content.digest(), context)?.result ?? ResultCode.OK;
  }

  private loadComputed(size: number, load: LoadMember): void {
    this.content.begin();
    for (let i = 0; i < size; i++) {
      const fields = this.decodedMembers[i] ?? this.laterMemberFields;
      load(i, fields);
      this.content.add(fields);
    }
    const first = this.member(0);
    first.group.computeKey(first.source);
  }

  private decide(size: number, context: ApplyContext, load: LoadMember): void {
    this.loadMember = load;
    const { rules, tables } = this;
    const digest = this.content.digest();
    const fields = this.member(0);
    const ageResult = rules.checkAge(fields.source, fields.group, context.time);
    const existing = tables.transactions.find(fields.source, fields.group);
    if (ageResult !== ResultCode.OK) this.refuseAll(size, ageResult, context);
    else if (existing < 0 && this.hasIdOfOtherTransfer(size))
      this.refuseAll(size, ResultCode.EXISTS_WITH_DIFFERENT_KIND, context);
    else if (existing < 0) this.execute(size, digest, context);
    else if (!tables.transactions.hasDigest(existing, digest) && !this.isSameTransaction(existing, size, context)) {
      this.refuseAll(size, ResultCode.EXISTS_WITH_DIFFERENT_TRANSFERS, context);
    } else if (this.hasSameLabels(existing)) this.replayOutcomes(existing, context);
    else this.refuseAll(size, ResultCode.EXISTS_WITH_DIFFERENT_LABELS, context);
  }

  /** If one of the transaction's own transfers has its id too, that transfer gets the result for a known id instead. */
  private hasIdOfOtherTransfer(size: number): boolean {
    const first = this.member(0);
    if (!isUsedByOtherKind(this.tables, first.source, first.group, true)) return false;
    for (let i = 0; i < size; i++) {
      const { id, group, source } = this.member(i);
      if (isSameId(source, id, group)) return false;
    }
    return true;
  }

  /** Checks that the transaction is complete and computes its digest. Returns its size, or 0 if it is not valid. */
  private readMembers(body: Buffer, at: number, remaining: number): number {
    const { content, commandRanges } = this;
    const first = this.member(0);
    content.begin();
    let size = 1;
    for (let i = 0, next = at; i < size; i++) {
      const start = next + RECORD_LENGTH_BYTES;
      next = start + body.readUInt32LE(next);
      this.range.find(body, start, next);
      if (this.range.field !== LogRecordField.TRANSFER) return 0;
      commandRanges[2 * i] = this.range.start;
      commandRanges[2 * i + 1] = this.range.end;
      const fields = this.decodedMembers[i] ?? this.laterMemberFields;
      if (!this.decode(body, i, fields) || fields.transactionIndex !== i) return 0;
      if (i === 0) {
        size = fields.transactionSize;
        if (size > remaining || !fields.isIdValid(fields.group)) return 0;
      } else if (fields.transactionSize !== size || !isSameId(first.source, first.group, fields.group)) return 0;
      content.add(fields);
    }
    return size;
  }

  /** Returns a transfer of the current transaction. The next call may overwrite the result. */
  protected member(index: number): TransferFields {
    if (index >= DECODED_MEMBERS) this.loadMember?.(index, this.laterMemberFields);
    return this.decodedMembers[index] ?? this.laterMemberFields;
  }

  private decode(body: Buffer, index: number, fields: TransferFields): boolean {
    const start = this.commandRanges[2 * index] as number;
    const end = this.commandRanges[2 * index + 1] as number;
    const isTransfer = decodeTransfer(this.wire, fields, body, start, end);
    // This call computes the words of a text id, which are needed to look up the transaction.
    if (isTransfer) fields.isIdValid(fields.group);
    if (this.tables.rulesVersion < CONTROLS_VERSION && transferUsesControls(fields)) return false;
    return isTransfer && (!fields.hasLabelsOrConditions || this.tables.rulesVersion >= MONEY_FLOWS_VERSION);
  }

  /**
   * Whether a retry has the same labels as the stored transaction. The digest does not cover labels. For a refused
   * transaction, only the transfer that failed was stored and can be compared.
   */
  private hasSameLabels(transaction: number): boolean {
    const { transactions, transfers } = this.tables;
    const failed = transactions.failed(transaction);
    for (let i = 0; i < transactions.size(transaction); i++) {
      if (failed >= 0 && i !== failed) continue;
      const fields = this.member(i);
      const { id, source } = fields;
      const row = fields.isIdValid(id) ? transfers.find(transfers.hashOf(id.words, 0), source, id) : -1;
      if (row >= 0 && !this.rules.repeatRules.hasSameLabels(row, fields)) return false;
    }
    return true;
  }

  protected execute(size: number, digest: Uint32Array, context: ApplyContext): void {
    const { rules, tables } = this;
    const failure = this.executeAll(size, digest, context);
    if (failure === undefined) return;
    const [{ fields, result }, { offset, time }, firstRow] = [failure, context, tables.transfers.count];
    this.refuse(fields, size, result, context);
    // Store the transaction only if this failure is what uses up the transfer's id. If the id was used before, a
    // retry fails again anyway.
    if (!burnsId(result) || rules.originalRow >= 0) return;
    const { group: id, source } = this.member(0);
    const failed = fields.transactionIndex;
    tables.transactions.add({ id, source, digest, offset, time, firstRow, size, failed, result });
  }

  /** Executes and stores the transaction. If a transfer is refused, undoes the others and returns that one. */
  private executeAll(size: number, digest: Uint32Array, context: ApplyContext): Failure | undefined {
    const { rules, tables } = this;
    const savepoint = tables.begin();
    const { offset, time } = context;
    const firstRow = tables.transfers.count;
    const number = tables.transactions.count + 1;
    const { group: id, source } = this.member(0);
    const adjustedHolds: number[] = [];
    rules.holds.spending.beginTransaction();
    for (let i = 0; i < size; i++) {
      const fields = this.member(i);
      const result = this.decideMember(fields, context);
      if (result === ResultCode.OK) {
        rules.execute(fields, context, number);
        if ((fields.flags & TransferFlag.ADJUST) !== 0) adjustedHolds.push(rules.plan.hold);
        context.nextRecord();
        continue;
      }
      tables.rollBack(savepoint);
      tables.uncount(ResultCode.OK, i);
      context.rewind(i);
      return { fields, result };
    }
    tables.commit(savepoint);
    for (const hold of adjustedHolds) tables.queueExpiry(hold);
    const result = ResultCode.OK;
    tables.transactions.add({ id, source, digest, offset, time, firstRow, size, failed: -1, result });
    return undefined;
  }

  /**
   * Decides one transfer of a transaction. If the transfer's id was used before, the transaction fails. The result is
   * then the earlier refusal, the code for the field that differs, or EXISTS.
   */
  private decideMember(fields: TransferFields, context: ApplyContext): ResultCode {
    const { rules, tables } = this;
    const result = rules.decide(fields, context.time);
    if (rules.originalRow < 0 || result !== ResultCode.OK) return result;
    const earlierResult: ResultCode = tables.transfers.result(rules.originalRow);
    return earlierResult === ResultCode.OK ? ResultCode.EXISTS : earlierResult;
  }

  /**
   * Writes the outcomes of all transfers in a transaction after one transfer has failed. The failed transfer gets its
   * own result, which may use up that transfer's id. The ids of the other transfers remain available.
   */
  private refuse(failed: TransferFields, size: number, result: ResultCode, context: ApplyContext): void {
    const { rules, tables } = this;
    for (let i = 0; i < size; i++) {
      if (i !== failed.transactionIndex) {
        context.write(ResultCode.LINKED_TRANSFER_FAILED, 0, 0, 0, undefined);
        tables.count(ResultCode.LINKED_TRANSFER_FAILED);
      } else {
        // If the id was already known, its result is already in the table.
        if (burnsId(result) && rules.originalRow < 0)
          rules.storeTransfer(result, failed, context, tables.transactions.count + 1);
        rules.writeRefusal(result, context);
      }
      context.nextRecord();
    }
  }

  protected refuseAll(size: number, result: ResultCode, context: ApplyContext): void {
    for (let i = 0; i < size; i++) {
      context.write(result, 0, 0, 0, undefined);
      this.tables.count(result);
      context.nextRecord();
    }
  }

  /**
   * Whether this transaction equals an earlier successful transaction although their digests differ. The digests can
   * differ because an account may be given by handle instead of by name, or an amount in minor units instead of as a
   * decimal.
   */
  private isSameTransaction(transaction: number, size: number, context: ApplyContext): boolean {
    const { rules } = this;
    const { transactions } = this.tables;
    if (transactions.failed(transaction) >= 0 || transactions.size(transaction) !== size) return false;
    for (let i = 0; i < size; i++) {
      const isSame = rules.decide(this.member(i), context.time) === ResultCode.OK;
      if (!isSame || rules.originalRow !== transactions.firstRow(transaction) + i) return false;
    }
    return true;
  }

  /** Writes the original outcome of every transfer in the transaction. */
  replayOutcomes(transaction: number, context: ApplyContext): void {
    const { transactions } = this.tables;
    const failed = transactions.failed(transaction);
    const first = transactions.firstRow(transaction);
    const offset = transactions.offset(transaction);
    for (let i = 0; i < transactions.size(transaction); i++) {
      if (failed < 0) this.rules.repeatRules.replayOutcome(first + i, context);
      else if (failed === i) this.rules.repeatRules.replayOutcome(first, context);
      else {
        const replayedRefusalFlags = OutcomeFlag.REPLAYED | OutcomeFlag.REFUSED_BEFORE;
        context.write(ResultCode.LINKED_TRANSFER_FAILED, replayedRefusalFlags, 0, 0, undefined);
        context.setOffsetAndTime(offset < 0 ? offset : offset + i, transactions.timestamp(transaction));
        this.tables.replayed++;
      }
      context.nextRecord();
    }
  }
}

function isSameId(source: Uint8Array, a: IdFields, b: IdFields): boolean {
  if (a.kind !== b.kind) return false;
  if (a.kind === IdKind.UUID) return compare128(a.words, 0, b.words, 0) === 0;
  return a.textLength === b.textLength && sameBytes(source, a.textStart, source, b.textStart, a.textLength);
}
