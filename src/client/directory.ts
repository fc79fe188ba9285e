/**
 * Tracks the servers of the cluster, which one is the leader, and which ones are healthy. The directory finds every
 * server that recovers, because it never drops the seed addresses, refreshes the member list periodically, and avoids a
 * failed server only temporarily.
 */
import { type Placement, SINGLE_PARTITION } from '../partitions/account-placement';
import { clientDefinition } from '../proto/load';
import { type GetServersResponse } from '../proto/log-v1';
import { type ClientEnvironment, type ServerConnection } from './environment';
import { ClientReason, closedError, isAuthError, LedgerError } from './errors';
import { type ServerView } from './types';
import { messageOf } from '../platform/error-text';

/** How long a failed server is avoided. The time doubles with each consecutive failure. */
const MIN_AVOID_MS = 100;
const MAX_AVOID_MS = 2_000;
/**
 * After this many consecutive failures, a server is avoided for much longer. The server is used again early if it
 * responds to a refresh of the member list.
 */
const FAILURES_BEFORE_LONG_AVOID = 5;
const LONG_AVOID_MS = 60_000;
/** Minimum interval between refreshes that are triggered by a response naming a different leader. */
const LEADER_HINT_INTERVAL_MS = 100;
/** Timeout for requesting the member list or the cluster id from one server. */
const DISCOVERY_TIMEOUT_MS = 1_000;
/**
 * How long to wait for the other seed addresses after the first has responded. The wait detects a seed address that
 * belongs to a different cluster.
 */
const CLUSTER_CONFLICT_WAIT_MS = 250;
/** Upper limit on the length of a server list. Real clusters are far smaller. */
const MAX_SERVERS = 64;

const GET_SERVERS_METHOD = clientDefinition('log.v1.Log').GetServers;

interface Entry {
  readonly connection: ServerConnection;
  /** True if the caller supplied this address. Seed addresses are never removed. */
  readonly seed: boolean;
  /** The server's entry in the cluster's member list, or undefined if the list does not contain this address. */
  listed: ServerView | undefined;
  failures: number;
  avoidUntil: number;
}

/** One server's view of the cluster. */
interface ServerList {
  readonly servers: readonly ServerView[];
  /** The names of the partitions' leaders. */
  readonly partitionLeaders: readonly string[];
}

interface DirectoryOptions {
  readonly addresses: readonly string[];
  /** The id of the cluster to connect to. Default: the cluster that answers first. */
  readonly clusterId?: string | undefined;
  /** Milliseconds between refreshes. */
  readonly refreshIntervalMs: number;
  readonly environment: ClientEnvironment;
  /** Called after each refresh. */
  readonly onRefresh: () => void;
}

export class Directory {
  /** The rule that maps accounts to partitions. If the servers do not report it, a single partition is assumed. */
  placement: Placement = SINGLE_PARTITION;
  private readonly entries = new Map<string, Entry>();
  private readonly stopRefreshing: () => void;
  private pendingRefresh: Promise<void> | undefined;
  private roundRobinCounter = 0;
  private closed = false;
  private leaderAddress: string | undefined;
  /** The address of each ledger partition's leader. It is empty if every server holds every partition. */
  private partitionLeaders: readonly (string | undefined)[] = [];
  private refreshedAt = -Infinity;
  /** The id of the client's cluster. If the caller did not supply an id, this is undefined until the first response. */
  private ownClusterId: string | undefined;
  /** Maps each address that turned out to belong to another cluster to that cluster's id. */
  private readonly foreignClusterIds = new Map<string, string>();

  constructor(private readonly options: DirectoryOptions) {
    this.ownClusterId = options.clusterId;
    for (const address of options.addresses) this.add(address, true);
    this.stopRefreshing = options.environment.timers.everyInBackground(options.refreshIntervalMs, () => {
      // Ignore background failures. A call that needs the member list does its own refresh and gets the error.
      this.refresh().catch(() => undefined);
    });
  }

  /** The id of the cluster; empty before the client has connected. */
  get clusterId(): string {
    return this.ownClusterId ?? '';
  }

  /**
   * Determines which cluster the seed addresses belong to. Rejects if they belong to several clusters, because only the
   * caller knows which one is intended.
   */
  private async discoverClusterId(): Promise<void> {
    const found = new Map<string, string>();
    const requests = [...this.entries.values()].map(async ({ connection }) => {
      found.set(connection.address, await connection.clusterId(DISCOVERY_TIMEOUT_MS));
    });
    await Promise.any(requests).catch((error: unknown) => {
      throw noClusterError(error);
    });
    await new Promise<void>((resolve) => {
      const cancel = this.options.environment.timers.after(CLUSTER_CONFLICT_WAIT_MS, resolve);
      void Promise.allSettled(requests).then(() => {
        cancel();
        resolve();
      });
    });
    const [ownClusterId, otherClusterId] = new Set(found.values());
    if (otherClusterId !== undefined) throw multipleClustersError(found);
    this.ownClusterId = ownClusterId;
  }

  /** The servers that the cluster lists. */
  servers(): ServerView[] {
    return [...this.entries.values()].flatMap((entry) => (entry.listed ? [entry.listed] : []));
  }

  /** Returns the connections to seed addresses that belong to another cluster. */
  foreignConnections(): ServerConnection[] {
    const entries = [...this.entries.values()];
    return entries
      .filter((entry) => !entry.listed && this.foreignClusterIds.has(entry.connection.address))
      .map((entry) => entry.connection);
  }

  /**
   * Returns the connections to the cluster's members or, until the first member list arrives, to the seed addresses.
   */
  connections(): ServerConnection[] {
    const entries = [...this.entries.values()];
    const listed = entries.filter((entry) => entry.listed);
    return (listed.length > 0 ? listed : entries).map((entry) => entry.connection);
  }

  /** Finds a server by name or address. An empty name means the first seed address. */
  connectionTo(name: string): ServerConnection {
    const found = [...this.entries.values()].find(({ listed, connection }) =>
      name === ''
        ? connection.address === this.options.addresses[0]
        : listed?.id === name || connection.address === name,
    );
    if (found) return found.connection;
    const message = `No server is named "${name}", and none has that address; see the members.`;
    throw new LedgerError('NOT_FOUND', 'MEMBER_NOT_FOUND', message);
  }

  /**
   * Chooses a server for a write: the leader or, if the leader is unknown, any server, which then forwards the write.
   */
  forWrite(partition = 0): ServerConnection {
    return this.leader(partition) ?? this.leader() ?? this.pick((entry) => entry.listed !== undefined);
  }

  /** Chooses a server for a read: the followers in round-robin order, or the leader if no follower is healthy. */
  forRead(): ServerConnection {
    return this.pick((entry) => entry.listed !== undefined && entry.connection.address !== this.leaderAddress);
  }

  /**
   * Whether the partitions of the ledger are on different servers, in which case each transfer should be sent to the
   * leader of its partition.
   */
  get hasPartitionLeaders(): boolean {
    return this.partitionLeaders.length > 0;
  }

  /**
   * Returns the connection to the leader of the cluster or of a ledger partition, or undefined if the leader is unknown
   * or has recently failed.
   */
  leader(partition = 0): ServerConnection | undefined {
    const address = partition === 0 ? this.leaderAddress : this.partitionLeaders[partition];
    const leader = address === undefined ? undefined : this.entries.get(address);
    return leader && this.isHealthy(leader) ? leader.connection : undefined;
  }

  /** Reports a failure, so that other servers are preferred for a while. */
  failed(connection: ServerConnection): void {
    const entry = this.entries.get(connection.address);
    if (entry?.connection !== connection) return;
    entry.failures += 1;
    const backoffMs = Math.min(MAX_AVOID_MS, MIN_AVOID_MS * 2 ** Math.min(entry.failures - 1, 8));
    const avoidMs = entry.failures < FAILURES_BEFORE_LONG_AVOID ? backoffMs : LONG_AVOID_MS;
    entry.avoidUntil = this.options.environment.now() + avoidMs;
  }

  answered(connection: ServerConnection): void {
    const entry = this.entries.get(connection.address);
    if (!entry || entry.failures === 0) return;
    entry.failures = 0;
    entry.avoidUntil = 0;
  }

  /** Asks the servers for the current members. Concurrent calls share one refresh. */
  refresh(): Promise<void> {
    if (this.closed) return Promise.reject(closedError());
    this.pendingRefresh ??= this.fetchServers().finally(() => {
      this.pendingRefresh = undefined;
    });
    return this.pendingRefresh;
  }

  close(): void {
    this.closed = true;
    this.stopRefreshing();
    for (const entry of this.entries.values()) entry.connection.close();
    this.entries.clear();
  }

  private add(address: string, seed: boolean): Entry {
    const connection = this.options.environment.connect(address, {
      leaderNamed: (name) => this.handleLeaderHint(name),
      admit: (from, clusterId) => this.admit(from, clusterId),
    });
    const entry: Entry = { connection, seed, listed: undefined, failures: 0, avoidUntil: 0 };
    this.entries.set(address, entry);
    return entry;
  }

  private admit(address: string, clusterId: string): void {
    if (clusterId === this.ownClusterId) {
      this.foreignClusterIds.delete(address);
      return;
    }
    const message =
      `${address} belongs to cluster ${clusterId}, and this client to cluster ${this.clusterId}. Nothing is sent there. ` +
      'If it has replaced the old cluster, connect a new client.';
    if (this.foreignClusterIds.get(address) !== clusterId)
      this.options.environment.warn(ClientReason.OTHER_CLUSTER, message);
    this.foreignClusterIds.set(address, clusterId);
    throw new LedgerError('UNAVAILABLE', ClientReason.OTHER_CLUSTER, message, { address });
  }

  private isHealthy(entry: Entry): boolean {
    return entry.avoidUntil === 0 || entry.avoidUntil <= this.options.environment.now();
  }

  /**
   * Picks a healthy server in round-robin order. The first choice is a server that satisfies `preferred`, then a listed
   * member, then any other server. If no server is healthy, picks the server whose avoidance period ends first.
   */
  private pick(isPreferred: (entry: Entry) => boolean): ServerConnection {
    const healthyEntries: Entry[] = [];
    for (const entry of this.entries.values()) if (this.isHealthy(entry)) healthyEntries.push(entry);
    const tiers = [isPreferred, (entry: Entry) => entry.listed !== undefined, () => true];
    for (const tier of tiers) {
      const candidates = healthyEntries.filter(tier);
      if (candidates.length > 0) return candidates[this.roundRobinCounter++ % candidates.length]!.connection;
    }
    const soonestAvailable = [...this.entries.values()].sort((a, b) => a.avoidUntil - b.avoidUntil)[0];
    if (!soonestAvailable) throw closedError();
    return soonestAvailable.connection;
  }

  /** Called when a response names the leader. */
  handleLeaderHint(name: string): void {
    const leaderId = this.servers().find((server) => server.isLeader)?.id;
    if (leaderId === name || leaderId === encodeURIComponent(name) || this.closed) return;
    if (this.options.environment.now() - this.refreshedAt < LEADER_HINT_INTERVAL_MS) return;
    // The response only has the leader's name. The refresh finds its address.
    this.refresh().catch(() => undefined);
  }

  private async fetchServers(): Promise<void> {
    if (this.ownClusterId === undefined) await this.discoverClusterId();
    const requests = [...this.entries.values()].map((entry) => this.fetchServersFrom(entry));
    const answer = await bestServerList(requests, (servers) => this.hasHealthyLeader(servers));
    if (!this.closed) this.updateServers(answer);
  }

  private async fetchServersFrom(entry: Entry): Promise<ServerList> {
    try {
      const response: GetServersResponse = await entry.connection.unary(GET_SERVERS_METHOD, {}, DISCOVERY_TIMEOUT_MS);
      this.answered(entry.connection);
      if (response.ledger_partitions > 1)
        this.placement = {
          partitions: response.ledger_partitions,
          hasKeys: response.placement_keys,
          skipsFirst: response.first_partition_empty,
        };
      const servers = response.servers.slice(0, MAX_SERVERS).map((server) => ({
        id: server.id,
        address: server.rpc_addr,
        isLeader: server.is_leader,
      }));
      return { servers, partitionLeaders: response.partition_leaders };
    } catch (error) {
      this.failed(entry.connection);
      throw error;
    }
  }

  /**
   * Returns true if the list names a healthy leader. A server may still name a leader that this client has just failed
   * to reach.
   */
  private hasHealthyLeader(servers: readonly ServerView[]): boolean {
    const leader = servers.find((server) => server.isLeader);
    if (!leader) return false;
    const entry = this.entries.get(leader.address);
    return entry === undefined || this.isHealthy(entry);
  }

  private updateServers({ servers, partitionLeaders }: ServerList): void {
    for (const entry of this.entries.values()) entry.listed = undefined;
    for (const server of servers) {
      const entry = this.entries.get(server.address) ?? this.add(server.address, false);
      entry.listed = server;
    }
    for (const [address, entry] of this.entries) {
      if (entry.seed || entry.listed) continue;
      entry.connection.close();
      this.entries.delete(address);
      this.foreignClusterIds.delete(address);
    }
    this.leaderAddress = servers.find((server) => server.isLeader)?.address ?? this.leaderAddress;
    this.partitionLeaders = partitionLeaders.map((name) => servers.find(({ id }) => id === name)?.address);
    this.refreshedAt = this.options.environment.now();
    this.options.onRefresh();
  }
}

/**
 * Returns the first server list that satisfies `isAcceptable`, or else the first non-empty list. Rejects if no server
 * returns either kind of list.
 */
async function bestServerList(
  requests: readonly Promise<ServerList>[],
  isAcceptable: (servers: readonly ServerView[]) => boolean,
): Promise<ServerList> {
  const firstMatching = (matches: (servers: readonly ServerView[]) => boolean): Promise<ServerList> =>
    Promise.any(
      requests.map(async (item) => {
        const list = await item;
        if (matches(list.servers)) return list;
        throw new Error('The response lists no usable server.');
      }),
    );
  const firstAcceptableList = firstMatching(isAcceptable);
  const firstNonEmpty = firstMatching((servers) => servers.length > 0);
  // Avoid an unhandled rejection, because `firstNonEmpty` may reject long before it is awaited.
  firstNonEmpty.catch(() => undefined);
  try {
    return await firstAcceptableList;
  } catch {
    // No reachable leader was named, so an election is probably in progress. The server list is still useful.
    return firstNonEmpty.catch((error: unknown) => {
      throw noClusterError(error);
    });
  }
}

function multipleClustersError(found: ReadonlyMap<string, string>): LedgerError {
  const list = [...found].map(([address, clusterId]) => `${address} to ${clusterId}`).join(', ');
  const message = `The addresses belong to different clusters: ${list}. Give those of one cluster, or name it with the option clusterId.`;
  return new LedgerError('FAILED_PRECONDITION', ClientReason.OTHER_CLUSTER, message);
}

function noClusterError(error: unknown): LedgerError {
  const errors: unknown[] = error instanceof AggregateError ? error.errors : [error];
  // If a server rejected the client's credentials, report that error, because retrying will not help.
  const refusal = errors.find((item) => item instanceof LedgerError && isAuthError(item));
  if (refusal instanceof LedgerError) return refusal;
  const reasons = errors.map(messageOf);
  const message = `No server of the cluster answered. ${reasons.join(' ')}`;
  return new LedgerError('UNAVAILABLE', ClientReason.NO_CLUSTER, message, { cause: error });
}
