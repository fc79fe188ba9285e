/** The forms in which a statement and the ledger can name the same payment. */

/** Banks change the letter case of references, and some drop their punctuation. */
export function comparable(reference: string): string {
  return reference
    .normalize('NFKC')
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}]+/gu, '');
}

/** Returns the whole text, its cells, and its words. A colon or a plus sign may be part of a reference, or introduce one. */
export function referencesIn(text: string): string[] {
  const parts = [/[\t,;"]+/, /[\s,;/#=()"]+/, /[\s,;/#=()":+]+/].flatMap((separator) => text.split(separator));
  return [...new Set([text, ...parts])].map(comparable).filter(Boolean);
}
