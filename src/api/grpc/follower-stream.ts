/** Shutdown and backpressure handling shared by all open-ended server streams. */
import { type ServerWritableStream } from '@grpc/grpc-js';
import { shuttingDown } from '../errors';
import { decoded, type Door, failStream } from './door';
import { drained, lifetimeOf, StreamEnded } from './stream-writer';

export type FollowerCall<Request, Response> = ServerWritableStream<Request, Response>;

/** @param follow runs until it throws. Its `signal` is aborted when the reader disconnects or the server closes. */
export function followerStream<Request, Response>(
  door: Door,
  name: string,
  follow: (request: Request, call: FollowerCall<Request, Response>, signal: AbortSignal) => Promise<void>,
): (call: FollowerCall<Request, Response>) => void {
  return (call) => {
    const leave = door.calls.enter();
    const permission = door.accessOf(call).watch();
    const lifetime = lifetimeOf(call, door.calls.stopSignal, permission.lost);
    const work = async (): Promise<void> => {
      await follow(decoded(call.request), call, lifetime.signal);
    };
    work()
      .catch((error: unknown) => {
        if (call.cancelled) return;
        failStream(call, door.failure(door.calls.stopping ? shuttingDown() : (permission.lost.reason ?? error), name));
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
  call: FollowerCall<unknown, Response>,
  answer: Response,
  signal: AbortSignal,
): Promise<void> {
  if (signal.aborted) throw new StreamEnded();
  if (!call.write(answer)) await drained(call, signal);
}

/**
 * Resolves when the response has left this process. Use it for large responses, because `writeTo` would buffer up to
 * sixteen.
 */
export function writeAndFlush<Response>(
  call: FollowerCall<unknown, Response>,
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
