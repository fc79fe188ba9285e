/** Decodes the short strings of messages. */

/**
 * Ledger codes, shares, label keys, busy accounts and many amounts recur, and comparing their bytes with a recent string
 * is cheaper than the call into C++ that creates a new one. The array's length is a power of two.
 */
const recentTexts = new Array<string>(512).fill('');
const MAX_RECENT_TEXT_BYTES = 23;
/** The length and the bytes of each recent string. */
const recentBytes = new Uint8Array(recentTexts.length * (1 + MAX_RECENT_TEXT_BYTES));
/** Up to this length, building a string in a loop is faster than that call. */
const SHORT_TEXT_BYTES = 6;

/** Decodes a range as UTF-8. */
export function textOf(bytes: Uint8Array, start: number, end: number): string {
  const length = end - start;
  if (length <= 0) return '';
  if (length > MAX_RECENT_TEXT_BYTES) return newText(bytes, start, end);
  // A few bytes are enough to choose the slot, because all of them are compared afterwards.
  const sample = (bytes[start]! << 24) | (bytes[start + (length >>> 1)]! << 16) | (bytes[end - 1]! << 8) | length;
  const slot = (Math.imul(sample, 0x9e3779b1) >>> 23) & (recentTexts.length - 1);
  const at = slot * (1 + MAX_RECENT_TEXT_BYTES) + 1;
  let same = 0;
  while (same < length && recentBytes[at + same] === bytes[start + same]) same++;
  if (same === length && recentBytes[at - 1] === length) return recentTexts[slot]!;
  recentBytes[at - 1] = length;
  for (let i = same; i < length; i++) recentBytes[at + i] = bytes[start + i]!;
  return (recentTexts[slot] = newText(bytes, start, end));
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
