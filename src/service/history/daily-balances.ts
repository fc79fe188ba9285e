/** The closing balance of each day in a range, for one account or for the accounts that match a pattern. */
import { type Limits } from '../../group/limits';
import { type Consistency } from '../../group/node-port';
import { type AsOf, type BalancesQuery, type PostedTotals, type TimeBasis } from '../../partitions/history';
import { type Ledger } from '../../partitions/ledger';
import { systemClock } from '../../platform/environment';
import { DAY_MICROS, midnightOf } from '../../text/calendar';
import { dateText, readTime } from '../../text/time-text';
import { checkedZone } from '../accounting/calendar';
import { requireOwnDays } from '../accounting/divided-days';
import { readTotals } from '../accounting/totals';
import { type CallContext } from '../call-context';
import { remainingWorkMs } from '../deadline';
import { invalid } from '../errors';
import { readableAccount } from '../ledger/readable';
import { type Read } from '../ledger/reads';
import { checkedPageSize, decodePageToken, encodePageToken, withClusterTag, withoutClusterTag } from '../page-token';
import { readHistory } from './history-reads';
import { zoneOfRequest } from '../accounting/ledger-zones';

const ANY_STATE: Consistency = { level: 'STALE', maxStalenessMs: 0 };

/** Absent fields are empty or 0. */
export interface DailyBalancesRequest {
  readonly account: string;
  readonly ledger: string;
  readonly pattern: string;
  /** The first day, and the day after the last one, such as `2024-05-01`. By default, the last day is today. */
  readonly from: string;
  readonly to: string;
  readonly timeZone: string;
  /** Default: `effective`. */
  readonly by: TimeBasis | undefined;
  readonly pageSize: number;
  readonly pageToken: string;
}

export interface DailyBalance extends PostedTotals {
  readonly day: string;
}

export interface DailyBalances {
  readonly ledger: string;
  readonly days: readonly DailyBalance[];
  readonly nextPageToken: string;
}

/** The balances before the first few of the requested times. */
type Balances = Read<{ readonly ledger: string; readonly balances: readonly PostedTotals[]; readonly asOf?: AsOf }>;

export async function readDailyBalances(
  ledger: Ledger,
  request: DailyBalancesRequest,
  consistency: Consistency,
  limits: Limits,
  context: CallContext,
): Promise<Read<DailyBalances>> {
  const { account, pattern, by = 'effective', from, to, pageToken } = request;
  if ((account === '') === (pattern === '') || (account !== '' && request.ledger !== ''))
    throw invalid('account', 'FILTER_INVALID', 'Give either an account, or a ledger and a pattern.');
  const timeZone =
    request.timeZone ||
    (await zoneOfRequest(ledger, { ledgers: [request.ledger], accounts: [account] }, context, consistency));
  const zone = checkedZone(timeZone);
  const first = checkedDay(from, 'from');
  const end = to === '' ? midnightOf(zone.localTime(systemClock.wallMicros())) + DAY_MICROS : checkedDay(to, 'to');
  if (to !== '' && end < first) throw invalid('to', 'MOMENT_INVALID', 'The range ends before it begins.');
  // A token stays valid until the ledger gets another zone than UTC.
  const key = JSON.stringify([
    account,
    request.ledger,
    pattern,
    from,
    to,
    timeZone === 'UTC' ? request.timeZone : timeZone,
    by,
  ]);
  const [skipped = 0, index, nextOffset = 0] = pageToken
    ? decodePageToken(withoutClusterTag(ledger, pageToken), 3, key, Number.isSafeInteger)
    : [];
  const remaining = Math.max(0, (end - first) / DAY_MICROS - skipped);
  const length = Math.min(remaining, checkedPageSize(request.pageSize, limits));
  const midnights = Array.from({ length }, (_, i) => first + (skipped + i) * DAY_MICROS);
  const ends = midnights.map((midnight) => zone.timeAt(midnight + DAY_MICROS));
  const earlier = index === undefined ? undefined : { index, offset: nextOffset - 1 };
  const { value, position } =
    account === ''
      ? await readPatternBalances(ledger, { ...request, by }, ends, consistency, context)
      : await readAccountBalances(ledger, account, { ends, by, asOf: earlier }, consistency, context);
  const { balances, asOf = { index: 0, offset: -1 } } = value;
  const days = balances.map((balance, i) => ({ day: dateText(midnights[i] as number), ...balance }));
  const place = [skipped + days.length, asOf.index, asOf.offset + 1];
  const nextPageToken = days.length < remaining ? withClusterTag(ledger, encodePageToken(place, key)) : '';
  return { value: { ledger: value.ledger, days, nextPageToken }, position };
}

/** Returns the local time at which a day begins. */
function checkedDay(text: string, field: string): number {
  const midnight = /^\d{4}-\d\d-\d\d$/.test(text) ? readTime(text) : 'write a day such as 2024-05-31';
  if (typeof midnight === 'string') throw invalid(field, 'MOMENT_INVALID', `${field}: ${midnight}.`);
  return midnight;
}

async function readAccountBalances(
  ledger: Ledger,
  name: string,
  times: Pick<BalancesQuery, 'ends' | 'by' | 'asOf'>,
  consistency: Consistency,
  context: CallContext,
): Promise<Balances> {
  let [code, account] = ['', ''];
  const { answer, positionAt } = await readHistory(ledger, consistency, context, (reader): BalancesQuery => {
    const view = readableAccount(reader, context.access, name, 'account').account;
    [code, account] = [view.ledger.code, view.name];
    return { kind: 'balances', account: view.handle, scale: view.ledger.scale, ...times };
  });
  if (times.by === 'effective')
    await requireOwnDays(ledger, { code, account, consistency }, times.ends.slice(0, answer.balances.length), context);
  return { value: { ledger: code, ...answer }, position: positionAt(answer.asOf.index, answer.asOf.offset) };
}

/** Each day takes a query of every partition, so the page ends early once half of the time has been used. */
async function readPatternBalances(
  ledger: Ledger,
  { ledger: code, pattern, by }: DailyBalancesRequest & Pick<BalancesQuery, 'by'>,
  ends: readonly number[],
  consistency: Consistency,
  context: CallContext,
): Promise<Balances> {
  const stopAt = performance.now() + remainingWorkMs(context.budget) / 2;
  const totalsBefore = (end: number | undefined, level: Consistency): ReturnType<typeof readTotals> =>
    readTotals(ledger, { ledger: code, pattern, at: end === undefined ? end : { time: end - 1, by } }, level, context);
  // Even without days, this checks the pattern, the permission and the ledger.
  const { value: firstTotals, position } = await totalsBefore(ends[0], consistency);
  const totals = ends.length === 0 ? [] : [firstTotals];
  while (totals.length < ends.length && performance.now() < stopAt)
    totals.push((await totalsBefore(ends[totals.length], ANY_STATE)).value);
  const balances = totals.map((sums) => ({
    posted: sums.posted,
    debitsPosted: sums.debits_posted,
    creditsPosted: sums.credits_posted,
  }));
  return { value: { ledger: code, balances }, position };
}
