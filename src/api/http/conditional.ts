/**
 * Conditional requests (RFC 9110, section 13). Responses keep `Cache-Control: no-store`, so that no browser or proxy keeps
 * anybody's history. A program keeps its own copy, and sends its tag.
 */
import { type IncomingMessage } from 'node:http';
import { invalid } from '../../service/errors';
import { type PageCondition } from '../../service/history/page-tags';
import { CONSISTENCY_PARAMETERS, fieldTooLarge, quoteTruncated } from './query';
import { NOT_MODIFIED, type Reply } from './reply';
import { type HttpRequest, type Route } from './route';

export const NOT_MODIFIED_RESPONSE = {
  [NOT_MODIFIED]: ['The page has not changed since the response whose `ETag` is in `If-None-Match`.'],
} as const;

/** This leaves room for about a hundred tags. */
const MAX_CONDITION_LENGTH = 4_096;
/** Matches the text of each tag in a list. `If-None-Match` compares weak and strong tags alike. */
const TAG_PATTERN = /"([^"]*)"/g;

/** The headers with which callers of other APIs restrict a write, each with what to do instead. */
const UNSUPPORTED_ON_WRITES: readonly (readonly [name: RegExp, advice: string])[] = [
  [/^if(?:-|$)/, 'A payment takes its conditions in the field "if".'],
  [/^(?!idempotency-key$)(?:x-)?idempoten|^repeatability-request-id$/, 'Use the header Idempotency-Key.'],
  [/^(?:x-)?dry-?run$/, 'A transaction takes the field "dry_run".'],
  [/^x-(?:http-method(?:-override)?|method-override)$/, 'Send the request with the method that you mean.'],
  [/^content-range$/, 'Send the whole body in one request.'],
];

/**
 * Refuses a header on which the caller relies, but which the node would ignore. A read accepts the headers of caches and
 * resumed downloads, because the whole current response is a right answer to them. It is no right answer to `If-Match`,
 * which never matches a weak tag.
 */
export function refuseUnsupportedHeaders({ headers }: IncomingMessage, { method, path }: Route): void {
  const refuse = (name: string, advice: string): never => {
    const message = `This request does not take the header ${quoteTruncated(name)}, so nothing was done. ${advice}`;
    throw invalid(name, 'HEADER_NOT_SUPPORTED', message);
  };
  if (method === 'GET') {
    if ((headers['if-match'] ?? '*') !== '*' && path.startsWith('/api/'))
      refuse('if-match', 'To learn whether a page has changed, send its tag as If-None-Match.');
    return;
  }
  for (const name in headers) {
    for (const [pattern, advice] of UNSUPPORTED_ON_WRITES) if (pattern.test(name)) refuse(name, advice);
  }
}

/** @param variant what decides the response's text, apart from its rows and the query string */
export function conditionOf({ query, ifNoneMatch = '' }: HttpRequest, variant: string): PageCondition {
  if (ifNoneMatch.length > MAX_CONDITION_LENGTH) throw fieldTooLarge('If-None-Match', MAX_CONDITION_LENGTH);
  // These parameters only say how recent the page has to be.
  const parameters = [...query].filter(([name]) => !Object.hasOwn(CONSISTENCY_PARAMETERS, name));
  return {
    representation: JSON.stringify([variant, process.versions['tz'], parameters]),
    knownTags: Array.from(ifNoneMatch.matchAll(TAG_PATTERN), ([, tag = '']) => tag),
  };
}

/** Whether the caller wants no page at all, if there is one. */
export function matchesAnyTag({ ifNoneMatch }: HttpRequest): boolean {
  return ifNoneMatch === '*';
}

/** Tags are weak, because the position in a page advances while its rows stay the same. */
export function tagHeaders(tag: string | undefined): Readonly<Record<string, string>> {
  return tag === undefined ? {} : { ETag: `W/"${tag}"` };
}

export function notModified(tag: string | undefined): Reply<string> {
  return { status: NOT_MODIFIED, body: '', headers: tagHeaders(tag) };
}
