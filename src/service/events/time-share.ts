import { setTimeout as pause } from 'node:timers/promises';
import { yieldToEventLoop } from '../../platform/waiting';

const MIN_TURN_MS = 2;
const MAX_TURN_MS = 25;

/**
 * Runs short tasks in order, and gives them together about as much of the event loop as everything else takes. If each
 * reader only yielded on its own, a hundred readers would run a hundred tasks between any two steps of a write.
 */
export class TimeShare {
  private previous: Promise<unknown> = Promise.resolve();
  private turnEndsAt = 0;

  /** @param mustPause whether to leave the processor idle between turns, for work that waits for disks and peers */
  constructor(private readonly mustPause: () => boolean = () => false) {}

  /** A task that waits for I/O does not delay the next one. */
  run<T>(task: () => Promise<T>): Promise<T> {
    const started = this.previous.then(() => (performance.now() < this.turnEndsAt ? undefined : this.nextTurn()));
    const result = started.then(task);
    this.previous = Promise.allSettled([started.then(() => Promise.race([result, yieldToEventLoop()]))]);
    return result;
  }

  private async nextTurn(): Promise<void> {
    const since = performance.now();
    await (this.mustPause() ? pause(MIN_TURN_MS) : yieldToEventLoop());
    const now = performance.now();
    this.turnEndsAt = now + Math.min(MAX_TURN_MS, Math.max(MIN_TURN_MS, now - since));
  }
}
