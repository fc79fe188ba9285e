import { setTimeout as pause } from 'node:timers/promises';
import type { AddressAnswer } from '../../discovery/join-addresses';
import type { Gossip } from '../../discovery/gossip';
import type { Identity } from '../../raft/transport';
import type { Neighbours } from './neighbours';

/** The result of the search that a node makes before it bootstraps a cluster. */
export type SearchResult =
  | { readonly kind: 'no_cluster' }
  /** A cluster has a member with this node's name, so this node is that member and has lost its disk. */
  | { readonly kind: 'former_cluster'; readonly clusterId: string }
  /** There is a cluster at a join address, and that cluster has no member with this node's name. */
  | { readonly kind: 'cluster_at_address'; readonly answer: AddressAnswer }
  /** A cluster has contacted this node, but has not said whether this node is its member. Beginning is not safe. */
  | { readonly kind: 'in_doubt'; readonly reason: string };

/** The ways in which a node learns of a cluster. */
export interface ClusterSigns {
  readonly gossip: Pick<Gossip, 'members' | 'joinAddresses' | 'askJoinAddresses'>;
  readonly neighbours: Neighbours;
  /** Members of clusters that have connected to this node. */
  readonly callers: () => readonly Identity[];
}

export interface ClusterSearchOptions extends ClusterSigns {
  readonly durationMs: number;
  readonly signal: AbortSignal;
  /** Called in each polling round. It can throw to end the search. */
  readonly onEachRound?: () => void;
  readonly now: () => number;
}

const ROUND_INTERVAL_MS = 50;
const ROUNDS_BETWEEN_PINGS = 5;
/** If this process was paused for longer than this, another node may have bootstrapped a cluster in the meantime. */
export const MAX_PAUSE_MS = 500;
/** Minimum number of polling rounds after a pause that was longer than MAX_PAUSE_MS. */
const ROUNDS_AFTER_PAUSE = 20;
/** Maximum number of extra rounds to wait for nodes that have not responded yet. */
const MAX_EXTRA_ROUNDS = 100;

/**
 * Finds out whether a cluster has a member with this node's name. The first node of a cluster has no join addresses to
 * query. However, the members of a cluster try to reach a lost member several times a second, so it is enough to wait
 * for them to connect.
 *
 * The duration is counted in polling rounds rather than by the clock. The search therefore takes longer on a busy
 * machine, where the other nodes are also slow, and time during which this process is paused does not count.
 */
export async function searchForCluster(options: ClusterSearchOptions): Promise<SearchResult> {
  const { gossip, neighbours, durationMs, signal, onEachRound, now } = options;
  let roundsLeft = Math.ceil(durationMs / ROUND_INTERVAL_MS);
  let extraRounds = MAX_EXTRA_ROUNDS;
  let lastRoundAt = now();
  for (let round = 0; roundsLeft > 0; round += 1) {
    if (round % ROUNDS_BETWEEN_PINGS === 0) gossip.askJoinAddresses();
    neighbours.requestIntroductions();
    await pause(ROUND_INTERVAL_MS, undefined, { signal });
    if (now() - lastRoundAt > MAX_PAUSE_MS) roundsLeft = Math.max(roundsLeft, ROUNDS_AFTER_PAUSE);
    lastRoundAt = now();
    onEachRound?.();
    const searchResult = decisiveResult(options);
    if (searchResult) return searchResult;
    if (extraRounds > 0 && isAwaitingResponses(options)) extraRounds -= 1;
    else roundsLeft -= 1;
  }
  const unconfirmedClusterId = unconfirmedClusters(options)[0];
  return unconfirmedClusterId === undefined
    ? { kind: 'no_cluster' }
    : resultForUnconfirmed(options, unconfirmedClusterId);
}

/**
 * Returns true if some node has not responded yet. Such a node may know this node, or may be bootstrapping a cluster
 * itself.
 */
function isAwaitingResponses(options: ClusterSearchOptions): boolean {
  const hasSilentNeighbour = options.neighbours
    .all()
    .some(({ member, introduction }) => !introduction && member.tags.clusterId === '');
  return hasSilentNeighbour || unconfirmedClusters(options).length > 0;
}

/** The clusters in contact with this node that have not said yet whether it is their member. */
export function unconfirmedClusters(options: ClusterSigns): string[] {
  return contactedClusters(options).filter((clusterId) => options.neighbours.membershipIn(clusterId) === undefined);
}

function contactedClusters({ gossip, callers }: ClusterSigns): string[] {
  const members = gossip.members().map(({ tags }) => tags.clusterId);
  return [...new Set([...members, ...callers().map(({ clusterId }) => clusterId)])].filter((id) => id !== '');
}

export function decisiveResult(options: ClusterSigns): SearchResult | undefined {
  const { neighbours, gossip } = options;
  const knownClusterId = contactedClusters(options).find((clusterId) => neighbours.membershipIn(clusterId) === 'knows');
  if (knownClusterId !== undefined) return { kind: 'former_cluster', clusterId: knownClusterId };
  const answer = gossip.joinAddresses().find(({ clusterId }) => neighbours.membershipIn(clusterId) === 'stranger');
  return answer && { kind: 'cluster_at_address', answer };
}

/**
 * Handles a cluster that never confirmed whether this node is one of its members. Neither bootstrapping nor joining is
 * safe, so the operator has to decide.
 */
function resultForUnconfirmed(options: ClusterSearchOptions, clusterId: string): SearchResult {
  const answer = options.gossip.joinAddresses().find((item) => item.clusterId === clusterId);
  if (answer) return { kind: 'cluster_at_address', answer };
  return { kind: 'in_doubt', reason: doubtAbout(options, clusterId) };
}

export function doubtAbout({ callers, gossip }: ClusterSigns, clusterId: string): string {
  const caller = callers().find((item) => item.clusterId === clusterId)?.nodeName;
  const member = gossip.members().find(({ tags }) => tags.clusterId === clusterId)?.tags.name;
  return (
    `"${caller ?? member ?? '?'}" of cluster ${clusterId} lists this node's address, and ` +
    'it is not certain whether it means this node. If so, add --start-join-addrs with an address of that cluster; ' +
    'if not, use other addresses for this node, or remove the old member there (ledger member remove) and restart this node'
  );
}
