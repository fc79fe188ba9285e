/**
 * The header `Idempotency-Key`. Every write either honours or rejects the header, because ignoring the header would
 * make the caller's retries unsafe.
 */
import { isUtf8 } from 'node:buffer';
import { hash } from 'node:crypto';
import { type IncomingMessage } from 'node:http';
import { formatId, normaliseId, TEXT_ID_MAX_BYTES } from '../../ledger/commands/identifiers';
import { type ApiError, invalid } from '../../service/errors';
import { checkIdempotencyKey } from '../../service/ledger/repeated-changes';
import { type JsonObject } from './body';
import { type Route } from './route';

const IDEMPOTENCY_HEADER = 'Idempotency-Key';

/**
 * Returns the idempotency key of a write, or undefined if it has none. Throws INVALID_ARGUMENT if the call cannot
 * honour it.
 */
export function idempotencyKeyOf(request: IncomingMessage, route: Route): string | undefined {
  if (request.headers['idempotency-key'] === undefined || route.method === 'GET') return undefined;
  if (route.idempotencyKey === undefined && !route.isChange) {
    const message = `This request does not take the header ${IDEMPOTENCY_HEADER}. Send it without the header.`;
    throw invalid(IDEMPOTENCY_HEADER, 'IDEMPOTENCY_KEY_NOT_SUPPORTED', message);
  }
  const [value = '', ...more] = request.headersDistinct['idempotency-key'] ?? [];
  if (more.length > 0) throw invalidIdempotencyKey(`Give ${IDEMPOTENCY_HEADER} only once.`);
  // Node.js reads a header as Latin-1, which is what browsers send. Most other clients send UTF-8.
  const bytes = Buffer.from(value, 'latin1');
  const text = isUtf8(bytes) ? bytes.toString('utf8') : value;
  // Accept the key with or without quotes. The IETF draft for this header requires quotes, but most clients omit them.
  const key = /^"((?:[^"\\]|\\["\\])*)"$/.exec(text)?.[1]?.replace(/\\(.)/g, '$1') ?? text;
  checkIdempotencyKey(key);
  return key;
}

/** Returns the id that a key stands for. A key that is too long for an id, or for a record's key, is hashed. */
function idOfKey(key: string): string {
  return Buffer.byteLength(key) <= TEXT_ID_MAX_BYTES ? key : hash('sha256', key);
}

/** Returns the body with the key as its id. Throws INVALID_ARGUMENT if the body has a different id. */
export function withIdempotencyKey(
  body: JsonObject,
  field: NonNullable<Route['idempotencyKey']>,
  key: string | undefined,
): JsonObject {
  if (key === undefined) return body;
  const bodyValue = body[field] ?? '';
  // A field of the wrong type is reported later, when the body is validated.
  if (typeof bodyValue !== 'string') return body;
  const [id, isRecord] = [idOfKey(key), field === 'idempotency_key'];
  if (!isRecord && normaliseId(id) === undefined)
    throw invalidIdempotencyKey(
      `${IDEMPOTENCY_HEADER} must not be the nil or the max UUID. Give each request its own key.`,
    );
  if (bodyValue === '') return { ...body, [field]: id };
  if (bodyValue === key || (!isRecord && canonicalId(bodyValue) === canonicalId(id))) return body;
  throw invalidIdempotencyKey(
    `${IDEMPOTENCY_HEADER} and ${field} differ. Give only one of them, or the same value in both.`,
  );
}

/** Returns the name under which a body has its id, or `usual` if it has none. */
export function idFieldOf(body: JsonObject, usual: 'id' | 'request_id'): 'id' | 'request_id' {
  return ([usual, 'id', 'request_id'] as const).find((name) => (body[name] ?? '') !== '') ?? usual;
}

/** Returns the id of a write, which may be given under either name. It is empty if there is none. */
export function idOfBody({ id, request_id }: { readonly id: string; readonly request_id: string }): string {
  if (id === '' || request_id === '' || canonicalId(id) === canonicalId(request_id)) return id || request_id;
  throw invalid('id', 'ID_INVALID', 'id and request_id differ. Give only one of them, or the same value in both.');
}

/** Normalises an id for comparison, because a UUID has several spellings. */
function canonicalId(text: string): string {
  const id = normaliseId(text);
  return id === undefined ? text : formatId(id);
}

export function invalidIdempotencyKey(message: string): ApiError {
  return invalid(IDEMPOTENCY_HEADER, 'IDEMPOTENCY_KEY_INVALID', message);
}
