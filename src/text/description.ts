import { isUtf8 } from 'node:buffer';

/** Returns metadata as one line of text, or an empty string if the metadata is binary. */
export function descriptionOf(metadata: Buffer): string {
  const text = isUtf8(metadata) ? metadata.toString('utf8').replaceAll(/\s+/g, ' ').trim() : '';
  return /\p{Cc}/u.test(text) ? '' : text;
}
