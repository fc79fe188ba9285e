import { type Deadline } from '../platform/deadline';
import { type Timeouts, waitAtMostOn } from '../platform/timers';

/** With less than either of these waiting, a delay comes from a fault or a pause, and holding writes back would not help. */
export const LONG_BACKLOG = { writes: 4, bytes: 128 << 10 };
/** An ordinary client has this many writes in flight. More writes form a long backlog even if each is small. */
const ORDINARY_WRITES = 256;
/** A write is handed over once the backlog takes at most this part of its time. Until then it can still be refused. */
export const BACKLOG_FRACTION = 1 / 4;
/** Refusals shorten the backlog, but the calls that remain are still nearly late, and the refused ones come back. */
export const OVERLOAD_MEMORY_MS = 3_000;
/** The next write may take longer than the last one. */
const SAFETY_FACTOR = 2;

/** Reports the end of a write. A write that has failed without an answer says nothing about the rate. */
export type EndWrite = (isAnswered?: boolean) => void;

/** Measures writes that take the same route, to predict the time of the next one. All sizes have the caller's unit. */
export class WriteMeter {
  /** The total size of the writes that have not ended. */
  size = 0;
  /** How long the last write took, and how much was answered in that time. */
  last = { ms: 1, size: 0 };
  private readonly writes = new Set<{ readonly startedAt: number }>();
  private answered = 0;
  /** When the newest of the answered writes was started. */
  private answeredUpTo = -Infinity;

  constructor(private readonly time: Pick<Timeouts, 'now'>) {}

  get count(): number {
    return this.writes.size;
  }

  /** The time that a new write should have left. An idle route always gets a write, which measures it again. */
  get neededMs(): number {
    const [oldest] = this.writes;
    if (oldest === undefined) return 0;
    // A write that others have overtaken waits for something of its own, such as a locked account.
    const silentMs = this.time.now() - Math.max(oldest.startedAt, this.answeredUpTo);
    return SAFETY_FACTOR * Math.max(this.last.ms, silentMs);
  }

  add(size: number): EndWrite {
    const [write, answeredBefore] = [{ startedAt: this.time.now() }, this.answered];
    this.writes.add(write);
    this.size += size;
    return (isAnswered = true) => {
      const ms = Math.max(1, this.time.now() - write.startedAt);
      this.writes.delete(write);
      this.size -= size;
      if (isAnswered) {
        this.answered += size;
        this.answeredUpTo = Math.max(this.answeredUpTo, write.startedAt);
      }
      if (isAnswered || ms > this.last.ms) this.last = { ms, size: this.answered - answeredBefore };
    };
  }

  /** Returns how long this size takes at the last rate, which falls while the route is silent. Infinity if there is none. */
  msFor(size: number): number {
    return (size * Math.max(this.last.ms, this.neededMs / SAFETY_FACTOR)) / this.last.size;
  }

  /** Returns how much is answered in this time at the last rate. */
  answeredIn(ms: number): number {
    return (this.last.size / this.last.ms) * ms;
  }
}

/**
 * Tracks the bytes that this node has handed to the only partition, to tell which further calls would be late.
 * The node that receives a call decides this, and not the leader. Only that node knows whether the call has already done
 * something, and which calls must stay behind it.
 */
export class Backlog {
  private readonly meter: WriteMeter;
  private readonly waiters = new Set<() => void>();
  private overloadedUntil = -Infinity;

  constructor(private readonly time: Timeouts) {
    this.meter = new WriteMeter(time);
  }

  /** Returns the function to call when the write has ended. */
  add(bytes: number): () => void {
    const end = this.meter.add(bytes);
    return () => {
      end();
      for (const wake of this.waiters) wake();
    };
  }

  /** Whether the partition is overloaded, and a write that starts now would probably not be answered in time. */
  isTooLate(deadline: Deadline): boolean {
    const now = this.time.now();
    if (this.isLong) this.overloadedUntil = now + OVERLOAD_MEMORY_MS;
    return now < this.overloadedUntil && this.meter.neededMs > deadline.remainingMs();
  }

  /** Returns undefined if a write may be handed over now, and otherwise resolves when it is worth asking again. */
  waitForRoom(deadline: Deadline): Promise<void> | undefined {
    if (!this.isLong) return undefined;
    const allowedMs = Math.ceil(deadline.remainingMs() * BACKLOG_FRACTION);
    if (this.meter.size <= this.meter.answeredIn(allowedMs)) return undefined;
    let wake = (): void => undefined;
    const ended = new Promise<void>((resolve) => this.waiters.add((wake = resolve)));
    return waitAtMostOn(this.time, allowedMs, ended).finally(() => this.waiters.delete(wake));
  }

  private get isLong(): boolean {
    const { count, size } = this.meter;
    return count > ORDINARY_WRITES || (count >= LONG_BACKLOG.writes && size >= LONG_BACKLOG.bytes);
  }
}
