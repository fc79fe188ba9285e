/** The replies that route handlers return, and the code that sends them. */
import { type ServerResponse } from 'node:http';
import { type ApiError } from '../../service/errors';
import { SMALL_MESSAGE_BYTES } from '../../service/limits/lease';
import { type ErrorBodySchema, type Json } from './schemas';

type ReplyHeaders = Readonly<Record<string, string>>;

export interface Reply<Body = object | string> {
  readonly status: number;
  /** An object is sent as JSON. A string is sent unchanged, with `contentType`. */
  readonly body: Body;
  readonly contentType?: string | undefined;
  readonly headers?: ReplyHeaders | undefined;
}

export function ok<Body extends object>(body: Body, status = 200, headers: ReplyHeaders = {}): Reply<Body> {
  return { status, body, headers };
}

export function text(body: string, contentType: string, headers: ReplyHeaders = {}): Reply<string> {
  return { status: 200, body, contentType, headers };
}

/** Returns the header that marks the response to a repeated request. */
export function replayHeaders(isReplayed: boolean): ReplyHeaders {
  return isReplayed ? { 'Idempotency-Replayed': 'true' } : {};
}

/** HTTP statuses after which the caller should retry. Retrying is safe, because every write here has an id. */
const RETRYABLE_STATUSES = new Set([429, 503]);

/** Builds the reply `{"message": …, "code": …}`, with Retry-After in whole seconds if a retry can help. */
export function errorReply(apiError: ApiError, headers: ReplyHeaders = {}): Reply<Json<typeof ErrorBodySchema>> {
  const retryDelayMs = apiError.retryAfterMs ?? (RETRYABLE_STATUSES.has(apiError.httpStatus) ? 1000 : undefined);
  return {
    status: apiError.httpStatus,
    body: {
      message: apiError.message,
      code: apiError.reason.toLowerCase(),
      ...(apiError.detail === undefined ? {} : { detail: apiError.detail }),
    },
    headers: {
      ...headers,
      ...(retryDelayMs === undefined ? {} : { 'Retry-After': String(Math.max(1, Math.ceil(retryDelayMs / 1000))) }),
    },
  };
}

export function serialize({ body }: Reply): string {
  return typeof body === 'string' ? body : JSON.stringify(body);
}

/** Node.js writes a string of up to this size from the stack, without allocating a buffer. */
const MAX_STRING_BODY_BYTES = 16 * 1024;

export const NOT_MODIFIED = 304;

export function send(response: ServerResponse, reply: Reply): void {
  // A type or a length in this response would replace those of the caller's copy.
  if (reply.status === NOT_MODIFIED)
    return void response.writeHead(NOT_MODIFIED, { 'Cache-Control': 'no-store', ...reply.headers }).end();
  const body = serialize(reply);
  const bytes = Buffer.byteLength(body);
  const headers = {
    'Content-Type': reply.contentType ?? 'application/json',
    'Content-Length': bytes,
    'Cache-Control': 'no-store',
    'X-Content-Type-Options': 'nosniff',
  };
  response.writeHead(reply.status, Object.assign(headers, reply.headers));
  // A string is cheaper to send than a Buffer. But the quotas need the unsent size of a large body in bytes, and Node.js
  // reports it in characters for a string.
  if (body.length <= SMALL_MESSAGE_BYTES) response.end(body);
  else if (bytes === body.length && bytes <= MAX_STRING_BODY_BYTES) response.end(body, 'latin1');
  else response.end(Buffer.from(body, 'utf8'));
}
