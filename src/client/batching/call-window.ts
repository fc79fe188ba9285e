import { type Timers } from '../environment';
import { closedError } from '../errors';
import { type WaitLimits, WaitQueue } from './wait-queue';
import { COMMON_LANE, type Lane } from './write-lane';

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

interface LaneState {
  readonly share: number;
  readonly queue: WaitQueue;
  inFlight: number;
}

/** Limits the number of calls in flight. Further calls wait in the order of their lane, and the lanes take turns. */
export class CallWindow {
  private readonly lanes = new Map<number, LaneState>();
  /** The lanes with waiting calls, starting with the one whose turn is next. */
  private readonly waitingLanes = new Set<LaneState>();
  private inFlight = 0;
  private limit: number;
  private isAdmitting = false;
  private stopSweeping: (() => void) | undefined;

  constructor(private readonly options: CallWindowOptions) {
    this.limit = options.minInFlight;
  }

  /** Narrows the window after a response that shows overload, and widens it after any other. */
  adapt(isOverloaded: boolean): void {
    const limit = this.limit + (isOverloaded ? -1 : GROWTH_PER_CALL);
    this.limit = Math.min(Math.max(limit, this.options.minInFlight), this.options.maxInFlight);
  }

  /**
   * Takes a slot if one is free and no call is waiting for it. The caller must then call `leave`.
   * @param isUrgent whether to take a slot in any case. The waiting calls then get one fewer
   */
  tryEnter(isUrgent = false, lane = COMMON_LANE): boolean {
    const state = this.stateOf(lane);
    const isFree = this.inFlight < this.limit && this.waitingLanes.size === 0;
    if (!isUrgent && !isFree && (state.queue.size > 0 || this.unusedShare(state) <= 0)) return false;
    this.inFlight += 1;
    state.inFlight += 1;
    return true;
  }

  /** Resolves when the caller has a slot, which it must release with `leave`. Rejects with a LedgerError. */
  enter(deadline: number, limits: WaitLimits, lane = COMMON_LANE): Promise<void> {
    this.stopSweeping ??= this.options.timers.every(SWEEP_INTERVAL_MS, () => this.sweep());
    const state = this.stateOf(lane);
    let waitingElsewhere = 0;
    for (const other of this.waitingLanes) if (other !== state) waitingElsewhere += other.queue.size;
    this.waitingLanes.add(state);
    return state.queue.wait(deadline, limits, waitingElsewhere);
  }

  leave(lane = COMMON_LANE): void {
    this.stateOf(lane).inFlight -= 1;
    this.inFlight -= 1;
    if (this.isAdmitting || this.waitingLanes.size === 0) return;
    this.isAdmitting = true;
    // Admit the waiting calls together later, because removing calls one at a time from a long queue takes quadratic
    // time.
    this.options.timers.soon(() => this.admitWaiting());
  }

  /** Rejects the waiting calls. */
  close(): void {
    for (const { queue } of this.waitingLanes) queue.rejectAll(closedError());
    this.sweep();
  }

  private stateOf({ key, share }: Lane): LaneState {
    let state = this.lanes.get(key);
    if (!state) this.lanes.set(key, (state = { share, queue: new WaitQueue(this.options.maxWaiting), inFlight: 0 }));
    return state;
  }

  private unusedShare({ share, inFlight }: LaneState): number {
    const slots = share * this.limit;
    // With very many lanes, one slot for each would multiply the window.
    return (slots < 1 && this.inFlight < 2 * this.limit ? 1 : Math.floor(slots)) - inFlight;
  }

  private admitWaiting(): void {
    this.isAdmitting = false;
    for (const lane of this.waitingLanes) this.admit(lane, this.unusedShare(lane));
    for (const lane of this.waitingLanes) {
      if (this.inFlight >= this.limit) return;
      this.admit(lane, Math.ceil((this.limit - this.inFlight) / this.waitingLanes.size));
      // A lane that still waits goes to the end, where this loop meets it again.
      if (this.waitingLanes.delete(lane)) this.waitingLanes.add(lane);
    }
  }

  private admit(lane: LaneState, slots: number): void {
    const count = Math.min(Math.max(0, slots), lane.queue.size);
    this.inFlight += count;
    lane.inFlight += count;
    lane.queue.admit(count);
    if (lane.queue.size === 0) this.waitingLanes.delete(lane);
  }

  private sweep(): void {
    for (const lane of this.waitingLanes) {
      lane.queue.expire(this.options.now());
      if (lane.queue.size === 0) this.waitingLanes.delete(lane);
    }
    if (this.waitingLanes.size > 0) return;
    this.stopSweeping?.();
    this.stopSweeping = undefined;
  }
}
