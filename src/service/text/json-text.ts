/** Reads small documents, such as JSON that may have been written by hand. */
import { isUtf8 } from 'node:buffer';

/** The message says that the encoding is wrong, or why the JSON is invalid. */
export class JsonTextError extends Error {
  override readonly name = 'JsonTextError';
}

const UTF8_DECODER = new TextDecoder();

/** Throws JsonTextError. */
export function parseJsonText(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    // V8 quotes the text around an unexpected token, which may be a secret.
    throw new JsonTextError((error as Error).message.replace(/, (?:\.\.\.)?".* is not valid JSON$/s, ''));
  }
}

/** Decodes a document, with or without a byte-order mark. Throws JsonTextError. */
export function decodeDocument(bytes: Buffer): string {
  // The ASCII characters of UTF-16 would decode, with NUL characters between them.
  if (!isUtf8(bytes) || bytes.subarray(0, 2).includes(0)) throw new JsonTextError('it is not UTF-8');
  return UTF8_DECODER.decode(bytes);
}
