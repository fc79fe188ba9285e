/**
 * The client's external dependencies: connections, time and randomness. The simulator supplies its own implementation.
 */
import { type ServiceError } from '@grpc/grpc-js';
import { raceAbort } from '../platform/waiting';
import { Connection, type ConnectionEvents } from './transport/connection';
import { abortedError } from './errors';
import { checkPort } from './transport/port-check';

/** Timers, with times in milliseconds. Each returned function cancels its timer. */
export interface Timers {
  after(ms: number, task: () => void): () => void;
  every(ms: number, task: () => void): () => void;
  /** Like `every`, but doesn't keep the process alive. */
  everyInBackground(ms: number, task: () => void): () => void;
  /** Runs the task at the end of the current event loop iteration. */
  soon(task: () => void): void;
}

/** A connection to one server, as the rest of the client uses it. */
export type ServerConnection = Pick<
  Connection,
  'address' | 'isReady' | 'clusterId' | 'unary' | 'openTypedDuplex' | 'openServerStream' | 'untilReady' | 'close'
> &
  Partial<Pick<Connection, 'hasNewTokenAfter' | 'expectAnswer'>> & {
    openDuplex(path: string): BytesDuplex;
  };

/** The subset of a bidirectional stream that the client uses. No events follow `error` or `end`. */
export interface BytesDuplex {
  on(event: 'data', listener: (bytes: Buffer) => void): unknown;
  on(event: 'error', listener: (error: ServiceError) => void): unknown;
  on(event: 'end', listener: () => void): unknown;
  write(bytes: Buffer): unknown;
  end(): unknown;
  cancel(): void;
}

export interface ClientEnvironment {
  /** Returns milliseconds on a monotonic clock. */
  now(): number;
  /** Returns a random number in [0, 1). */
  random(): number;
  readonly timers: Timers;
  /** Reports a problem that does not cause any call to fail. */
  warn(code: string, message: string): void;
  /** Creates a lazy connection, which connects on first use. */
  connect(address: string, events: ConnectionEvents): ServerConnection;
  /** Rejects unless the address accepts TCP connections. Undefined if the network is simulated. */
  readonly checkPort?: typeof checkPort;
}

export const systemEnvironment: ClientEnvironment = {
  now: () => performance.now(),
  random: () => Math.random(),
  timers: {
    after: (ms, task) => {
      const timer = setTimeout(task, ms);
      return () => clearTimeout(timer);
    },
    every: (ms, task) => {
      const timer = setInterval(task, ms);
      return () => clearInterval(timer);
    },
    everyInBackground: (ms, task) => {
      const timer = setInterval(task, ms);
      timer.unref();
      return () => clearInterval(timer);
    },
    soon: (task) => {
      setImmediate(task);
    },
  },
  warn: (code, message) => process.emitWarning(message, { type: 'LedgerClientWarning', code }),
  connect: (address, events) => new Connection(address, events),
  checkPort,
};

export function sleep(timers: Timers, ms: number): Promise<void> {
  return new Promise((resolve) => timers.after(ms, resolve));
}

/** Settles like `work`, or rejects with ABORTED as soon as the signal is aborted. Aborting does not stop `work`. */
export function unlessAborted<T>(work: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  return signal ? raceAbort(work, signal, () => abortedError(signal)) : work;
}

/** Settles like `work`, and calls `abort` if the signal is aborted before that. */
export function withAbortHandler<T>(work: Promise<T>, signal: AbortSignal, abort: () => void): Promise<T> {
  signal.addEventListener('abort', abort);
  return work.finally(() => signal.removeEventListener('abort', abort));
}
