/** Server streams that end when their response is complete. */
import { type MethodDefinition, status } from '@grpc/grpc-js';
import { type ServerConnection } from '../environment';
import { abortedError } from '../errors';
import { streamError } from '../streams/resumable-stream';

/**
 * Yields the responses of a server stream. Throws a LedgerError if the response is incomplete. The server limits how
 * long the call takes.
 */
export async function* finiteStream<Request, Response>(
  server: ServerConnection,
  method: MethodDefinition<Request, Response>,
  request: Request,
  { connectMs, signal }: { readonly connectMs: number; readonly signal: AbortSignal | undefined },
  idempotencyKey?: string,
): AsyncGenerator<Response, void, undefined> {
  await server.untilReady(connectMs);
  if (signal?.aborted) throw abortedError(signal);
  const stream = server.openServerStream(method, request, idempotencyKey);
  const cancel = (): void => stream.cancel();
  signal?.addEventListener('abort', cancel, { once: true });
  // The stream can end before its status arrives, and only the status says whether the response is complete.
  const failure = new Promise<unknown>((resolve) => {
    stream.on('error', resolve).on('status', ({ code }) => code === status.OK && resolve(undefined));
  });
  try {
    yield* stream as AsyncIterable<Response>;
    const error = await failure;
    if (error instanceof Error) throw error;
  } catch (error) {
    throw signal?.aborted ? abortedError(signal) : streamError(error, server, true);
  } finally {
    signal?.removeEventListener('abort', cancel);
    stream.cancel();
  }
}
