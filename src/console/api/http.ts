/** HTTP calls to the node that the console currently uses. */
import { currentNode, HOME_NODE_URL } from './node';
import { fetchFromOtherNode } from './reach';

const TOKEN_KEY = 'token';
const TIMEOUT_MS = 30_000;
const WRITE_TIMEOUT_MS = 60_000;

/** An error response from the node, or the lack of any response. */
export class CallError extends Error {
  constructor(
    message: string,
    /** HTTP status; 0 if there was no response. */
    readonly status: number,
    readonly code: string,
  ) {
    super(message);
  }

  /** Whether a different access token might succeed. */
  get needsToken(): boolean {
    return this.status === 401 || this.status === 403;
  }

  /** Whether the browser stopped waiting for the response. */
  get isTimeout(): boolean {
    return this.code === 'no_answer_in_time';
  }

  /** Whether a write that failed with this error may still have been applied. */
  get isOutcomeUnknown(): boolean {
    return this.code === 'no_answer' || this.isTimeout || this.status >= 500;
  }
}

/** Whether the error means that the caller is authenticated but lacks a permission. */
export function isForbidden(error: unknown): boolean {
  return error instanceof CallError && error.status === 403;
}

/**
 * Stores the access token until the tab is closed. If `token` is undefined, removes the stored token. Then reloads the
 * page, so that no old data remains.
 */
export function changeToken(token: string | undefined): void {
  if (token === undefined) sessionStorage.removeItem(TOKEN_KEY);
  else sessionStorage.setItem(TOKEN_KEY, token);
  location.reload();
}

export function hasToken(): boolean {
  return sessionStorage.getItem(TOKEN_KEY) !== null;
}

export type Parameters = Readonly<Record<string, string | number | boolean | readonly string[] | undefined>>;

/** Returns a query string with its question mark. Empty parameters are left out. */
export function queryOf(parameters: Parameters): string {
  const pairs = Object.entries(parameters).flatMap(([name, value]) =>
    [value ?? ''].flat().map((item) => [name, String(item)]),
  );
  const query = new URLSearchParams(pairs.filter(([, value]) => value !== '')).toString();
  return query === '' ? '' : `?${query}`;
}

/**
 * Builds the URL path of an API call.
 * @example apiPath(['accounts', name, 'statement'], { page_size: 10 })
 */
export function apiPath(segments: readonly string[], parameters: Parameters = {}): string {
  return `/api/v1/${segments.map(encodeURIComponent).join('/')}${queryOf(parameters)}`;
}

/** Makes a GET request. Resolves to undefined if the object does not exist. */
export function getIfExists<T>(path: string): Promise<T | undefined> {
  return get<T>(path).catch((error: unknown) => {
    if (error instanceof CallError && error.status === 404) return undefined;
    throw error;
  });
}

/** Like `getIfExists`, but also resolves to undefined if the caller may not read the object. */
export function getIfReadable<T>(path: string): Promise<T | undefined> {
  return getIfExists<T>(path).catch((error: unknown) => {
    if (isForbidden(error)) return undefined;
    throw error;
  });
}

function headers(): HeadersInit {
  const token = sessionStorage.getItem(TOKEN_KEY);
  return token === null ? {} : { Authorization: `Bearer ${token}` };
}

async function request(path: string, init: RequestInit, node = currentNode()): Promise<Response> {
  let response: Response;
  try {
    // Cookies and client certificates go only to the node that served the page.
    const options = { ...init, headers: headers(), credentials: 'same-origin' } as const;
    response = await (node === HOME_NODE_URL ? fetch(path, options) : fetchFromOtherNode(node + path, options));
  } catch (error) {
    if (init.signal?.aborted === true) throw error;
    throw new CallError('This node does not answer.', 0, 'no_answer');
  }
  if (response.ok) return response;
  const { message, code } = (await response.json().catch(() => ({}))) as { message?: string; code?: string };
  throw new CallError(message ?? `The node answered with status ${response.status}.`, response.status, code ?? '');
}

export function get<T>(path: string): Promise<T> {
  return getFrom(currentNode(), path, TIMEOUT_MS);
}

/**
 * Makes a GET request to a particular node.
 * @param node base URL of the node; see ./node.ts
 */
export async function getFrom<T>(node: string, path: string, timeoutMs: number): Promise<T> {
  const signal = AbortSignal.timeout(timeoutMs);
  const response = await request(path, { signal }, node).catch(throwAsTimeout);
  return response.json().catch(throwAsTimeout) as Promise<T>;
}

function throwAsTimeout(error: unknown): never {
  if (error instanceof CallError) throw error;
  throw new CallError('This node does not answer in time.', 0, 'no_answer_in_time');
}

/**
 * Sends a write request. The body is sent as JSON unless it is a file. Writes may go only to the node that served the
 * page.
 */
export async function write<T>(path: string, body: object, method: 'POST' | 'PATCH' = 'POST'): Promise<T> {
  if (currentNode() !== HOME_NODE_URL) {
    throw new CallError(
      'The node that served this page is unreachable. To make changes, open the console of another node.',
      0,
      'away',
    );
  }
  const init = {
    method,
    body: body instanceof Blob ? body : JSON.stringify(body),
    signal: AbortSignal.timeout(WRITE_TIMEOUT_MS),
  };
  const response = await request(path, init).catch(throwAsTimeout);
  return response.json().catch(throwAsTimeout) as Promise<T>;
}

/**
 * Maximum number of pages in a download, which is about a million lines. The `ledger statement` command can print more
 * lines.
 */
export const MAX_PAGES = 1_000;

/** Downloads all pages of a response and saves them as one file. */
export async function downloadPages(path: string, name: string): Promise<void> {
  const parts: Blob[] = [];
  for (let token = ''; parts.length === 0 || token !== '';) {
    if (parts.length === MAX_PAGES)
      throw new Error('The export is too large for a browser. Choose a shorter date range.');
    const response = await request(`${path}${token === '' ? '' : `&page_token=${encodeURIComponent(token)}`}`, {});
    parts.push(await response.blob());
    token = response.headers.get('Ledger-Next-Page-Token') ?? '';
  }
  saveAsDownload(new Blob(parts, { type: 'text/csv' }), name);
}

/** Reads a response of any length. Rejects if the response is cut off. */
export async function getText(path: string): Promise<string> {
  return (await request(path, {})).text();
}

/** Saves a response as a file. Nothing is saved if the response is cut off. */
export async function download(path: string, name: string): Promise<void> {
  saveAsDownload(await (await request(path, {})).blob(), name);
}

export function saveAsDownload(content: Blob, name: string): void {
  const url = URL.createObjectURL(content);
  const link = Object.assign(document.createElement('a'), { href: url, download: name });
  link.click();
  URL.revokeObjectURL(url);
}

export interface ServerEvent {
  readonly event: string;
  readonly data: string;
}

/** Reads server-sent events with `fetch`, because EventSource cannot send an access token. */
export async function* events(path: string, signal: AbortSignal): AsyncGenerator<ServerEvent> {
  const response = await request(path, { signal });
  const reader = response.body!.pipeThrough(new TextDecoderStream()).getReader();
  let incompleteBlock = '';
  for (let part = await reader.read(); !part.done; part = await reader.read()) {
    const blocks = (incompleteBlock + part.value).split('\n\n');
    incompleteBlock = blocks.pop() ?? '';
    for (const block of blocks) {
      const fieldValue = (name: string): string => new RegExp(`^${name}: (.*)$`, 'm').exec(block)?.[1] ?? '';
      if (fieldValue('event') !== '') yield { event: fieldValue('event'), data: fieldValue('data') };
    }
  }
}
