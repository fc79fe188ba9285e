/** Requests wait for at most this many iterations of the event loop, and this long, however many connections arrive. */
export const MAX_ITERATIONS = 64;
export const MAX_HOLD_MS = 20;

/**
 * Postpones requests while connections are waiting to be accepted. Node.js accepts one connection in each iteration of
 * its event loop. If every iteration also served requests, each new connection would get a commit of its own, and would
 * wait for one request of every open connection. Timers and the messages of peers are not postponed.
 */
export class AcceptPriority {
  private held: (() => void)[] | undefined;
  private hasAccepted = false;

  /** @param defer runs a task at the end of the event loop iteration */
  constructor(
    private readonly now: () => number = () => performance.now(),
    private readonly defer: (task: () => void) => void = (task) => void setImmediate(task),
  ) {}

  get isHolding(): boolean {
    return this.held !== undefined;
  }

  /** Reports that a port has accepted a connection, so that more may be waiting. */
  noteConnection(): void {
    this.hasAccepted = true;
    if (this.held) return;
    this.held = [];
    const deadlineAt = this.now() + MAX_HOLD_MS;
    this.defer(() => this.endIteration(1, deadlineAt));
  }

  /** Starts a request now, or after the waiting connections are accepted. The task must not throw. */
  run(task: () => void): void {
    if (this.held) this.held.push(task);
    else task();
  }

  private endIteration(count: number, deadlineAt: number): void {
    const { hasAccepted, held = [] } = this;
    this.hasAccepted = false;
    if (hasAccepted && count < MAX_ITERATIONS && this.now() < deadlineAt) {
      this.defer(() => this.endIteration(count + 1, deadlineAt));
      return;
    }
    this.held = undefined;
    for (const task of held) task();
  }
}

/** All ports of a process share this instance, because they share the event loop. */
export const acceptPriority = new AcceptPriority();
