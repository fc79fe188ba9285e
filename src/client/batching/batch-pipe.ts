/**
 * Pipelines batches to the leader over one stream. A batch is retried if the stream breaks, the leader changes or the
 * cluster is temporarily unavailable. Retries are safe because every transfer has an id.
 *
 * Batches are sent in order, but later batches may overtake one that is being retried.
 */
import { status } from '@grpc/grpc-js';
import { type BatchResponse, type BatchFailure } from './batch-codec';
import { BatchStream } from './batch-stream';
import { WritePace } from './write-pace';
import { Attempts, retryMarginMs } from '../attempts';
import { type Directory } from '../transport/directory';
import { type Timers } from '../environment';
import {
  ClientReason,
  closedError,
  type ErrorCode,
  isAuthError,
  shouldReportDiskFull,
  LedgerError,
  timeoutError,
  retryStrategyOf,
} from '../errors';
import { exponentialDelay } from '../../platform/exponential-delay';

/** Interval between checks for expired deadlines and unresponsive streams. */
const SWEEP_INTERVAL_MS = 50;
/** If a batch has had no response for this long, the client checks whether the leader has changed. */
const STALL_TIMEOUT_MS = 1_500;
/** Backoff before a batch is retried. It doubles with each failure, and random jitter shortens it by up to half. */
const MIN_BACKOFF_MS = 20;
const MAX_BACKOFF_MS = 500;
/** Upper limit on a retry delay that a server requests, because the delay also holds up other batches. */
const MAX_RETRY_AFTER_MS = 2_000;
/** A batch carries no deadline, so a server waits 5 seconds for a leader. Its refusal arrives within this time. */
const NO_LEADER_REFUSAL_MS = 6_000;
/** A call that is older than this at its first attempt has waited behind other batches. */
const LONG_WAIT_MS = 1_000;

/** The errors with which a server refuses a batch because of its content, before it writes any of it. */
const CONTENT_ERROR_CODES: ReadonlySet<ErrorCode> = new Set([
  'INVALID_ARGUMENT',
  'PERMISSION_DENIED',
  'FAILED_PRECONDITION',
] as const);

export interface CallTiming {
  /** Deadline on the clock of `BatchPipeOptions.now`. */
  readonly deadline: number;
  readonly timeoutMs: number;
}

/** A batch of several calls has the timing of the call with the latest deadline. */
export interface Batch extends CallTiming {
  /** Identifies the batch within this client. The server echoes it in the response. */
  readonly sequence: number;
  /** The encoded SubmitBatchRequest. */
  readonly bytes: Buffer;
  /** The earliest deadline of its calls, if it has several. */
  readonly earliestDeadline?: number;
  settle(response: BatchResponse, attempts: Attempts): void;
  fail(error: LedgerError): void;
  /** If present, it is called instead of `fail` when a single item may have caused the refusal of the whole batch. */
  divide?(attempts: Attempts): void;
  /**
   * Fails those calls with an earlier deadline than the batch for which `errorOf` returns an error. A call that is told
   * that nothing was done is taken out of `bytes`.
   */
  failEarlierCalls?(errorOf: (call: CallTiming) => LedgerError | undefined): void;
}

export interface BatchPipeOptions {
  readonly directory: Directory;
  /**
   * The ledger partition whose leader receives the batches. The default is partition 0, whose leader is the leader of
   * the cluster.
   */
  readonly partition?: number;
  readonly maxInFlight: number;
  readonly now: () => number;
  /** Returns a random number in [0, 1). */
  readonly random: () => number;
  readonly timers: Timers;
  /** Called when there is capacity for another batch. */
  readonly onCapacity: () => void;
}

interface InFlightBatch {
  readonly batch: Batch;
  /** The stream that the batch was last sent on, or undefined while the batch is waiting to be sent. */
  stream: BatchStream | undefined;
  sentAt: number;
  readonly attempts: Attempts;
  lastError: LedgerError | undefined;
  hasTriedNewToken?: boolean;
}

export class BatchPipe {
  /** Batches in flight, keyed by sequence number, in the order in which they were sent. */
  private readonly inFlight = new Map<number, InFlightBatch>();
  private stream: BatchStream | undefined;
  private stopSweeping: (() => void) | undefined;
  private isRecovering = false;
  /** Whether a batch waits after OVERLOADED, or was held back before its first attempt. New batches wait behind it. */
  private isBackingOff = false;
  private readonly pace = new WritePace();
  private failures = 0;
  private wasLatestResponseNoLeader = false;
  private leaderCheckedAt = 0;
  private drainWaiters: (() => void)[] = [];

  constructor(private readonly options: BatchPipeOptions) {}

  /** How many more batches may be sent now. */
  get capacity(): number {
    return this.options.maxInFlight - this.inFlight.size;
  }

  /** Whether a batch that has waited for capacity has too little time left to be sent. */
  isTooLate({ deadline, timeoutMs }: CallTiming): boolean {
    const now = this.options.now();
    return this.pace.isTooLate(deadline - now, timeoutMs, now);
  }

  send(batch: Batch): void {
    if (this.capacity <= 0) throw new Error('Too many batches are in flight. Check for free capacity before sending.');
    const entry: InFlightBatch = {
      batch,
      stream: undefined,
      sentAt: 0,
      attempts: new Attempts(),
      lastError: undefined,
    };
    this.inFlight.set(batch.sequence, entry);
    this.stopSweeping ??= this.options.timers.every(SWEEP_INTERVAL_MS, () => this.sweep());
    if (this.isRecovering && (this.stream === undefined || this.isBackingOff)) return;
    this.transmit(entry);
  }

  /**
   * Switches to the current leader for future batches. Batches already in flight still get their responses from the old
   * leader.
   */
  followLeader(): void {
    const leader = this.options.directory.leader(this.options.partition);
    if (!this.stream || !leader || this.stream.connection === leader) return;
    this.stream.finish();
    this.stream = undefined;
  }

  /** Resolves when nothing is in flight. */
  drain(): Promise<void> {
    if (this.inFlight.size === 0) return Promise.resolve();
    return new Promise((resolve) => this.drainWaiters.push(resolve));
  }

  close(): void {
    this.stream?.cancel();
    this.stream = undefined;
    for (const entry of [...this.inFlight.values()]) {
      entry.stream?.cancel();
      entry.attempts.isInDoubt ||= entry.stream?.hasSent === true;
      this.giveUp(entry, closedError());
    }
  }

  /** Whether sending a batch would probably make its outcome unknown, because NO_LEADER would arrive too late. */
  private shouldAwaitLeader({ batch, lastError, attempts }: InFlightBatch): boolean {
    const { directory, now } = this.options;
    const remainingMs = (batch.earliestDeadline ?? batch.deadline) - now();
    if (attempts.isInDoubt || remainingMs >= NO_LEADER_REFUSAL_MS || !directory.isLeaderless) return false;
    // With several partitions, the batch may need only those that have leaders.
    return directory.placement.partitions === 1 || lastError?.reason === 'NO_LEADER';
  }

  /**
   * Returns the error for a call that has waited so long behind batches without a leader that its own refusal would come
   * too late. Holding it back instead would keep later calls from the partitions that have leaders.
   */
  private refusalAfterWait({ deadline, timeoutMs }: CallTiming): LedgerError | undefined {
    const remainingMs = deadline - this.options.now();
    return remainingMs < NO_LEADER_REFUSAL_MS && timeoutMs - remainingMs > LONG_WAIT_MS ? noLeaderError() : undefined;
  }

  /** Fails the calls for which `errorOf` returns an error, and returns whether the batch is left to be sent. */
  private failCalls(entry: InFlightBatch, errorOf: (call: CallTiming) => LedgerError | undefined): boolean {
    const error = errorOf(entry.batch);
    if (error) this.giveUp(entry, error);
    else entry.batch.failEarlierCalls?.(errorOf);
    return error === undefined;
  }

  private transmit(entry: InFlightBatch): void {
    if (this.shouldAwaitLeader(entry)) {
      this.isBackingOff ||= entry.sentAt === 0;
      entry.lastError ??= noLeaderError();
      this.scheduleRecovery(entry.lastError);
      return;
    }
    const lacksLeader = this.wasLatestResponseNoLeader && this.options.directory.isLeaderless;
    if (lacksLeader && entry.lastError === undefined && !this.failCalls(entry, (call) => this.refusalAfterWait(call)))
      return;
    try {
      this.stream ??= new BatchStream(this.options.directory.forWrite(this.options.partition), {
        answered: (response) => this.handleResponse(response),
        ended: (stream, error) => this.handleStreamEnd(stream, error),
      });
    } catch (error) {
      if (!(error instanceof LedgerError)) throw error;
      this.handleBatchError(entry, error);
      return;
    }
    entry.stream = this.stream;
    entry.sentAt = this.options.now();
    this.stream.connection.expectAnswer?.(entry.batch.timeoutMs);
    this.stream.send(entry.batch);
  }

  private handleResponse(response: BatchResponse): void {
    const entry = this.inFlight.get(response.sequence);
    // The batch is already settled. This happens when it was sent twice and both attempts get a response.
    if (!entry) return;
    this.wasLatestResponseNoLeader = response.error?.reason === 'NO_LEADER';
    if (response.error) {
      const error = toLedgerError(response.error, entry.stream?.connection.address);
      if (entry.batch.divide && CONTENT_ERROR_CODES.has(error.code)) {
        this.remove(entry);
        entry.batch.divide(entry.attempts);
      } else this.handleBatchError(entry, error);
      return;
    }
    this.failures = 0;
    const now = this.options.now();
    this.pace.record(now - entry.sentAt, now);
    if (entry.stream) this.options.directory.answered(entry.stream.connection);
    this.remove(entry);
    entry.batch.settle(response, entry.attempts);
  }

  /** Handles an error that applies to the whole batch: schedules a retry, or fails the batch if a retry cannot help. */
  private handleBatchError(entry: InFlightBatch, error: LedgerError): void {
    entry.lastError = error;
    entry.attempts.noteFailure(error);
    const canRetry = this.prepareRetry(entry, error);
    const { deadline, timeoutMs } = entry.batch;
    if (!canRetry || shouldReportDiskFull(error, deadline - this.options.now(), timeoutMs)) this.giveUp(entry, error);
    else this.scheduleRecovery(error);
  }

  private handleStreamEnd(stream: BatchStream, error: LedgerError): void {
    if (this.stream === stream) this.stream = undefined;
    const affectedBatches = [...this.inFlight.values()].filter((entry) => entry.stream === stream);
    if (affectedBatches.length === 0) return;
    const isRefused = isAuthError(error);
    if (!isRefused) this.options.directory.failed(stream.connection);
    for (const entry of affectedBatches) {
      entry.attempts.isInDoubt ||= stream.hasSent && !isRefused && error.reason !== ClientReason.NOT_CONNECTED;
      entry.lastError = error;
      if (!this.prepareRetry(entry, error)) this.giveUp(entry, error);
    }
    this.scheduleRecovery(error);
  }

  /** Detaches a failed batch from its stream, and returns whether another attempt can help. */
  private prepareRetry(entry: InFlightBatch, error: LedgerError): boolean {
    const { stream } = entry;
    entry.stream = undefined;
    if (entry.hasTriedNewToken || !stream?.connection.hasNewTokenAfter?.(error))
      return retryStrategyOf(error) !== 'none';
    entry.hasTriedNewToken = true;
    // Only a new stream carries the new access token.
    if (this.stream === stream) {
      stream.finish();
      this.stream = undefined;
    }
    return true;
  }

  private scheduleRecovery(error: LedgerError): void {
    if (this.inFlight.size === 0) return;
    this.isBackingOff ||= error.reason === 'OVERLOADED';
    if (this.isRecovering) return;
    this.isRecovering = true;
    const exponentialMs = exponentialDelay(MIN_BACKOFF_MS, MAX_BACKOFF_MS, this.failures++);
    const backoff = exponentialMs * (0.5 + this.options.random() / 2);
    const pauseMs =
      retryStrategyOf(error) === 'later'
        ? Math.min(MAX_RETRY_AFTER_MS, Math.max(backoff, error.retryAfterMs ?? 0))
        : backoff;
    this.options.timers.after(pauseMs, () => void this.recover());
  }

  /** Finds the current leader and resends the waiting batches in order. */
  private async recover(): Promise<void> {
    // A failed refresh can be ignored: if no server is reachable, sending the batches fails and reports that.
    await this.options.directory.refresh().catch(() => undefined);
    this.isRecovering = this.isBackingOff = false;
    this.followLeader();
    for (const entry of [...this.inFlight.values()]) {
      if (entry.stream !== undefined || !this.inFlight.has(entry.batch.sequence)) continue;
      if (this.failCalls(entry, (call) => this.finalRefusal(entry, call))) this.transmit(entry);
    }
  }

  /** Returns the error for a call that has done nothing, and has too little time left for the response to a retry. */
  private finalRefusal({ lastError, attempts }: InFlightBatch, call: CallTiming): LedgerError | undefined {
    if (lastError === undefined || attempts.isInDoubt) return undefined;
    if (lastError.reason === 'OVERLOADED' && this.isTooLate(call)) return lastError;
    if (call.deadline - this.options.now() >= retryMarginMs(call.timeoutMs)) return undefined;
    return timeoutError(call.timeoutMs, false, lastError);
  }

  private expireCalls(entry: InFlightBatch, now: number): void {
    const { attempts, batch, lastError, stream } = entry;
    if ((batch.earliestDeadline ?? batch.deadline) > now) return;
    const isInDoubt = attempts.isInDoubt || stream?.hasSent === true;
    this.failCalls(entry, ({ deadline, timeoutMs }) =>
      deadline <= now ? timeoutError(timeoutMs, isInDoubt, lastError) : undefined,
    );
  }

  private sweep(): void {
    const now = this.options.now();
    let oldest: InFlightBatch | undefined;
    for (const entry of [...this.inFlight.values()]) {
      this.expireCalls(entry, now);
      const isSent = entry.stream !== undefined && entry.batch.deadline > now;
      if (isSent && (oldest === undefined || entry.sentAt < oldest.sentAt)) oldest = entry;
    }
    if (oldest && now - Math.max(oldest.sentAt, this.leaderCheckedAt) > STALL_TIMEOUT_MS) {
      this.leaderCheckedAt = now;
      void this.checkStalledLeader(oldest);
    }
  }

  /**
   * Abandons the stream if its server is no longer the leader. A paused or partitioned leader stays connected but never
   * responds, so the client asks the other servers.
   */
  private async checkStalledLeader(oldest: InFlightBatch): Promise<void> {
    const { directory } = this.options;
    await directory.refresh().catch(() => undefined);
    const { stream } = oldest;
    const leader = directory.leader(this.options.partition);
    if (!stream || !this.inFlight.has(oldest.batch.sequence) || !leader || leader === stream.connection) return;
    stream.cancel();
    const { address } = stream.connection;
    this.handleStreamEnd(
      stream,
      new LedgerError('UNAVAILABLE', 'CONNECTION_LOST', `${address} is not responding and is no longer the leader.`),
    );
  }

  private giveUp(entry: InFlightBatch, error: LedgerError): void {
    // The caller may be told that nothing was done, so the batch must not leave when the connection is ready.
    entry.stream?.withdraw(entry.batch);
    this.remove(entry);
    entry.batch.fail(entry.attempts.conclude(error));
  }

  private remove(entry: InFlightBatch): void {
    this.inFlight.delete(entry.batch.sequence);
    if (this.inFlight.size === 0) {
      this.stopSweeping?.();
      this.stopSweeping = undefined;
      for (const resolve of this.drainWaiters.splice(0)) resolve();
    }
    this.options.onCapacity();
  }
}

function noLeaderError(): LedgerError {
  return new LedgerError('UNAVAILABLE', 'NO_LEADER', 'No server knows a leader.');
}

function toLedgerError(failure: BatchFailure, address: string | undefined): LedgerError {
  const code = (status[failure.code] ?? 'UNKNOWN') as ErrorCode;
  const retryAfterMs = failure.retryAfterMs === 0 ? undefined : failure.retryAfterMs;
  return new LedgerError(code, failure.reason, failure.message, { address, retryAfterMs });
}
