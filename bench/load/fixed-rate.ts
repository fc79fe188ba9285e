import { setTimeout } from 'node:timers/promises';
import { Latencies } from '../../src/bench/load/latencies';
import { type Call } from './load';

/** A server that falls this far behind cannot sustain the rate, and more calls would only fill the memory. */
const MAX_IN_FLIGHT = 100_000;

export interface FixedRate {
  readonly perSecond: number;
  readonly call: Call;
  /** Says whether the run is over after this many seconds. */
  readonly isOver: (seconds: number) => boolean;
}

export interface Clock {
  readonly nowMs: () => number;
  /** Resolves about a millisecond later. */
  readonly tick: () => Promise<void>;
}

const REAL_CLOCK: Clock = { nowMs: () => performance.now(), tick: () => setTimeout(1) };

/**
 * Starts calls on a fixed schedule, whether or not earlier ones have been answered. Latency is measured from the
 * scheduled time, so a stall of the server or of this process counts against every call that was due during it.
 */
export async function runFixedRate({ perSecond, call, isOver }: FixedRate, clock = REAL_CLOCK): Promise<Latencies> {
  const latencies = new Latencies();
  const start = clock.nowMs();
  const scheduledAt = (n: number): number => start + (n * 1_000) / perSecond;
  let started = 0;
  let failure: Error | undefined;
  const begin = (n: number): void => {
    call(n).then(
      () => latencies.record(clock.nowMs() - scheduledAt(n)),
      (error: Error) => (failure ??= error),
    );
  };
  for (let isLast = false; !isLast && !failure; await clock.tick()) {
    const now = clock.nowMs();
    isLast = isOver((now - start) / 1_000);
    while (scheduledAt(started) <= now) begin(started++);
    if (started - latencies.count > MAX_IN_FLIGHT) {
      failure = new Error(`More than ${MAX_IN_FLIGHT} calls are unanswered at ${Math.round(perSecond)} per second.`);
    }
  }
  while (latencies.count < started && !failure) await clock.tick();
  if (failure) throw failure;
  return latencies;
}
