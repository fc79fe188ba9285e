/** Makes unary calls: chooses the server, and retries until the call's time is over. */
import { type Directory } from './directory';
import { paused, type ServerConnection, type Timers, unlessAborted } from './environment';
import {
  abortedError,
  ClientReason,
  closedError,
  isLastDiskFull,
  LedgerError,
  mayHaveHappened,
  outOfTime,
  remedyOf,
  unknownOutcome,
} from './errors';

/** Milliseconds between attempts: doubled with each one, with random jitter of up to half. */
const SHORTEST_PAUSE = 25;
const LONGEST_PAUSE = 500;
/** Milliseconds to connect before another server is tried. */
const CONNECT_TIMEOUT = 500;
/** Another server may be able to answer. If none is, waiting doesn't help. */
const NOBODY_MAY_HAVE_IT: ReadonlySet<string> = new Set([
  ...['STALE_READ', 'NO_PROJECTION', 'PROJECTION_PAUSED', 'PROJECTION_FAILED'],
]);
/** The server will soon be able to answer. */
const COMING = 'PROJECTION_BEHIND';

export type Target = 'leader' | 'follower';

/** When a call gives up. */
export interface CallLimits {
  readonly timeoutMs: number;
  readonly signal?: AbortSignal | undefined;
}

interface CallPlan extends CallLimits {
  readonly target: Target;
  /** `idempotent` writes can be repeated, `once` writes can't. */
  readonly kind: 'read' | 'idempotent' | 'once';
}

interface CallerOptions {
  readonly directory: Directory;
  /** Milliseconds after which an unanswered attempt moves to another server. */
  readonly attemptTimeoutMs: number;
  readonly now: () => number;
  /** A number in [0, 1). */
  readonly random: () => number;
  readonly timers: Timers;
}

/** One attempt at one server. Rejects with a LedgerError. */
export type Attempt<T> = (connection: ServerConnection, timeoutMs: number) => Promise<T>;

/** An attempt with less time left can't succeed, in milliseconds. */
const LEAST_TRY = 2;

export class Caller {
  private closed = false;

  constructor(private readonly options: CallerOptions) {}

  /** Resolves to the first answer; rejects with a LedgerError. */
  async call<T>(plan: CallPlan, attempt: Attempt<T>): Promise<T> {
    // If one attempt at a write may have succeeded, a later error doesn't change that.
    const doubt = { isThere: false };
    try {
      return await this.tryUntilAnswered(plan, attempt, doubt);
    } catch (error) {
      throw doubt.isThere && error instanceof LedgerError ? unknownOutcome(error) : error;
    }
  }

  private async tryUntilAnswered<T>(plan: CallPlan, attempt: Attempt<T>, doubt: { isThere: boolean }): Promise<T> {
    const { directory, now } = this.options;
    const { signal, timeoutMs } = plan;
    const deadline = now() + timeoutMs;
    // Reported when the time is over.
    let told: LedgerError | undefined;
    // Addresses of servers that can't answer, and whether another one soon can.
    const without = new Set<string>();
    let isComing = false;
    for (let tries = 0; ; tries++) {
      const left = deadline - now();
      if (this.closed) throw closedError();
      if (signal?.aborted) throw abortedError(signal);
      // An attempt that can't be answered in time would only make the outcome unknown. Timers may also fire a little early.
      if (left < LEAST_TRY) throw outOfTime(timeoutMs, doubt.isThere, told);
      const connection = plan.target === 'leader' ? directory.forWrite() : this.forRead(without);
      let last: LedgerError;
      try {
        const answer = await unlessAborted(this.tryOnce(plan, connection, left, attempt), signal);
        directory.answered(connection);
        return answer;
      } catch (error) {
        if (!(error instanceof LedgerError)) throw error;
        last = error;
      }
      // If the last attempt only ran out of time, an earlier error of a server says more.
      if (told === undefined || last.reason !== ClientReason.DEADLINE) told = last;
      doubt.isThere ||= plan.kind !== 'read' && mayHaveHappened(last);
      if (remedyOf(last) === 'none' || (plan.kind === 'once' && doubt.isThere)) throw last;
      if (isLastDiskFull(last, deadline - now(), timeoutMs)) throw last;
      isComing ||= last.reason === COMING;
      if (NOBODY_MAY_HAVE_IT.has(last.reason)) {
        const isNews = !without.has(connection.address);
        without.add(connection.address);
        const isLast = !isNews || without.size >= directory.connections().length;
        // Every server was asked, and none can answer.
        if (isLast && !isComing) throw last;
        if (isNews) continue;
      }
      await unlessAborted(this.beforeNextTry(connection, last, tries, deadline - now()), signal);
    }
  }

  close(): void {
    this.closed = true;
  }

  private async tryOnce<T>(plan: CallPlan, server: ServerConnection, left: number, attempt: Attempt<T>): Promise<T> {
    const { now, attemptTimeoutMs } = this.options;
    // An unanswered attempt moves to another server,
    if (plan.kind !== 'once') return attempt(server, Math.min(left, attemptTimeoutMs));
    // unless the call can't be repeated. Then it gets all the time, and only a server that is connected.
    const from = now();
    await server.untilReady(Math.min(left, CONNECT_TIMEOUT));
    return attempt(server, Math.max(1, left - (now() - from)));
  }

  /** Prefers servers that may be able to answer, followers first. */
  private forRead(without: ReadonlySet<string>): ServerConnection {
    const { directory } = this.options;
    const first = directory.forRead();
    if (!without.has(first.address)) return first;
    for (let others = directory.connections().length; others > 1; others--) {
      const next = directory.forRead();
      if (!without.has(next.address)) return next;
    }
    const leader = directory.leader();
    return leader && !without.has(leader.address) ? leader : first;
  }

  private async beforeNextTry(
    connection: ServerConnection,
    error: LedgerError,
    tries: number,
    left: number,
  ): Promise<void> {
    const { directory, random, timers } = this.options;
    let pause = Math.min(LONGEST_PAUSE, SHORTEST_PAUSE * 2 ** Math.min(tries, 8)) * (0.5 + random() / 2);
    if (remedyOf(error) === 'later' || NOBODY_MAY_HAVE_IT.has(error.reason))
      pause = Math.max(pause, error.retryAfterMs ?? 0);
    else {
      directory.failed(connection);
      // If this fails, so will the next attempt, and that is reported.
      await directory.refresh().catch(() => undefined);
      // The first retry needs no pause.
      if (tries === 0) return;
    }
    await paused(timers, Math.max(0, Math.min(pause, left)));
  }
}
