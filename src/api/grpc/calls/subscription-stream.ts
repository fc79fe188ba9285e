/** Shutdown and backpressure handling shared by all open-ended server streams. */
import { type ServerWritableStream } from '@grpc/grpc-js';
import { raceAbort } from '../../../platform/waiting';
import { failureOfJob } from '../../../service/call-failure';
import { type Budget } from '../../../service/deadline';
import { shuttingDownError } from '../../../service/errors';
import { requireDecoded, type GrpcApi, failStream } from '../grpc-api';
import { waitForDrain, lifetimeOf, StreamEnded, type StreamingCall } from './stream-writer';

export type SubscriptionCall<Request, Response> = ServerWritableStream<Request, Response>;

/**
 * Creates the handler of an open-ended server stream.
 * @param follow runs until it throws. Its `signal` is aborted when the reader disconnects or the server closes.
 */
export function subscriptionStream<Request, Response>(
  api: GrpcApi,
  name: string,
  follow: (request: Request, call: SubscriptionCall<Request, Response>, signal: AbortSignal) => Promise<void>,
): (call: SubscriptionCall<Request, Response>) => void {
  return (call) => void serveStream(api, name, call, (signal) => follow(requireDecoded(call.request), call, signal));
}

/**
 * Runs `work` for a streaming call, and sends its error as the status. The signal passed to `work` is aborted when the
 * caller disconnects or loses its permission, or when the server stops.
 * @param jobBudget the budget of work that may write
 */
export async function serveStream(
  api: GrpcApi,
  name: string,
  call: StreamingCall,
  work: (signal: AbortSignal) => Promise<void>,
  jobBudget?: Budget,
): Promise<void> {
  const endCall = api.calls.enter();
  const accessWatch = api.accessOf(call).watch();
  const lifetime = lifetimeOf(call, api.calls.stopSignal, accessWatch.lost);
  try {
    await work(lifetime.signal);
  } catch (error) {
    if (call.cancelled) return;
    const abortCause: unknown = api.calls.stopping ? shuttingDownError() : accessWatch.lost.reason;
    failStream(call, api.failure(jobBudget ? failureOfJob(error, abortCause, jobBudget) : (abortCause ?? error), name));
    // Read and discard any further requests. Otherwise the caller would never receive the status.
    if ('resume' in call) call.resume();
  } finally {
    accessWatch.release();
    lifetime.release();
    endCall();
  }
}

/** Writes a response, and resolves when the stream can accept more. */
export async function writeWithBackpressure<Response>(
  call: SubscriptionCall<unknown, Response>,
  response: Response,
  signal: AbortSignal,
): Promise<void> {
  if (signal.aborted) throw new StreamEnded();
  if (!call.write(response)) await waitForDrain(call, signal);
}

/**
 * Writes a response, and resolves when it has left this process. Use this function for large responses, because
 * `writeTo` would buffer up to sixteen responses.
 */
export function writeAndFlush<Response>(
  call: SubscriptionCall<unknown, Response>,
  response: Response,
  signal: AbortSignal,
): Promise<void> {
  if (signal.aborted) return Promise.reject(new StreamEnded());
  const flushed = new Promise<void>((resolve) => call.write(response, () => resolve()));
  return raceAbort(flushed, signal, () => new StreamEnded());
}

/**
 * Counts a stream as in flight until the stream ends. When the server stops, the stream is ended with an error, so that
 * it cannot delay the shutdown.
 */
export function serveUntilShutdown(api: GrpcApi, name: string, call: StreamingCall, onEnd?: () => void): void {
  const { calls } = api;
  const endCall = calls.enter();
  const stop = (): void => failStream(call, api.failure(shuttingDownError(), name));
  const end = (): void => {
    onEnd?.();
    calls.stopSignal.removeEventListener('abort', stop);
    endCall();
  };
  call.once('cancelled', end);
  call.once('close', end);
  calls.stopSignal.addEventListener('abort', stop, { once: true });
  if (calls.stopping) stop();
}
