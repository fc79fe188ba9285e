import { hash } from 'node:crypto';
import { CommandRange, LogRecordField } from '../commands/command-codec';
import { type DecimalBytes } from '../commands/decimal-bytes';
import { OutcomeFlag } from '../commands/outcome-row';
import { burnsId, ResultCode } from '../commands/result-codes';
import { decodeTransfer } from '../commands/transfer-codec';
import { AmountForm, type IdFields, IdKind, TransferFields, TransferFlag } from '../commands/transfer-fields';
import { WireReader, WireWriter } from '../commands/wire';
import { toBigInt128 } from '../commands/words';
import { DIGEST_WORDS } from '../tables/transaction-table';
import { MONEY_FLOWS_VERSION, type Tables } from '../tables/tables';
import { type ApplyContext } from './apply-context';
import { type TransferRules } from './transfer-rules';
import { TRANSFER_ATTRIBUTES } from '../commands/transfer-attributes';
import { transactionIdOf } from './waiting-rules';
import { isCrossTransactionId } from '../in-flight-reader';

const LENGTH_BYTES = 4;
const NO_BYTES = new Uint8Array(0);

/**
 * Rules for transactions, in which either all transfers are applied or none (see docs/rules-of-money.md). The records
 * of a transaction are consecutive and in a single chunk. Each record contains the transaction's id, its own index and
 * the transaction's size.
 */
export class TransactionRules {
  private readonly fields = new TransferFields();
  private readonly range = new CommandRange();
  private readonly wire = new WireReader();
  private readonly digest: TransactionDigest;
  /** Start and end of each transfer's TransferCommand in the chunk, as two entries per transfer. */
  private readonly commandRanges: number[] = [];
  /** Id of the transaction, taken from its first transfer. */
  private transactionId: Uint8Array = NO_BYTES;

  constructor(
    private readonly tables: Tables,
    private readonly rules: TransferRules,
  ) {
    this.digest = new TransactionDigest(rules.decimal);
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
    if (size === 0) return 0;
    const { fields, rules, tables } = this;
    const digest = this.digest.finish();
    this.decode(body, 0);
    const ageResult = rules.checkAge(fields.source, fields.group, context.time);
    const known = tables.transactions.find(fields.source, fields.group);
    if (ageResult !== ResultCode.OK) this.refuseAll(size, ageResult, context);
    else if (known < 0) this.executeIfIdIsFree(body, size, digest, context);
    else if (!tables.transactions.hasDigest(known, digest) && !this.isSameTransaction(body, known, size, context)) {
      this.refuseAll(size, ResultCode.EXISTS_WITH_DIFFERENT_TRANSFERS, context);
    } else if (this.hasSameLabels(body, known)) this.replayOutcomes(known, context);
    else this.refuseAll(size, ResultCode.EXISTS_WITH_DIFFERENT_LABELS, context);
    return size;
  }

  /** Checks that the transaction is complete and computes its digest. Returns its size, or 0 if it is not valid. */
  private readMembers(body: Buffer, at: number, remaining: number): number {
    const { fields, digest, commandRanges } = this;
    commandRanges.length = 0;
    digest.begin();
    let size = 1;
    for (let i = 0, next = at; i < size; i++) {
      const start = next + LENGTH_BYTES;
      next = start + body.readUInt32LE(next);
      this.range.find(body, start, next);
      if (this.range.field !== LogRecordField.TRANSFER) return 0;
      commandRanges.push(this.range.start, this.range.end);
      if (!this.decode(body, i) || fields.groupIndex !== i) return 0;
      if (i === 0) {
        size = fields.groupSize;
        if (size > remaining || !fields.isIdValid(fields.group)) return 0;
        this.transactionId = idBytes(fields, fields.group);
      } else if (fields.groupSize !== size || !this.hasTransactionId()) return 0;
      digest.add(fields);
    }
    return size;
  }

  private hasTransactionId(): boolean {
    return Buffer.compare(idBytes(this.fields, this.fields.group), this.transactionId) === 0;
  }

  private decode(body: Buffer, member: number): boolean {
    const start = this.commandRanges[2 * member] as number;
    const end = this.commandRanges[2 * member + 1] as number;
    const isTransfer = decodeTransfer(this.wire, this.fields, body, start, end);
    // This call computes the words of a text id, which are needed to look up the transaction.
    if (isTransfer) this.fields.isIdValid(this.fields.group);
    return isTransfer && (!this.fields.hasLabelsOrConditions || this.tables.rulesVersion >= MONEY_FLOWS_VERSION);
  }

  /** The digest does not cover labels. Of a refused transaction, only the transfer that failed was stored. */
  private hasSameLabels(body: Buffer, transaction: number): boolean {
    const { transactions, transfers } = this.tables;
    const failed = transactions.failed(transaction);
    for (let i = 0; i < transactions.size(transaction); i++) {
      if (failed >= 0 && i !== failed) continue;
      this.decode(body, i);
      const { id, source } = this.fields;
      const row = this.fields.isIdValid(id) ? transfers.find(transfers.hashOf(id.words, 0), source, id) : -1;
      if (row >= 0 && !this.rules.repeats.hasSameLabels(row, this.fields)) return false;
    }
    return true;
  }

  private executeIfIdIsFree(body: Buffer, size: number, digest: Uint32Array, context: ApplyContext): void {
    const { fields, rules, tables } = this;
    const { crossTransfers } = tables;
    const isInFlight =
      crossTransfers.oldest !== undefined &&
      rules.waiting.isActive &&
      crossTransfers.hasUndecidedTransaction(transactionIdOf(fields));
    if (isCrossTransactionId(tables, fields.group))
      this.refuseAll(size, ResultCode.EXISTS_WITH_DIFFERENT_TRANSFERS, context);
    else if (isInFlight || rules.waiting.isClaimedElsewhere(fields, true))
      this.refuseAll(size, rules.waiting.postpone(fields, 0, 0), context);
    else this.execute(body, size, digest, context);
  }

  private execute(body: Buffer, size: number, digest: Uint32Array, context: ApplyContext): void {
    const { fields, rules, tables } = this;
    const mark = tables.begin();
    const { offset, time } = context;
    const firstRow = tables.transfers.count;
    const number = tables.transactions.count + 1;
    const adjustedHolds: number[] = [];
    for (let i = 0; i < size; i++) {
      this.decode(body, i);
      const result = this.decideMember(context);
      if (result === ResultCode.OK) {
        rules.execute(fields, context, number);
        if ((fields.flags & TransferFlag.ADJUST) !== 0) adjustedHolds.push(rules.plan.hold);
        context.nextRecord();
        continue;
      }
      tables.rollBack(mark);
      tables.uncount(ResultCode.OK, i);
      context.rewind(i);
      this.refuse(i, size, result, context);
      // Store the transaction only if this failure newly uses up the transfer's id. An id that was used before fails
      // again on a retry anyway.
      if (!burnsId(result) || rules.originalRow >= 0) return;
      tables.transactions.add({
        id: fields.group,
        source: body,
        digest,
        offset,
        time,
        firstRow,
        size,
        failed: i,
        result,
      });
      return;
    }
    tables.commit(mark);
    for (const hold of adjustedHolds) tables.queueExpiry(hold);
    this.decode(body, 0);
    const result = ResultCode.OK;
    tables.transactions.add({
      id: fields.group,
      source: body,
      digest,
      offset,
      time,
      firstRow,
      size,
      failed: -1,
      result,
    });
  }

  /**
   * A transfer whose id was used before makes the transaction fail. The result is the earlier refusal, the code for the
   * field that differs, or EXISTS.
   */
  private decideMember(context: ApplyContext): ResultCode {
    const { rules, tables } = this;
    const result = rules.decide(this.fields, context.time);
    if (rules.originalRow < 0 || result !== ResultCode.OK) return result;
    const earlierResult: ResultCode = tables.transfers.result(rules.originalRow);
    return earlierResult === ResultCode.OK ? ResultCode.EXISTS : earlierResult;
  }

  /**
   * Writes the outcomes of all transfers after one has failed. The failed transfer gets its own result, which may use
   * up its id. The ids of the other transfers remain available.
   */
  private refuse(failed: number, size: number, result: ResultCode, context: ApplyContext): void {
    const { fields, rules, tables } = this;
    for (let i = 0; i < size; i++) {
      if (i !== failed) {
        context.write(ResultCode.LINKED_TRANSFER_FAILED, 0, 0, 0, undefined);
        tables.count(ResultCode.LINKED_TRANSFER_FAILED);
      } else {
        // If the id was already known, its result is already in the table.
        if (burnsId(result) && rules.originalRow < 0)
          rules.storeTransfer(result, fields, context, tables.transactions.count + 1);
        rules.writeRefusal(result, context);
      }
      context.nextRecord();
    }
  }

  private refuseAll(size: number, result: ResultCode, context: ApplyContext): void {
    for (let i = 0; i < size; i++) {
      context.write(result, 0, 0, 0, undefined);
      this.tables.count(result);
      context.nextRecord();
    }
  }

  /**
   * Whether this transaction equals an earlier successful one although their digests differ. An account may be given by
   * handle instead of by name, or an amount in minor units instead of as a decimal.
   */
  private isSameTransaction(body: Buffer, transaction: number, size: number, context: ApplyContext): boolean {
    const { rules } = this;
    const { transactions } = this.tables;
    if (transactions.failed(transaction) >= 0 || transactions.size(transaction) !== size) return false;
    for (let i = 0; i < size; i++) {
      this.decode(body, i);
      const isSame = rules.decide(this.fields, context.time) === ResultCode.OK;
      if (!isSame || rules.originalRow !== transactions.firstRow(transaction) + i) return false;
    }
    return true;
  }

  /** Writes the original outcome of every transfer in the transaction. */
  private replayOutcomes(transaction: number, context: ApplyContext): void {
    const { transactions } = this.tables;
    const failed = transactions.failed(transaction);
    const first = transactions.firstRow(transaction);
    const offset = transactions.offset(transaction);
    for (let i = 0; i < transactions.size(transaction); i++) {
      if (failed < 0) this.rules.repeats.replayOutcome(first + i, context);
      else if (failed === i) this.rules.repeats.replayOutcome(first, context);
      else {
        const refused = OutcomeFlag.REPLAYED | OutcomeFlag.REFUSED_BEFORE;
        context.write(ResultCode.LINKED_TRANSFER_FAILED, refused, 0, 0, undefined);
        context.setOffsetAndTime(offset < 0 ? offset : offset + i, transactions.timestamp(transaction));
        this.tables.replayed++;
      }
      context.nextRecord();
    }
  }
}

const DIGEST_DOMAIN = Buffer.from('ledger-node/linked-group/v1\0');

/**
 * SHA-256 over the fields of all transfers, in order. It uses only the content of the commands and no ledger state, so
 * it never changes. Only insignificant zeros of a decimal amount are ignored.
 */
class TransactionDigest {
  private parts: Buffer[] = [];
  private readonly coefficient = new Uint32Array(4);

  constructor(private readonly decimal: DecimalBytes) {}

  begin(): void {
    this.parts = [DIGEST_DOMAIN];
  }

  add(fields: TransferFields): void {
    const content = this.contentOf(fields);
    const length = Buffer.allocUnsafe(4);
    length.writeUInt32LE(content.length);
    this.parts.push(length, content);
  }

  finish(): Uint32Array {
    // Hashing in one call costs a fraction of creating a Hash object and updating it.
    const digest = hash('sha256', Buffer.concat(this.parts), 'buffer');
    this.parts = [];
    const words = new Uint32Array(DIGEST_WORDS);
    for (let i = 0; i < DIGEST_WORDS; i++) words[i] = digest.readUInt32LE(4 * i);
    return words;
  }

  private contentOf(fields: TransferFields): Buffer {
    const out = new WireWriter();
    const range = (start: number, length: number): Uint8Array => fields.source.subarray(start, start + length);
    out.bytes(1, idBytes(fields, fields.id));
    out.bytes(2, range(fields.debit.nameStart, fields.debit.nameLength));
    out.bytes(3, range(fields.credit.nameStart, fields.credit.nameLength));
    out.uint(4, fields.debit.handle);
    out.uint(5, fields.credit.handle);
    out.bytes(6, range(fields.ledgerStart, fields.ledgerLength));
    out.bytes(7, this.amountBytes(fields));
    out.uint(8, fields.code);
    out.uint(9, (BigInt(fields.userDataHigh) << 32n) | BigInt(fields.userDataLow));
    out.bytes(10, range(fields.metadataStart, fields.metadataLength));
    out.uint(11, fields.flags);
    out.uint(12, fields.timeout);
    out.bytes(13, idBytes(fields, fields.pending));
    out.bytes(14, idBytes(fields, fields.reverses));
    for (let i = 0; i < TRANSFER_ATTRIBUTES.length; i++) out.uint(15 + i, fields.attributes.at(i));
    return out.finish();
  }

  private amountBytes(fields: TransferFields): Uint8Array {
    const { amountStart: start, amountLength: length, source } = fields;
    if (fields.amountForm === AmountForm.NONE) return NO_BYTES;
    if (fields.amountForm === AmountForm.MINOR) return Buffer.from(`minor ${toBigInt128(fields.amount, 0)}`);
    if (!this.decimal.scan(source, start, length) || this.decimal.checkAtAnyScale() !== ResultCode.OK) {
      return source.subarray(start, start + length);
    }
    this.decimal.readCoefficient(this.coefficient, 0);
    return Buffer.from(`${toBigInt128(this.coefficient, 0)}e-${this.decimal.fractionDigits}`);
  }
}

/** A copy of the id's bytes, preceded by its kind. */
function idBytes(fields: TransferFields, id: IdFields): Uint8Array {
  if (id.kind === IdKind.NONE) return NO_BYTES;
  const bytes =
    id.kind === IdKind.TEXT
      ? fields.source.subarray(id.textStart, id.textStart + id.textLength)
      : new Uint8Array(id.words.buffer, 0, 16);
  const copy = Buffer.allocUnsafe(1 + bytes.length);
  copy[0] = id.kind;
  copy.set(bytes, 1);
  return copy;
}
