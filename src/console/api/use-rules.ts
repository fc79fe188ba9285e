/** Tells whether the rules that are in force have grants, `up_to`, and amounts in one currency of a transaction. */
import { useEffect, useState } from 'preact/hooks';
import { type ClusterState, clusterState } from './cluster-monitor';

const NEEDED_VERSION = 8;

function obstacleOf({ cluster, nodes }: ClusterState): string | undefined {
  const version = cluster?.groups[0]?.rules_version;
  // If the version is unknown, the feature is offered, and the node explains a refusal.
  if (version === undefined || version >= NEEDED_VERSION) return undefined;
  const holder = [...nodes.values()].find(
    ({ cluster: { groups }, isAnswering }) =>
      isAnswering && (groups[0]?.max_rules_version ?? Infinity) < NEEDED_VERSION,
  );
  const cause = holder
    ? `the node ${holder.cluster.node.name} holds the cluster at version ${version} with --max-rules-version`
    : `the cluster stays at version ${version} until all nodes are upgraded and none has a lower --max-rules-version`;
  return `This needs rules version ${NEEDED_VERSION}, but ${cause}.`;
}

/** Returns a sentence that says why these features are not available, or undefined if they are. */
export function useRulesObstacle(): string | undefined {
  const [obstacle, setObstacle] = useState(obstacleOf(clusterState.value));
  useEffect(() => {
    setObstacle(obstacleOf(clusterState.value));
    return clusterState.subscribe((state) => setObstacle(obstacleOf(state)));
  }, []);
  return obstacle;
}
