/** Checks of this node's replicas, and of the other replicas of the groups that it leads. */
import type { GroupRuntime } from '../../group/group-runtime';
import { REPLICAS } from '../../ledger/metadata/replication';
import { type Finding, groupsText } from './finding';

const MAX_LAG_ENTRIES = 10_000;

/** @param groups the groups on this node, beginning with group 0 */
export function* checkReplicas(groups: readonly GroupRuntime[], ledgerPartitions: number): Iterable<Finding> {
  const text = (some: readonly { id: number }[]): string =>
    groupsText(
      some.map(({ id }) => id),
      ledgerPartitions,
    );
  const diverged = groups.filter(({ quarantine }) => quarantine.reason !== undefined);
  if (diverged.length > 0) {
    yield {
      cause: 'state_diverged',
      message: `The state of ${text(diverged)} differs from that of the majority.`,
      advice: 'Restart the node. If its state still differs, replace its data directory with an empty one.',
    };
  }
  const stopped = groups.filter(
    ({ id, machine }) => id < ledgerPartitions && machine.reader.rounds.status().refusedDelivery,
  );
  if (stopped.length > 0) {
    yield {
      cause: 'delivery_refused',
      node: '',
      message: `A committed cross-partition request does not fit the state of ${text(stopped)}, which therefore takes no further cross-partition requests. Nothing of it was applied there.`,
      advice: 'The partition has probably lost entries. Run "ledger audit", and follow docs/recovery.md.',
    };
  }
  const statuses = groups.map(({ id, replica }) => ({ ...replica.status(), id }));
  const cluster = statuses[0]!.configuration;
  const self = groups[0]!.replica.status().id;
  for (const { id, name } of cluster.servers) {
    const behind = statuses.filter(({ peers, commit, applied }) =>
      id === self
        ? commit - applied > MAX_LAG_ENTRIES
        : peers.some((peer) => peer.id === id && peer.lag > (peer.recentActive ? MAX_LAG_ENTRIES : 0)),
    );
    if (behind.length === 0) continue;
    yield {
      cause: 'replica_behind',
      node: name,
      message: `The node is behind in ${text(behind)}.`,
      advice: 'If it does not catch up, check its disk, its load and its connections to the other nodes.',
    };
  }
  if (cluster.voters.length === 2 && statuses[0]!.role === 'leader') {
    yield {
      cause: 'two_voters',
      node: '',
      message: 'The cluster has two voters. A majority needs both, so the failure of either one stops the cluster.',
      advice: 'Add a third node that may vote. Three voters survive the failure of any one.',
    };
  }
  const wanted = Math.min(REPLICAS, cluster.voters.length);
  const memberIds = new Set(cluster.servers.map(({ id }) => id));
  const lacking = statuses.filter(
    ({ role, configuration }) =>
      role === 'leader' && configuration.voters.filter((id) => memberIds.has(id)).length < wanted,
  );
  if (lacking.length > 0) {
    yield {
      cause: 'too_few_replicas',
      node: '',
      message: `Fewer than ${wanted} nodes vote in ${text(lacking)}.`,
      advice: 'Do not stop a node until the cluster has copied the data. If that does not happen, add a node.',
    };
  }
}
