/** Reads request bodies within a size limit and parses them as JSON. */
import { type IncomingMessage } from 'node:http';
import { isObject } from '../../platform/values';
import { ApiError } from '../../service/errors';
import { type Lease } from '../../service/limits/lease';
import { decodeDocument, JsonTextError, parseJsonText } from '../../service/text/json-text';

/**
 * If a body is too large, up to this many further bytes are read and discarded, so that the caller receives the 413
 * response instead of a broken connection.
 */
const MAX_DISCARDED_BYTES = 16 * 1024 * 1024;

/** Returns the body size that the headers declare, or undefined for a chunked body. */
export function declaredBodyBytes({ headers }: IncomingMessage): number | undefined {
  return headers['transfer-encoding'] === undefined ? Number(headers['content-length'] ?? 0) : undefined;
}

/**
 * Reads a request's body. Rejects with 413 if the body exceeds `limit` bytes, and with 400 if the caller disconnects.
 * @param lease is notified as bytes arrive
 */
export async function readBody(request: IncomingMessage, limit: number, lease: Lease): Promise<Buffer> {
  const declaredBytes = declaredBodyBytes(request);
  // Copy the parts as they arrive, because a list of very small buffers would use far more memory than their content.
  let body = Buffer.allocUnsafe(Math.min(declaredBytes ?? 0, limit));
  let bytes = 0;
  await receive(request, limit, (part) => {
    lease.onReceived(part.length);
    if (bytes + part.length > body.length) body = Buffer.concat([body], Math.min(limit, 2 * (bytes + part.length)));
    bytes += part.copy(body, bytes);
  });
  return bytes === body.length ? body : body.subarray(0, bytes);
}

/** Like `readBody`, but keeps nothing. */
export function discardBody(request: IncomingMessage, limit: number): Promise<void> {
  return receive(request, limit, () => undefined);
}

/**
 * Receives a request's body.
 * @param onPart called with each part of the body that is within the limit
 */
function receive(request: IncomingMessage, limit: number, onPart: (part: Buffer) => void): Promise<void> {
  return new Promise((resolve, reject) => {
    let bytes = 0;
    request.on('data', (part: Buffer) => {
      bytes += part.length;
      if (bytes <= limit) onPart(part);
      else if (bytes > limit + MAX_DISCARDED_BYTES) reject(bodyTooLarge(limit));
    });
    request.on('end', () => {
      if (bytes > limit) reject(bodyTooLarge(limit));
      else resolve();
    });
    const onAborted = (): void => {
      if (!request.readableEnded) reject(new ApiError('BODY_INCOMPLETE', 'The body was cut off.'));
    };
    request.on('error', onAborted);
    request.on('close', onAborted);
    // The caller may have disconnected while its request was being admitted.
    if (request.destroyed) onAborted();
  });
}

export function bodyTooLarge(limit: number): ApiError {
  const message = `A request body has at most ${limit} bytes.`;
  return new ApiError('BODY_TOO_LARGE', message, { httpStatus: 413 });
}

export type JsonObject = Readonly<Record<string, unknown>>;

/**
 * Returns the error for a body that is not the expected JSON, such as a body with a field of the wrong type. The
 * message is fixed, because clients of the payment API rely on it.
 *
 * @param detail the specific problem, such as `amount must be text`
 */
export function invalidJson(detail: string): ApiError {
  return new ApiError('JSON_INVALID', 'problems parsing JSON', { detail });
}

/** Returns the value as a JSON object, or throws if it is not one. */
export function asObject(value: unknown): JsonObject {
  if (isObject(value)) return value;
  throw invalidJson('a JSON object is expected');
}

/** Parses the body as a JSON object. The content type is ignored, because curl sends a different one by default. */
export function parseObject(body: Buffer): JsonObject {
  try {
    return asObject(parseJsonText(decodeDocument(body)));
  } catch (error) {
    throw error instanceof JsonTextError ? invalidJson(error.message) : error;
  }
}
