/** Checks of the connections between the nodes, and of their layout over zones. */
import type { GroupRuntime } from '../../group/group-runtime';
import type { PeerMonitor } from '../../group/handover/peer-monitor';
import type { MemberView } from '../../group/member-views';
import type { NodeId } from '../../raft/core';
import type { Identity } from '../../raft/transport';
import { type Finding, groupsText } from './finding';

/** A vote needs a round trip and a sync within the shortest election timeout. */
const MAX_SHARE_OF_ELECTION_TIMEOUT = 0.8;
const ADVISED_ROUND_TRIPS = 3;
/** A request that reads partitions on other nodes takes up to twice as many round trips. */
const MAX_REMOTE_PARTITION_MS = 100;

/** The members of a cluster call a lost member again within a few seconds. */
const OTHER_CLUSTER_MS = 15_000;

type Member = Pick<MemberView, 'nodeId' | 'name' | 'zone'>;

/** Notices that another cluster takes this node's address for one of its members, which may mean a second ledger. */
export class OtherClusters {
  private last: { readonly peer: Identity; readonly ownCluster: string; readonly at: number } | undefined;

  /** @param now a monotonic clock in milliseconds */
  constructor(private readonly now: () => number) {}

  note(peer: Identity, ownCluster: string): void {
    this.last = { peer, ownCluster, at: this.now() };
  }

  *findings(): Iterable<Finding> {
    if (!this.last || this.now() - this.last.at > OTHER_CLUSTER_MS) return;
    const { peer, ownCluster } = this.last;
    yield {
      cause: 'other_cluster',
      message: `The node belongs to cluster ${ownCluster}, but "${peer.nodeName}" of cluster ${peer.clusterId} calls it as a member. The two have separate ledgers.`,
      advice:
        'If this node began a second ledger by mistake, stop it, set its data directory aside, and start it with an empty one. ' +
        'Otherwise stop the other node, or remove this address from its cluster.',
    };
  }
}

export function* checkLinks(
  monitor: Pick<PeerMonitor, 'brokenLinks' | 'roundTrips'>,
  members: readonly Member[],
  minElectionMs: number,
  readsRemotePartitions = false,
): Iterable<Finding> {
  const nameOf = (id: NodeId): string => members.find(({ nodeId }) => nodeId === id)?.name ?? id;
  if (monitor.brokenLinks.length > 0) {
    yield {
      cause: 'link_broken',
      message: `The node has no connection to ${monitor.brokenLinks.map(nameOf).join(', ')}, although other nodes do.`,
      advice: 'Check the routes and firewalls between their RPC ports. Until then, better connected nodes lead.',
    };
  }
  const [farthest] = monitor.roundTrips().sort((a, b) => b.least - a.least);
  if (farthest && farthest.least > MAX_SHARE_OF_ELECTION_TIMEOUT * minElectionMs) {
    const seconds = Math.ceil((ADVISED_ROUND_TRIPS * farthest.least) / 1_000);
    yield {
      cause: 'round_trip_too_long',
      message: `A round trip to ${nameOf(farthest.id)} takes ${Math.round(farthest.least)} ms, so elections may not finish within their timeout of ${minElectionMs} ms.`,
      advice: `Raise --election-timeout to ${seconds}s-${2 * seconds}s on all nodes.`,
    };
  }
  if (farthest && readsRemotePartitions && farthest.least > MAX_REMOTE_PARTITION_MS) {
    yield {
      cause: 'round_trip_too_long',
      message: `A round trip to ${nameOf(farthest.id)} takes ${Math.round(farthest.least)} ms, so requests that read partitions on other nodes may time out.`,
      advice: 'Raise the number of replicas with "ledger partition replicas all".',
    };
  }
}

/** Reports each zone without which a group that this node leads would have no majority. */
export function* checkZones(
  groups: readonly Pick<GroupRuntime, 'id' | 'replica'>[],
  members: readonly Member[],
  ledgerPartitions: number,
): Iterable<Finding> {
  const zones = new Map(members.flatMap(({ nodeId, zone }) => (zone ? [[nodeId, zone] as const] : [])));
  if (zones.size < 2) return;
  const led = groups.flatMap(({ id, replica }) => (replica.isLeader ? { id, ...replica.status().configuration } : []));
  for (const zone of new Set(zones.values())) {
    const atRisk = led
      .filter(({ voters }) => 2 * voters.filter((voter) => zones.get(voter) === zone).length >= voters.length)
      .map(({ id }) => id);
    if (atRisk.length === 0) continue;
    yield {
      cause: 'zone_needed',
      node: '',
      message: `If zone ${zone} fails, writes to ${groupsText(atRisk, ledgerPartitions)} stop, because at least half of the voters are in that zone.`,
      advice: 'Run nodes that may vote in at least three zones. To accept the risk, start the nodes without --zone.',
    };
  }
}
