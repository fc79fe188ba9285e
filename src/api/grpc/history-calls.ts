/** Handlers for `GetBalance` at a past point in time and for `ListTransfers`. */
import { SHAPE_ERRORS } from '../../ledger/commands/result-codes';
import { isTimeNumber } from '../../ledger/commands/time-numbers';
import { type BalanceQuestion, type PastBalance, type TimeBasis } from '../../ledger/history';
import {
  type Balance,
  type GetBalanceRequest,
  type GetBalanceResponse,
  type ListedTransfer,
  type ListTransfersRequest,
  type ListTransfersResponse,
  type PointInTime,
  Side,
  type StatementEntry,
  TimeBasis as Basis,
} from '../../proto/ledger-v1';
import { type Int64 } from '../../proto/log-v1';
import { type CallContext } from '../call-context';
import { invalid } from '../errors';
import { notOpenThen } from '../history-balance';
import { checkTransfers, momentOf, type TransfersAsked } from '../history-questions';
import { readPast } from '../history-reads';
import { transferViewOf } from '../history-views';
import { readableAccount } from '../readable';
import { type AccountState } from '../reads';
import { type Door } from './door';
import { consistencyIn, transferOut } from './ledger-codec';

export async function getPastBalance(
  door: Door,
  request: GetBalanceRequest,
  at: PointInTime,
  { access, budget }: CallContext,
): Promise<GetBalanceResponse<Int64>> {
  const { port } = door;
  const moment = momentOf(numberIn(at.offset, 'at.offset'), timeIn(at.time, 'at.time'), basisIn(at.by));
  let account: AccountState | undefined;
  const { answer, positionAt } = await readPast(
    port,
    consistencyIn(request.consistency),
    { access, budget },
    (reader): BalanceQuestion => {
      account = readableAccount(reader, access, request.account, 'account');
      return { kind: 'balance', account: account.account.handle, at: moment };
    },
  );
  const { asOf, offset, balance } = answer;
  if (!account || !balance) throw notOpenThen(request.account, offset);
  return { balance: pastBalanceOut(account, balance), position: positionAt(asOf.index, offset) };
}

export async function listTransfers(
  door: Door,
  request: ListTransfersRequest,
  { access, budget }: CallContext,
): Promise<ListTransfersResponse<Int64>> {
  const { port } = door;
  const checked = checkTransfers(askedIn(request), door.limits);
  const consistency = checked.isFirstPage
    ? consistencyIn(request.consistency)
    : ({ level: 'STALE', maxStalenessMs: 0 } as const);
  let account: AccountState | undefined;
  const { answer, positionAt } = await readPast(port, consistency, { access, budget }, (reader) => {
    const made = checked.question(reader, access);
    account = made.account;
    return made.question;
  });
  const { asOf, transfers, next, opening, closing } = answer;
  const ends = account && opening && closing && { account, opening, closing };
  return {
    transfers: transfers.map((past): ListedTransfer<Int64> => {
      const transfer = transferOut(transferViewOf(past, port.ledger));
      return { transfer, entry: past.entry ? entryOut(past.entry) : null };
    }),
    next_page_token: checked.nextToken(asOf, next),
    position: positionAt(asOf.index, asOf.offset),
    opening: ends ? pastBalanceOut(ends.account, ends.opening) : null,
    closing: ends ? pastBalanceOut(ends.account, ends.closing) : null,
  };
}

function pastBalanceOut({ account }: AccountState, balance: PastBalance): Balance<Int64> {
  return {
    account: account.name,
    ledger: account.ledger.code,
    debits_posted: balance.debitsPosted,
    credits_posted: balance.creditsPosted,
    debits_pending: balance.debitsPending ?? '',
    credits_pending: balance.creditsPending ?? '',
    posted: balance.posted,
    ...(balance.available === null ? {} : { available: balance.available }),
    version: 0,
  };
}

function entryOut(entry: NonNullable<Parameters<typeof transferViewOf>[0]['entry']>): StatementEntry {
  return {
    side: entry.side === 'debit' ? Side.DEBIT : Side.CREDIT,
    change: entry.change,
    pending_change: entry.pendingChange,
    ...(entry.balance === undefined ? {} : { balance: entry.balance }),
  };
}

const SIDES = ['', 'debit', 'credit'];

function askedIn(request: ListTransfersRequest): TransfersAsked {
  const { account, ids, ledger, kinds, results, codes } = request;
  const side = SIDES[request.side];
  if (side === undefined) throw invalid('side', 'FILTER_INVALID', `There is no side ${request.side}.`);
  return {
    ...{ account, side, ids, ledger, kinds, results, codes },
    ...{ minAmount: request.min_amount, maxAmount: request.max_amount, by: basisIn(request.by) },
    newestFirst: request.newest_first,
    fromOffset: numberIn(request.from_offset, 'from_offset'),
    toOffset: numberIn(request.to_offset, 'to_offset'),
    fromTime: timeIn(request.from_time, 'from_time'),
    toTime: timeIn(request.to_time, 'to_time'),
    pageSize: request.page_size,
    pageToken: request.page_token,
  };
}

function basisIn(by: number): TimeBasis {
  if (by === Basis.BY_POSTING) return 'posting';
  if (by === Basis.BY_EFFECT) return 'effective';
  throw invalid('by', 'FILTER_INVALID', `There is no time basis ${by}.`);
}

/** Parses an offset, which must be a non-negative safe integer. */
function numberIn(text: string | undefined, field: string): number | undefined {
  if (text === undefined) return undefined;
  const value = Number(text);
  if (Number.isSafeInteger(value) && value >= 0) return value;
  throw invalid(field, 'MOMENT_INVALID', `Offsets are whole numbers from 0 to 2^53 - 1, not ${text}.`);
}

function timeIn(text: string | undefined, field: string): number | undefined {
  if (text === undefined || isTimeNumber(Number(text))) return text === undefined ? undefined : Number(text);
  throw invalid(field, 'MOMENT_INVALID', `${text} is not a valid time. ${SHAPE_ERRORS.time_invalid.message}`);
}
