import { ChangeSignal } from '../../src/group/change-signal';
import type { GroupRuntime } from '../../src/group/group-runtime';
import { PEER_CALLS } from '../../src/group/peer-calls';
import { ConsumerDesk } from '../../src/partitions/consumer-desk';
import type { ProcessLife } from './process-life';
import type { SimNode } from './sim-node';
import type { SimTransport } from './sim-transport';

/** The named consumers of a simulated process, put together as `src/node/consumers.ts` does it. */
export function simConsumerDesk(
  { id: group, replica, machine: state }: GroupRuntime,
  machine: SimNode,
  { timers }: ProcessLife,
  transport: SimTransport,
): ConsumerDesk {
  const desk = new ConsumerDesk({
    replica,
    catalog: () => state.reader.catalog,
    call: (to, method, body, deadlineMs) => transport.call(to, group, method, body, { deadlineMs }),
    others: () => replica.status().configuration.servers.flatMap(({ id }) => (id === machine.id ? [] : [id])),
    hasEnded: (node) => machine.knowsEnded(node),
    now: timers.now,
    after: timers.after,
    signal: () => new ChangeSignal(timers.after),
    // Leaders change more often than in real life, and nothing moves until a new one has heard everybody.
    sessionMillis: 900,
    newName: () => machine.newId(),
  });
  transport.handleInGroup(group, PEER_CALLS.consumerBeat, (call) => desk.serve(call.body));
  transport.handleInGroup(group, PEER_CALLS.consumerMembers, () => Promise.resolve(desk.serveMembers()));
  return desk;
}
