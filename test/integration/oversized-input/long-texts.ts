import { testSize } from '../../support/test-size';

/** The size of an oversized text, unless its field has a higher limit. */
export const TEXT_BYTES = testSize(100_000, 1_000_000);

/** Texts of a given size in bytes. A megabyte of each takes minutes if it reaches the wrong function. */
export const LONG_TEXTS: Readonly<Record<string, (bytes: number) => string>> = {
  // Unicode normalization sorts combining marks in quadratic time.
  'combining marks': (bytes) => `aaaa${'\u0301\u0316'.repeat(bytes / 4 - 1)}`,
  // A pattern for decimals may backtrack in quadratic time before it fails at the last character.
  'digits and a letter': (bytes) => `${'9'.repeat(bytes - 1)}x`,
};
