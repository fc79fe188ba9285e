/**
 * Hand-written encoder for SubmitBatchRequest and decoder for SubmitBatchResponse (proto/ledger/v1/ledger.proto). These
 * messages carry thousands of transfers, and allocating an object per transfer would take longer than applying the
 * transfers in the ledger.
 */
import { ProtobufFormatError, ProtobufReader } from '../../proto/codec/protobuf-reader';
import { ProtobufWriter } from '../../proto/codec/protobuf-writer';
import { requestedAmount } from '../returned-fields';
import { u128FromBytes } from '../../ledger/commands/amounts';
import { TransferKind } from '../../proto/generated/ledger-v1';
import { microsOf } from '../times';
import {
  type Condition,
  type DryRunTransfer,
  type Labels,
  type RowAmount,
  type RowNote,
  type TransferInput,
  type TransferKindName,
  type ResultingBalance,
} from '../types';

/** Maps each kind to its `TransferKind` value in the published proto. */
export const KIND_NUMBERS: Readonly<Record<TransferKindName, number>> = {
  plain: TransferKind.PLAIN,
  pending: TransferKind.PENDING,
  post: TransferKind.POST,
  void: TransferKind.VOID,
  adjust: TransferKind.ADJUST,
};

/** Result of one transfer in a batch of protobuf messages (as opposed to packed rows). */
export interface BatchItem {
  result: string;
  message: string;
  offset: number;
  timestamp: number;
  replayed: boolean;
  amountMoved: string;
  amountHeld: string;
  storedId?: string;
  balances?: ResultingBalance[];
}

export interface BatchFailure {
  /** Numeric gRPC status code. */
  readonly code: number;
  readonly reason: string;
  readonly message: string;
  /** Suggested delay before a retry, or 0 if waiting does not help. */
  readonly retryAfterMs: number;
}

/** A decoded SubmitBatchResponse. */
export interface BatchResponse {
  sequence: number;
  count: number;
  baseOffset: number;
  timestamp: number;
  token: string;
  refused: RowNote[];
  repeats: RowNote[];
  amounts: RowAmount[];
  items: BatchItem[];
  error: BatchFailure | undefined;
}

/** Encodes a SubmitBatchRequest that contains packed rows. */
export function encodeRowsBatch(sequence: number, rows: Uint8Array): Buffer {
  const writer = new ProtobufWriter(rows.length + 32);
  writer.uintField(1, sequence);
  writer.bytesField(2, rows);
  return writer.view();
}

/** Starts a SubmitBatchRequest that contains transfer messages. Add them with `appendTransfer`. */
export function beginTransferBatch(writer: ProtobufWriter, sequence: number): void {
  writer.rewind();
  writer.uintField(1, sequence);
}

/** Appends one transfer. Its fields must already have been validated (see `arguments.ts`). */
export function appendTransfer(writer: ProtobufWriter, id: string, transfer: TransferInput): void {
  const start = writer.beginMessage(3);
  writeTransfer(writer, id, transfer);
  writer.endMessage(start);
}

/** Returns the encoded transfers of a batch, in order. `appendEncodedTransfer` adds them to another batch. */
export function encodedTransfersOf(batch: Buffer): Buffer[] {
  const transfers: Buffer[] = [];
  const reader = new ProtobufReader(batch);
  while (reader.next()) {
    if (reader.field === 3) transfers.push(reader.blob());
    else reader.skip();
  }
  return transfers;
}

export function appendEncodedTransfer(writer: ProtobufWriter, transfer: Buffer): void {
  writer.bytesField(3, transfer);
}

/** Writes the fields of a transfer that belongs to a transaction. */
export function writeMember(writer: ProtobufWriter, id: string, transfer: DryRunTransfer, transaction: string): void {
  writeTransfer(writer, id, transfer);
  writer.textField(18, transaction);
  if (transfer.transactionIf) for (const condition of transfer.transactionIf) appendCondition(writer, 43, condition);
}

function writeTransfer(writer: ProtobufWriter, id: string, transfer: TransferInput): void {
  writer.textField(1, id);
  writer.textField(2, transfer.debitAccount ?? '');
  writer.textField(3, transfer.creditAccount ?? '');
  writer.textField(4, requestedAmount(transfer));
  writer.textField(5, transfer.ledger ?? '');
  writer.uintField(6, transfer.code ?? 0);
  writer.uintField(7, transfer.userData ?? 0);
  if (transfer.metadata) writer.bytesField(8, transfer.metadata);
  writer.uintField(9, transfer.debitHandle ?? 0);
  writer.uintField(10, transfer.creditHandle ?? 0);
  // Most transfers have none of the following fields.
  if (transfer.kind) writer.uintField(11, KIND_NUMBERS[transfer.kind]);
  writer.textField(12, transfer.pendingId ?? '');
  writer.uintField(13, transfer.timeoutMs ?? 0);
  writer.uintField(14, transfer.balancing === true ? 1 : 0);
  writer.textField(15, transfer.reverses ?? '');
  writer.uintField(16, microsOf(transfer.effectiveTime ?? 0, transfer.timeZone));
  writer.uintField(17, microsOf(transfer.importedTime ?? 0, transfer.timeZone));
  if (transfer.labels) appendLabels(writer, transfer.labels);
  if (transfer.if) for (const condition of transfer.if) appendCondition(writer, 41, condition);
  if (transfer.keepRest) writer.uintField(42, 1);
  if (transfer.force) writer.uintField(44, 1);
  if (transfer.returnBalances) writer.uintField(45, 1);
  if (transfer.wholeTransaction) writer.uintField(46, 1);
}

function appendLabels(writer: ProtobufWriter, labels: Labels): void {
  for (const [key, value] of Object.entries(labels)) {
    const start = writer.beginMessage(40);
    writer.textField(1, key);
    writer.textField(2, value);
    writer.endMessage(start);
  }
}

function appendCondition(writer: ProtobufWriter, field: number, condition: Condition): void {
  const start = writer.beginMessage(field);
  writer.textField(1, condition.account);
  if (condition.version !== undefined) {
    // Write the field by hand, because `uintField` omits zeros and version 0 must be sent.
    writer.tag(2 * 8);
    writer.integer(condition.version);
  }
  writer.textField(3, condition.availableGte ?? '');
  writer.textField(4, condition.postedGte ?? '');
  writer.textField(5, condition.postedLte ?? '');
  writer.textField(6, condition.postedLessHoldsGte ?? '');
  writer.endMessage(start);
}

/**
 * Appends a caller's trace context. It can be added between transfers, because protobuf fields may come in any order.
 */
export function appendTraceparent(writer: ProtobufWriter, traceparent: string): void {
  writer.textField(4, traceparent);
}

/** Throws a ProtobufFormatError if the bytes are not a SubmitBatchResponse. */
export function decodeBatchResponse(bytes: Buffer): BatchResponse {
  const reader = new ProtobufReader(bytes);
  const response: BatchResponse = {
    sequence: 0,
    count: 0,
    baseOffset: 0,
    timestamp: 0,
    token: '',
    refused: [],
    repeats: [],
    amounts: [],
    items: [],
    error: undefined,
  };
  while (reader.next()) {
    if (reader.field === 1) response.sequence = reader.uint();
    else if (reader.field === 2) response.refused.push(readRow(reader));
    else if (reader.field === 3) response.count = reader.uint();
    else if (reader.field === 4) response.baseOffset = reader.int();
    else if (reader.field === 5) response.timestamp = reader.uint();
    else if (reader.field === 6) response.items.push(readTransferResult(reader));
    else if (reader.field === 7) response.token = reader.text();
    else if (reader.field === 8) response.error = readFailure(reader);
    else if (reader.field === 9) response.repeats.push(readRow(reader));
    else if (reader.field === 10) response.amounts.push(readAmount(reader));
    else reader.skip();
  }
  return response;
}

function readRow(reader: ProtobufReader): RowNote {
  const row = { row: 0, result: 0, replayed: false, offset: 0 };
  const outerEnd = reader.enter();
  while (reader.next()) {
    if (reader.field === 1) row.row = reader.uint();
    else if (reader.field === 2) row.result = reader.uint();
    else if (reader.field === 3) row.replayed = reader.bool();
    else if (reader.field === 4) row.offset = reader.int();
    else reader.skip();
  }
  reader.leave(outerEnd);
  return row;
}

function readAmount(reader: ProtobufReader): RowAmount {
  const amount = { row: 0, amountMinor: 0n };
  const outerEnd = reader.enter();
  while (reader.next()) {
    if (reader.field === 1) amount.row = reader.uint();
    else if (reader.field === 2) amount.amountMinor = decodeMinorUnits(reader.blob());
    else reader.skip();
  }
  reader.leave(outerEnd);
  return amount;
}

function decodeMinorUnits(bytes: Buffer): bigint {
  if (bytes.length !== 16) throw new ProtobufFormatError(`an amount has 16 bytes, not ${bytes.length}`);
  return u128FromBytes(bytes);
}

export function newBatchItem(): BatchItem {
  return { result: '', message: '', offset: 0, timestamp: 0, replayed: false, amountMoved: '', amountHeld: '' };
}

export function readTransferResult(reader: ProtobufReader): BatchItem {
  const item = newBatchItem();
  const outerEnd = reader.enter();
  while (reader.next()) {
    if (reader.field === 1) readItemResult(reader, item);
    else if (reader.field === 2) item.amountMoved = reader.text();
    else if (reader.field === 3) item.amountHeld = reader.text();
    else if (reader.field === 4) (item.balances ??= []).push(readBalance(reader));
    else if (reader.field === 5) item.storedId = reader.text();
    else reader.skip();
  }
  reader.leave(outerEnd);
  return item;
}

function readBalance(reader: ProtobufReader): ResultingBalance {
  const balance = { account: '', posted: '', available: undefined as string | undefined };
  const outerEnd = reader.enter();
  while (reader.next()) {
    if (reader.field === 1) balance.account = reader.text();
    else if (reader.field === 7) balance.posted = reader.text();
    else if (reader.field === 8) balance.available = reader.text();
    else reader.skip();
  }
  reader.leave(outerEnd);
  return balance;
}

export function readItemResult(reader: ProtobufReader, item: BatchItem): void {
  const outerEnd = reader.enter();
  while (reader.next()) {
    if (reader.field === 1) item.result = reader.isOk() ? 'ok' : reader.text();
    else if (reader.field === 2) item.message = reader.text();
    else if (reader.field === 3) item.offset = reader.int();
    else if (reader.field === 4) item.timestamp = reader.uint();
    else if (reader.field === 5) item.replayed = reader.bool();
    else reader.skip();
  }
  reader.leave(outerEnd);
}

function readFailure(reader: ProtobufReader): BatchFailure {
  const failure = { code: 0, reason: '', message: '', retryAfterMs: 0 };
  const outerEnd = reader.enter();
  while (reader.next()) {
    if (reader.field === 1) failure.code = reader.uint();
    else if (reader.field === 2) failure.reason = reader.text();
    else if (reader.field === 3) failure.message = reader.text();
    else if (reader.field === 4) failure.retryAfterMs = reader.uint();
    else reader.skip();
  }
  reader.leave(outerEnd);
  return failure;
}
