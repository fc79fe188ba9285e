/** The retry policy of both transports: whether and when a call is tried again, and how it ends. */
import { endingOfReason, leavesDoubt, PERIOD_CLOSED_DETAILS, UNAVAILABLE_RESULT } from '../errors/endings';
import { exponentialDelay } from '../platform/exponential-delay';
import { type ServerConnection } from './environment';
import { ClientReason, LedgerError, mayHaveBeenApplied, retryStrategyOf, timeoutError, unknownOutcome } from './errors';

/** Backoff between attempts. It doubles with each attempt, and random jitter shortens it by up to half. */
export const MIN_BACKOFF_MS = 25;
const MAX_BACKOFF_MS = 500;
/** With less time than this, an attempt could not succeed. */
export const MIN_ATTEMPT_MS = 2;
/** A server waits for a leader for four fifths of an attempt, and its refusal has to arrive in the rest. */
const MAX_RETRY_MARGIN_MS = 1_000;
/** The errors of a healthy server that lacks what this call needs. Another server may be able to answer. */
export const SERVER_SPECIFIC_REASONS: ReadonlySet<string> = new Set([
  'STALE_READ',
  'NO_PROJECTION',
  'PROJECTION_PAUSED',
  'PROJECTION_FAILED',
]);

/** An `idempotent` write is safe to retry. A `once` write is not retried if it may have been applied. */
export type CallKind = 'read' | 'idempotent' | 'once';

export interface CallTiming {
  /** Deadline on the client's clock. */
  readonly deadline: number;
  readonly timeoutMs: number;
}

export interface Retry {
  readonly afterMs: number;
  /** What the next attempt needs: a new access token, the current list of servers, or only the pause. */
  readonly needs: 'token' | 'servers' | 'time';
}

/** The record of the attempts at one call. All clients follow the table in test/languages/endings.json. */
export class Attempts {
  /** The most informative error since the last response. */
  lastError: LedgerError | undefined;
  private mayBeApplied = false;
  /** The attempt that has no response yet. */
  private current: { readonly hasSent: boolean } | undefined;
  /** The error of an attempt that has closed a period without sealing it. */
  private errorAfterCommit: LedgerError | undefined;
  private overload: LedgerError | undefined;
  private failures = 0;
  private hasTriedNewToken = false;

  constructor(private readonly kind: CallKind = 'idempotent') {}

  /** Whether an attempt may have been applied. No later failure resets it. */
  get isInDoubt(): boolean {
    return this.kind !== 'read' && (this.mayBeApplied || this.current?.hasSent === true);
  }

  /** @param request says whether it has left the client, because an attempt can wait for a connection or a batch */
  noteStarted(request: { readonly hasSent: boolean }): void {
    this.current = request;
  }

  noteResponse(): void {
    this.current = this.lastError = this.overload = undefined;
  }

  /** Notes the result of an item that is sent again, or whose neighbours are. A later error must not disown it. */
  noteResult(result: string): void {
    this.mayBeApplied ||= result !== UNAVAILABLE_RESULT;
  }

  /** Takes over the doubt of other attempts at this write, such as those of a batch that it was in. */
  inherit(other: Attempts | undefined): this {
    this.mayBeApplied ||= other?.isInDoubt === true;
    return this;
  }

  /** @param mayBeApplied is given for the error of a stream, which says nothing about the requests on it */
  noteFailure(error: LedgerError, mayBeApplied = mayHaveBeenApplied(error)): void {
    this.current = undefined;
    this.mayBeApplied ||= mayBeApplied;
    if (this.lastError === undefined || error.reason !== ClientReason.DEADLINE) this.lastError = error;
    if (error.reason === 'OVERLOADED') this.overload = error;
    const ending = endingOfReason(error.reason, error.code, error.details);
    if (ending === 'done' && this.kind !== 'read') this.errorAfterCommit = error;
  }

  /** Returns how to go on after a failure that has been noted, or undefined if the call ends with it. */
  retryAfter(
    error: LedgerError,
    server: ServerConnection | undefined,
    { deadline, timeoutMs }: CallTiming,
    clock: { now(): number; random(): number },
  ): Retry | undefined {
    const earlierFailures = this.failures++;
    if (!this.hasTriedNewToken && server?.hasNewTokenAfter?.(error)) {
      this.hasTriedNewToken = true;
      return { afterMs: 0, needs: 'token' };
    }
    const strategy = retryStrategyOf(error);
    const requestedMs = error.retryAfterMs ?? 0;
    if (strategy === 'none' || (this.kind === 'once' && this.isInDoubt)) return undefined;
    // A full disk lasts, and an attempt in flight at the deadline would turn this refusal into an unknown outcome.
    if (error.reason === 'DISK_FULL' && deadline - clock.now() - requestedMs < timeoutMs / 4) return undefined;
    const backoffMs = exponentialDelay(MIN_BACKOFF_MS, MAX_BACKOFF_MS, earlierFailures) * (0.5 + clock.random() / 2);
    return strategy === 'later' || SERVER_SPECIFIC_REASONS.has(error.reason)
      ? { afterMs: Math.max(backoffMs, requestedMs), needs: 'time' }
      : { afterMs: earlierFailures === 0 ? 0 : backoffMs, needs: 'servers' };
  }

  /**
   * Returns the error that ends the call if too little time is left for another attempt. A write that has only been
   * refused needs a margin, because a retry that ran out of time would turn the refusal into an unknown outcome.
   * @param isTooLate whether the cluster currently takes longer to answer than the call has left
   */
  errorIfLate({ deadline, timeoutMs }: CallTiming, now: number, isTooLate: boolean): LedgerError | undefined {
    const wasRefused = this.kind !== 'read' && this.lastError !== undefined && !this.isInDoubt;
    if (wasRefused && isTooLate && this.overload) return this.overload;
    const marginMs = wasRefused ? Math.min(timeoutMs / 10, MAX_RETRY_MARGIN_MS) : 0;
    if (deadline - now >= Math.max(MIN_ATTEMPT_MS, marginMs)) return undefined;
    return timeoutError(timeoutMs, this.isInDoubt, this.lastError);
  }

  /**
   * Returns the error that the write ends with, or undefined if the caller gets the result.
   * @param last the error that stops the retries, or the result of the last attempt
   */
  conclude(last: LedgerError): LedgerError;
  conclude(last: string): LedgerError | undefined;
  conclude(last: LedgerError | string): LedgerError | undefined {
    if (typeof last !== 'string') {
      if (this.errorAfterCommit) return unsealed(this.errorAfterCommit, last);
      return this.isInDoubt ? unknownOutcome(last) : last;
    }
    if (!this.isInDoubt || !leavesDoubt(last)) return undefined;
    const message = `It is not known whether this was done. One attempt may have succeeded, and a later one got ${last}.`;
    return new LedgerError('UNAVAILABLE', 'OUTCOME_UNKNOWN', message);
  }
}

/** Keeps the reason why a closed period has no seal. The detail sets `outcomeUnknown`. */
function unsealed({ code, reason, message, address, retryAfterMs }: LedgerError, cause: LedgerError): LedgerError {
  return new LedgerError(code, reason, message, { address, retryAfterMs, cause, details: PERIOD_CLOSED_DETAILS });
}
