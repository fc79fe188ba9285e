/** Opens the input file of an import and detects its format. */
import { createReadStream, createWriteStream, mkdtempDisposableSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { pipeline as pipeStreams, Readable } from 'node:stream';
import { exportColumnsOf, type ExportOmissions, writeExportAsJson } from './sources/export-reader';
import { CommandRefusedError, UsageError } from '../../errors/command-errors';
import { type ImportProfile, profileOfReport, rejectWiseHistory, withFlags } from './profiles/import-profile';
import { BANK_TABLE_HEADER, bankFormatOf, profileForBankFile, writeBankTable } from './sources/bank/bank-table';
import { type BankFormat, StatedPeriods } from './sources/bank/bank-row';
import { type ImportFormat, type ReaderOptions, type RecordForm, recordsOf, RowReader } from './row-reader';
import { missingOption, MissingOptions, type Need } from './needs';
import { OWN_ACCOUNT_CHOICE, tableOptions } from './formats/file-header';
import { type TableOptions } from './formats/table-options';
import { Calendar } from '../../text/calendar';
import { journalProfileOf } from './entries/entry-columns';
import { open } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { pipeline } from 'node:stream/promises';
import { writeSheetAsCsv, type WrittenSheet } from './sources/workbook/sheet-as-csv';
import { createGunzip } from 'node:zlib';
import { errorCode } from '../../platform/error-text';
import { type ImportRow } from './import-row';
import { type InputRecord } from './input-records';

export interface ImportInput {
  readonly stream: Readable;
  /** Size of the input, or 0 if unknown. */
  readonly bytes: number;
}

/** A file that can be read several times. */
export interface ImportFile extends Pick<ReaderOptions, 'format' | 'hasExactIds' | 'zone'> {
  readonly records: RecordForm;
  readonly table: TableOptions | undefined;
  /** Whether an import wrote the file for the JSON rows that were refused. */
  readonly isRefusedJson?: boolean;
  /** Set only for journal entries. It includes the options that their header implies. */
  readonly entryProfile?: ImportProfile | undefined;
  /** Set only for the transfers of a journal: what it needs if some would count on another day than the file gives. */
  readonly dateNeeds?: readonly Need[];
  /** Set only for the ledger's own exports. */
  readonly omissions?: ExportOmissions;
  /** Set only for CAMT.053, MT940 and OFX. */
  readonly periods?: StatedPeriods;
  open(): ImportInput;
}

export interface ProfileAndFlags {
  /** The profile named by `--profile`. */
  readonly baseProfile: ImportProfile;
  readonly flags: ImportProfile;
}

export interface DetectOptions {
  /** Whether the file was converted from a workbook sheet. */
  readonly isSheet: boolean;
  /** The value of `--format`. */
  readonly format: string | undefined;
  /** The value of `--controls`. */
  readonly withControls?: boolean;
  /** Directory for temporary files. */
  readonly folder: string;
  readonly signal: AbortSignal;
}

export async function detectFileFormat(
  { head, text, open }: InputText,
  overrides: ProfileAndFlags,
  form: DetectOptions,
): Promise<ImportFile> {
  const { isSheet } = form;
  const profile = withFlags(profileOfReport(text, overrides.baseProfile), overrides.flags);
  const bankFormat = form.format === undefined ? bankFormatOf(text) : undefined;
  if (bankFormat !== undefined) return prepareBankFile(bankFormat, open, overrides, form);
  const exportColumns = exportColumnsOf(text);
  // If any parsing options are given, an export is treated like any other table.
  if (exportColumns && Object.keys(profile).every((key) => EXPORT_COMPATIBLE_OPTIONS.includes(key)))
    return prepareExportFile(exportColumns, open, form);
  const format = formatOf(head, form.format);
  if (format === 'ndjson') {
    // The refused transfers of a journal must be importable with the options of the journal.
    const isRefusedJson = /^\{"line":\d+,"result":/.test(head);
    if (!isRefusedJson) rejectTableOptions(profile);
    const zone = profile['time-zone'] === undefined ? undefined : new Calendar(profile['time-zone']);
    return { format, records: jsonFormOf(head), table: undefined, zone, isRefusedJson, open };
  }
  if (form.format === undefined) rejectUnsupportedFormats(text);
  rejectWiseHistory(text, profile);
  const entryProfile = journalProfileOf(text, profile);
  // The refused rows of a bank file must be importable with the same options as the original file.
  const isRefusedBankRows = /^line,result,message,/.test(text) && text.split('\n', 1)[0]?.includes(BANK_TABLE_HEADER);
  const table = isRefusedBankRows
    ? tableOptions(text, profileForBankFile(overrides.baseProfile, overrides.flags), true)
    : tableOptions(text, entryProfile ?? profile, false);
  return { format, records: isSheet ? 'sheet' : 'lines', table, entryProfile, open };
}

/** Adds a default zone, unless the options name a zone or a column of UTC times, as Stripe's profile does. */
export function withDefaultZone(given: ProfileAndFlags, zoneOf: () => string | undefined): ProfileAndFlags {
  const zone = takesDefaultZone(given) ? zoneOf() : undefined;
  return zone === undefined ? given : { ...given, flags: { ...given.flags, 'time-zone': zone } };
}

export function takesDefaultZone({ baseProfile, flags }: ProfileAndFlags): boolean {
  const profile = withFlags(baseProfile, flags);
  const [dateColumn = ''] = [profile.map?.['effective_time'] ?? []].flat();
  return profile['time-zone'] === undefined && !/utc/i.test(dateColumn);
}

export interface InputText {
  /** The start of the file. */
  readonly head: string;
  /** The same with the line endings of `open`. */
  readonly text: string;
  readonly open: () => ImportInput;
}

/** Throws a UsageError unless the whole file decodes. */
export async function openText(path: string, givenEncoding: string | undefined, isSheet: boolean): Promise<InputText> {
  const bytes = statSync(path).size;
  const file = await checkText(path, isSheet ? 'utf-8' : givenEncoding);
  const head = isSheet ? withRowsAsLines(await headOf(file)) : await headOf(file);
  const hasMacLines = head.includes('\r') && !head.includes('\n');
  const text = hasMacLines ? head.replaceAll('\r', '\n') : head;
  return { head, text, open: () => ({ stream: openAsUtf8(file, hasMacLines), bytes }) };
}

/** Options that don't affect how the CSV output of `ledger transfers` or `ledger account list` is parsed. */
const EXPORT_COMPATIBLE_OPTIONS = ['kind', 'ledger', 'encoding', 'ignore-columns', 'time-zone'];

async function prepareExportFile(
  columns: readonly string[],
  open: () => ImportInput,
  form: DetectOptions,
): Promise<ImportFile> {
  const path = join(form.folder, 'export');
  const omissions = await writeExportAsJson(columns, () => open().stream, path, form);
  const openJson = (): ImportInput => openTemporary(path);
  return { format: 'ndjson', records: 'lines', table: undefined, hasExactIds: true, omissions, open: openJson };
}

async function prepareBankFile(
  format: BankFormat,
  open: () => ImportInput,
  { baseProfile, flags }: ProfileAndFlags,
  { folder, signal }: DetectOptions,
): Promise<ImportFile> {
  const profile = profileForBankFile(baseProfile, flags);
  const table = tableOptions(BANK_TABLE_HEADER, profile, true);
  if (!table.statement) throw missingOption(`the file is a statement in ${format}`, OWN_ACCOUNT_CHOICE);
  const path = join(folder, 'statement');
  const isDirectionDecided = [flags.map, flags.set, baseProfile.set].some(
    (fields) => fields?.['direction'] !== undefined,
  );
  const checksSums = profile['ignore-balances'] !== true;
  const periods = new StatedPeriods();
  await writeBankTable(format, open().stream, path, { checksSums, isDirectionDecided, periods, signal });
  return { format: 'csv', records: 'numbered', table, periods, open: () => openTemporary(path) };
}

const TABLE_ONLY_OPTIONS = [
  'decimal',
  'dates',
  'label',
  'quotes',
  'charges',
  'columns',
  'ignore-columns',
  'ignore-balances',
  'own-account',
  'map',
  'set',
  'only',
  'skip',
] satisfies (keyof ImportProfile)[];

function rejectTableOptions(profile: ImportProfile): void {
  if (profile.kind === 'entries') throw new UsageError('import: journal entries must be a table, and the file is JSON');
  const unsupportedFlag = TABLE_ONLY_OPTIONS.find((key) => profile[key] !== undefined && profile[key] !== false);
  if (unsupportedFlag !== undefined)
    throw new UsageError(`import: --${unsupportedFlag} is for tables, and the file is JSON`);
}

function rejectUnsupportedFormats(head: string): void {
  const advice = 'export CSV, .xlsx, CAMT.053, MT940 or OFX instead';
  if (/^\s*!(?:Type|Account|Option)\b/i.test(head)) throw new UsageError(`import: the file is QIF; ${advice}`);
  if (/^\s*01,[^,]*,[^,]*,\d{6},\d{4},/.test(head))
    throw new UsageError(`import: the file is BAI2, which cannot be imported; ${advice}`);
  if (/^\s*<(?:\?xml|!doctype|html|table|Document)/i.test(head)) {
    throw new UsageError(`import: the file is XML or HTML, but not a bank statement; ${advice}`);
  }
}

/** Replaces line breaks inside quoted cells, so that line n corresponds to row n of the sheet. */
function withRowsAsLines(csv: string): string {
  return csv.replace(/"[^"]*"/g, (text) => text.replaceAll('\n', ' '));
}

/** Opens a file that the import has written itself. */
function openTemporary(path: string): ImportInput {
  return { stream: createReadStream(path), bytes: statSync(path).size };
}

/**
 * Detects the format from the start of the file, unless `--format` is given. No CSV header starts with a brace or a
 * bracket.
 */
function formatOf(head: string, requested: string | undefined): ImportFormat {
  return requested === 'csv' || (requested === undefined && !/^\s*[{[]/.test(head)) ? 'csv' : 'ndjson';
}

/**
 * Detects the form of a JSON input. NDJSON has one object per line, so a broken line does not affect the other lines.
 * Any other input is an array or a sequence of multi-line objects.
 */
function jsonFormOf(head: string): RecordForm {
  const [first = ''] = head.trimStart().split('\n', 1);
  return first.startsWith('{') && first.trimEnd().endsWith('}') ? 'lines' : 'documents';
}

// Makes an input readable more than once, by copying stdin and workbook sheets to temporary files.

/**
 * Prepares the input as a file that can be read several times.
 * @param file the path of the input, or `-` for stdin
 * @param sheetName the value of `--sheet`
 * @param use called with the path to read. For a workbook, this is the path of the converted CSV, and `sheet` is set.
 * The temporary directory is deleted when `use` finishes.
 */
export async function withInput<T>(
  { stdin, signal }: { readonly stdin: Readable; readonly signal: AbortSignal },
  file: string,
  sheetName: string | undefined,
  use: (path: string, sheet: WrittenSheet | undefined, folder: string) => Promise<T>,
): Promise<T> {
  using temporary = mkdtempDisposableSync(join(tmpdir(), 'ledger-import-'));
  const folder = temporary.path;
  const path = file === '-' ? join(folder, 'stdin') : file;
  if (file === '-') await pipeline(stdin, createWriteStream(path), { signal });
  const table = await tableOf(path, file, { sheetName, folder, signal });
  return await use(table.path, table.sheet, folder);
}

interface SheetOptions {
  readonly sheetName: string | undefined;
  readonly folder: string;
  readonly signal: AbortSignal;
  /** The maximum size of a converted sheet. */
  readonly maxBytes?: number;
}

/**
 * Converts a workbook to CSV in `folder`, and leaves any other file as it is.
 * @param name the name of the file in error messages
 */
export async function tableOf(
  path: string,
  name: string,
  { sheetName, folder, signal, maxBytes }: SheetOptions,
): Promise<{ path: string; sheet: WrittenSheet | undefined }> {
  if (await isZip(path)) {
    const csv = join(folder, 'sheet.csv');
    return { path: csv, sheet: await writeSheetAsCsv(path, sheetName, csv, signal, maxBytes) };
  }
  if (sheetName !== undefined) throw new UsageError(`--sheet: ${name} is not a workbook (.xlsx); omit the option`);
  return { path, sheet: undefined };
}

async function isZip(path: string): Promise<boolean> {
  await using handle = await open(path, 'r').catch((error: Error) => {
    throw new UsageError(`import: ${error.message}`);
  });
  const { buffer, bytesRead } = await handle.read(Buffer.alloc(4), 0, 4, 0).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ESPIPE')
      throw new UsageError(`import: ${path} is a pipe; save it to a file, or send it to stdin and name - as the file`);
    throw new UsageError(error.code === 'EISDIR' ? `import: ${path} is a folder` : `import: ${error.message}`);
  });
  return bytesRead === 4 && buffer.toString('latin1') === 'PK\x03\x04';
}

// Decodes an input file. Its encoding is stated and never guessed, and no byte is replaced, because the ids of rows
// derive from their text.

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
    yield* pipeStreams(bytes, createGunzip({ chunkSize: BLOCK_BYTES }), () => undefined) as AsyncIterable<Buffer>;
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

type Defaults = Pick<ReaderOptions, 'kind' | 'ledger' | 'namespace'>;

export interface PassControl {
  readonly signal: AbortSignal;
  readonly progress?: { show(done: number, total: number, label: string): void; clear(): void };
}

/** Reads a file from the start as many times as the checks need, and shows the progress of each pass. */
export class FilePasses {
  readonly reader: ReaderOptions;
  /** The calendar of `--time-zone`. */
  readonly calendar: Calendar;

  constructor(
    private readonly control: PassControl,
    readonly file: ImportFile,
    private readonly defaults: Defaults,
  ) {
    const { format, hasExactIds = false, records, table, zone } = file;
    this.calendar = table?.dates.zone ?? zone ?? new Calendar();
    this.reader = { ...defaults, format, hasExactIds, records, zone, ...(table ? { table } : {}) };
  }

  with(file: ImportFile): FilePasses {
    return new FilePasses(this.control, file, this.defaults);
  }

  async *records(): AsyncGenerator<readonly InputRecord[]> {
    const { progress, signal } = this.control;
    const { stream, bytes } = this.file.open();
    let done = 0;
    try {
      for await (const records of recordsOf(stream, this.reader)) {
        if (signal.aborted) throw interruptedError();
        yield records;
        for (const { raw } of records) done += raw.length;
        progress?.show(done, bytes, 'checked');
      }
    } finally {
      progress?.clear();
    }
  }

  async *rows(): AsyncGenerator<readonly ImportRow[]> {
    const reader = new RowReader(this.reader);
    for await (const records of this.records()) yield records.flatMap((record) => reader.read(record) ?? []);
  }
}

export function interruptedError(): CommandRefusedError {
  return new CommandRefusedError('interrupted', 'stopped while the file was checked; nothing was done');
}
