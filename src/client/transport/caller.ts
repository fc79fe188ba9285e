/** Makes unary calls: chooses a server and retries until the call times out. */
import { randomUUID } from 'node:crypto';
import { Attempts, type CallKind, MIN_ATTEMPT_MS, type Retry, SERVER_SPECIFIC_REASONS } from '../attempts';
import { CallBatcher, MAX_BATCH_CALLS, type Method } from '../batching/call-batcher';
import { CallWindow } from '../batching/call-window';
import { COMMON_LANE, type Lane, laneOf } from '../batching/write-lane';
import { WritePace } from '../batching/write-pace';
import { AcceptedWrites } from './accepted-writes';
import { type UnaryMethod } from './connection';
import { NEWEST_REQUIRED_RULES, requiredRulesOf } from '../control-fields';
import { type Directory, GET_SERVERS_METHOD } from './directory';
import { sleep, type ServerConnection, type Timers, unlessAborted } from '../environment';
import { abortedError, ClientReason, closedError, LedgerError, overloadedError } from '../errors';
import { isUndecided, repeatUndecided, type WriteOutcome } from '../undecided';
import { UNAVAILABLE_RESULT } from '../../errors/endings';
import { likelyPartition, type PartitionHints } from '../../ledger/commands/id-placement';

/** Time allowed for connecting before another server is tried. */
const CONNECT_TIMEOUT_MS = 500;
/** The error of a server that is still catching up and will soon be able to answer. */
const CATCHING_UP_REASON = 'PROJECTION_BEHIND';
/** A server's forecast is rough, so the client gives up only if it is this many times the remaining time. */
const FORECAST_MARGIN = 1.5;

/**
 * Maximum number of batched calls in flight. The limit applies separately to reads and to writes, so that writes that
 * are waiting for a leader do not hold up reads.
 */
export const MAX_BATCHED_IN_FLIGHT = 2048;
/** This many writes keep a node busy. The client sends more only once the cluster has shown that it keeps up. */
export const MIN_WRITES_IN_FLIGHT = 256;
/** A response that takes this part of an attempt's timeout shows that too many writes are in flight. */
const SLOW_FRACTION = 1 / 3;
/** Maximum number of calls that may wait for capacity. A program that exceeds it is probably not awaiting its calls. */
export const MAX_WAITING_CALLS = 1_000_000;

export type Target = 'leader' | 'follower';

/** The timeout and abort signal of a call. */
export interface CallLimits {
  readonly timeoutMs: number;
  readonly signal?: AbortSignal | undefined;
  /** Overrides the client's per-attempt timeout, for a call that is known to be slow. */
  readonly attemptTimeoutMs?: number | undefined;
  /** Set for the repetition of a write that is under way. Behind a long queue, its outcome would stay unknown. */
  readonly isUnderWay?: boolean | undefined;
  /** Set if the call is one of several that repeat the same write. */
  readonly attempts?: Attempts | undefined;
}

export interface CallPlan extends CallLimits {
  readonly target: Target;
  /** The partition whose leader gets a write, or the first attempt at a read. */
  readonly partition?: number | undefined;
  readonly lane?: Lane | undefined;
  readonly kind: CallKind;
  /** The idempotency key of a unary call, if it continues an earlier call. */
  readonly key?: string | undefined;
  /** Called when a quota or overload has refused an attempt. */
  readonly onThrottled?: (() => void) | undefined;
}

interface CallerOptions {
  readonly directory: Directory;
  /** Timeout of a single attempt, after which another server is tried. */
  readonly attemptTimeoutMs: number;
  readonly now: () => number;
  /** Returns a random number in [0, 1). */
  readonly random: () => number;
  readonly timers: Timers;
}

/** Makes one attempt on one server. Rejects with a LedgerError. */
export type Attempt<T> = (connection: ServerConnection, timeoutMs: number) => Promise<T>;

interface FailedAttempt {
  readonly connection: ServerConnection;
  readonly error: unknown;
}

/** An attempt that does not wait in a batch leaves as soon as it starts. */
const SENT = { hasSent: true };
/** The errors of an attempt that may only have needed more time. */
const TIMEOUT_REASONS: ReadonlySet<string> = new Set([
  ClientReason.DEADLINE,
  CATCHING_UP_REASON,
  'NO_ANSWER',
  'OUTCOME_UNKNOWN',
]);
/** The errors after which fewer writes should be in flight. */
const OVERLOAD_REASONS: ReadonlySet<string> = new Set([ClientReason.DEADLINE, 'OVERLOADED']);

export class Caller {
  readonly writes = new AcceptedWrites();
  private closed = false;
  private readonly batchers = new WeakMap<ServerConnection, CallBatcher>();
  /** The server that receives the reads of this event loop iteration, and the number of reads assigned to it. */
  private currentReadServer: { readonly server: ServerConnection; count: number } | undefined;
  private readonly readWindow: CallWindow;
  private readonly writeWindow: CallWindow;
  private readonly pace = new WritePace();

  constructor(private readonly options: CallerOptions) {
    const { now, timers } = options;
    const limits = { maxInFlight: MAX_BATCHED_IN_FLIGHT, maxWaiting: MAX_WAITING_CALLS, now, timers };
    this.readWindow = new CallWindow({ ...limits, minInFlight: MAX_BATCHED_IN_FLIGHT });
    this.writeWindow = new CallWindow({ ...limits, minInFlight: MIN_WRITES_IN_FLIGHT });
  }

  /** Resolves to the first successful response, or rejects with a LedgerError. */
  call<T>(plan: CallPlan, attempt: Attempt<T>): Promise<T> {
    if (this.writes.refusesCalls) return Promise.reject(closedError());
    return this.tracked(plan, this.callUntil(this.options.now() + plan.timeoutMs, plan, attempt));
  }

  /** Like `call`, for a request that takes time to build. A write counts as accepted in the meantime. */
  callPrepared<Request, T>(
    plan: CallPlan,
    prepare: () => Promise<Request>,
    attempt: (request: Request, connection: ServerConnection, timeoutMs: number) => Promise<T>,
  ): Promise<T> {
    if (this.writes.refusesCalls) return Promise.reject(closedError());
    const send = (request: Request): Promise<T> =>
      this.callUntil(this.options.now() + plan.timeoutMs, plan, (server, ms) => attempt(request, server, ms));
    return this.tracked(plan, prepare().then(send));
  }

  /** A write that is repeated is tracked as a whole instead. */
  private tracked<T>({ kind, attempts }: CallPlan, call: Promise<T>): Promise<T> {
    return kind === 'read' || attempts ? call : this.writes.track(call);
  }

  /** Returns the partition that probably decides a request, or undefined if that is unknown. */
  partitionOf(hints: PartitionHints): number | undefined {
    return likelyPartition(hints, this.options.directory.placement);
  }

  /**
   * Returns the lane of a write. Partitions that are on the same nodes fail together, so their writes share one lane and
   * keep their order.
   * @param partiesOf returns the accounts or earlier writes that the write uses
   */
  laneOf(id: string, partiesOf: () => PartitionHints[]): Lane {
    const { hasPartitionLeaders, placement } = this.options.directory;
    if (!hasPartitionLeaders) return COMMON_LANE;
    const used = [...partiesOf(), { reference: id }].map((hints) => this.partitionOf(hints));
    return laneOf(used, placement.partitions);
  }

  /**
   * Calls `send`, unless `input` has fields that some servers would ignore. Then it rejects with RULES_TOO_OLD. `send` is
   * called at once if the rules version is known to be high enough, so that calls keep their order.
   */
  ifSupported<T>(limits: CallLimits, input: unknown, send: () => Promise<T>): Promise<T> {
    const { rulesVersion } = this.options.directory;
    if (rulesVersion >= NEWEST_REQUIRED_RULES || rulesVersion >= requiredRulesOf(input)) return send();
    return this.writes.track(this.confirmRules(limits, input).then(() => this.writes.resume(send)));
  }

  private async confirmRules({ signal, timeoutMs }: CallLimits, input: unknown): Promise<void> {
    const plan = { target: 'leader', kind: 'read', signal, timeoutMs } as const;
    const { rules_version: version } = await this.unary(plan, GET_SERVERS_METHOD, { confirm_rules: true });
    if (version < requiredRulesOf(input)) {
      const message =
        'Older nodes would ignore some fields of this request, so it was not sent. Upgrade all nodes, and raise their ' +
        '--max-rules-version if they have one.';
      throw new LedgerError('FAILED_PRECONDITION', 'RULES_TOO_OLD', message);
    }
    this.options.directory.rulesVersion = version;
  }

  /** Like `call`, for a unary method whose request is the same in every attempt. */
  unary<Request, Response>(
    plan: CallPlan,
    method: UnaryMethod<Request, Response>,
    request: Request,
  ): Promise<Response> {
    // All attempts share a key, so that a delayed one cannot undo a later change.
    const key = plan.kind === 'idempotent' ? (plan.key ?? randomUUID()) : undefined;
    return this.call(plan, (server, timeoutMs) => server.unary(method, request, timeoutMs, undefined, key));
  }

  /**
   * Like `call`, but each attempt is batched with other concurrent calls to the same server.
   * @param request the encoded request. It is reused for every attempt, and takes less memory than a message object
   */
  batched<Response>(plan: CallPlan, method: Method<Response>, request: Buffer): Promise<Response> {
    if (this.writes.refusesCalls) return Promise.reject(closedError());
    return this.tracked(plan, this.startBatched(plan, method, request));
  }

  private startBatched<Response>(plan: CallPlan, method: Method<Response>, request: Buffer): Promise<Response> {
    const { directory, now } = this.options;
    const deadline = now() + plan.timeoutMs;
    const window = plan.kind === 'read' ? this.readWindow : this.writeWindow;
    const canUseFastPath = !this.closed && plan.signal === undefined && plan.timeoutMs >= MIN_ATTEMPT_MS;
    if (!canUseFastPath || !window.tryEnter(plan.isUnderWay, plan.lane))
      return this.waitThenCallBatched(window, deadline, plan, method, request);
    // Nearly all calls succeed at once, so the first attempt is made without the state of the retry loop.
    const connection = this.preferredServer(plan);
    if (!connection.isReady) return this.callBatchedInWindow(window, deadline, plan, method, request);
    const timing = { sentAt: deadline - plan.timeoutMs, callDeadline: deadline, hasSent: false };
    const attemptDeadline = timing.sentAt + this.attemptMs(plan, plan.timeoutMs);
    connection.expectAnswer?.(plan.timeoutMs);
    return this.batcherOf(connection)
      .call(method, request, attemptDeadline, timing)
      .then(
        (response) => {
          this.recordResponse(plan, response, timing.sentAt);
          window.leave(plan.lane);
          directory.answered(connection);
          return response;
        },
        (error: unknown) => this.callBatchedInWindow(window, deadline, plan, method, request, { connection, error }),
      );
  }

  /** Makes an idempotent write, and repeats it while its result is temporary; see `repeatUndecided`. */
  untilDecided<Outcome extends WriteOutcome>(
    { timeoutMs, signal }: CallLimits,
    write: (limits: CallLimits) => Promise<Outcome>,
  ): Promise<Outcome> {
    const limits = { timeoutMs, signal, attempts: new Attempts(), sentAt: this.options.now() };
    const decided = write(limits).then((outcome) => {
      if (outcome.result === 'ok') return outcome;
      return this.repeat(limits, async (next) => [await write(next)], [outcome]).then(([last = outcome]) => last);
    });
    return this.writes.track(decided);
  }

  /** Like `untilDecided`, for a write with several items. Every attempt sends all of them, with one idempotency key. */
  async untilAllDecided<Outcome extends WriteOutcome>(
    { timeoutMs, signal }: CallLimits,
    write: (plan: CallPlan) => Promise<Outcome[]>,
  ): Promise<Outcome[]> {
    const limits = { timeoutMs, signal, attempts: new Attempts(), sentAt: this.options.now() };
    const plan = { target: 'leader', kind: 'idempotent', key: randomUUID() } as const;
    const attempt = (next: CallLimits): Promise<Outcome[]> => write({ ...next, ...plan });
    return this.writes.track(attempt(limits).then((first) => this.repeat(limits, attempt, first)));
  }

  private repeat<Outcome extends WriteOutcome>(
    { timeoutMs, signal, attempts, sentAt }: CallLimits & { readonly attempts: Attempts; readonly sentAt: number },
    write: (limits: CallLimits) => Promise<Outcome[]>,
    first: Outcome[],
  ): Promise<Outcome[]> {
    const { attemptTimeoutMs: attemptMs, now } = this.options;
    const deadline = sentAt + timeoutMs;
    const repeat = (outcomes: readonly Outcome[]): Promise<Outcome[]> => {
      const isUnderWay = attempts.isInDoubt || outcomes.some(({ result }) => result !== UNAVAILABLE_RESULT);
      const limits = { timeoutMs: deadline - now(), signal, attemptTimeoutMs: 2 * attemptMs, isUnderWay, attempts };
      return this.writes.resume(() => write(limits));
    };
    return repeatUndecided(this.options, { deadline, signal, attempts, attemptMs, sentAt, repeat }, first);
  }

  private async waitThenCallBatched<Response>(
    window: CallWindow,
    deadline: number,
    plan: CallPlan,
    method: Method<Response>,
    request: Buffer,
  ): Promise<Response> {
    if (!window.tryEnter(plan.isUnderWay, plan.lane)) {
      this.throwIfEnded(plan);
      await window.enter(deadline, plan, plan.lane);
      if (this.isTooLate(plan, deadline)) {
        window.leave(plan.lane);
        throw overloadedError();
      }
    }
    return this.callBatchedInWindow(window, deadline, plan, method, request);
  }

  /** Makes attempts until the call ends, and then releases its slot in the window. */
  private async callBatchedInWindow<Response>(
    window: CallWindow,
    deadline: number,
    plan: CallPlan,
    method: Method<Response>,
    request: Buffer,
    first?: FailedAttempt,
  ): Promise<Response> {
    const { signal, attempts = new Attempts(plan.kind) } = plan;
    const attempt: Attempt<Response> = async (server, timeoutMs) => {
      const timing = { sentAt: this.options.now(), callDeadline: deadline, signal, hasSent: false };
      attempts.noteStarted(timing);
      const response = await this.batcherOf(server).call(method, request, timing.sentAt + timeoutMs, timing);
      this.recordResponse(plan, response, timing.sentAt);
      return response;
    };
    try {
      return await this.callUntil(deadline, { ...plan, attempts }, attempt, first);
    } finally {
      window.leave(plan.lane);
    }
  }

  /** A temporary result is ignored, because a partition that is down must not slow the writes to the others. */
  private recordResponse({ kind }: CallPlan, response: unknown, sentAt: number): void {
    if (kind === 'read' || isUndecided((response as { result?: WriteOutcome | null }).result?.result)) return;
    const now = this.options.now();
    this.pace.record(now - sentAt, now);
    this.writeWindow.adapt(now - sentAt > this.options.attemptTimeoutMs * SLOW_FRACTION);
  }

  private isTooLate({ kind, timeoutMs, isUnderWay }: CallPlan, deadline: number): boolean {
    const now = this.options.now();
    return kind !== 'read' && !isUnderWay && this.pace.isTooLate(deadline - now, timeoutMs, now);
  }

  private batcherOf(server: ServerConnection): CallBatcher {
    let batcher = this.batchers.get(server);
    if (!batcher) {
      const { directory, now, timers } = this.options;
      batcher = new CallBatcher(server, { now, timers, onLeaderNamed: (name) => directory.handleLeaderHint(name) });
      this.batchers.set(server, batcher);
    }
    return batcher;
  }

  private throwIfEnded({ signal }: CallLimits): void {
    if (this.closed) throw closedError();
    if (signal?.aborted) throw abortedError(signal);
  }

  /**
   * Makes attempts until one succeeds, the error is permanent, or the deadline passes.
   * @param first the first attempt, if it has been made already
   */
  private async callUntil<T>(deadline: number, plan: CallPlan, attempt: Attempt<T>, first?: FailedAttempt): Promise<T> {
    const { attempts = new Attempts(plan.kind) } = plan;
    try {
      return await this.retryLoop(deadline, plan, attempt, attempts, first);
    } catch (error) {
      throw error instanceof LedgerError ? attempts.conclude(error) : error;
    }
  }

  private async retryLoop<T>(
    deadline: number,
    plan: CallPlan,
    attempt: Attempt<T>,
    attempts: Attempts,
    first: FailedAttempt | undefined,
  ): Promise<T> {
    const { directory, now } = this.options;
    const { signal } = plan;
    const call = { deadline, timeoutMs: plan.timeoutMs };
    // The addresses of the servers that cannot answer this call.
    const excludedAddresses = new Set<string>();
    // How often each server has run out of time.
    const timeouts = new Map<string, number>();
    // A server whose projection is catching up will soon be able to answer.
    const catchingUp = new Set<string>();
    let refusedBy: ServerConnection | undefined;
    for (let tries = 0; ; tries++) {
      let failedAttempt = tries === 0 ? first : undefined;
      if (failedAttempt === undefined) {
        this.throwIfEnded(plan);
        const late = attempts.errorIfLate(call, now(), this.isTooLate(plan, deadline));
        if (late) throw late;
        const server = this.serverFor(plan, tries, excludedAddresses, refusedBy);
        const attemptMs = this.attemptMs(plan, deadline - now(), timeouts.get(server.address));
        try {
          const answer = await unlessAborted(this.tryOnce(plan, server, attemptMs, attempt, attempts), signal);
          attempts.noteResponse();
          directory.answered(server);
          return answer;
        } catch (error) {
          // An abort is no response, so the attempt counts as far as it has got.
          if (signal?.aborted) throw abortedError(signal);
          failedAttempt = { connection: server, error };
        }
      }
      const { connection, error: lastError } = failedAttempt;
      if (!(lastError instanceof LedgerError)) throw lastError;
      attempts.noteFailure(lastError);
      if (lastError.code === 'RESOURCE_EXHAUSTED') plan.onThrottled?.();
      const retry = attempts.retryAfter(lastError, connection, call, this.options);
      if (!retry) throw lastError;
      if (retry.needs === 'token') continue;
      const isTooFarBehind = Number(lastError.details.catch_up_ms) > FORECAST_MARGIN * (deadline - now());
      if (isTooFarBehind) catchingUp.delete(connection.address);
      else if (lastError.reason === CATCHING_UP_REASON) catchingUp.add(connection.address);
      if (TIMEOUT_REASONS.has(lastError.reason))
        timeouts.set(connection.address, (timeouts.get(connection.address) ?? 0) + 1);
      if (isTooFarBehind || SERVER_SPECIFIC_REASONS.has(lastError.reason)) {
        const isNewlyExcluded = !excludedAddresses.has(connection.address);
        excludedAddresses.add(connection.address);
        const haveTriedAllServers = !isNewlyExcluded || excludedAddresses.size >= directory.connections().length;
        // Every server has been tried, and none can answer.
        if (haveTriedAllServers && catchingUp.size === 0) throw lastError;
        if (isNewlyExcluded) continue;
      }
      refusedBy = lastError.reason === 'OVERLOADED' ? connection : undefined;
      if (plan.kind !== 'read' && OVERLOAD_REASONS.has(lastError.reason)) this.writeWindow.adapt(true);
      await unlessAborted(this.prepareRetry(connection, retry, deadline), signal);
    }
  }

  close(): void {
    this.closed = true;
    this.readWindow.close();
    this.writeWindow.close();
    for (const server of this.options.directory.connections()) this.batchers.get(server)?.finish();
  }

  private async tryOnce<T>(
    { kind, signal, timeoutMs }: CallPlan,
    server: ServerConnection,
    attemptMs: number,
    attempt: Attempt<T>,
    attempts: Attempts,
  ): Promise<T> {
    const startedAt = this.options.now();
    server.expectAnswer?.(timeoutMs);
    // A write that cannot be retried, or may be aborted, is sent only once the server is connected.
    const connects = !server.isReady && (kind === 'once' || (kind !== 'read' && signal !== undefined));
    if (connects) await server.untilReady(kind === 'once' ? Math.min(attemptMs, CONNECT_TIMEOUT_MS) : attemptMs);
    if (signal?.aborted) throw abortedError(signal);
    attempts.noteStarted(SENT);
    return attempt(server, connects ? Math.max(1, attemptMs - (this.options.now() - startedAt)) : attemptMs);
  }

  /**
   * Returns the timeout of one attempt. A call that can be retried gets a short timeout per attempt, so that it can
   * move on to another server. Any other call gets all the remaining time.
   * @param timeouts how often this server has run out of time. Each time doubles the timeout, because a retry starts
   * again, so a slow query or a request between distant nodes would otherwise never finish
   */
  private attemptMs(plan: CallPlan, remainingMs: number, timeouts = 0): number {
    const { kind, attemptTimeoutMs = this.options.attemptTimeoutMs } = plan;
    if (kind === 'once') return remainingMs;
    const busyMs = kind === 'read' ? 0 : this.pace.attemptMs(plan.timeoutMs, this.options.now());
    return Math.min(remainingMs, Math.max(busyMs, attemptTimeoutMs * 2 ** timeouts));
  }

  /** @param refusedBy the server that has just answered OVERLOADED, which keeps a write's place in the order */
  private serverFor(
    plan: CallPlan,
    tries: number,
    excludedAddresses: ReadonlySet<string>,
    refusedBy: ServerConnection | undefined,
  ): ServerConnection {
    // While the leader is unknown, a retry through another server could overtake earlier writes.
    if (plan.target === 'leader' && refusedBy?.isReady)
      return this.options.directory.leader(plan.partition) ?? refusedBy;
    return plan.target === 'leader' || tries === 0
      ? this.preferredServer(plan)
      : this.serverForRetriedRead(excludedAddresses);
  }

  private preferredServer({ target, partition }: CallPlan): ServerConnection {
    const { directory } = this.options;
    if (target === 'leader') return directory.forWrite(partition);
    // Another server may lack the partition.
    const leader = partition !== undefined && directory.hasPartitionLeaders ? directory.leader(partition) : undefined;
    return leader ?? this.forRead();
  }

  /**
   * Chooses a server for a read. All reads of one event loop iteration go to the same server until they fill a batch.
   * Fewer batches are cheaper, because each batch needs a message to the server and a confirmation by the leader.
   */
  private forRead(): ServerConnection {
    if (this.currentReadServer === undefined) this.options.timers.soon(() => (this.currentReadServer = undefined));
    if (this.currentReadServer === undefined || this.currentReadServer.count === MAX_BATCH_CALLS) {
      this.currentReadServer = { server: this.options.directory.forRead(), count: 0 };
    }
    this.currentReadServer.count += 1;
    return this.currentReadServer.server;
  }

  /** Chooses a server for retrying a read. Prefers followers, and avoids the servers in `excluded`. */
  private serverForRetriedRead(excludedAddresses: ReadonlySet<string>): ServerConnection {
    const { directory } = this.options;
    const first = directory.forRead();
    if (!excludedAddresses.has(first.address)) return first;
    for (let serversLeft = directory.connections().length; serversLeft > 1; serversLeft--) {
      const next = directory.forRead();
      if (!excludedAddresses.has(next.address)) return next;
    }
    const leader = directory.leader();
    return leader && !excludedAddresses.has(leader.address) ? leader : first;
  }

  private async prepareRetry(connection: ServerConnection, { afterMs, needs }: Retry, deadline: number): Promise<void> {
    const { directory, now, timers } = this.options;
    if (needs === 'servers') {
      directory.failed(connection);
      // A failed refresh can be ignored: the next attempt will fail too, and its error is reported.
      await directory.refreshWithin(deadline - now());
    }
    if (afterMs > 0) await sleep(timers, Math.max(0, Math.min(afterMs, deadline - now())));
  }
}
