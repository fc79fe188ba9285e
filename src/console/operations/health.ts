/** The health of the cluster, from the checks of `ledger health`, and the status of each node. */
import { type ClusterState } from '../api/cluster-monitor';
import { type Health, type Member } from '../api/types';
import { useLoaded } from '../api/use-loaded';
import { countWithNoun } from '../format/text';
import { type Status } from '../transactions/transfer-groups';

/**
 * A node that lags by at most this many entries counts as up to date, because nodes are polled at slightly different
 * moments.
 */
const MAX_HEALTHY_LAG = 100;
const HEALTH_REFRESH_MS = 2_000;

/** Returns how many log entries a node has yet to apply, in all its groups. Undefined if it has never answered. */
export function entriesBehind({ nodes }: ClusterState, name: string): number | undefined {
  const commitIndexes = new Map<number, number>();
  for (const { group, commit_index: index } of [...nodes.values()].flatMap(({ cluster }) => cluster.groups))
    commitIndexes.set(group, Math.max(index, commitIndexes.get(group) ?? 0));
  return nodes
    .get(name)
    ?.cluster.groups.reduce(
      (total, status) => total + Math.max(0, commitIndexes.get(status.group)! - status.applied_index),
      0,
    );
}

/** Returns the number of records in a partition, or undefined if none of its nodes has answered this browser. */
export function nextOffsetOf({ nodes }: ClusterState, partition: number): number | undefined {
  const replicas = [...nodes.values()].flatMap(({ cluster }) =>
    cluster.groups.filter(({ group }) => group === partition),
  );
  return replicas.length === 0 ? undefined : Math.max(...replicas.map((replica) => replica.next_offset));
}

export function nodeStatus(state: ClusterState, { name, liveness }: Member): Status {
  const node = state.nodes.get(name);
  if (liveness === 'left') return { tone: 'neutral', text: 'Left' };
  if (liveness === 'failed') return { tone: 'bad', text: 'Down' };
  if (liveness !== 'alive' || node?.isAnswering === false) return { tone: 'warning', text: 'Not responding' };
  if (!node) return { tone: 'neutral', text: 'Alive' };
  if (node.cluster.disk?.full) return { tone: 'bad', text: 'Out of disk space' };
  return (entriesBehind(state, name) ?? 0) > MAX_HEALTHY_LAG
    ? { tone: 'warning', text: 'Behind' }
    : { tone: 'good', text: 'Up to date' };
}

/** Returns the cluster's problems, and a one-line summary of them. */
export function useHealth({ cluster, error }: ClusterState): Status & Pick<Health, 'problems'> {
  const health = useLoaded<Health>('/api/v1/cluster/health', HEALTH_REFRESH_MS);
  if (error || health.error) return { tone: 'bad', text: 'The state of the cluster is unknown', problems: [] };
  if (!cluster || !health.value) return { tone: 'neutral', text: 'Checking the cluster…', problems: [] };
  const { problems } = health.value;
  const first = problems.find(({ check }) => check === 'audit') ?? problems[0];
  if (first) {
    const more = problems.length > 1 ? ` (and ${countWithNoun(problems.length - 1, 'other problem')})` : '';
    const text = `${first.node && `${first.node}: `}${first.message}${more}`;
    return { tone: first.check === 'quorum' || first.check === 'audit' ? 'bad' : 'warning', text, problems };
  }
  if (cluster.leader === null) return { tone: 'bad', text: 'The cluster has no leader', problems };
  const nodes = countWithNoun(cluster.members.filter(({ suffrage }) => suffrage !== 'none').length, 'node');
  return { tone: 'good', text: `The cluster is healthy: ${nodes}, led by ${cluster.leader}`, problems };
}
