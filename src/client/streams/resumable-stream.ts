/** Streams that resume on another server when their connection is lost. */
import { type MethodDefinition, type ServiceError } from '@grpc/grpc-js';
import { type Directory } from '../transport/directory';
import { type ClientEnvironment, sleep, type ServerConnection } from '../environment';
import { ClientReason, fromServiceError, LedgerError, retryStrategyOf } from '../errors';
import { exponentialDelay } from '../../platform/exponential-delay';
import { type LedgerZones } from '../ledger-zones';

/** Backoff between attempts to resume. It doubles with each attempt. */
const MIN_BACKOFF_MS = 25;
const MAX_BACKOFF_MS = 500;

export interface ResumeOptions {
  readonly directory: Directory;
  readonly zones: LedgerZones;
  readonly environment: ClientEnvironment;
  /** The stream fails if no server has worked for this long. */
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
}

/** The responses from one server. The generator never returns: it throws when the stream ends. */
export type Responses<Response> = AsyncGenerator<Response, never, undefined>;

/** Opens a server stream on the currently chosen server. */
export type OpenStream = <Request, Response>(
  method: MethodDefinition<Request, Response>,
  request: Request,
) => Responses<Response>;

/**
 * Yields everything that `read` yields. If the connection is lost, `read` is called again with another server, and must
 * resume where it left off. `read` calls `markHealthy` to report that the server works, and that call resets the
 * backoff and the timeout.
 *
 * Ends when `read` returns or the signal is aborted. Throws a LedgerError if trying another server would not help.
 */
export async function* resumableStream<T>(
  { directory, environment, timeoutMs, signal }: ResumeOptions,
  read: (open: OpenStream, connection: ServerConnection, markHealthy: () => void) => AsyncGenerator<T, void, unknown>,
): AsyncGenerator<T, void, unknown> {
  let failingSince: number | undefined;
  let failures = 0;
  let hasTriedNewToken = false;
  /** After a restore, this explains more than the error of a node that is merely down. */
  let otherCluster: LedgerError | undefined;
  const markHealthy = (): void => {
    failingSince = undefined;
    failures = 0;
    hasTriedNewToken = false;
    otherCluster = undefined;
  };
  while (!signal.aborted) {
    const connection = directory.forRead();
    try {
      await connection.untilReady(timeoutMs);
      if (signal.aborted) return;
      yield* read(
        (method, request) => readResponses(connection, method, request, signal, markHealthy),
        connection,
        markHealthy,
      );
      return;
    } catch (error) {
      if (!(error instanceof LedgerError)) throw error;
      if (signal.aborted) return;
      if (!hasTriedNewToken && connection.hasNewTokenAfter?.(error)) {
        hasTriedNewToken = true;
        continue;
      }
      failingSince ??= environment.now();
      const hasTimedOut = environment.now() - failingSince > timeoutMs;
      if (error.reason === ClientReason.OTHER_CLUSTER) otherCluster = error;
      if (retryStrategyOf(error) === 'none') throw error;
      if (hasTimedOut) throw otherCluster ?? error;
      directory.failed(connection);
      await directory.refresh().catch(() => undefined);
      await sleep(environment.timers, exponentialDelay(MIN_BACKOFF_MS, MAX_BACKOFF_MS, failures++));
    }
  }
}

async function* readResponses<Request, Response>(
  connection: ServerConnection,
  method: MethodDefinition<Request, Response>,
  request: Request,
  signal: AbortSignal,
  markHealthy: () => void,
): Responses<Response> {
  const stream = connection.openServerStream(method, request);
  const stop = (): void => stream.cancel();
  signal.addEventListener('abort', stop, { once: true });
  stream.on('metadata', markHealthy);
  try {
    for await (const response of stream as AsyncIterable<Response>) yield response;
  } catch (error) {
    throw streamError(error, connection);
  } finally {
    signal.removeEventListener('abort', stop);
    stream.cancel();
  }
  throw streamError(undefined, connection);
}

/**
 * Converts the error that ended a stream to a LedgerError.
 * @param error undefined if the server ended the stream without an error
 * @param hasOneRequest see `fromServiceError`
 */
export function streamError(
  error: unknown,
  connection: Pick<ServerConnection, 'address'>,
  hasOneRequest = false,
): LedgerError {
  if (error instanceof LedgerError) return error;
  if (error instanceof Error && 'code' in error && 'metadata' in error) {
    return fromServiceError(error as ServiceError, connection.address, hasOneRequest);
  }
  const message = `${connection.address}: ${error instanceof Error ? error.message : 'the server ended the stream.'}`;
  return new LedgerError('UNAVAILABLE', ClientReason.CONNECTION_LOST, message, {
    address: connection.address,
    cause: error,
  });
}
