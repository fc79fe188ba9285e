/** Simulated time is counted in microseconds from the start of the run. */
export const MILLISECOND = 1_000;
export const SECOND = 1_000_000;

/** Each turn of Node's event loop makes system calls, so the immediates of many steps share one. */
const STEPS_PER_TURN = 64;

interface ScheduledEvent {
  readonly at: number;
  /** Events with the same time run in the order in which they were scheduled. */
  readonly order: number;
  /** Undefined if the event is cancelled. */
  task: (() => void) | undefined;
}

/**
 * The only clock and the only source of events in a simulation. All ready promises run between two events. One event
 * and its immediate consequences form one step.
 */
export class VirtualTime {
  now = 0;
  /** Number of events that have run. */
  events = 0;
  private readonly heap: ScheduledEvent[] = [];
  private orders = 0;

  /**
   * Runs `task` after `micros`.
   * @returns a function that cancels the task
   */
  after(micros: number, task: () => void): () => void {
    const event: ScheduledEvent = { at: this.now + Math.max(0, Math.round(micros)), order: this.orders++, task };
    this.push(event);
    return () => {
      event.task = undefined;
    };
  }

  /** How long nothing is scheduled to happen. */
  get idleMicros(): number {
    return (this.heap[0]?.at ?? this.now) - this.now;
  }

  sleep(micros: number): Promise<void> {
    return new Promise((resolve) => this.after(micros, resolve));
  }

  /**
   * Runs the next event and all its immediate consequences.
   * @returns false if there are no more events
   */
  async step(): Promise<boolean> {
    if (!this.runNext()) return false;
    // Node runs every ready promise before the next immediate, so this reliably marks the end of the step.
    await new Promise((resolve) => setImmediate(resolve));
    return true;
  }

  /**
   * Makes at least one step, and calls `isDone` after each. This is much cheaper than a loop over `step`.
   * @returns false if there are no more events
   */
  stepUntil(isDone: () => boolean): Promise<boolean> {
    return new Promise((resolve, reject) => {
      let [queued, isOver] = [0, false];
      const step = (hasStepEnded = true): void => {
        if (isOver) return;
        try {
          const hasSucceeded = hasStepEnded && isDone();
          isOver = hasSucceeded || !this.runNext();
          if (isOver) resolve(hasSucceeded);
          else if (--queued <= 0) for (queued = 0; queued < STEPS_PER_TURN; queued++) setImmediate(step);
        } catch (error) {
          isOver = true;
          reject(error instanceof Error ? error : new Error(String(error), { cause: error }));
        }
      };
      step(false);
    });
  }

  private runNext(): boolean {
    for (let event = this.pop(); event; event = this.pop()) {
      const { task } = event;
      if (!task) continue;
      this.now = event.at;
      this.events += 1;
      task();
      return true;
    }
    return false;
  }

  private push(event: ScheduledEvent): void {
    const { heap } = this;
    let at = heap.push(event) - 1;
    while (at > 0) {
      const parent = (at - 1) >> 1;
      if (!isBefore(event, heap[parent]!)) break;
      heap[at] = heap[parent]!;
      at = parent;
    }
    heap[at] = event;
  }

  private pop(): ScheduledEvent | undefined {
    const { heap } = this;
    const first = heap[0];
    const last = heap.pop();
    if (!first || !last || heap.length === 0) return first;
    let at = 0;
    for (;;) {
      let child = 2 * at + 1;
      if (child >= heap.length) break;
      if (child + 1 < heap.length && isBefore(heap[child + 1]!, heap[child]!)) child += 1;
      if (!isBefore(heap[child]!, last)) break;
      heap[at] = heap[child]!;
      at = child;
    }
    heap[at] = last;
    return first;
  }
}

function isBefore(a: ScheduledEvent, b: ScheduledEvent): boolean {
  return a.at < b.at || (a.at === b.at && a.order < b.order);
}
