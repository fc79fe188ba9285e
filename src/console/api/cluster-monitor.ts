/** Polls the status of all nodes once a second, and chooses the node that the console calls. */
import { type CallError, getFrom } from './http';
import { currentNode, HOME_NODE_URL, nodeUrl } from './node';
import { isReachable, updateReachableNodes } from './reach';
import { Store } from './store';
import { type Cluster } from './types';

const POLL_INTERVAL_MS = 1_000;
/** Timeout of a poll. It is short, so that a node that is down is noticed within two seconds. */
const TIMEOUT_MS = 900;
/**
 * Timeout of a poll if there is no other node to switch to. This timeout is longer, to allow for a busy node or a slow
 * network.
 */
const ONLY_NODE_TIMEOUT_MS = 10_000;
/** A node that this browser has never reached is no longer polled after this many attempts. */
const MAX_ATTEMPTS = 3;
/**
 * The console stays on the node that served the page for this many consecutive polls in which that node answers late or
 * knows no leader. On another node the console is read-only, and that node may have no projection.
 */
const MAX_TOLERATED_POLLS = 5;

export interface NodeStatus {
  readonly url: string;
  readonly cluster: Cluster;
  /** False if the node did not answer the last poll. In that case the status is the last one that the node reported. */
  readonly isAnswering: boolean;
}

export interface ClusterState {
  /** The status that the current node reported last. */
  readonly cluster?: Cluster;
  /** The status of each node, by node name. */
  readonly nodes: ReadonlyMap<string, NodeStatus>;
  /** The name of the node that served the page. */
  readonly homeName?: string | undefined;
  /**
   * The newest known leader, the time when it took over (milliseconds since the Unix epoch), and the previous leader.
   */
  readonly leader?: { readonly name: string; readonly since: number; readonly before: string | undefined } | undefined;
  /** The number of consecutive polls after which the console stayed on its node, although another one was better. */
  readonly toleratedPolls?: number;
  /** Set if no node answered. */
  readonly error?: CallError;
}

export const clusterState = new Store<ClusterState>({ nodes: new Map() });

/**
 * The number of connection attempts, keyed by node URL. The count is set to -Infinity once a node has answered, so that
 * the node is always polled.
 */
const attemptsByUrl = new Map<string, number>();

export async function monitorCluster(): Promise<void> {
  for (;;) {
    const pause = new Promise((resolve) => setTimeout(resolve, POLL_INTERVAL_MS));
    clusterState.set(await poll(clusterState.value));
    await pause;
  }
}

async function poll(before: ClusterState): Promise<ClusterState> {
  const others = otherUrls(before);
  const timeoutMs = others.length === 0 ? ONLY_NODE_TIMEOUT_MS : TIMEOUT_MS;
  const answers = await Promise.allSettled([HOME_NODE_URL, ...others].map((url) => fetchStatus(url, timeoutMs)));
  const nodeStatuses = answers.flatMap((answer) => (answer.status === 'fulfilled' ? [answer.value] : []));
  const nodes = new Map([...before.nodes].map(([name, node]) => [name, { ...node, isAnswering: false }]));
  for (const node of nodeStatuses) nodes.set(node.cluster.node.name, node);
  const chosenNode = preferredNode(nodeStatuses);
  if (!chosenNode) return { ...before, nodes, error: errorOf(answers) };
  const { url, cluster } = chosenNode;
  const { toleratedPolls = 0, homeName } = before;
  const wouldLeaveHome = url !== HOME_NODE_URL && currentNode() === HOME_NODE_URL;
  if (wouldLeaveHome && before.cluster && toleratedPolls < MAX_TOLERATED_POLLS && mayRecoverSoon(answers[0]!)) {
    return { cluster: before.cluster, nodes, leader: before.leader, homeName, toleratedPolls: toleratedPolls + 1 };
  }
  if (url === HOME_NODE_URL) updateReachableNodes(urlsOf(cluster));
  if (url !== currentNode()) nodeUrl.set(url);
  const name = cluster.leader;
  const isNewLeader = name !== null && name !== before.leader?.name;
  const leader = isNewLeader ? { name, since: Date.now(), before: before.leader?.name } : before.leader;
  return { cluster, nodes, leader, homeName: url === HOME_NODE_URL ? cluster.node.name : homeName };
}

/** A node that refuses the connection or answers with an error is not just busy. */
function mayRecoverSoon(answer: PromiseSettledResult<NodeStatus>): boolean {
  return answer.status === 'fulfilled' || (answer.reason as CallError).isTimeout;
}

function otherUrls({ cluster, homeName }: ClusterState): string[] {
  const others = (cluster?.members ?? []).filter(({ name, liveness }) => name !== homeName && liveness === 'alive');
  const urls = others.flatMap(({ page_url: url }) => url ?? []);
  return urls.filter((url) => isReachable(url) && (attemptsByUrl.get(url) ?? 0) < MAX_ATTEMPTS);
}

async function fetchStatus(url: string, timeoutMs: number): Promise<NodeStatus> {
  const count = attemptsByUrl.get(url) ?? 0;
  attemptsByUrl.set(url, count + 1);
  // The first request to a node also has to open the connection, so it may take longer.
  const cluster = await getFrom<Cluster>(
    url,
    '/api/v1/cluster',
    count < 0 ? timeoutMs : Math.max(timeoutMs, 3 * TIMEOUT_MS),
  );
  attemptsByUrl.set(url, -Infinity);
  return { url, cluster, isAnswering: true };
}

/** Returns the console URLs of the Raft members. No other node may be called. */
function urlsOf({ members }: Cluster): string[] {
  return members.flatMap(({ suffrage, page_url: url }) => (suffrage === 'none' || url === null ? [] : [url]));
}

/**
 * Chooses the node to call. Prefers a node that knows a leader, then the node that served the page, then the current
 * node.
 */
function preferredNode(nodeStatuses: readonly NodeStatus[]): NodeStatus | undefined {
  const rank = ({ url, cluster }: NodeStatus): number =>
    (cluster.leader === null ? 0 : 4) + (url === HOME_NODE_URL ? 2 : url === currentNode() ? 1 : 0);
  return nodeStatuses.toSorted((a, b) => rank(b) - rank(a))[0];
}

/**
 * Chooses the error to show. An error response, such as a request for an access token, is preferred to a connection
 * failure.
 */
function errorOf(answers: readonly PromiseSettledResult<NodeStatus>[]): CallError {
  const errors = answers.map((answer) => (answer as PromiseRejectedResult).reason as CallError);
  return errors.find(({ status }) => status !== 0) ?? errors[0]!;
}
