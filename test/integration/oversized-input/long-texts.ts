import { testSize } from '../../support/test-size';

/** The size of an oversized text, unless its field has a higher limit. */
export const TEXT_BYTES = testSize(100_000, 1_000_000);

/**
 * Generators of pathological strings of a given size in bytes. A megabyte of any of them takes minutes in a function
 * that is not linear.
 */
export const LONG_TEXTS: Readonly<Record<string, (bytes: number) => string>> = {
  // Unicode normalization sorts combining marks in quadratic time.
  'combining marks': (bytes) => `aaaa${'\u0301\u0316'.repeat(bytes / 4 - 1)}`,
  // A pattern for decimals may backtrack in quadratic time before it fails at the last character.
  'digits and a letter': (bytes) => `${'9'.repeat(bytes - 1)}x`,
};
