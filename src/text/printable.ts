/** Control characters, line separators, and characters that change the direction of text. */
const UNPRINTABLE_PATTERN = /[\p{Cc}\p{Zl}\p{Zp}\u202a-\u202e\u2066-\u2069]/gu;
const SHORT_ESCAPES: Readonly<Record<string, string>> = { '\t': '\\t', '\n': '\\n', '\r': '\\r' };

/** Escapes unprintable characters, so that a user-supplied name cannot break a table or control the terminal. */
export function printable(text: string): string {
  return text.replace(
    UNPRINTABLE_PATTERN,
    (character) => SHORT_ESCAPES[character] ?? `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}
