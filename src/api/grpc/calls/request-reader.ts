/**
 * Reads the requests of one admitted call, one at a time and within the caller's quotas. This replaces the reader of
 * grpc-js, which buffers, decompresses and decodes all incoming data before the application can count that data against
 * a quota.
 */
import { type ServerHttp2Stream } from 'node:http2';
import { gunzipSync, inflateSync } from 'node:zlib';
import { acceptPriority } from '../../../platform/accept-priority';
import { status } from '@grpc/grpc-js';
import { REQUEST_UNREAD } from '../../../errors/endings';
import { MalformedRequest } from '../../../proto/malformed';
import { type ApiError } from '../../../service/errors';
import { CheckedSend } from '../../../service/transactions/send';
import { TranscodedTransfers } from '../../../service/ledger/transcoded-transfers';
import {
  BufferShare,
  ITEM_BYTES,
  type Lease,
  NESTED_ITEM_BYTES,
  SMALL_MESSAGE_BYTES,
} from '../../../service/limits/lease';
import { MessageFramer } from './message-framer';
import { type ServedMethod } from './served-method';

/**
 * Estimated heap overhead, in addition to the size on the wire. The first constant applies to a decoded request, and
 * the second to each string or number in the request's lists.
 */
const REQUEST_OVERHEAD_BYTES = 512;
const SCALAR_BYTES = 256;
/** A stream stops reading ahead when its unanswered requests exceed both of these limits. */
const READ_AHEAD_LIMITS = { requests: 10, bytes: 16 * 1024 * 1024 };
const MAX_BACKOFF_MS = 1000;

const DECOMPRESSORS = new Map([
  ['gzip', gunzipSync],
  ['deflate', inflateSync],
]);

export interface RequestSink {
  onRequest(request: unknown): void;
  onHalfClose(): void;
  /** Called when the caller has reached a limit. */
  refuse(apiError: ApiError): void;
  /** Called when the bytes are not a valid message. As on any other gRPC server, these errors carry no reason. */
  fail(code: status, details: string): void;
}

export class RequestReader {
  private readonly framer = new MessageFramer();
  private step: 'prefix' | 'space' | 'body' | 'decode' = 'prefix';
  /** The length of the current message, and the bytes that were claimed for it. */
  private length = 0;
  private claimedBytes = 0;
  private body: Buffer | undefined;
  /** Bytes claimed for each request of a stream. The entries from index `answeredCount` on are still unanswered. */
  private claimedBytesPerRequest: number[] = [];
  private answeredCount = 0;
  private unansweredBytes = 0;
  private backoffMs = 0;
  private isFirstRequest = true;
  private isRequestWanted = false;
  private isWaiting = false;
  private isReading = false;
  private isStopped = false;
  /** The status of an unreadable message, while earlier requests are unanswered. */
  private postponedFailure: [code: status, details: string] | undefined;

  /**
   * Creates the reader of one call.
   * @param encoding the call's header `grpc-encoding`
   */
  constructor(
    private readonly stream: ServerHttp2Stream,
    private readonly encoding: string,
    private readonly method: ServedMethod,
    private readonly lease: Lease,
    private readonly sink: RequestSink,
  ) {
    stream.on('data', (chunk: Buffer) => {
      if (this.isStopped) return;
      lease.onReceived(chunk.length);
      this.framer.push(chunk);
      // Flow control bounds what the caller can send while its request is postponed.
      if (acceptPriority.isHolding) stream.pause();
      acceptPriority.run(() => this.read());
    });
    stream.on('end', () => acceptPriority.run(() => this.read()));
  }

  get hasUnanswered(): boolean {
    return this.unansweredBytes > 0;
  }

  /** Asks for the next request, or for the half-close if there are no more. */
  requestNext(): void {
    this.isRequestWanted = true;
    this.read();
  }

  /** Called when a response has been sent. It releases the bytes claimed for the oldest unanswered request. */
  onAnswered(): void {
    const bytes = this.claimedBytesPerRequest[this.answeredCount];
    if (bytes === undefined) return;
    if (++this.answeredCount * 2 >= this.claimedBytesPerRequest.length) {
      this.claimedBytesPerRequest = this.claimedBytesPerRequest.slice(this.answeredCount);
      this.answeredCount = 0;
    }
    this.unansweredBytes -= bytes;
    this.lease.release(bytes);
    if (this.postponedFailure) this.fail(...this.postponedFailure);
    else this.read();
  }

  /** Stops reading and discards any further data. */
  stop(): void {
    if (this.isStopped) return;
    this.isStopped = true;
    this.body = undefined;
    this.framer.clear();
    this.lease.endReceiving();
    this.lease.release(this.claimedBytes);
    this.stream.resume();
  }

  /** Ends the call once its earlier requests are answered, because the status would say that they were not done. */
  private fail(code: status, details: string): void {
    if (this.method.carriesCalls && !this.isFirstRequest) {
      // The handler answers the calls in flight, and then says in `closing_status` that the others were not started.
      this.stop();
      return this.sink.onRequest(new MalformedRequest(details));
    }
    const isPostponed = this.answeredCount < this.claimedBytesPerRequest.length;
    this.postponedFailure = isPostponed ? [code, details] : undefined;
    if (!isPostponed && !this.isStopped) this.sink.fail(code, details);
  }

  private read(): void {
    // Guard against reentry: the sink may ask for the next request while it is handling one.
    if (this.isReading) return;
    this.isReading = true;
    try {
      while (this.isRequestWanted && !this.isWaiting && !this.isStopped && !this.postponedFailure && this.advance());
    } finally {
      this.isReading = false;
    }
    if (this.isStopped) return;
    // While the stream is paused, HTTP/2 flow control applies backpressure to the caller.
    if (this.framer.hasUnread) this.stream.pause();
    else if (this.stream.isPaused()) this.stream.resume();
  }

  /**
   * Performs the next step of reading a message.
   * @returns false if the step needs more data or a response first
   */
  private advance(): boolean {
    switch (this.step) {
      case 'prefix':
        return this.readPrefix();
      case 'space':
        return this.withSpace(BufferShare.RECEIVE, () => this.claimBody());
      case 'body':
        return this.readBody();
      case 'decode':
        return this.withSpace(this.method.isSubscription ? BufferShare.SUBSCRIBE : BufferShare.WORK, () =>
          this.decode(),
        );
    }
  }

  private readPrefix(): boolean {
    const length = this.framer.nextLength();
    if (length === undefined) return this.needData();
    const { maxRequestBytes } = this.method;
    if (length > maxRequestBytes) {
      const details = `Received message larger than max (${length} vs ${maxRequestBytes})`;
      this.fail(status.RESOURCE_EXHAUSTED, `${details}. ${REQUEST_UNREAD}`);
      return false;
    }
    if (
      this.claimedBytesPerRequest.length - this.answeredCount > READ_AHEAD_LIMITS.requests &&
      this.unansweredBytes > READ_AHEAD_LIMITS.bytes
    ) {
      return false;
    }
    // The first request was already counted against the rate limit when the call was admitted. A later request that
    // exceeds the limit is delayed rather than refused, because a refusal would end the stream.
    const delayMs = this.isFirstRequest ? 0 : this.lease.takeRequest();
    if (delayMs > 0) {
      this.isWaiting = true;
      // Many streams may compete for the same rate limit. Exponential backoff keeps them from busy polling.
      this.backoffMs = Math.max(delayMs, Math.min(2 * this.backoffMs, MAX_BACKOFF_MS));
      setTimeout(() => this.resumeReading(), this.backoffMs).unref();
      return false;
    }
    this.backoffMs = 0;
    this.length = length;
    this.step = length > SMALL_MESSAGE_BYTES ? 'space' : 'body';
    return true;
  }

  private claimBody(): void {
    this.claimedBytes = this.length;
    this.lease.claim(this.length);
    this.lease.beginReceiving();
    this.step = 'body';
  }

  private readBody(): boolean {
    this.body = this.framer.nextBody();
    if (this.body === undefined) return this.needData();
    this.lease.endReceiving();
    this.step = 'decode';
    return true;
  }

  private needData(): boolean {
    if (!this.stream.readableEnded) return false;
    this.stop();
    this.sink.onHalfClose();
    return false;
  }

  private withSpace(share: number, work: () => void): boolean {
    if (this.lease.hasSpace(share)) {
      work();
      return true;
    }
    this.isWaiting = true;
    this.lease.waitForSpace({
      share,
      proceed: () => {
        if (!this.isStopped) work();
        this.resumeReading();
      },
      // Only the first request can be refused. For a later request, earlier requests may already be in flight, so a
      // refusal would wrongly tell the caller that nothing was done.
      refuse: this.isFirstRequest ? (apiError) => this.sink.refuse(apiError) : undefined,
    });
    return false;
  }

  private resumeReading(): void {
    this.isWaiting = false;
    this.read();
  }

  private decode(): void {
    const bytes = this.framer.isCompressed ? this.decompress(this.body!) : this.body;
    if (bytes === undefined) return;
    let request: unknown;
    try {
      request = this.method.decode(bytes);
    } catch (error) {
      this.fail(status.INTERNAL, `Error deserializing request: ${(error as Error).message}`);
      return;
    }
    const retainedBytes = bytes.length + heapBytesOf(request);
    this.lease.claim(retainedBytes - this.claimedBytes);
    this.claimedBytes = 0;
    if (this.method.answersEachRequest) {
      this.claimedBytesPerRequest.push(retainedBytes);
      this.unansweredBytes += retainedBytes;
    } else if (this.method.requestStream) this.lease.release(retainedBytes);
    this.body = undefined;
    this.step = 'prefix';
    this.isFirstRequest = this.isRequestWanted = false;
    this.sink.onRequest(request);
  }

  /**
   * Decompresses a message. A decompressed message uses memory before it is charged to a quota, so this runs
   * synchronously: there is then at most one such message at a time. Returns undefined if the call has failed.
   */
  private decompress(body: Buffer): Buffer | undefined {
    const { encoding } = this;
    if (encoding === 'identity') return body;
    const inflate = DECOMPRESSORS.get(encoding);
    const maxOutputLength = this.method.maxRequestBytes;
    try {
      if (inflate) return inflate(body, { maxOutputLength });
      const name = JSON.stringify(encoding.slice(0, 64));
      this.fail(status.UNIMPLEMENTED, `Received message compressed with unsupported encoding ${name}`);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ERR_BUFFER_TOO_LARGE') {
        const details = `Received message that decompresses to a size larger than ${maxOutputLength}`;
        this.fail(status.RESOURCE_EXHAUSTED, `${details}. ${REQUEST_UNREAD}`);
      } else this.fail(status.INTERNAL, 'Failed to decompress message');
    }
    return undefined;
  }
}

/** Estimates the heap size of a decoded request from the lengths of its lists, and of the lists in their items. */
export function heapBytesOf(request: unknown): number {
  if (typeof request !== 'object' || request === null || Buffer.isBuffer(request)) return 0;
  if (request instanceof TranscodedTransfers)
    return REQUEST_OVERHEAD_BYTES + request.count * ITEM_BYTES + request.listItems * NESTED_ITEM_BYTES;
  if (request instanceof CheckedSend) return REQUEST_OVERHEAD_BYTES + request.count * ITEM_BYTES;
  let bytes = REQUEST_OVERHEAD_BYTES;
  for (const name in request) {
    const value = (request as Record<string, unknown>)[name];
    if (!Array.isArray(value)) bytes += heapBytesOf(value);
    else if (typeof value[0] !== 'object') bytes += value.length * SCALAR_BYTES;
    else
      for (const item of value as Record<string, unknown>[])
        bytes += ITEM_BYTES + nestedItemCount(item) * NESTED_ITEM_BYTES;
  }
  return bytes;
}

function nestedItemCount(item: Record<string, unknown>): number {
  let count = 0;
  for (const name in item) {
    const value = item[name];
    if (Array.isArray(value)) count += value.length;
  }
  return count;
}
