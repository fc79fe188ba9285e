/** Handlers for past balances, lists of transfers and statements. */
import { type Consistency } from '../../group/node-port';
import { readPastBalance, readTransferPage } from '../../service/history/history-answers';
import { VALIDATION_ERRORS } from '../../ledger/commands/result-codes';
import { isPlausibleMicros } from '../../ledger/commands/time-numbers';
import {
  type HistoryPoint,
  type PastBalance,
  type PastHold,
  type PastTransfer,
  type TimeBasis,
} from '../../partitions/history';
import {
  type Balance,
  type GetBalanceRequest,
  type GetBalanceResponse,
  type GetDailyBalancesRequest,
  type GetDailyBalancesResponse,
  type GetStatementRequest,
  type GetStatementResponse,
  type Hold,
  type ListedTransfer,
  type ListTransfersRequest,
  type ListTransfersResponse,
  type PointInTime,
  Side,
  type StatementEntry,
  type StatementRow,
  TimeBasis as Basis,
} from '../../proto/generated/ledger-v1';
import { type Int64 } from '../../proto/generated/log-v1';
import { type CallContext } from '../../service/call-context';
import { invalid } from '../../service/errors';
import { readDailyBalances } from '../../service/history/daily-balances';
import { holdRequestsOf } from '../../service/history/hold-endings';
import { otherAccountsOf, requestIdOf } from '../../service/history/statement-rows';
import { checkedAccountName } from '../../service/ledger/readable';
import {
  checkTransferQuery,
  type ListOwner,
  pointBefore,
  pointOf,
  type TransferListRequest,
} from '../../service/history/history-queries';
import { transferViewOf } from '../../service/history/history-views';
import { type GrpcApi } from './grpc-api';
import { decodeConsistency, HOLD_STATUSES, transferToWire } from './ledger-codec';

export async function getPastBalance(
  api: GrpcApi,
  request: GetBalanceRequest,
  at: PointInTime,
  context: CallContext,
): Promise<GetBalanceResponse<Int64>> {
  const query = { name: request.account, field: 'account', at: parsePoint(at) };
  const past = await readPastBalance(api.node.ledger, query, decodeConsistency(request.consistency), context);
  const { name, ledger } = past.account.account;
  return {
    balance: pastBalanceToWire({ account: name, ledger: ledger.code }, past.balance),
    grants: [],
    position: past.position,
  };
}

export async function listTransfers(
  api: GrpcApi,
  request: ListTransfersRequest,
  context: CallContext,
  subaccounts = false,
): Promise<ListTransfersResponse<Int64>> {
  const { node } = api;
  const checkedQuery = checkTransferQuery(
    node.ledger,
    Object.assign(parseListRequest(request), { subaccounts }),
    api.limits,
  );
  const consistency = (): Consistency => decodeConsistency(request.consistency);
  const { owner, answer, nextPageToken, position, retiredBefore } = await readTransferPage(
    node.ledger,
    checkedQuery,
    consistency,
    context,
  );
  const { transfers, opening, closing } = answer;
  const bounds = owner && opening && closing && { owner, opening, closing };
  const requests = request.with_hold_endings ? await holdRequestsOf(node.ledger, transfers, context.budget) : [];
  return {
    transfers: transfers.map((past, i): ListedTransfer<Int64> => {
      const transfer = transferToWire(transferViewOf(past, node.ledger.reader));
      const { entry, held = '', changedHold } = past;
      const made = requests[i];
      return {
        transfer,
        entry: entry ? entryToWire(entry) : null,
        amount_held: held,
        changed_hold: changedHold ? encodePastHold(changedHold) : null,
        ...(past.afterExpiry && { after_expiry: true }),
        ...(made && { keep_rest: made.keepRest, whole_transaction: made.wholeTransaction }),
      };
    }),
    next_page_token: nextPageToken,
    position,
    opening: bounds ? pastBalanceToWire(bounds.owner, bounds.opening) : null,
    closing: bounds ? pastBalanceToWire(bounds.owner, bounds.closing) : null,
    ...(retiredBefore !== undefined && { retired_before: retiredBefore }),
    ...(owner?.accounts !== undefined && { accounts: owner.accounts }),
  };
}

const NO_FILTERS = {
  side: Side.ANY,
  ids: [],
  kinds: [],
  results: [],
  codes: [],
};

export async function getStatement(
  { node, limits }: GrpcApi,
  request: GetStatementRequest,
  context: CallContext,
): Promise<GetStatementResponse<Int64>> {
  const { name: account, subaccounts } = accountOrParent('account', request.account, request.parent_account);
  checkedAccountName(account, 'account');
  const { ledger = '' } = request;
  if (ledger !== '' && !subaccounts)
    throw invalid('ledger', 'FILTER_INVALID', 'Only a statement with subaccounts takes a ledger.');
  if (!['', 'transfer', 'transaction'].includes(request.group))
    throw invalid('group', 'FILTER_INVALID', 'group must be transfer or transaction.');
  const list = {
    ...parseListRequest({ ...request, ...NO_FILTERS, account, ledger }),
    subaccounts,
    grouped: request.group === 'transaction',
  };
  const consistency = (): Consistency => decodeConsistency(request.consistency);
  const page = await readTransferPage(node.ledger, checkTransferQuery(node.ledger, list, limits), consistency, context);
  const { owner, answer } = page;
  return {
    rows: answer.transfers.map(statementRowToWire),
    next_page_token: page.nextPageToken,
    position: page.position,
    opening: owner && answer.opening ? pastBalanceToWire(owner, answer.opening) : null,
    closing: owner && answer.closing ? pastBalanceToWire(owner, answer.closing) : null,
    ...(page.retiredBefore !== undefined && { retired_before: page.retiredBefore }),
    ...(owner?.accounts !== undefined && { accounts: owner.accounts }),
  };
}

function statementRowToWire(past: PastTransfer): StatementRow<Int64> {
  return {
    id: requestIdOf(past),
    transaction: past.group ?? '',
    kind: past.kind,
    labels: Object.entries(past.labels ?? {}).map(([key, value]) => ({ key, value })),
    entry: past.entry ? entryToWire(past.entry) : null,
    other_accounts: [...otherAccountsOf(past)],
    force: past.forced === true,
    offset: past.offset,
    timestamp: past.timestamp,
    effective_time: past.effectiveTime ?? past.timestamp,
    code: past.code,
    user_data: past.userData,
    metadata: Buffer.from(past.metadata, 'hex'),
  };
}

export async function getDailyBalances(
  { node, limits }: GrpcApi,
  request: GetDailyBalancesRequest,
  context: CallContext,
): Promise<GetDailyBalancesResponse<Int64>> {
  const { account, ledger, pattern, from_day: from, to_day: to, time_zone: timeZone } = request;
  const page = { pageSize: request.page_size, pageToken: request.page_token };
  const query = { account, ledger, pattern, from, to, timeZone, by: parseTimeBasis(request.by), ...page };
  const consistency = decodeConsistency(request.consistency);
  const { value, position } = await readDailyBalances(node.ledger, query, consistency, limits, context);
  const days = value.days.map(({ day, posted, debitsPosted, creditsPosted }) => ({
    day,
    posted,
    debits_posted: debitsPosted,
    credits_posted: creditsPosted,
  }));
  return { ledger: value.ledger, days, next_page_token: value.nextPageToken, position };
}

function pastBalanceToWire({ account, ledger }: ListOwner, balance: PastBalance): Balance<Int64> {
  return {
    account,
    handle: 0,
    ledger,
    debits_posted: balance.debitsPosted,
    credits_posted: balance.creditsPosted,
    debits_pending: balance.debitsPending ?? '',
    credits_pending: balance.creditsPending ?? '',
    posted: balance.posted,
    ...(balance.available === null ? {} : { available: balance.available }),
    version: 0,
  };
}

function encodePastHold({ number, amount, status, expiresAt = 0, resolvedBy = '' }: PastHold): Hold<Int64> {
  return {
    number,
    amount,
    status: HOLD_STATUSES[status],
    expires_at: expiresAt,
    resolved_by: resolvedBy,
    changed_by: [],
  };
}

function entryToWire(entry: NonNullable<Parameters<typeof transferViewOf>[0]['entry']>): StatementEntry {
  return {
    side: entry.side === 'debit' ? Side.DEBIT : Side.CREDIT,
    change: entry.change,
    pending_change: entry.pendingChange,
    accounts: [...(entry.accounts ?? [])],
    ...(entry.pendingBySide && {
      debits_pending_change: entry.pendingBySide.debit,
      credits_pending_change: entry.pendingBySide.credit,
    }),
    ...(entry.balance === undefined ? {} : { balance: entry.balance }),
  };
}

/** Chooses between the field that names a request's accounts, and `parent_account`. */
export function accountOrParent(field: string, name: string, parent = ''): { name: string; subaccounts: boolean } {
  if (parent === '') return { name, subaccounts: false };
  if (name === '') return { name: parent, subaccounts: true };
  throw invalid('parent_account', 'FILTER_INVALID', `Give either ${field} or parent_account, not both.`);
}

export function parseSide(side: number): 'debit' | 'credit' | undefined {
  if (side === Side.DEBIT) return 'debit';
  if (side === Side.CREDIT) return 'credit';
  if (side === Side.ANY) return undefined;
  throw invalid('side', 'FILTER_INVALID', `There is no side ${side}.`);
}

function parseListRequest(request: ListTransfersRequest): TransferListRequest {
  const { account, ids, ledger, kinds, results, codes } = request;
  const side = parseSide(request.side) ?? '';
  return {
    account: account ?? '',
    side,
    ids,
    ledger: ledger ?? '',
    kinds,
    results,
    codes,
    minAmount: request.min_amount ?? '',
    maxAmount: request.max_amount ?? '',
    labels: request.labels,
    by: parseTimeBasis(request.by),
    newestFirst: request.newest_first,
    fromOffset: parseOffset(request.from_offset, 'from_offset'),
    toOffset: parseOffset(request.to_offset, 'to_offset'),
    fromTime: parseTimestamp(request.from_time, 'from_time'),
    toTime: parseTimestamp(request.to_time, 'to_time'),
    pageSize: request.page_size,
    pageToken: request.page_token,
  };
}

export function parsePoint({ offset, time, before, by }: PointInTime): HistoryPoint {
  if (before !== undefined) {
    if ((offset ?? time) !== undefined)
      throw invalid('at.before', 'MOMENT_INVALID', 'Give only one of offset, time and before.');
    return pointBefore(pointOf(undefined, parseTimestamp(before, 'at.before'), parseTimeBasis(by)));
  }
  return pointOf(parseOffset(offset, 'at.offset'), parseTimestamp(time, 'at.time'), parseTimeBasis(by));
}

export function parseTimeBasis(by: number | undefined): TimeBasis | undefined {
  if (by === undefined) return undefined;
  if (by === Basis.BY_POSTING) return 'posting';
  if (by === Basis.BY_EFFECT) return 'effective';
  throw invalid('by', 'FILTER_INVALID', `There is no time basis ${by}.`);
}

/** Parses an offset, which must be a non-negative safe integer. */
function parseOffset(text: string | undefined, field: string): number | undefined {
  if (text === undefined) return undefined;
  const value = Number(text);
  if (Number.isSafeInteger(value) && value >= 0) return value;
  throw invalid(field, 'MOMENT_INVALID', `Offsets are whole numbers from 0 to 2^53 - 1, not ${text}.`);
}

export function parseTimestamp(text: string | undefined, field: string): number | undefined {
  if (text === undefined || isPlausibleMicros(Number(text))) return text === undefined ? undefined : Number(text);
  throw invalid(field, 'MOMENT_INVALID', `${text} is not a valid time. ${VALIDATION_ERRORS.time_invalid.message}`);
}
