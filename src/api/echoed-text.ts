/** Bounds the text of a request where a response or a log line repeats it. */

/** Longer than any valid name or id, so that those are always repeated whole. */
const MAX_ECHOED_LENGTH = 256;

export function shortened(text: string): string {
  if (text.length <= MAX_ECHOED_LENGTH) return text;
  // The cut must not split a surrogate pair.
  return `${text.slice(0, MAX_ECHOED_LENGTH).replace(/\p{Surrogate}$/u, '')}…`;
}
