/** Opens the input file of an import and detects its format. */
import { createReadStream, createWriteStream, mkdtempDisposableSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { type Readable } from 'node:stream';
import { exportColumnsOf, type ExportOmissions, writeExportAsJson } from './sources/export-reader';
import { UsageError } from '../../errors/command-errors';
import { type ImportProfile, profileForBankFile, rejectTableOptions, withFlags } from './profiles/import-profile';
import { profileOfReport, rejectWiseHistory } from './profiles/built-in-profiles';
import { type RecordForm } from './input-records';
import { missingOption, type Need } from './needs';
import { type ImportFormat } from './row-reader';
import {
  BANK_TABLE_HEADER,
  BANK_TABLE_PROFILE,
  type BankFormat,
  bankFormatOf,
  writeBankTable,
} from './sources/bank/bank-table';
import { StatedPeriods } from './sources/bank/bank-row';
import { OWN_ACCOUNT_CHOICE } from './formats/file-header';
import { tableOptions } from './formats/table-layout';
import { type TableOptions } from './formats/table-options';
import { checkText, headOf, openAsUtf8 } from './formats/text-encoding';
import { Calendar } from '../../text/calendar';
import { journalProfileOf } from './entries/entry-columns';
import { open } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { pipeline } from 'node:stream/promises';
import { writeSheetAsCsv, type WrittenSheet } from './sources/workbook/sheet-as-csv';

export interface ImportInput {
  readonly stream: Readable;
  /** Size of the input, or 0 if unknown. */
  readonly bytes: number;
}

/** A file that can be read several times. */
export interface ImportFile {
  readonly format: ImportFormat;
  readonly records: RecordForm;
  readonly table: TableOptions | undefined;
  readonly hasExactIds?: boolean;
  /** The zone of dates, if the file is JSON. */
  readonly zone?: Calendar | undefined;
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
    ? tableOptions(text, profileForBankFile(BANK_TABLE_PROFILE, overrides.baseProfile, overrides.flags), true)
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
  const profile = profileForBankFile(BANK_TABLE_PROFILE, baseProfile, flags);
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
