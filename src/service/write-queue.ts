/**
 * Keeps the writes of one connection in the order of their arrival. A write takes its turn when it arrives, and is prepared
 * at the same time as the others. It is handed to its log only after its predecessors were handed over or have failed.
 */
import { type Budget, remainingTimeoutMs, withTimeout } from './deadline';

/** The partitions of the ledger or the streams that a write uses. It is empty if they are unknown. */
export type Lanes = ReadonlySet<number | string>;

export const ONLY_PARTITION: Lanes = new Set([0]);

export class WriteQueue {
  /** The newest turn that has not ended. Each such turn is linked to its neighbours. */
  last: Turn | undefined;

  constructor(readonly onEmpty?: () => void) {}

  /**
   * The caller must end the turn, whatever becomes of the write.
   * @param findLanes is called at most once, and only if the write overlaps with another
   */
  take(findLanes: () => Lanes): Turn {
    return (this.last = new Turn(this, findLanes));
  }
}

/** The queues of the callers that have a write in preparation. */
export class WriteQueues {
  private readonly queues = new Map<string, WriteQueue>();

  /** See `WriteQueue.take`. */
  take(owner: string, findLanes: () => Lanes): Turn {
    let queue = this.queues.get(owner);
    if (!queue) this.queues.set(owner, (queue = new WriteQueue(() => this.queues.delete(owner))));
    return queue.take(findLanes);
  }
}

export class Turn {
  /** Whether an earlier write was refused for overload, and is expected again. */
  isBehindRefusal = false;
  private previous: Turn | undefined;
  private next: Turn | undefined;
  private lanes: Lanes | undefined;
  private readonly waiters: (() => void)[] = [];

  constructor(
    private readonly queue: WriteQueue,
    private findLanes: (() => Lanes) | undefined,
  ) {
    this.previous = queue.last;
    if (this.previous) this.previous.next = this;
  }

  /** Resolves once the write may be handed over. Returns undefined if it may be handed over now. */
  wait(budget: Budget): Promise<void> | undefined {
    if (this.predecessor() === undefined) return undefined;
    const waiting = new Promise<void>((resolve) => {
      const check = (): unknown => this.predecessor()?.waiters.push(check) ?? resolve();
      check();
    });
    budget.timeline?.record('order', waiting);
    return withTimeout(waiting, remainingTimeoutMs(budget), 'read');
  }

  /** Tells the writes that are in preparation behind this one that it was refused. */
  refuse(): void {
    // The marked turns are the older ones, so the search from the end visits each turn once.
    for (
      let other = this.next && this.queue.last;
      other && other !== this && !other.isBehindRefusal;
      other = other.previous
    )
      other.isBehindRefusal = true;
  }

  /** Lets the successors go on. Further calls do nothing. */
  end(): void {
    if (this.findLanes === undefined) return;
    const { previous, next } = this;
    if (previous) previous.next = next;
    if (next) next.previous = previous;
    else this.queue.last = previous;
    if (this.queue.last === undefined) this.queue.onEmpty?.();
    this.previous = this.next = this.findLanes = undefined;
    for (const wake of this.waiters.splice(0)) wake();
  }

  /** A write waits only for writes whose lanes it uses itself, so a slow partition delays no write that avoids it. */
  private predecessor(): Turn | undefined {
    let other = this.previous;
    while (other && !other.isWithin(this.lanesOf())) other = other.previous;
    return other;
  }

  private isWithin(lanes: Lanes): boolean {
    const own = this.lanesOf();
    for (const lane of own) if (!lanes.has(lane)) return false;
    return own.size > 0;
  }

  private lanesOf(): Lanes {
    return (this.lanes ??= this.findLanes?.() ?? new Set());
  }
}
