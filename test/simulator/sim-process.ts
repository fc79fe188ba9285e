import type { GroupEnvironment } from '../../src/group/group-environment';
import { GroupRuntime, type GroupOptions } from '../../src/group/group-runtime';
import type { GroupStorage } from '../../src/group/storage/group-storage';
import type { RepairPeers } from '../../src/group/storage/log-repair';
import { PEER_CALLS } from '../../src/group/peers/peer-calls';
import { LedgerState } from '../../src/ledger/state';
import { IdMemory } from '../../src/row-store/levels/id-memory';
import { DataDirectory, FIRST_GROUP } from '../../src/node/data/data-directory';
import { LedgerGroups } from '../../src/node/groups/ledger-groups';
import { NodeGroups } from '../../src/node/groups/node-groups';
import { ClusterView } from '../../src/node/membership/cluster-view';
import { JoinService } from '../../src/node/membership/join-service';
import { MembershipLoop } from '../../src/node/membership/membership-loop';
import { TopologyWatch } from '../../src/group/topology';
import { NodeBackend } from '../../src/node/backend/node-backend';
import { PeerAddresses } from '../../src/node/peers/peer-addresses';
import { repairPeers } from '../../src/node/peers/repair-peers';
import type { EventLog } from '../../src/platform/environment';
import { IntervalTimers } from '../../src/platform/interval-timers';
import type { Configuration, NodeId } from '../../src/raft/core';
import { Replica } from '../../src/raft/replica/replica';
import type { ReplicaOptions } from '../../src/raft/replica/replica-options';
import { LevelStableStore } from '../../src/raft/stable';
import { FileKeyValues } from '../raft/stable/file-key-values';
import type { FaultyFiles } from '../support/faulty-files';
import { auditInBackground } from './background-audit';
import type { ProcessLife } from './process-life';
import { simConsumerCoordinator } from './sim-consumer-coordinator';
import { SimServer } from './sim-server';
import { SimGossip } from './sim-gossip';
import type { SimNode } from './sim-node';
import { SimTransport } from './sim-transport';
import { expectNewer } from './snapshot-checks';
import type { SimWorld } from './sim-world';
import { MILLISECOND } from './virtual-time';
import { type MemberParts } from '../../src/node/backend/serving-state';

const DATA_DIR = '/node';
const EMPTY_READER = new LedgerState().reader;

/** One process of the real server on a simulated machine, wired in the same way as in `ledger-node.ts`. */
export class SimProcess {
  readonly transport: SimTransport;
  private readonly gossip: SimGossip;
  private readonly environment: GroupEnvironment;
  private readonly service: NodeBackend;
  private readonly cluster: ClusterView;
  private idMemory: IdMemory | undefined;
  private parts: MemberParts | undefined;
  private first: GroupRuntime | undefined;
  private others: NodeGroups | undefined;

  constructor(
    private readonly world: SimWorld,
    private readonly machine: SimNode,
    private readonly life: ProcessLife,
    private readonly fatal: (error: unknown) => void,
  ) {
    const { clock, scheduler, timers } = life;
    this.environment = { clock, scheduler, maintenance: scheduler, after: timers.after, random: machine.random };
    this.gossip = new SimGossip(world, machine);
    this.transport = new SimTransport(world, machine, life);
    this.cluster = new ClusterView({
      configuration: () => this.first!.replica.status().configuration,
      gossip: () => this.gossip.members(),
      leaderId: () => this.first!.replica.leaderId,
    });
    this.service = new NodeBackend({
      parts: () => this.parts,
      time: timers,
      info: () => ({ clusterId: machine.clusterId, nodeId: machine.id, nodeName: machine.name, version: '0.0.0' }),
      emptyReader: EMPTY_READER,
      signingKey: () => undefined,
      metricsText: () => Promise.resolve(''),
      projectionStatus: () => ({ state: 'off', lagRecords: 0 }),
    });
  }

  /** Resolves when the node is participating. A node without a cluster first waits to be admitted to one. */
  async start(): Promise<void> {
    const { machine, life, service, transport } = this;
    const data = await openData(machine.disk);
    await this.enterCluster(data);
    const addresses = new PeerAddresses(machine.id, transport);
    const ledgerGroups = data.partitions > 1 ? this.ledgerGroups(data.partitions) : undefined;
    const scheduler = new IntervalTimers(life.scheduler);
    const optionsOf = (group: number): GroupOptions => ({
      ...this.groupOptions(group, data, addresses),
      guards: ledgerGroups?.guardsOf(group),
      scheduler,
    });
    const first = await GroupRuntime.open(optionsOf(FIRST_GROUP));
    this.first = first;
    // With one partition, any other groups would belong to streams, which are not simulated.
    const others = ledgerGroups && this.otherGroups(first, data, optionsOf);
    this.others = others;
    others?.start();
    const consumers = simConsumerCoordinator(first, machine, life, transport);
    this.parts = { first, others, partitionCount: data.partitions, cluster: this.cluster, consumers };
    ledgerGroups?.start();
    service.state.startServing();
    const door = new SimServer(service, life.timers, (error) => machine.unforeseen(error));
    const open = machine.members[FIRST_GROUP]!.running;
    if (!open || !life.isAlive) return;
    machine.running = { ...open, first, others, writes: first.writes, service, door, consumers };
    this.membership(data, first, addresses).start();
    if (this.world.options.audit) auditInBackground(service, life, (error) => this.world.fail(error));
  }

  private async enterCluster(data: DataDirectory): Promise<void> {
    const { machine, world, life, transport } = this;
    const { name } = machine;
    if (!data.stable.identity) {
      const identity = { clusterId: '', nodeName: name, nodeId: machine.newId(), createdAt: 0, partitions: 0 };
      await data.stable.initialise(identity);
    }
    machine.id = data.nodeId;
    machine.clusterId = data.clusterId;
    world.named(machine);
    const joinService = new JoinService({
      identity: () => ({
        clusterId: data.clusterId,
        nodeId: data.nodeId,
        name,
        rpcAddr: machine.rpcAddr,
        rulesVersion: machine.rules.newest,
      }),
      save: (adoption) => data.joinCluster(adoption),
    });
    transport.handle(PEER_CALLS.identify, (call) => joinService.identify(call));
    transport.handle(PEER_CALLS.adopt, (call) => joinService.adopt(call));
    transport.handle(PEER_CALLS.refuse, (call) => joinService.refuse(call));
    if (data.clusterId !== '') return;
    life.events.info({}, 'waits to be taken in');
    machine.clusterId = (await joinService.waitForAdoption()).clusterId;
  }

  private groupOptions(group: number, data: DataDirectory, addresses: PeerAddresses): GroupOptions {
    const { world, machine, life, cluster } = this;
    const { storage, limits, timing } = world.settings;
    const ticksToMs = (ticks: number): number => ticks * timing.tickMs;
    return {
      group,
      config: {
        ...storage,
        dataDir: DATA_DIR,
        catchUpBytes: limits.catchUpBytes,
        heartbeatInterval: ticksToMs(timing.heartbeatTicks),
        electionTimeout: [ticksToMs(timing.electionTicks[0]), ticksToMs(timing.electionTicks[1])],
      },
      data,
      transport: this.transport,
      peers: this.repairPeers(group, data, addresses),
      events: life.events,
      fatal: this.fatal,
      rules: machine.rules,
      ids: { ...world.settings.ids, levelSizes: world.settings.levelSizes },
      idMemory: (this.idMemory ??= new IdMemory(world.settings.idMemoryBytes)),
      nameOf: (id) => world.nameOf(id),
      onMember: (server) => addresses.addIfUnknown(server),
      livePeers: () => cluster.livePeers(machine.id),
      environment: this.environment,
      createReplica: (options, opened) => this.observedReplica(options, opened),
    };
  }

  /** Creates a replica with this run's small limits, which reports its actions to the checks and the trace. */
  private observedReplica(options: ReplicaOptions, storage: GroupStorage): Replica {
    const { world } = this;
    const { listener, snapshots, limits } = options;
    const member = this.machine.members[options.group]!;
    const replica: Replica = new Replica({
      ...options,
      machine: world.observed(member, storage.machine),
      limits: { ...world.settings.limits, sharedQueue: limits.sharedQueue },
      timing: world.settings.timing,
      snapshots: {
        ...snapshots,
        install: (meta) => {
          world.counts.add('snapshot installed');
          expectNewer(member, meta, replica);
          return snapshots.install(meta);
        },
      },
      listener: {
        ...listener,
        leaderChanged: (leader, term) => {
          world.trace.add(member.name, `leader of term ${term}: ${world.nameOf(leader)}`);
          listener.leaderChanged(leader, term);
        },
        configurationChanged: (configuration) => {
          world.trace.add(member.name, `configuration: ${describe(configuration, world)}`);
          listener.configurationChanged(configuration);
        },
      },
    });
    member.running = { storage, replica };
    world.started(this.machine, member, storage);
    return replica;
  }

  private otherGroups(
    first: GroupRuntime,
    data: DataDirectory,
    optionsOf: (group: number) => GroupOptions,
  ): NodeGroups {
    const { world, machine, cluster, service } = this;
    const topology = new TopologyWatch({
      replica: first.replica,
      alive: () => cluster.alive(),
      details: { zoneOf: () => undefined, isKnown: () => true },
      replaceFailedAfterMs: world.settings.replaceFailedAfterMs,
      now: () => this.life.clock.monotonicMs(),
    });
    return new NodeGroups({
      topology: () => topology.observe(),
      first,
      data,
      optionsOf,
      livePeers: () => cluster.livePeers(data.nodeId),
      retentionBytes: world.settings.storage.retentionBytes,
      alive: () => cluster.alive().add(data.nodeId),
      canHostStreams: () => true,
      assertRunning: () => void service.state.running(),
      emptyReader: EMPTY_READER,
      onOpen: () => undefined,
      events: this.eventsReporting((error) => machine.groupFailed(this.life, error)),
      environment: this.environment,
    });
  }

  private ledgerGroups(count: number): LedgerGroups {
    const { world, machine, life, service } = this;
    return new LedgerGroups({
      count,
      group: (partition) => (partition === FIRST_GROUP ? this.first : this.others?.get(partition)),
      port: (partition) => world.lateSteps.around(service.ledger.partition(partition), partition, life),
      source: service.state,
      emptyReader: EMPTY_READER,
      scheduler: life.scheduler,
      events: this.eventsReporting((error) => machine.unforeseen(error)),
      time: life.timers,
      responseTimeoutMs: world.settings.responseTimeoutMs,
    });
  }

  /**
   * Reports errors from components that only log them and retry, which would otherwise hide them from the simulation.
   */
  private eventsReporting(report: (error: unknown) => void): EventLog {
    const { events } = this.life;
    return {
      ...events,
      error: (fields, message) => {
        events.error(fields, message);
        if (this.life.isAlive) report(fields['err']);
      },
    };
  }

  private membership(data: DataDirectory, group: GroupRuntime, addresses: PeerAddresses): MembershipLoop {
    const { life, gossip, transport } = this;
    return new MembershipLoop({
      data,
      group,
      addresses,
      gossip,
      transport,
      events: life.events,
      partitions: data.partitions,
      otherServers: () => this.others?.servers ?? [],
      clock: life.clock,
      scheduler: life.scheduler,
    });
  }

  private repairPeers(group: number, data: DataDirectory, addresses: PeerAddresses): RepairPeers {
    const { life, gossip, transport } = this;
    const peers = repairPeers({
      group,
      config: { startJoinAddrs: ['n1:2'] },
      data,
      gossip: () => gossip.members(),
      addresses,
      transport,
      stopSignal: new AbortController().signal,
    });
    return { ...peers, pause: (ms) => life.sleep(ms * MILLISECOND) };
  }
}

/** Creates the data directory of a bootstrap member. */
export async function formatMember(world: SimWorld, machine: SimNode, configuration: Configuration): Promise<void> {
  const { clusterId, partitions } = world;
  const data = await openData(machine.disk);
  await data.stable.initialise({ clusterId, nodeName: machine.name, nodeId: machine.id, createdAt: 0, partitions });
  await data.createGroup(FIRST_GROUP, configuration);
  await data.close();
}

async function openData(files: FaultyFiles): Promise<DataDirectory> {
  const stable = await LevelStableStore.open({
    dataDir: DATA_DIR,
    files,
    openKeyValues: () => FileKeyValues.open(files),
  });
  return DataDirectory.wrap(DATA_DIR, files, stable);
}

function describe({ voters, votersOutgoing, learners }: Configuration, world: SimWorld): string {
  const names = (ids: readonly NodeId[]): string => ids.map((id) => world.nameOf(id)).join(' ');
  const leaving = votersOutgoing.length > 0 ? `, until now ${names(votersOutgoing)}` : '';
  return `${names(voters)} vote${leaving}${learners.length > 0 ? `, ${names(learners)} learn` : ''}`;
}
