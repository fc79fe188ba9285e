/**
 * `ledger.v1.Ledger.DryRunStream`: evaluates more writes than fit in one call, in order, on a copy of the state. This
 * file passes bytes to and from the worker thread, and always releases the copy when the call ends.
 */
import { join } from 'node:path';
import { type ServerDuplexStream } from '@grpc/grpc-js';
import { raceAbort } from '../../platform/waiting';
import { remainingWorkMs } from '../../service/deadline';
import { ApiError, shuttingDownError } from '../../service/errors';
import { type DryRun } from '../../group/node-port';
import { type GrpcApi, failStream } from './grpc-api';
import { consistencyOfDryRun } from './dry-run-codec';
import { decodeConsistency } from './ledger-codec';
import { waitForDrain, lifetimeOf, StreamEnded } from './calls/stream-writer';

type Call = ServerDuplexStream<Buffer, Buffer>;

/** Entry point of the worker thread that handles the requests. */
export const DRY_RUN_PROGRAM_PATH = join(__dirname, 'dry-run-program.js');

/** Maximum number of queued requests. At this limit the stream is paused. */
const MAX_QUEUED_REQUESTS = 2;

export function dryRunStream(api: GrpcApi): (call: Call) => void {
  return (call) => {
    const endCall = api.calls.enter();
    const lifetime = lifetimeOf(call);
    const session = new DryRunSession(api, call, lifetime.signal);
    session
      .run()
      .catch((error: unknown) => api.onUnexpectedError(error, 'DryRunStream'))
      .finally(() => {
        lifetime.release();
        endCall();
      });
  };
}

class DryRunSession {
  private readonly requests: Buffer[] = [];
  private isComplete = false;
  private wake: (() => void) | undefined;
  /** Aborted if the stream ends early. The abort reason is the error. */
  private readonly endController = new AbortController();

  constructor(
    private readonly api: GrpcApi,
    private readonly call: Call,
    private readonly disconnected: AbortSignal,
  ) {
    call.on('data', (request: Buffer) => this.enqueue(request));
    call.on('end', () => {
      this.isComplete = true;
      this.wake?.();
    });
  }

  async run(): Promise<void> {
    const { api, call, disconnected, endController } = this;
    const shutdownSignal = api.calls.stopSignal;
    const onStop = (): void => endController.abort(shuttingDownError());
    const onDisconnect = (): void => endController.abort(new StreamEnded());
    shutdownSignal.addEventListener('abort', onStop, { once: true });
    disconnected.addEventListener('abort', onDisconnect, { once: true });
    if (shutdownSignal.aborted) onStop();
    if (disconnected.aborted) onDisconnect();
    try {
      call.sendMetadata(api.leaderMetadata());
      const firstRequest = await this.next();
      if (firstRequest) await this.runDryRun(firstRequest);
      call.end(api.leaderMetadata());
    } catch (error) {
      const cause: unknown = endController.signal.aborted ? endController.signal.reason : error;
      if (!(cause instanceof StreamEnded)) failStream(call, api.failure(cause, 'DryRunStream'));
    } finally {
      this.isComplete = true;
      // Read and discard any further requests. Otherwise the caller would never receive the status.
      call.resume();
      shutdownSignal.removeEventListener('abort', onStop);
      disconnected.removeEventListener('abort', onDisconnect);
    }
  }

  private async runDryRun(firstRequest: Buffer): Promise<void> {
    const { api, call, endController } = this;
    const { node, limits } = api;
    const consistency = decodeConsistency(consistencyOfDryRun(firstRequest));
    const { signal } = endController;
    const { budget, quotaOwner: caller } = api.contextOf(call, api.stepBudget(call));
    const lifetimeTimer = setTimeout(() => endController.abort(tooLongError(limits.dryRunLifeMs)), limits.dryRunLifeMs);
    try {
      const dryRun = await node.ledger.beginDryRun({
        caller,
        consistency,
        timeoutMs: remainingWorkMs(budget),
        limits,
        signal,
      });
      await this.answerAll(dryRun, firstRequest).finally(() => dryRun.close());
    } finally {
      clearTimeout(lifetimeTimer);
    }
  }

  private async answerAll(dryRun: DryRun, firstRequest: Buffer): Promise<void> {
    for (let request: Buffer | undefined = firstRequest; request; request = await this.next()) {
      await this.write(await this.unlessEnded(dryRun.decide(request)));
    }
    for (;;) {
      const page = await this.unlessEnded(dryRun.balances());
      if (!page) return;
      await this.write(page);
    }
  }

  private enqueue(request: Buffer): void {
    if (this.isComplete) return;
    this.requests.push(request);
    if (this.requests.length >= MAX_QUEUED_REQUESTS) this.call.pause();
    this.wake?.();
  }

  /** Resolves to the next request, or to undefined if there are no more. */
  private async next(): Promise<Buffer | undefined> {
    this.endController.signal.throwIfAborted();
    if (this.requests.length === 0 && !this.isComplete) {
      await this.withIdleTimeout(this.unlessEnded(new Promise<void>((resolve) => (this.wake = resolve))));
    }
    const request = this.requests.shift();
    if (!this.isComplete && this.requests.length < MAX_QUEUED_REQUESTS) this.call.resume();
    return request;
  }

  private async write(response: Buffer): Promise<void> {
    this.api.accessOf(this.call).revalidate();
    if (!this.call.write(response)) await this.withIdleTimeout(waitForDrain(this.call, this.endController.signal));
  }

  /**
   * Settles like `work`, but rejects if the stream ends first. In that case `runDryRun` cleans up the unfinished work.
   */
  private unlessEnded<T>(work: Promise<T>): Promise<T> {
    const { signal } = this.endController;
    return raceAbort(work, signal, () => signal.reason as Error);
  }

  /** Limits how long the session waits for the caller, because other dry runs may be waiting for the slot. */
  private async withIdleTimeout<T>(work: Promise<T>): Promise<T> {
    const { dryRunIdleMs } = this.api.limits;
    const message = `The caller sent or read nothing for ${dryRunIdleMs} ms; nothing was changed. Start the dry run again.`;
    const idleTimer = setTimeout(() => this.endController.abort(new ApiError('DRY_RUN_IDLE', message)), dryRunIdleMs);
    try {
      return await work;
    } finally {
      clearTimeout(idleTimer);
    }
  }
}

/**
 * Builds the error for a dry run that exceeds its time limit. Without that limit, a client that sends one request a
 * minute could hold the only dry-run slot forever.
 */
function tooLongError(ms: number): ApiError {
  const message = `A dry run lasts at most ${ms} ms, because other dry runs on this node wait for it; nothing was changed. Try fewer items.`;
  return new ApiError('DRY_RUN_TOO_LONG', message);
}
