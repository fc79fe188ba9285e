/**
 * Spreads the responses to a burst of unary calls over several iterations of the event loop. HTTP/2 sends nothing until
 * an iteration ends. If one commit answered hundreds of calls at once, the client would be idle until the last response
 * is encoded, and this node would then be idle until the client has sent its next calls.
 */
const RESPONSES_PER_ITERATION = 32;

export class ResponsePacer {
  private responsesThisIteration = 0;
  private readonly waiters: (() => void)[] = [];

  /**
   * Creates the pacer.
   * @param defer runs a task at the end of the event loop iteration
   */
  constructor(private readonly defer: (task: () => void) => void) {}

  /** Returns undefined if a response may be sent now, and otherwise a promise that resolves when it may. */
  turn(): Promise<void> | undefined {
    if (this.responsesThisIteration === RESPONSES_PER_ITERATION)
      return new Promise((resolve) => this.waiters.push(resolve));
    if (this.responsesThisIteration++ === 0) this.defer(() => this.nextIteration());
    return undefined;
  }

  private nextIteration(): void {
    // The longer the queue, the more responses are released per iteration. Otherwise the queue could grow without bound
    // when calls arrive quickly.
    const admittedWaiters = this.waiters.splice(0, Math.max(RESPONSES_PER_ITERATION, this.waiters.length >>> 3));
    this.responsesThisIteration = Math.min(admittedWaiters.length, RESPONSES_PER_ITERATION);
    if (this.responsesThisIteration > 0) this.defer(() => this.nextIteration());
    for (const resolve of admittedWaiters) resolve();
  }
}
