/** `ledger.v1.Ledger.WatchBalances`: streams the current balances of some accounts, and then their changes. */
import { type WatchBalancesRequest, type WatchBalancesResponse } from '../../../proto/generated/ledger-v1';
import { type Int64 } from '../../../proto/generated/log-v1';
import { type BalanceChanges, watchBalances, watchedNames } from '../../../service/follow/balance-watch';
import { readAt } from '../../../service/ledger/reads';
import { type GrpcApi } from '../grpc-api';
import { type SubscriptionCall, subscriptionStream, writeAndFlush } from '../calls/subscription-stream';
import { balanceToWire, decodeConsistency, emptyBalance } from '../ledger-codec';

type WatchResponse = WatchBalancesResponse<Int64>;

export function watchBalancesStream(
  api: GrpcApi,
): (call: SubscriptionCall<WatchBalancesRequest, WatchResponse>) => void {
  return subscriptionStream(api, 'WatchBalances', async (request, call, signal) => {
    const names = watchedNames(request.accounts, api.limits);
    const consistency = decodeConsistency(request.consistency);
    const [access, budget] = [api.accessOf(call), api.stepBudget(call)];
    const { ledger } = api.node;
    const options = { ledger, access, consistency, budget, signal };
    // Clients resume with a token, and take the headers as a sign that the node works. A node that is cut off must not send them.
    if (consistency.level === 'AT_LEAST')
      await readAt(ledger.ofAccounts(names), { level: 'LINEARIZABLE' }, budget, () => undefined);
    let hasBegun = false;
    for await (const changes of watchBalances(names, options)) {
      if (!hasBegun) call.sendMetadata(api.leaderMetadata());
      hasBegun = true;
      await writeAndFlush(call, toResponse(changes), signal);
    }
  });
}

function toResponse({ balances, position }: BalanceChanges): WatchResponse {
  return {
    balances: balances.map(({ name, state }) => (state ? balanceToWire(state) : emptyBalance(name))),
    position,
  };
}
