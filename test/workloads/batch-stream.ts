/** Sends one batch through the handler of SubmitBatches, without a socket. */
import { EventEmitter } from 'node:events';
import { Metadata } from '@grpc/grpc-js';
import { type GrpcApi } from '../../src/api/grpc/grpc-api';
import { submitBatches, withTranscodedBatches } from '../../src/api/grpc/write-streams';
import { PACKED_ROW_BYTES, writePackedRow } from '../../src/ledger/codecs/packed-rows';
import { TransferFlag } from '../../src/ledger/codecs/transfer-fields';
import { parseUuid } from '../../src/ledger/commands/identifiers';
import { ResultCode } from '../../src/ledger/commands/result-codes';
import { type LedgerReader } from '../../src/ledger/reader';
import { TransferKind } from '../../src/proto/generated/ledger-v1';
import { clientDefinition, serverDefinition } from '../../src/proto/load';
import { type CallContext } from '../../src/service/call-context';
import { type Answer } from '../support/service-calls';

const CLIENT = clientDefinition('ledger.v1.Ledger').SubmitBatches;
const SERVER = withTranscodedBatches(serverDefinition('ledger.v1.Ledger'))['SubmitBatches']!;
const ROW_FIELDS = /^(id|(debit|credit)_account|amount|user_data|code|kind|balancing)$/;

/** Resolves to an answer like that of CreateTransfers, also for packed rows. */
export async function submitBatch(api: GrpcApi, batch: object, context: CallContext): Promise<Answer> {
  const ownApi: GrpcApi = Object.assign(Object.create(api), {
    accessOf: () => context.access,
    contextOf: () => context,
    leaderName: () => '',
  });
  const response = await new Promise<Answer>((resolve, reject) => {
    const nothing = (): void => undefined;
    const call = Object.assign(new EventEmitter().on('error', reject), {
      metadata: new Metadata(),
      getPeer: () => 'test',
      getDeadline: () => Infinity,
      sendMetadata: nothing,
      pause: nothing,
      resume: nothing,
      end: nothing,
      write: (message: Answer) => (resolve(message), true),
    });
    submitBatches(ownApi)(call as never);
    call.emit('data', SERVER.requestDeserialize(CLIENT.requestSerialize(batch)));
    call.emit('end');
  });
  if (response.error) return { error: response.error.reason };
  if (!('rows' in batch)) return response;
  const results = Array.from({ length: response.count }, () => ({ result: 'ok' }));
  for (const { row, result } of response.refused) results[row] = { result: ResultCode[result]!.toLowerCase() };
  return { results };
}

/** Whether a row can express this transfer, given that its accounts exist and that its ledger has the scale 0. */
export function fitsRow(transfer: any): boolean {
  return (
    Object.keys(transfer).every((field) => ROW_FIELDS.test(field)) &&
    parseUuid(transfer.id) !== undefined &&
    /^\d+$/.test(transfer.amount) &&
    BigInt(transfer.amount) < 2n ** 128n
  );
}

/** Returns undefined if an account does not exist, and so has no handle. */
export function rowsOf(transfers: readonly any[], reader: LedgerReader): Buffer | undefined {
  const rows = Buffer.alloc(transfers.length * PACKED_ROW_BYTES);
  for (const [i, transfer] of transfers.entries()) {
    const [debit, credit] = [reader.account(transfer.debit_account), reader.account(transfer.credit_account)];
    if (!debit || !credit) return undefined;
    const pending = transfer.kind === TransferKind.PENDING ? TransferFlag.PENDING : 0;
    writePackedRow(rows, i * PACKED_ROW_BYTES, {
      id: parseUuid(transfer.id)!,
      debitHandle: debit.handle,
      creditHandle: credit.handle,
      amount: BigInt(transfer.amount),
      userData: BigInt(transfer.user_data ?? 0),
      code: transfer.code ?? 0,
      flags: pending | (transfer.balancing ? TransferFlag.BALANCING : 0),
    });
  }
  return rows;
}
