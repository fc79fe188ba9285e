import { type Scheduler } from './environment';

interface Job {
  readonly millis: number;
  readonly task: () => void;
  dueAt: number;
}

/** Jobs that are due within this time run immediately, to avoid waking the process again. */
const AHEAD_MILLIS = 5;

type After = (millis: number, task: () => void) => () => void;

/**
 * Runs periodic jobs at aligned times, the multiples of each job's interval. An idle node then wakes only a few times a
 * second instead of once per job. A job's first run may come before a full interval has passed.
 */
export class UpkeepTimers implements Pick<Scheduler, 'every'> {
  private readonly jobs = new Set<Job>();
  private cancel: (() => void) | undefined;
  private wakesAt = Infinity;

  /** @param now returns milliseconds on a monotonic clock */
  constructor(
    private readonly now: () => number,
    private readonly after: After,
  ) {}

  every(millis: number, task: () => void): () => void {
    const job = { millis, task, dueAt: nextMultiple(this.now(), millis) };
    this.jobs.add(job);
    this.wake();
    return () => {
      this.jobs.delete(job);
      this.wake();
    };
  }

  /** Sets the timer for the job that is due next. */
  private wake(): void {
    let first = Infinity;
    for (const { dueAt } of this.jobs) first = Math.min(first, dueAt);
    if (first === this.wakesAt) return;
    this.cancel?.();
    this.wakesAt = first;
    this.cancel = first === Infinity ? undefined : this.after(Math.max(1, first - this.now()), () => this.run());
  }

  private run(): void {
    this.wakesAt = Infinity;
    const due = this.now() + AHEAD_MILLIS;
    try {
      for (const job of this.jobs) {
        if (job.dueAt > due) continue;
        job.dueAt = nextMultiple(due, job.millis);
        job.task();
      }
    } finally {
      this.wake();
    }
  }
}

function nextMultiple(after: number, millis: number): number {
  return (Math.floor(after / millis) + 1) * millis;
}

/** The maintenance timers of this process. They do not keep the process alive. */
export const upkeepTimers = new UpkeepTimers(
  () => performance.now(),
  (millis, task) => {
    const timer = setTimeout(task, millis).unref();
    return () => clearTimeout(timer);
  },
);
