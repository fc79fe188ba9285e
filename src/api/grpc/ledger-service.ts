/** `ledger.v1.Ledger`: ledgers, accounts, transfers, balances. */
import { type UntypedServiceImplementation } from '@grpc/grpc-js';
import { normaliseId, normaliseName } from '../../ledger/commands/identifiers';
import {
  type CreateLedgersRequest,
  type CreateLedgersResponse,
  type CreateTransfersRequest,
  type CreateTransfersResponse,
  type DryRunRequest,
  type DryRunResponse,
  type GetAccountRequest,
  type GetAccountResponse,
  type GetBalanceRequest,
  type GetBalanceResponse,
  type GetBalancesRequest,
  type GetBalancesResponse,
  type GetConsistencyProofRequest,
  type GetHeadRequest,
  type GetProofRequest,
  type GetTransferRequest,
  type GetTransferResponse,
  type ListAccountsRequest,
  type ListAccountsResponse,
  type ListTransfersRequest,
  type OpenAccountsRequest,
  type OpenAccountsResponse,
  type UpdateAccountsRequest,
  type UpdateAccountsResponse,
  type ListSagasRequest,
  type ListSagasResponse,
} from '../../proto/ledger-v1';
import { type Int64 } from '../../proto/log-v1';
import { createLedgerCommand, openAccountCommand, updateAccountCommand } from '../../service/ledger/account-item';
import { accountPage, checkPage } from '../../service/ledger/account-pages';
import { type CallContext } from '../../service/call-context';
import { type Budget } from '../../service/deadline';
import { dryRun } from '../../service/ledger/dry-run';
import { errorForResult, invalid, refusalInfo } from '../../service/errors';
import { readableAccount, findReadableAccount, readableTransfer } from '../../service/ledger/readable';
import { portOfAccount, readAt } from '../../service/ledger/reads';
import { sagasOf } from '../../service/ledger/sagas';
import { checkCount, submitItems } from '../../service/ledger/submit-items';
import { type TransferBatch, transferBatch } from '../../service/ledger/transfer-batch';
import { balanceGroup } from './groups/balance-group';
import { TransferGroup } from './groups/transfer-group';
import { batchCalls } from './batch-calls';
import { type GrpcApi } from './grpc-api';
import { dryRunOut } from './dry-run-codec';
import { dryRunStream } from './dry-run-stream';
import {
  accountOut,
  balanceOut,
  decodeConsistency,
  transactionResult,
  itemResult,
  noBalance,
  openAccountResult,
  transferOut,
  transferResult,
} from './ledger-codec';
import { getPastBalance, listTransfers } from './history-calls';
import { getCheckpoint, getConsistencyProof, getHead, getProof } from './proofs';
import { submitBatches } from './submit-batches';
import { watchBalancesStream } from './watch-balances';
import { labelFilterOf } from '../../service/ledger/label-items';
import { flowCalls } from './flow-calls';

export function ledgerService(api: GrpcApi): UntypedServiceImplementation {
  api.groupHandlers.set('CreateTransfers', new TransferGroup(api));
  api.groupHandlers.set('GetBalance', balanceGroup(api.node.ledger));
  return {
    CreateLedgers: api.unary('CreateLedgers', (r: CreateLedgersRequest, context) => createLedgers(api, r, context)),
    OpenAccounts: api.unary('OpenAccounts', (r: OpenAccountsRequest, context) => openAccounts(api, r, context)),
    UpdateAccounts: api.unary('UpdateAccounts', (r: UpdateAccountsRequest, context) => updateAccounts(api, r, context)),
    CreateTransfers: api.unary('CreateTransfers', (r: CreateTransfersRequest, context) =>
      createTransfers(api, r, context),
    ),
    DryRun: api.unary('DryRun', (r: DryRunRequest, context) => dryRunItems(api, r, context)),
    DryRunStream: dryRunStream(api),
    GetAccount: api.unary('GetAccount', (r: GetAccountRequest, context) => getAccount(api, r, context)),
    GetBalance: api.unary('GetBalance', (r: GetBalanceRequest, context) => getBalance(api, r, context)),
    GetBalances: api.unary('GetBalances', (r: GetBalancesRequest, context) => getBalances(api, r, context)),
    GetTransfer: api.unary('GetTransfer', (r: GetTransferRequest, context) => getTransfer(api, r, context)),
    ListTransfers: api.unary('ListTransfers', (r: ListTransfersRequest, context) => listTransfers(api, r, context)),
    ListAccounts: api.unary('ListAccounts', (r: ListAccountsRequest, context) => listAccounts(api, r, context)),
    GetProof: api.unary('GetProof', (r: GetProofRequest, context) => getProof(api, r, context)),
    GetHead: api.unary('GetHead', (r: GetHeadRequest) => getHead(api, r)),
    GetCheckpoint: api.unary('GetCheckpoint', (r: GetHeadRequest) => getCheckpoint(api, r)),
    GetConsistencyProof: api.unary('GetConsistencyProof', (r: GetConsistencyProofRequest, { budget }) =>
      getConsistencyProof(api, r, budget),
    ),
    ListSagas: api.unary('ListSagas', (r: ListSagasRequest, { budget }) => listSagas(api, r, budget)),
    WatchBalances: watchBalancesStream(api),
    SubmitBatches: submitBatches(api),
    BatchCalls: batchCalls(api),
    ...flowCalls(api),
  };
}

async function listSagas(api: GrpcApi, request: ListSagasRequest, budget: Budget): Promise<ListSagasResponse<Int64>> {
  const { value: sagas, position } = await sagasOf(
    api.node.ledger,
    request,
    decodeConsistency(request.consistency),
    budget,
  );
  return { sagas, position };
}

async function createLedgers(
  api: GrpcApi,
  request: CreateLedgersRequest,
  context: CallContext,
): Promise<CreateLedgersResponse<Int64>> {
  checkCount(request.ledgers.length, api.limits, 'ledgers');
  const commands = request.ledgers.map(createLedgerCommand);
  const { outcomes, position } = await submitItems(api.node.ledger, api.limits, commands, 'ledgers', context);
  return { results: outcomes.map(itemResult), position };
}

async function openAccounts(
  api: GrpcApi,
  request: OpenAccountsRequest,
  context: CallContext,
): Promise<OpenAccountsResponse<Int64>> {
  checkCount(request.accounts.length, api.limits, 'accounts');
  const commands = request.accounts.map((spec) => openAccountCommand(spec, api.node.ledger.reader));
  const { outcomes, position } = await submitItems(api.node.ledger, api.limits, commands, 'accounts', context);
  return { results: outcomes.map(openAccountResult), position };
}

async function updateAccounts(
  api: GrpcApi,
  request: UpdateAccountsRequest,
  context: CallContext,
): Promise<UpdateAccountsResponse<Int64>> {
  checkCount(request.accounts.length, api.limits, 'accounts');
  const commands = await api.node.ledger.lookUp(context.budget.workMs, (reader) =>
    request.accounts.map((update) => updateAccountCommand(update, reader)),
  );
  const { outcomes, position } = await submitItems(api.node.ledger, api.limits, commands, 'accounts', context);
  return { results: outcomes.map(itemResult), position };
}

/** An async function would keep the decoded request in memory, where the garbage collector copies it again and again. */
function createTransfers(
  api: GrpcApi,
  request: CreateTransfersRequest,
  context: CallContext,
): Promise<CreateTransfersResponse<Int64>> {
  checkCount(request.transfers.length, api.limits, 'transfers');
  return api.node.ledger
    .lookUp(context.budget.workMs, (reader) => transferBatch(request.transfers, reader))
    .then((batch) => submitTransfers(api, batch, context));
}

function submitTransfers(
  api: GrpcApi,
  { commands, groups }: TransferBatch,
  context: CallContext,
): Promise<CreateTransfersResponse<Int64>> {
  return api.transfers.submit(commands, 'transfers', context).then(({ outcomes, position }) => ({
    results: outcomes.map(transferResult),
    position,
    groups: groups.map((group) => transactionResult(group, outcomes)),
  }));
}

async function dryRunItems(api: GrpcApi, request: DryRunRequest, context: CallContext): Promise<DryRunResponse<Int64>> {
  return dryRunOut(await dryRun(api.node.ledger, api.limits, request, decodeConsistency(request.consistency), context));
}

async function getAccount(
  api: GrpcApi,
  request: GetAccountRequest,
  context: CallContext,
): Promise<GetAccountResponse<Int64>> {
  const node = portOfAccount(api.node.ledger, request.name);
  const { value, position } = await readAt(node, decodeConsistency(request.consistency), context.budget, (reader) =>
    readableAccount(reader, context.access, request.name, 'name'),
  );
  return { account: accountOut(value), balance: balanceOut(value), position };
}

async function getBalance(
  api: GrpcApi,
  request: GetBalanceRequest,
  context: CallContext,
): Promise<GetBalanceResponse<Int64>> {
  if (request.at !== null) return getPastBalance(api, request, request.at, context);
  const node = portOfAccount(api.node.ledger, request.account);
  const { value, position } = await readAt(node, decodeConsistency(request.consistency), context.budget, (reader) =>
    readableAccount(reader, context.access, request.account, 'account'),
  );
  return { balance: balanceOut(value), position };
}

async function getBalances(
  api: GrpcApi,
  request: GetBalancesRequest,
  context: CallContext,
): Promise<GetBalancesResponse<Int64>> {
  const names = request.accounts;
  if (names.length === 0) context.access.markAuthorized();
  if (names.length > api.limits.pageItems) {
    const message = `At most ${api.limits.pageItems} accounts can be requested at once, not ${names.length}.`;
    throw invalid('accounts', 'PAGE_TOO_LARGE', message);
  }
  const { value, position } = await readAt(
    api.node.ledger,
    decodeConsistency(request.consistency),
    context.budget,
    (reader) =>
      names.map((name) => {
        const state = findReadableAccount(reader, context.access, normaliseName(name) ?? '');
        return state === undefined ? noBalance(name) : balanceOut(state);
      }),
  );
  return { balances: value, position };
}

async function getTransfer(
  api: GrpcApi,
  request: GetTransferRequest,
  context: CallContext,
): Promise<GetTransferResponse<Int64>> {
  const id = normaliseId(request.id);
  if (id === undefined) throw errorForResult(refusalInfo('id_invalid'), 'id');
  const { value, position } = await readAt(
    api.node.ledger,
    decodeConsistency(request.consistency),
    context.budget,
    (reader) => readableTransfer(reader, context.access, reader.transferById(id)),
  );
  return { transfer: transferOut(value), position };
}

async function listAccounts(
  api: GrpcApi,
  request: ListAccountsRequest,
  context: CallContext,
): Promise<ListAccountsResponse<Int64>> {
  const page = {
    size: request.page_size,
    token: request.page_token,
    ledger: request.ledger,
    prefix: request.name_prefix,
    labels: labelFilterOf(request.labels),
  };
  const { from, size } = checkPage(page, api.limits);
  const { value, position } = await readAt(
    api.node.ledger,
    decodeConsistency(request.consistency),
    context.budget,
    (reader) => accountPage(reader, context.access, page, from, size),
  );
  const accounts = value.accounts.map((state) => ({
    account: accountOut(state),
    balance: balanceOut(state),
    position: null,
  }));
  return { accounts, next_page_token: value.nextToken, position };
}
