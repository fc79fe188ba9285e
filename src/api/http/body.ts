/** Reads request bodies within a size limit and parses their JSON fields. */
import { type IncomingMessage } from 'node:http';
import { MAX_TEXT_BYTES } from '../../proto/field-limits';
import { ApiError, invalid } from '../../service/errors';
import { JsonTextError, parseJson } from '../../service/text/json-text';
import { fieldTooLarge, quoted } from './query';

/**
 * An oversized body is read up to this many bytes past the limit, so that the caller sees the 413 and not a broken
 * connection.
 */
const DISCARD_BYTES = 16 * 1024 * 1024;

/** Returns the body size that the headers declare, or undefined for a chunked body. */
export function declaredBodyBytes({ headers }: IncomingMessage): number | undefined {
  return headers['transfer-encoding'] === undefined ? Number(headers['content-length'] ?? 0) : undefined;
}

/** Rejects with 413 if the body exceeds `limit` bytes, and with 400 if the caller disconnects. */
export async function readBody(request: IncomingMessage, limit: number): Promise<Buffer> {
  const declared = declaredBodyBytes(request);
  // Copy the parts as they arrive, because a list of very small buffers would use far more memory than their content.
  let body = Buffer.allocUnsafe(Math.min(declared ?? 0, limit));
  let bytes = 0;
  await receive(request, limit, (part) => {
    if (bytes + part.length > body.length) body = Buffer.concat([body], Math.min(limit, 2 * (bytes + part.length)));
    bytes += part.copy(body, bytes);
  });
  return body.subarray(0, bytes);
}

/** Like `readBody`, but keeps nothing. */
export function discardBody(request: IncomingMessage, limit: number): Promise<void> {
  return receive(request, limit, () => undefined);
}

/** @param onPart called with each part of the body that is within the limit */
function receive(request: IncomingMessage, limit: number, onPart: (part: Buffer) => void): Promise<void> {
  return new Promise((resolve, reject) => {
    let bytes = 0;
    request.on('data', (part: Buffer) => {
      bytes += part.length;
      if (bytes <= limit) onPart(part);
      else if (bytes > limit + DISCARD_BYTES) reject(bodyTooLarge(limit));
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
 * Returns the error for a body that is not the expected JSON, including fields of the wrong type. The message is fixed,
 * because clients of the payment API rely on it.
 *
 * @param detail the specific problem, such as `amount must be text`
 */
export function invalidJson(detail: string): ApiError {
  return new ApiError('JSON_INVALID', 'problems parsing JSON', { detail });
}

/** Returns the value as a JSON object, or throws if it is not one. */
export function asObject(value: unknown): JsonObject {
  if (typeof value !== 'object' || value === null || Array.isArray(value))
    throw invalidJson('a JSON object is expected');
  return value as JsonObject;
}

/** Parses the body as a JSON object. The content type is ignored, because curl sends a different one by default. */
export function parseObject(body: Buffer): JsonObject {
  try {
    return asObject(parseJson(body));
  } catch (error) {
    throw error instanceof JsonTextError ? invalidJson(error.message) : error;
  }
}

/**
 * Refuses unknown fields, so that a misspelled field is not treated as absent.
 *
 * @param where location of the object for the error message, such as `in transfers[1]`
 */
export function refuseUnknownFields(object: JsonObject, known: readonly string[], where = 'here'): void {
  for (const name of Object.keys(object)) {
    if (known.includes(name)) continue;
    const others = known.length === 0 ? 'and no other one' : `only ${known.join(', ')}`;
    const message = `There is no field ${quoted(name)} ${where}, ${others}.`;
    throw invalid(name, 'FIELD_UNKNOWN', message);
  }
}

/** Whether a field is present and null. */
export function isNull(object: JsonObject, field: string): boolean {
  return Object.hasOwn(object, field) && object[field] === null;
}

const EXAMPLES: Readonly<Record<string, string>> = { amount: '"0.50"', user_data: '"42"', metadata: '"dmlw"' };

/**
 * Fields that are exempt from MAX_TEXT_BYTES: record keys and values, and fields whose validators check the size first
 * and have their own error code for it.
 */
const OWN_SIZE_LIMIT = new Set([
  ...['id', 'request_id', 'pending_id', 'reverses', 'name', 'from', 'to', 'amount', 'ledger', 'metadata'],
  ...['value', 'value_base64', 'key', 'key_base64'],
]);

/** Reads a text field. Null is treated as absent. */
export function optionalText(object: JsonObject, field: string): string | undefined {
  const value = Object.hasOwn(object, field) ? object[field] : undefined;
  if (value === undefined || value === null) return undefined;
  if (typeof value !== 'string') throw invalidJson(`${field} must be text, such as ${EXAMPLES[field] ?? '"text"'}`);
  if (value.length > MAX_TEXT_BYTES && !OWN_SIZE_LIMIT.has(field)) throw fieldTooLarge(field, MAX_TEXT_BYTES);
  return value;
}

export function optionalFlag(object: JsonObject, field: string): boolean {
  const value = Object.hasOwn(object, field) ? object[field] : undefined;
  if (value === undefined || value === null) return false;
  if (typeof value !== 'boolean') throw invalidJson(`${field} must be true or false`);
  return value;
}

/** Reads a non-negative safe integer. Null is treated as absent. */
export function optionalInteger(object: JsonObject, field: string): number | undefined {
  const value = Object.hasOwn(object, field) ? object[field] : undefined;
  if (value === undefined || value === null) return undefined;
  if (typeof value !== 'number' || !Number.isSafeInteger(value) || value < 0) {
    throw invalidJson(`${field} must be a whole number, from 0 to 2^53 - 1`);
  }
  return value;
}

/**
 * Reads an unsigned 64-bit integer, given as text because JSON numbers are not exact beyond 2^53. The default is `0`.
 */
export function uint64Text(object: JsonObject, field: string): string {
  const text = optionalText(object, field) ?? '0';
  if (!/^\d{1,20}$/.test(text) || BigInt(text) >= 1n << 64n) {
    throw invalidJson(`${field} must be a whole number as text, such as "42", below 2^64`);
  }
  return text;
}

/** Reads a field in padded base64 (RFC 4648). Returns an empty buffer if the field is absent. */
export function base64Bytes(object: JsonObject, field: string): Buffer {
  const text = optionalText(object, field) ?? '';
  if (text.length % 4 !== 0 || !/^[A-Za-z0-9+/]*={0,2}$/.test(text)) {
    throw invalidJson(`${field} must be base64, such as "dmlw"`);
  }
  return Buffer.from(text, 'base64');
}
