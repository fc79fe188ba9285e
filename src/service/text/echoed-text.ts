/** Truncates request text that is echoed in a response or a log line. */

/**
 * Maximum length of echoed text. It is longer than any valid name or id, so valid names and ids are never truncated.
 */
const MAX_ECHOED_LENGTH = 256;

export function truncateEcho(text: string): string {
  if (text.length <= MAX_ECHOED_LENGTH) return text;
  // The cut must not split a surrogate pair.
  return `${text.slice(0, MAX_ECHOED_LENGTH).replace(/\p{Surrogate}$/u, '')}…`;
}
