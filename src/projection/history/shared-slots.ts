import { asError } from '../../platform/error-text';
import { type SlotQueue } from '../../platform/slot-queue';

/** Larger groups save little more, and would leave the node idle while the database works. */
export const MAX_GROUP_SIZE = 8;

interface Waiting<Task, Result> {
  readonly task: Task;
  readonly caller: string | undefined;
  readonly resolve: (result: Promise<Result>) => void;
}

/**
 * Lets short tasks share a slot. Each task waits for a slot as usual, and the one that gets a slot takes along other
 * waiting tasks of its caller. No task waits for a group to fill, and callers share the slots as usual.
 */
export class SharedSlots<Task, Result> {
  /** In the order of arrival. The limit of the queue of slots bounds it. */
  private readonly waiting = new Set<Waiting<Task, Result>>();

  /** @param start starts a group, and returns the result of each task. It must not throw. */
  constructor(
    private readonly slots: SlotQueue,
    private readonly start: (tasks: readonly Task[]) => readonly Promise<Result>[],
  ) {}

  /** Like `SlotQueue.runWithin`. */
  runWithin(timeoutMs: number, task: Task, caller?: string): Promise<Result> {
    return new Promise((resolve, reject) => {
      const entry = { task, caller, resolve };
      this.waiting.add(entry);
      this.slots
        .runWithin(timeoutMs, () => this.runGroupOf(entry), caller)
        .catch((error: unknown) => {
          if (this.waiting.delete(entry)) reject(asError(error));
        });
    });
  }

  private async runGroupOf(first: Waiting<Task, Result>): Promise<void> {
    // By the next tick, the tasks that arrived with this one are waiting too.
    if (this.waiting.has(first)) await new Promise((resolve) => process.nextTick(resolve));
    if (!this.waiting.delete(first)) return;
    const group = [first];
    for (const entry of this.waiting) {
      if (entry.caller !== first.caller) continue;
      this.waiting.delete(entry);
      if (group.push(entry) === MAX_GROUP_SIZE) break;
    }
    const results = this.start(group.map(({ task }) => task));
    group.forEach(({ resolve }, i) => resolve(results[i]!));
    await Promise.allSettled(results);
  }
}
