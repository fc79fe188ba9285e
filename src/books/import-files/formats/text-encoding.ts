/**
 * Decodes an input file. Its encoding is stated and never guessed, and no byte is replaced, because the ids of rows
 * derive from their text.
 */
import { createReadStream } from 'node:fs';
import { pipeline, Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { UsageError } from '../../../errors/command-errors';
import { errorCode } from '../../../platform/error-text';
import { MissingOptions, missingOption } from '../needs';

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

const BYTE_ORDER_MARKS = [
  ['efbbbf', UTF8],
  ['fffe', 'utf-16le'],
  ['feff', 'utf-16be'],
] as const;
const XML_DECLARATION_PATTERN = /^\s*<\?xml[^>]*encoding\s*=\s*["']([\w-]+)/i;
const OFX_HEADER_PATTERN = /^\s*OFXHEADER(?![^<]*ENCODING:\s*UTF-8)[^<]*CHARSET:\s*([\w-]*\d)/i;
/** No text has these controls, but a code page decodes the bytes of another one to them. */
const C1_CONTROL_PATTERN = /[\x80-\x9f]/;

const COMMON_CODE_PAGES = [
  ...Array.from({ length: 9 }, (_, i) => `windows-125${i}`),
  ...'windows-874 iso-8859-2 iso-8859-5 iso-8859-7 iso-8859-15 koi8-r ibm866 macintosh'.split(' '),
];
/** Each text has up to a hundred other readings. A misread export has garbled all its names, so a sample shows it. */
const MAX_UNICODE_TEXTS = 200;

/** A file whose bytes all decode. */
export interface TextFile {
  readonly path: string;
  readonly isGzip: boolean;
  /** A name of the WHATWG Encoding Standard. */
  readonly encoding: string;
}

/**
 * Checks that the whole file decodes, so that no import stops halfway. Throws a UsageError that names `--encoding`.
 *
 * @param requested the value of `--encoding`. It overrides a declaration in the file, but not a byte-order mark.
 */
export async function checkText(path: string, requested: string | undefined): Promise<TextFile> {
  const isGzip = (await beginningOf(path, false)).toString('hex', 0, 2) === '1f8b';
  const start = await beginningOf(path, isGzip);
  const hex = start.toString('hex', 0, 8);
  const binarySignature = BINARY_SIGNATURES.find(([magic]) => hex.startsWith(magic));
  if (binarySignature) throw new UsageError(`import: ${path} ${binarySignature[1]}`);
  const stated = BYTE_ORDER_MARKS.find(([mark]) => hex.startsWith(mark))?.[1] ?? requested;
  const file = { path, isGzip, encoding: encodingNamed(stated ?? declaredEncodingOf(start) ?? UTF8) };
  const name = file.encoding.toUpperCase();
  // Without a mark, the ASCII characters of UTF-16 and UTF-32 would decode, with NUL characters between them.
  if (!name.startsWith('UTF-16') && start.subarray(0, 2).includes(0))
    throw otherEncoding(`the file has zero bytes, so it is not ${name}`, start[0] === 0 ? 'utf-16be' : 'utf-16le');
  const content = await contentOf(file);
  if (content === 'invalid') {
    const problem = `line ${await firstInvalidLine(file)} is not ${name}`;
    if (file.encoding === UTF8 && stated === undefined)
      throw otherEncoding(problem, 'windows-1252', await sampleOf({ ...file, encoding: 'windows-1252' }));
    throw new UsageError(`import: ${problem}; save the file as UTF-8, or name its encoding with --encoding`);
  }
  // A code page decodes any bytes. It would garble UTF-8, and so change the names of accounts and derived ids.
  if (isCodePage(file) && content === 'other' && (await contentOf({ ...file, encoding: UTF8 })) === 'other') {
    const problem = `the file ${stated === undefined ? 'declares' : 'is to be read as'} ${name}, but its text is valid UTF-8`;
    throw missingOption(problem, { '--encoding utf-8': '' });
  }
  return file;
}

/**
 * Returns what the texts would be if the file had another code page of single bytes, each with its present reading.
 * Unicode cannot be misread, but an earlier export of the same texts may have been, from any of these code pages.
 */
export function otherReadings(texts: readonly string[], label: string): Map<string, string> {
  const readings = new Map<string, string>();
  if (texts.length === 0) return readings;
  const bytes = Uint8Array.from({ length: 256 }, (_, i) => i);
  const tableOf = (page: string): string => new TextDecoder(page).decode(bytes, { stream: true });
  const tables = COMMON_CODE_PAGES.map(tableOf);
  const isUnicode = encodingNamed(label).startsWith('utf-');
  for (const own of isUnicode ? tables : [tableOf(label)])
    for (const text of isUnicode ? texts.slice(0, MAX_UNICODE_TEXTS) : texts)
      for (const other of tables) {
        const reading = text.replace(/\P{ASCII}/gu, (letter) => other[own.indexOf(letter)] ?? letter);
        if (reading !== text) readings.set(reading.normalize('NFC'), text);
      }
  return readings;
}

function otherEncoding(problem: string, likely: string, sample?: string): MissingOptions {
  const condition = sample === undefined ? 'if that is its encoding' : `if the file says ${JSON.stringify(sample)}`;
  const remark = 'otherwise name its encoding, or save it as UTF-8';
  return new MissingOptions([{ problem, choices: { [`--encoding ${likely}`]: condition }, remark }]);
}

/** Returns a part of the first line that is not ASCII. Every code page decodes it, so only a reader sees a wrong one. */
async function sampleOf(file: TextFile): Promise<string | undefined> {
  for await (const text of decoded(file, false)) {
    const at = text.search(/\P{ASCII}/u);
    if (at >= 0) return /.*\P{ASCII}.*/u.exec(text.slice(Math.max(0, at - 40), at + 40))![0];
  }
  return undefined;
}

function isCodePage({ encoding }: TextFile): boolean {
  return !encoding.startsWith('utf-');
}

/** Returns the encoding that an XML declaration or an OFX header names. */
function declaredEncodingOf(start: Buffer): string | undefined {
  const head = start.toString('latin1', 0, 512);
  const label = (XML_DECLARATION_PATTERN.exec(head) ?? OFX_HEADER_PATTERN.exec(head))?.[1];
  // A declaration that can be read as single bytes is not in UTF-16, whatever it says. The standard would take ASCII for
  // Windows-1252, and lacks the code pages of DOS, whose ASCII part is UTF-8 too.
  if (label === undefined || /^(utf|(us-)?ascii$|(ibm|cp)?(437|85\d)$)/i.test(label)) return undefined;
  return label.replace(/^(?=125\d$)/, 'windows-').replace(/^(?=8859-)/, 'iso-');
}

function encodingNamed(label: string): string {
  try {
    return new TextDecoder(label).encoding;
  } catch {
    const advice = 'use --encoding with utf-8, utf-16le, windows-1252 or another WHATWG label';
    throw new UsageError(`import: the encoding "${label}" is unknown: ${advice}`);
  }
}

async function contentOf(file: TextFile): Promise<'ascii' | 'other' | 'invalid'> {
  let isAscii = true;
  try {
    for await (const text of decoded(file)) {
      isAscii &&= !/\P{ASCII}/u.test(text);
      if (isCodePage(file) && C1_CONTROL_PATTERN.test(text)) return 'invalid';
    }
  } catch (error) {
    if (errorCode(error) === 'ERR_ENCODING_INVALID_ENCODED_DATA') return 'invalid';
    throw error;
  }
  return isAscii ? 'ascii' : 'other';
}

/** A decoder's error has no position, but a lenient decoder marks it. */
async function firstInvalidLine(file: TextFile): Promise<number> {
  let line = 1;
  for await (const text of decoded(file, false)) {
    const [valid = ''] = text.split(isCodePage(file) ? /[\ufffd\x80-\x9f]/ : '\ufffd', 1);
    line += valid.split(/\n|\r(?=[^\n])/).length - 1;
    if (valid !== text) break;
  }
  return line;
}

async function* decoded({ path, isGzip, encoding }: TextFile, fatal = true): AsyncGenerator<string> {
  // The mark of UTF-8 stays, because the positions in an import's state file count its bytes.
  const decoder = new TextDecoder(encoding, { fatal, ignoreBOM: encoding === UTF8 });
  for await (const part of rawBytes(path, isGzip) as AsyncIterable<Buffer>)
    yield decoder.decode(part, { stream: true });
  yield decoder.decode();
}

async function beginningOf(file: string, isGzip: boolean): Promise<Buffer> {
  for await (const part of rawBytes(file, isGzip) as AsyncIterable<Buffer>) return part;
  return Buffer.alloc(0);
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

/** Returns up to the first 64 KiB of the file as text, without a byte-order mark. */
export async function headOf(file: TextFile): Promise<string> {
  for await (const part of openAsUtf8(file) as AsyncIterable<Buffer>)
    return new TextDecoder().decode(part.subarray(0, 64 * 1024));
  return '';
}

export function openAsUtf8(file: TextFile, hasMacLines = false): Readable {
  async function* parts(): AsyncGenerator<Buffer> {
    for await (const text of decoded(file))
      if (text !== '') yield Buffer.from(hasMacLines ? text.replaceAll('\r', '\n') : text);
  }
  return Readable.from(parts(), { objectMode: false });
}
