import type { NodeId } from '../raft/core';
import type { Replica } from '../raft/replica/replica';
import { MAX_VOTERS } from './limits';

/** What decides where replicas and votes belong, apart from the load of the nodes. */
export interface Topology {
  /** A node that is missing here shares a zone with no other node. */
  readonly zones: ReadonlyMap<NodeId, string>;
  /** The members that have been down for longer than `--replace-failed-after`. */
  readonly failed: ReadonlySet<NodeId>;
}

export const PLAIN_TOPOLOGY: Topology = { zones: new Map(), failed: new Set() };

/** Counts the nodes in `members`, other than `id`, that are in the zone of `id`. */
export function othersInZone({ zones }: Topology, id: NodeId, members: readonly NodeId[]): number {
  const zone = zones.get(id);
  return zone === undefined ? 0 : members.filter((other) => other !== id && zones.get(other) === zone).length;
}

/** Returns how many fewer pairs of members would share a zone if `to` took the place of `from`. */
export function zoneGain(topology: Topology, members: readonly NodeId[], from: NodeId, to: NodeId): number {
  const staying = members.filter((id) => id !== from);
  return othersInZone(topology, from, staying) - othersInZone(topology, to, staying);
}

interface TopologyWatchOptions {
  /** The replica of group 0. */
  readonly replica: Pick<Replica, 'status'>;
  /** The members that are alive according to gossip. */
  readonly alive: () => ReadonlySet<NodeId>;
  readonly details: { zoneOf(id: NodeId): string | undefined; isKnown(id: NodeId): boolean };
  /** Infinity if failed members keep their replicas. */
  readonly replaceFailedAfterMs: number;
  /** Milliseconds on the monotonic clock. */
  readonly now: () => number;
}

/** After this time, a live node that does not report its zone counts as having none. */
const MAX_ZONE_WAIT_MS = 10_000;

/** Observes the members on every node, so that a new leader already knows for how long each has been down. */
export class TopologyWatch {
  private states = new Map<NodeId, { readonly isUp: boolean; readonly since: number }>();

  constructor(private readonly options: TopologyWatchOptions) {}

  /** Returns undefined while a live member has yet to report its zone. Call this about once a second, or more often. */
  observe(): Topology | undefined {
    const { replica, details, replaceFailedAfterMs } = this.options;
    const [now, alive, previousStates] = [this.options.now(), this.options.alive(), this.states];
    const { id: self, configuration, peers } = replica.status();
    const topology = { zones: new Map<NodeId, string>(), failed: new Set<NodeId>() };
    let awaitsZone = false;
    this.states = new Map();
    for (const { id } of configuration.servers) {
      // A member that answers the leader must not lose its replicas just because gossip cannot reach it.
      const isUp = id === self || alive.has(id) || peers.some((peer) => peer.id === id && peer.recentActive);
      const previous = previousStates.get(id);
      const since = previous?.isUp === isUp ? previous.since : now;
      this.states.set(id, { isUp, since });
      const zone = details.zoneOf(id);
      if (zone !== undefined) topology.zones.set(id, zone);
      if (!isUp && now - since >= replaceFailedAfterMs) topology.failed.add(id);
      awaitsZone ||= isUp && !details.isKnown(id) && now - since < MAX_ZONE_WAIT_MS;
    }
    return awaitsZone && topology.zones.size > 0 ? undefined : topology;
  }
}

/**
 * Returns the largest number of these nodes that can vote while every zone has less than half of the votes. If there is no
 * such number, as many nodes as possible should vote.
 */
export function wantedVoterCount(topology: Topology, nodes: readonly NodeId[]): number {
  const placesInZone = nodes.map((id, i) => 1 + othersInZone(topology, id, nodes.slice(0, i)));
  for (let count = MAX_VOTERS; count > 0; count--)
    if (placesInZone.filter((place) => 2 * place < count).length >= count) return count;
  return MAX_VOTERS;
}
