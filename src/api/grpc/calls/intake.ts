/** The work that a request causes later, up to its response, takes a few times as long as starting it. */
export const SLICE_MS = 15;
/** A request whose calls are all refused causes no later work. A slow machine must not make its refusals late. */
export const REFUSAL_MS = 1 / 4;

/**
 * Limits the time that one iteration of the event loop spends on starting the requests of streams. A burst would
 * otherwise keep a leader from its heartbeats until the others elect a new one. The requests of one owner keep their
 * order, and the owners take turns.
 */
export class Intake {
  private readonly waiting = new Map<string, (() => void)[]>();
  private spentMs = 0;
  private maxTaskMs = Infinity;

  /** @param defer runs a task at the end of the event loop iteration */
  constructor(
    private readonly now: () => number,
    private readonly defer: (task: () => void) => void,
  ) {}

  /** Whether a new task has to wait. */
  get isBusy(): boolean {
    return this.spentMs >= SLICE_MS || this.waiting.size > 0;
  }

  /** The task must not throw. The caller limits the number of its waiting tasks. */
  add(owner: string, task: () => void): void {
    if (!this.isBusy) return this.run(task);
    const tasks = this.waiting.get(owner);
    if (tasks) tasks.push(task);
    else this.waiting.set(owner, [task]);
  }

  /** Reports that the running task has only refused calls. */
  noteRefusal(): void {
    this.maxTaskMs = REFUSAL_MS;
  }

  private run(task: () => void): void {
    const startedAt = this.now();
    this.maxTaskMs = Infinity;
    task();
    const tookMs = Math.min(this.now() - startedAt, this.maxTaskMs);
    if (tookMs <= 0) return;
    if (this.spentMs === 0) this.defer(() => this.nextSlice());
    this.spentMs += tookMs;
  }

  private nextSlice(): void {
    this.spentMs = 0;
    for (const [owner, tasks] of this.waiting) {
      if (this.spentMs >= SLICE_MS) return;
      const task = tasks.shift()!;
      this.waiting.delete(owner);
      if (tasks.length > 0) this.waiting.set(owner, tasks);
      this.run(task);
    }
  }
}
