import { type ScheduleOnce, systemScheduleOnce } from './change-signal';
import { type Scheduler } from './environment';

interface Job {
  readonly ms: number;
  readonly task: () => void;
  dueAt: number;
}

/**
 * When the timer fires, jobs that are due within this many milliseconds also run, to avoid waking the process again.
 */
const EARLY_RUN_MS = 5;

/**
 * Runs each periodic job at times that are multiples of the job's interval, so that different jobs run together. An
 * idle node then wakes only a few times a second instead of once per job. A job's first run may come before a full
 * interval has passed.
 */
export class MaintenanceTimers implements Pick<Scheduler, 'every'> {
  private readonly jobs = new Set<Job>();
  private cancelTimer: (() => void) | undefined;
  private wakesAt = Infinity;

  /**
   * Creates a scheduler without jobs.
   * @param now returns milliseconds on a monotonic clock
   */
  constructor(
    private readonly now: () => number,
    private readonly after: ScheduleOnce,
  ) {}

  every(ms: number, task: () => void): () => void {
    const job = { ms, task, dueAt: nextMultiple(this.now(), ms) };
    this.jobs.add(job);
    this.scheduleNext();
    return () => {
      this.jobs.delete(job);
      this.scheduleNext();
    };
  }

  /** Sets the timer for the job that is due next. */
  private scheduleNext(): void {
    let earliestDueAt = Infinity;
    for (const { dueAt } of this.jobs) earliestDueAt = Math.min(earliestDueAt, dueAt);
    if (earliestDueAt === this.wakesAt) return;
    this.cancelTimer?.();
    this.wakesAt = earliestDueAt;
    this.cancelTimer =
      earliestDueAt === Infinity ? undefined : this.after(Math.max(1, earliestDueAt - this.now()), () => this.run());
  }

  private run(): void {
    this.wakesAt = Infinity;
    const dueAt = this.now() + EARLY_RUN_MS;
    try {
      for (const job of this.jobs) {
        if (job.dueAt > dueAt) continue;
        job.dueAt = nextMultiple(dueAt, job.ms);
        job.task();
      }
    } finally {
      this.scheduleNext();
    }
  }
}

function nextMultiple(after: number, ms: number): number {
  return (Math.floor(after / ms) + 1) * ms;
}

/** The maintenance timers of this process. They do not keep the process alive. */
export const maintenanceTimers = new MaintenanceTimers(() => performance.now(), systemScheduleOnce);

/**
 * Runs an asynchronous task periodically, but never twice at once. The task must not reject. Returns a stop function.
 */
export function repeatWithoutOverlap(ms: number, task: () => Promise<unknown>): () => void {
  let running: Promise<unknown> | undefined;
  return maintenanceTimers.every(ms, () => {
    running ??= task().finally(() => (running = undefined));
  });
}
