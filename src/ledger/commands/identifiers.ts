/** Normalises ids, account names and ledger codes. The API does this before anything reaches the log. */

/** Maximum length of a text id, in UTF-8 bytes. */
export const TEXT_ID_MAX_BYTES = 64;
/** Maximum length of an account name, in UTF-8 bytes. */
export const NAME_MAX_BYTES = 128;
/** Maximum length of a name before white space is trimmed, in UTF-16 code units. */
const PADDED_NAME_MAX_LENGTH = 4096;
/**
 * Maximum length of a name before Unicode normalisation. NFC produces at least two UTF-8 bytes for every three UTF-16
 * code units of input, so text above this limit can never become a valid name. Such text is refused early, because
 * normalising takes time quadratic in the number of combining marks.
 */
const DECOMPOSED_NAME_MAX_LENGTH = 2 * NAME_MAX_BYTES;

/**
 * A transfer's id: either the 16 bytes of a UUID, in the order in which they appear in its text form, or a text that is
 * not a UUID.
 */
export type TransferId =
  | { readonly kind: 'uuid'; readonly bytes: Buffer }
  | { readonly kind: 'text'; readonly text: string };

// Matches the text form of RFC 9562 in upper or lower case. Like most UUID parsers, it also accepts the forms without
// hyphens, in braces, and as a URN.
const UUID_BODY = '([0-9a-f]{8})(-?)([0-9a-f]{4})\\2([0-9a-f]{4})\\2([0-9a-f]{4})\\2([0-9a-f]{12})';
const UUID = new RegExp(`^(?:urn:uuid:)?${UUID_BODY}$|^\\{${UUID_BODY.replaceAll('\\2', '\\8')}\\}$`, 'i');
export const UUID_TEXT_LENGTH = 36;
const HYPHEN = 0x2d;
const HEX_DIGITS = '0123456789abcdef';
const HEX_CODES = Uint8Array.from(HEX_DIGITS, (digit) => digit.charCodeAt(0));
/** The characters of the UUID that `formatUuid` is working on. */
const scratchUuidCharCodes = Array.from({ length: 36 }, () => HYPHEN);
/** The value of each ASCII character as a hexadecimal digit, or -1 if it is not one. */
const HEX_VALUES = Int8Array.from({ length: 128 }, (_, code) =>
  HEX_DIGITS.indexOf(String.fromCharCode(code).toLowerCase()),
);
const LONE_SURROGATE = /\p{Surrogate}/u;
/** Matches ASCII text without spaces or control characters. Normalisation leaves such text unchanged. */
const VISIBLE_ASCII = /^[!-~]+$/;
const LEDGER_CODE = /^[A-Za-z0-9_.-]{1,32}$/;
const STREAM_NAME = /^[A-Za-z0-9_.-]{1,128}$/;

/**
 * Returns the 16 bytes of a UUID in any accepted form, including the nil and max UUIDs, or undefined for other text.
 */
export function parseUuid(text: string): Buffer | undefined {
  if (text.length === 36) return parseHyphenatedUuid(text);
  if (text.length < 32 || text.length > 45 || !UUID.test(text)) return undefined;
  const bytes = Buffer.allocUnsafe(16);
  // Parse from the end, because the forms differ only in their prefix, their hyphens and a closing brace.
  for (let i = 15, at = text.length - 1; i >= 0; i--, at -= 2) {
    if (text[at] === '-' || text[at] === '}') at--;
    bytes[i] = hexDigit(text.charCodeAt(at - 1)) * 16 + hexDigit(text.charCodeAt(at));
  }
  return bytes;
}

/** Parses the usual hyphenated form of a UUID in one pass. No other accepted form has 36 characters. */
function parseHyphenatedUuid(text: string): Buffer | undefined {
  const bytes = Buffer.allocUnsafe(16);
  for (let i = 0, at = 0; i < 16; i++, at += 2) {
    if (isAfterHyphen(i) && text.charCodeAt(at++) !== HYPHEN) return undefined;
    const byte = ((HEX_VALUES[text.charCodeAt(at)] ?? -1) << 4) | (HEX_VALUES[text.charCodeAt(at + 1)] ?? -1);
    if (byte < 0) return undefined;
    bytes[i] = byte;
  }
  return bytes;
}

/**
 * Parses the usual form of a UUID from ASCII bytes into `target`. Returns false for anything else, or a reserved UUID.
 */
export function readUuidBytes(source: Uint8Array, start: number, length: number, target: Uint8Array): boolean {
  if (length !== 36) return false;
  for (let i = 0, at = start; i < 16; i++, at += 2) {
    if (isAfterHyphen(i) && source[at++] !== HYPHEN) return false;
    const byte = ((HEX_VALUES[source[at] as number] ?? -1) << 4) | (HEX_VALUES[source[at + 1] as number] ?? -1);
    if (byte < 0) return false;
    target[i] = byte;
  }
  return !isReservedUuid(target);
}

/** Returns the value of a hexadecimal digit. The character must be one of 0-9, a-f and A-F. */
function hexDigit(code: number): number {
  return code <= 0x39 ? code - 0x30 : (code | 0x20) - 0x57;
}

/** Formats a UUID in lower case with hyphens. */
export function formatUuid(bytes: Uint8Array): string {
  for (let i = 0, at = 0; i < 16; i++, at += 2) {
    if (isAfterHyphen(i)) at++;
    const byte = bytes[i] as number;
    scratchUuidCharCodes[at] = HEX_DIGITS.charCodeAt(byte >>> 4);
    scratchUuidCharCodes[at + 1] = HEX_DIGITS.charCodeAt(byte & 0x0f);
  }
  // Build the string in one call. Concatenation would allocate a string for each part, and one more when the result is
  // first read.
  return String.fromCharCode(...scratchUuidCharCodes);
}

/** Like `formatUuid`, but reads the 16 bytes at `start` and writes the text to `target` as ASCII. */
export function writeUuidText(bytes: Uint8Array, target: Uint8Array, start = 0): void {
  for (let i = 0, at = 0; i < 16; i++, at += 2) {
    if (isAfterHyphen(i)) target[at++] = HYPHEN;
    const byte = bytes[start + i] as number;
    target[at] = HEX_CODES[byte >>> 4] as number;
    target[at + 1] = HEX_CODES[byte & 0x0f] as number;
  }
}

function isAfterHyphen(byteIndex: number): boolean {
  return byteIndex === 4 || byteIndex === 6 || byteIndex === 8 || byteIndex === 10;
}

/**
 * Whether this is the nil or the max UUID. Both are reserved, because many programs use them to mean "no id" (RFC 9562,
 * 5.9 and 5.10).
 */
function isReservedUuid(bytes: Uint8Array): boolean {
  const first = bytes[0];
  return (first === 0 || first === 0xff) && bytes.every((byte) => byte === first);
}

/**
 * Parses an id supplied by a caller. All notations of a UUID yield the same id. Any other text of 1 to 64 bytes is used
 * as it is. Returns undefined if the text is not a valid id (`id_invalid`).
 */
export function normaliseId(text: string): TransferId | undefined {
  const uuid = parseUuid(text);
  if (uuid !== undefined) return isReservedUuid(uuid) ? undefined : { kind: 'uuid', bytes: uuid };
  return isStorableText(text, TEXT_ID_MAX_BYTES) ? { kind: 'text', text } : undefined;
}

/** The canonical text of an id. `normaliseId` turns it back into the same id. */
export function formatId(id: TransferId): string {
  return id.kind === 'uuid' ? formatUuid(id.bytes) : id.text;
}

/** Returns the account's name. If the account is given by handle, returns `#` followed by the handle. */
export function formatAccountRef(account: { readonly name: string } | { readonly handle: number }): string {
  return 'name' in account ? account.name : `#${account.handle}`;
}

/** Returns a string that is unique to the id, for use as a Map key. This is several times cheaper than `formatId`. */
export function mapKeyOf(id: TransferId): string {
  // The key of a UUID has only characters below U+0100, so the prefix keeps the key of a text id distinct from it.
  return id.kind === 'uuid' ? id.bytes.toString('latin1') : `\u0100${id.text}`;
}

/**
 * Normalises an account name: NFC, no white space at either end, 1 to 128 bytes. Undefined if the name is not valid.
 *
 * Only the API may do this, not the state machine: the rules for NFC and white space depend on the Unicode version of
 * the runtime, so two nodes could get different results.
 */
export function normaliseName(text: string): string | undefined {
  if (text.length <= NAME_MAX_BYTES && VISIBLE_ASCII.test(text)) return text;
  if (text.length > PADDED_NAME_MAX_LENGTH) return undefined;
  const trimmed = text.trim();
  if (trimmed.length > DECOMPOSED_NAME_MAX_LENGTH || LONE_SURROGATE.test(trimmed)) return undefined;
  const name = trimmed.normalize('NFC').trim();
  return isStorableText(name, NAME_MAX_BYTES) ? name : undefined;
}

export function isLedgerCode(text: string): boolean {
  return LEDGER_CODE.test(text);
}

/** Whether the text is a valid name for a named stream. The default stream's empty name does not qualify. */
export function isStreamName(text: string): boolean {
  return STREAM_NAME.test(text);
}

/**
 * Whether a text can be stored in UTF-8 and in every database. The text must not be empty or longer than `maxBytes`,
 * and must contain neither U+0000 nor unpaired surrogates.
 */
function isStorableText(text: string, maxBytes: number): boolean {
  // A text has at least as many UTF-8 bytes as UTF-16 code units, so checking `length` first rejects long texts
  // cheaply.
  if (text.length === 0 || text.length > maxBytes || text.includes('\0') || LONE_SURROGATE.test(text)) return false;
  return Buffer.byteLength(text, 'utf8') <= maxBytes;
}
