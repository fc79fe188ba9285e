/** `/api/v1/balances`: the balances of several accounts at one point in the log. */
import { normaliseName } from '../../../ledger/commands/identifiers';
import { errorForResult, invalid, refusalInfo } from '../../../service/errors';
import { type Limits } from '../../../group/limits';
import { findReadableAccount } from '../../../service/ledger/readable';
import { readAt } from '../../../service/ledger/reads';
import { namedBalanceJson } from '../account-json';
import { CONSISTENCY, consistencyOf } from '../query';
import { ok, type Reply } from '../reply';
import { endpoint, type HttpRequest, type Methods } from '../router';
import { type Backend } from '../../../service/backend';

export function balanceRoutes(node: Backend, limits: Limits): Record<string, Methods> {
  const parameters = { once: CONSISTENCY, lists: ['account'] };
  return { '/api/v1/balances': { GET: endpoint(parameters, (request) => getBalances(node, limits, request)) } };
}

async function getBalances(node: Backend, limits: Limits, { access, query, budget }: HttpRequest): Promise<Reply> {
  const names = parseAccountNames(query, limits);
  const { value, position } = await readAt(node.ledger, consistencyOf(query), budget, (reader) =>
    names.map((name) => {
      const state = findReadableAccount(reader, access, name);
      return state === undefined ? { account: name, ...NO_BALANCE } : namedBalanceJson(state);
    }),
  );
  return ok({ balances: value, ...position });
}

/** Placeholder for an account that does not exist. */
const NO_BALANCE = {
  ledger: null,
  posted: null,
  available: null,
  debits_posted: null,
  credits_posted: null,
  debits_pending: null,
  credits_pending: null,
  version: 0,
};

function parseAccountNames(query: URLSearchParams, limits: Limits): string[] {
  const requested = query.getAll('account');
  if (requested.length === 0)
    throw invalid('account', 'QUERY_INVALID', 'Name the accounts: ?account=Alice&account=Bob.');
  if (requested.length > limits.pageItems) {
    const message = `At most ${limits.pageItems} accounts can be requested at once, not ${requested.length}.`;
    throw invalid('account', 'PAGE_TOO_LARGE', message);
  }
  return requested.map((text) => {
    const name = normaliseName(text);
    if (name === undefined) throw errorForResult(refusalInfo('account_name_invalid'), 'account');
    return name;
  });
}
