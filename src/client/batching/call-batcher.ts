/**
 * Combines unary calls into messages of a BatchCalls stream. All calls made to one server in one event loop iteration
 * share a message. Each call has its own request, timeout and result, so the caller's retry rules apply just as for a
 * unary call. The batcher itself resends a call only if the server has certainly not started that call.
 */
import { type MethodDefinition, type ServiceError } from '@grpc/grpc-js';
import { messageOf } from '../../platform/error-text';
import { type BatchCallsResponse, type BatchedCall, type BatchedResult } from '../../proto/generated/ledger-v1';
import { clientDefinition } from '../../proto/load';
import { decodeRpcStatus, statusOf } from '../../proto/rpc-status';
import { type CallSpan, inSpan, startSpan } from '../call-spans';
import { type BytesDuplex, type ServerConnection, type Timers } from '../environment';
import {
  abortedError,
  ClientReason,
  fromRpcStatus,
  fromServiceError,
  LedgerError,
  mayHaveBeenApplied,
  overloadedError,
} from '../errors';

const BATCH_CALLS = clientDefinition('ledger.v1.Ledger').BatchCalls;

/**
 * Maximum number of calls per batch. Batches are small, so that the server can work on one while the client prepares
 * the next.
 */
export const MAX_BATCH_CALLS = 128;
/** A record takes so little work that one commit for two such batches saves more than overlapping them would. */
const MAX_BATCH_RECORDS = 256;
const CALLS_PER_MAP = 512;
const PRODUCE_PATH = clientDefinition('log.v1.Log').Produce.path;
const MAX_BATCH_BYTES = 256 * 1024;
/**
 * Maximum size of a batched request. A larger one is sent as a unary call, because it would delay the calls behind it
 * and gain little from batching.
 */
export const MAX_REQUEST_BYTES = 64 * 1024;
/** A call is not sent if the program has held it up for longer than this, and has left it less time than this. */
const STALL_MS = 1_000;
/** Interval between checks for calls that have timed out. */
const SWEEP_INTERVAL_MS = 25;
/** If the program delays a sweep beyond this, it was not reading responses either, so the rest counts against no attempt. */
const MAX_SWEEP_GAP_MS = 100;
/** An unused stream is closed after this time, because it counts against a quota and keeps the process alive. */
const IDLE_MS = 250;
/**
 * The server keeps the places of refused writes for a second, but only on their stream, which must therefore outlast the
 * pause before their retries. Sweeps are counted instead of time, because a stall of the program delays the retries too.
 */
const SWEEPS_AFTER_REFUSAL = 1_000 / SWEEP_INTERVAL_MS;
/**
 * How long the client falls back to unary calls after a server has refused the stream. It then tries again, because the
 * server may have been upgraded.
 */
const UNARY_FALLBACK_MS = 10_000;

export interface CallBatcherOptions {
  readonly now: () => number;
  readonly timers: Timers;
  /** Called with the name of the leader that a response reports. */
  readonly onLeaderNamed: (name: string) => void;
}

/** A unary method whose request is already encoded. */
export type Method<Response> = Pick<MethodDefinition<unknown, Response>, 'path' | 'responseDeserialize'>;

/** A program that starts very many calls delays the sending of the first ones. That must not use up their attempts. */
export interface AttemptTiming {
  /** The start of the attempt. The batcher moves it, and the attempt's deadline, when it sends the call. */
  sentAt: number;
  readonly callDeadline: number;
  /** A call that is aborted while it waits in the batcher is not sent. */
  readonly signal?: AbortSignal | undefined;
  /** Set by the batcher when the request leaves. */
  hasSent: boolean;
}

interface PendingCall<Response = unknown> {
  readonly method: Method<Response>;
  readonly bytes: Buffer;
  deadline: number;
  readonly timing: AttemptTiming;
  readonly traceparent: string;
  resolve(response: Response): void;
  reject(error: unknown): void;
}

/** One BatchCalls stream, with the calls that were sent on it and have no result yet. */
interface CallStream {
  readonly duplex: BytesDuplex;
  calls: Map<number, PendingCall>;
  nextId: number;
  /** When the last response arrived, or -Infinity if none has. */
  answeredAt: number;
  /** For how many more sweeps the stream stays open even if it is unused. */
  sweepsToKeep: number;
}

export class CallBatcher {
  private queue: PendingCall[] = [];
  /** The stream for new calls. */
  private currentStream: CallStream | undefined;
  /** All open streams, including streams that take no new calls and are waiting for their last results. */
  private readonly streams = new Set<CallStream>();
  private unaryUntil: number | undefined;
  private sweptAt = 0;
  private stopSweeping: (() => void) | undefined;

  constructor(
    private readonly connection: ServerConnection,
    private readonly options: CallBatcherOptions,
  ) {}

  /** Makes one attempt at a call. Rejects with the LedgerError that `ServerConnection.unary` would reject with. */
  call<Response>(method: Method<Response>, bytes: Buffer, deadline: number, timing: AttemptTiming): Promise<Response> {
    const { connection, unaryUntil } = this;
    const isUnary = bytes.length > MAX_REQUEST_BYTES || (unaryUntil !== undefined && this.options.now() < unaryUntil);
    timing.hasSent = isUnary;
    if (isUnary) return this.unary(method, bytes, deadline);
    const span = startSpan(method.path.slice(1));
    const result = connection.isReady
      ? this.enqueue(method, bytes, deadline, timing, span)
      : connection
          .untilReady(this.remainingMs(deadline))
          .then(() => this.enqueue(method, bytes, deadline, timing, span));
    return span ? inSpan(span, result) : result;
  }

  /** Sends the queued calls and half-closes the stream. Calls in flight still get their results. */
  finish(): void {
    this.flush();
    if (this.currentStream) this.retire(this.currentStream);
  }

  private unary<Response>(method: Method<Response>, bytes: Buffer, deadline: number): Promise<Response> {
    const preEncodedMethod = { ...method, requestSerialize: () => bytes };
    return this.connection.unary<unknown, Response>(preEncodedMethod, bytes, this.remainingMs(deadline));
  }

  private remainingMs(deadline: number): number {
    return Math.max(1, deadline - this.options.now());
  }

  private enqueue<Response>(
    method: Method<Response>,
    bytes: Buffer,
    deadline: number,
    timing: AttemptTiming,
    span: CallSpan | undefined,
  ): Promise<Response> {
    return new Promise((resolve, reject) => {
      const call = { method, bytes, deadline, timing, traceparent: span?.traceparent ?? '', resolve, reject };
      if (this.queue.push(call) === 1) this.options.timers.soon(() => this.flush());
    });
  }

  private flush(): void {
    const now = this.options.now();
    const calls = this.queue.filter((call) => {
      const { sentAt, callDeadline, signal } = call.timing;
      if (signal?.aborted) call.reject(abortedError(signal));
      else if (now - sentAt > STALL_MS && callDeadline - now < STALL_MS) call.reject(overloadedError());
      else call.timing.hasSent = true;
      return call.timing.hasSent;
    });
    this.queue = [];
    if (calls.length === 0) return;
    try {
      this.currentStream ??= this.open();
    } catch (error) {
      for (const call of calls) call.reject(error);
      return;
    }
    this.send(this.currentStream, calls);
  }

  private send(stream: CallStream, calls: readonly PendingCall[]): void {
    const now = this.options.now();
    // V8 keeps the discarded storage of an old map until a full garbage collection, and with it the finished calls and
    // their responses. A map that is replaced regularly never becomes old.
    if ((stream.nextId % CALLS_PER_MAP) + calls.length >= CALLS_PER_MAP) stream.calls = new Map(stream.calls);
    let batch: BatchedCall[] = [];
    let batchBytes = 0;
    let previousPath = '';
    for (const call of calls) {
      const maxCalls = call.method.path === PRODUCE_PATH ? MAX_BATCH_RECORDS : MAX_BATCH_CALLS;
      if (batch.length >= maxCalls || batchBytes >= MAX_BATCH_BYTES) {
        stream.duplex.write(BATCH_CALLS.requestSerialize({ calls: batch }));
        batch = [];
        batchBytes = 0;
      }
      const id = stream.nextId;
      stream.nextId = (id + 1) >>> 0;
      stream.calls.set(id, call);
      const { method, bytes, timing, traceparent } = call;
      call.deadline = Math.min(call.deadline + (now - timing.sentAt), timing.callDeadline);
      timing.sentAt = now;
      const timeoutMs = Math.min(Math.max(1, Math.floor(call.deadline - now)), 0xffff_ffff);
      const path = batch.length > 0 && method.path === previousPath ? '' : method.path;
      previousPath = method.path;
      batch.push({ id, method: path, request: bytes, timeout_ms: timeoutMs, traceparent });
      batchBytes += bytes.length;
    }
    stream.duplex.write(BATCH_CALLS.requestSerialize({ calls: batch }));
  }

  private open(): CallStream {
    const duplex = this.connection.openDuplex(BATCH_CALLS.path);
    const stream: CallStream = { duplex, calls: new Map(), nextId: 0, answeredAt: -Infinity, sweepsToKeep: 0 };
    duplex.on('data', (bytes) => this.handleResponse(stream, bytes));
    duplex.on('error', (error) => this.handleError(stream, error));
    duplex.on('end', () => this.failAll(stream, this.connectionLostError('The server ended the stream.')));
    this.streams.add(stream);
    this.stopSweeping ??= this.options.timers.every(SWEEP_INTERVAL_MS, () => this.sweep());
    return stream;
  }

  private handleResponse(stream: CallStream, bytes: Buffer): void {
    let response: BatchCallsResponse;
    try {
      response = BATCH_CALLS.responseDeserialize(bytes);
    } catch (error) {
      this.failAll(stream, malformedAnswer(error));
      stream.duplex.cancel();
      return;
    }
    stream.answeredAt = this.options.now();
    if (response.leader !== '') this.options.onLeaderNamed(response.leader);
    for (const result of response.results) {
      const call = stream.calls.get(result.id);
      // If the call is no longer tracked, it has already timed out.
      if (!call) continue;
      stream.calls.delete(result.id);
      this.settle(stream, call, result);
    }
    if (response.closing_status.length > 0) this.resendUnstarted(stream, this.errorOf(response.closing_status));
    else if (stream !== this.currentStream && stream.calls.size === 0) this.forget(stream);
  }

  private settle(stream: CallStream, call: PendingCall, result: BatchedResult): void {
    if (result.status.length > 0) {
      const error = this.errorOf(result.status);
      if (error.reason === 'OVERLOADED') stream.sweepsToKeep = SWEEPS_AFTER_REFUSAL;
      if (error.reason === 'METHOD_NOT_BATCHED') this.sendUnary(call);
      else call.reject(error);
      return;
    }
    try {
      call.resolve(call.method.responseDeserialize(result.response));
    } catch (error) {
      call.reject(malformedAnswer(error));
    }
  }

  private errorOf(encodedStatus: Buffer): LedgerError {
    const failure = decodeRpcStatus(encodedStatus);
    if (failure?.errorInfo === undefined) return malformedAnswer(new Error('An error has no reason.'));
    return fromRpcStatus(failure, failure.errorInfo, this.connection.address);
  }

  /**
   * Handles the failure of a stream. If the server refused the stream before any response, the calls are resent.
   * Otherwise they fail, because the server may have started them.
   */
  private handleError(stream: CallStream, serviceError: ServiceError): void {
    const error = fromServiceError(serviceError, this.connection.address);
    const isRefusal =
      error.code === 'UNIMPLEMENTED' ||
      error.reason === ClientReason.NOT_CONNECTED ||
      statusOf(serviceError)?.errorInfo !== undefined;
    if (isRefusal && stream.answeredAt === -Infinity) {
      if (error.code !== 'UNAVAILABLE') this.unaryUntil = this.options.now() + UNARY_FALLBACK_MS;
      this.resendUnstarted(stream, error);
    } else if (error.reason === ClientReason.CONNECTION_LOST) this.failAll(stream, error);
    else this.failAll(stream, this.connectionLostError(serviceError.details));
  }

  /**
   * Resends, as unary calls, the calls that the server did not start because of `error`. If the error concerns only the
   * stream, such as the stream's quota or expired access token, the unary calls succeed. Otherwise each unary call
   * returns its own error.
   */
  private resendUnstarted(stream: CallStream, error: LedgerError): void {
    if (error.code === 'UNAVAILABLE' || mayHaveBeenApplied(error)) this.failAll(stream, error);
    else for (const call of this.forget(stream)) this.sendUnary(call);
  }

  private sendUnary(call: PendingCall): void {
    this.unary(call.method, call.bytes, call.deadline).then(
      (response) => call.resolve(response),
      (error: unknown) => call.reject(error),
    );
  }

  private sweep(): void {
    const now = this.options.now();
    const previousSweepAt = this.sweptAt;
    this.sweptAt = now;
    for (const stream of this.streams) {
      if (now - previousSweepAt > MAX_SWEEP_GAP_MS) extendAttempts(stream, previousSweepAt, now);
      const hasExpired = this.expireCalls(stream, now);
      stream.sweepsToKeep = Math.max(0, stream.sweepsToKeep - 1);
      const isInUse = stream.sweepsToKeep > 0 || now - stream.answeredAt < IDLE_MS;
      if (isInUse && stream === this.currentStream) continue;
      if (hasExpired && stream.calls.size === 0) {
        // Cancelling discards the requests that a stalled server has not read.
        this.forget(stream);
        stream.duplex.cancel();
      } else if (hasExpired || stream.calls.size === 0) this.retire(stream);
    }
  }

  /**
   * Rejects the calls whose deadline has passed. Returns true if there were any. While refusals keep arriving, the node is
   * working through the stream, and giving up an attempt would turn its refusal into an unknown outcome.
   */
  private expireCalls({ calls, sweepsToKeep }: CallStream, now: number): boolean {
    const { address } = this.connection;
    const count = calls.size;
    for (const [id, call] of calls) {
      if ((sweepsToKeep > 0 ? call.timing.callDeadline : call.deadline) > now) continue;
      calls.delete(id);
      const message = `${address}: no answer before the deadline.`;
      call.reject(new LedgerError('DEADLINE_EXCEEDED', ClientReason.DEADLINE, message, { address }));
    }
    return calls.size < count;
  }

  /** Stops using the stream for new calls. */
  private retire(stream: CallStream): void {
    if (this.currentStream === stream) {
      this.currentStream = undefined;
      stream.duplex.end();
    }
    if (stream.calls.size === 0) this.forget(stream);
  }

  private failAll(stream: CallStream, error: LedgerError): void {
    for (const call of this.forget(stream)) call.reject(error);
  }

  /** Stops tracking the stream, and returns its calls that have no result. */
  private forget(stream: CallStream): PendingCall[] {
    const calls = [...stream.calls.values()];
    stream.calls.clear();
    if (this.currentStream === stream) this.currentStream = undefined;
    this.streams.delete(stream);
    if (this.streams.size === 0) {
      this.stopSweeping?.();
      this.stopSweeping = undefined;
    }
    return calls;
  }

  private connectionLostError(message: string): LedgerError {
    const { address } = this.connection;
    return new LedgerError('UNAVAILABLE', ClientReason.CONNECTION_LOST, `${address}: ${message}`, { address });
  }
}

/** Gives the attempts back the time for which the program itself has stalled. */
function extendAttempts({ calls }: CallStream, stalledAt: number, now: number): void {
  for (const call of calls.values()) {
    const lostMs = now - Math.max(stalledAt, call.timing.sentAt) - MAX_SWEEP_GAP_MS;
    if (lostMs > 0) call.deadline = Math.min(call.deadline + lostMs, call.timing.callDeadline);
  }
}

function malformedAnswer(cause: unknown): LedgerError {
  const message = `The server's answer cannot be decoded: ${messageOf(cause)}`;
  return new LedgerError('INTERNAL', 'MALFORMED_ANSWER', message, { cause });
}
