import type { StreamRetention } from '../ledger/metadata/stream-retention';
import type { KeyObject } from 'node:crypto';
import { join } from 'node:path';
import type { FileRepairs } from '../log/repair/file-repairs';
import { SCRUB_PROGRESS_FILE, ScrubProgressFile } from '../log/repair/scrub-progress';
import { DiskSpace, reserveBytesFor, type WatchedDisk } from '../platform/disk-space';
import { FIRST_STREAM_GROUP } from '../ledger/metadata/catalog-table';
import type { LogBoundary } from '../log/log-store';
import { type FetchedBatch, TrimmedLogError } from '../log/fetched-batches';
import type { AttachmentStore, SnapshotStore } from '../raft/snapshot';
import type { SegmentedLog } from '../log/segmented-log';
import type { NodeId, Server } from '../raft/core';
import { CatchUpThrottle } from '../raft/replica/catch-up-throttle';
import { ensureReserveFile } from '../platform/reserve-file';
import { type Scheduler, wallMs } from '../platform/environment';
import { Replica } from '../raft/replica/replica';
import type { ReplicaListener, ReplicaOptions, SharedQueue } from '../raft/replica/replica-options';
import type { SnapshotTransfer } from '../raft/replica/snapshot-transfer';
import type { RetentionLimits, UnreadLog } from '../raft/replica/unread-log';
import type { CallHandler, IncomingCall, PeerTransport } from '../raft/transport';
import { ChangeSignal } from '../platform/change-signal';
import { RowMigration } from './row-migration';
import { LeaderHandover } from './handover/leader-handover';
import { OwnFitness } from './handover/own-fitness';
import { PeerMonitor } from './handover/peer-monitor';
import { throwArchiveUnavailable, type GroupArchive } from './storage/group-archive';
import { GroupBackup, type GroupBackupOptions, startOf } from './storage/group-backup';
import { type GroupEnvironment, systemEnvironment } from './group-environment';
import type { GroupDirectory } from './storage/group-recovery';
import { type FileCopies, GroupStorage, type GroupStorageOptions } from './storage/group-storage';
import { HoldExpiry } from './hold-expiry';
import { RunThread } from '../row-store/run-thread';
import { Leadership } from './leadership';
import type { LedgerMachine } from './ledger-machine';
import { MemberChanges } from './member-changes';
import type { SnapshotView } from './status-views';
import { OutcomeManager, type OutcomeDamageError } from './storage/outcome-manager';
import { servePosition } from './peers/member-position';
import { BackupSender } from './peers/peer-backup';
import { type CallMember, PEER_CALLS } from './peers/peer-calls';
import { PeerRecords } from './peers/peer-records';
import { serveReplicaCall } from './peers/peer-replica';
import { ReplicaCalls } from './queries/replica-calls';
import type { FindShortage } from './memory-shortage';
import { ProducerCheck } from './producer-check';
import { ProjectionFeed } from './projection-feed';
import type { Quarantine } from './integrity/quarantine';
import { ContactWatch } from './contact-watch';
import { ReadBarrier } from './read-barrier';
import { RecordReader } from './storage/record-reader';
import { replicaSettingsOf } from './replica-settings';
import { RulesUpgrade } from './rules-upgrade';
import { SwitchFactsFinder } from './switch-facts';
import { serveSnapshots, snapshotTransfer } from './peers/snapshot-calls';
import { StateMonitor } from './integrity/state-monitor';
import { GroupScrub } from './storage/group-scrub';
import { RepairCalls } from './storage/repair-calls';
import { StorageMaintenance } from './storage/storage-maintenance';
import { readStoredEntries, type StoredEntry } from './storage/stored-entries';
import { SyncMonitor } from './storage/sync-monitor';
import { TransferProofs } from './integrity/transfer-proofs';
import {
  guardedWrite,
  type LeaderGuards,
  type LeaderWrite,
  leaderWrite,
  type ResumeTraces,
  WriteForwarding,
} from './write';

export interface GroupOptions extends Omit<GroupStorageOptions, 'space'> {
  readonly config: GroupStorageOptions['config'] & {
    /** Catch-up rate limit for each lagging member, in bytes per second. */
    readonly catchUpBytes: number;
    /** The heartbeat interval in milliseconds. */
    readonly heartbeatInterval: number;
    readonly electionTimeout: readonly [number, number];
    readonly maxRulesVersion?: number | undefined;
  };
  readonly data: GroupDirectory & { readonly nodeName: string; readonly partitions: number };
  readonly transport: Pick<PeerTransport, 'send' | 'call' | 'isLinked' | 'handleInGroup' | 'closeGroup'>;
  /** Key that signs log heads. Without it, proofs are unavailable. */
  readonly signingKey?: KeyObject | undefined;
  readonly nameOf: (id: NodeId) => string;
  /** Called for each member of a new configuration, so that the node learns the member's address. */
  readonly onMember: (server: Server) => void;
  /** The other members, live ones first. */
  readonly livePeers: () => readonly NodeId[];
  /** The node's disk space monitor, if there is one already. Otherwise the group creates its own monitor. */
  readonly disk?: WatchedDisk | undefined;
  /** The node's sync monitor, if there is one already. Otherwise the group creates one and runs its checks. */
  readonly syncs?: SyncMonitor | undefined;
  /** The node's peer monitor, if there is one already. Otherwise the group creates one and runs its steps. */
  readonly peerMonitor?: PeerMonitor | undefined;
  readonly memoryShortage?: FindShortage | undefined;
  readonly guards?: LeaderGuards | undefined;
  /** While this returns false, the leader releases no expired holds. A guard holds back the other writes. */
  readonly allowsWrites?: (() => boolean) | undefined;
  /**
   * Opens the group's part of the archive. `localStart` returns the start of the local log. This option is undefined if
   * no archive is configured.
   */
  readonly openArchive?: ((localStart: () => LogBoundary) => GroupArchive) | undefined;
  /** The group's runs in the archive, if there is one. */
  readonly archivedRuns?: FileCopies | undefined;
  /** Replaces the timer of the scrub. Tests use a faster one, and the benchmark uses one that never fires. */
  readonly scrubScheduler?: Pick<Scheduler, 'every'> | undefined;
  /** Resumes the traces of a forwarded write. Undefined if tracing is off. */
  readonly resumeTraces?: ResumeTraces | undefined;
  /** A size limit that is shared by the proposal queues of several groups on this node. */
  readonly sharedQueue?: SharedQueue | undefined;
  /** Returns the limits that replace the node's retention flags for this group, if there are any. */
  readonly ownRetention?: (() => StreamRetention | undefined) | undefined;
  /**
   * Schedules the replica's periodic work. The groups of a node should share one IntervalTimers, so that all their ticks
   * wake the process once. Defaults to the environment's scheduler.
   */
  readonly scheduler?: Scheduler | undefined;
  /** Schedules maintenance tasks, which run about once a second. */
  readonly maintenance?: Pick<Scheduler, 'every'> | undefined;
  /** The clock, timers and random source. Defaults to `systemEnvironment`. */
  readonly environment?: GroupEnvironment | undefined;
  /** Replaces `new Replica`. The simulator uses it to set smaller limits and to observe the replica. */
  readonly createReplica?: ((options: ReplicaOptions, storage: GroupStorage) => Replica) | undefined;
}

const HANDOVER_POLL_MS = 10;
/** Timeout of small queries to a member. A query that times out is retried later. */
const QUERY_TIMEOUT_MS = 2_000;
/**
 * How often to compare this node's state with the states of its peers. A leader that should give way
 * also tries to transfer leadership at this interval.
 */
const MAINTENANCE_INTERVAL_MS = 1_000;
/** Maximum interval between maintenance runs of a quiescent group. */
const QUIESCENT_MAINTENANCE_INTERVAL_MS = 10_000;

type CheckedOutcomes = Pick<GroupBackupOptions, 'readOutcomes' | 'repairOutcomes'>;

/** One Raft group on this node: its log, ledger and replica, and everything that reads and writes through them. */
export class GroupRuntime {
  readonly id: number;
  readonly replica: Replica;
  readonly log: SegmentedLog;
  readonly machine: LedgerMachine;
  /** Notified when the applied state has changed. */
  readonly appliedSignal: ChangeSignal;
  /** Notified when the leader changes. */
  readonly leaderSignal: ChangeSignal;
  /** Commits a write on this node. The write is not forwarded, so it fails unless this node is the leader. */
  readonly write: LeaderWrite;
  readonly writes: WriteForwarding;
  readonly barrier: ReadBarrier;
  readonly contact: ContactWatch;
  readonly records: RecordReader;
  readonly projectionFeed: ProjectionFeed;
  readonly leadership: Leadership;
  readonly memberChanges: MemberChanges;
  readonly backup: GroupBackup;
  readonly rulesUpgrade: RulesUpgrade;
  readonly stateMonitor: StateMonitor;
  readonly proofs: TransferProofs | undefined;
  readonly outcomes: OutcomeManager;
  readonly calls: ReplicaCalls;
  readonly syncs: SyncMonitor;
  readonly fitness: OwnFitness;
  readonly handover: LeaderHandover;
  readonly peerMonitor: PeerMonitor;
  isStopped = false;
  private readonly environment: GroupEnvironment;
  private readonly archive: GroupArchive | undefined;
  private readonly peerRecords: PeerRecords;
  private readonly snapshotTransfer: SnapshotTransfer;
  private readonly maintenance: StorageMaintenance;
  private readonly holdExpiry: HoldExpiry;
  private stopMaintenance: (() => void) | undefined;

  private constructor(
    private readonly options: GroupOptions,
    private readonly storage: GroupStorage,
    readonly space: WatchedDisk,
    private readonly repairCalls: RepairCalls,
  ) {
    const { group, data, transport, events, nameOf, livePeers, guards, resumeTraces } = options;
    const { log, machine, outcomes } = storage;
    const { environment = systemEnvironment } = options;
    this.environment = environment;
    this.appliedSignal = new ChangeSignal(environment.after);
    this.leaderSignal = new ChangeSignal(environment.after);
    this.id = group;
    this.syncs = options.syncs ?? new SyncMonitor(environment.clock, events);
    this.peerMonitor = options.peerMonitor ?? this.makePeerMonitor();
    this.log = log;
    this.machine = machine;
    machine.isOnlyPartition = () => data.clusterId !== '' && data.partitions === 1;
    this.archive = options.openArchive?.(() => startOf(log));
    if (this.archive) storage.unread.keepUnarchived(this.archive.archivedIndex);
    this.snapshotTransfer = this.makeSnapshotTransfer();
    this.replica = this.makeReplica();
    const { replica } = this;
    const call: CallMember = (to, method, body, timeoutMs) => transport.call(to, group, method, body, { timeoutMs });
    const now = (): number => this.now();
    const leaderChange = (ms: number): Promise<void> => this.leaderSignal.next(ms);
    const rulesVersion = (): number => machine.rulesVersion;
    const tracing = resumeTraces && { group, now, committedAt: () => replica.committedAt };
    const write = guardedWrite(leaderWrite({ replica, nameOf, tracing }), guards);
    this.write = write;
    this.writes = new WriteForwarding({ replica, write, call, nameOf, now, rulesVersion, leaderChange, resumeTraces });
    this.barrier = new ReadBarrier(replica, group, () => data.clusterId, this.peerMonitor);
    this.contact = this.makeContactWatch();
    this.leadership = new Leadership({ replica, call, severityOf: (id) => this.peerMonitor.severityOf(id) });
    this.memberChanges = this.makeMemberChanges(call);
    this.rulesUpgrade = this.makeRulesUpgrade();
    this.fitness = this.makeFitness();
    this.handover = this.makeHandover();
    this.stateMonitor = this.makeStateMonitor();
    this.holdExpiry = new HoldExpiry({ ...options, replica, reader: () => machine.reader, environment });
    this.peerRecords = new PeerRecords({ peers: livePeers, call, events, now });
    const fromPeers = (fromIndex: number, maxBytes: number) => this.batchesFromElsewhere(fromIndex, maxBytes);
    const outcomeManager = new OutcomeManager({ log, outcomes, fromPeers, events });
    this.outcomes = outcomeManager;
    this.maintenance = this.makeMaintenance();
    const outcomeAccess = {
      log,
      readOutcomes: (offset: number, count: number, batches: readonly Buffer[]) =>
        outcomeManager.read(offset, count, batches),
      repairOutcomes: (damage: OutcomeDamageError) => outcomeManager.repair(damage),
      damageAt: (offset: number) => outcomeManager.damageAt(offset),
      appliedIndex: () => replica.appliedIndex,
      nextOffset: () => machine.nextOffset,
    };
    this.records = new RecordReader({
      ...outcomeAccess,
      ledgerCodes: (number) => machine.reader.ledgerByNumber(number)?.code,
      holds: (number) => machine.reader.hold(number),
      accountNames: (handle) => machine.reader.accountByHandle(handle)?.name,
      history: this.archive?.history,
      now: () => environment.clock.monotonicMs(),
      fromPeers: (from, maxBytes, timeoutMs) => this.peerRecords.records(from, maxBytes, timeoutMs),
    });
    this.projectionFeed = new ProjectionFeed({ ...outcomeAccess, signal: this.appliedSignal, fromPeers });
    this.backup = this.makeBackup(outcomeAccess);
    this.proofs = this.makeProofs();
    this.calls = new ReplicaCalls(this, environment);
    this.servePeers();
  }

  get unread(): UnreadLog {
    return this.storage.unread;
  }

  /** The limits that apply to this group's log now. */
  get retention(): RetentionLimits {
    const { config, ownRetention } = this.options;
    const own = ownRetention?.();
    return own
      ? { ageMs: own.retentionMs, bytes: own.retentionBytes, countsOpenSegment: false }
      : { ageMs: config.retentionAge, bytes: config.retentionBytes, countsOpenSegment: true };
  }

  /** See Snapshotter.regularIndex. */
  get regularSnapshotIndex(): number {
    return this.storage.snapshotter.regularIndex;
  }

  get snapshots(): SnapshotStore {
    return this.storage.snapshots;
  }

  get attachments(): AttachmentStore {
    return this.storage.attachments;
  }

  get repairs(): FileRepairs {
    return this.storage.repairs;
  }

  /** See Scrub.ageMs. */
  get scrubAgeMs(): number {
    return this.maintenance.scrubAgeMs;
  }

  get quarantine(): Quarantine {
    return this.stateMonitor.quarantine;
  }

  get isLeader(): boolean {
    return this.replica.isLeader;
  }

  get hasDiverged(): boolean {
    return this.quarantine.reason !== undefined;
  }

  private get scheduler(): Scheduler {
    return this.options.scheduler ?? this.environment.scheduler;
  }

  private now(): number {
    return this.environment.clock.monotonicMs();
  }

  get snapshot(): SnapshotView | undefined {
    const { newest } = this.storage.snapshotter;
    return newest && { bytes: newest.bytes, time: newest.meta.time };
  }

  /**
   * A scheduler that runs maintenance less often while the group is quiescent. Group 0 is exempt, because it also runs
   * node-wide maintenance.
   */
  private get maintenanceScheduler(): Pick<Scheduler, 'every'> {
    const { maintenance = this.environment.maintenance } = this.options;
    return {
      every: (ms, task) => {
        let msUntilQuiescentRun = 0;
        return maintenance.every(ms, () => {
          msUntilQuiescentRun -= ms;
          const isUrgent = this.syncs.stalled || this.fitness.needsSteps || this.handover.reasons.length > 0;
          if (msUntilQuiescentRun > 0 && this.id !== 0 && this.replica.isQuiescent && !isUrgent) return;
          msUntilQuiescentRun = QUIESCENT_MAINTENANCE_INTERVAL_MS;
          task();
        });
      },
    };
  }

  /** The time of the last entry that the log has dropped. */
  get droppedUntil(): number {
    return startOf(this.log).time;
  }

  get snapshotIndex(): number {
    return this.storage.snapshotter.newestIndex;
  }

  /**
   * Opens the storage and starts the replica. Rejects with StartupError if the data on disk is unusable or the disk is
   * full.
   */
  static async open(options: GroupOptions): Promise<GroupRuntime> {
    const space = options.disk?.share() ?? (await watchDisk(options));
    try {
      const {
        ids = RunThread.defaultStoreOptions,
        environment = systemEnvironment,
        scheduler = environment.scheduler,
      } = options;
      const repairCalls = new RepairCalls(options);
      const { runCopies } = repairCalls;
      const storage = await GroupStorage.open({
        ...options,
        space,
        ids,
        scheduler,
        runCopies,
        after: environment.after,
      });
      const group = new GroupRuntime(options, storage, space, repairCalls);
      repairCalls.group = group;
      storage.snapshotter.attach(group.replica);
      group.replica.start();
      group.startMaintenance();
      // Streams have no accounts, and therefore no holds.
      if (options.group < FIRST_STREAM_GROUP) group.holdExpiry.start();
      return group;
    } catch (error) {
      options.transport.closeGroup(options.group);
      space.close();
      throw error;
    }
  }

  /**
   * Transfers leadership to another voter before this node stops, so that the others need not wait for an election
   * timeout. Resolves when the transfer is done, or at the deadline.
   */
  async handOverBeforeStop(timeoutMs: number): Promise<void> {
    const deadline = this.now() + timeoutMs;
    if (!this.replica.isLeader || this.replica.status().configuration.voters.length < 2) return;
    await this.leadership.handOver('', timeoutMs);
    while (this.replica.isLeader && this.now() < deadline) await this.leaderSignal.next(HANDOVER_POLL_MS);
  }

  takeSnapshot(): Promise<number> {
    return this.storage.snapshotter.take();
  }

  storedEntries(fromIndex: number, maxBytes: number): Promise<readonly StoredEntry[]> {
    const { log, outcomes } = this.storage;
    return readStoredEntries({ log, outcomes, feed: this.projectionFeed }, fromIndex, maxBytes);
  }

  /**
   * Returns the first log index that is available: 1 if this node or a reachable peer has the whole log, and otherwise
   * the start of the local log.
   */
  async firstAvailableIndex(): Promise<number> {
    if (this.log.firstIndex === 1) return 1;
    const [fromPeers] = await Promise.allSettled([this.peerRecords.batches(1, 1)]);
    return fromPeers.status === 'fulfilled' ? 1 : this.log.firstIndex;
  }

  /** Reads entries that this node lacks. Asks the peers first, and then tries the archive. */
  private async batchesFromElsewhere(fromIndex: number, maxBytes: number): Promise<readonly FetchedBatch[]> {
    try {
      return await this.peerRecords.batches(fromIndex, maxBytes);
    } catch (error) {
      const archivedBatches = (await this.archive?.history.batches(fromIndex, maxBytes)) ?? [];
      if (archivedBatches.length > 0) return archivedBatches;
      if (fromIndex >= this.log.firstIndex || !(error instanceof Error)) throw error;
      const ledgerCount = this.machine.reader.ledgers().length;
      throw new TrimmedLogError(error.message, { ...startOf(this.log), ledgerCount });
    }
  }

  async stop(): Promise<void> {
    this.calls.endSessions();
    this.appliedSignal.notify();
    this.stopMaintenance?.();
    this.peerMonitor.ledgerReplicas.delete(this);
    const pendingStops = [this.maintenance.stop(), this.holdExpiry.stop(), this.replica.stop()];
    // Close the disk monitor now. The replica waits for its writes when it stops, and on a full disk those writes would
    // otherwise block forever.
    this.space.close();
    await Promise.all(pendingStops);
    // A running replica would take the end of its wait for a repair as a failure.
    await this.repairs.stop();
    this.isStopped = true;
    this.options.transport.closeGroup(this.id);
    await this.storage.close();
  }

  private startMaintenance(): void {
    this.maintenance.start();
    if (this.id < FIRST_STREAM_GROUP) this.peerMonitor.ledgerReplicas.add(this);
    const migration = new RowMigration(this.replica, this.machine, this.options.events);
    this.stopMaintenance = this.maintenanceScheduler.every(MAINTENANCE_INTERVAL_MS, () => {
      if (!this.options.syncs) this.syncs.check(this.space.full);
      if (this.syncs.stalled && !this.replica.isLeader) this.replica.abandonWaitingCalls();
      // The probes wait until the other maintenance tasks have run, which would otherwise count as part of a round trip.
      if (!this.options.peerMonitor) this.scheduler.defer(() => void this.peerMonitor.step().catch(this.options.fatal));
      this.fitness.step();
      void this.handover.step();
      void this.stateMonitor.comparison.step();
      void migration.run();
    });
  }

  private servePeers(): void {
    const { quarantine, peerRecords } = this;
    const handle = (method: number, handler: CallHandler): void =>
      void this.options.transport.handleInGroup(this.id, method, handler);
    const remainingMs = (deadline: number): number => Math.max(1, deadline - this.now());
    const records = (call: IncomingCall) => peerRecords.serveRecords(this.records, call.body);
    const batches = (call: IncomingCall) => peerRecords.serveBatches(this.projectionFeed, call.body);
    for (const method of [PEER_CALLS.submit, PEER_CALLS.submitTraced, PEER_CALLS.submitInTurn, PEER_CALLS.fence]) {
      const serveWrite = (call: IncomingCall) => this.writes.serve(method, call.body, remainingMs(call.deadline));
      handle(method, quarantine.guardHandler(serveWrite));
    }
    handle(PEER_CALLS.records, quarantine.guardHandler(records));
    handle(PEER_CALLS.batches, quarantine.guardHandler(batches));
    handle(
      PEER_CALLS.position,
      quarantine.guardHandler((call: IncomingCall) => servePosition(this, call.body, remainingMs(call.deadline))),
    );
    const sender = new BackupSender(this.backup, this.scheduler);
    const backup = (call: IncomingCall) => sender.serve(call.body, remainingMs(call.deadline));
    handle(PEER_CALLS.backup, quarantine.guardHandler(backup));
    const serveCall = (call: IncomingCall) =>
      serveReplicaCall(this, call.body, { remainingMs: () => remainingMs(call.deadline) });
    handle(PEER_CALLS.replica, quarantine.guardHandler(serveCall));
    handle(PEER_CALLS.checks, async () => this.stateMonitor.comparison.serve());
    handle(PEER_CALLS.changeMember, (call) => this.memberChanges.serve(call.body));
    handle(PEER_CALLS.transferLeadership, (call) => this.leadership.serve(call.body));
    handle(PEER_CALLS.fitness, async () => this.handover.serve());
    serveSnapshots(handle, this.snapshotTransfer);
  }

  private makeReplica(): Replica {
    const { group, data, transport, events } = this.options;
    const { storage, appliedSignal } = this;
    const options: ReplicaOptions = {
      group,
      id: data.nodeId,
      log: storage.log,
      machine: storage.machine,
      hardState: storage.hardState,
      snapshotMeta: storage.snapshotMeta,
      configurations: storage.configurations,
      ...(storage.mayHaveLost && { mayHaveLost: storage.mayHaveLost }),
      saveHardState: (hardState) => data.stable.saveHardState(group, hardState),
      saveLossBound: (bound) => storage.recordLoss(bound),
      lossRecovered: () => storage.clearRecordedLoss(),
      beginWrite: () => this.syncs.begin(),
      diskFull: () => this.space.full,
      appendCheck: new ProducerCheck(storage.machine, () => this.replica.logMicros(), this.options.memoryShortage),
      send: (to, message) => transport.send(to, group, message),
      isLinked: (peer) => transport.isLinked(peer),
      roundTripMs: () => this.peerMonitor.longestRoundTripMs,
      snapshots: {
        send: async (to, term) =>
          this.quarantine.reason === undefined ? this.snapshotTransfer.send(to, term) : undefined,
        install: (meta) => storage.snapshotter.install(meta).then(() => appliedSignal.notify()),
      },
      clock: this.environment.clock,
      scheduler: this.scheduler,
      random: this.environment.random,
      ...replicaSettingsOf(this.options),
      events,
      listener: this.replicaListener(),
      recordCommitTime: this.options.resumeTraces !== undefined,
    };
    return this.options.createReplica?.(options, storage) ?? new Replica(options);
  }

  private replicaListener(): ReplicaListener {
    const { events, nameOf, fatal, onMember } = this.options;
    return {
      applied: (header, batch, workMs) => {
        this.storage.snapshotter.applied(header, batch.length, workMs);
        this.calls.onApplied();
        this.appliedSignal.notify();
        this.holdExpiry.scheduleNext();
      },
      leaderChanged: (leader, term) => {
        events.info({ leader: leader === '' ? 'none' : nameOf(leader), term }, 'leader');
        this.leaderSignal.notify();
      },
      configurationChanged: (configuration) => configuration.servers.forEach(onMember),
      fatal,
    };
  }

  /** Sends a small query to a member, with a short timeout. */
  private queryMember(to: NodeId, method: number, body: Buffer): Promise<Buffer> {
    return this.options.transport.call(to, this.id, method, body, { timeoutMs: QUERY_TIMEOUT_MS });
  }

  private makeStateMonitor(): StateMonitor {
    const { nameOf, events } = this.options;
    return new StateMonitor({
      replica: this.replica,
      checks: () => this.machine.logTree.checks,
      call: (to, method, body) => this.queryMember(to, method, body),
      forbidSnapshots: (reason) => this.storage.snapshotter.disable(reason),
      nameOf,
      events,
    });
  }

  private makeMaintenance(): StorageMaintenance {
    const { config, data, events } = this.options;
    const { log, snapshots, snapshotter, unread } = this.storage;
    const scrub = new GroupScrub({
      group: this.id,
      dir: join(data.groupFolder(this.id), 'log'),
      files: data.files,
      stable: data.stable,
      storage: this.storage,
      outcomes: this.outcomes,
      peers: this.repairCalls,
      appliedIndex: () => this.replica.appliedIndex,
      events,
    });
    // The ledger is scrubbed at full speed while it is quiescent. Streams are not, because there may be a thousand.
    const { maintenance = this.environment.maintenance, scrubScheduler } = this.options;
    return new StorageMaintenance({
      scrubPasses: scrub.passes(),
      scrubProgress: {
        file: new ScrubProgressFile(data.files, join(data.groupFolder(this.id), SCRUB_PROGRESS_FILE)),
        now: () => wallMs(this.environment.clock),
      },
      scrubScheduler: scrubScheduler ?? (this.id < FIRST_STREAM_GROUP ? maintenance : undefined),
      compression:
        this.id < FIRST_STREAM_GROUP ? { runs: this.storage.ids.compression, scheduler: maintenance } : undefined,
      log,
      snapshots,
      snapshotter,
      unread,
      appliedIndex: () => this.replica.appliedIndex,
      retentionAge: config.retentionAge,
      ownRetention: this.options.ownRetention,
      space: this.space,
      // The node has a single reserve file, which group 0 maintains.
      ...(this.id === 0 && { ensureReserveFile: () => ensureReserveFile(data.files, config.dataDir) }),
      logMicros: () => this.replica.logMicros(),
      scheduler: this.maintenanceScheduler,
      events,
    });
  }

  private makeRulesUpgrade(): RulesUpgrade {
    const facts = new SwitchFactsFinder({
      log: this.log,
      state: this.machine,
      appliedIndex: () => this.replica.appliedIndex,
      readOutcomes: (offset, count, batches) => this.outcomes.read(offset, count, batches),
      repairOutcomes: (damage) => this.outcomes.repair(damage),
      isPartitioned: () => this.options.data.partitions > 1,
      hasLedger: () => this.id < this.options.data.partitions,
      events: this.options.events,
    });
    return new RulesUpgrade({
      replica: this.replica,
      rules: this.machine.rules,
      maxVersion: this.options.config.maxRulesVersion,
      activeVersion: () => this.machine.rulesVersion,
      facts: () => facts.find(),
      awaitsFacts: () => this.machine.oldPosts.awaitsOldRefusals,
      call: (to, method, body) => this.queryMember(to, method, body),
      events: this.options.events,
    });
  }

  private makePeerMonitor(): PeerMonitor {
    const { data, transport } = this.options;
    return new PeerMonitor({
      self: data.nodeId,
      configuration: () => this.replica.status().configuration,
      isLinked: (peer) => transport.isLinked(peer),
      ask: (peer) => this.handover.fitnessOf(peer),
      syncTimes: this.syncs.times,
      now: () => this.now(),
      wallMicros: () => this.environment.clock.wallMicros(),
      busyMs: this.environment.busyMs ?? (() => 0),
    });
  }

  private makeContactWatch(): ContactWatch {
    return new ContactWatch({
      appliedIndex: () => this.replica.appliedIndex,
      confirm: (timeoutMs) => this.barrier.confirmCurrent(timeoutMs),
      electionTimeoutMs: this.options.config.electionTimeout[1],
      changeSignal: this.appliedSignal,
      after: this.environment.after,
    });
  }

  private makeFitness(): OwnFitness {
    const { data, memoryShortage, events } = this.options;
    return new OwnFitness({
      memory: () => {
        const shortage = memoryShortage?.();
        if (shortage === undefined || shortage.node !== data.nodeName || shortage.limit) return 'enough';
        return shortage.isExhausted ? 'exhausted' : 'full';
      },
      hasDiverged: () => this.hasDiverged,
      repairs: this.repairs,
      monitor: this.peerMonitor,
      syncs: this.syncs,
      space: this.space,
      replica: this.replica,
      // Most reasons concern the whole node, which may have a thousand groups.
      events: this.id === 0 ? events : undefined,
    });
  }

  private makeHandover(): LeaderHandover {
    const { nameOf, events } = this.options;
    return new LeaderHandover({
      own: this.fitness,
      monitor: this.peerMonitor,
      replica: this.replica,
      isLedgerPartition: this.id < FIRST_STREAM_GROUP,
      clock: this.environment.clock,
      call: (to, method, body) => this.queryMember(to, method, body),
      handOver: (to) => this.leadership.handOver(to, QUERY_TIMEOUT_MS),
      nameOf,
      events,
    });
  }

  private makeMemberChanges(call: CallMember): MemberChanges {
    return new MemberChanges({
      replica: this.replica,
      call,
      handOver: (timeoutMs) => this.leadership.handOver('', timeoutMs),
      now: () => this.now(),
      pause: (ms) => this.leaderSignal.next(ms),
    });
  }

  private makeBackup(outcomes: CheckedOutcomes): GroupBackup {
    const { data } = this.options;
    const { machine, barrier, storage } = this;
    return new GroupBackup({
      group: this.id,
      log: this.log,
      replica: this.replica,
      readOutcomes: outcomes.readOutcomes,
      repairOutcomes: outcomes.repairOutcomes,
      nextOffset: () => machine.nextOffset,
      caughtUp: (timeoutMs) => barrier.wait({ level: 'LINEARIZABLE' }, timeoutMs),
      owner: () => ({
        clusterId: data.clusterId,
        nodeId: data.nodeId,
        nodeName: data.nodeName,
        partitions: data.partitions,
      }),
      snapshots: storage.snapshots,
      attachments: storage.attachments,
      snapshotter: storage.snapshotter,
    });
  }

  private makeProofs(): TransferProofs | undefined {
    const { data, signingKey } = this.options;
    const { log, machine, projectionFeed, archive } = this;
    if (!signingKey) return undefined;
    const indexOfOffset = (offset: number): Promise<number | undefined> =>
      archive && offset < log.firstOffset
        ? archive.history.indexOfOffset(offset).catch(throwArchiveUnavailable)
        : log.indexOfOffset(offset);
    return new TransferProofs({
      group: this.id,
      log: { indexOfOffset },
      key: signingKey,
      nodeId: data.nodeId,
      clusterId: () => data.clusterId,
      tree: () => machine.logTree.tree,
      readTreePage: (page) => this.storage.pages.readTreePage(page),
      nextOffset: () => machine.nextOffset,
      load: async (fromIndex, maxBytes) => (await projectionFeed.fetch(fromIndex, maxBytes)).batches,
      nowMicros: () => this.environment.clock.wallMicros(),
    });
  }

  private makeSnapshotTransfer(): SnapshotTransfer {
    const { group, config, data, transport, events } = this.options;
    return snapshotTransfer(this.storage, () => this.replica, {
      id: data.nodeId,
      group,
      events,
      call: (to, toGroup, method, body, timeoutMs) => transport.call(to, toGroup, method, body, { timeoutMs }),
      throttle: new CatchUpThrottle(this.environment.clock, this.environment.scheduler, config.catchUpBytes),
    });
  }
}

/** Watches the free space of the disk that the data directory is on. */
function watchDisk({ config, data, events, environment = systemEnvironment }: GroupOptions): Promise<DiskSpace> {
  const directory = config.dataDir;
  return DiskSpace.open({
    files: data.files,
    directory,
    reserveBytes: reserveBytesFor(config.segmentBytes),
    every: (ms, task) => environment.maintenance.every(ms, task),
    onChange: (full, freeBytes) => {
      if (full)
        events.error(
          { freeBytes, directory },
          'the disk is full: reads continue, but writes are refused; free some disk space',
        );
      else events.info({ freeBytes, directory }, 'the disk has free space again: writes are accepted');
    },
    onMeasureError: (error) => events.warn({ err: error, directory }, 'the free space of the disk could not be read'),
  });
}
