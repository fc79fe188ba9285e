/** A lease tracks one call's use of its caller's and the node's quotas, from admission until the call ends. */
import { type ApiError } from '../errors';
import { type Claimant, type Usage } from './usage';

export type CallKind = 'calls' | 'streams';

/**
 * For each kind of work, how full the buffer may be, as a fraction, when that work starts. Receiving has a lower
 * threshold than decoding, so that the node always has space left to finish the requests that it has already received.
 */
export const BufferShare = {
  /** Reading a full page of records ahead of a stream's reader. */
  FULL_PAGE: 0.25,
  /** Decoding the request of a subscription, which stays in memory while the stream is open. */
  SUBSCRIBE: 0.5,
  /** Receiving a large request, or reading a small page of records. */
  RECEIVE: 0.75,
  /** Decoding a request, or sending a large response to a read. */
  WORK: 1,
} as const;

/** Requests and responses up to this size are sent and received without waiting for buffer space. */
export const SMALL_MESSAGE_BYTES = 4096;

/** Estimated heap size of one batch item until it is answered: its message, command, outcome and result. */
export const ITEM_BYTES = 1024;
/** Estimated heap size of one label or condition of a batch item. */
export const NESTED_ITEM_BYTES = 192;

/** Receiving this many bytes of a request counts as progress. */
const PROGRESS_BYTES = 16 * 1024;
/**
 * The slowest sending rate that is tolerated. The progress of sending a response cannot be observed. A response
 * therefore counts as stalled only once it has taken longer than it would take at this rate.
 */
const MIN_SEND_BYTES_PER_MS = 512;

/** A call that waits for buffer space. */
export interface SpaceRequest {
  readonly share: number;
  /**
   * Called when there is space. The callback must claim its bytes before it returns, so that the next waiting call sees
   * the space as taken.
   */
  readonly proceed: () => void;
  /** If set, the call is refused through this callback instead of waiting indefinitely. */
  readonly refuse?: ((apiError: ApiError) => void) | undefined;
}

/** The part of the limiter that leases report to. */
export interface LeaseHost {
  now(): number;
  /** Counts and logs a refusal, and returns it. */
  refuse(apiError: ApiError, owner: string): ApiError;
  /** Whether any calls are waiting for buffer space. */
  hasQueue(): boolean;
  enqueue(lease: Lease, request: SpaceRequest): void;
  onSpaceFreed(): void;
  onOverLimit(): void;
  onClosed(lease: Lease): void;
}

export interface LeaseHolder extends Claimant {
  /** Aborts the call and frees the memory that the transport holds for it. */
  abort(): void;
}

export class Lease {
  /** Buffer bytes that this call holds. */
  bytes = 0;
  isClosed = false;
  private receivingSince = Infinity;
  private receivedBytes = 0;
  private sendingSince = Infinity;
  private unsentBytes = 0;
  private flushListeners: (() => void)[] | undefined;

  /**
   * Opens a lease. Each of `usages` must have a free slot.
   * @param owner identifies the caller in log messages
   */
  constructor(
    private readonly host: LeaseHost,
    readonly owner: string,
    readonly usages: readonly Usage[],
    readonly holder: LeaseHolder,
    private kind: CallKind,
  ) {
    for (const usage of usages) usage[kind]++;
  }

  /** The time at which the call began to wait for its caller to send or read. Infinity if the call is not waiting. */
  get stalledSince(): number {
    return Math.min(this.receivingSince, this.sendingSince + this.unsentBytes / MIN_SEND_BYTES_PER_MS);
  }

  /** Counts an HTTP request as a stream from now on. Throws RESOURCE_EXHAUSTED if a stream quota is used up. */
  becomeStream(): void {
    if (this.isClosed) return;
    const fullUsage = this.usages.find((usage) => !usage.isBelow('streams', this.holder));
    if (fullUsage) throw this.host.refuse(fullUsage.refusal('streams'), this.owner);
    for (const usage of this.usages) {
      usage[this.kind]--;
      usage.streams++;
    }
    this.kind = 'streams';
  }

  /**
   * Admits a call that arrived in a message of this stream. Throws RESOURCE_EXHAUSTED if a quota is used up.
   * @param isCounted whether the call has been counted against the request rate already
   */
  openCall(isCounted: boolean): Lease {
    const { host, holder, owner, usages } = this;
    for (const usage of usages) if (!usage.isBelow('calls', holder)) throw host.refuse(usage.refusal('calls'), owner);
    this.requireSpace();
    if (!isCounted) {
      const now = host.now();
      for (const usage of usages) {
        const delay = usage.rateDelayMs(now, holder);
        if (delay > 0) throw host.refuse(usage.refusal('requestRate', delay), owner);
      }
      for (const usage of usages) usage.countRequest();
    }
    return new Lease(host, owner, usages, holder, 'calls');
  }

  /**
   * Charges another message of a stream to the rate limit. Returns 0 if it is allowed now, and otherwise the
   * milliseconds to wait.
   */
  takeRequest(): number {
    const now = this.host.now();
    for (const usage of this.usages) {
      const delay = usage.rateDelayMs(now, this.holder);
      if (delay > 0) return delay;
    }
    for (const usage of this.usages) usage.countRequest();
    return 0;
  }

  /**
   * Returns the first of the call's usage counters whose buffer usage has reached the fraction `share` of its limit.
   * Returns undefined if there is no such counter.
   */
  fullBuffer(share: number): Usage | undefined {
    for (const usage of this.usages) if (!usage.isBelow('bufferBytes', this.holder, share)) return usage;
    return undefined;
  }

  /** Whether the call may claim bytes at once. New work queues behind calls that are waiting already. */
  hasSpace(share: number): boolean {
    return (share === BufferShare.WORK || !this.host.hasQueue()) && this.fullBuffer(share) === undefined;
  }

  /** Throws RESOURCE_EXHAUSTED if a buffer is full, for work that cannot wait. */
  requireSpace(): void {
    const fullUsage = this.fullBuffer(BufferShare.WORK);
    if (!fullUsage) return;
    this.host.onOverLimit();
    throw this.host.refuse(fullUsage.refusal('bufferBytes'), this.owner);
  }

  /**
   * Queues the request until there is buffer space. If the lease is closed meanwhile, the request still proceeds, but
   * its claims have no effect.
   */
  waitForSpace(request: SpaceRequest): void {
    this.host.enqueue(this, request);
  }

  /** Claims buffer bytes. This always succeeds, so the last admitted message may take a buffer over its limit. */
  claim(bytes: number): void {
    if (this.isClosed) return;
    this.bytes += bytes;
    for (const usage of this.usages) {
      usage.bufferBytes += bytes;
      if (usage.bufferBytes > usage.quota.bufferBytes) this.host.onOverLimit();
    }
  }

  release(bytes: number): void {
    if (this.isClosed) return;
    this.bytes -= bytes;
    for (const usage of this.usages) usage.bufferBytes -= bytes;
    this.host.onSpaceFreed();
  }

  /** Marks that the call is waiting for the rest of a message. */
  beginReceiving(): void {
    this.receivingSince = this.host.now();
    this.receivedBytes = 0;
  }

  onReceived(bytes: number): void {
    if (this.receivingSince === Infinity) return;
    this.receivedBytes += bytes;
    if (this.receivedBytes >= PROGRESS_BYTES) this.beginReceiving();
  }

  endReceiving(): void {
    this.receivingSince = Infinity;
  }

  /** Claims buffer space for a response until `endSending` is called. */
  beginSending(bytes: number): void {
    if (this.sendingSince === Infinity) this.sendingSince = this.host.now();
    this.unsentBytes += bytes;
    this.claim(bytes);
  }

  /** Called when all pending response bytes have been flushed to the operating system. */
  endSending(): void {
    this.release(this.unsentBytes);
    this.unsentBytes = 0;
    this.sendingSince = Infinity;
    this.notifyFlushed();
  }

  get isSending(): boolean {
    return this.sendingSince !== Infinity && !this.isClosed;
  }

  /** Calls `listener` after the next `endSending`, or when the lease is closed. */
  onceFlushed(listener: () => void): void {
    (this.flushListeners ??= []).push(listener);
  }

  /** Releases everything that the call holds. Calling it again does nothing. */
  close(): void {
    if (this.isClosed) return;
    this.release(this.bytes);
    this.isClosed = true;
    for (const usage of this.usages) usage[this.kind]--;
    this.host.onClosed(this);
    this.notifyFlushed();
  }

  private notifyFlushed(): void {
    const listeners = this.flushListeners;
    this.flushListeners = undefined;
    if (listeners) for (const listener of listeners) listener();
  }
}
