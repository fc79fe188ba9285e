/** `/api/v1/accounts`: opens, updates and lists accounts, and returns their balances. */
import { type OpenAccountCommand, type UpdateAccountCommand } from '../../../ledger/commands/command-codec';
import { normaliseName } from '../../../ledger/commands/identifiers';
import { type LedgerReader } from '../../../ledger/reader';
import { ResultCode, resultInfo } from '../../../ledger/commands/result-codes';
import { type AccountSpec, type AccountUpdate, LimitChange } from '../../../proto/ledger-v1';
import { openAccountCommand, updateAccountCommand } from '../../../service/ledger/account-item';
import { accountPage, checkPage } from '../../../service/ledger/account-pages';
import { type CallContext } from '../../../service/call-context';
import { errorForResult, invalid, notFound } from '../../../service/errors';
import { singleOutcome, ItemError } from '../../../service/ledger/item-error';
import { type Limits } from '../../../group/limits';
import { readableAccount } from '../../../service/ledger/readable';
import { type AccountState, portOfAccount, readAt, stateOf } from '../../../service/ledger/reads';
import { refuseItem, submitItems } from '../../../service/ledger/submit-items';
import { accountJson, balanceJson } from '../account-json';
import {
  base64Bytes,
  isNull,
  type JsonObject,
  invalidJson,
  optionalFlag,
  optionalInteger,
  optionalText,
  parseObject,
  refuseUnknownFields,
  uint64Text,
} from '../body';
import { getPastBalance, getStatement } from './history';
import { BALANCE_PARAMETERS, parseMoment, STATEMENT_PARAMETERS } from '../history-query';
import { CONSISTENCY, CONSISTENCY_ONLY, consistencyOf, NO_PARAMETERS, type QueryNames, wholeNumber } from '../query';
import { ok, type Reply } from '../reply';
import { endpoint, type HttpRequest, type Methods } from '../router';
import { DEFAULT_LEDGER } from '../payment-ledger';
import { type Backend } from '../../../service/backend';

const PAGE_PARAMETERS: QueryNames = { once: ['page_size', 'page_token', 'ledger', 'prefix', ...CONSISTENCY] };
const OPENING_FIELDS = [
  ...['name', 'ledger', 'min_balance', 'no_min_balance', 'max_balance', 'user_data', 'metadata', 'imported_time'],
];
const CHANGE_FIELDS = ['closed', 'min_balance', 'max_balance'];

export function accountRoutes(node: Backend, limits: Limits): Record<string, Methods> {
  return {
    '/api/v1/accounts': {
      GET: endpoint(PAGE_PARAMETERS, (request) => listAccounts(node, limits, request)),
      POST: endpoint(NO_PARAMETERS, (request) => openAccount(node, limits, request)),
    },
    '/api/v1/accounts/{name}': {
      GET: endpoint(CONSISTENCY_ONLY, (request) => getAccount(node, request)),
      PATCH: endpoint(NO_PARAMETERS, (request) => updateAccount(node, limits, request)),
    },
    '/api/v1/accounts/{name}/balance': { GET: endpoint(BALANCE_PARAMETERS, (request) => getBalance(node, request)) },
    '/api/v1/accounts/{name}/statement': {
      GET: endpoint(STATEMENT_PARAMETERS, (request) => getStatement(node, limits, request)),
    },
  };
}

async function openAccount(node: Backend, limits: Limits, request: HttpRequest): Promise<Reply> {
  const body = parseObject(request.body);
  const opening = openAccountCommand(parseAccountSpec(body), node.ledger.reader);
  if (opening instanceof ItemError) throw errorForResult(opening.info, opening.field);
  const command = isNull(body, 'max_balance') ? { ...opening, max: { kind: 'none' } as const } : opening;
  return writeAccount(node, limits, request, command, command.name);
}

async function updateAccount(node: Backend, limits: Limits, request: HttpRequest): Promise<Reply> {
  const command = updateAccountCommand(
    parseAccountUpdate(parseObject(request.body), request.params['name'] ?? ''),
    node.ledger.reader,
  );
  if (command instanceof ItemError) return refuseItem(node.ledger, command, request);
  return writeAccount(node, limits, request, command, request.params['name'] ?? '');
}

/** Opens or updates an account and returns it, with status 201 for an opening and 200 for an update. */
async function writeAccount(
  node: Backend,
  limits: Limits,
  context: CallContext,
  command: OpenAccountCommand | UpdateAccountCommand,
  name: string,
): Promise<Reply> {
  const { outcomes, position } = await submitItems(node.ledger, limits, [command], 'account', context);
  const outcome = singleOutcome(outcomes);
  if (outcome.result !== ResultCode.OK) throw errorForResult(resultInfo(outcome.result));
  // The leader has applied the write; wait until this node has applied it too.
  const { value, position: at } = await readAt(
    node.ledger,
    { level: 'AT_LEAST', token: position.token },
    context.budget,
    (reader) => accountStateByName(reader, name),
  );
  const status = command.kind === 'open_account' ? 201 : 200;
  // Opening an account again or changing it must not show its balance to a caller without the permission to read it.
  const showsBalance = (status === 201 && !outcome.replayed) || context.access.mayRead(value.account);
  const json = showsBalance ? accountJson(value) : { ...accountJson(value), balance: undefined };
  return ok({ ...json, ...at }, status, outcome.replayed ? { 'Idempotency-Replayed': 'true' } : {});
}

function accountStateByName(reader: LedgerReader, name: string): AccountState {
  const account = reader.account(normaliseName(name) ?? '');
  if (!account) throw notFound('ACCOUNT_NOT_FOUND', `There is no account ${JSON.stringify(name)}.`);
  return stateOf(reader, account);
}

/** Parses an account update. Fields that are absent stay unchanged. */
function parseAccountUpdate(body: JsonObject, account: string): AccountUpdate {
  const min = parseLimitChange(body, 'min_balance');
  const max = parseLimitChange(body, 'max_balance');
  // null could mean either closing or reopening, so refuse it.
  if (isNull(body, 'closed'))
    throw invalid('closed', 'JSON_INVALID', 'closed must be true or false, not null. Omit it to leave it unchanged.');
  const closed = Object.hasOwn(body, 'closed') ? { closed: optionalFlag(body, 'closed') } : {};
  refuseUnknownFields(body, CHANGE_FIELDS);
  return {
    account,
    handle: '0',
    ...closed,
    min_change: min.change,
    min_balance: min.text,
    max_change: max.change,
    max_balance: max.text,
  };
}

/** Parses a limit: decimal text, `default` for the ledger's default, or null for no limit. */
function parseLimitChange(body: JsonObject, field: string): { readonly change: number; readonly text: string } {
  if (!Object.hasOwn(body, field)) return { change: LimitChange.KEEP, text: '' };
  const value = body[field];
  if (value === null) return { change: LimitChange.NONE, text: '' };
  if (typeof value !== 'string') throw invalidJson(`${field} must be text, such as "-100.00", or null`);
  return value === 'default'
    ? { change: LimitChange.LEDGER_DEFAULT, text: '' }
    : { change: LimitChange.SET, text: value };
}

/** Parses a new account. A null limit means no limit, as in responses; an absent one means the ledger's default. */
function parseAccountSpec(body: JsonObject): AccountSpec {
  const min = optionalText(body, 'min_balance');
  const max = optionalText(body, 'max_balance');
  const spec = {
    name: optionalText(body, 'name') ?? '',
    ledger: optionalText(body, 'ledger') ?? DEFAULT_LEDGER,
    ...(min === undefined ? {} : { min_balance: min }),
    no_min_balance: optionalFlag(body, 'no_min_balance') || isNull(body, 'min_balance'),
    ...(max === undefined ? {} : { max_balance: max }),
    user_data: uint64Text(body, 'user_data'),
    metadata: base64Bytes(body, 'metadata'),
    imported_time: String(optionalInteger(body, 'imported_time') ?? 0),
  };
  refuseUnknownFields(body, OPENING_FIELDS);
  return spec;
}

async function listAccounts(node: Backend, limits: Limits, request: HttpRequest): Promise<Reply> {
  const { query, budget } = request;
  const page = {
    size: wholeNumber(query, 'page_size'),
    token: query.get('page_token') ?? '',
    ledger: query.get('ledger') ?? '',
    prefix: query.get('prefix') ?? '',
  };
  const { from, size } = checkPage(page, limits);
  const { value, position } = await readAt(node.ledger, consistencyOf(query), budget, (reader) =>
    accountPage(reader, request.access, page, from, size),
  );
  return ok({ accounts: value.accounts.map(accountJson), next_page_token: value.nextToken, ...position });
}

async function getAccount(node: Backend, request: HttpRequest): Promise<Reply> {
  const { value, position } = await readAccount(node, request);
  return ok({ ...accountJson(value), ...position });
}

async function getBalance(node: Backend, request: HttpRequest): Promise<Reply> {
  const at = parseMoment(request.query);
  if (at !== undefined) return getPastBalance(node, request, at);
  const { value, position } = await readAccount(node, request);
  const { posted, available } = balanceJson(value);
  const { account } = value;
  const { offset, token } = position;
  return ok({ account: account.name, ledger: account.ledger.code, posted, available, offset, token });
}

function readAccount(node: Backend, request: HttpRequest): ReturnType<typeof readAt<AccountState>> {
  const name = request.params['name'] ?? '';
  return readAt(portOfAccount(node.ledger, name), consistencyOf(request.query), request.budget, (reader) =>
    readableAccount(reader, request.access, name, 'name'),
  );
}
