/** What one call holds of its caller's and the node's quotas, from its admission until it is over. */
import { type Fault } from '../errors';
import { type Claimant, type Usage } from './usage';

export type CallKind = 'calls' | 'streams';

/**
 * The share of a buffer up to which each kind of work may begin. Earlier steps of a call stop sooner than later ones, so that a
 * buffer full of received requests still has space to decode and answer them.
 */
export const BufferShare = {
  /** Reading a full page of records ahead of a stream's reader. */
  FULL_PAGE: 0.25,
  /** Decoding the request of a stream that keeps it for as long as it is open. */
  SUBSCRIBE: 0.5,
  /** Receiving a large request, or reading a small page of records. */
  RECEIVE: 0.75,
  /** Decoding a request, or sending a large response to a read. */
  WORK: 1,
} as const;

/** Requests and responses up to this size are sent and received without waiting for buffer space. */
export const SMALL_MESSAGE_BYTES = 4096;

/** The heap that one item of a batch takes until it is answered: its message, command, outcome and result. */
export const ITEM_BYTES = 1024;

/** A caller who sends this much of a request has made progress. */
const PROGRESS_BYTES = 16 * 1024;
/** The progress of a response is not visible, so it gets the time that it takes at this rate before it counts as stalled. */
const MIN_SEND_BYTES_PER_MS = 512;

/** A call that waits for buffer space. */
export interface SpaceRequest {
  readonly share: number;
  /** Has to claim its bytes before it returns, so that the next waiting call sees them. */
  readonly proceed: () => void;
  /** Given if the call is to be refused rather than wait for long. */
  readonly refuse?: ((fault: Fault) => void) | undefined;
}

/** The part of the limiter that leases report to. */
export interface LeaseHost {
  now(): number;
  /** Counts and logs a refusal, and returns it. */
  refuse(fault: Fault, owner: string): Fault;
  /** Whether calls wait for buffer space. */
  hasQueue(): boolean;
  enqueue(lease: Lease, request: SpaceRequest): void;
  onSpaceFreed(): void;
  onOverdrawn(): void;
  onClosed(lease: Lease): void;
}

export interface LeaseHolder extends Claimant {
  /** Breaks off the call and frees what the transport holds for it. */
  abort(): void;
}

export class Lease {
  /** Bytes of the buffers that this call holds. */
  bytes = 0;
  isClosed = false;
  private receivingSince = Infinity;
  private receivedBytes = 0;
  private sendingSince = Infinity;
  private unsentBytes = 0;
  private flushListeners: (() => void)[] | undefined;

  /**
   * The caller has checked that `usages` have a free slot.
   * @param owner names the caller in the log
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

  /** Since when the call has waited in vain for its caller to send or read; Infinity if it does not. */
  get stalledSince(): number {
    return Math.min(this.receivingSince, this.sendingSince + this.unsentBytes / MIN_SEND_BYTES_PER_MS);
  }

  /** For an HTTP request whose response is a stream. Throws RESOURCE_EXHAUSTED. */
  becomeStream(): void {
    if (this.isClosed) return;
    const full = this.usages.find((usage) => !usage.isBelow('streams', this.holder));
    if (full) throw this.host.refuse(full.refusal('streams'), this.owner);
    for (const usage of this.usages) {
      usage[this.kind]--;
      usage.streams++;
    }
    this.kind = 'streams';
  }

  /** Counts a further message of a stream and returns 0, or returns the milliseconds until the rate allows it. */
  takeRequest(): number {
    const now = this.host.now();
    for (const usage of this.usages) {
      const delay = usage.rateDelayMs(now, this.holder);
      if (delay > 0) return delay;
    }
    for (const usage of this.usages) usage.countRequest();
    return 0;
  }

  /** The first buffer that is filled beyond `share`, if any. */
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
    const full = this.fullBuffer(BufferShare.WORK);
    if (!full) return;
    this.host.onOverdrawn();
    throw this.host.refuse(full.refusal('bufferBytes'), this.owner);
  }

  /** Also proceeds if the lease is closed meanwhile, when claims have no effect any more. */
  waitForSpace(request: SpaceRequest): void {
    this.host.enqueue(this, request);
  }

  /** Always succeeds: a buffer may exceed its limit by the message that was admitted last. */
  claim(bytes: number): void {
    if (this.isClosed) return;
    this.bytes += bytes;
    for (const usage of this.usages) {
      usage.bufferBytes += bytes;
      if (usage.bufferBytes > usage.quota.bufferBytes) this.host.onOverdrawn();
    }
  }

  release(bytes: number): void {
    if (this.isClosed) return;
    this.bytes -= bytes;
    for (const usage of this.usages) usage.bufferBytes -= bytes;
    this.host.onSpaceFreed();
  }

  /** The rest of a message has yet to arrive. */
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

  /** Claims the bytes of a response until `endSending`. */
  beginSending(bytes: number): void {
    if (this.sendingSince === Infinity) this.sendingSince = this.host.now();
    this.unsentBytes += bytes;
    this.claim(bytes);
  }

  /** The operating system has taken everything that was being sent. */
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

  /** Returns everything that the call holds. Calling it again does nothing. */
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
