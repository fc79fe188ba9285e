/** Encodes a transaction as a CreateTransfersRequest and decodes the response, without intermediate message objects. */
import { ProtobufFormatError, ProtobufReader } from '../../proto/codec/protobuf-reader';
import { encodeWith } from '../../proto/codec/protobuf-writer';
import { clientDefinition } from '../../proto/load';
import { type BatchTransfer, type DryRunTransfer, type TransactionOutcome, type TransferOutcome } from '../types';
import { type BatchItem, newBatchItem, readItemResult, readTransferResult, writeMember } from './batch-codec';
import { type Method } from './call-batcher';

/** A decoded CreateTransfersResponse to a request that has one transaction. */
export interface TransactionResponse {
  readonly items: BatchItem[];
  readonly result: BatchItem;
  /** Index of the transfer that was refused, or -1. */
  failedIndex: number;
  token: string;
  offset: number;
}

export const TRANSACTION_METHOD: Method<TransactionResponse> = {
  path: clientDefinition('ledger.v1.Ledger').CreateTransfers.path,
  responseDeserialize: (bytes) => {
    const response = decodeResponse(bytes);
    if (response.result.result === '') throw new ProtobufFormatError('it has no result for the transaction');
    return response;
  },
};

/** A CreateTransfers call with any number of transfers and transactions. */
export const BATCH_METHOD = {
  path: TRANSACTION_METHOD.path,
  requestSerialize: (transfers: readonly BatchTransfer[]): Buffer =>
    encodeWith((writer) => {
      for (const transfer of transfers) {
        const start = writer.beginMessage(1);
        writeMember(writer, transfer.id, transfer, transfer.transaction ?? '');
        writer.endMessage(start);
      }
    }),
  responseDeserialize: (bytes: Buffer): Pick<TransactionResponse, 'items' | 'token' | 'offset'> =>
    decodeResponse(bytes),
};

/**
 * Encodes a transaction as a CreateTransfersRequest.
 * @param ids the ids of the transfers, in order
 */
export function encodeTransaction(id: string, transfers: readonly DryRunTransfer[], ids: readonly string[]): Buffer {
  return encodeWith((writer) => {
    transfers.forEach((transfer, i) => {
      const start = writer.beginMessage(1);
      writeMember(writer, ids[i]!, transfer, id);
      writer.endMessage(start);
    });
  });
}

export function transferOutcomes(
  { items, token }: Pick<TransactionResponse, 'items' | 'token'>,
  ids: readonly string[],
): TransferOutcome[] {
  return items.map((item, i) => {
    const { result, message, offset, timestamp, replayed, amountMoved, amountHeld } = item;
    return {
      id: item.storedId ?? ids[i] ?? '',
      result,
      message,
      offset,
      timestamp,
      replayed,
      amountMoved,
      amountHeld,
      token,
    };
  });
}

export function transactionOutcome(
  response: TransactionResponse,
  id: string,
  ids: readonly string[],
): TransactionOutcome {
  const { token } = response;
  const transfers = transferOutcomes(response, ids);
  const { result, message, offset, timestamp, replayed } = response.result;
  const failedIndex = response.failedIndex < 0 ? undefined : response.failedIndex;
  const outcome = { id, result, message, offset, timestamp, replayed, failed: failedIndex, transfers, token };
  const balances = response.items.at(-1)?.balances;
  return balances ? { ...outcome, balances } : outcome;
}

function decodeResponse(bytes: Buffer): TransactionResponse {
  const reader = new ProtobufReader(bytes);
  const response: TransactionResponse = { items: [], result: newBatchItem(), failedIndex: 0, token: '', offset: 0 };
  while (reader.next()) {
    if (reader.field === 1) response.items.push(readTransferResult(reader));
    else if (reader.field === 2) readPosition(reader, response);
    else if (reader.field === 3) readGroupResult(reader, response);
    else reader.skip();
  }
  return response;
}

function readPosition(reader: ProtobufReader, response: TransactionResponse): void {
  const outerEnd = reader.enter();
  while (reader.next()) {
    if (reader.field === 1) response.token = reader.text();
    else if (reader.field === 2) response.offset = reader.int();
    else reader.skip();
  }
  reader.leave(outerEnd);
}

function readGroupResult(reader: ProtobufReader, response: TransactionResponse): void {
  const outerEnd = reader.enter();
  while (reader.next()) {
    if (reader.field === 2) readItemResult(reader, response.result);
    else if (reader.field === 5) response.failedIndex = reader.int32();
    else reader.skip();
  }
  reader.leave(outerEnd);
}
