/**
 * Lists accounts in the order of their balances. A token with the last amount would skip an account whose balance rises
 * past it, and repeat one whose balance falls. The first page therefore ranks all matching accounts once, and its node
 * keeps that ranking. Each page takes the next handles from there, and reads their current state.
 */
import { hash } from 'node:crypto';
import { type Consistency } from '../../../group/node-port';
import { decodeBody, encodeJson } from '../../../group/peers/peer-calls';
import { type AmountStep } from '../../../ledger/account-search';
import { type LedgerReader } from '../../../ledger/reader';
import { type Ledger } from '../../../partitions/ledger';
import { yieldToEventLoop } from '../../../platform/waiting';
import { CallError } from '../../../raft/transport/call-error';
import { type Backend } from '../../backend';
import { type CallContext } from '../../call-context';
import { type Budget, deadlineOf, remainingWorkMs } from '../../deadline';
import { ApiError, invalid } from '../../errors';
import { decodePageToken, encodePageToken } from '../../page-token';
import { type AccountSelection, type ListedAccount } from '../account-selection';
import { type BalanceOrder } from '../balance-filter';
import { type Read, readAt } from '../reads';
import { Ranking } from './ranking';
import { MAX_RANKED_ACCOUNTS, rankingsOf, type Ranks, RANKS_ANSWER_SCHEMA, type RanksRequest } from './ranking-store';

export interface RankedRequest {
  readonly selection: AccountSelection;
  readonly order: BalanceOrder;
  readonly size: number;
  /** Without the cluster's tag, like the token that is returned. */
  readonly token: string;
  /** See `keyOfCriteria`. */
  readonly filters: string;
  readonly consistency: Consistency;
}

/** The number of accounts whose permissions are checked in one turn of the event loop. */
const CHECKED_PER_STEP = 2_000;
const NARROWING_ADVICE = 'Narrow it with a pattern or a threshold, or leave out the order.';

export async function readRankedPage(
  node: Backend,
  request: RankedRequest,
  context: CallContext,
): Promise<Read<{ accounts: ListedAccount[]; nextToken: string }>> {
  const { selection, order, size, token, filters, consistency } = request;
  const key = hash('sha256', JSON.stringify([context.caller.subject, filters]));
  let [holder, ranking, from] = [numberOfNode(node.cluster.info.nodeId), 0, 0];
  let ranks: Ranks;
  if (token === '') {
    const store = rankingsOf(node.ledger);
    const build = (): Promise<Ranking> => rankAccounts(node.ledger, request, context);
    const built = await store.builds.runWithin(remainingWorkMs(context.budget), build, context.quotaOwner);
    ranks = { handles: built.read(0, size) ?? [], size: built.size };
    if (built.size > size) ranking = store.keep(built, key, context.quotaOwner);
  } else {
    [holder = 0, ranking = 0, from = 0] = decodePageToken(token, 3, filters, Number.isSafeInteger);
    ranks = await readRanks(node, holder, { ranking, key, from, count: size }, context.budget);
  }
  if (ranks === null) {
    const message =
      'The order of this list is gone, because its node has restarted, an hour has passed, or newer lists needed the ' +
      'memory; ask for the first page. A list without an order never expires.';
    throw invalid('page_token', 'PAGE_TOKEN_INVALID', message);
  }
  const { handles } = ranks;
  const { value: accounts, position } = await readAt(node.ledger, consistency, context.budget, (reader) =>
    selection.among(reader, handles).map((account) => selection.listed(reader, account)),
  );
  const keyOf = ({ funds }: ListedAccount): bigint => sortKeyOf(funds![order.field], order);
  accounts.sort((a, b) => Number(keyOf(a) - keyOf(b)) || a.account.handle - b.account.handle);
  const next = from + handles.length;
  const nextToken = next < ranks.size ? encodePageToken([holder, ranking, next], filters) : '';
  return { value: { accounts, nextToken }, position };
}

/** Reads each account once, in steps between which the node does its other work. */
async function rankAccounts(ledger: Ledger, request: RankedRequest, { budget }: CallContext): Promise<Ranking> {
  const { selection, order, consistency } = request;
  const [ranking, filter, deadline] = [new Ranking(), selection.filter(), deadlineOf(budget, performance)];
  // A rank is in the page token, so it must count only the accounts that the caller may read.
  const readStep = (reader: LedgerReader, from: number): AmountStep => {
    if (selection.isAllReadable) return reader.searchAmounts(from, filter, order.field);
    const { candidates, next } = reader.searchAccounts(from, CHECKED_PER_STEP, filter);
    const found = candidates.filter((account) => selection.has(reader, account));
    const amounts = found.map((account) => selection.fundsOf(reader, account)[order.field]);
    return { handles: found.map(({ handle }) => handle), amounts, next };
  };
  for (let next: number | undefined = 1; next !== undefined;) {
    const from: number = next;
    const { value: step } = await readAt(ledger, consistency, budget, (reader): AmountStep => readStep(reader, from));
    if (ranking.size + step.handles.length > MAX_RANKED_ACCOUNTS) {
      const limit = MAX_RANKED_ACCOUNTS.toLocaleString('en-US');
      throw invalid('order', 'FILTER_TOO_LARGE', `An ordered list has at most ${limit} accounts. ${NARROWING_ADVICE}`);
    }
    step.handles.forEach((handle, i) => ranking.add(handle, sortKeyOf(step.amounts[i]!, order)));
    ({ next } = step);
    if (next === undefined) break;
    if (deadline.remainingMs() < deadline.totalMs / 10)
      // The clients repeat the call with more time.
      throw new ApiError('NO_ANSWER', `The list was not ordered within the timeout. ${NARROWING_ADVICE}`);
    await yieldToEventLoop();
  }
  await ranking.finish();
  return ranking;
}

function sortKeyOf(amount: bigint, { isDescending }: BalanceOrder): bigint {
  return isDescending ? -amount : amount;
}

/** Asks the node that has the ranking, because a load balancer may send each page to another node. */
async function readRanks(node: Backend, holder: number, request: RanksRequest, budget: Budget): Promise<Ranks> {
  const { cluster } = node;
  if (holder === numberOfNode(cluster.info.nodeId)) return rankingsOf(node.ledger).read(request);
  const member = cluster.members().find(({ nodeId }) => numberOfNode(nodeId) === holder);
  if (!member || !cluster.forwardCall) return null;
  try {
    const answer = await cluster.forwardCall(member.nodeId, encodeJson(request), remainingWorkMs(budget));
    return decodeBody(RANKS_ANSWER_SCHEMA, answer).ranks;
  } catch (error) {
    if (!(error instanceof CallError)) throw error;
    const message = `${member.name} has the order of this list, and did not answer. Try again, or ask for the first page.`;
    throw new ApiError('NO_ANSWER', message);
  }
}

function numberOfNode(nodeId: string): number {
  return hash('sha256', nodeId, 'buffer').readUIntBE(0, 6);
}
