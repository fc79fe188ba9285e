/**
 * Server-sent events (HTML Living Standard, 9.2). Comments keep the connection alive through proxies; a reader that
 * accepts nothing for a minute is disconnected.
 */
import { type ServerResponse } from 'node:http';
import { waitForDrain } from './streamed-reply';
import { type ApiError, shuttingDownError } from '../../service/errors';
import { type Lease } from '../../service/limits/lease';

/** Milliseconds without an event before a keep-alive comment is sent. */
const HEARTBEAT_MS = 15_000;
/** Reconnection delay that is sent to readers, in milliseconds. */
export const RETRY_MS = 1_000;

/** The reply of a route that streams events; `follow` runs until it throws. */
export interface EventReply {
  readonly follow: (stream: EventStream) => Promise<void>;
}

export interface ServerSentEvent {
  /** The resume position. On reconnecting, the reader sends the latest id as `Last-Event-ID`. */
  readonly id: string;
  readonly event?: string;
  /** If omitted, only the id is updated and the reader receives no event. */
  readonly data?: object;
}

export interface EventStreamTimings {
  readonly heartbeatMs?: number;
  readonly stallMs?: number;
}

export class EventStream {
  private readonly finishController = new AbortController();
  private readonly heartbeat: NodeJS.Timeout;
  private isStalled = false;

  /**
   * Creates the event stream of one response.
   * @param stopSignal aborted when the server closes
   */
  constructor(
    private readonly response: ServerResponse,
    private readonly lease: Lease,
    private readonly stopSignal: AbortSignal,
    private readonly timings: EventStreamTimings = {},
  ) {
    response.once('close', this.abort);
    stopSignal.addEventListener('abort', this.abort, { once: true });
    if (stopSignal.aborted || response.destroyed) this.abort();
    response.writeHead(200, EVENT_HEADERS);
    response.write(`retry: ${RETRY_MS}\n\n`);
    this.heartbeat = setInterval(() => this.sendHeartbeat(), timings.heartbeatMs ?? HEARTBEAT_MS);
    this.heartbeat.unref();
  }

  /** Aborted when the reader has disconnected or the server closes. */
  get signal(): AbortSignal {
    return this.finishController.signal;
  }

  /** Sends an event and waits while there is backpressure. Rejects if the stream has ended. */
  async send(event: ServerSentEvent): Promise<void> {
    this.signal.throwIfAborted();
    this.heartbeat.refresh();
    if (this.response.write(encode(event))) return;
    this.isStalled = true;
    await waitForDrain(this.response, this.lease, this.signal, this.timings.stallMs).finally(
      () => (this.isStalled = false),
    );
  }

  /**
   * Ends the stream with an event named `fault` that gives the reason. The reader may reconnect with `Last-Event-ID`.
   */
  end(apiError: ApiError): void {
    clearInterval(this.heartbeat);
    this.stopSignal.removeEventListener('abort', this.abort);
    if (this.response.destroyed) return;
    this.response.end(encodeFault(this.stopSignal.aborted ? shuttingDownError() : apiError));
  }

  /** Aborts `signal`. */
  readonly abort = (): void => this.finishController.abort();

  private sendHeartbeat(): void {
    if (!this.isStalled && !this.response.destroyed) this.response.write(':\n\n');
  }
}

export const EVENT_HEADERS = {
  'Content-Type': 'text/event-stream; charset=utf-8',
  'Cache-Control': 'no-store',
  'X-Content-Type-Options': 'nosniff',
  // Ask proxies not to buffer: this response never ends.
  'X-Accel-Buffering': 'no',
};

export function encodeFault({ message, reason }: ApiError): string {
  return `event: fault\ndata: ${JSON.stringify({ message, code: reason.toLowerCase() })}\n\n`;
}

function encode({ id, event, data }: ServerSentEvent): string {
  const lines = [`id: ${id}`];
  if (data !== undefined)
    lines.push(...(event === undefined ? [] : [`event: ${event}`]), `data: ${JSON.stringify(data)}`);
  return `${lines.join('\n')}\n\n`;
}
