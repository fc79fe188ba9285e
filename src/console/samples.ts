/** Samples the cluster's status once a second while the page is open. */
import { useEffect, useState } from 'preact/hooks';
import { type CallError, getFrom } from './api';
import { currentNode, switchToNode, HOME } from './node';
import { isReachable, updateReachableNodes } from './reach';
import { type Cluster } from './api-types';

const POLL_INTERVAL_MS = 1_000;
/** With this timeout, a node that is down is noticed within two seconds. */
const TIMEOUT_MS = 900;
const MAX_SAMPLES = 600;
/** A node that this browser has never reached is no longer polled after this many attempts. */
const MAX_ATTEMPTS = 3;

export interface Sample {
  /** Seconds since the Unix epoch. */
  readonly time: number;
  /** Undefined if no node answered, or to mark a change of node or leader. The charts show a gap there. */
  readonly cluster?: Cluster;
  /** The status reported by each node that answered. */
  readonly nodes: readonly Cluster[];
  /** Latency of a linearizable read, in milliseconds. */
  readonly readMs?: number;
}

export interface MonitorState {
  readonly samples: readonly Sample[];
  readonly error: CallError | undefined;
}

interface NodeResponse {
  readonly url: string;
  readonly cluster: Cluster;
}

/** Polls all nodes and chooses the one that the console calls. */
class ClusterPoller {
  private lastStatus: Cluster | undefined;
  /** The name of the node that served the page. */
  private homeName: string | undefined;
  /** Connection attempts by URL. The count is -Infinity once a node has answered, so that it is always polled. */
  private readonly attempts = new Map<string, number>();

  /** Rejects with a CallError if no node answers. */
  async poll(): Promise<readonly Sample[]> {
    const time = Date.now() / 1_000;
    const read = measureReadMs();
    const answers = await Promise.allSettled([HOME, ...this.others()].map((url) => this.fetchStatus(url)));
    const found = answers.flatMap((answer) => (answer.status === 'fulfilled' ? [answer.value] : []));
    const chosen = choose(found);
    if (!chosen) throw errorOf(answers);
    const { url, cluster } = chosen;
    if (url === HOME) updateReachableNodes(urlsOf(cluster));
    const hasSwitched =
      this.lastStatus !== undefined && (url !== currentNode() || cluster.leader !== this.lastStatus.leader);
    if (url === HOME) this.homeName = cluster.node.name;
    this.lastStatus = cluster;
    switchToNode(url);
    const readMs = await read;
    const sample = { time, cluster, nodes: found.map((one) => one.cluster), ...(readMs !== undefined && { readMs }) };
    return hasSwitched ? [{ time: time - POLL_INTERVAL_MS / 2_000, nodes: [] }, sample] : [sample];
  }

  private others(): string[] {
    const others = (this.lastStatus?.members ?? []).filter(
      ({ name, liveness }) => name !== this.homeName && liveness === 'alive',
    );
    const urls = others.flatMap(({ page_url: url }) => url ?? []);
    return urls.filter((url) => isReachable(url) && (this.attempts.get(url) ?? 0) < MAX_ATTEMPTS);
  }

  private async fetchStatus(url: string): Promise<NodeResponse> {
    this.attempts.set(url, (this.attempts.get(url) ?? 0) + 1);
    const cluster = await getFrom<Cluster>(url, '/api/v1/cluster', TIMEOUT_MS);
    this.attempts.set(url, -Infinity);
    return { url, cluster };
  }
}

/** Returns the console URLs of the Raft members. No other node may be called. */
function urlsOf({ members }: Cluster): string[] {
  return members.flatMap(({ suffrage, page_url: url }) => (suffrage === 'none' || url === null ? [] : [url]));
}

/** Prefers a node that knows a leader, then the node that served the page, then the current node. */
function choose(found: readonly NodeResponse[]): NodeResponse | undefined {
  const rank = ({ url, cluster }: NodeResponse): number =>
    (cluster.leader === null ? 0 : 4) + (url === HOME ? 2 : url === currentNode() ? 1 : 0);
  return [...found].sort((one, other) => rank(other) - rank(one))[0];
}

/** Prefers an error response, such as one that asks for an access token, to a connection failure. */
function errorOf(answers: readonly PromiseSettledResult<NodeResponse>[]): CallError {
  const errors = answers.map((answer) => (answer as PromiseRejectedResult).reason as CallError);
  return errors.find(({ status }) => status !== 0) ?? errors[0]!;
}

async function measureReadMs(): Promise<number | undefined> {
  const startedAt = performance.now();
  const read = getFrom(currentNode(), '/api/v1/accounts?page_size=1', TIMEOUT_MS);
  return read.then(
    () => performance.now() - startedAt,
    () => undefined,
  );
}

export function useSamples(): MonitorState {
  const [state, setState] = useState<MonitorState>({ samples: [], error: undefined });
  useEffect(() => {
    const poller = new ClusterPoller();
    let timer: number | undefined;
    const run = async (): Promise<void> => {
      const startedAt = performance.now();
      let found: readonly Sample[] = [{ time: Date.now() / 1_000, nodes: [] }];
      let error: CallError | undefined;
      try {
        found = await poller.poll();
      } catch (reason) {
        error = reason as CallError;
      }
      setState(({ samples }) => ({ samples: [...samples, ...found].slice(-MAX_SAMPLES), error }));
      timer = window.setTimeout(() => void run(), Math.max(0, startedAt + POLL_INTERVAL_MS - performance.now()));
    };
    void run();
    return () => clearTimeout(timer);
  }, []);
  return state;
}
