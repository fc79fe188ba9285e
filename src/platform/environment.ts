/** Interfaces for time, randomness and logging, which the simulator replaces with its own. */
import assert from 'node:assert';
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';
import { type Timers } from './timers';

export interface Clock {
  /** The wall clock in microseconds since the Unix epoch. It may jump. */
  wallMicros(): number;
  /** Milliseconds on a clock that never goes back and starts at an arbitrary value. */
  monotonicMs(): number;
}

export type Scheduler = Pick<Timers, 'defer' | 'every'>;

export interface Random {
  /** Returns a uniformly distributed number in [0, 1). */
  next(): number;
}

/** Writes log lines with structured fields. Consensus never waits for logging. */
export interface EventLog {
  debug(fields: Readonly<Record<string, unknown>>, message: string): void;
  info(fields: Readonly<Record<string, unknown>>, message: string): void;
  warn(fields: Readonly<Record<string, unknown>>, message: string): void;
  error(fields: Readonly<Record<string, unknown>>, message: string): void;
}

/**
 * If the wall clock drifts from the monotonic clock by more than this, the wall clock is assumed to have been set to a
 * new time.
 */
const CLOCK_STEP_THRESHOLD_MS = 20;
let originMs = performance.timeOrigin;

const CLOCK_SHIFT_KEY = 'ledger-node clock shift';
/** How many microseconds the wall clock was moved forward. Worker threads share it. Only `--dev` defines it. */
let clockShift = getEnvironmentData(CLOCK_SHIFT_KEY) as Float64Array | undefined;

/** Allows `advanceSystemClock`. It affects the whole process, so a ledger inside another program must not call it. */
export function makeSystemClockMovable(): void {
  clockShift = new Float64Array(new SharedArrayBuffer(Float64Array.BYTES_PER_ELEMENT));
  setEnvironmentData(CLOCK_SHIFT_KEY, clockShift);
}

export function isSystemClockMovable(): boolean {
  return clockShift !== undefined;
}

export function advanceSystemClock(micros: number): void {
  assert(clockShift && micros >= 0, 'The clock moves only with --dev, and only forward.');
  clockShift[0] = (clockShift[0] ?? 0) + micros;
}

/**
 * Returns the wall clock in microseconds. The wall clock has only millisecond resolution, so the microseconds come from
 * the monotonic clock. When the wall clock is set to a new time, the result jumps too, because a clock correction would
 * otherwise have no effect until the next restart.
 */
function wallMicros(): number {
  const monotonic = performance.now();
  const wall = Date.now();
  if (Math.abs(originMs + monotonic - wall) > CLOCK_STEP_THRESHOLD_MS) originMs = wall - monotonic;
  return Math.floor((originMs + monotonic) * 1_000) + (clockShift?.[0] ?? 0);
}

export const systemClock: Clock = {
  wallMicros,
  monotonicMs: () => performance.now(),
};

/** The wall clock in whole milliseconds. */
export function wallMs(clock: Pick<Clock, 'wallMicros'>): number {
  return Math.floor(clock.wallMicros() / 1_000);
}

export const systemScheduler: Scheduler = {
  defer: (task) => {
    setImmediate(task);
  },
  every: (intervalMs, task) => {
    const timer = setInterval(task, intervalMs);
    return () => clearInterval(timer);
  },
};

export const systemRandom: Random = { next: () => Math.random() };
