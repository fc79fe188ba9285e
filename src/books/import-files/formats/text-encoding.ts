/** Detects the encoding of an input file and converts it to UTF-8. */
import { createReadStream } from 'node:fs';
import { pipeline, Readable, Transform } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { UsageError } from '../../../errors/command-errors';

const BLOCK_BYTES = 256 * 1024;
const UTF8 = 'utf-8';

/** Magic numbers of unsupported file types, each with advice for the user. */
const BINARY_SIGNATURES: readonly (readonly [string, string])[] = [
  ['d0cf11e0', 'is an old or a protected workbook: save it as .xlsx without a password'],
  ['25504446', 'is a PDF'],
  ['504b0304', 'is a zip archive or a workbook in gzip: unpack it'],
  ['1f8b', 'is compressed with gzip twice: unpack it'],
  ['28b52ffd', 'is compressed with Zstandard: unpack it, or use gzip'],
  ['425a68', 'is compressed with bzip2: unpack it, or use gzip'],
  ['fd377a585a', 'is compressed with xz: unpack it, or use gzip'],
  ['377abcaf', 'is a 7z archive: unpack it'],
  ['52617221', 'is a RAR archive: unpack it'],
  ['0000feff', 'is UTF-32: save it as UTF-8'],
  ['fffe0000', 'is UTF-32: save it as UTF-8'],
];

/** How to read a file. */
export interface FileEncoding {
  readonly isGzip: boolean;
  /** A label of the WHATWG Encoding Standard. */
  readonly encoding: string;
}

/**
 * Detects the encoding of a file. A byte-order mark is used if there is one, but UTF-16 is also recognized without a
 * mark. Windows-1252 is chosen if nothing else fits. If the encoding is ambiguous, throws a UsageError that names the
 * line and suggests `--encoding`.
 *
 * @param requested the value of `--encoding`. As on the web, a UTF-8 byte-order mark overrides this value.
 */
export async function detectEncoding(file: string, requested: string | undefined): Promise<FileEncoding> {
  const head = await beginningOf(file, false);
  const isGzip = head[0] === 0x1f && head[1] === 0x8b;
  const firstBytes = isGzip ? await beginningOf(file, true) : head;
  const hex = firstBytes.subarray(0, 8).toString('hex');
  const binarySignature = BINARY_SIGNATURES.find(([magic]) => hex.startsWith(magic));
  if (binarySignature) throw new UsageError(`import: ${file} ${binarySignature[1]}`);
  if (requested !== undefined)
    return { isGzip, encoding: hex.startsWith('efbbbf') ? UTF8 : canonicalEncodingName(requested) };
  const utf16Encoding = detectUtf16(firstBytes);
  if (utf16Encoding !== undefined) return { isGzip, encoding: utf16Encoding };
  return { isGzip, encoding: await detectUtf8OrWindows1252(file, isGzip, declaredEncodingOf(firstBytes)) };
}

/** Returns the encoding named by an XML declaration or an OFX header, unless it is UTF-8. */
function declaredEncodingOf(firstBytes: Buffer): string | undefined {
  const head = firstBytes.subarray(0, 512).toString('latin1');
  const [, xml, ofx] = /^<\?xml[^>]*encoding=["']([\w-]+)|^\s*OFXHEADER[^<]*CHARSET:\s*([\w-]+)/i.exec(head) ?? [];
  const [, page, part] = /^(?:windows-|cp)?(125\d)$|8859-(\d+)$/i.exec(xml ?? ofx ?? '') ?? [];
  if (page !== undefined) return canonicalEncodingName(`windows-${page}`);
  return part === undefined ? undefined : canonicalEncodingName(`iso-8859-${part}`);
}

async function beginningOf(file: string, isGzip: boolean): Promise<Buffer> {
  for await (const part of rawBytes(file, isGzip) as AsyncIterable<Buffer>) return part;
  return Buffer.alloc(0);
}

function canonicalEncodingName(name: string): string {
  try {
    return new TextDecoder(name).encoding;
  } catch {
    throw new UsageError(`--encoding: "${name}" is unknown: use utf-8, utf-16le, windows-1252 or another WHATWG label`);
  }
}

/** Detects UTF-16 by its byte-order mark, or by a zero byte in each of the first characters. */
function detectUtf16(firstBytes: Buffer): string | undefined {
  const byteOrderMark = firstBytes.subarray(0, 2).toString('hex');
  if (byteOrderMark === 'fffe') return 'utf-16le';
  if (byteOrderMark === 'feff') return 'utf-16be';
  const bytePairCount = Math.min(8, Math.floor(firstBytes.length / 2));
  if (bytePairCount < 4) return undefined;
  const hasZerosAt = (odd: 0 | 1): boolean =>
    Array.from({ length: bytePairCount }).every((_, i) => firstBytes[2 * i + odd] === 0);
  if (hasZerosAt(1) && !hasZerosAt(0)) return 'utf-16le';
  return hasZerosAt(0) && !hasZerosAt(1) ? 'utf-16be' : undefined;
}

/**
 * Bytes that are the same letter in all Latin Windows code pages: ÄÖÜäöüßÉé. If such a byte is next to an ASCII letter,
 * it cannot be a Cyrillic or Greek letter either.
 */
const COMMON_LATIN_BYTES = new Set([0xc4, 0xd6, 0xdc, 0xe4, 0xf6, 0xfc, 0xdf, 0xc9, 0xe9]);

async function detectUtf8OrWindows1252(file: string, isGzip: boolean, declared: string | undefined): Promise<string> {
  const utf8Decoder = new TextDecoder(UTF8, { fatal: true });
  let isUtf8 = true;
  let isCommonLatin = true;
  let previousByte = 0;
  let line = 1;
  let firstNonAscii: { line: number; text: string } | undefined;
  for await (const part of rawBytes(file, isGzip) as AsyncIterable<Buffer>) {
    if (isUtf8) {
      try {
        utf8Decoder.decode(part, { stream: true });
      } catch {
        isUtf8 = false;
      }
    }
    for (let i = 0; i < part.length && (isCommonLatin || !firstNonAscii); i++) {
      const byte = part[i] as number;
      if (byte === 0x0a) line++;
      if (byte >= 0x80) {
        const next = part[i + 1] ?? 0;
        isCommonLatin &&= COMMON_LATIN_BYTES.has(byte) && (isLetter(previousByte) || isLetter(next));
        firstNonAscii ??= { line, text: wordAround(part, i) };
      }
      previousByte = byte;
    }
  }
  try {
    if (isUtf8) utf8Decoder.decode();
  } catch {
    isUtf8 = false;
  }
  if (isUtf8) return UTF8;
  if (declared !== undefined) return declared;
  if (isCommonLatin) return 'windows-1252';
  const advice = `if line ${firstNonAscii?.line} has ${JSON.stringify(firstNonAscii?.text)}, add --encoding windows-1252`;
  throw new UsageError(`import: the file is not UTF-8: save it as UTF-8, or name its encoding: ${advice}`);
}

function isLetter(byte: number): boolean {
  const lowerCaseByte = byte | 0x20;
  return lowerCaseByte >= 0x61 && lowerCaseByte <= 0x7a;
}

function wordAround(bytes: Buffer, at: number): string {
  const isWordByte = (byte: number | undefined): boolean => byte !== undefined && (byte >= 0x80 || isLetter(byte));
  let [from, to] = [at, at];
  while (isWordByte(bytes[from - 1]) && at - from < 30) from--;
  while (isWordByte(bytes[to]) && to - at < 30) to++;
  // Without `stream`, Node 20 decodes Windows-1252 as Latin-1.
  return new TextDecoder('windows-1252').decode(bytes.subarray(from, to), { stream: true });
}

function rawBytes(file: string, isGzip: boolean): Readable {
  const bytes = createReadStream(file, { highWaterMark: BLOCK_BYTES });
  return isGzip ? Readable.from(unpacked(file, bytes), { objectMode: false }) : bytes;
}

async function* unpacked(file: string, bytes: Readable): AsyncGenerator<Buffer> {
  try {
    // The callback can be empty, because errors are also thrown to the consumer of the returned stream.
    yield* pipeline(bytes, createGunzip({ chunkSize: BLOCK_BYTES }), () => undefined) as AsyncIterable<Buffer>;
  } catch (error) {
    throw new UsageError(`import: ${file} is damaged or not complete: ${(error as Error).message}`);
  }
}

/** Returns up to the first 64 KiB of the file as text. */
export async function headOf(file: string, encoding: FileEncoding): Promise<string> {
  for await (const part of openAsUtf8(file, encoding) as AsyncIterable<Buffer>) {
    if (part.length > 0) return part.subarray(0, 64 * 1024).toString('utf8');
  }
  return '';
}

/** Opens the file as a UTF-8 stream. A file that is already UTF-8 is passed through unchanged. */
export function openAsUtf8(file: string, options: FileEncoding, hasMacLines = false): Readable {
  const text = openDecoded(file, options);
  if (!hasMacLines) return text;
  const lines = new Transform({
    transform: (part: Buffer, _, done) =>
      done(null, Buffer.from(part.toString('latin1').replaceAll('\r', '\n'), 'latin1')),
  });
  return pipeline(text, lines, () => undefined);
}

function openDecoded(file: string, { encoding, isGzip }: FileEncoding): Readable {
  const bytes = rawBytes(file, isGzip);
  if (encoding === UTF8) return bytes;
  const decoder = new TextDecoder(encoding);
  const text = new Transform({
    transform: (part: Buffer, _, done) => done(null, Buffer.from(decoder.decode(part, { stream: true }), 'utf8')),
    flush: (done) => done(null, Buffer.from(decoder.decode(), 'utf8')),
  });
  return pipeline(bytes, text, () => undefined);
}
