/** When the outbox takes a write: in its `Turn`, and if the `Backlog` or the `WriteWindow` has room for it. */
import { NodeError, tooLateError } from '../errors/node-error';
import { type Deadline } from '../platform/deadline';
import { type Timeouts, waitAtMostOn } from '../platform/timers';

/** The partitions of the ledger or the streams that a write uses. It is empty if they are unknown. */
export type Lanes = ReadonlySet<number | string>;

export const ONLY_PARTITION: Lanes = new Set([0]);

/**
 * Keeps the writes of one connection in the order of their arrival. A write takes its turn when it arrives, and is prepared
 * at the same time as the others. It is handed to its log only after its predecessors were handed over or have failed.
 */
export class Turn {
  /** Whether an earlier write was refused for overload, and is expected again. */
  isBehindRefusal = false;
  private previous: Turn | undefined;
  private next: Turn | undefined;
  private lanes: Lanes | undefined;
  private readonly waiters: (() => void)[] = [];

  /** @param newest the newest turn of each owner that has not ended. Each such turn is linked to its neighbours */
  constructor(
    private readonly newest: Map<string, Turn>,
    private readonly owner: string,
    private findLanes: (() => Lanes) | undefined,
  ) {
    this.previous = newest.get(owner);
    if (this.previous) this.previous.next = this;
    newest.set(owner, this);
  }

  /** Resolves once the write may be handed over. Returns undefined if it may be handed over now. */
  wait(): Promise<void> | undefined {
    if (this.predecessor() === undefined) return undefined;
    return new Promise((resolve) => {
      const check = (): unknown => this.predecessor()?.waiters.push(check) ?? resolve();
      check();
    });
  }

  /** Tells the writes that are in preparation behind this one that it was refused. */
  refuse(): void {
    // The marked turns are the older ones, so the search from the end visits each turn once.
    let other = this.next && this.newest.get(this.owner);
    for (; other && other !== this && !other.isBehindRefusal; other = other.previous) other.isBehindRefusal = true;
  }

  /** Lets the successors go on. Further calls do nothing. */
  end(): void {
    if (this.findLanes === undefined) return;
    const { previous, next } = this;
    if (previous) previous.next = next;
    if (next) next.previous = previous;
    else if (previous) this.newest.set(this.owner, previous);
    else this.newest.delete(this.owner);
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

/** With less than either of these waiting, a delay comes from a fault or a pause, and holding writes back would not help. */
export const LONG_BACKLOG = { writes: 4, bytes: 128 << 10 };
/** An ordinary client has this many writes in flight. More writes form a long backlog even if each is small. */
const ORDINARY_WRITES = 256;
/** A write is handed over once the backlog takes at most this part of its time. Until then it can still be refused. */
const BACKLOG_FRACTION = 1 / 4;
/** Refusals shorten the backlog, but the calls that remain are still nearly late, and the refused ones come back. */
const OVERLOAD_MEMORY_MS = 3_000;
/** The next write may take longer than the last one. */
const SAFETY_FACTOR = 2;

/** Reports the end of a write. A write that has failed without an answer says nothing about the rate. */
export type EndWrite = (isAnswered?: boolean) => void;

/** Measures writes that take the same route, to predict the time of the next one. All sizes have the caller's unit. */
class WriteMeter {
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

/** Unless it is overloaded, a node starts this many commands whatever it has measured. */
export const FREE_COMMANDS = 128;
/** This bounds the memory of a route, and the answers that can arrive at once. */
const MAX_ROUTE_COMMANDS = 8_192;
/** Callers with long timeouts must not build a backlog that is too long for the others. */
const MAX_BACKLOG_MS = 500;
const BASE_SPREAD = 3;
/** A write may wait for this part of its time. It needs the rest to be answered. */
const WAIT_FRACTION = 1 / 2;
/** A refusal asks for a delay that is a multiple of the step. */
const RETRY_AFTER_MS = { step: 100, max: 2_000, unmeasured: 1_000 };
/** What one client has in flight may wait: the least under overload, and otherwise the most. */
export const WAITING_WRITES = { min: 256, max: 2_048 };
/** A waiting write keeps its place before the writes of other routes for this long. Its own route may be down. */
export const ORDER_MS = 200;
/** The load of one ordinary client. If no more has arrived after this wait, every retry will find room, so nothing is refused. */
export const ORDINARY_LOAD = { writes: 256, commands: 2_048, waitMs: 100 };
const TICK_MS = 5;
/** A tick starts or refuses at most this many commands, because thousands at once would delay the heartbeats. */
export const TICK_COMMANDS = 512;

export interface NewWrite {
  readonly caller: string;
  /** See `routeOf`. */
  readonly route: number;
  readonly commands: number;
  readonly deadline: Deadline;
  /** The write's place among the writes of its connection. It may be ended repeatedly. */
  readonly turn?: { end(): void } | undefined;
}

interface WaitingWrite extends NewWrite {
  readonly arrivedAt: number;
  readonly endsAt: number;
  readonly start: (end: EndWrite) => void;
  readonly refuse: (error: Error) => void;
}

interface Route {
  readonly meter: WriteMeter;
  /** The writes of one caller keep their order, and the callers take turns. */
  readonly waiting: Map<string, Set<WaitingWrite>>;
  /** How long a write takes without a backlog. Between distant nodes that is long, but is no sign of overload. */
  baseMs: number | undefined;
  endedAt: number;
  /** When the route will have answered the retries of the writes that it has refused. */
  bookedUntil: number;
}

/**
 * Bounds the writes that a node with several partitions works on. If a whole burst were started, none of it would end in
 * time, and the retries that could settle those outcomes would be refused with all the others. So a write starts only if
 * it will probably be answered. Until then it waits untouched, and can therefore still be refused.
 *
 * The writes that need the same partitions form a route, and each route has as much room as its own rate has earned.
 * A partition that is down therefore stops only its own routes, and nobody has to tell it from a slow one.
 */
export class WriteWindow {
  /** Shared, because a stack trace for each write would cost more than the rest of its refusal. */
  private readonly refusals = new Map<number, NodeError>();
  private readonly routes = new Map<number, Route>();
  /** The routes with waiting writes, starting with the one whose turn is next. */
  private readonly queued = new Set<Route>();
  private readonly waitingCounts = new Map<string, number>();
  /** The number of writes that are waiting or have started. */
  private writes = 0;
  private commands = 0;
  /** The most that the node has worked on since its last refusal. */
  private peakCommands = 0;
  private overloadedUntil = -Infinity;
  private isTicking = false;

  constructor(private readonly time: Timeouts) {}

  /** The refusal of a write whose route is unknown or has no rate yet. */
  get refusal(): NodeError {
    return this.refusalWith(RETRY_AFTER_MS.unmeasured);
  }

  /** Returns a promise if the write has to wait. It rejects with OVERLOADED if there is no room in time. */
  enter(write: NewWrite): EndWrite | Promise<EndWrite> {
    const [route, remainingMs] = [this.routeFor(write.route), write.deadline.remainingMs()];
    if (route.waiting.size === 0 && this.hasRoom(route, remainingMs)) return this.start(route, write);
    const writes = route.waiting.get(write.caller) ?? new Set<WaitingWrite>();
    if (writes.size >= this.maxWaiting) return Promise.reject(this.noteRefusal(route, write));
    const arrivedAt = this.time.now();
    route.waiting.set(write.caller, writes);
    this.queued.add(route);
    this.countWaiting(write.caller, 1);
    this.scheduleTick();
    return new Promise((start, refuse) =>
      writes.add({ ...write, arrivedAt, endsAt: arrivedAt + remainingMs, start, refuse }),
    );
  }

  /** Whether so many of the caller's writes are waiting that a busy node should not even decode another one. */
  isCrowded(caller: string): boolean {
    return (this.waitingCounts.get(caller) ?? 0) >= Math.max(WAITING_WRITES.min, this.peakCommands);
  }

  private get maxWaiting(): number {
    return Math.max(this.commands, this.isOverloaded ? WAITING_WRITES.min : WAITING_WRITES.max);
  }

  private get isOverloaded(): boolean {
    return this.time.now() < this.overloadedUntil;
  }

  /**
   * Spreads the retries at the route's rate. After one long delay for all, the route would be idle until they come back
   * together. After a short one, refusing them again would take the processor from the writes that have started.
   */
  private noteRefusal(route: Route, write: NewWrite): NodeError {
    const now = this.time.now();
    const { step, max } = RETRY_AFTER_MS;
    this.overloadedUntil = now + OVERLOAD_MEMORY_MS;
    this.peakCommands = this.commands;
    const writeMs = route.meter.msFor(sizeOf(write));
    if (writeMs === Infinity) return this.refusal;
    const delayMs = Math.min(max, Math.max(0, route.bookedUntil - now) + writeMs);
    route.bookedUntil = now + delayMs;
    return this.refusalWith(Math.ceil(delayMs / step) * step);
  }

  private refusalWith(retryAfterMs: number): NodeError {
    const refusal =
      this.refusals.get(retryAfterMs) ?? new NodeError('OVERLOADED', tooLateError().message, { retryAfterMs });
    this.refusals.set(retryAfterMs, refusal);
    return refusal;
  }

  private routeFor(key: number): Route {
    const [known, now] = [this.routes.get(key), this.time.now()];
    if (known && (known.meter.count + known.waiting.size > 0 || now - known.endedAt < OVERLOAD_MEMORY_MS)) return known;
    const route: Route = {
      meter: new WriteMeter(this.time),
      waiting: new Map(),
      baseMs: undefined,
      endedAt: now,
      bookedUntil: now,
    };
    this.routes.set(key, route);
    return route;
  }

  private hasRoom({ meter, baseMs = 0 }: Route, remainingMs: number): boolean {
    if (meter.count === 0) return true;
    // The base time varies less than the wait behind a backlog, so it needs only half of the margin.
    if (this.isOverloaded && remainingMs < meter.neededMs - baseMs / 2) return false;
    if (!this.isOverloaded && this.commands < FREE_COMMANDS) return true;
    const strictMs = baseMs + Math.min(MAX_BACKLOG_MS, (remainingMs - baseMs) * BACKLOG_FRACTION);
    // Between distant nodes, the times of one route vary by whole round trips even without a backlog.
    const allowedMs = this.isOverloaded
      ? strictMs
      : Math.max(strictMs, Math.min(BASE_SPREAD * baseMs, remainingMs / 2));
    return meter.size < Math.min(MAX_ROUTE_COMMANDS, meter.answeredIn(allowedMs));
  }

  private start(route: Route, write: NewWrite): EndWrite {
    const size = sizeOf(write);
    const end = route.meter.add(size);
    this.writes++;
    this.commands += size;
    this.peakCommands = Math.max(this.peakCommands, this.commands);
    return (isAnswered = true) => {
      end(isAnswered);
      this.writes--;
      this.commands -= size;
      route.endedAt = this.time.now();
      if (!isAnswered) return;
      const { last } = route.meter;
      // The time may also rise, as when a leader moves away, but only a write without a backlog can show that.
      const hadBacklog = this.commands + last.size > FREE_COMMANDS;
      route.baseMs = hadBacklog ? Math.min(route.baseMs ?? Infinity, last.ms) : last.ms;
    };
  }

  private scheduleTick(): void {
    if (this.isTicking) return;
    this.isTicking = true;
    this.time.after(TICK_MS, () => this.tick());
  }

  private tick(): void {
    this.isTicking = false;
    this.startSome();
    this.refuseLate();
    if (this.queued.size > 0) this.scheduleTick();
  }

  private startSome(): void {
    const limit = this.commands + TICK_COMMANDS;
    for (const route of this.queued) {
      if (this.commands >= limit) return;
      const write = this.nextOf(route);
      if (write === undefined) continue;
      this.remove(route, write);
      const others = route.waiting.get(write.caller);
      if (others && route.waiting.delete(write.caller)) route.waiting.set(write.caller, others);
      if (this.queued.delete(route)) this.queued.add(route);
      write.start(this.start(route, write));
    }
  }

  /** Returns the write whose turn it is, if there is room for it. */
  private nextOf(route: Route): WaitingWrite | undefined {
    const [[write] = []] = route.waiting.values();
    const now = this.time.now();
    if (write === undefined || isLate(write, this.neededMsOf(route), now)) return undefined;
    const isDue = this.isOrdinary && now - write.arrivedAt >= ORDINARY_LOAD.waitMs;
    return isDue || this.hasRoom(route, write.endsAt - now) ? write : undefined;
  }

  private get isOrdinary(): boolean {
    return !this.isOverloaded && this.writes <= ORDINARY_LOAD.writes && this.commands < ORDINARY_LOAD.commands;
  }

  private neededMsOf({ meter }: Route): number {
    return this.isOrdinary ? 0 : meter.neededMs;
  }

  private refuseLate(): void {
    const now = this.time.now();
    let refusals = 0;
    for (const route of this.queued) {
      const neededMs = this.neededMsOf(route);
      for (const writes of route.waiting.values())
        for (const write of writes) {
          if (now - write.arrivedAt >= ORDER_MS) write.turn?.end();
          if (!isLate(write, neededMs, now)) continue;
          if (refusals++ === TICK_COMMANDS) return;
          this.remove(route, write);
          write.refuse(this.noteRefusal(route, write));
        }
    }
  }

  private remove(route: Route, write: WaitingWrite): void {
    const writes = route.waiting.get(write.caller)!;
    writes.delete(write);
    this.countWaiting(write.caller, -1);
    if (writes.size === 0) route.waiting.delete(write.caller);
    if (route.waiting.size === 0) this.queued.delete(route);
  }

  private countWaiting(caller: string, change: number): void {
    const count = (this.waitingCounts.get(caller) ?? 0) + change;
    this.writes += change;
    if (count === 0) this.waitingCounts.delete(caller);
    else this.waitingCounts.set(caller, count);
  }
}

function isLate({ arrivedAt, endsAt }: WaitingWrite, neededMs: number, now: number): boolean {
  return endsAt - now < neededMs || now - arrivedAt >= (endsAt - arrivedAt) * WAIT_FRACTION;
}

/** A large batch costs less for each command, and must not fill the window alone. */
function sizeOf({ commands }: NewWrite): number {
  return Math.min(commands, FREE_COMMANDS / 2);
}
