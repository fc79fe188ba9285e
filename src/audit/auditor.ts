/** Runs a node's audit in the background at a bounded rate, and in full when an operator asks for it. */
import { NodeError } from '../errors/node-error';
import { pause } from '../platform/timers';
import { ChangeSignal } from '../platform/change-signal';
import { type EventLog } from '../platform/environment';
import { messageOf } from '../platform/error-text';
import { Audit, type AuditRun } from './audit';
import { type AuditedNode, partitionsOf } from './audit-context';
import { describe, type Difference } from './difference';
import { checkHistory } from './history/history-check';
import { type LossGuard } from './loss-guard';
import { ProjectionCheck } from './projection-check';

export interface AuditorOptions extends AuditedNode {
  /** The shortest pause between two runs in the background. Infinity turns them off. */
  readonly intervalMs: number;
  readonly guard: Pick<LossGuard, 'check' | 'losses'> | undefined;
  /** Microseconds since the Unix epoch. */
  readonly wallMicros: () => number;
  readonly events: EventLog;
  /** Whether the node has opened its partitions and has caught up with them. */
  readonly isReady: () => boolean;
}

/** The state of one run on one node. */
export interface AuditStatus {
  /** The number with which a caller follows a full audit. */
  readonly run: number;
  done: boolean;
  /** What is being checked, and how much of it is done. */
  step: string;
  percent: number;
  /** Set when the run is done. */
  differences: readonly Difference[];
  /** What could not be checked, with the reasons. */
  readonly unchecked: string[];
}

/** A slice of the scan takes a fraction of a millisecond. A shorter pause would raise the latency of requests. */
const SLICE_PAUSE_MS = 15;
/** The background audit rests this many times as long as it has taken to check the books, including its pauses. */
const REST_FACTOR = 10;
const MIN_REST_MS = 500;
const MAX_REST_MS = 600_000;
/** A node that has just started audits soon, because it has forgotten what it had found. */
const FIRST_RUN_MS = 5_000;
/** For the same reason, it does not rest for the whole interval while it waits for its projection to start. */
const FIRST_COMPARISON_RETRY_MS = 2_000;
/** For this long after a start, an audit passes only if the node has compared its balances with Postgres. */
const FIRST_COMPARISON_WAIT_MS = 30_000;
/** For this long after a start, a full audit waits for the node to become ready, instead of leaving out its partitions. */
const READY_WAIT_MS = 30_000;
const READY_POLL_MS = 100;
const IDLE_WAIT_MS = 60_000;
const KEPT_RUNS = 8;

export class Auditor {
  /** When the last run that passed began, in microseconds since the Unix epoch. */
  passedAt: number | undefined;
  private readonly audit: Audit;
  private readonly wakeUp: ChangeSignal;
  private readonly finished: ChangeSignal;
  /** The latest full audits, oldest first. */
  private readonly runs: AuditStatus[] = [];
  /** The full audit that has not begun yet. All callers that ask meanwhile share it. */
  private requested: AuditStatus | undefined;
  /** It begins at a number that an earlier process of this node is unlikely to have used. */
  private lastRun: number;
  private dueAt = Infinity;
  private awaitsRowsUntil = 0;
  private awaitsReadinessUntil = 0;
  private hasCheckedBooks = false;
  private hasComparedRows = false;
  private isAwaited = false;
  private hasFailed = false;
  private isStopped = false;

  constructor(private readonly options: AuditorOptions) {
    this.audit = new Audit(options.guard);
    this.wakeUp = new ChangeSignal((ms, task) => options.time.after(ms, task));
    this.finished = new ChangeSignal((ms, task) => options.time.after(ms, task));
    this.lastRun = options.wallMicros();
  }

  /** What the latest checks have found. */
  get differences(): readonly Difference[] {
    return this.audit.differences;
  }

  start(): void {
    const { time, intervalMs } = this.options;
    if (intervalMs < Infinity) this.dueAt = time.now() + Math.min(intervalMs, FIRST_RUN_MS);
    this.awaitsRowsUntil = time.now() + FIRST_COMPARISON_WAIT_MS;
    this.awaitsReadinessUntil = time.now() + READY_WAIT_MS;
    void this.loop();
  }

  stop(): void {
    this.isStopped = true;
    this.wakeUp.notify();
    this.finished.notify();
  }

  /**
   * Resolves to the state of a full audit when it is done, or after `waitMs`.
   * @param run the number of an earlier answer. With an unknown number, such as 0, a new audit begins
   */
  async follow(run: number, waitMs: number): Promise<Readonly<AuditStatus>> {
    const status = this.runs.find((known) => known.run === run) ?? this.request();
    await this.waitUntil(() => status.done, waitMs);
    return status;
  }

  /** Whether this node audits in the background, but has not checked all its books since it started. */
  get isPending(): boolean {
    return !this.hasCheckedBooks && this.options.intervalMs < Infinity;
  }

  /** Begins a pending audit now and without pauses, because a caller needs its result. */
  expedite(): void {
    if (!this.isPending) return;
    this.isAwaited = true;
    this.wakeUp.notify();
  }

  /** Resolves to false if the first audit is still pending after this time. */
  async untilChecked(waitMs: number): Promise<boolean> {
    this.expedite();
    await this.waitUntil(() => !this.isPending || !this.isAwaited, waitMs);
    return !this.isPending;
  }

  /**
   * Checks the rows that a seal of one ledger is made of, and resolves to whether all are right. Rejects with a NodeError
   * if the projection cannot be read.
   */
  async hasEqualRows(ledgerCode: string): Promise<boolean> {
    const check = new ProjectionCheck(ledgerCode);
    const run = this.newRun(newStatus(0), true);
    await check.run(run);
    let isEqual = check.differences.length === 0;
    for (const partition of run.projection() ? partitionsOf(run.ledger) : [])
      isEqual &&= (await checkHistory(run, partition, ledgerCode)).length === 0;
    if (isEqual) return true;
    // Health shows only what an audit has found, and the one in the background may never reach these rows.
    this.request();
    return false;
  }

  private async waitUntil(isDone: () => boolean, waitMs: number): Promise<void> {
    const { time } = this.options;
    const deadline = time.now() + waitMs;
    while (!isDone() && !this.isStopped && time.now() < deadline)
      await this.finished.next(Math.max(1, deadline - time.now()));
  }

  private request(): AuditStatus {
    if (this.requested) return this.requested;
    this.requested = newStatus(++this.lastRun);
    if (this.runs.push(this.requested) > KEPT_RUNS) this.runs.shift();
    this.wakeUp.notify();
    return this.requested;
  }

  /** Never rejects. */
  private async loop(): Promise<void> {
    const { time, events } = this.options;
    while (!this.isStopped) {
      const { requested } = this;
      if (!requested && !this.isAwaited && time.now() < this.dueAt) {
        await this.wakeUp.next(Math.max(1, Math.min(IDLE_WAIT_MS, this.dueAt - time.now())));
        continue;
      }
      this.requested = undefined;
      const status = requested ?? newStatus(0);
      try {
        await this.run(status, requested !== undefined);
      } catch (error) {
        status.unchecked.push(`${status.step}: ${messageOf(error)}`);
        if (!this.isStopped)
          events.error({ err: error, step: status.step }, 'the audit ended early; it will run again');
        this.dueAt = time.now() + this.options.intervalMs;
      }
      Object.assign(status, { done: true, percent: 100, differences: this.differences });
      this.isAwaited = false;
      this.logChange();
      this.finished.notify();
    }
  }

  private async run(status: AuditStatus, isFull: boolean): Promise<void> {
    const { time, intervalMs, wallMicros } = this.options;
    const run = this.newRun(status, isFull);
    if (isFull) await this.untilReady(run);
    const startedAt = time.now();
    const startedAtMicros = wallMicros();
    const scans = await this.audit.checkBooks(run);
    const checkedAt = time.now();
    const restMs = Math.min(MAX_REST_MS, REST_FACTOR * (checkedAt - startedAt));
    this.hasCheckedBooks ||= status.unchecked.length === 0 || this.differences.length > 0;
    this.finished.notify();
    await this.audit.checkProgress(run, scans);
    const uncheckedSteps = status.unchecked.length;
    const isComplete = uncheckedSteps === 0;
    await this.audit.checkProjection(run);
    this.hasComparedRows ||= status.unchecked.length === uncheckedSteps;
    if (isFull && status.unchecked.length === uncheckedSteps) await this.audit.checkHistory(run);
    const awaitsRows = !this.hasComparedRows && startedAt < this.awaitsRowsUntil;
    // In the background, the projection is compared over many runs, and health has its own check of a lag.
    if (this.differences.length === 0 && (isFull ? status.unchecked.length === 0 : isComplete && !awaitsRows))
      this.passedAt = startedAtMicros;
    // A run that has waited for leaders or for confirmations has not worked all that time.
    const isMeasured = isComplete && this.differences.length === 0;
    const isRetried = !this.hasComparedRows && intervalMs < Infinity && run.projection()?.state !== 'paused';
    const pauseMs = isRetried ? Math.min(intervalMs, FIRST_COMPARISON_RETRY_MS) : intervalMs;
    // Watching a suspect counts as rest, so that one stuck request does not delay the other checks.
    this.dueAt = Math.max(checkedAt + Math.max(pauseMs, isMeasured ? restMs : 0), time.now() + MIN_REST_MS);
  }

  private async untilReady(run: AuditRun): Promise<void> {
    while (!this.options.isReady() && run.time.now() < this.awaitsReadinessUntil) {
      run.onStep('the start of the node');
      await run.pause(READY_POLL_MS);
    }
  }

  private newRun(status: AuditStatus, isFull: boolean): AuditRun {
    const { options } = this;
    return {
      ledger: options.ledger,
      time: options.time,
      leaderTime: (partition) => options.leaderTime(partition),
      projection: () => options.projection(),
      isFull,
      pause: async (ms) => {
        await pause(options.time, ms ?? (isFull || this.requested || this.isAwaited ? 0 : SLICE_PAUSE_MS));
        if (this.isStopped) throw new NodeError('STOPPING', 'This node is stopping.');
      },
      onProgress: (share) => void (status.percent = Math.floor(100 * share)),
      onStep: (step) => void Object.assign(status, { step, percent: 0 }),
      onUnchecked: (step, error) => {
        status.unchecked.push(`${step}: ${error.message}`);
        options.events.debug({ step, reason: error.reason }, 'the audit has left out a step');
      },
    };
  }

  private logChange(): void {
    const { events } = this.options;
    const [first] = this.differences;
    if (first && !this.hasFailed) events.error({ why: describe(first) }, 'the audit has failed; run "ledger audit"');
    if (!first && this.hasFailed) events.info({}, 'the audit finds no difference any more');
    this.hasFailed = first !== undefined;
  }
}

function newStatus(run: number): AuditStatus {
  return { run, done: false, step: 'the end of the previous audit', percent: 0, differences: [], unchecked: [] };
}
