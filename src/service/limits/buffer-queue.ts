/**
 * A FIFO queue of calls that wait for buffer space. A short wait absorbs bursts. When a buffer is short of space, space
 * is freed by aborting calls whose caller has stopped sending or reading.
 */
import { type ApiError } from '../errors';
import { BufferShare, type Lease, SMALL_MESSAGE_BYTES, type SpaceRequest } from './lease';
import { type Usage } from './usage';

export interface BufferTimeouts {
  /**
   * How long a call waits while its queue makes no progress, before the call is refused. Even with progress, the total
   * wait is at most ten times this value. Both limits apply only to calls that can be refused.
   */
  readonly maxWaitMs: number;
  /** A call counts as stalled once its caller has made no progress for this long. */
  readonly stallMs: number;
}

export const DEFAULT_BUFFER_TIMEOUTS: BufferTimeouts = { maxWaitMs: 3000, stallMs: 10_000 };

/**
 * Interval between sweeps. A sweep is a periodic check of the waiting calls. Waiting time is measured in sweeps rather
 * than by the clock. While the event loop is busy, the node neither reads nor writes, and that time must not be counted
 * against the callers.
 */
const SWEEP_INTERVAL_MS = 100;
/**
 * A call is aborted only after this many sweeps have found that the call made no progress. Sweeps that ran late do not
 * count.
 */
const MIN_STALLED_SWEEPS = 20;
/**
 * Maximum number of waiting calls per scope. It is limited because the transport buffers up to 64 KiB for each waiting
 * call.
 */
const MAX_WAITERS_BY_SCOPE = { caller: 1024, public: 1024, node: 4096 } as const;

export interface BufferQueueOptions {
  readonly times: BufferTimeouts;
  readonly now: () => number;
  /** All open leases. */
  readonly leases: ReadonlySet<Lease>;
  readonly refuse: (apiError: ApiError, owner: string) => ApiError;
  readonly abort: (lease: Lease) => void;
}

interface Waiter extends SpaceRequest {
  readonly lease: Lease;
  /** The sweep count when the call began to wait. */
  readonly since: number;
}

export class BufferQueue {
  private readonly waiters = new Set<Waiter>();
  private sweeps = 0;
  /** For each call, when its current stall began and how many sweeps have observed that stall. */
  private readonly stalls = new WeakMap<Lease, { readonly since: number; sweeps: number }>();
  /** For each buffer, the sweep count at the last time that a waiting call was given space in the buffer. */
  private readonly lastProgressAt = new WeakMap<Usage, number>();
  private isWakeScheduled = false;
  private isSweepScheduled = false;

  constructor(private readonly options: BufferQueueOptions) {}

  get isEmpty(): boolean {
    return this.waiters.size === 0;
  }

  add(lease: Lease, request: SpaceRequest): void {
    const fullUsage = lease.fullBuffer(request.share);
    if (request.refuse && fullUsage && fullUsage.waiting >= MAX_WAITERS_BY_SCOPE[fullUsage.scope]) {
      request.refuse(this.options.refuse(fullUsage.refusal('bufferBytes'), lease.owner));
      return;
    }
    this.waiters.add({ ...request, lease, since: this.sweeps });
    for (const usage of lease.usages) usage.waiting++;
    this.scheduleWake();
    this.scheduleSweep();
  }

  scheduleWake(): void {
    if (this.isWakeScheduled || this.isEmpty) return;
    this.isWakeScheduled = true;
    setImmediate(() => {
      this.isWakeScheduled = false;
      this.wake();
    });
  }

  scheduleSweep(): void {
    if (this.isSweepScheduled) return;
    this.isSweepScheduled = true;
    const scheduledAt = this.options.now();
    setTimeout(() => {
      this.isSweepScheduled = false;
      this.sweep(this.options.now() - scheduledAt < 1.5 * SWEEP_INTERVAL_MS);
    }, SWEEP_INTERVAL_MS).unref();
  }

  private wake(): void {
    // Iterate over a copy, so that a call that proceeds and queues again waits for the next round.
    for (const waiter of [...this.waiters]) {
      if (!waiter.lease.isClosed && waiter.lease.fullBuffer(waiter.share)) continue;
      this.remove(waiter);
      for (const usage of waiter.lease.usages) this.lastProgressAt.set(usage, this.sweeps);
      waiter.proceed();
    }
  }

  private remove(waiter: Waiter): void {
    this.waiters.delete(waiter);
    for (const usage of waiter.lease.usages) usage.waiting--;
  }

  private sweep(isOnTime: boolean): void {
    const now = ++this.sweeps;
    const maxWaitSweeps = this.options.times.maxWaitMs / SWEEP_INTERVAL_MS;
    const needsAnotherSweep = !isOnTime || this.abortStalled();
    this.wake();
    for (const waiter of [...this.waiters]) {
      const { lease, share, since, refuse } = waiter;
      const fullUsage = lease.fullBuffer(share);
      if (!refuse || !fullUsage) continue;
      const isProgressing = now - Math.max(since, this.lastProgressAt.get(fullUsage) ?? since) < maxWaitSweeps;
      if (isProgressing && now - since < 10 * maxWaitSweeps) continue;
      this.remove(waiter);
      refuse(this.options.refuse(fullUsage.refusal('bufferBytes'), lease.owner));
    }
    if (needsAnotherSweep || !this.isEmpty) this.scheduleSweep();
  }

  /**
   * Aborts the largest stalled calls first, and only as many as necessary.
   * @returns whether a buffer is still over its limit
   */
  private abortStalled(): boolean {
    const { leases, abort } = this.options;
    const requestedBytes = new Map<Usage, number>();
    for (const { lease, share } of this.waiters) {
      const fullUsage = lease.fullBuffer(share);
      if (fullUsage) requestedBytes.set(fullUsage, Math.min(share, requestedBytes.get(fullUsage) ?? share));
    }
    const lacksSpace = (usage: Usage): boolean =>
      usage.bufferBytes >= usage.quota.bufferBytes * (requestedBytes.get(usage) ?? BufferShare.WORK);
    const leasesHoldingSpace = [...leases].filter(
      (lease) => lease.bytes > SMALL_MESSAGE_BYTES && lease.usages.some(lacksSpace),
    );
    const stalledLeases = leasesHoldingSpace.filter((lease) => this.isStalled(lease));
    for (const lease of stalledLeases.sort((a, b) => b.bytes - a.bytes)) {
      if (lease.usages.some(lacksSpace)) abort(lease);
    }
    return leasesHoldingSpace.some((lease) => lease.usages.some(lacksSpace));
  }

  private isStalled(lease: Lease): boolean {
    const since = lease.stalledSince;
    let stall = this.stalls.get(lease);
    if (stall?.since !== since) this.stalls.set(lease, (stall = { since, sweeps: 0 }));
    return ++stall.sweeps >= MIN_STALLED_SWEEPS && this.options.now() - since >= this.options.times.stallMs;
  }
}
