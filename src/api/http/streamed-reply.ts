/** Responses that are too large to be held in memory, and are sent in parts as they are made. */
import { once } from 'node:events';
import { type ServerResponse } from 'node:http';
import { type Access } from '../../security/access';
import { failureOfJob } from '../../service/call-failure';
import { type Budget } from '../../service/deadline';
import { ApiError, shuttingDownError } from '../../service/errors';
import { type Lease } from '../../service/limits/lease';

/** How long a reader may take to accept one part. */
const STALL_TIMEOUT_MS = 60_000;
const MAX_UNCHUNKED_MIB = 8;

export interface StreamedReply {
  readonly contentType: string;
  readonly headers?: Readonly<Record<string, string>>;
  /**
   * Yields the parts of the body.
   * @param signal aborted when the reader has disconnected, has lost its permissions, or the server closes
   */
  readonly parts: (signal: AbortSignal) => AsyncIterable<string>;
}

/** The call to which a long reply belongs. */
export interface ReplyOwner {
  readonly lease: Lease;
  readonly access: Access;
  readonly budget: Budget;
}

/**
 * Sends a streamed reply, with the headers before the first part. If the body cannot be completed, the promise rejects
 * and the response is left open.
 * @param stop aborted when the server closes
 */
export async function sendParts(
  { contentType, headers, parts, lease, access, budget }: StreamedReply & ReplyOwner,
  response: ServerResponse,
  stop: AbortSignal,
): Promise<void> {
  const endController = new AbortController();
  const end = (): void => endController.abort();
  const accessWatch = access.watch();
  accessWatch.lost.addEventListener('abort', end, { once: true });
  stop.addEventListener('abort', end, { once: true });
  response.once('close', end);
  if (stop.aborted || response.destroyed) end();
  try {
    const body = parts(endController.signal);
    for await (const part of response.req.httpVersion === '1.0' ? withLength(body, response, lease) : body) {
      access.revalidate();
      if (!response.headersSent) {
        response.writeHead(200, {
          'Content-Type': contentType,
          'Cache-Control': 'no-store',
          'X-Content-Type-Options': 'nosniff',
          ...headers,
        });
      }
      if (response.req.method === 'HEAD') break;
      if (!response.write(Buffer.from(part))) await waitForDrain(response, lease, endController.signal);
    }
    response.end();
  } catch (error) {
    const abortCause: unknown =
      accessWatch.lost.reason ?? (endController.signal.aborted ? shuttingDownError() : undefined);
    throw failureOfJob(error, abortCause, budget);
  } finally {
    accessWatch.release();
    stop.removeEventListener('abort', end);
  }
}

/**
 * Joins the parts, and announces their length. HTTP/1.0, which nginx speaks to its upstream by default, has no chunks, so a
 * body without a length would look complete wherever it broke off.
 */
async function* withLength(
  parts: AsyncIterable<string>,
  response: ServerResponse,
  lease: Lease,
): AsyncGenerator<string, void, undefined> {
  let [body, bytes] = ['', 0];
  try {
    for await (const part of parts) {
      const partBytes = Buffer.byteLength(part);
      lease.claim(partBytes);
      [body, bytes] = [body + part, bytes + partBytes];
      if (bytes <= MAX_UNCHUNKED_MIB << 20) continue;
      const message = `A response of more than ${MAX_UNCHUNKED_MIB} MiB needs HTTP/1.1. In nginx, set "proxy_http_version 1.1".`;
      throw new ApiError('HTTP_VERSION_TOO_OLD', message);
    }
  } finally {
    lease.release(bytes);
  }
  response.setHeader('Content-Length', bytes);
  yield body;
}

/** Waits until the client has read what was written, and closes the connection if that takes more than `stallMs`. */
export async function waitForDrain(
  response: ServerResponse,
  lease: Lease,
  signal: AbortSignal,
  stallMs = STALL_TIMEOUT_MS,
): Promise<void> {
  const stallTimer = setTimeout(() => response.destroy(), stallMs).unref();
  lease.beginSending(response.writableLength);
  try {
    await once(response, 'drain', { signal });
  } finally {
    clearTimeout(stallTimer);
    lease.endSending();
  }
}
