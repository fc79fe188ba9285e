import { GroupRuntime, type GroupOptions } from '../../group/group-runtime';
import { RemoteGroup, type RemoteGroupOptions } from '../../group/peers/remote-group';
import { type GroupEnvironment, systemEnvironment } from '../../group/group-environment';
import type { CatalogReader, LedgerReader } from '../../ledger/reader';
import { REPLICAS } from '../../ledger/metadata/replication';
import type { StreamRetention } from '../../ledger/metadata/stream-retention';
import { localPosition, type MemberPosition } from '../../group/peers/member-position';
import { NodeError } from '../../errors/node-error';
import { type GroupPort } from '../../group/node-port';
import { prepareOnMember } from '../../group/storage/remote-backup';
import { backupFromMember } from '../../group/peers/peer-backup';
import { type CallMember, encodeJson, PEER_CALLS } from '../../group/peers/peer-calls';
import type { EventLog } from '../../platform/environment';
import { IntervalTimers } from '../../platform/interval-timers';
import type { Message, NodeId, Server } from '../../raft/core';
import { CallError } from '../../raft/transport';
import type { Topology } from '../../group/topology';
import type { DataDirectory } from '../data/data-directory';
import { CatalogWatch } from './catalog-watch';
import { GroupBudgets, IDLE_CACHE_BYTES } from './group-budgets';
import { GroupPlacer } from './group-placer';
import { GroupNotifier } from './group-notifier';
import { GroupRetention } from './group-retention';
import { GroupSet } from './group-set';
import { HeldPartitions } from './held-partitions';
import { LedGroups } from './led-groups';
import { type StreamBackup } from './node-backup';
import { obstacleToRemoving } from './removal-check';
import { ACCESS_CONTROL_VERSION } from '../../ledger/commands/versions';

interface NodeGroupsOptions {
  /** Group 0, which contains the catalog. */
  readonly first: GroupRuntime;
  readonly data: DataDirectory;
  readonly optionsOf: (group: number) => GroupOptions;
  /** The other members of the cluster, live ones first. */
  readonly livePeers: () => readonly NodeId[];
  /** The members that are alive, according to gossip. */
  readonly alive: () => ReadonlySet<NodeId>;
  /** See TopologyWatch.observe. */
  readonly topology: () => Topology | undefined;
  /** Returns true if a member of the cluster may host streams. */
  readonly canHostStreams: (server: Server) => boolean;
  /** Size limit for the logs of all groups other than group 0 together, or undefined for no limit. */
  readonly retentionBytes: number | undefined;
  /** Whether the catalog may still lack changes from before this node started. */
  readonly isCatalogStale?: () => boolean;
  /** Throws a NodeError if this node is not serving calls. */
  readonly assertRunning: () => void;
  /** The empty state that is used for a group that this node does not host. */
  readonly emptyReader: LedgerReader;
  /** Called when a group is opened, before any of its log can be dropped. */
  readonly onOpen: (group: GroupRuntime) => void;
  readonly events: EventLog;
  /** Defaults to the system's clock and timers. */
  readonly environment?: GroupEnvironment;
}

const CATCH_UP_TIMEOUT_MS = 30_000;
const QUERY_TIMEOUT_MS = 2_000;
/** Timeout of a probe of a node that gossip does not list as alive. It must fit well into one attempt of a client. */
const SHORT_PROBE_TIMEOUT_MS = 300;
const LEAVE_POLL_INTERVAL_MS = 50;

/** Runs all groups other than group 0, according to the catalog in group 0. */
export class NodeGroups {
  readonly partitions: HeldPartitions;
  private readonly groupSet: GroupSet;
  private readonly placer: GroupPlacer;
  private readonly ledGroups: LedGroups;
  private readonly catalogWatch: CatalogWatch;
  private readonly environment: GroupEnvironment;
  private readonly maintenanceTimers: IntervalTimers;
  private readonly notifier: GroupNotifier<GroupRuntime>;
  private readonly budgets: GroupBudgets;
  private readonly retention = new GroupRetention();
  private members: readonly Server[] = [];
  private readonly ports = new Map<number, RemoteGroup>();

  constructor(private readonly options: NodeGroupsOptions) {
    const { first, data, alive, canHostStreams, events, environment = systemEnvironment } = options;
    const { scheduler, maintenance: maintenanceTimers } = environment;
    this.environment = environment;
    this.maintenanceTimers = new IntervalTimers({ ...scheduler, every: (...job) => maintenanceTimers.every(...job) });
    this.notifier = new GroupNotifier(() => this.groupSet.all(), scheduler);
    const catalog = (): CatalogReader => first.machine.reader.catalog;
    this.budgets = new GroupBudgets(options.retentionBytes);
    const servers = (): readonly Server[] => first.replica.status().configuration.servers;
    const caughtUp = (): Promise<void> => first.replica.linearizable(CATCH_UP_TIMEOUT_MS);
    this.partitions = this.heldPartitions();
    this.groupSet = new GroupSet({
      data,
      catalog,
      servers,
      caughtUp,
      open: (group) => this.open(group),
      hasLeft: (group) => this.hasLeft(group),
      now: () => environment.clock.monotonicMs(),
      events,
    });
    this.placer = new GroupPlacer({
      replica: first.replica,
      catalog,
      members: () => servers().map(({ id }) => id),
      nodes: () => servers().flatMap((server) => (canHostStreams(server) ? [server.id] : [])),
      alive,
      topology: options.topology,
      isSpread: () => this.isSpread,
      membersOf: async (group) => (await this.committedPosition(group))?.members,
      // A new cluster begins under rules version 1, which would refuse the placements of the other partitions.
      partitions: () => (first.machine.rulesVersion >= ACCESS_CONTROL_VERSION ? data.partitions : 1),
      events,
    });
    this.ledGroups = new LedGroups({
      groups: () => this.groupSet.all(),
      self: data.nodeId,
      catalog,
      configuration: () => first.replica.status().configuration,
      isSpread: () => this.isSpread,
      caughtUp,
      events,
      environment,
    });
    this.catalogWatch = new CatalogWatch({
      catalog,
      membershipIndex: () => first.replica.status().configurationIndex,
      appliedSignal: first.appliedSignal,
      onStep: () => this.step(),
      environment,
    });
  }

  private heldPartitions(): HeldPartitions {
    const { first, data, assertRunning } = this.options;
    return new HeldPartitions({
      count: data.partitions,
      self: data.nodeId,
      first: () => first.machine.reader,
      open: (partition) => this.get(partition),
      // A partition of the ledger exists even if it has not been placed yet.
      remoteOptions: (partition) => ({ ...this.remoteOptions(partition), assertRunning }),
    });
  }

  /** True if each ledger partition is on REPLICAS nodes. False if each is on all nodes. */
  get isSpread(): boolean {
    return this.options.first.machine.reader.replication()?.replicas === REPLICAS;
  }

  /** The members of all groups other than group 0. Some of these members may have left the cluster. */
  get servers(): readonly Server[] {
    return this.members;
  }

  start(): void {
    this.catalogWatch.start();
  }

  async stop(): Promise<void> {
    this.notifier.stop();
    await this.catalogWatch.stop();
    await this.groupSet.stop();
  }

  /** Returns a group, or undefined if it is not open on this node. */
  get(group: number): GroupRuntime | undefined {
    return this.groupSet.get(group);
  }

  /** Returns the groups that are open on this node. */
  all(): Iterable<GroupRuntime> {
    return this.groupSet.all();
  }

  /** Returns the port for a group that is not open on this node. */
  remotePort(group: number): GroupPort {
    return this.portToGroup(group);
  }

  /** Prepares the backup of a stream's group on another node. Rejects with a NodeError. */
  async backupElsewhere(group: number, timeoutMs: number): Promise<StreamBackup> {
    const { transport } = this.options.optionsOf(group);
    const call: CallMember = (to, method, body, callMs) =>
      transport.call(to, group, method, body, { timeoutMs: callMs });
    const prepared = await prepareOnMember(group, this.peersInGroup(group), call, timeoutMs);
    return prepared ?? { beginOnOlderNode: () => backupFromMember(this.peersInGroup(group), call, timeoutMs) };
  }

  /** Wakes all readers that are waiting for a record. Called when this node stops. */
  wake(): void {
    for (const port of this.ports.values()) port.notify();
    this.partitions.wake();
    for (const { appliedSignal } of this.groupSet.all()) appliedSignal.notify();
  }

  receive(group: number, message: Message): void {
    this.groupSet.get(group)?.replica.receive(message);
  }

  unreachable(peer: NodeId): void {
    this.notifier.notify(`unreachable ${peer}`, ({ replica }) => replica.unreachable(peer));
  }

  linkChanged(peer: NodeId): void {
    this.notifier.notify(`linkChanged ${peer}`, ({ replica }) => replica.linkChanged(peer));
  }

  peerGone(peer: NodeId): void {
    this.notifier.notify(`peerGone ${peer}`, ({ replica }) => replica.peerGone(peer));
  }

  /**
   * Hands over leadership of all groups. Never rejects, because a group whose handover fails simply elects a new
   * leader.
   */
  async handOverBeforeStop(timeoutMs: number): Promise<void> {
    const handOver = async (group: GroupRuntime): Promise<void> => {
      try {
        await group.handOverBeforeStop(timeoutMs);
      } catch (error) {
        this.options.events.debug({ group: group.id, err: error }, 'leadership was not handed over');
      }
    };
    await Promise.all([...this.groupSet.all()].map(handOver));
  }

  /**
   * Keeps this node running after it was removed from the cluster, until no group needs the node any more or the
   * deadline passes. A group with two voters needs both voters to commit the removal of either one. A larger group may need
   * this node too, because its other members may be removed at the same time.
   */
  async leave(timeoutMs: number): Promise<void> {
    const { clock } = this.environment;
    const deadline = clock.monotonicMs() + timeoutMs;
    for (const group of [...this.groupSet.all()]) {
      while (clock.monotonicMs() < deadline && !(await this.hasLeft(group.id))) {
        // Hand over leadership. This node's catalog is no longer updated, so this node cannot know which members the
        // group should have.
        if (group.replica.isLeader) await group.leadership.handOver('', QUERY_TIMEOUT_MS).catch(ignoreNodeError);
        await group.leaderSignal.next(LEAVE_POLL_INTERVAL_MS);
      }
    }
  }

  /** Explains which partition still needs the member with this name or id. Resolves to undefined if none does. */
  async obstacleToRemoving(name: string): Promise<string | undefined> {
    const { first } = this.options;
    const { configuration } = first.replica.status();
    const node = configuration.servers.find((server) => server.name === name || server.id === name);
    if (!node) return undefined;
    return obstacleToRemoving(node, {
      configuration,
      partitions: first.machine.reader.catalog.groups(),
      isSpread: this.isSpread,
      responds: (id) => this.responds(id),
      membersOf: (group) => this.knownPosition(group),
    });
  }

  private async responds(id: NodeId): Promise<boolean> {
    const { first, data, optionsOf, alive } = this.options;
    if (id === data.nodeId) return true;
    try {
      await optionsOf(first.id).transport.call(id, first.id, PEER_CALLS.identify, encodeJson({}), {
        timeoutMs: alive().has(id) ? QUERY_TIMEOUT_MS : SHORT_PROBE_TIMEOUT_MS,
      });
      return true;
    } catch (error) {
      if (error instanceof CallError) return false;
      throw error;
    }
  }

  /** Like `committedPosition`, but if the group has no leader, returns what any of its replicas has applied. */
  private async knownPosition(group: number): Promise<MemberPosition | undefined> {
    const committed = await this.committedPosition(group);
    if (committed) return committed;
    const local = this.get(group);
    return local
      ? localPosition(local, {}, QUERY_TIMEOUT_MS)
      : this.portToGroup(group).anyPosition(QUERY_TIMEOUT_MS).catch(ignoreNodeError);
  }

  /** Returns the group's committed position and members, or undefined if no member responds or there is no leader. */
  private async committedPosition(group: number): Promise<MemberPosition | undefined> {
    const local = this.get(group);
    const query = { consistency: { level: 'LINEARIZABLE' } } as const;
    try {
      const position = local?.replica.isLeader
        ? localPosition(local, query, QUERY_TIMEOUT_MS)
        : this.newestPosition(group);
      return await position;
    } catch (error) {
      if (error instanceof NodeError) return undefined;
      throw error;
    }
  }

  private newestPosition(group: number): Promise<MemberPosition> {
    return this.portToGroup(group).newestPosition(QUERY_TIMEOUT_MS);
  }

  /**
   * Returns true if the group lists neither this node's id nor this node's name. The name matters because a node that
   * loses its stored votes gets a new id, although the node keeps its log. Until the new id is added to the group, only
   * the name identifies the node in the group.
   */
  private async hasLeft(group: number): Promise<boolean> {
    const { nodeId, nodeName } = this.options.data;
    try {
      const { members, names } = await this.newestPosition(group);
      return !members.includes(nodeId) && !names.includes(nodeName);
    } catch (error) {
      if (error instanceof NodeError) return false;
      throw error;
    }
  }

  private portToGroup(group: number): RemoteGroup {
    const port = this.ports.get(group) ?? new RemoteGroup(this.remoteOptions(group));
    this.ports.set(group, port);
    return port;
  }

  private remoteOptions(group: number): RemoteGroupOptions {
    const { first, data, optionsOf, emptyReader, events } = this.options;
    const { transport, nameOf, config } = optionsOf(group);
    return {
      group,
      self: data.nodeId,
      clusterId: () => data.clusterId,
      members: () => this.peersInGroup(group),
      local: () => this.get(group),
      open: () => this.get(group),
      assertRunning: () => {
        this.options.assertRunning();
        if (!first.machine.reader.catalog.group(group)) throw groupGoneError(group);
      },
      call: (to, method, body, timeoutMs) => transport.call(to, group, method, body, { timeoutMs }),
      nameOf,
      emptyReader,
      events,
      environment: this.environment,
      electionTimeoutMs: config.electionTimeout[1],
    };
  }

  /** The other members of the group, live ones first. */
  private peersInGroup(group: number): NodeId[] {
    const { first, livePeers } = this.options;
    const members = first.machine.reader.catalog.group(group)?.members ?? [];
    return livePeers().filter((id) => members.includes(id));
  }

  private step(): void {
    this.partitions.step();
    this.groupSet.reconcile();
    const { catalog } = this.options.first.machine.reader;
    for (const group of this.ports.keys()) if (!catalog.group(group)) this.ports.delete(group);
    this.budgets.divide([...this.groupSet.all()], (group) => this.ownRetention(group) !== undefined);
    void this.placer.step();
    void this.ledGroups.step();
    const members = new Map<NodeId, Server>();
    for (const { id, machine, replica, rulesUpgrade } of this.groupSet.all()) {
      // Group 0 activates new rules first. Until group 0 has done so, polling the members of each group would only keep
      // quiescent groups awake.
      const { rulesVersion } = this.options.first.machine;
      // Ledger partitions upgrade even if a member is down, because writes wait until all ledger partitions have the
      // same rules version.
      if (machine.rulesVersion < rulesVersion || machine.oldPosts.awaitsOldRefusals)
        void rulesUpgrade.step({ version: rulesVersion, asksMembers: id >= this.options.data.partitions });
      for (const server of replica.status().configuration.servers)
        if (server.rpcAddr !== '') members.set(server.id, server);
    }
    this.members = [...members.values()];
  }

  private ownRetention(group: number): StreamRetention | undefined {
    const { first, isCatalogStale } = this.options;
    return this.retention.of(group, isCatalogStale?.() ? undefined : first.machine.reader.catalog);
  }

  private async open(group: number): Promise<GroupRuntime> {
    const options = this.options.optionsOf(group);
    const { budgets } = this;
    const ownRetention = (): StreamRetention | undefined => this.ownRetention(group);
    const openedGroup = await GroupRuntime.open({
      ...options,
      livePeers: () => this.peersInGroup(group),
      // Ignore these members' addresses. After a disk was replaced, the configuration may still list the old node id at
      // the address that the new node uses. See PeerAddresses.
      onMember: () => undefined,
      config: {
        ...options.config,
        cacheBytes: IDLE_CACHE_BYTES,
        get retentionBytes() {
          return ownRetention() ? undefined : budgets.groupLogBytes;
        },
      },
      ownRetention,
      sharedQueue: budgets.queue,
      events: eventsOf(group, options.events),
      disk: this.options.first.space,
      syncs: this.options.first.syncs,
      peerMonitor: this.options.first.peerMonitor,
      maintenance: this.maintenanceTimers,
    });
    this.partitions.onOpen(openedGroup);
    this.options.onOpen(openedGroup);
    return openedGroup;
  }
}

/** Ignores a NodeError. Meant for callers that retry anyway. */
function ignoreNodeError(error: unknown): undefined {
  if (!(error instanceof NodeError)) throw error;
}

/** Returns a retryable error for a group that was deleted. The retry then reports that the stream does not exist. */
function groupGoneError(group: number): NodeError {
  const message = `Group ${group} is no longer in the cluster; try again.`;
  return new NodeError('NOT_READY', message, { retryAfterMs: QUERY_TIMEOUT_MS });
}

/**
 * Returns a logger that adds the group number to every event. It logs info events at debug level, because a node may
 * have a thousand groups.
 */
function eventsOf(group: number, events: EventLog): EventLog {
  return {
    debug: (fields, message) => events.debug({ group, ...fields }, message),
    info: (fields, message) => events.debug({ group, ...fields }, message),
    warn: (fields, message) => events.warn({ group, ...fields }, message),
    error: (fields, message) => events.error({ group, ...fields }, message),
  };
}
