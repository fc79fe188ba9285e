/** Shutdown and backpressure handling shared by all open-ended server streams. */
import { type ServerWritableStream } from '@grpc/grpc-js';
import { shuttingDown } from '../../../service/errors';
import { requireDecoded, type GrpcApi, failStream } from '../grpc-api';
import { drained, lifetimeOf, StreamEnded } from './stream-writer';

export type SubscriptionCall<Request, Response> = ServerWritableStream<Request, Response>;

/** @param follow runs until it throws. Its `signal` is aborted when the reader disconnects or the server closes. */
export function subscriptionStream<Request, Response>(
  api: GrpcApi,
  name: string,
  follow: (request: Request, call: SubscriptionCall<Request, Response>, signal: AbortSignal) => Promise<void>,
): (call: SubscriptionCall<Request, Response>) => void {
  return (call) => {
    const leave = api.calls.enter();
    const permission = api.accessOf(call).watch();
    const lifetime = lifetimeOf(call, api.calls.stopSignal, permission.lost);
    const work = async (): Promise<void> => {
      await follow(requireDecoded(call.request), call, lifetime.signal);
    };
    work()
      .catch((error: unknown) => {
        if (call.cancelled) return;
        failStream(call, api.failure(api.calls.stopping ? shuttingDown() : (permission.lost.reason ?? error), name));
      })
      .finally(() => {
        permission.release();
        lifetime.release();
        leave();
      });
  };
}

/** Resolves when the reader has caught up. */
export async function writeTo<Response>(
  call: SubscriptionCall<unknown, Response>,
  response: Response,
  signal: AbortSignal,
): Promise<void> {
  if (signal.aborted) throw new StreamEnded();
  if (!call.write(response)) await drained(call, signal);
}

/**
 * Resolves when the response has left this process. Use it for large responses, because `writeTo` would buffer up to
 * sixteen.
 */
export function writeAndFlush<Response>(
  call: SubscriptionCall<unknown, Response>,
  response: Response,
  signal: AbortSignal,
): Promise<void> {
  return new Promise((resolve, reject) => {
    const onAbort = (): void => reject(new StreamEnded());
    if (signal.aborted) return onAbort();
    signal.addEventListener('abort', onAbort, { once: true });
    call.write(response, () => {
      signal.removeEventListener('abort', onAbort);
      resolve();
    });
  });
}
