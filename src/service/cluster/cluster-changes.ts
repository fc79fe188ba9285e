/** Cluster operations for operators, shared by the gRPC and HTTP APIs. */
import { type Budget, withTimeout } from '../deadline';
import { invalid } from '../errors';
import { type Cluster } from '../backend';

/** Maximum length of a node name in a request, in bytes. It is limited because error messages quote the name. */
const MAX_NODE_NAME = 255;

/** Resolves to the name of the new leader. If `name` is empty, the current leader chooses its successor. */
export function changeLeader(cluster: Cluster, name: string, budget: Budget): Promise<string> {
  return withTimeout(cluster.transferLeadership(checkNodeName(name), budget.workMs), budget.timeoutMs, 'write');
}

/** Resolves to the index of the snapshot. */
export function snapshotNow(cluster: Cluster, budget: Budget): Promise<number> {
  return withTimeout(cluster.takeSnapshot(), budget.timeoutMs, 'write');
}

export function checkNodeName(name: string): string {
  if (Buffer.byteLength(name) <= MAX_NODE_NAME) return name;
  throw invalid('node_name', 'NODE_NAME_INVALID', `A node name has at most ${MAX_NODE_NAME} bytes.`);
}
