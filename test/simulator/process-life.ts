import type { Clock, EventLog, Scheduler } from '../../src/platform/environment';
import type { Trace } from './trace';
import { MILLISECOND, type VirtualTime } from './virtual-time';

/** Three seconds before midnight in Berlin, on the day when summer time ends, so that every run has two days. */
export const EPOCH_MICROS = Date.parse('2025-10-26T22:59:57Z') * 1000;

/**
 * The lifetime of one process. Every event that can run its code passes through this class, so nothing runs after the
 * process is killed, and everything is deferred while it is paused.
 */
export class ProcessLife {
  private alive = true;
  private held: (() => void)[] | undefined;

  constructor(
    readonly name: string,
    private readonly time: VirtualTime,
    private readonly trace: Trace,
    private readonly machine: {
      /** Returns how far the wall clock is ahead. */
      readonly skewMicros: () => number;
      /** Called with each message that the server logs. */
      readonly logged: (message: string, group: unknown) => void;
      /** Called whenever the process runs any code. */
      readonly ran: () => void;
    },
  ) {}

  get isAlive(): boolean {
    return this.alive;
  }

  get isPaused(): boolean {
    return this.held !== undefined;
  }

  /** Kills the process. Its pending promises never settle. */
  kill(): void {
    this.alive = false;
    this.held = undefined;
  }

  pause(): void {
    this.held ??= [];
  }

  /** Resumes the process. The deferred events run in order, and the process sees a jump in time. */
  resume(): void {
    const held = this.held ?? [];
    this.held = undefined;
    for (const task of held) this.time.after(0, () => this.run(task));
  }

  /** Runs `task` in this process: immediately, after the process resumes, or never if it has been killed. */
  run(task: () => void): void {
    if (!this.alive) return;
    if (this.held) {
      this.held.push(task);
      return;
    }
    this.machine.ran();
    task();
  }

  after(micros: number, task: () => void): () => void {
    return this.time.after(micros, () => this.run(task));
  }

  sleep(micros: number): Promise<void> {
    return new Promise((resolve) => this.after(micros, resolve));
  }

  readonly clock: Clock = {
    wallMicros: () => EPOCH_MICROS + this.time.now + this.machine.skewMicros(),
    monotonicMs: () => this.time.now / MILLISECOND,
  };

  /** Timers in milliseconds, the unit that the server uses. */
  readonly timers = {
    now: (): number => this.time.now / MILLISECOND,
    after: (ms: number, task: () => void): (() => void) => this.after(ms * MILLISECOND, task),
  };

  readonly scheduler: Scheduler = {
    defer: (task) => {
      this.after(5, task);
    },
    every: (ms, task) => {
      let cancel = (): void => undefined;
      let isStopped = false;
      const next = (): void => {
        cancel = this.after(ms * MILLISECOND, () => {
          // A timer that fired while the process was paused is already queued, so cancelling cannot remove it.
          if (isStopped) return;
          next();
          task();
        });
      };
      next();
      return () => {
        isStopped = true;
        cancel();
      };
    },
  };

  readonly events: EventLog = {
    debug: () => undefined,
    info: (fields, message) => this.log(fields, message),
    warn: (fields, message) => this.log(fields, message),
    error: (fields, message) => this.log(fields, message),
  };

  private log(fields: Readonly<Record<string, unknown>>, message: string): void {
    this.machine.logged(message, fields['group']);
    const { err } = fields;
    this.trace.add(this.name, err instanceof Error ? `${message}: ${err.message}` : message);
  }
}
