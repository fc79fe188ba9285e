/** Makes unary calls: chooses a server and retries until the call times out. */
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

/** Backoff between attempts. It doubles with each attempt, and random jitter shortens it by up to half. */
const SHORTEST_PAUSE = 25;
const LONGEST_PAUSE = 500;
/** Time allowed for connecting before another server is tried. */
const CONNECT_TIMEOUT = 500;
/**
 * Errors that are specific to one server, so another may be able to answer. If all servers return one, retrying does
 * not help.
 */
const NOBODY_MAY_HAVE_IT: ReadonlySet<string> = new Set([
  ...['STALE_READ', 'NO_PROJECTION', 'PROJECTION_PAUSED', 'PROJECTION_FAILED'],
]);
/** The error of a server that is still catching up and will soon be able to answer. */
const COMING = 'PROJECTION_BEHIND';

export type Target = 'leader' | 'follower';

/** The timeout and abort signal of a call. */
export interface CallLimits {
  readonly timeoutMs: number;
  readonly signal?: AbortSignal | undefined;
}

interface CallPlan extends CallLimits {
  readonly target: Target;
  /** An `idempotent` write is safe to retry. A `once` write is not retried if it may have been applied. */
  readonly kind: 'read' | 'idempotent' | 'once';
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

/** No attempt is started with less time left than this, because it could not succeed. */
const LEAST_TRY = 2;

export class Caller {
  private closed = false;

  constructor(private readonly options: CallerOptions) {}

  /** Resolves to the first successful response, or rejects with a LedgerError. */
  async call<T>(plan: CallPlan, attempt: Attempt<T>): Promise<T> {
    // If any attempt at a write may have succeeded, the outcome is unknown, whatever error a later attempt gets.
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
    // The error to report if the call times out.
    let told: LedgerError | undefined;
    // Addresses of the servers that cannot answer this call, and whether any server is catching up and soon can.
    const without = new Set<string>();
    let isComing = false;
    for (let tries = 0; ; tries++) {
      const left = deadline - now();
      if (this.closed) throw closedError();
      if (signal?.aborted) throw abortedError(signal);
      // An attempt that cannot complete in time would only make the outcome unknown. Timers may also fire slightly
      // early.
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
      // Keep an earlier server error if this attempt merely timed out, because that error is more informative.
      if (told === undefined || last.reason !== ClientReason.DEADLINE) told = last;
      doubt.isThere ||= plan.kind !== 'read' && mayHaveHappened(last);
      if (remedyOf(last) === 'none' || (plan.kind === 'once' && doubt.isThere)) throw last;
      if (isLastDiskFull(last, deadline - now(), timeoutMs)) throw last;
      isComing ||= last.reason === COMING;
      if (NOBODY_MAY_HAVE_IT.has(last.reason)) {
        const isNews = !without.has(connection.address);
        without.add(connection.address);
        const isLast = !isNews || without.size >= directory.connections().length;
        // Every server has been tried, and none can answer.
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
    // A call that can be retried gets a short timeout per attempt, so that it can move on to another server.
    if (plan.kind !== 'once') return attempt(server, Math.min(left, attemptTimeoutMs));
    // A call that cannot be retried gets all the remaining time, and is sent only once the server is connected.
    const from = now();
    await server.untilReady(Math.min(left, CONNECT_TIMEOUT));
    return attempt(server, Math.max(1, left - (now() - from)));
  }

  /** Chooses a server for a read, preferring followers and avoiding the servers in `excluded`. */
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
      // A failed refresh can be ignored: the next attempt will fail too, and its error is reported.
      await directory.refresh().catch(() => undefined);
      // The first retry is immediate.
      if (tries === 0) return;
    }
    await paused(timers, Math.max(0, Math.min(pause, left)));
  }
}
