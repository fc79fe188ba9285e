import { systemScheduler, type Scheduler } from './environment';

interface IntervalTimer {
  readonly tasks: Set<() => void>;
  readonly stop: () => void;
}

/**
 * A scheduler that shares one system timer among all tasks with the same interval, instead of creating one timer per
 * task.
 */
export class IntervalTimers implements Scheduler {
  private readonly timers = new Map<number, IntervalTimer>();

  constructor(private readonly system: Scheduler = systemScheduler) {}

  defer(task: () => void): void {
    this.system.defer(task);
  }

  every(intervalMs: number, task: () => void): () => void {
    const timer = this.timers.get(intervalMs) ?? this.start(intervalMs);
    // Wrap the task, so that registering the same function twice creates two entries in the set.
    const entry = (): void => task();
    timer.tasks.add(entry);
    return () => {
      if (!timer.tasks.delete(entry) || timer.tasks.size > 0) return;
      timer.stop();
      this.timers.delete(intervalMs);
    };
  }

  private start(intervalMs: number): IntervalTimer {
    const tasks = new Set<() => void>();
    const stop = this.system.every(intervalMs, () => {
      for (const task of tasks) task();
    });
    const timer = { tasks, stop };
    this.timers.set(intervalMs, timer);
    return timer;
  }
}
