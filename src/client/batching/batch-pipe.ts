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
import { type Attempts, type CallTiming } from '../attempts';
import { type Directory } from '../transport/directory';
import { type Timers } from '../environment';
import { ClientReason, closedError, type ErrorCode, isAuthError, LedgerError, timeoutError } from '../errors';

/** Interval between checks for expired deadlines and unresponsive streams. */
const SWEEP_INTERVAL_MS = 50;
/** If a batch has had no response for this long, the client checks whether the leader has changed. */
const STALL_TIMEOUT_MS = 1_500;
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

export type ErrorOfCall = (call: CallTiming) => LedgerError | undefined;

/** A batch of several calls has the timing of the call with the latest deadline. */
export interface Batch extends CallTiming {
  /** Identifies the batch within this client. The server echoes it in the response. */
  readonly sequence: number;
  /** The encoded SubmitBatchRequest, without the calls that were told that nothing was done. */
  readonly bytes: Buffer;
  readonly attempts: Attempts;
  /** The earliest deadline of the calls that have not failed. */
  readonly earliestDeadline: number;
  /** Fails the calls for which `errorOf` returns an error, as `attempts` concludes. Returns whether any are left. */
  failCalls(errorOf: ErrorOfCall): boolean;
}

export interface BatchReceiver {
  settle(response: BatchResponse): void;
  /** If present, it is called instead of failing a batch whose refusal a single item may have caused. */
  readonly divide?: (() => void) | undefined;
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
  readonly receiver: BatchReceiver;
  /** The stream that the batch was last sent on, or undefined while the batch is waiting to be sent. */
  stream: BatchStream | undefined;
  sentAt: number;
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
  private wasLatestResponseNoLeader = false;
  private leaderCheckedAt = 0;
  private drainWaiters: (() => void)[] = [];

  constructor(private readonly options: BatchPipeOptions) {}

  /** How many more batches may be sent now. */
  get capacity(): number {
    return this.options.maxInFlight - this.inFlight.size;
  }

  get isIdle(): boolean {
    return this.inFlight.size === 0;
  }

  has({ sequence }: Batch): boolean {
    return this.inFlight.has(sequence);
  }

  /** Whether a batch that has waited for capacity has too little time left to be sent. */
  isTooLate({ deadline, timeoutMs }: CallTiming): boolean {
    const now = this.options.now();
    return this.pace.isTooLate(deadline - now, timeoutMs, now);
  }

  send(batch: Batch, receiver: BatchReceiver): void {
    if (this.capacity <= 0) throw new Error('Too many batches are in flight. Check for free capacity before sending.');
    const entry: InFlightBatch = { batch, receiver, stream: undefined, sentAt: 0 };
    this.inFlight.set(batch.sequence, entry);
    this.stopSweeping ??= this.options.timers.every(SWEEP_INTERVAL_MS, () => this.sweep());
    if (this.isRecovering && (this.stream === undefined || this.isBackingOff)) return;
    this.transmit(entry);
  }

  /** Drops a batch whose calls have all failed, so that it does not leave when the connection is ready. */
  withdraw(batch: Batch): void {
    const entry = this.inFlight.get(batch.sequence);
    entry?.stream?.withdraw(batch);
    if (entry) this.remove(entry);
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
      this.failCalls(entry, closedError);
    }
  }

  /** Whether sending a batch would probably make its outcome unknown, because NO_LEADER would arrive too late. */
  private shouldAwaitLeader({ attempts, earliestDeadline }: Batch): boolean {
    const { directory, now } = this.options;
    if (attempts.isInDoubt || earliestDeadline - now() >= NO_LEADER_REFUSAL_MS || !directory.isLeaderless) return false;
    // With several partitions, the batch may need only those that have leaders.
    return directory.placement.partitions === 1 || attempts.lastError?.reason === 'NO_LEADER';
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
  private failCalls({ batch }: InFlightBatch, errorOf: ErrorOfCall): boolean {
    const hasCalls = batch.failCalls(errorOf);
    if (!hasCalls) this.withdraw(batch);
    return hasCalls;
  }

  private transmit(entry: InFlightBatch): void {
    const { batch } = entry;
    if (this.shouldAwaitLeader(batch)) {
      this.isBackingOff ||= entry.sentAt === 0;
      return this.handleFailure(entry, noLeaderError());
    }
    const lacksLeader = this.wasLatestResponseNoLeader && this.options.directory.isLeaderless;
    if (lacksLeader && !batch.attempts.lastError && !this.failCalls(entry, (call) => this.refusalAfterWait(call)))
      return;
    try {
      this.stream ??= new BatchStream(this.options.directory.forWrite(this.options.partition), {
        answered: (response) => this.handleResponse(response),
        ended: (stream, error) => this.handleStreamEnd(stream, error),
      });
    } catch (error) {
      if (!(error instanceof LedgerError)) throw error;
      return this.handleFailure(entry, error, false);
    }
    entry.stream = this.stream;
    entry.sentAt = this.options.now();
    batch.attempts.noteStarted(this.stream);
    this.stream.connection.expectAnswer?.(batch.timeoutMs);
    this.stream.send(batch);
  }

  private handleResponse(response: BatchResponse): void {
    const entry = this.inFlight.get(response.sequence);
    // The batch is already settled. This happens when it was sent twice and both attempts get a response.
    if (!entry) return;
    const { batch, receiver, stream } = entry;
    this.wasLatestResponseNoLeader = response.error?.reason === 'NO_LEADER';
    const error = response.error && toLedgerError(response.error, stream?.connection.address);
    if (error && !(receiver.divide && CONTENT_ERROR_CODES.has(error.code))) return this.handleFailure(entry, error);
    batch.attempts.noteResponse();
    this.remove(entry);
    if (error) return receiver.divide!();
    const now = this.options.now();
    this.pace.record(now - entry.sentAt, now);
    if (stream) this.options.directory.answered(stream.connection);
    receiver.settle(response);
  }

  private handleStreamEnd(stream: BatchStream, error: LedgerError): void {
    if (this.stream === stream) this.stream = undefined;
    const affectedBatches = [...this.inFlight.values()].filter((entry) => entry.stream === stream);
    const isRefused = isAuthError(error);
    if (affectedBatches.length > 0 && !isRefused) this.options.directory.failed(stream.connection);
    const mayBeApplied = stream.hasSent && !isRefused && error.reason !== ClientReason.NOT_CONNECTED;
    for (const entry of affectedBatches) this.handleFailure(entry, error, mayBeApplied);
  }

  /** Detaches a failed batch from its stream. Schedules a retry, or fails the batch if a retry cannot help. */
  private handleFailure(entry: InFlightBatch, error: LedgerError, mayBeApplied?: boolean): void {
    const { batch, stream } = entry;
    entry.stream = undefined;
    batch.attempts.noteFailure(error, mayBeApplied);
    const retry = batch.attempts.retryAfter(error, stream?.connection, batch, this.options);
    if (!retry) return void this.failCalls(entry, () => error);
    // Only a new stream carries the new access token.
    if (retry.needs === 'token' && this.stream === stream) {
      this.stream?.finish();
      this.stream = undefined;
    }
    this.isBackingOff ||= error.reason === 'OVERLOADED';
    if (this.isRecovering) return;
    this.isRecovering = true;
    this.options.timers.after(Math.min(MAX_RETRY_AFTER_MS, retry.afterMs), () => void this.recover());
  }

  /** Finds the current leader and resends the waiting batches in order. */
  private async recover(): Promise<void> {
    const { directory, now } = this.options;
    // A failed refresh can be ignored: if no server is reachable, sending the batches fails and reports that.
    await directory.refresh().catch(() => undefined);
    this.isRecovering = this.isBackingOff = false;
    this.followLeader();
    for (const entry of [...this.inFlight.values()]) {
      const { attempts } = entry.batch;
      if (entry.stream !== undefined || !this.has(entry.batch)) continue;
      if (this.failCalls(entry, (call) => attempts.errorIfLate(call, now(), this.isTooLate(call))))
        this.transmit(entry);
    }
  }

  private sweep(): void {
    const now = this.options.now();
    let oldest: InFlightBatch | undefined;
    for (const entry of [...this.inFlight.values()]) {
      if (entry.batch.earliestDeadline <= now) this.failCalls(entry, timeoutsOf(entry.batch, now));
      const isSent = entry.stream !== undefined && this.has(entry.batch);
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
    if (!stream || !this.has(oldest.batch) || !leader || leader === stream.connection) return;
    stream.cancel();
    const { address } = stream.connection;
    this.handleStreamEnd(
      stream,
      new LedgerError('UNAVAILABLE', 'CONNECTION_LOST', `${address} is not responding and is no longer the leader.`),
    );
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

/** Returns the argument of `failCalls` that fails the calls whose deadline has passed. */
export function timeoutsOf({ attempts }: Batch, now: number): ErrorOfCall {
  return ({ deadline, timeoutMs }) =>
    deadline <= now ? timeoutError(timeoutMs, attempts.isInDoubt, attempts.lastError) : undefined;
}

function noLeaderError(): LedgerError {
  return new LedgerError('UNAVAILABLE', 'NO_LEADER', 'No server knows a leader.');
}

function toLedgerError(failure: BatchFailure, address: string | undefined): LedgerError {
  const code = (status[failure.code] ?? 'UNKNOWN') as ErrorCode;
  const retryAfterMs = failure.retryAfterMs === 0 ? undefined : failure.retryAfterMs;
  return new LedgerError(code, failure.reason, failure.message, { address, retryAfterMs });
}
