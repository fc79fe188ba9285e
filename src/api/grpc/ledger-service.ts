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
} from '../../proto/ledger-v1';
import { type ListSagasRequest, type ListSagasResponse } from '../../proto/ledger-v1-sagas';
import { type Int64 } from '../../proto/log-v1';
import { createLedgerCommand, openAccountCommand, updateAccountCommand } from '../account-item';
import { accountPage, checkPage } from '../account-pages';
import { type CallContext } from '../call-context';
import { type Budget } from '../deadline';
import { dryRun } from '../dry-run';
import { faultOfResult, invalid, refusalInfo } from '../errors';
import { readableAccount, readableIfThere, readableTransfer } from '../readable';
import { portOfAccount, readAt } from '../reads';
import { sagasOf } from '../sagas';
import { checkCount, submitItems } from '../submit-items';
import { transferBatch } from '../transfer-batch';
import { type Door } from './door';
import { dryRunOut } from './dry-run-codec';
import { dryRunStream } from './dry-run-stream';
import {
  accountOut,
  balanceOut,
  consistencyIn,
  groupResult,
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

export function ledgerService(door: Door): UntypedServiceImplementation {
  return {
    CreateLedgers: door.unary('CreateLedgers', (r: CreateLedgersRequest, context) => createLedgers(door, r, context)),
    OpenAccounts: door.unary('OpenAccounts', (r: OpenAccountsRequest, context) => openAccounts(door, r, context)),
    UpdateAccounts: door.unary('UpdateAccounts', (r: UpdateAccountsRequest, context) =>
      updateAccounts(door, r, context),
    ),
    CreateTransfers: door.unary('CreateTransfers', (r: CreateTransfersRequest, context) =>
      createTransfers(door, r, context),
    ),
    DryRun: door.unary('DryRun', (r: DryRunRequest, context) => dryRunItems(door, r, context)),
    DryRunStream: dryRunStream(door),
    GetAccount: door.unary('GetAccount', (r: GetAccountRequest, context) => getAccount(door, r, context)),
    GetBalance: door.unary('GetBalance', (r: GetBalanceRequest, context) => getBalance(door, r, context)),
    GetBalances: door.unary('GetBalances', (r: GetBalancesRequest, context) => getBalances(door, r, context)),
    GetTransfer: door.unary('GetTransfer', (r: GetTransferRequest, context) => getTransfer(door, r, context)),
    ListTransfers: door.unary('ListTransfers', (r: ListTransfersRequest, context) => listTransfers(door, r, context)),
    ListAccounts: door.unary('ListAccounts', (r: ListAccountsRequest, context) => listAccounts(door, r, context)),
    GetProof: door.unary('GetProof', (r: GetProofRequest, context) => getProof(door, r, context)),
    GetHead: door.unary('GetHead', (r: GetHeadRequest) => getHead(door, r)),
    GetCheckpoint: door.unary('GetCheckpoint', (r: GetHeadRequest) => getCheckpoint(door, r)),
    GetConsistencyProof: door.unary('GetConsistencyProof', (r: GetConsistencyProofRequest, { budget }) =>
      getConsistencyProof(door, r, budget),
    ),
    ListSagas: door.unary('ListSagas', (r: ListSagasRequest, { budget }) => listSagas(door, r, budget)),
    WatchBalances: watchBalancesStream(door),
    SubmitBatches: submitBatches(door),
  };
}

async function listSagas(door: Door, request: ListSagasRequest, budget: Budget): Promise<ListSagasResponse<Int64>> {
  const { value: sagas, position } = await sagasOf(door.port, request, consistencyIn(request.consistency), budget);
  return { sagas, position };
}

async function createLedgers(
  door: Door,
  request: CreateLedgersRequest,
  context: CallContext,
): Promise<CreateLedgersResponse<Int64>> {
  checkCount(request.ledgers.length, door.limits, 'ledgers');
  const commands = request.ledgers.map(createLedgerCommand);
  const { outcomes, position } = await submitItems(door.port, door.limits, commands, 'ledgers', context);
  return { results: outcomes.map(itemResult), position };
}

async function openAccounts(
  door: Door,
  request: OpenAccountsRequest,
  context: CallContext,
): Promise<OpenAccountsResponse<Int64>> {
  checkCount(request.accounts.length, door.limits, 'accounts');
  const commands = request.accounts.map((spec) => openAccountCommand(spec, door.port.ledger));
  const { outcomes, position } = await submitItems(door.port, door.limits, commands, 'accounts', context);
  return { results: outcomes.map(openAccountResult), position };
}

async function updateAccounts(
  door: Door,
  request: UpdateAccountsRequest,
  context: CallContext,
): Promise<UpdateAccountsResponse<Int64>> {
  checkCount(request.accounts.length, door.limits, 'accounts');
  const commands = request.accounts.map((update) => updateAccountCommand(update, door.port.ledger));
  const { outcomes, position } = await submitItems(door.port, door.limits, commands, 'accounts', context);
  return { results: outcomes.map(itemResult), position };
}

async function createTransfers(
  door: Door,
  request: CreateTransfersRequest,
  context: CallContext,
): Promise<CreateTransfersResponse<Int64>> {
  checkCount(request.transfers.length, door.limits, 'transfers');
  const { commands, groups } = transferBatch(request.transfers, door.port.ledger);
  const { outcomes, position } = await door.transfers.submit(commands, 'transfers', context);
  const results = outcomes.map(transferResult);
  return { results, position, groups: groups.map((group) => groupResult(group, outcomes)) };
}

async function dryRunItems(door: Door, request: DryRunRequest, context: CallContext): Promise<DryRunResponse<Int64>> {
  return dryRunOut(await dryRun(door.port, door.limits, request, consistencyIn(request.consistency), context));
}

async function getAccount(
  door: Door,
  request: GetAccountRequest,
  context: CallContext,
): Promise<GetAccountResponse<Int64>> {
  const port = portOfAccount(door.port, request.name);
  const { value, position } = await readAt(port, consistencyIn(request.consistency), context.budget, (reader) =>
    readableAccount(reader, context.access, request.name, 'name'),
  );
  return { account: accountOut(value), balance: balanceOut(value), position };
}

async function getBalance(
  door: Door,
  request: GetBalanceRequest,
  context: CallContext,
): Promise<GetBalanceResponse<Int64>> {
  if (request.at !== null) return getPastBalance(door, request, request.at, context);
  const port = portOfAccount(door.port, request.account);
  const { value, position } = await readAt(port, consistencyIn(request.consistency), context.budget, (reader) =>
    readableAccount(reader, context.access, request.account, 'account'),
  );
  return { balance: balanceOut(value), position };
}

async function getBalances(
  door: Door,
  request: GetBalancesRequest,
  context: CallContext,
): Promise<GetBalancesResponse<Int64>> {
  const names = request.accounts;
  if (names.length === 0) context.access.judgeNothing();
  if (names.length > door.limits.pageItems) {
    const message = `At most ${door.limits.pageItems} accounts can be requested at once, not ${names.length}.`;
    throw invalid('accounts', 'PAGE_TOO_LARGE', message);
  }
  const { value, position } = await readAt(door.port, consistencyIn(request.consistency), context.budget, (reader) =>
    names.map((name) => {
      const state = readableIfThere(reader, context.access, normaliseName(name) ?? '');
      return state === undefined ? noBalance(name) : balanceOut(state);
    }),
  );
  return { balances: value, position };
}

async function getTransfer(
  door: Door,
  request: GetTransferRequest,
  context: CallContext,
): Promise<GetTransferResponse<Int64>> {
  const id = normaliseId(request.id);
  if (id === undefined) throw faultOfResult(refusalInfo('id_invalid'), 'id');
  const { value, position } = await readAt(door.port, consistencyIn(request.consistency), context.budget, (reader) =>
    readableTransfer(reader, context.access, reader.transferById(id)),
  );
  return { transfer: transferOut(value), position };
}

async function listAccounts(
  door: Door,
  request: ListAccountsRequest,
  context: CallContext,
): Promise<ListAccountsResponse<Int64>> {
  const page = {
    size: request.page_size,
    token: request.page_token,
    ledger: request.ledger,
    prefix: request.name_prefix,
  };
  const { from, size } = checkPage(page, door.limits);
  const { value, position } = await readAt(door.port, consistencyIn(request.consistency), context.budget, (reader) =>
    accountPage(reader, context.access, page, from, size),
  );
  const accounts = value.accounts.map((state) => ({
    account: accountOut(state),
    balance: balanceOut(state),
    position: null,
  }));
  return { accounts, next_page_token: value.nextToken, position };
}
