import { NodeError, tooLateError } from '../errors/node-error';
import { type Deadline } from '../platform/deadline';
import { type Timeouts } from '../platform/timers';

/** The size of the window, in commands. A cold node starts with the smallest, so it needs no estimate of its speed. */
export const WINDOW_COMMANDS = { min: 256, max: 8_192 };
/** A full window grows while writes take less time than this, and shrinks while they take more. */
const TARGET_MS = 400;
/** A write may wait for this part of its time. It needs the rest to be answered. */
const WAIT_FRACTION = 1 / 2;
/** The next write may take longer than the last one. */
const SAFETY_FACTOR = 2;
/** One slow write must not lead to the refusal of calls with an ordinary timeout. */
const MAX_EXPECTED_MS = 1_000;
/** The refused writes come back with less time, so an empty queue does not end the overload. */
const OVERLOAD_MEMORY_MS = 3_000;
/** Quicker retries of a burst would take the processor from the writes that have started. */
const RETRY_AFTER_MS = 1_000;
/** With this timeout, a caller may have one waiting write for each command of the window. */
const QUEUE_MS = 4_000;
/** What one client starts with may always wait. */
const MIN_WAITING_WRITES = 256;
const TICK_MS = 5;
/** A busy event loop has few ticks, so a write that is unanswered after this many ticks is waiting for another node. */
const STALL_TICKS = 60;
/** Even refusals take time, and thousands at once would delay the heartbeats. */
const MAX_REFUSALS_PER_TICK = 256;

/** Gives a write's room back. */
export type Leave = () => void;

interface WaitingWrite {
  readonly commands: number;
  readonly endsAt: number;
  readonly neededMs: number;
  readonly start: (leave: Leave) => void;
  readonly refuse: (error: Error) => void;
}

/**
 * Bounds the writes that a node with several partitions works on. Such a write needs many iterations of the event loop,
 * so if a whole burst were started, none of it would end in time. The other writes wait untouched, and can therefore
 * still be refused. The writes of one caller keep their order, and the callers take turns.
 */
export class WriteWindow {
  private readonly waiting = new Map<string, Set<WaitingWrite>>();
  private readonly started = new Set<{ readonly tick: number }>();
  /** Shared, because a stack trace for each write would cost more than the rest of its refusal. */
  readonly refusal = new NodeError('OVERLOADED', tooLateError().message, { retryAfterMs: RETRY_AFTER_MS });
  private commands = 0;
  private size = WINDOW_COMMANDS.min;
  /** The last write that has ended while others were waiting. */
  private last = { ms: 0, at: -Infinity };
  private ticks = 0;
  private isTicking = false;

  constructor(private readonly time: Timeouts) {}

  /** Returns a promise if the write has to wait. It rejects with OVERLOADED if there is no room in time. */
  enter(caller: string, commandCount: number, deadline: Deadline): Leave | Promise<Leave> {
    // A large batch costs less for each command, and must not fill the window alone.
    const commands = Math.min(commandCount, WINDOW_COMMANDS.min / 2);
    const remainingMs = deadline.remainingMs();
    if (remainingMs < this.expectedMs || this.isCrowded(caller, remainingMs)) return Promise.reject(this.refusal);
    if (this.waiting.size === 0 && !this.isFull) return this.start(commands);
    const writes = this.waiting.get(caller) ?? new Set<WaitingWrite>();
    const [endsAt, neededMs] = [this.time.now() + remainingMs, remainingMs * (1 - WAIT_FRACTION)];
    this.waiting.set(caller, writes);
    this.scheduleTick();
    return new Promise((start, refuse) => writes.add({ commands, endsAt, neededMs, start, refuse }));
  }

  /** Whether so many of the caller's writes are waiting that another one with this much time is refused at once. */
  isCrowded(caller: string, timeoutMs: number): boolean {
    const writes = this.waiting.get(caller)?.size ?? 0;
    return writes >= Math.max(MIN_WAITING_WRITES, (this.size * timeoutMs) / QUEUE_MS);
  }

  /** The time that a write needs under overload, and otherwise 0. */
  private get expectedMs(): number {
    if (this.started.size === 0 || this.time.now() - this.last.at > OVERLOAD_MEMORY_MS) return 0;
    return Math.min(MAX_EXPECTED_MS, SAFETY_FACTOR * this.last.ms);
  }

  private get isFull(): boolean {
    return this.commands >= this.size;
  }

  private start(commands: number): Leave {
    const [write, startedAt] = [{ tick: this.ticks }, this.time.now()];
    this.started.add(write);
    this.commands += commands;
    return () => {
      this.started.delete(write);
      this.commands -= commands;
      if (this.waiting.size === 0 || this.ticks - write.tick >= STALL_TICKS) return;
      this.last = { ms: this.time.now() - startedAt, at: this.time.now() };
      const size = this.size + (this.last.ms < TARGET_MS ? commands : -commands) / 2;
      this.size = Math.max(WINDOW_COMMANDS.min, Math.min(WINDOW_COMMANDS.max, size));
    };
  }

  private scheduleTick(): void {
    if (this.isTicking) return;
    this.isTicking = true;
    this.time.after(TICK_MS, () => this.tick());
  }

  private tick(): void {
    this.isTicking = false;
    this.ticks++;
    const [oldest] = this.started;
    // The writes to a partition that is down must not keep the others out.
    const isStalled = oldest !== undefined && this.ticks - oldest.tick >= STALL_TICKS;
    if (this.refuseLate(isStalled ? 0 : this.expectedMs)) this.startSome(isStalled);
    if (this.waiting.size > 0 || this.isFull) this.scheduleTick();
  }

  /** Returns false if late writes are left for the next tick. */
  private refuseLate(expectedMs: number): boolean {
    const now = this.time.now();
    let refusals = 0;
    for (const [caller, writes] of this.waiting) {
      for (const write of writes) {
        if (write.endsAt - now > Math.max(write.neededMs, expectedMs)) continue;
        if (refusals++ === MAX_REFUSALS_PER_TICK) return false;
        writes.delete(write);
        write.refuse(this.refusal);
      }
      if (writes.size === 0) this.waiting.delete(caller);
    }
    return true;
  }

  private startSome(isStalled: boolean): void {
    const limit = this.commands + Math.max(WINDOW_COMMANDS.min, this.size / 2);
    for (const [caller, writes] of this.waiting) {
      const [write] = writes;
      if (write === undefined || this.commands >= limit || (this.isFull && !isStalled)) return;
      writes.delete(write);
      this.waiting.delete(caller);
      if (writes.size > 0) this.waiting.set(caller, writes);
      write.start(this.start(write.commands));
    }
  }
}
