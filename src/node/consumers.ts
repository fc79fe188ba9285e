import { randomUUID } from 'node:crypto';
import { ChangeSignal } from '../group/change-signal';
import { type GroupRuntime } from '../group/group-runtime';
import { PEER_CALLS } from '../group/peer-calls';
import { ConsumerDesk } from '../partitions/consumer-desk';
import { systemClock } from '../platform/environment';
import { type IncomingCall, type PeerTransport } from '../raft/transport';

const SESSION_MILLIS = 6_000;

/**
 * Creates this node's coordinator for named consumers. Members that are connected to other nodes reach it through the
 * peer transport.
 * @param ledgerPartitions number of partitions of the ledger
 */
export function openConsumerDesk(
  group: GroupRuntime,
  transport: PeerTransport,
  ledgerPartitions: number,
): ConsumerDesk {
  const desk = new ConsumerDesk({
    replica: group.replica,
    catalog: () => group.machine.reader.catalog,
    call: (to, method, body, deadlineMs) => transport.call(to, group.id, method, body, { deadlineMs }),
    now: () => systemClock.monotonicMillis(),
    after: (millis, task) => void setTimeout(task, millis).unref(),
    signal: () => new ChangeSignal(),
    sessionMillis: SESSION_MILLIS,
    ledgerPartitions,
    newName: () => randomUUID(),
    others: () =>
      group.replica.status().configuration.servers.flatMap(({ id }) => (id === group.replica.id ? [] : [id])),
    hasEnded: (node) => transport.hasEnded(node),
  });
  const serve = group.quarantine.guarded((call: IncomingCall) => desk.serve(call.body));
  transport.handleInGroup(group.id, PEER_CALLS.consumerBeat, serve);
  const serveChange = group.quarantine.guarded((call: IncomingCall) => desk.serveChange(call.body));
  transport.handleInGroup(group.id, PEER_CALLS.consumerChange, serveChange);
  transport.handleInGroup(group.id, PEER_CALLS.consumerMembers, () => Promise.resolve(desk.serveMembers()));
  return desk;
}
