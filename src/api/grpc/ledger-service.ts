/** `ledger.v1.Ledger`: ledgers, accounts, transfers, balances. */
import { type UntypedServiceImplementation } from '@grpc/grpc-js';
import { normaliseName } from '../../ledger/commands/identifiers';
import { systemClock } from '../../platform/environment';
import { createLedgerCommand } from '../../service/ledger/account-item';
import { formatFunds } from '../../service/ledger/account-selection';
import { listAccounts } from '../../service/ledger/account-pages';
import { dryRun } from '../../service/ledger/dry-run';
import { invalid } from '../../service/errors';
import { readLateChanges } from '../../service/history/late-changes';
import { pastGrantsError, readOwner } from '../../service/ledger/grant-balances';
import { readHoldPage } from '../../service/ledger/hold-pages';
import { accountOpeningItems } from '../../service/ledger/account-openings';
import { checkedId, findReadableAccount, readableAccount } from '../../service/ledger/readable';
import { portOfAccount, readAt } from '../../service/ledger/reads';
import { sagasOf } from '../../service/ledger/sagas';
import { checkCount } from '../../service/encode';
import { submitItems } from '../../service/write';
import { balanceHandler, sendHandler, transfersHandler } from './list-handlers';
import { batchCalls } from './batch-calls';
import { type GrpcApi, type UnaryHandlers } from './grpc-api';
import { dryRunToWire } from './dry-run-codec';
import { dryRunStream } from './dry-run-stream';
import {
  accountToWire,
  balanceToWire,
  decodeConsistency,
  itemResult,
  emptyBalance,
  grantBalanceToWire,
  openAccountResult,
  transferToWire,
} from './ledger-codec';
import { accountOrParent, getPastBalance, listTransfers, parseSide } from './history-calls';
import { proofCalls } from './proofs';
import { submitBatches } from './write-streams';
import { watchBalancesStream } from './streams/watch-balances';
import { labelFilterOf } from '../../service/ledger/label-items';
import { transactionCalls } from './transaction-calls';
import { requestedPage, transferWithParts } from '../../service/ledger/part-pages';
import { accountUpdateItems } from '../../service/ledger/account-updates';

export function ledgerService(api: GrpcApi): UntypedServiceImplementation {
  const unaryMethods = unaryLedgerMethods(api);
  api.listHandlers.set('GetBalance', balanceHandler(api));
  return {
    ...unaryMethods,
    DryRunStream: dryRunStream(api),
    WatchBalances: watchBalancesStream(api),
    SubmitBatches: submitBatches(api),
    BatchCalls: batchCalls(api),
  };
}

/** Registers the unary methods with `api`, and returns their implementations. */
export function unaryLedgerMethods(api: GrpcApi): UntypedServiceImplementation {
  return {
    ...api.listMethods({ CreateTransfers: transfersHandler(api), Send: sendHandler(api) }),
    ...api.unaryMethods(writeHandlers(api)),
    ...api.unaryMethods(accountReadHandlers(api)),
    ...api.unaryMethods(accountListHandlers(api)),
    ...api.unaryMethods(transferReadHandlers(api)),
    ...api.unaryMethods(proofCalls(api)),
    ...api.unaryMethods(transactionCalls(api)),
  };
}

function writeHandlers(api: GrpcApi): UnaryHandlers {
  const { limits } = api;
  const { ledger } = api.node;
  return {
    async CreateLedgers(request, context) {
      checkCount(request.ledgers.length, limits, 'ledgers');
      const commands = request.ledgers.map(createLedgerCommand);
      const { outcomes, position } = await submitItems(ledger, limits, commands, 'ledgers', context);
      return { results: outcomes.map(itemResult), position };
    },

    async OpenAccounts(request, context) {
      checkCount(request.accounts.length, limits, 'accounts');
      const commands = await accountOpeningItems(ledger, request.accounts, context);
      const { outcomes, position } = await submitItems(ledger, limits, commands, 'accounts', context);
      return { results: outcomes.map(openAccountResult), position };
    },

    async UpdateAccounts(request, context) {
      checkCount(request.accounts.length, limits, 'accounts');
      const commands = await accountUpdateItems(ledger, request.accounts, context);
      const { outcomes, position } = await submitItems(ledger, limits, commands, 'accounts', context);
      return { results: outcomes.map(itemResult), position };
    },

    async DryRun(request, context) {
      return dryRunToWire(await dryRun(ledger, limits, request, decodeConsistency(request.consistency), context));
    },
  };
}

function accountReadHandlers(api: GrpcApi): UnaryHandlers {
  const { limits } = api;
  const { ledger } = api.node;
  return {
    async GetAccount(request, context) {
      const node = portOfAccount(ledger, request.name);
      const { value, position } = await readAt(node, decodeConsistency(request.consistency), context.budget, (reader) =>
        readableAccount(reader, context.access, request.name, 'name'),
      );
      return { account: accountToWire(value), balance: balanceToWire(value), funds: null, position };
    },

    async GetBalance(request, context) {
      if (request.grants) {
        if (request.at !== null) throw pastGrantsError();
        const consistency = decodeConsistency(request.consistency);
        const { value, position } = await readOwner(ledger, request.account, 'account', consistency, context);
        return { balance: balanceToWire(value), grants: value.grants.map(grantBalanceToWire), position };
      }
      if (request.at !== null) return getPastBalance(api, request, request.at, context);
      const node = portOfAccount(ledger, request.account);
      const { value, position } = await readAt(node, decodeConsistency(request.consistency), context.budget, (reader) =>
        readableAccount(reader, context.access, request.account, 'account'),
      );
      return { balance: balanceToWire(value), grants: [], position };
    },

    async GetBalances(request, context) {
      const names = request.accounts;
      if (names.length === 0) context.access.markAuthorized();
      if (names.length > limits.pageItems) {
        const message = `At most ${limits.pageItems} accounts can be requested at once, not ${names.length}.`;
        throw invalid('accounts', 'PAGE_TOO_LARGE', message);
      }
      const { value, position } = await readAt(
        ledger,
        decodeConsistency(request.consistency),
        context.budget,
        (reader) =>
          names.map((name) => {
            const state = findReadableAccount(reader, context.access, normaliseName(name) ?? '');
            return state === undefined ? emptyBalance(name) : balanceToWire(state);
          }),
      );
      return { balances: value, position };
    },
  };
}

function accountListHandlers({ node, limits }: GrpcApi): UnaryHandlers {
  return {
    async ListAccounts(request, context) {
      const page = {
        size: request.page_size,
        token: request.page_token,
        ledger: request.ledger ?? '',
        prefix: request.name_prefix ?? '',
        labels: labelFilterOf(request.labels),
        pattern: request.name_pattern,
        byBalance: request.by_balance ?? undefined,
        overdrawn: request.overdrawn,
        unsweptAt: request.unswept ? systemClock.wallMicros() : undefined,
      };
      const consistency = decodeConsistency(request.consistency);
      const { value, position } = await listAccounts(node, limits, page, consistency, context);
      const late = request.with_late_changes
        ? await readLateChanges(node.ledger, value.accounts, consistency, context)
        : undefined;
      const accounts = value.accounts.map((state) => {
        const changes = late
          ?.get(state.account.handle)
          ?.map(({ effectiveTime, change }) => ({ effective_time: effectiveTime, change }));
        return {
          account: accountToWire(state),
          balance: balanceToWire(state),
          funds: formatFunds(state) ?? null,
          ...(changes && { late_changes: { changes } }),
          position: null,
        };
      });
      return { accounts, next_page_token: value.nextToken, position };
    },
  };
}

function transferReadHandlers(api: GrpcApi): UnaryHandlers {
  const { ledger } = api.node;
  return {
    async GetTransfer(request, context) {
      const id = checkedId(request.id, 'id');
      const page = requestedPage(request.page_size, request.page_token, api.limits);
      const { value, position } = await readAt(
        ledger.ofId(id),
        decodeConsistency(request.consistency),
        context.budget,
        (reader) => transferWithParts(reader, context.access, id, page),
      );
      return { transfer: transferToWire(value), position };
    },

    ListTransfers: (request, context) => listTransfers(api, request, context),
    ListTransfersWithSubaccounts: (request, context) => listTransfers(api, request, context, true),

    async ListHolds(request, context) {
      const { name, subaccounts } = accountOrParent('account', request.account, request.parent_account);
      const page = {
        account: name,
        subaccounts,
        ledger: request.ledger ?? '',
        side: parseSide(request.side),
        size: request.page_size,
        token: request.page_token,
      };
      const { value, position } = await readHoldPage(
        ledger,
        api.limits,
        page,
        decodeConsistency(request.consistency),
        context,
      );
      return { transfers: value.transfers.map(transferToWire), next_page_token: value.nextToken, position };
    },
    async ListSagas({ partition, id = '', consistency }, { budget }) {
      const { value: sagas, position } = await sagasOf(
        ledger,
        { partition, id },
        decodeConsistency(consistency),
        budget,
      );
      return { sagas, position };
    },
  };
}
