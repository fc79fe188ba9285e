/**
 * Patterns of account names, such as `sellers:*:payable`. A `*` matches exactly one non-empty segment between colons.
 */
import { NAME_MAX_BYTES } from '../commands/identifiers';

export const SEPARATOR = ':';
export const WILDCARD = '*';

/**
 * Whether the text is a valid name pattern. A `*` must be a whole segment, so that `sell*` is refused instead of
 * silently matching nothing.
 */
export function isNamePattern(pattern: string): boolean {
  const bytes = Buffer.byteLength(pattern);
  if (bytes === 0 || bytes > NAME_MAX_BYTES || pattern.includes('\0')) return false;
  return pattern.split(SEPARATOR).every((segment) => segment === WILDCARD || !segment.includes(WILDCARD));
}

/** Whether some name may match both patterns, which are given as their segments. */
export function mayOverlap(a: readonly string[], b: readonly string[]): boolean {
  return (
    a.length === b.length && a.every((segment, i) => segment === b[i] || segment === WILDCARD || b[i] === WILDCARD)
  );
}

/** Returns a name that stands for all that match both patterns, because only a `*` matches a `*`. The patterns must overlap. */
export function sharedName(a: readonly string[], b: readonly string[]): string {
  return a.map((segment, i) => (segment === WILDCARD ? b[i] : segment)).join(SEPARATOR);
}

const [SEPARATOR_BYTE, WILDCARD_BYTE] = [SEPARATOR.charCodeAt(0), WILDCARD.charCodeAt(0)];

/** Matches a stored name without decoding it. Both the pattern and the name are in UTF-8. */
export function matchesBytes(pattern: Uint8Array, bytes: Uint8Array, start: number, length: number): boolean {
  const end = start + length;
  let at = start;
  for (let i = 0; i < pattern.length; i++) {
    if (at === end) return false;
    if (pattern[i] !== WILDCARD_BYTE) {
      if (bytes[at++] !== pattern[i]) return false;
    } else if (bytes[at] === SEPARATOR_BYTE) return false;
    else while (at < end && bytes[at] !== SEPARATOR_BYTE) at++;
  }
  return at === end;
}

/** Finds the first of several patterns that matches a name. */
export class PatternList {
  private readonly patterns: readonly (readonly string[])[];

  constructor(patterns: readonly string[]) {
    this.patterns = patterns.map((pattern) => pattern.split(SEPARATOR));
  }

  /** Returns the index of the first pattern that matches the name, or -1 if none does. */
  indexOf(name: string): number {
    const segments = name.split(SEPARATOR);
    return this.patterns.findIndex(
      (pattern) =>
        pattern.length === segments.length &&
        pattern.every((patternSegment, i) =>
          patternSegment === WILDCARD ? segments[i] !== '' : patternSegment === segments[i],
        ),
    );
  }
}
