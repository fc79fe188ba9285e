/**
 * Gives each money request an id, so that the request cannot pay twice. The id is remembered until the node has
 * answered. A repeated request therefore gets the same id, even after its dialog was closed or the page was reloaded.
 */
import { toHex } from '../format/text';

const KEY_PREFIX = 'unanswered ';
const REQUEST_PREFIX = 'request ';

/** Returns a version 7 UUID, because a ledger with `--dedup-age` accepts only ids that contain a timestamp. */
function newId(): string {
  const random = toHex(crypto.getRandomValues(new Uint8Array(9)));
  const time = Date.now().toString(16).padStart(12, '0');
  return `${time.slice(0, 8)}-${time.slice(8)}-7${random.slice(0, 3)}-8${random.slice(3, 6)}-${random.slice(6)}`;
}

/**
 * Returns the id for a request.
 * @param content the request without its id
 */
export function idFor(content: string): string {
  return sessionStorage.getItem(KEY_PREFIX + content) ?? newId();
}

/** Returns the request that was sent under an id and has no answer yet. */
export function unansweredRequest<Request>(id: string): Request | undefined {
  const text = sessionStorage.getItem(REQUEST_PREFIX + id);
  return text === null ? undefined : (JSON.parse(text) as Request);
}

export function rememberId(content: string, id: string, request: object): void {
  sessionStorage.setItem(REQUEST_PREFIX + id, JSON.stringify(request));
  sessionStorage.setItem(KEY_PREFIX + content, id);
}

export function forgetId(content: string): void {
  sessionStorage.removeItem(REQUEST_PREFIX + idFor(content));
  sessionStorage.removeItem(KEY_PREFIX + content);
}
