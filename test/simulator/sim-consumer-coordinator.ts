import { ChangeSignal } from '../../src/platform/change-signal';
import type { GroupRuntime } from '../../src/group/group-runtime';
import { PEER_CALLS } from '../../src/group/peers/peer-calls';
import { ConsumerCoordinator } from '../../src/streams/consumer-coordinator';
import type { ProcessLife } from './process-life';
import type { SimNode } from './sim-node';
import type { SimTransport } from './sim-transport';

/** Creates the consumer coordinator of a simulated process, wired in the same way as in `src/node/consumers.ts`. */
export function simConsumerCoordinator(
  { id: group, replica, machine: state }: GroupRuntime,
  machine: SimNode,
  { timers }: ProcessLife,
  transport: SimTransport,
): ConsumerCoordinator {
  const coordinator = new ConsumerCoordinator({
    replica,
    rulesVersion: () => state.reader.rulesVersion(),
    catalog: () => state.reader.catalog,
    call: (to, method, body, timeoutMs) => transport.call(to, group, method, body, { timeoutMs }),
    others: () => replica.status().configuration.servers.flatMap(({ id }) => (id === machine.id ? [] : [id])),
    hasEnded: (node) => machine.knowsEnded(node),
    now: timers.now,
    after: timers.after,
    signal: () => new ChangeSignal(timers.after),
    // A short timeout, because leaders change more often than in production and a new leader reassigns nothing until it
    // has heard from all members.
    sessionTimeoutMs: 900,
    newName: () => machine.newId(),
  });
  transport.handleInGroup(group, PEER_CALLS.consumerHeartbeat, (call) => coordinator.serve(call.body));
  transport.handleInGroup(group, PEER_CALLS.consumerMembers, () => Promise.resolve(coordinator.serveMembers()));
  return coordinator;
}
