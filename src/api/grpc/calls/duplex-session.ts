/**
 * A bidirectional stream that answers each request. The stream ends in one of three cases: the caller has half-closed
 * it and every request is answered, an error occurs, or the server closes.
 */
import { type ServerDuplexStream } from '@grpc/grpc-js';
import { OversizedRequest } from '../../../proto/oversized';
import { invalid, shuttingDownError } from '../../../service/errors';
import { type Lanes, type Turn } from '../../../partitions/admission';
import { requireDecoded, type GrpcApi, failStream } from '../grpc-api';
import { waitForDrain, lifetimeOf, StreamEnded } from './stream-writer';
import { undecodedRequestError } from './undecoded-request';

export abstract class DuplexSession<Request, Response> {
  /** Set once no more requests are accepted: the caller half-closed, an error occurred, or the server is closing. */
  private endReason: { readonly error: Error | undefined } | undefined;
  private wake: (() => void) | undefined;
  /** Whether a request, the end or a disconnect has arrived since the queue was last checked. */
  private isNotified = false;
  private readonly lifetime: ReturnType<typeof lifetimeOf>;
  private queueOwner: string | undefined;
  /** Whether reading has paused for a request that waits in the node's intake. */
  private isHeld = false;

  /**
   * Creates the session of one call.
   * @param name the method name, which is logged with unexpected errors
   */
  constructor(
    protected readonly api: GrpcApi,
    protected readonly call: ServerDuplexStream<Request, Response>,
    private readonly name: string,
  ) {
    // Shutdown does not abort the stream, so that requests in flight still get their response.
    this.lifetime = lifetimeOf(call);
    call.on('data', (request: Request) => this.receive(request));
    // The half-close must not overtake requests that wait in the intake.
    call.on('end', () => api.intake.add(this.owner, () => this.endWith(undefined)));
  }

  /**
   * Queues a request. If this throws, the stream ends with that error.
   * @param waitedMs how long the request has waited in the node's intake
   */
  protected abstract enqueue(request: Request, waitedMs: number): void;
  /**
   * Bounds the memory of requests that wait in the node's intake, by default by reading no further one.
   * @returns the function to call when the wait ends
   */
  protected hold(_request: Request): () => void {
    this.isHeld = true;
    this.call.pause();
    return () => (this.isHeld = false);
  }
  /** Whether the queue is full, so that reading from the caller must pause. */
  protected abstract isFull(): boolean;
  /**
   * Answers the next queued request.
   * @returns false if the queue is empty
   */
  protected abstract answerNext(): Promise<boolean>;
  /**
   * Handles a request that was too large to decode. By default this ends the stream; a subclass may refuse only that
   * request.
   */
  protected enqueueOversized(request: OversizedRequest): void {
    throw undecodedRequestError(request);
  }
  /**
   * Called after the last response, with the error that stopped the stream from accepting requests. By default it
   * throws the error, which becomes the status of the stream.
   */
  protected reportEnd(error: Error): void {
    throw error;
  }
  /** Returns the error to send to the caller when the stream fails. */
  protected failure(error: unknown): Error {
    return this.api.apiError(error, this.name);
  }

  /**
   * Call this for a request that has no id or key of its own. The metadata `idempotency-key` names a whole call, so it cannot
   * identify one of its requests, and ignoring it would make the caller's retry unsafe.
   */
  protected refuseIdempotencyKey(advice: string): void {
    if (this.call.metadata.get('idempotency-key').length === 0) return;
    const message = `The metadata idempotency-key does not apply to the requests of ${this.name}. ${advice}`;
    throw invalid('idempotency-key', 'IDEMPOTENCY_KEY_NOT_SUPPORTED', message);
  }

  /** Takes a turn among the caller's writes on this connection. A client sends transfers and other calls on two streams. */
  protected takeTurn(findLanes: () => Lanes): Turn {
    return this.api.node.ledger.outbox.takeTurn(this.owner, findLanes);
  }

  /** Runs a task after a pause, behind the requests that have arrived by then. The task must not throw. */
  protected afterRequests(ms: number, task: () => void): void {
    const { intake, time } = this.api;
    // After a stall, timers run before the sockets are read.
    time.after(ms, () => time.after(0, () => intake.add(this.owner, task)));
  }

  private get owner(): string {
    const { api, call } = this;
    return (this.queueOwner ??= `${call.getPeer()} ${api.accessOf(call).caller.subject}`);
  }

  /** Serves the call until it ends. */
  serve(): void {
    const endCall = this.api.calls.enter();
    this.run()
      .catch((error: unknown) => this.api.onUnexpectedError(error, this.name))
      .finally(() => {
        this.lifetime.release();
        endCall();
      });
  }

  /**
   * Sends a response.
   * @param onSent called when the response has left this process
   * @returns a promise to await before the next write if there is backpressure, otherwise undefined
   */
  protected write(response: Response, onSent?: () => void): Promise<void> | undefined {
    this.throwIfDisconnected();
    return this.call.write(response, onSent) ? undefined : waitForDrain(this.call, this.lifetime.signal);
  }

  /** Resumes reading if the queue has space. Subclasses call this after removing requests from their queue. */
  protected resumeUnlessFull(): void {
    if (this.endReason === undefined && !this.isHeld && !this.isFull()) this.call.resume();
  }

  private async run(): Promise<void> {
    const shutdownSignal = this.api.calls.stopSignal;
    const disconnectSignal = this.lifetime.signal;
    const onStop = (): void => this.endWith(shuttingDownError());
    const onDisconnect = (): void => this.notify();
    shutdownSignal.addEventListener('abort', onStop, { once: true });
    disconnectSignal.addEventListener('abort', onDisconnect, { once: true });
    if (shutdownSignal.aborted) onStop();
    try {
      await this.answerAll();
      if (this.endReason?.error !== undefined) this.reportEnd(this.endReason.error);
      this.call.end(this.api.leaderMetadata());
    } catch (error) {
      if (!(error instanceof StreamEnded)) failStream(this.call, this.api.failure(this.failure(error), this.name));
    } finally {
      this.endReason ??= { error: undefined };
      // Read and discard any further requests. Otherwise the caller would never receive the status.
      this.call.resume();
      shutdownSignal.removeEventListener('abort', onStop);
      disconnectSignal.removeEventListener('abort', onDisconnect);
    }
  }

  private async answerAll(): Promise<void> {
    this.call.sendMetadata(this.api.leaderMetadata());
    for (;;) {
      this.throwIfDisconnected();
      this.isNotified = false;
      // A request can arrive after `answerNext` has found the queue empty, and before this function continues.
      if ((await this.answerNext()) || this.isNotified) continue;
      if (this.endReason !== undefined) return;
      await new Promise<void>((resolve) => (this.wake = resolve));
    }
  }

  private receive(request: Request): void {
    if (this.endReason !== undefined) return;
    const { intake, time } = this.api;
    if (!intake.isBusy) return intake.add(this.owner, () => this.start(request, 0));
    const [arrivedAt, release] = [time.now(), this.hold(request)];
    intake.add(this.owner, () => {
      if (!this.lifetime.signal.aborted) this.start(request, time.now() - arrivedAt);
      // Releasing can deliver the next request at once, so it must not come first.
      release();
      this.resumeUnlessFull();
    });
  }

  private start(request: Request, waitedMs: number): void {
    if (this.endReason !== undefined) return;
    try {
      this.api.accessOf(this.call).revalidate();
      if (request instanceof OversizedRequest) this.enqueueOversized(request);
      else this.enqueue(requireDecoded(request), waitedMs);
    } catch (error) {
      this.endWith(this.api.apiError(error, this.name));
      return;
    }
    if (this.isFull()) this.call.pause();
    this.notify();
  }

  protected throwIfDisconnected(): void {
    if (this.lifetime.signal.aborted) throw new StreamEnded();
  }

  private endWith(error: Error | undefined): void {
    this.endReason ??= { error };
    this.notify();
  }

  private notify(): void {
    this.isNotified = true;
    this.wake?.();
    this.wake = undefined;
  }
}
