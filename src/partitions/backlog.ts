import { type Deadline } from '../platform/deadline';
import { type Timeouts, waitAtMostOn } from '../platform/timers';

/** With less than either of these waiting, a delay comes from a fault or a pause, and holding writes back would not help. */
export const LONG_BACKLOG = { writes: 4, bytes: 128 << 10 };
/** A write is handed over once the backlog takes at most this part of its time. Until then it can still be refused. */
const BACKLOG_FRACTION = 1 / 4;
/** Refusals shorten the backlog, but the calls that remain are still nearly late, and the refused ones come back. */
const OVERLOAD_MEMORY_MS = 3_000;
/** The next write may take longer than the last one. */
const SAFETY_FACTOR = 2;

/**
 * Tracks the unanswered writes that this node has handed to one partition, to tell which further calls would be late.
 * The node that receives a call decides this, and not the leader. Only that node knows whether the call has already done
 * something, and which calls must stay behind it.
 */
export class Backlog {
  private readonly writes = new Set<{ readonly startedAt: number }>();
  private readonly waiters = new Set<() => void>();
  private bytes = 0;
  private endedBytes = 0;
  /** How long the last write took, and how many bytes were answered in that time. */
  private last = { ms: 1, bytes: 0 };
  private overloadedUntil = -Infinity;

  constructor(private readonly time: Timeouts) {}

  /** Returns the function to call when the write has ended. */
  add(bytes: number): () => void {
    const write = { startedAt: this.time.now() };
    const endedBefore = this.endedBytes;
    this.writes.add(write);
    this.bytes += bytes;
    return () => {
      this.writes.delete(write);
      this.bytes -= bytes;
      this.endedBytes += bytes;
      this.last = { ms: Math.max(1, this.time.now() - write.startedAt), bytes: this.endedBytes - endedBefore };
      for (const wake of this.waiters) wake();
    };
  }

  /** Whether the partition is overloaded, and a write that starts now would probably not be answered in time. */
  isTooLate(deadline: Deadline): boolean {
    const now = this.time.now();
    if (this.isLong) this.overloadedUntil = now + OVERLOAD_MEMORY_MS;
    if (now >= this.overloadedUntil) return false;
    const [oldest] = this.writes;
    // An idle partition always gets a write, which measures it again.
    if (oldest === undefined) return false;
    return SAFETY_FACTOR * Math.max(this.last.ms, now - oldest.startedAt) > deadline.remainingMs();
  }

  /** Returns undefined if a write may be handed over now, and otherwise resolves when it is worth asking again. */
  waitForRoom(deadline: Deadline): Promise<void> | undefined {
    if (!this.isLong) return undefined;
    const allowedMs = Math.ceil(deadline.remainingMs() * BACKLOG_FRACTION);
    if (this.bytes <= (this.last.bytes / this.last.ms) * allowedMs) return undefined;
    let wake = (): void => undefined;
    const ended = new Promise<void>((resolve) => this.waiters.add((wake = resolve)));
    return waitAtMostOn(this.time, allowedMs, ended).finally(() => this.waiters.delete(wake));
  }

  private get isLong(): boolean {
    return this.writes.size >= LONG_BACKLOG.writes && this.bytes >= LONG_BACKLOG.bytes;
  }
}
