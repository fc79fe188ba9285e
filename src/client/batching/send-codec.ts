/** Decodes the response to a send without intermediate message objects. It does not read balances. */
import { ProtobufFormatError, ProtobufReader } from '../../proto/codec/protobuf-reader';
import { clientDefinition } from '../../proto/load';
import { type FlowOutcome, type FlowTransfer } from '../flows/flow-types';
import { type BatchItem, newBatchItem, readItemResult, readTransferResult } from './batch-codec';
import { type Method } from './call-batcher';
import { readPosition } from './transaction-codec';

/** A decoded TransactionResponse. */
export interface SendResponse {
  readonly outcome: FlowOutcome;
  /** The offset of the response's read position. */
  readonly offset: number;
}

export const SEND_METHOD: Method<SendResponse> = {
  path: clientDefinition('ledger.v1.Ledger').Send.path,
  responseDeserialize: decodeResponse,
};

function decodeResponse(bytes: Buffer): SendResponse {
  const reader = new ProtobufReader(bytes);
  const item = newBatchItem();
  const position = { token: '', offset: 0 };
  const transfers: FlowTransfer[] = [];
  let id = '';
  while (reader.next()) {
    if (reader.field === 1) id = reader.text();
    else if (reader.field === 2) readItemResult(reader, item);
    else if (reader.field === 3) transfers.push(readLeg(reader));
    else if (reader.field === 5) readPosition(reader, position);
    else reader.skip();
  }
  const { result, message, offset, timestamp, replayed } = item;
  if (result === '') throw new ProtobufFormatError('it has no result for the send');
  const outcome = { id, transfers, balances: [], token: position.token, result, message, offset, timestamp, replayed };
  return { outcome, offset: position.offset };
}

function readLeg(reader: ProtobufReader): FlowTransfer {
  let id = '';
  let from = '';
  let to = '';
  let item: BatchItem | undefined;
  const outerEnd = reader.enter();
  while (reader.next()) {
    if (reader.field === 1) id = reader.text();
    else if (reader.field === 2) from = reader.text();
    else if (reader.field === 3) to = reader.text();
    else if (reader.field === 4) item = readTransferResult(reader);
    else reader.skip();
  }
  reader.leave(outerEnd);
  if (item === undefined) throw new ProtobufFormatError('a transfer has no result');
  const { amountMoved, amountHeld, result, message, offset, timestamp, replayed } = item;
  return { id, from, to, amountMoved, amountHeld, result, message, offset, timestamp, replayed };
}
