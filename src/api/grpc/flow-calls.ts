/** Handlers for sends, whole transactions and the labels of transfers. */
import { type UntypedServiceImplementation } from '@grpc/grpc-js';
import { formatId } from '../../ledger/commands/identifiers';
import { resultName } from '../../ledger/commands/result-codes';
import { type FollowUp } from '../../ledger/splits/split';
import {
  type FollowUpRequest,
  type GetTransactionRequest,
  type GetTransactionResponseOut,
  type LabelTransferRequest,
  type SendRequest,
  type TransactionResponseOut,
} from '../../proto/ledger-v1';
import { type CallContext } from '../../service/call-context';
import { followUp } from '../../service/flows/follow-up';
import { labelTransfer } from '../../service/flows/label-transfer';
import { type FlowResult, type FlowServices, partiesOf } from '../../service/flows/run-flow';
import { send } from '../../service/flows/send';
import { readableTransaction } from '../../service/flows/transaction-state';
import { labelList } from '../../service/ledger/label-items';
import { readAt } from '../../service/ledger/reads';
import { type GrpcApi } from './grpc-api';
import { balanceOut, decodeConsistency, itemResult, transferOut, transferResult } from './ledger-codec';

export function flowCalls(api: GrpcApi): UntypedServiceImplementation {
  const services: FlowServices = { ledger: api.node.ledger, transfers: api.transfers };
  const following = (action: FollowUp['action']) => async (request: FollowUpRequest, context: CallContext) =>
    flowOut(await followUp(services, action, request, context));
  return {
    Send: api.unary('Send', async (request: SendRequest, context) => flowOut(await send(services, request, context))),
    PostTransaction: api.unary('PostTransaction', following('post')),
    VoidTransaction: api.unary('VoidTransaction', following('void')),
    ReverseTransaction: api.unary('ReverseTransaction', following('reverse')),
    GetTransaction: api.unary('GetTransaction', (request: GetTransactionRequest, context) =>
      getTransaction(api, request, context),
    ),
    LabelTransfer: api.unary('LabelTransfer', async (request: LabelTransferRequest, context) => {
      const { value, position } = await labelTransfer(services, request, context);
      return { transfer: transferOut(value), position };
    }),
  };
}

function flowOut({ id, outcome, legs, balances, position }: FlowResult): TransactionResponseOut {
  const transfers = legs.map((leg) => {
    const [debit_account, credit_account] = partiesOf(leg);
    return { id: formatId(leg.command.id), debit_account, credit_account, result: transferResult(leg.outcome) };
  });
  return { id, result: itemResult(outcome), transfers, balances: balances.map(balanceOut), position };
}

async function getTransaction(
  api: GrpcApi,
  request: GetTransactionRequest,
  { access, budget }: CallContext,
): Promise<GetTransactionResponseOut> {
  const { value, position } = await readAt(api.node.ledger, decodeConsistency(request.consistency), budget, (reader) =>
    readableTransaction(reader, access, request.id),
  );
  const { id, offset, timestamp, totals = null } = value;
  const transfers = value.transfers.map((one) => ({ transfer: transferOut(one.transfer), totals: one.totals ?? null }));
  return {
    id,
    result: resultName(value.result),
    labels: labelList(value.labels),
    offset,
    timestamp,
    transfers,
    totals,
    position,
  };
}
