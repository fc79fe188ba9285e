/**
 * Conditional requests (RFC 9110, section 13). Responses keep `Cache-Control: no-store`, so that no browser or proxy keeps
 * anybody's history. A program keeps its own copy, and sends its tag.
 */
import { type PageCondition } from '../../service/history/page-tags';
import { CONSISTENCY_PARAMETERS, fieldTooLarge } from './query';
import { NOT_MODIFIED, type Reply } from './reply';
import { type HttpRequest } from './route';

export const NOT_MODIFIED_RESPONSE = {
  [NOT_MODIFIED]: ['The page has not changed since the response whose `ETag` is in `If-None-Match`.'],
} as const;

/** This leaves room for about a hundred tags. */
const MAX_CONDITION_LENGTH = 4_096;
/** Matches the text of each tag in a list. `If-None-Match` compares weak and strong tags alike. */
const TAG_PATTERN = /"([^"]*)"/g;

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
