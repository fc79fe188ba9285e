/** Back-pressure and lifetime of streams. */
import { type ServerDuplexStream, type ServerWritableStream } from '@grpc/grpc-js';
import { raceAbort } from '../../../platform/waiting';

/**
 * Resolves when the stream can accept more writes. Rejects when `signal` is aborted, because a stream whose reader has
 * disconnected never drains.
 */
export function waitForDrain(call: StreamingCall, signal: AbortSignal): Promise<void> {
  const { promise: drain, resolve: onDrain } = Promise.withResolvers<void>();
  call.once('drain', onDrain);
  return raceAbort(drain, signal, () => new StreamEnded()).finally(() => call.off('drain', onDrain));
}

/** Thrown to stop writing when the reader has disconnected or the server is closing. */
export class StreamEnded extends Error {
  override readonly name = 'StreamEnded';

  constructor() {
    super('The stream ended while it was being written.');
  }
}

/**
 * Returns a signal that is aborted when the caller disconnects, the deadline passes, or any of the `outer` signals is
 * aborted. `release` removes the listeners.
 */
export function lifetimeOf(
  call: StreamingCall,
  ...outerSignals: readonly AbortSignal[]
): { signal: AbortSignal; release: () => void } {
  const lifetime = new AbortController();
  const end = (): void => lifetime.abort();
  call.once('cancelled', end);
  call.once('close', end);
  for (const signal of outerSignals) signal.addEventListener('abort', end, { once: true });
  if (outerSignals.some(({ aborted }) => aborted) || call.cancelled) end();
  return {
    signal: lifetime.signal,
    release: () => {
      call.off('cancelled', end);
      call.off('close', end);
      for (const signal of outerSignals) signal.removeEventListener('abort', end);
    },
  };
}

export type StreamingCall = ServerWritableStream<unknown, unknown> | ServerDuplexStream<unknown, unknown>;
