/** Derives the health of the cluster and of each node from the status that the nodes report. */
import { type ClusterState } from '../api/cluster-monitor';
import { type Member } from '../api/types';
import { countWithNoun } from '../format/text';
import { type Status } from '../transactions/transfer-groups';

/**
 * A node that lags by at most this many entries counts as up to date, because nodes are polled at slightly different
 * moments.
 */
const MAX_HEALTHY_LAG = 100;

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

/** Returns a one-line summary of the cluster's health. Writes need a majority of the voters. */
export function healthOf(state: ClusterState): Status {
  const { cluster, error } = state;
  if (error) return { tone: 'bad', text: 'The state of the cluster is unknown' };
  if (!cluster) return { tone: 'neutral', text: 'Checking the cluster…' };
  if (cluster.leader === null) return { tone: 'bad', text: 'The cluster has no leader' };
  const members = cluster.members.filter(({ suffrage }) => suffrage !== 'none');
  const problems = members.flatMap((member) => {
    const { tone, text } = nodeStatus(state, member);
    return tone === 'good' || text === 'Alive' ? [] : [`${member.name}: ${text.toLowerCase()}.`];
  });
  const reports = [...state.nodes.values()].filter(({ isAnswering }) => isAnswering);
  if (reports.some((node) => node.cluster.archive.state.startsWith('failing')))
    problems.push('The archive is failing.');
  const voters = members.filter(({ suffrage }) => suffrage === 'voter');
  const aliveCount = voters.filter(({ liveness }) => liveness === 'alive').length;
  if (voters.length > 1 && aliveCount === Math.floor(voters.length / 2) + 1)
    problems.push('If one more node is lost, writes stop.');
  if (problems.length > 0) return { tone: 'warning', text: problems.join(' ') };
  return {
    tone: 'good',
    text: `The cluster is healthy: ${countWithNoun(members.length, 'node')}, led by ${cluster.leader}`,
  };
}
