/** Connects the forwarding of API calls to the peer transport. */
import { answerForwardedCall } from '../../api/grpc/forwarded-calls';
import { DEFAULT_LIMITS } from '../../group/limits';
import { PEER_CALLS } from '../../group/peers/peer-calls';
import { systemClock, type EventLog } from '../../platform/environment';
import { CallError } from '../../raft/transport/call-error';
import type { PeerTransport } from '../../raft/transport/peer-transport';
import type { Backend, Cluster } from '../../service/backend';
import { budgetOf, callBudget } from '../../service/deadline';
import { FIRST_GROUP } from '../data/data-directory';

/** Answers the calls that other members forward, and returns the function that forwards calls to them. */
export function openCallForwarding(node: Backend, transport: PeerTransport, events: EventLog): Cluster['forwardCall'] {
  transport.handle(PEER_CALLS.apiCall, ({ body, deadline, peer }) => {
    // The transport also accepts nodes that have no cluster yet.
    if (peer.clusterId !== node.cluster.info.clusterId)
      throw new CallError('PERMISSION_DENIED', 'PEER_REFUSED', 'only members may forward calls', { sent: true });
    const allowed = budgetOf(deadline - systemClock.monotonicMs(), DEFAULT_LIMITS.timeoutMs);
    const budget = callBudget(performance, allowed, undefined);
    return answerForwardedCall(node, body, budget, (err, where) =>
      events.error({ err, where }, 'a forwarded call failed'),
    );
  });
  return (to, call, timeoutMs) => transport.call(to, FIRST_GROUP, PEER_CALLS.apiCall, call, { timeoutMs });
}
