import type { BatchHeader } from '../../log/batch';
import {
  NO_NODE,
  RaftCore,
  type Configuration,
  type ConfigurationChange,
  type ConfigurationRefusal,
  type CoreOptions,
  type CoreStatus,
  type Message,
  type NodeId,
} from '../core';
import { Applier, logFailedEntry } from './applier';
import { ClockGuard } from './clock-guard';
import { entryOf, logView } from './entries';
import { ReplicaError } from './errors';
import { ProposalQueue, type Applied } from './proposal-queue';
import { ProposalWaiters } from './proposal-waiters';
import { Proposer } from './proposer';
import { randomReadContext, ReadRounds } from './read-rounds';
import { ReadyLoop } from './ready-loop';
import type { ReplicaOptions } from './replica-options';
import { LogTime } from './log-time';
import { Sealer } from './sealer';

/** Interval between deadline checks. A caller may be answered up to this long after its deadline. */
const EXPIRY_INTERVAL_MS = 50;
const CLOCK_SAMPLE_LIFETIME_MS = 5_000;

/**
 * One member of one Raft group. The replica connects the consensus core (which does no I/O) to the log and the state
 * machine, and answers callers' requests.
 */
export class Replica {
  readonly id: NodeId;
  private readonly core: RaftCore;
  private readonly loop: ReadyLoop;
  /**
   * When the newest entry was committed, in milliseconds of the monotonic clock; 0 unless `recordCommitTime` is set.
   */
  committedAt = 0;
  /** When this replica last learned of a change of leader, on the same clock. */
  leaderChangedAt = 0;
  private readonly applier: Applier;
  private readonly proposer: Proposer;
  private readonly waiters = new ProposalWaiters();
  private readonly rounds: ReadRounds;
  private readonly clockGuard: ClockGuard;
  private readonly logTime: LogTime;
  private stopTicking: (() => void) | undefined;
  private stopped = false;
  private lastExpiryCheckAt = 0;
  private lastTickAt = 0;
  private leader: NodeId = NO_NODE;
  private configurationIndex = -1;
  private currentVoters: readonly NodeId[] = [];
  private hasWarnedOfLogAhead = false;
  private lastKnownCurrentAt = Number.NEGATIVE_INFINITY;

  constructor(private readonly options: ReplicaOptions) {
    const { log, clock, limits, timing, listener } = options;
    this.id = options.id;
    this.logTime = new LogTime(clock);
    this.core = createCore(options, this.logTime);
    this.clockGuard = new ClockGuard(clock, limits.clockLeadMicros, CLOCK_SAMPLE_LIFETIME_MS);
    this.applier = new Applier(
      log,
      options.machine,
      clock,
      options.scheduler,
      {
        applied: (header, outcomes, batch, workMs) => this.onBatchApplied(header, outcomes, batch, workMs),
        failed: (error, entry) => {
          if (entry) logFailedEntry(options.events, entry, error);
          listener.fatal(error);
        },
      },
      options.snapshotMeta.index,
      limits.waitingReads,
    );
    this.loop = new ReadyLoop(this.core, options, {
      committed: (to) => this.onEntriesCommitted(to),
      readConfirmed: (context, index) => this.rounds.confirmed(context, index),
      readRefused: (context) => this.rounds.refused(context),
      softStateChanged: (_role, leader) => this.onLeaderChanged(leader),
      configurationMayHaveChanged: () => this.refreshConfiguration(),
      durable: () => this.proposer.pump(),
      drained: () => {
        if (!this.core.isQuiescent) this.keepTicking();
      },
    });
    this.proposer = new Proposer(
      this.core,
      this.loop,
      this.waiters,
      new ProposalQueue(limits),
      options,
      () => this.trustsClock(),
      (deadlineAt) => this.linearizable(deadlineAt - clock.monotonicMs()),
    );
    this.rounds = new ReadRounds(
      randomReadContext(options.random),
      (context) => this.loop.update(() => this.core.readIndex(context)),
      () => clock.monotonicMs(),
      timing.tickMs * timing.heartbeatTicks * 2,
      limits.waitingReads,
      (task) => options.scheduler.defer(task),
    );
  }

  /** Starts ticking, which drives elections, heartbeats and deadlines. */
  start(): void {
    this.keepTicking();
    this.refreshConfiguration();
    this.loop.runOrStop(() => this.loop.drain());
  }

  /** Whether the group is idle and has stopped its ticks and heartbeats; see core/quiescence.ts. */
  get isQuiescent(): boolean {
    return this.core.isQuiescent;
  }

  get isIdleAndApplied(): boolean {
    return this.core.isQuiescent && this.appliedIndex >= this.options.log.lastIndex;
  }

  /**
   * Ends quiescence because a request is waiting on this group. A quiescent member would not notice a failed leader.
   */
  wake(): void {
    if (this.core.isQuiescent) this.loop.update(() => this.core.wake());
  }

  /** Reports that the connection to this peer was lost or re-established. */
  linkChanged(peer: NodeId): void {
    if (!this.stopped) this.loop.update(() => this.core.linkChanged(peer));
  }

  receive(message: Message): void {
    if (this.stopped) return;
    if ('clock' in message && message.clock !== undefined) this.clockGuard.observe(message.from, message.clock);
    this.loop.receive(message);
  }

  /**
   * Proposes a chunk of records and waits until it is committed and applied. Only the leader accepts the call. On
   * failure, rejects with ReplicaError.
   */
  submit(kind: number, chunk: Buffer, count: number, timeoutMs: number): Promise<Applied> {
    if (this.stopped) return Promise.reject(new ReplicaError('STOPPING', 'This node is stopping.'));
    if (this.leader !== this.id) {
      return Promise.reject(new ReplicaError('NOT_LEADER', 'This node is not the leader.', this.leader));
    }
    return this.proposer.submit(kind, chunk, count, this.options.clock.monotonicMs() + timeoutMs);
  }

  /** Proposes no writes until the returned function is called; see Proposer.pause. */
  pauseProposals(): () => void {
    return this.proposer.pause();
  }

  /** Resolves when this replica's state includes every write that any node had acknowledged before this call. */
  async linearizable(timeoutMs: number): Promise<void> {
    const startedAt = this.options.clock.monotonicMs();
    const deadlineAt = startedAt + timeoutMs;
    if (this.stopped) throw new ReplicaError('STOPPING', 'This node is stopping.');
    const index = await this.rounds.request(deadlineAt);
    await this.applier.waitFor(index, deadlineAt);
    this.lastKnownCurrentAt = Math.max(this.lastKnownCurrentAt, startedAt);
  }

  /** Resolves when the entry at `index` is applied. */
  waitApplied(index: number, timeoutMs: number): Promise<void> {
    if (index <= this.appliedIndex) return Promise.resolve();
    this.wake();
    return this.awaitingCommits(() => this.applier.waitFor(index, this.options.clock.monotonicMs() + timeoutMs));
  }

  /** Runs `wait`, during which the leader tells this replica of each commit at once. */
  awaitingCommits<T>(wait: () => Promise<T>): Promise<T> {
    return this.loop.demand.during(wait);
  }

  /**
   * Returns the current log time, in microseconds since the Unix epoch: the timestamp that a batch sealed now would
   * get. Compare times in the log with this value rather than with the wall clock, which may be behind.
   */
  logMicros(): number {
    return this.logTime.at(this.trustsClock() ? this.options.clock.wallMicros() : undefined);
  }

  /** A leader refuses writes unless it trusts its clock; see ClockGuard. */
  trustsClock(): boolean {
    return this.clockGuard.trusts(this.id, this.currentVoters);
  }

  get voters(): readonly NodeId[] {
    return this.currentVoters;
  }

  /** Milliseconds since the state was last known to be up to date; infinite before the first linearizable read. */
  staleness(): number {
    return this.options.clock.monotonicMs() - this.lastKnownCurrentAt;
  }

  /** Proposes a membership change. Returns the reason if it cannot be made now. */
  changeConfiguration(change: ConfigurationChange): ConfigurationRefusal | undefined {
    const answer = this.loop.update(() => this.core.proposeConfiguration(change));
    return typeof answer === 'string' ? answer : undefined;
  }

  /**
   * Starts a leadership transfer, or returns the reason why the transfer cannot start. Watch `leaderId` to see whether
   * the transfer succeeds.
   */
  transferLeadership(to: NodeId): string | undefined {
    return this.loop.update(() => this.core.transferLeadership(to));
  }

  unreachable(peer: NodeId): void {
    if (!this.stopped) this.loop.update(() => this.core.unreachable(peer));
  }

  /** Reports that the peer's process has exited; see RaftCore.peerGone. */
  peerGone(peer: NodeId): void {
    if (!this.stopped) this.loop.update(() => this.core.peerGone(peer));
  }

  status(): CoreStatus {
    return this.core.status();
  }

  /** The leader's id, or an empty string while no leader is known. */
  get leaderId(): NodeId {
    return this.leader;
  }

  get isLeader(): boolean {
    return this.leader === this.id && !this.stopped;
  }

  get term(): number {
    return this.core.term;
  }

  get appliedIndex(): number {
    return this.applier.appliedIndex;
  }

  get queuedBytes(): number {
    return this.proposer.queuedBytes;
  }

  /**
   * Returns the configuration that is in effect after the entry at `index`. `index` must not be below the applied
   * index.
   */
  configurationAt(index: number): Configuration {
    return this.core.configurationAt(index);
  }

  /** Reports that a chunk of the leader's snapshot has arrived; see Applier.yieldToSnapshot. */
  snapshotArriving(): void {
    this.applier.yieldToSnapshot();
  }

  /** Stops applying until `stateReplaced` is called. */
  pauseApplying(): void {
    this.applier.pause();
  }

  /** Reports that the state machine was restored from the snapshot at `index`. */
  stateReplaced(index: number): void {
    this.applier.stateReplaced(index);
    this.waiters.skipped(index);
  }

  /**
   * Ends the calls that wait for entries to be applied, as if their deadlines had passed. A replica applies only what is
   * on its own disk, so while that disk hangs, the callers should ask another node.
   */
  abandonWaitingCalls(): void {
    this.waiters.expire(Infinity);
    this.applier.expire(Infinity);
  }

  /** Rejects all pending calls. Resolves when all writes that were started are durable. */
  async stop(): Promise<void> {
    if (this.stopped) return;
    this.stopped = true;
    this.stopTicking?.();
    this.stopTicking = undefined;
    const stoppingError = new ReplicaError('STOPPING', 'This node is stopping.');
    this.proposer.rejectAll(stoppingError);
    this.rounds.rejectAll(stoppingError);
    this.applier.stop(stoppingError);
    // A failed write was already reported through listener.fatal.
    await this.loop.settled().catch(() => undefined);
    this.loop.stop();
    this.waiters.rejectAll();
  }

  private keepTicking(): void {
    if (this.stopTicking !== undefined || this.stopped) return;
    this.clockGuard.wake();
    this.lastTickAt = this.options.clock.monotonicMs();
    this.stopTicking = this.options.scheduler.every(this.options.timing.tickMs, () => this.tick());
  }

  /**
   * Stops the tick timer of a quiescent replica. The timer keeps running while calls are pending, because the calls'
   * deadlines are checked on ticks.
   */
  private stopTickingIfIdle(): void {
    const { core, proposer, rounds, applier } = this;
    if (!core.isQuiescent || !proposer.isIdle || !rounds.isIdle || applier.hasWaiters || this.waiters.size > 0) return;
    this.stopTicking?.();
    this.stopTicking = undefined;
    this.clockGuard.quiesce();
  }

  private tick(): void {
    const now = this.options.clock.monotonicMs();
    // A timer fires at most once in an iteration of the event loop, however long that takes.
    const missedTicks = Math.max(0, Math.floor((now - this.lastTickAt) / this.options.timing.tickMs) - 1);
    this.lastTickAt = now;
    this.loop.runOrStop(() => this.loop.tick(missedTicks));
    this.logTime.setLastEntryTime(this.options.log.lastTime);
    this.rounds.tick();
    if (now - this.lastExpiryCheckAt >= EXPIRY_INTERVAL_MS) {
      this.lastExpiryCheckAt = now;
      this.proposer.expire(now);
      this.waiters.expire(now);
      this.applier.expire(now);
      this.warnIfLogAhead();
    }
    this.proposer.pump();
    this.stopTickingIfIdle();
  }

  /** Warns if log time is ahead of the wall clock. The warning is not repeated until the wall clock has caught up. */
  private warnIfLogAhead(): void {
    const { clock, limits, events } = this.options;
    const aheadMicros = this.logTime.at(undefined) - clock.wallMicros();
    if (aheadMicros <= 0) this.hasWarnedOfLogAhead = false;
    if (aheadMicros <= limits.clockLeadMicros || !this.isLeader || this.hasWarnedOfLogAhead) return;
    this.hasWarnedOfLogAhead = true;
    events.warn(
      { aheadSeconds: Math.round(aheadMicros / 1e6) },
      "log time is ahead of this node's clock; it runs slower until the clock has caught up",
    );
  }

  private onEntriesCommitted(to: number): void {
    const { clock, recordCommitTime: timesCommits } = this.options;
    if (timesCommits === true) this.committedAt = clock.monotonicMs();
    this.applier.committed(to);
    this.rounds.committed();
  }

  private onBatchApplied(header: BatchHeader, outcomes: Buffer, batch: Buffer, workMs: number): void {
    this.core.applied(header.index);
    this.waiters.applied(header, outcomes);
    this.proposer.entryApplied(header.index, header.term);
    this.options.listener.applied(header, batch, workMs);
  }

  private onLeaderChanged(leader: NodeId): void {
    this.leader = leader;
    this.leaderChangedAt = this.options.clock.monotonicMs();
    if (leader !== this.id) {
      this.proposer.rejectAll(new ReplicaError('NOT_LEADER', 'This node is no longer the leader.', leader));
    }
    this.options.listener.leaderChanged(leader, this.core.status().term);
    if (leader !== NO_NODE) this.rounds.leaderElected();
  }

  private refreshConfiguration(): void {
    const { configuration, configurationIndex } = this.core.status();
    if (configurationIndex === this.configurationIndex) return;
    this.configurationIndex = configurationIndex;
    this.currentVoters = configuration.voters;
    this.options.listener.configurationChanged(configuration);
  }
}

function createCore(options: ReplicaOptions, logTime: LogTime): RaftCore {
  const { log, clock, limits, timing } = options;
  const sealer = new Sealer(log, options.group, clock, logTime);
  return new RaftCore({
    id: options.id,
    log: logView(log),
    hardState: options.hardState,
    snapshotMeta: options.snapshotMeta,
    configurations: options.configurations,
    electionTicks: timing.electionTicks,
    heartbeatTicks: timing.heartbeatTicks,
    roundTripTicks: () => Math.floor((options.roundTripMs?.() ?? 0) / timing.tickMs),
    random: options.random,
    maxInflightMessages: limits.inflightMessages,
    maxInflightBytes: limits.inflightBytes,
    maxUncommittedBytes: limits.uncommittedBytes,
    maxMessageBytes: limits.messageBytes,
    waitsToAnnounce: true,
    seal: (kind, index, term, commit, payload, count) =>
      entryOf(sealer.seal(kind, index, term, commit, payload, count)),
    ...(options.mayHaveLost && { mayHaveLost: options.mayHaveLost }),
    ...quiescenceOptions(options),
  });
}

function quiescenceOptions({ timing, isLinked }: ReplicaOptions): Pick<CoreOptions, 'quiescence'> {
  const { quiesceTicks: afterTicks } = timing;
  return afterTicks === undefined || isLinked === undefined ? {} : { quiescence: { afterTicks, isLinked } };
}
