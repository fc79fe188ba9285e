/** Decodes the short strings of messages. */

/**
 * Ledger codes, shares, label keys, busy accounts and many amounts recur, and comparing their bytes with a recent string
 * is cheaper than the call into C++ that creates a new one. The array's length is a power of two.
 */
const recentTexts = new Array<string>(1024).fill('');
const MAX_RECENT_TEXT_BYTES = 24;
/** Up to this length, building a string in a loop is faster than that call. */
const SHORT_TEXT_BYTES = 6;

/** Decodes a range as UTF-8. */
export function textOf(bytes: Uint8Array, start: number, end: number): string {
  const length = end - start;
  if (length <= 0) return '';
  if (length > MAX_RECENT_TEXT_BYTES) return newText(bytes, start, end);
  let slot = 0;
  for (let at = start; at < end; at++) slot = (slot * 31 + (bytes[at] as number)) & (recentTexts.length - 1);
  const recentText = recentTexts[slot] as string;
  let isSame = recentText.length === length;
  for (let i = 0; isSame && i < length; i++) isSame = recentText.charCodeAt(i) === bytes[start + i];
  if (isSame) return recentText;
  const text = newText(bytes, start, end);
  // The comparison above is only correct for strings with one character per byte.
  if (text.length === length) recentTexts[slot] = text;
  return text;
}

function newText(bytes: Uint8Array, start: number, end: number): string {
  let text = '';
  let at = start;
  if (end - start <= SHORT_TEXT_BYTES)
    for (; at < end && (bytes[at] as number) < 0x80; at++) text += String.fromCharCode(bytes[at] as number);
  if (at === end) return text;
  const buffer = Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  return buffer.toString(undefined, start, end);
}
