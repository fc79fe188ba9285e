/**
 * Tracks the servers of the cluster, which one is the leader, and which ones are healthy. The directory finds every
 * server that recovers, because it never drops the seed addresses, refreshes the member list periodically, and avoids a
 * failed server only temporarily.
 *
 * Behind a proxy or a forwarded port, only the seed addresses may be reachable. They take all calls until an advertised
 * address has answered a refresh.
 */
import { setMaxListeners } from 'node:events';
import { type Placement, SINGLE_PARTITION } from '../../placement/account-placement';
import { clientDefinition } from '../../proto/load';
import { type GetServersResponse } from '../../proto/generated/log-v1';
import { type ClientEnvironment, type ServerConnection } from '../environment';
import { ClientReason, closedError, isAuthError, LedgerError } from '../errors';
import { forwardedRoute, type NodeRoute } from './node-route';
import { type ServerView } from '../types';
import { messageOf } from '../../platform/error-text';
import { exponentialDelay } from '../../platform/exponential-delay';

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
/** How long a new client waits for doubted addresses, so that its first calls go directly to those that work. */
const FIRST_PROBE_WAIT_MS = 250;
/** Upper limit on the length of a server list. Real clusters are far smaller. */
const MAX_SERVERS = 64;

export const GET_SERVERS_METHOD = clientDefinition('log.v1.Log').GetServers;

interface Entry {
  readonly connection: ServerConnection;
  /** True if the caller supplied this address. Seed addresses are never removed. */
  readonly seed: boolean;
  /** The server's entry in the cluster's member list, or undefined if the list does not contain this address. */
  listed: ServerView | undefined;
  /**
   * Whether the client can reach the address. An advertised address that has never answered is `doubted`, and gets no
   * calls, if it has failed or if the cluster advertises none of the seed addresses.
   */
  reach: 'answered' | 'assumed' | 'doubted';
  failures: number;
  avoidUntil: number;
  isReconnecting?: boolean;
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
  /** The highest rules version that a server has reported. */
  rulesVersion = 0;
  private readonly entries = new Map<string, Entry>();
  private readonly stopRefreshing: () => void;
  private pendingRefresh: Promise<void> | undefined;
  private roundRobinCounter = 0;
  private closed = false;
  private readonly closeController = new AbortController();
  private leaderAddress: string | undefined;
  /** The address of each ledger partition's leader. It is empty if all writes are to go to one server. */
  private partitionLeaders: readonly (string | undefined)[] = [];
  private refreshedAt = -Infinity;
  /** The id of the client's cluster. If the caller did not supply an id, this is undefined until the first response. */
  private ownClusterId: string | undefined;
  /** Maps each address that turned out to belong to another cluster to that cluster's id. */
  private readonly foreignClusterIds = new Map<string, string>();

  constructor(private readonly options: DirectoryOptions) {
    this.ownClusterId = options.clusterId;
    // Every port check listens to this signal, for a second at most.
    setMaxListeners(0, this.closeController.signal);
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
    await this.waitAtMost(Promise.allSettled(requests), CLUSTER_CONFLICT_WAIT_MS);
    const [ownClusterId, otherClusterId] = new Set(found.values());
    if (otherClusterId !== undefined) throw multipleClustersError(found);
    this.ownClusterId = ownClusterId;
  }

  private waitAtMost(work: Promise<unknown>, ms: number): Promise<void> {
    return new Promise((resolve) => {
      const cancel = this.options.environment.timers.after(ms, resolve);
      void work.then(() => {
        cancel();
        resolve();
      });
    });
  }

  /** The servers that the cluster lists. */
  servers(): ServerView[] {
    return [...this.entries.values()].flatMap((entry) => (entry.listed ? [entry.listed] : []));
  }

  /** Whether the last refresh found a cluster without a leader. */
  get isLeaderless(): boolean {
    const servers = this.servers();
    return servers.length > 0 && !servers.some((server) => server.isLeader);
  }

  /** Returns a route to every member, and to the seed addresses that belong to another cluster. */
  routes(): Promise<NodeRoute[]> {
    const entries = [...this.entries.values()];
    const foreign = entries.filter((entry) => !entry.listed && this.foreignClusterIds.has(entry.connection.address));
    return Promise.all([...entries.filter((entry) => entry.listed), ...foreign].map((entry) => this.routeOf(entry)));
  }

  /**
   * Returns the connections to the cluster's members and to the seed addresses that have answered or, until the first
   * member list arrives, to all seed addresses.
   */
  connections(): ServerConnection[] {
    const entries = [...this.entries.values()];
    const known = entries.filter((entry) => entry.listed !== undefined || entry.reach === 'answered');
    return (known.length > 0 ? known : entries).map((entry) => entry.connection);
  }

  /** Finds a server by name or address. An empty name means the first seed address. */
  async routeTo(name: string): Promise<NodeRoute> {
    const found = [...this.entries.values()].find(({ listed, connection }) =>
      name === ''
        ? connection.address === this.options.addresses[0]
        : listed?.id === name || connection.address === name,
    );
    if (found) return this.routeOf(found);
    const message = `No server is named "${name}", and none has that address; see the members.`;
    throw new LedgerError('NOT_FOUND', 'MEMBER_NOT_FOUND', message);
  }

  private async routeOf(entry: Entry): Promise<NodeRoute> {
    if (entry.reach === 'assumed' && !entry.seed) await this.probe([entry]);
    const via = entry.reach === 'doubted' ? (this.forwarder() ?? this.forRead()) : undefined;
    if (!via || !entry.listed) return entry.connection;
    return forwardedRoute(entry.listed.id, entry.connection.address, via);
  }

  /**
   * Returns the server that takes the calls for members that this client cannot reach. It stays the same until it
   * fails, so that writes keep their order.
   */
  private forwarder(): ServerConnection | undefined {
    for (const { connection, failures, reach } of this.entries.values())
      if (reach === 'answered' && failures === 0) return connection;
    return undefined;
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
   * or has recently failed. If this client cannot reach the leader at all, returns a server that forwards to it.
   */
  leader(partition = 0): ServerConnection | undefined {
    const address = partition === 0 ? this.leaderAddress : this.partitionLeaders[partition];
    const leader = address === undefined ? undefined : this.entries.get(address);
    if (leader?.reach === 'doubted') return this.forwarder();
    return leader && this.takesCalls(leader) ? leader.connection : undefined;
  }

  /** Reports a failure, so that other servers are preferred for a while. */
  failed(connection: ServerConnection): void {
    const entry = this.entries.get(connection.address);
    if (entry?.connection !== connection) return;
    if (entry.reach === 'assumed' && !entry.seed) entry.reach = 'doubted';
    entry.failures += 1;
    const backoffMs = exponentialDelay(MIN_AVOID_MS, MAX_AVOID_MS, entry.failures - 1);
    const avoidMs = entry.failures < FAILURES_BEFORE_LONG_AVOID ? backoffMs : LONG_AVOID_MS;
    entry.avoidUntil = this.options.environment.now() + avoidMs;
  }

  answered(connection: ServerConnection): void {
    const entry = this.entries.get(connection.address);
    if (!entry) return;
    entry.reach = 'answered';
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

  /** Waits until a refresh has succeeded or failed, for at most `ms`. The refresh itself goes on. */
  refreshWithin(ms: number): Promise<void> {
    return this.waitAtMost(Promise.allSettled([this.refresh()]), Math.max(0, ms));
  }

  /**
   * Like `refresh`, but resolves to the error if no server answered, and keeps the old list. A server that was too busy
   * for the refresh may still answer a call with a longer timeout.
   */
  async tryRefresh(): Promise<LedgerError | undefined> {
    try {
      await this.refresh();
      return undefined;
    } catch (error) {
      if (error instanceof LedgerError && error.reason === ClientReason.NO_CLUSTER && !this.closed) return error;
      throw error;
    }
  }

  close(): void {
    this.closed = true;
    this.closeController.abort();
    this.stopRefreshing();
    for (const entry of this.entries.values()) entry.connection.close();
    this.entries.clear();
  }

  private add(address: string, seed: boolean): Entry {
    const connection = this.options.environment.connect(address, {
      leaderNamed: (name) => this.handleLeaderHint(name),
      admit: (from, clusterId) => this.admit(from, clusterId),
    });
    const entry: Entry = { connection, seed, listed: undefined, reach: 'assumed', failures: 0, avoidUntil: 0 };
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
    if (entry.reach === 'doubted') return false;
    return entry.avoidUntil === 0 || entry.avoidUntil <= this.options.environment.now();
  }

  /**
   * Whether calls may go to a server now. A lost connection is restored in the background while another server is
   * connected. The server may have moved, and a call would wait in vain for an address from a stale cache of names.
   */
  private takesCalls(entry: Entry): boolean {
    if (!this.isHealthy(entry)) return false;
    if (entry.connection.isReady || (entry.reach === 'assumed' && entry.failures === 0)) return true;
    const isUsable = (other: Entry): boolean =>
      other.connection.isReady && other.reach === 'answered' && this.isHealthy(other);
    if (![...this.entries.values()].some(isUsable)) return true;
    if (entry.isReconnecting !== true) void this.reconnect(entry);
    return false;
  }

  private async reconnect(entry: Entry): Promise<void> {
    entry.isReconnecting = true;
    await this.probe([entry]);
    entry.isReconnecting = false;
    if (entry.connection.isReady && !this.closed) this.options.onRefresh();
  }

  /**
   * Picks a healthy server in round-robin order. The first choice is a server that satisfies `preferred`, then a listed
   * member, then a seed address that has answered, then any other. If no server is healthy,
   * picks the server whose avoidance period ends first.
   */
  private pick(isPreferred: (entry: Entry) => boolean): ServerConnection {
    const healthyEntries: Entry[] = [];
    for (const entry of this.entries.values()) if (this.takesCalls(entry)) healthyEntries.push(entry);
    const tiers = [
      isPreferred,
      (entry: Entry) => entry.listed !== undefined,
      (entry: Entry) => entry.reach === 'answered',
      () => true,
    ];
    for (const tier of tiers) {
      const candidates = healthyEntries.filter(tier);
      if (candidates.length > 0) return candidates[this.roundRobinCounter++ % candidates.length]!.connection;
    }
    const soonestAvailable = [...this.entries.values()]
      .filter(({ reach }) => reach !== 'doubted')
      .sort((a, b) => a.avoidUntil - b.avoidUntil)[0];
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
    if (this.closed) return;
    const isFirst = this.refreshedAt === -Infinity;
    this.updateServers(answer);
    const doubted = [...this.entries.values()].filter(({ reach }) => reach === 'doubted');
    if (isFirst && doubted.length > 0) await this.waitAtMost(this.probe(doubted), FIRST_PROBE_WAIT_MS);
  }

  /** Finds out which of the servers answer, and records it in their entries. */
  private async probe(entries: readonly Entry[]): Promise<void> {
    await Promise.allSettled(entries.map((entry) => this.fetchServersFrom(entry)));
  }

  private async fetchServersFrom(entry: Entry): Promise<ServerList> {
    try {
      const { address, isReady } = entry.connection;
      if (entry.reach === 'doubted' && !isReady)
        await this.options.environment.checkPort?.(address, DISCOVERY_TIMEOUT_MS, this.closeController.signal);
      const response: GetServersResponse = await entry.connection.unary(GET_SERVERS_METHOD, {}, DISCOVERY_TIMEOUT_MS);
      this.answered(entry.connection);
      this.rulesVersion = Math.max(this.rulesVersion, response.rules_version);
      if (response.ledger_partitions > 1)
        this.placement = {
          partitions: response.ledger_partitions,
          hasKeys: response.placement_keys,
          placesIds: response.places_ids,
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
   * to reach. Failures say nothing about a leader that this client has never reached.
   */
  private hasHealthyLeader(servers: readonly ServerView[]): boolean {
    const leader = servers.find((server) => server.isLeader);
    if (!leader) return false;
    const entry = this.entries.get(leader.address);
    return entry === undefined || entry.reach === 'doubted' || this.isHealthy(entry);
  }

  private updateServers({ servers, partitionLeaders }: ServerList): void {
    for (const entry of this.entries.values()) entry.listed = undefined;
    const isOutside = !servers.some(({ address }) => this.options.addresses.includes(address));
    for (const server of servers) {
      const entry = this.entries.get(server.address) ?? this.add(server.address, false);
      entry.listed = server;
      if (isOutside && entry.reach === 'assumed') entry.reach = 'doubted';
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
