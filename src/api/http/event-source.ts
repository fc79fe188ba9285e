/**
 * An EventSource never reconnects after a status other than 200 (HTML Living Standard, 9.2.3). If a node cannot serve
 * one for the moment, it therefore sends a stream that has only a `fault` event, after which the reader comes back.
 */
import { type IncomingMessage } from 'node:http';
import { type ApiError } from '../../service/errors';
import { encodeFault, EVENT_HEADERS, RETRY_MS } from './event-stream';
import { type Reply } from './reply';
import { type Route } from './route';

const EVENT_STREAM = 'text/event-stream';
const TEMPORARY_STATUSES: ReadonlySet<number> = new Set([429, 500, 503, 504]);
const FIRST_ATTEMPT_ID = /^since-(\d{16})$/;

export function isEventSource({ method, headers }: IncomingMessage, route: Route): boolean {
  return method === 'GET' && headers.accept === EVENT_STREAM && route.responses[200]?.includes(EVENT_STREAM) === true;
}

/**
 * Returns the reply that makes an EventSource try again, or undefined if that cannot help.
 * @param receivedAt when the request arrived, in milliseconds since the Unix epoch
 */
export function reconnectReply(request: IncomingMessage, apiError: ApiError, receivedAt: number): Reply | undefined {
  if (!TEMPORARY_STATUSES.has(apiError.httpStatus)) return undefined;
  // The standard lets an event without an id clear the reader's position. A reader that has none yet gets the time,
  // because it now believes that it is subscribed.
  const id = request.headers['last-event-id']?.toString() ?? `since-${receivedAt * 1_000}`;
  const retryMs = Math.ceil(Math.max(RETRY_MS, apiError.retryAfterMs ?? 0));
  return { status: 200, body: `retry: ${retryMs}\nid: ${id}\n${encodeFault(apiError)}`, headers: EVENT_HEADERS };
}

export interface ResumePoint {
  /** The header `Last-Event-ID`, if it names an event. */
  readonly lastEventId: string | undefined;
  /** Otherwise, the time in microseconds at which a reader was first sent away. New events begin there. */
  readonly firstAttemptAt: number | undefined;
}

export function resumePointOf(header: string | undefined): ResumePoint {
  const time = FIRST_ATTEMPT_ID.exec(header ?? '')?.[1];
  return time === undefined
    ? { lastEventId: header, firstAttemptAt: undefined }
    : { lastEventId: undefined, firstAttemptAt: Number(time) };
}
