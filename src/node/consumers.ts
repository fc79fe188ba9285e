import { randomUUID } from 'node:crypto';
import { ChangeSignal } from '../platform/change-signal';
import { type GroupRuntime } from '../group/group-runtime';
import { PEER_CALLS } from '../group/peers/peer-calls';
import { ConsumerCoordinator } from '../streams/consumer-coordinator';
import { systemClock } from '../platform/environment';
import { type IncomingCall, type PeerTransport } from '../raft/transport';

const SESSION_TIMEOUT_MS = 6_000;

/**
 * Creates this node's coordinator for named consumers. Consumer members that are connected to other nodes reach the
 * coordinator through the peer transport.
 * @param ledgerPartitions number of partitions of the ledger
 */
export function openConsumerCoordinator(
  group: GroupRuntime,
  transport: PeerTransport,
  ledgerPartitions: number,
): ConsumerCoordinator {
  const coordinator = new ConsumerCoordinator({
    replica: group.replica,
    catalog: () => group.machine.reader.catalog,
    rulesVersion: () => group.machine.reader.rulesVersion(),
    call: (to, method, body, timeoutMs) => transport.call(to, group.id, method, body, { timeoutMs }),
    now: () => systemClock.monotonicMs(),
    after: (ms, task) => void setTimeout(task, ms).unref(),
    signal: () => new ChangeSignal(),
    sessionTimeoutMs: SESSION_TIMEOUT_MS,
    ledgerPartitions,
    newName: () => randomUUID(),
    others: () =>
      group.replica.status().configuration.servers.flatMap(({ id }) => (id === group.replica.id ? [] : [id])),
    hasEnded: (node) => transport.hasExited(node),
  });
  const serve = group.quarantine.guardHandler((call: IncomingCall) => coordinator.serve(call.body));
  transport.handleInGroup(group.id, PEER_CALLS.consumerHeartbeat, serve);
  const serveChange = group.quarantine.guardHandler((call: IncomingCall) => coordinator.serveChange(call.body));
  transport.handleInGroup(group.id, PEER_CALLS.consumerChange, serveChange);
  transport.handleInGroup(group.id, PEER_CALLS.consumerMembers, () => Promise.resolve(coordinator.serveMembers()));
  return coordinator;
}
