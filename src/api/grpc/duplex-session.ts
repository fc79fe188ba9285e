/**
 * A bidirectional stream that answers requests in order. It ends when the caller has half-closed and everything is answered, at
 * the first error, or when the server closes.
 */
import { type ServerDuplexStream } from '@grpc/grpc-js';
import { Oversized } from '../../proto/oversized';
import { shuttingDown } from '../errors';
import { decoded, type Door, failStream } from './door';
import { drained, lifetimeOf, StreamEnded } from './stream-writer';
import { faultOfUndecoded } from './undecoded-request';

export abstract class DuplexSession<Request, Response> {
  /** Set once no more requests are accepted: the caller half-closed, an error occurred, or the server is closing. */
  private ending: { readonly fault: Error | undefined } | undefined;
  private wake: (() => void) | undefined;
  private readonly lifetime: ReturnType<typeof lifetimeOf>;

  /** @param name the method name, which is logged with unexpected errors */
  constructor(
    protected readonly door: Door,
    protected readonly call: ServerDuplexStream<Request, Response>,
    private readonly name: string,
  ) {
    // Shutdown doesn't cut the stream: requests in flight still get their response.
    this.lifetime = lifetimeOf(call, new AbortController().signal);
    call.on('data', (request: Request) => this.receive(request));
    call.on('end', () => this.endWith(undefined));
  }

  /** Queues a request. If this throws, the stream ends with that error. */
  protected abstract take(request: Request): void;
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
  protected takeOversized(request: Oversized): void {
    throw faultOfUndecoded(request);
  }
  /** Returns the error to send to the caller when the stream fails. */
  protected failure(error: unknown): Error {
    return this.door.fault(error, this.name);
  }

  /** Serves the call until it ends. */
  serve(): void {
    const leave = this.door.calls.enter();
    this.run()
      .catch((error: unknown) => this.door.onUnforeseen(error, this.name))
      .finally(() => {
        this.lifetime.release();
        leave();
      });
  }

  /** @returns a promise to await before the next write if there is backpressure, otherwise undefined */
  protected write(response: Response): Promise<void> | undefined {
    this.expectCaller();
    return this.call.write(response) ? undefined : drained(this.call, this.lifetime.signal);
  }

  /** Subclasses call this after removing requests from their queue. */
  protected resumeUnlessFull(): void {
    if (this.ending === undefined && !this.isFull()) this.call.resume();
  }

  private async run(): Promise<void> {
    const stop = this.door.calls.stopSignal;
    const gone = this.lifetime.signal;
    const onStop = (): void => this.endWith(shuttingDown());
    const onGone = (): void => this.notify();
    stop.addEventListener('abort', onStop, { once: true });
    gone.addEventListener('abort', onGone, { once: true });
    if (stop.aborted) onStop();
    try {
      await this.answerAll();
      if (this.ending?.fault === undefined) this.call.end(this.door.leaderMetadata());
      else throw this.ending.fault;
    } catch (error) {
      if (!(error instanceof StreamEnded)) failStream(this.call, this.door.failure(this.failure(error), this.name));
    } finally {
      this.ending ??= { fault: undefined };
      // Drain what the caller still sends, or it would never see the status.
      this.call.resume();
      stop.removeEventListener('abort', onStop);
      gone.removeEventListener('abort', onGone);
    }
  }

  private async answerAll(): Promise<void> {
    this.call.sendMetadata(this.door.leaderMetadata());
    for (;;) {
      this.expectCaller();
      if (await this.answerNext()) continue;
      if (this.ending !== undefined) return;
      await new Promise<void>((resolve) => (this.wake = resolve));
    }
  }

  private receive(request: Request): void {
    if (this.ending !== undefined) return;
    try {
      this.door.accessOf(this.call).renew();
      if (request instanceof Oversized) this.takeOversized(request);
      else this.take(decoded(request));
    } catch (error) {
      this.endWith(this.door.fault(error, this.name));
      return;
    }
    if (this.isFull()) this.call.pause();
    this.notify();
  }

  private expectCaller(): void {
    if (this.lifetime.signal.aborted) throw new StreamEnded();
  }

  private endWith(fault: Error | undefined): void {
    this.ending ??= { fault };
    this.notify();
  }

  private notify(): void {
    this.wake?.();
    this.wake = undefined;
  }
}
