import { type Timers } from '../environment';
import { closedError } from '../errors';
import { type WaitLimits, WaitQueue } from './wait-queue';

/** Interval between checks for waiting calls that have timed out. */
const SWEEP_INTERVAL_MS = 50;
/** The window grows more slowly than it shrinks, so that it settles where few responses are slow. */
const GROWTH_PER_CALL = 1 / 4;

interface CallWindowOptions {
  /** The initial limit, which `adapt` can raise to `maxInFlight`. */
  readonly minInFlight: number;
  readonly maxInFlight: number;
  /** Maximum number of calls that wait for a slot. Further calls are rejected. */
  readonly maxWaiting: number;
  readonly now: () => number;
  readonly timers: Timers;
}

/** Limits the number of calls in flight. Further calls wait in order, and are not encoded or sent until their turn. */
export class CallWindow {
  private readonly waitQueue: WaitQueue;
  private inFlight = 0;
  private limit: number;
  private isAdmitting = false;
  private stopSweeping: (() => void) | undefined;

  constructor(private readonly options: CallWindowOptions) {
    this.waitQueue = new WaitQueue(options.maxWaiting);
    this.limit = options.minInFlight;
  }

  /** Narrows the window after a response that shows overload, and widens it after any other. */
  adapt(isOverloaded: boolean): void {
    const limit = this.limit + (isOverloaded ? -1 : GROWTH_PER_CALL);
    this.limit = Math.min(Math.max(limit, this.options.minInFlight), this.options.maxInFlight);
  }

  /**
   * Takes a slot if one is free and no call is waiting. The caller must then call `leave`.
   * @param isUrgent whether to take a slot in any case. The waiting calls then get one fewer
   */
  tryEnter(isUrgent = false): boolean {
    if (!isUrgent && (this.inFlight >= this.limit || this.waitQueue.size > 0)) return false;
    this.inFlight += 1;
    return true;
  }

  /** Resolves when the caller has a slot, which it must release with `leave`. Rejects with a LedgerError. */
  enter(deadline: number, limits: WaitLimits): Promise<void> {
    this.stopSweeping ??= this.options.timers.every(SWEEP_INTERVAL_MS, () => this.sweep());
    return this.waitQueue.wait(deadline, limits);
  }

  leave(): void {
    this.inFlight -= 1;
    if (this.isAdmitting || this.waitQueue.size === 0) return;
    this.isAdmitting = true;
    // Admit the waiting calls together later, because removing calls one at a time from a long queue takes quadratic
    // time.
    this.options.timers.soon(() => this.admitWaiting());
  }

  /** Rejects the waiting calls. */
  close(): void {
    this.waitQueue.rejectAll(closedError());
    this.sweep();
  }

  private admitWaiting(): void {
    this.isAdmitting = false;
    const count = Math.min(Math.max(0, Math.ceil(this.limit) - this.inFlight), this.waitQueue.size);
    this.inFlight += count;
    this.waitQueue.admit(count);
  }

  private sweep(): void {
    this.waitQueue.expire(this.options.now());
    if (this.waitQueue.size > 0) return;
    this.stopSweeping?.();
    this.stopSweeping = undefined;
  }
}
