/** Parses JSON that may have been written by hand, and reports where and why it is invalid. */

/** Invalid JSON. The message says either that the encoding is wrong, or which line has the error. */
export class JsonTextError extends Error {
  override readonly name = 'JsonTextError';
}

/**
 * Maximum length of a text in which a syntax error is located. Searching a text of this length blocks the server for
 * about 10 ms.
 */
const MAX_SEARCHED_LENGTH = 128 * 1024;

const OPENING_BRACE = 0x7b;
const UTF8_DECODER = new TextDecoder('utf-8', { fatal: true });

/** Reads a document, with or without a byte-order mark. Throws JsonTextError. */
export function parseJson(bytes: Buffer): unknown {
  return parseJsonText(decodeJson(bytes));
}

export function parseJsonText(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    throw new JsonTextError(text.length > MAX_SEARCHED_LENGTH ? (error as Error).message : describeSyntaxError(text));
  }
}

export function decodeJson(bytes: Buffer): string {
  const wideEncoding = detectWideEncoding(bytes);
  if (wideEncoding !== undefined) throw new JsonTextError(`it is ${wideEncoding}, not UTF-8`);
  try {
    return UTF8_DECODER.decode(bytes);
  } catch {
    const line = bytes.subarray(0, firstInvalidByte(bytes)).toString('latin1').split('\n').length;
    throw new JsonTextError(`line ${line}: it is not UTF-8, but maybe Windows-1252 or Latin-1`);
  }
}

/**
 * Detects UTF-16 and UTF-32. JSON begins with an ASCII character, so the zero bytes reveal the encoding (RFC 4627, 3).
 */
function detectWideEncoding(bytes: Buffer): string | undefined {
  if (bytes[0] === OPENING_BRACE && bytes[1] !== 0) return undefined;
  const hex = bytes.subarray(0, 4).toString('hex');
  if (/^(?:0000feff|000000[^0]|fffe0000|..000000)/.test(hex)) return 'UTF-32';
  return /^(?:feff|fffe|00..|..00)/.test(hex) ? 'UTF-16' : undefined;
}

function firstInvalidByte(bytes: Buffer): number {
  const textWithReplacements = new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytes);
  return Buffer.byteLength(textWithReplacements.slice(0, textWithReplacements.indexOf('\ufffd')), 'utf8');
}

/** Parser states, each with the description of the expected token for error messages. */
const EXPECTED_TOKEN_TEXTS = {
  value: 'a value',
  'value or end': 'a value or ]',
  name: 'a name in double quotes',
  'name or end': 'a name in double quotes or }',
  colon: 'a colon',
  comma: 'a comma or the end of the list or object',
  nothing: 'nothing more',
};
type ExpectedToken = keyof typeof EXPECTED_TOKEN_TEXTS;

/**
 * Describes the first syntax error in text that is known to be invalid. This is needed because Node.js 20 does not
 * always report the position of the error.
 */
function describeSyntaxError(text: string): string {
  const openBrackets: string[] = [];
  let expected: ExpectedToken = 'value';
  let lastCommaAt = -1;
  for (let at = skipWhitespace(text, 0); ;) {
    const token = tokenAt(text, at);
    const next: ExpectedToken | undefined = isValidToken(token) ? nextState(token, expected, openBrackets) : undefined;
    if (next === undefined) {
      if (lastCommaAt >= 0 && (token === '}' || token === ']'))
        return `line ${lineOf(text, lastCommaAt)}: nothing follows the comma`;
      const foundTokenText = token === '' ? 'the end' : JSON.stringify(token.slice(0, 30));
      return `line ${lineOf(text, at)}: ${EXPECTED_TOKEN_TEXTS[expected]} is expected, not ${foundTokenText}`;
    }
    expected = next;
    lastCommaAt = token === ',' ? at : -1;
    at = skipWhitespace(text, at + token.length);
  }
}

/** Returns the parser state after the token, or undefined if the token is not allowed here. */
function nextState(token: string, expected: ExpectedToken, openBrackets: string[]): ExpectedToken | undefined {
  const stateAfterValue = (): ExpectedToken => (openBrackets.length === 0 ? 'nothing' : 'comma');
  const isEnd = token === (openBrackets.at(-1) === '{' ? '}' : ']');
  if (isEnd && openBrackets.length > 0 && (expected === 'comma' || expected.endsWith('or end'))) {
    openBrackets.pop();
    return stateAfterValue();
  }
  if (expected === 'comma') return token === ',' ? (openBrackets.at(-1) === '{' ? 'name' : 'value') : undefined;
  if (expected === 'colon') return token === ':' ? 'value' : undefined;
  if (expected.startsWith('name')) return token.startsWith('"') ? 'colon' : undefined;
  if (!expected.startsWith('value') || /^[\]},:]?$/.test(token)) return undefined;
  if (token !== '{' && token !== '[') return stateAfterValue();
  openBrackets.push(token);
  return token === '{' ? 'name or end' : 'value or end';
}

/**
 * Returns the token at `at`: punctuation, a string, or a run of other characters. Returns an empty string at the end.
 */
function tokenAt(text: string, at: number): string {
  const first = text[at] ?? '';
  if (first !== '"')
    return '{}[],:'.includes(first) ? first : (/[^\s{}[\],:"]+/y.exec(text.slice(at, at + 100))?.[0] ?? first);
  let end = at + 1;
  while (end < text.length && text[end] !== '"' && text[end] !== '\n') end += text[end] === '\\' ? 2 : 1;
  return text.slice(at, end + 1);
}

function isValidToken(token: string): boolean {
  if ('{}[],:'.includes(token)) return token !== '';
  try {
    JSON.parse(token);
    return true;
  } catch {
    return false;
  }
}

function skipWhitespace(text: string, from: number): number {
  let at = from;
  while (' \t\r\n'.includes(text[at] ?? 'x')) at++;
  return at;
}

function lineOf(text: string, at: number): number {
  return text.slice(0, at).split('\n').length;
}
