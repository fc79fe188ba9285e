/** Historical balances, statements and lists of transfers (docs/history.md). */
import {
  type PastBalanceQuery,
  type HistoryPoint,
  type PastBalance,
  type PastTransfer,
  type PastTransfersResult,
} from '../../../ledger/history';
import { csvBalance, csvEntry, csvHeader } from '../../../service/history/statement-csv';
import { type Limits } from '../../../group/limits';
import { invalid } from '../../../service/errors';
import { accountNotYetOpen } from '../../../service/history/history-balance';
import { checkTransferQuery } from '../../../service/history/history-queries';
import { readHistory } from '../../../service/history/history-reads';
import { transferViewOf } from '../../../service/history/history-views';
import { readableAccount } from '../../../service/ledger/readable';
import { type AccountState, type ReadPosition } from '../../../service/ledger/reads';
import { parseListRequest, parseNewestFirst, refuseTimesAsOffsets } from '../history-query';
import { consistencyOf } from '../query';
import { ok, type Reply, text } from '../reply';
import { type HttpRequest } from '../router';
import { viewJson } from '../transfer-json';
import { type Backend } from '../../../service/backend';

/** Row limit of a CSV response, which is built in memory on the main thread. */
const MAX_CSV_ROWS = 10_000;

export async function getPastBalance(node: Backend, request: HttpRequest, at: HistoryPoint): Promise<Reply> {
  const name = request.params['name'] ?? '';
  let account: AccountState | undefined;
  const { answer, positionAt } = await readHistory(
    node.ledger,
    consistencyOf(request.query),
    request,
    (reader): PastBalanceQuery => {
      account = readableAccount(reader, request.access, name, 'name');
      return { kind: 'balance', account: account.account.handle, at };
    },
  );
  const { asOf, offset, balance } = answer;
  if (!account || !balance) throw accountNotYetOpen(name, offset);
  return ok({ ...namesOf(account), ...balanceJson(balance), ...positionAt(asOf.index, offset) });
}

interface TransferPage {
  readonly account: AccountState | undefined;
  readonly answer: PastTransfersResult;
  readonly nextPageToken: string;
  readonly position: ReadPosition;
}

async function readPage(node: Backend, limits: Limits, request: HttpRequest, name?: string): Promise<TransferPage> {
  const { access, query } = request;
  const checked = checkTransferQuery(parseListRequest(query, name), limits);
  const consistency = checked.isFirstPage ? consistencyOf(query) : ({ level: 'STALE', maxStalenessMs: 0 } as const);
  let account: AccountState | undefined;
  const { answer, positionAt } = await readHistory(node.ledger, consistency, request, (reader) => {
    const resolved = checked.question(reader, access);
    account = resolved.account;
    return resolved.question;
  });
  const { asOf, next } = answer;
  refuseTimesAsOffsets(query, asOf.offset);
  const position = positionAt(asOf.index, asOf.offset);
  return { account, answer, nextPageToken: checked.nextToken(asOf, next), position };
}

/**
 * Combines all pages into one, for a CSV file. If the row or time limit is reached, the result has a next page token.
 */
async function readAllPages(node: Backend, limits: Limits, request: HttpRequest, name: string): Promise<TransferPage> {
  const query = new URLSearchParams(request.query);
  query.set('page_size', String(limits.pageItems));
  const first = await readPage(node, limits, { ...request, query }, name);
  const transfers = [...first.answer.transfers];
  const deadline = request.receivedAt + request.budget.workMs;
  let { nextPageToken } = first;
  while (nextPageToken !== '' && transfers.length < MAX_CSV_ROWS && performance.now() < deadline) {
    query.set('page_token', nextPageToken);
    const page = await readPage(node, limits, { ...request, query }, name);
    transfers.push(...page.answer.transfers);
    ({ nextPageToken } = page);
  }
  return { ...first, answer: { ...first.answer, transfers }, nextPageToken };
}

export async function listTransfers(node: Backend, limits: Limits, request: HttpRequest): Promise<Reply> {
  const { answer, nextPageToken, position } = await readPage(node, limits, request);
  const transfers = answer.transfers.map((past) => ({
    ...viewJson(transferViewOf(past, node.ledger.reader)),
    ...(past.entry && { entry: entryJson(past) }),
  }));
  return ok({ transfers, ...openingAndClosingJson(answer), next_page_token: nextPageToken, ...position });
}

export async function getStatement(node: Backend, limits: Limits, request: HttpRequest): Promise<Reply> {
  const { params, query } = request;
  const format = query.get('format') ?? 'json';
  if (format !== 'json' && format !== 'csv') {
    throw invalid('format', 'QUERY_INVALID', `format must be json or csv, not ${JSON.stringify(format)}.`);
  }
  const wantsAllPages = format === 'csv' && !query.has('page_size') && !query.has('page_token');
  const list = wantsAllPages ? readAllPages : readPage;
  const { account, answer, nextPageToken, position } = await list(node, limits, request, params['name'] ?? '');
  if (!account) throw new Error('A statement has no account.');
  if (format === 'csv') return csvReply(answer, query, nextPageToken, position);
  const entries = answer.transfers.map((past) => ({
    offset: past.offset,
    timestamp: past.timestamp,
    effective_time: past.effectiveTime ?? past.timestamp,
    request_id: past.id === '' ? null : past.id,
    kind: past.kind,
    ...entryJson(past),
    code: past.code,
    user_data: past.userData,
  }));
  return ok({
    ...namesOf(account),
    ...openingAndClosingJson(answer),
    entries,
    next_page_token: nextPageToken,
    ...position,
  });
}

/**
 * The first page has the opening balance and the last page the closing balance, or the reverse with `newest_first`. The
 * position and the next page token, which are fields in JSON, are sent as headers.
 */
function csvReply(
  answer: PastTransfersResult,
  query: URLSearchParams,
  nextPageToken: string,
  position: ReadPosition,
): Reply {
  const { opening, closing, transfers } = answer;
  const isFirst = !query.has('page_token');
  const before = opening ? csvBalance('opening', opening.posted) : '';
  const after = closing ? csvBalance('closing', closing.posted) : '';
  const [top, bottom] = parseNewestFirst(query) ? [after, before] : [before, after];
  const lines = transfers.map((past) => {
    const { side = '', change = '', pendingChange = '', balance } = past.entry ?? {};
    const effectiveTime = past.effectiveTime ?? past.timestamp;
    return csvEntry({
      ...past,
      side,
      change,
      pendingChange,
      balance,
      effectiveTime,
      otherAccount: counterpartyOf(past),
    });
  });
  const body = [
    ...(isFirst ? [csvHeader()] : []),
    ...(isFirst ? [top] : []),
    ...lines,
    ...(nextPageToken === '' ? [bottom] : []),
  ];
  return text(body.join(''), 'text/csv; charset=utf-8', {
    'Ledger-Offset': String(position.offset),
    'Ledger-Token': position.token,
    ...(nextPageToken !== '' && { 'Ledger-Next-Page-Token': nextPageToken }),
  });
}

function namesOf({ account }: AccountState): object {
  return { account: account.name, ledger: account.ledger.code };
}

function balanceJson(balance: PastBalance): object {
  return {
    posted: balance.posted,
    available: balance.available,
    debits_posted: balance.debitsPosted,
    credits_posted: balance.creditsPosted,
    debits_pending: balance.debitsPending,
    credits_pending: balance.creditsPending,
  };
}

function openingAndClosingJson({ opening, closing }: PastTransfersResult): object {
  return opening && closing ? { opening: balanceJson(opening), closing: balanceJson(closing) } : {};
}

function entryJson(past: PastTransfer): object {
  const { side, change, pendingChange, balance = null } = past.entry ?? {};
  return { side, other_account: counterpartyOf(past), change, pending_change: pendingChange, balance };
}

function counterpartyOf({ creditAccount, debitAccount, entry }: PastTransfer): string {
  return entry?.side === 'debit' ? creditAccount : debitAccount;
}
