import type { fork } from 'node:child_process';
import { type GrpcServer } from '../api/grpc/server';
import { type HttpServer } from '../api/http/server';
import { Archive } from '../archive/archive';
import { type NodeArchiver } from '../archive/node-archiver';
import { formatAddress, type Address } from '../discovery/address';
import { Gossip } from '../discovery/gossip';
import { ObservedAddresses } from '../discovery/observed-addresses';
import { Rules } from '../ledger/rules-versions';
import { LedgerState } from '../ledger/state';
import { systemClock, systemRandom, systemScheduler, type EventLog } from '../platform/environment';
import { messageOf } from '../platform/error-text';
import type { Configuration } from '../raft/core';
import { ReplayBudget } from '../raft/replica/replay-budget';
import type { Identity } from '../raft/transport';
import { createFirstLedger, needsFirstLedger } from '../group/first-ledger';
import { ClusterView } from './membership/cluster-view';
import { type NodeConfig } from './config/node-config';
import { DataDirectory, FIRST_GROUP } from './data/data-directory';
import { NodeCertificates } from './certificates';
import { keepLogForConsumers } from './consumer-retention';
import { openConsumerCoordinator } from './consumers';
import { Moments } from '../group/moments';
import type { CopyCheck } from './copies/copy-check';
import { DuplicateGuard } from './copies/duplicate-guard';
import { answerVouches, askForVouch, openCopyCheck } from './copies/vouching';
import { createArchiver } from './archiving';
import { NodeAudit } from './auditing';
import { ApiServers } from './api-servers';
import { gossipTags, isolatingSocket, loadKeyring } from './membership/gossip-setup';
import type { DryRunOptions } from '../group/dry-run/dry-run-manager';
import { GroupRuntime, type GroupOptions } from '../group/group-runtime';
import { reachedLimit } from '../group/partition-limits';
import { deleteConfirmation } from './data/confirmation-file';
import { ClusterEntry } from './membership/cluster-entry';
import type { AskOperator } from './membership/confirmation';
import { StrayGuard } from './membership/stray-guard';
import { TopologyWatch } from '../group/topology';
import { bootstrapMode, memberDetails } from './membership/introduction';
import { JoinService } from './membership/join-service';
import { LedgerGroups } from './groups/ledger-groups';
import { NodeGroups } from './groups/node-groups';
import { OtherClusters } from './health/network-checks';
import { BrokenInvariants } from './health/broken-invariants';
import { ClusterHealth, serveHealth } from './health/cluster-health';
import { diskRoom, memoryRoom, partitionRooms, type Room, ROOM_SAMPLE_INTERVAL_MS, TimeLeft } from './health/time-left';
import { startupProblems } from './health/node-problems';
import { NodeScrub } from './data/node-scrub';
import type { DamagedFile } from '../log/repair/file-repairs';
import { Lifecycle } from './lifecycle';
import { MembershipLoop } from './membership/membership-loop';
import { loadNodeKey, type NodeKey, temporaryNodeKey } from './data/node-key';
import { ObservedAddressFile } from './data/observed-address-file';
import { MomentRecorder } from './data/recorded-moments';
import { OutlineFiles } from './data/outline-files';
import { idMemoryFor } from './memory/id-budget';
import { MemoryMonitor } from './memory/memory-monitor';
import { exchangeMemoryNotices } from './memory/memory-notices';
import { ProcessMemory } from './memory/process-memory';
import { NodeMetrics } from './metrics';
import { metricsSource } from './metrics-source';
import { NodeBackend } from './backend/node-backend';
import type { MemberParts } from './backend/serving-state';
import { ownPageUrl, PeerDetails } from './peers/peer-details';
import { openCallForwarding } from './peers/call-forwarding';
import { PeerAddresses } from './peers/peer-addresses';
import { expectProjection, idleHistoryForBackup, type NodeProjection, startProjection } from './projection';
import { shareSeenCertificates } from './peers/seen-certificates';
import { fenceAll, ReconciliationLocks } from './peers/reconciliation-locks';
import { TurnFence } from '../group/turn-fence';
import { type LeaderGuards } from '../group/write';
import { systemTimeouts } from '../platform/timers';
import { repairPeers } from './peers/repair-peers';
import { openRpcPort, type RpcPort } from './rpc-port';
import type { IdMemory } from '../row-store/levels/id-memory';
import { StartupError } from '../platform/startup-error';
import { IntervalTimers } from '../platform/interval-timers';
import { maintenanceTimers, repeatWithoutOverlap } from '../platform/maintenance-timers';
import { sleep, waitAtMost } from '../platform/waiting';
import { CallMonitor } from './tracing/call-monitor';
import { NodeTracer } from './tracing/node-tracer';
import { SpanExporter } from './tracing/span-exporter';
import { programVersion } from '../platform/program-version';
import { WebhookDispatcher } from '../webhooks/webhook-dispatcher';
import { isLoopback } from '../platform/loopback';
import { reserveBytesFor } from '../platform/disk-space';

/**
 * Overrides for parts of the node. Tests use them to simulate older versions and to set smaller file sizes and other
 * limits.
 */
export interface ProgramParts extends Pick<GroupOptions, 'rules' | 'ids' | 'scrubScheduler'> {
  /** If set, all data is kept in in-memory files of at most this total size, instead of in the data directory. */
  readonly memoryBytes?: number;
  /** If true, this node is the whole cluster, so it bootstraps without searching for other nodes. */
  readonly alone?: boolean;
  /** If true, the data directory is deleted when the node has stopped. */
  readonly isTemporary?: boolean;
  /** Replaces the start of the projection's processes. */
  readonly forkProjection?: typeof fork | undefined;
  readonly dryRuns?: Partial<DryRunOptions>;
  /**
   * The environment from which OpenTelemetry's variables and the archive's credentials are read. A ledger that is
   * embedded in another program reads no environment variables.
   */
  readonly environment?: NodeJS.ProcessEnv;
  /** Returns how many lines the node's log has dropped. */
  readonly droppedLogLines?: () => number;
  /** Asks at the node's terminal, if it has one. */
  readonly askOperator?: AskOperator | undefined;
}

/** Maximum number of clusters that are remembered in `callers`. */
const MAX_CALLERS = 64;
const ADDRESS_REFRESH_INTERVAL_MS = 200;
const PEER_DETAILS_INTERVAL_MS = 500;
const COPY_CHECK_INTERVAL_MS = 500;
const ADDRESS_SAVE_INTERVAL_MS = 1_000;
const MOMENT_STEP_INTERVAL_MS = 1_000;
/** Each attempt costs the peer a TLS handshake, so giving up early would keep a slow peer busy with abandoned ones. */
const PEER_DETAILS_TIMEOUT_MS = 5_000;
const SERVER_CLOSE_GRACE_MS = 3_000;
const LEAVE_TIMEOUT_MS = 30_000;
const HANDOVER_TIMEOUT_MS = 2_000;

/** Returns milliseconds since the Unix epoch, with a fractional part. */
const wallMs = (): number => systemClock.wallMicros() / 1_000;

/** Starts the parts of a node in order, and stops them in reverse order. */
export class LedgerNode {
  private readonly lifecycle: Lifecycle;
  private readonly apiServers: ApiServers;
  private readonly backend: NodeBackend;
  private readonly rules: Rules;
  private readonly metrics: NodeMetrics;
  private readonly processMemory: ProcessMemory;
  private readonly idMemory: IdMemory;
  private readonly timeLeft = new TimeLeft(() => this.rooms());
  private readonly memory: MemoryMonitor;
  private data: DataDirectory | undefined;
  private copyCheck: CopyCheck | undefined;
  /** Starts or stops the projection, once the node has got that far. */
  private followCopyCheck = (): void => undefined;
  private transport: RpcPort['transport'] | undefined;
  private key: NodeKey | undefined;
  private certificates: NodeCertificates | undefined;
  private gossip: Gossip | undefined;
  private clusterEntry: ClusterEntry | undefined;
  private strayGuard: StrayGuard | undefined;
  /** Members of other clusters that connected to this node before it had a cluster. One member per cluster is kept. */
  private readonly callers = new Map<string, Identity>();
  private memberParts: MemberParts | undefined;
  private group: GroupRuntime | undefined;
  private groups: NodeGroups | undefined;
  private topology: TopologyWatch | undefined;
  private projection: NodeProjection | undefined;
  private archiver: NodeArchiver | undefined;
  private moments: Moments | undefined;
  private stuckPartitions = (): readonly number[] => [];
  private readonly brokenInvariants = new BrokenInvariants();
  private readonly otherClusters = new OtherClusters(() => systemClock.monotonicMs());
  private readonly events: EventLog;
  private audit: NodeAudit | undefined;
  private health: ClusterHealth | undefined;
  /** The damage that keeps a group from opening. */
  private readonly startupDamage = new Map<number, DamagedFile>();
  private webhooks: WebhookDispatcher | undefined;
  private readonly spans: SpanExporter | undefined;
  private readonly tracer: NodeTracer | undefined;
  private readonly calls: CallMonitor;
  private readonly replayBudget = new ReplayBudget();
  private readonly version = programVersion();
  private readonly emptyReader = new LedgerState().reader;
  private readonly observed = new ObservedAddresses(() => systemClock.monotonicMs());
  private rpcAddr = '';
  private httpAddr: string | undefined;
  private pageUrl: string | undefined;
  private servers: { readonly grpc: GrpcServer; readonly http: HttpServer | undefined } | undefined;
  private stopping = false;
  private readonly stopRequest = new AbortController();
  private starting: Promise<void> | undefined;
  private notifyRemoved: () => void = () => undefined;
  /** Resolves when the cluster tells this node that it was removed. */
  readonly untilRemoved = new Promise<void>((resolve) => (this.notifyRemoved = resolve));

  constructor(
    private readonly config: NodeConfig,
    log: EventLog,
    private readonly fatal: (error: unknown) => void,
    private readonly parts: ProgramParts = {},
  ) {
    const events = this.brokenInvariants.watch(log);
    this.events = events;
    this.rules = parts.rules ?? new Rules();
    this.lifecycle = new Lifecycle(events);
    this.processMemory = new ProcessMemory(config.maxMemory);
    this.idMemory = idMemoryFor(config.idMemory, this.processMemory.limit);
    this.memory = this.newMemoryMonitor();
    const source = metricsSource({
      group: () => this.group,
      others: () => this.groups,
      ledgerPartitions: () => this.data?.partitions ?? 1,
      projection: () => this.projection,
      archive: () => this.archiver?.status(),
      gossip: () => this.gossip,
      certificateExpiries: () => this.certificates?.ends() ?? [],
      auditPassedAt: () => this.audit?.auditor.passedAt,
      problems: () => this.health?.ownProblems() ?? [],
      memory: () => this.memory.uses,
      forecasts: () => this.timeLeft.forecasts(),
      idMemory: () => this.idMemory,
      droppedLogLines: () => parts.droppedLogLines?.() ?? 0,
      callsRefused: () => this.apiServers.refused(),
      requestPaths: () => this.backend.ledger.pathCounts,
      writeTimes: () => this.backend.ledger.writeTimes,
      calls: () => this.calls,
      nameOf: (id) => this.memberParts?.cluster.nameOf(id) ?? id,
      webhookPosts: () => this.webhooks?.attemptCounts ?? new Map(),
      cluster: () => (this.data?.clusterId ? { id: this.data.clusterId, name: config.clusterName } : undefined),
    });
    this.metrics = new NodeMetrics(source);
    this.backend = new NodeBackend({
      parts: () => this.memberParts,
      entryObstacle: () => (this.data?.clusterId === '' ? this.clusterEntry?.obstacle : undefined),
      info: () => ({
        clusterId: this.data?.clusterId ?? '',
        nodeName: config.nodeName,
        nodeId: this.data?.nodeId ?? '',
        version: this.version,
        ...(this.key && { publicKey: this.key.publicKey }),
      }),
      emptyReader: this.emptyReader,
      memoryShortage: this.memory.shortage,
      dryRuns: parts.dryRuns,
      webhookTargets: config.webhookTargets,
      maxRulesVersion: config.maxRulesVersion,
      signingKey: () => this.key?.privateKey,
      sealOutlines: () => this.data && new OutlineFiles(this.data, this.events),
      metricsText: (options) => this.metrics.text(options),
      projection: () => this.projection,
      health: () => this.health,
      auditor: () => this.audit?.auditor,
      archiveStatus: () => this.archiver?.status(),
      moments: () => this.moments,
      idleHistory: (isTrimmed) => idleHistoryForBackup(config, isTrimmed),
      projectionStatus: () => this.projection?.view() ?? { state: this.idleProjectionState(), lagRecords: 0 },
    });
    this.spans = this.openExporter(parts.environment ?? {});
    this.tracer = this.spans && new NodeTracer((span) => this.spans?.add(span), wallMs);
    this.calls = this.monitorCalls();
    this.apiServers = new ApiServers(this.backend, config, events, this.calls);
  }

  /** The addresses at which the node can be reached once it is serving. */
  get addresses(): { readonly rpc: string; readonly http: string | undefined } {
    return { rpc: this.rpcAddr, http: this.httpAddr };
  }

  get isStopping(): boolean {
    return this.stopping;
  }

  /** Starts the node and resolves when it is serving. Rejects with a StartupError or another error. */
  start(): Promise<void> {
    this.starting = this.startParts();
    return this.starting;
  }

  private openExporter(environment: NodeJS.ProcessEnv): SpanExporter | undefined {
    const { nodeName, otlpEndpoint: endpoint } = this.config;
    const names = { 'service.name': 'ledger-node', 'service.instance.id': nodeName, 'service.version': this.version };
    return SpanExporter.open({ endpoint, environment, resource: names, events: this.events });
  }

  private monitorCalls(): CallMonitor {
    const conditions = (): Record<string, unknown> => {
      const { majority, sync } = this.group?.peerMonitor.ownConnectivity() ?? {};
      const [roundTripMs, syncMs] = [majority, sync].map((latency) => latency && Math.round(latency.usual));
      return { leader: this.backend.cluster.leaderName() ?? 'none', roundTripMs, syncMs };
    };
    return new CallMonitor({ tracer: this.tracer, slowMs: this.config.slowRequest, conditions, events: this.events });
  }

  private async startParts(): Promise<void> {
    const { config, events, spans } = this;
    if (spans) this.lifecycle.started('traces', () => spans.stop());
    const certificates = await this.unlessStopping(this.openCertificates());
    const isRestricted = (): boolean => this.copyCheck?.allowsOnlyAdministration === true;
    const stopAdmission = await this.unlessStopping(this.apiServers.startAdmission(certificates, isRestricted));
    this.lifecycle.started('admission', stopAdmission);
    const archive = config.archive && (await Archive.open(config.archive, this.parts.environment ?? {}));
    const data = await this.unlessStopping(this.openData());
    const copyCheck = await this.unlessStopping(this.checkForCopy(data));
    await this.unlessStopping(this.keepObservedAddresses(data, copyCheck));
    const grpc = this.openGrpc();
    const rpc = await this.unlessStopping(this.openRpc(data, grpc, certificates));
    const http = await this.unlessStopping(this.openHttp(certificates));
    const joinService = this.openJoinService(data, rpc);
    const guard = new DuplicateGuard({ data, rpc, copyCheck, rpcAddr: this.rpcAddr });
    await this.unlessStopping(guard.checkOwnName());
    const gossip = await this.unlessStopping(this.startGossip(data));
    await this.unlessStopping(this.guardAgainstDuplicates(guard, gossip));
    await this.unlessStopping(this.guardAgainstStraying(data, gossip));
    await this.unlessStopping(this.enterCluster(data, joinService, rpc, gossip));
    checkPartitions(config, data.partitions, events);
    gossip.setTags(gossipTags(config, data, this.rpcAddr, this.rules.newest));
    const groups = (): GroupRuntime[] => (this.group ? [this.group, ...(this.groups?.all() ?? [])] : []);
    const { transport } = rpc;
    const moments = (this.moments = new Moments({ data, transport, groups, isStopping: () => this.stopping }));
    const copyHistory = () => this.backend.cluster.historyForBackup();
    this.archiver =
      archive && createArchiver({ archive, config, data, copyCheck, transport, groups, moments, copyHistory, events });
    const addresses = new PeerAddresses(data.nodeId, transport);
    this.serveHealth(data, rpc);
    this.audit = new NodeAudit(this.backend, data.partitions, config, events);
    const group = await this.unlessStopping(this.openGroup(data, rpc, gossip, addresses));
    this.openHealth(data, group, rpc, certificates);
    this.watchMemory(rpc);
    await this.unlessStopping(this.makeFirstLedger(data, group, gossip, addresses));
    this.backend.state.startServing();
    this.backend.state.catchUpPartitions().catch(this.fatal);
    this.lifecycle.started('audit', this.audit.start());
    grpc.setServing(true);
    this.servers = { grpc, http };
    group.quarantine.onEnter(() => grpc.setServing(false));
    this.startMembership(data, group, gossip, rpc, addresses);
    this.keepProjection(data, group, rpc);
    this.watchForConfirmation(copyCheck);
    this.startArchiver();
    this.recordMoments(data, moments);
    this.startWebhooks(group);
    // The servers are registered last so that they are closed first. At that point, pending calls can still be
    // forwarded to the next leader.
    const close = (server?: GrpcServer | HttpServer): Promise<void> | undefined => server?.close(SERVER_CLOSE_GRACE_MS);
    this.lifecycle.started('API servers', () => Promise.all([close(grpc), close(http)]).then(() => undefined));
    events.info(
      {
        rpc: this.rpcAddr,
        gossip: gossip.gossipAddr,
        http: this.httpAddr ?? 'off',
        cluster: data.clusterId,
        ...(config.clusterName && { clusterName: config.clusterName }),
        nodeId: data.nodeId,
        dataDir: config.dataDir,
        maxConnections: this.apiServers.maxConnections,
      },
      'serving',
    );
  }

  /**
   * Waits until the groups no longer need this node, and refuses all calls from then on. Call this before `stop` if the
   * node was removed, because some groups cannot commit the removal without this node's vote.
   */
  async leaveGroups(): Promise<void> {
    await this.groups?.leave(LEAVE_TIMEOUT_MS);
    // The node gets no more entries, so a call that arrives while it drains would only wait for its deadline.
    this.backend.beginStop();
  }

  /**
   * Fails the readiness checks but keeps serving for `--drain-period`, because a load balancer needs time to notice.
   * @param signal ends the period early
   */
  async drain(signal: AbortSignal): Promise<void> {
    const { drainPeriod } = this.config;
    this.servers?.grpc.setServing(false);
    this.servers?.http?.drain();
    if (this.servers && drainPeriod && !signal.aborted) await sleep(drainPeriod, signal);
  }

  /** Hands over leadership, finishes pending calls, and closes everything. Never rejects. */
  async stop(): Promise<void> {
    this.stopping = true;
    this.stopRequest.abort();
    // Wait for a start that is in progress. The start ends after its current step, and that step still needs the parts
    // that are already open.
    await this.starting?.catch(() => undefined);
    await this.archiver?.beginStop();
    const groupHandovers = this.groups?.handOverBeforeStop(HANDOVER_TIMEOUT_MS);
    try {
      await this.group?.handOverBeforeStop(HANDOVER_TIMEOUT_MS);
    } catch (error) {
      this.events.warn({ err: error }, 'leadership was not handed over; the others will elect a leader');
    }
    await groupHandovers;
    this.backend.beginStop();
    await this.lifecycle.stop();
    this.metrics.close();
  }

  private async openCertificates(): Promise<NodeCertificates> {
    const certificates = await NodeCertificates.open(this.config, this.events);
    this.certificates = certificates;
    this.lifecycle.started('certificates', certificates.watch());
    return certificates;
  }

  private async openData(): Promise<DataDirectory> {
    const { memoryBytes } = this.parts;
    const data = await (memoryBytes === undefined
      ? DataDirectory.open(this.config, this.events)
      : DataDirectory.inMemory(this.config, memoryBytes));
    this.data = data;
    this.lifecycle.started('data directory', () => data.close());
    this.key = memoryBytes === undefined ? await loadNodeKey(data.path) : temporaryNodeKey();
    if (data.clusterId !== '' && this.config.bootstrap) {
      const cluster = data.clusterId;
      this.events.info({ cluster }, 'this data directory belongs to a cluster already: --bootstrap is ignored');
    }
    if (data.clusterId !== '' && (await deleteConfirmation(data)))
      this.events.warn({}, 'this data directory has a ledger, so the confirmation of a new one was discarded');
    return data;
  }

  private async checkForCopy(data: DataDirectory): Promise<CopyCheck> {
    this.copyCheck = await openCopyCheck(this.config, data, {
      archiveActivity: this.config.archive && (async () => this.archiver?.activity()),
      isVouchedFor: async () =>
        this.transport !== undefined && this.gossip !== undefined && askForVouch(this.transport, this.gossip, data),
      onChange: () => this.followCopyCheck(),
      events: this.events,
    });
    return this.copyCheck;
  }

  private watchForConfirmation(check: CopyCheck): void {
    const step = (): void => {
      if (check.isSettled) stopSteps();
      else check.step().catch(this.fatal);
    };
    const stopSteps = maintenanceTimers.every(COPY_CHECK_INTERVAL_MS, step);
    step();
    this.lifecycle.started('check for copies', async () => {
      stopSteps();
      // An archive that hangs must not keep the node from stopping.
      await waitAtMost(check.untilIdle(), HANDOVER_TIMEOUT_MS);
    });
  }

  private readonly isIsolated = (): boolean => this.copyCheck?.mayContactPeers === false;

  private async keepObservedAddresses(data: DataDirectory, copyCheck: CopyCheck): Promise<void> {
    if (this.parts.memoryBytes !== undefined) return;
    const { observed: addresses, events } = this;
    const file = await ObservedAddressFile.open({ data, copyCheck, addresses, clock: systemClock, events });
    const stopSaving = maintenanceTimers.every(ADDRESS_SAVE_INTERVAL_MS, () => void file.save().catch(this.fatal));
    this.lifecycle.started('addresses of peers', () => {
      stopSaving();
      return file.save();
    });
  }

  private openGrpc(): GrpcServer {
    const grpc = this.apiServers.grpc();
    this.lifecycle.started('gRPC', () => grpc.close(SERVER_CLOSE_GRACE_MS));
    return grpc;
  }

  private async openRpc(data: DataDirectory, grpc: GrpcServer, certificates: NodeCertificates): Promise<RpcPort> {
    const rpc = openRpcPort({
      identity: () => ({
        clusterId: data.clusterId,
        clusterName: this.config.clusterName,
        nodeId: data.nodeId,
        nodeName: this.config.nodeName,
      }),
      onOtherCluster: (peer) => this.otherClusters.note(peer, data.clusterId),
      onPeer: (peer) => {
        if (data.clusterId !== '' || peer.clusterId === '' || this.callers.size >= MAX_CALLERS) return;
        this.callers.set(peer.clusterId, peer);
      },
      events: this.events,
      onMessage: (group, _from, message) => {
        if (group === FIRST_GROUP) this.group?.replica.receive(message);
        else this.groups?.receive(group, message);
      },
      onUnreachable: (peer) => {
        this.group?.replica.unreachable(peer);
        this.groups?.unreachable(peer);
      },
      onGone: (peer) => {
        this.group?.replica.peerGone(peer);
        this.groups?.peerGone(peer);
      },
      onLink: (peer) => {
        this.group?.replica.linkChanged(peer);
        this.groups?.linkChanged(peer);
      },
      onClient: (socket) => grpc.injectConnection(socket),
      isIsolated: this.isIsolated,
      certificates,
      observed: this.observed,
    });
    this.transport = rpc.transport;
    answerVouches(rpc.transport, () => this.copyCheck?.isOriginal === true);
    const boundAddress = await listenOrFail('--rpc-addr', this.config.rpcAddr, () =>
      rpc.listen(formatAddress(this.config.rpcAddr)),
    );
    this.rpcAddr = this.config.advertiseRpcAddr ? formatAddress(this.config.advertiseRpcAddr) : boundAddress;
    this.lifecycle.started('RPC port', () => rpc.close());
    return rpc;
  }

  private async openHttp(certificates: NodeCertificates): Promise<HttpServer | undefined> {
    const address = this.config.httpAddr;
    if (!address) return undefined;
    const http = this.apiServers.http(address.host, address.port, certificates);
    const { port } = await listenOrFail('--http-addr', address, () => http.listen());
    this.httpAddr = formatAddress({ ...address, port });
    this.pageUrl = ownPageUrl(this.config, port);
    this.lifecycle.started('HTTP', () => http.close(SERVER_CLOSE_GRACE_MS));
    return http;
  }

  private openJoinService(data: DataDirectory, rpc: RpcPort): JoinService {
    const configuration = (): Configuration | undefined => this.group?.replica.status().configuration;
    return new JoinService({
      identity: () => ({
        clusterId: data.clusterId,
        nodeId: data.nodeId,
        name: this.config.nodeName,
        rpcAddr: this.rpcAddr,
        rulesVersion: this.rules.newest,
        maxRulesVersion: this.config.maxRulesVersion,
        pageUrl: this.pageUrl,
        zone: this.config.zone,
        deniesByDefault: true,
      }),
      save: (adoption) => data.joinCluster(adoption),
      onRemoved: () => this.notifyRemoved(),
      introductionDetails: (requester) =>
        data.clusterId === ''
          ? { begins: bootstrapMode(this.config), isBeginning: this.clusterEntry?.isBeginning }
          : memberDetails(requester, configuration(), data.founding),
    }).serve(rpc.transport);
  }

  private async startGossip(data: DataDirectory): Promise<Gossip> {
    const { config } = this;
    const keyring = await loadKeyring(config);
    if (!keyring && !isLoopback(config.bindAddr.host)) {
      const message =
        'gossip is not encrypted: anyone who can reach it can read and forge membership data. Make a key: ledger-node keygen';
      this.events.warn({ address: formatAddress(config.bindAddr) }, message);
    }
    const gossip = await listenOrFail('--bind-addr', config.bindAddr, () =>
      Gossip.start({
        bindAddr: formatAddress(config.bindAddr),
        ...(config.advertiseAddr && { advertiseAddr: formatAddress(config.advertiseAddr) }),
        tags: gossipTags(config, data, this.rpcAddr, this.rules.newest),
        clusterName: config.clusterName,
        joinAddrs: config.startJoinAddrs,
        knownPeers: data.knownPeers,
        // A cluster without a leader may be the remains of a recovered one, and must not make that one stop.
        answersOtherClusters: () => (this.group?.replica.leaderId ?? '') !== '',
        observed: this.observed,
        openSocket: isolatingSocket(this.isIsolated),
        keyring,
        clock: systemClock,
        random: systemRandom,
        log: this.events,
      }),
    );
    this.gossip = gossip;
    this.lifecycle.started('gossip', () => gossip.stop());
    return gossip;
  }

  private async guardAgainstDuplicates(guard: DuplicateGuard, gossip: Gossip): Promise<void> {
    await guard.checkAtStart(gossip, this.stopRequest.signal);
    const stop = guard.watch(gossip, () => this.group?.replica.status().configuration.servers ?? [], this.fatal);
    this.lifecycle.started('check for duplicates', stop);
  }

  private async guardAgainstStraying(data: DataDirectory, gossip: Gossip): Promise<void> {
    this.strayGuard = new StrayGuard({ data, gossip, joinAddrs: this.config.startJoinAddrs, events: this.events });
    await this.strayGuard.checkAtStart(this.stopRequest.signal);
  }

  /** Bootstraps or joins a cluster. Resolves immediately if the node already belongs to a cluster. */
  private async enterCluster(
    data: DataDirectory,
    joinService: JoinService,
    rpc: RpcPort,
    gossip: Gossip,
  ): Promise<void> {
    if (data.clusterId !== '') return;
    this.clusterEntry = new ClusterEntry({
      config: this.config,
      alone: this.config.dev || this.parts.alone === true,
      data,
      joinService,
      gossip,
      transport: rpc.transport,
      callers: () => [...this.callers.values()],
      askOperator: this.parts.askOperator,
      rpcAddr: this.rpcAddr,
      rulesVersion: this.rules.newest,
      stopSignal: this.stopRequest.signal,
      events: this.events,
      random: systemRandom,
      now: () => systemClock.monotonicMs(),
    });
    await Promise.race([this.clusterEntry.enter(), this.untilStopped()]);
  }

  private async openGroup(
    data: DataDirectory,
    rpc: RpcPort,
    gossip: Gossip,
    addresses: PeerAddresses,
  ): Promise<GroupRuntime> {
    const details = this.watchPeerDetails(data, rpc, gossip);
    const cluster = new ClusterView({
      configuration: () => group.replica.status().configuration,
      gossip: () => gossip.members(),
      leaderId: () => group.replica.leaderId,
      details,
    });
    const ledgerGroups = data.partitions > 1 ? this.ledgerGroups(data.partitions) : undefined;
    const scheduler = new IntervalTimers();
    const optionsOf = (number: number): GroupOptions => ({
      group: number,
      ...(number < data.partitions && this.guardsOf(number, ledgerGroups)),
      scheduler,
      config: this.config,
      data,
      transport: rpc.transport,
      peers: this.peersForRepair(number, data, rpc, gossip, addresses),
      events: this.events,
      fatal: this.fatal,
      rules: this.rules,
      ids: this.parts.ids,
      idMemory: this.idMemory,
      ...this.repairOptions(number),
      memoryShortage: this.memory.shortage,
      replayBudget: number < data.partitions ? this.replayBudget : undefined,
      signingKey: this.key?.privateKey,
      nameOf: (id) => cluster.nameOf(id),
      onMember: (server) => addresses.addIfUnknown(server),
      livePeers: () => cluster.livePeers(data.nodeId),
      resumeTraces: this.tracer?.resume,
      openArchive: this.archiver?.opener(number),
    });
    const group = await GroupRuntime.open(optionsOf(FIRST_GROUP));
    this.group = group;
    expectProjection(this.config, group);
    keepLogForConsumers(group, group);
    this.lifecycle.started('Raft group 0', () => group.stop());
    this.topology = this.watchTopology(group, cluster, details);
    this.groups = new NodeGroups({
      first: group,
      data,
      optionsOf,
      livePeers: () => cluster.livePeers(data.nodeId),
      topology: () => this.topology?.observe(),
      retentionBytes: this.config.retentionBytes,
      isCatalogStale: () => this.backend.state.isReplaying,
      alive: () => cluster.alive().add(data.nodeId),
      canHostStreams: ({ name }) => !cluster.isNonVoter(name),
      assertRunning: () => void this.backend.state.running(),
      emptyReader: this.emptyReader,
      onOpen: (opened) => {
        if (opened.id < data.partitions) expectProjection(this.config, opened);
        keepLogForConsumers(group, opened);
      },
      events: this.events,
    });
    this.groups.start();
    this.lifecycle.started('other Raft groups', () => this.groups?.stop());
    this.memberParts = this.openMemberParts(data, group, rpc, cluster);
    if (ledgerGroups) this.startLedgerGroups(ledgerGroups);
    return group;
  }

  /** Returns the guards of a partition's leader. group/write.ts has their order. */
  private guardsOf(group: number, ledgerGroups?: LedgerGroups): Pick<GroupOptions, 'guards' | 'allowsWrites'> {
    const fence = new TurnFence({
      replica: () => this.backend.state.runtime(group)?.replica,
      confirm: async (key) => this.memberParts?.reconciliationLocks?.confirmWrite(key),
      finishSteps: ledgerGroups && ((deadline) => ledgerGroups.finishSteps(group, deadline)),
      time: systemTimeouts,
    });
    const losses = this.audit?.guard;
    const guards: LeaderGuards = {
      losses: losses && ((next) => losses.guard(next)),
      turns: (next) => fence.guard(next),
      ...ledgerGroups?.guardsOf(group),
    };
    return { guards, allowsWrites: losses && (() => losses.allowsWrites) };
  }

  private startLedgerGroups(ledgerGroups: LedgerGroups): void {
    ledgerGroups.start();
    this.stuckPartitions = () => ledgerGroups.stuck.list();
    this.lifecycle.started('partitions of the ledger', () => ledgerGroups.stop());
  }

  private openMemberParts(data: DataDirectory, first: GroupRuntime, rpc: RpcPort, cluster: ClusterView): MemberParts {
    const { ledger } = this.backend;
    return {
      first,
      others: this.groups,
      partitionCount: data.partitions,
      cluster,
      consumers: openConsumerCoordinator(first, rpc.transport, data.partitions),
      forwardCall: openCallForwarding(this.backend, rpc.transport, this.events),
      reconciliationLocks: ReconciliationLocks.open(first.replica, rpc.transport, {
        livePeers: () => cluster.livePeers(data.nodeId),
        fence: (deadline) => fenceAll(ledger, deadline),
      }),
      hasPeerSeenCertificate: shareSeenCertificates(
        rpc.transport,
        () => cluster.livePeers(data.nodeId),
        (name) => this.apiServers.hasSeenCertificate(name),
      ),
    };
  }

  private watchTopology({ replica }: GroupRuntime, cluster: ClusterView, details: PeerDetails): TopologyWatch {
    return new TopologyWatch({
      replica,
      details,
      alive: () => cluster.alive(),
      replaceFailedAfterMs: this.config.replaceFailedAfter,
      now: () => systemClock.monotonicMs(),
    });
  }

  /** Collects the zones of the other nodes, and the URLs to which this node's console can fail over. */
  private watchPeerDetails(data: DataDirectory, rpc: RpcPort, gossip: Gossip): PeerDetails {
    const details = new PeerDetails({
      self: data.nodeId,
      ownZone: this.config.zone,
      ownUrl: this.pageUrl,
      clusterId: data.clusterId,
      members: () => gossip.members(),
      callAddress: async (address, method, body) =>
        (await rpc.transport.callAddress(address, method, body, { timeoutMs: PEER_DETAILS_TIMEOUT_MS })).body,
      events: this.events,
    });
    this.lifecycle.started(
      'details of peers',
      maintenanceTimers.every(PEER_DETAILS_INTERVAL_MS, () => details.step()),
    );
    return details;
  }

  private peersForRepair(
    group: number,
    data: DataDirectory,
    { transport }: RpcPort,
    gossip: Gossip,
    addresses: PeerAddresses,
  ): GroupOptions['peers'] {
    return repairPeers({
      group,
      config: this.config,
      data,
      transport,
      addresses,
      gossip: () => gossip.members(),
      stopSignal: this.stopRequest.signal,
    });
  }

  private ledgerGroups(count: number): LedgerGroups {
    return new LedgerGroups({
      count,
      group: (partition) => this.backend.state.runtime(partition),
      port: (partition) => this.backend.state.stepPort(partition),
      source: this.backend.state,
      monitor: this.calls,
      prepareWrites: (timeoutMs) => this.backend.ledger.prepareWrites(timeoutMs),
      emptyReader: this.emptyReader,
      scheduler: maintenanceTimers,
      events: this.events,
    });
  }

  /** Creates the `USD` ledger if this node is a bootstrap member. Only the node's first start waits for the result. */
  private async makeFirstLedger(
    data: DataDirectory,
    group: GroupRuntime,
    gossip: Gossip,
    addresses: PeerAddresses,
  ): Promise<void> {
    const pointer = data.stable.snapshot(FIRST_GROUP);
    if (!needsFirstLedger(group, pointer?.index === 0 ? pointer.configuration : undefined)) return;
    const stopAddressRefresh = followAddresses(data, group, gossip, addresses);
    const options = { ...this.config, clusterId: data.clusterId, readPolicy: () => this.apiServers.initialPolicy() };
    const ledgerCreation = createFirstLedger(group, options, this.events).finally(stopAddressRefresh);
    const { configuration, lastIndex } = group.replica.status();
    if (configuration.voters.length === 1 || lastIndex === 0) return ledgerCreation;
    // On later starts, don't wait: the node can serve stale reads while the other members are down.
    ledgerCreation.catch((error: unknown) => {
      if (!this.stopping) this.fatal(error);
    });
  }

  private startMembership(
    data: DataDirectory,
    group: GroupRuntime,
    gossip: Gossip,
    rpc: RpcPort,
    addresses: PeerAddresses,
  ): void {
    const loop = new MembershipLoop({
      data,
      group,
      addresses,
      gossip,
      transport: rpc.transport,
      events: this.events,
      partitions: data.partitions,
      topology: () => this.topology?.observe(),
      otherServers: () => this.groups?.servers ?? [],
      mayChangeMembers: () => this.copyCheck?.mayChangeMembers === true,
      keptPeers: () => this.strayGuard?.provenAddresses() ?? [],
    });
    loop.start();
    this.lifecycle.started('membership', () => loop.stop());
    const stopWatch = this.strayGuard?.watch(
      () => group.replica.status().configuration.servers.length === 1,
      this.fatal,
    );
    if (stopWatch) this.lifecycle.started('check of the join addresses', stopWatch);
  }

  private repairOptions(group: number): Pick<GroupOptions, 'archivedRuns' | 'scrubScheduler' | 'onStartupDamage'> {
    return {
      archivedRuns: this.archiver?.runsOf(group),
      scrubScheduler: this.parts.scrubScheduler,
      onStartupDamage: (damage) =>
        void (damage ? this.startupDamage.set(group, damage) : this.startupDamage.delete(group)),
    };
  }

  private serveHealth(data: DataDirectory, { transport }: RpcPort): void {
    serveHealth(transport, data.clusterId, () => {
      if (this.health || this.startupDamage.size === 0) return this.health?.ownReport();
      return { problems: startupProblems(this.config, [...this.startupDamage.values()]), groups: [] };
    });
  }

  private startScrub(data: DataDirectory, { space }: GroupRuntime): NodeScrub | undefined {
    const { key, events, parts } = this;
    if (!key || parts.memoryBytes !== undefined) return undefined;
    const scrub = new NodeScrub({ data, key, events, isDiskFull: () => space.full });
    this.lifecycle.started('scrub', scrub.start(parts.scrubScheduler ?? maintenanceTimers));
    return scrub;
  }

  private openHealth(data: DataDirectory, first: GroupRuntime, rpc: RpcPort, certificates: NodeCertificates): void {
    const scrub = this.startScrub(data, first);
    const sampleRooms = (): void => this.timeLeft.sample();
    this.lifecycle.started('time left', maintenanceTimers.every(ROOM_SAMPLE_INTERVAL_MS, sampleRooms));
    const node = {
      config: this.config,
      cluster: this.backend.cluster,
      ledgerPartitions: data.partitions,
      groups: () => [first, ...(this.groups?.all() ?? [])],
      certificateExpiries: () => certificates.ends(),
      damagedFiles: (): DamagedFile[] => [
        ...(scrub?.damagedFiles ?? []),
        ...this.startupDamage.values(),
        ...node.groups().flatMap(({ repairs }) => repairs.list()),
      ],
      forecasts: () => this.timeLeft.forecasts(),
      stuckPartitions: () => this.stuckPartitions(),
      brokenInvariants: this.brokenInvariants,
      otherClusters: this.otherClusters,
      memory: () => this.memory.uses,
      webhookLags: () => this.webhooks?.lagTrends,
      confirmationRequest: () => this.copyCheck?.request,
      conversionProblem: () => this.projection?.conversionProblem,
      projectionStalledMs: () => this.projection?.stalledMs ?? 0,
    };
    this.health = new ClusterHealth(node, rpc.transport);
  }

  /** The partitions of the ledger that this node holds. */
  private heldPartitions(): GroupRuntime[] {
    return Array.from({ length: this.data?.partitions ?? 1 }, (_, id) =>
      id === FIRST_GROUP ? this.group : this.groups?.get(id),
    ).filter((runtime) => runtime !== undefined);
  }

  private rooms(): Room[] {
    const space = this.group?.space;
    const unspent = Math.max(0, this.idMemory.budgetBytes - this.idMemory.usedBytes);
    return [
      ...(space ? [diskRoom(space.full ? 0 : space.freeBytes - reserveBytesFor(this.config.segmentBytes))] : []),
      // The filters of ids stop growing at their budget, so they count as if they had already reached it.
      ...this.memory.uses.map((use) => memoryRoom(use.kind === 'heap' ? use : { ...use, used: use.used + unspent })),
      ...this.heldPartitions().flatMap(({ id, machine }) => partitionRooms(id, machine)),
    ];
  }

  private newMemoryMonitor(): MemoryMonitor {
    return new MemoryMonitor({
      node: this.config.nodeName,
      memory: this.processMemory,
      reachedLimit: () => reachedLimit(this.heldPartitions().map(({ machine }) => machine)),
      now: () => systemClock.monotonicMs(),
      events: this.events,
    });
  }

  private watchMemory({ transport }: RpcPort): void {
    const { memory: monitor, processMemory, events } = this;
    processMemory.start(() => monitor.sample());
    this.lifecycle.started('memory monitor', () => processMemory.stop());
    const options = { monitor, cluster: this.backend.cluster, transport, isNonVoter: this.config.nonVoter, events };
    this.lifecycle.started('memory notices', exchangeMemoryNotices(options));
  }

  /** The embedded Postgres is inside the data directory, so only a server has to wait for a confirmation. */
  private get mayProject(): boolean {
    return this.config.database.kind !== 'postgres' || this.copyCheck?.mayUseDatabase !== false;
  }

  private idleProjectionState(): string {
    if (this.config.database.kind === 'off') return 'off';
    return this.mayProject ? 'starting' : 'paused: this node waits for "ledger-node confirm"';
  }

  /** Runs the projection whenever the node may use its database. */
  private keepProjection(data: DataDirectory, group: GroupRuntime, rpc: RpcPort): void {
    let closing: Promise<void> | undefined;
    this.followCopyCheck = () => {
      if (this.stopping || closing) return;
      if (this.mayProject && !this.projection) return this.startProjection(data, group, rpc);
      if (this.mayProject || !this.projection) return;
      closing = this.projection.stop().then(() => {
        closing = undefined;
        this.followCopyCheck();
      }, this.fatal);
      this.projection = undefined;
    };
    this.followCopyCheck();
    this.lifecycle.started('projection', async () => closing ?? this.projection?.stop());
  }

  private startProjection(data: DataDirectory, { replica }: GroupRuntime, { transport }: RpcPort): void {
    const idOf = (nodeName: string): string | undefined =>
      replica.configurationAt(replica.appliedIndex).servers.find(({ name }) => name === nodeName)?.id;
    const group = (partition: number): GroupRuntime | undefined =>
      partition === FIRST_GROUP ? this.group : this.groups?.get(partition);
    this.projection = startProjection({
      config: this.config,
      isTemporary: this.parts.isTemporary === true,
      fork: this.parts.forkProjection,
      data,
      group,
      remotePartition: (partition) => this.backend.state.remotePartition(partition),
      peers: { transport, idOf },
      ledger: this.backend.ledger,
      events: this.events,
    });
  }

  private startArchiver(): void {
    const { archiver } = this;
    archiver?.start();
    if (archiver) this.lifecycle.started('archive', () => archiver.stop());
  }

  private recordMoments(data: DataDirectory, moments: Moments): void {
    const recorder = new MomentRecorder({ data, moments, now: () => systemClock.monotonicMs(), events: this.events });
    const stopSteps = repeatWithoutOverlap(MOMENT_STEP_INTERVAL_MS, () => recorder.step().catch(this.fatal));
    this.lifecycle.started('positions for a recovery', () => {
      stopSteps();
      return recorder.stop();
    });
  }

  private startWebhooks(group: GroupRuntime): void {
    const dispatcher = new WebhookDispatcher({
      node: this.backend,
      isLeader: () => group.replica.isLeader && this.copyCheck?.mayPostWebhooks === true,
      now: () => group.replica.logMicros(),
      targets: this.config.webhookTargets,
      events: this.events,
    });
    this.webhooks = dispatcher;
    dispatcher.start();
    this.lifecycle.started('webhooks', () => dispatcher.stop());
  }

  private untilStopped(): Promise<never> {
    return new Promise((_resolve, reject) => {
      this.stopRequest.signal.addEventListener('abort', () =>
        reject(new StartupError('stopped before this node had a cluster', 1)),
      );
    });
  }

  /**
   * Awaits a startup step, and aborts the start if the node is stopping. The step has already registered the parts that
   * it opened, so `stop` closes those parts.
   */
  private async unlessStopping<T>(step: Promise<T>): Promise<T> {
    const result = await step;
    if (this.stopping) throw new StartupError('stopped while it was starting', 1);
    return result;
  }
}

/**
 * Keeps the members' addresses current for a step of the start that needs them before the membership loop runs.
 * @returns a function that stops this
 */
function followAddresses(
  data: DataDirectory,
  group: GroupRuntime,
  gossip: Gossip,
  addresses: PeerAddresses,
): () => void {
  return systemScheduler.every(ADDRESS_REFRESH_INTERVAL_MS, () =>
    addresses.refresh(group.replica.status().configuration.servers, gossip.members(), data.clusterId),
  );
}

/**
 * Warns if `--partitions` differs from the cluster's actual number of partitions.
 * @param actual the number of ledger partitions that the cluster was created with
 */
function checkPartitions({ partitions }: NodeConfig, actual: number, events: EventLog): void {
  if (partitions > 1 && partitions !== actual) {
    events.warn({}, `--partitions ${partitions} has no effect: the cluster was created with ${actual}`);
  }
}

/** Runs `open`, and turns a failure into a StartupError that names the option and the address. */
async function listenOrFail<T>(option: string, address: Address, open: () => Promise<T>): Promise<T> {
  try {
    return await open();
  } catch (error) {
    throw new StartupError(`${option} ${formatAddress(address)} cannot be listened on: ${messageOf(error)}`, 1);
  }
}
