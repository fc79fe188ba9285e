/** Handlers for whole transactions and the labels of transfers. */
import { formatId, normaliseId } from '../../ledger/commands/identifiers';
import { resultName } from '../../ledger/commands/result-codes';

import { type TransactionResponseOut, type GetTransactionResponseOut } from '../../proto/generated/ledger-v1';
import { followUp } from '../../service/transactions/follow-up';
import { labelTransaction, labelTransfer } from '../../service/transactions/label-transfer';
import { type DecidedTransaction, type WriteServices, partiesOf } from '../../service/transactions/run-transaction';
import { settle } from '../../service/transactions/settle';
import { readableTransaction, type TransactionState } from '../../service/transactions/transaction-state';
import { labelList } from '../../service/ledger/label-items';
import { readAt, type Read } from '../../service/ledger/reads';
import { type GrpcApi, type UnaryHandlers } from './grpc-api';
import {
  balanceToWire,
  decodeConsistency,
  itemResult,
  transferToWire,
  transferResult,
  returnedBalancesToWire,
} from './ledger-codec';
import { requestedPage } from '../../service/ledger/part-pages';

export function transactionCalls(api: GrpcApi): UnaryHandlers<'partial'> {
  const { ledger } = api.node;
  const services: WriteServices = { ledger, transfers: api.transfers };
  return {
    PostTransaction: async (request, context) => decidedToWire(await followUp(services, 'post', request, context)),
    VoidTransaction: async (request, context) => decidedToWire(await followUp(services, 'void', request, context)),
    ReverseTransaction: async (request, context) =>
      decidedToWire(await followUp(services, 'reverse', request, context)),
    async Settle(request, context) {
      const { outcome, posted, sent, transactions } = await settle(services, request, context);
      const { position } = transactions.at(-1) as DecidedTransaction;
      return { result: itemResult(outcome), posted, sent, transactions: transactions.map(decidedToWire), position };
    },
    async GetTransaction(request, { access, budget }) {
      const read = await readAt(
        ledger.ofId(normaliseId(request.id)),
        decodeConsistency(request.consistency),
        budget,
        (reader) => readableTransaction(reader, access, request.id, requestedPage(request.page_size, '', api.limits)),
      );
      return transactionToWire(read);
    },
    LabelTransaction: async (request, context) => transactionToWire(await labelTransaction(services, request, context)),
    async LabelTransfer(request, context) {
      const { value, position } = await labelTransfer(services, request, context);
      return { transfer: transferToWire(value), position };
    },
  };
}

function transactionToWire({ value, position }: Read<TransactionState>): Required<GetTransactionResponseOut> {
  const { id, offset, timestamp, totals = null, netTotals: net_totals = null } = value;
  const transfers = value.transfers.map((leg) => ({
    transfer: transferToWire(leg.transfer),
    totals: leg.totals ?? null,
  }));
  const labels = labelList(value.labels);
  return { id, result: resultName(value.result), labels, offset, timestamp, transfers, totals, net_totals, position };
}

export function decidedToWire({
  id,
  outcome,
  legs,
  balances,
  position,
}: DecidedTransaction): Required<TransactionResponseOut> {
  const transfers = legs.map((leg) => {
    const [debit_account, credit_account] = partiesOf(leg);
    return { id: formatId(leg.command.id), debit_account, credit_account, result: transferResult(leg.outcome) };
  });
  return {
    id,
    result: itemResult(outcome),
    transfers,
    balances: returnedBalancesToWire(outcome) ?? balances.map(balanceToWire),
    position,
  };
}
