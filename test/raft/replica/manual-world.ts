import type { Clock, Scheduler } from '../../../src/platform/environment';

/** A clock that only advances when the test sets it. */
export class ManualClock implements Clock {
  wall = 1_700_000_000_000_000;
  monotonic = 0;

  wallMicros(): number {
    return this.wall;
  }

  monotonicMs(): number {
    return this.monotonic;
  }
}

/** A scheduler that runs deferred tasks only when the test asks it to. */
export class ManualScheduler implements Scheduler {
  readonly deferred: (() => void)[] = [];

  defer(task: () => void): void {
    this.deferred.push(task);
  }

  every(): () => void {
    throw new Error('Nothing here asks for a timer.');
  }

  /** Runs the tasks that are deferred now, but not those that they defer in turn. Returns how many tasks ran. */
  runOnce(): number {
    const tasks = this.deferred.splice(0);
    for (const task of tasks) task();
    return tasks.length;
  }
}
