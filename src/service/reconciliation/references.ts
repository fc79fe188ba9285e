/** Extracts and normalizes the references by which a bank statement and the ledger can identify the same payment. */

/** Normalizes a reference for comparison, because banks change its letter case and some drop its punctuation. */
export function normaliseReference(reference: string): string {
  return reference
    .normalize('NFKC')
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}]+/gu, '');
}

/**
 * Returns the possible references in a text: the whole text, its cells, and its words. A colon or a plus sign may
 * belong to a reference, or may just separate the reference from the text before it.
 */
export function extractReferences(text: string): string[] {
  const parts = [/[\t,;"]+/, /[\s,;/#=()"]+/, /[\s,;/#=()":+]+/].flatMap((separator) => text.split(separator));
  return [...new Set([text, ...parts])].map(normaliseReference).filter(Boolean);
}
