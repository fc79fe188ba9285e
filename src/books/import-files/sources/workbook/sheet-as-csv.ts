/** Converts a sheet of a workbook (.xlsx) to CSV. Record n of the CSV is row n of the sheet. */
import { createWriteStream } from 'node:fs';
import { pipeline } from 'node:stream/promises';
import { csvCell } from '../../../../text/csv-cell';
import { UsageError } from '../../../../errors/command-errors';
import { readXml, visitXml, type XmlVisitor } from './xml';
import { Decimal } from 'decimal.js';
import { CURRENCIES } from '../../profiles/column-mapping';
import { posix } from 'node:path';
import { type Readable } from 'node:stream';
import { type Entry, openPromise, type ZipFile } from 'yauzl';

// Reads the workbook-level parts that sheets depend on: sheet names and files, shared strings and number formats.

export interface SheetEntry {
  readonly name: string;
  readonly isHidden: boolean;
  /** Path of the sheet in the archive. */
  readonly file: string;
}

export interface WorkbookParts {
  readonly sheets: readonly SheetEntry[];
  readonly dateSystem: 1900 | 1904;
  /**
   * Whether formulas are calculated only when the workbook is opened or on request. If so, the stored formula results
   * may be placeholders.
   */
  readonly needsCalculation: boolean;
  readonly texts: readonly string[];
  /** Number formats, indexed by cell style. */
  readonly forms: readonly NumberForm[];
}

async function readParts(archive: Archive): Promise<WorkbookParts> {
  const [main] = [...(await relationsOf(archive, '')).values()].filter(({ type }) => type === 'officeDocument');
  if (!main?.file.endsWith('.xml')) throw new Error('it is not .xlsx: save it as .xlsx, or unpack the archive');
  const relations = await relationsOf(archive, main.file);
  const fileOf = (type: string): string | undefined =>
    [...relations.values()].find((relation) => relation.type === type && archive.has(relation.file))?.file;
  return {
    ...(await readWorkbookPart(archive, main.file, relations)),
    texts: await readSharedStrings(archive, fileOf('sharedStrings')),
    forms: await readNumberForms(archive, fileOf('styles')),
  };
}

interface Relation {
  /** The last segment of the relationship's type URL. */
  readonly type: string;
  readonly file: string;
}

/**
 * Returns the relationships of a file in the archive, keyed by id. Pass '' as `file` to get the relationships of the
 * archive itself.
 */
async function relationsOf(archive: Archive, file: string): Promise<ReadonlyMap<string, Relation>> {
  const { dir, base } = posix.parse(file);
  const relations = new Map<string, Relation>();
  const relationsFile = posix.join(dir, '_rels', `${base}.rels`);
  if (!archive.has(relationsFile)) return relations;
  await readXml(await archive.read(relationsFile), {
    open: (name, { Id = '', Type = '', Target = '' }) => {
      if (name !== 'Relationship') return;
      const target = Target.startsWith('/') ? Target.slice(1) : posix.join(dir, Target);
      relations.set(Id, { type: posix.basename(Type), file: target });
    },
  });
  return relations;
}

async function readWorkbookPart(
  archive: Archive,
  file: string,
  relations: ReadonlyMap<string, Relation>,
): Promise<Pick<WorkbookParts, 'sheets' | 'dateSystem' | 'needsCalculation'>> {
  const sheets: SheetEntry[] = [];
  let dateSystem: 1900 | 1904 = 1900;
  let needsCalculation = false;
  await readXml(await archive.read(file), {
    open: (name, attributes) => {
      if (name === 'workbookPr' && isTrue(attributes['date1904'])) dateSystem = 1904;
      if (name === 'calcPr')
        needsCalculation = isTrue(attributes['fullCalcOnLoad']) || attributes['calcMode'] === 'manual';
      if (name !== 'sheet') return;
      const id = Object.entries(attributes).find(([key]) => key.endsWith(':id'))?.[1] ?? '';
      const relation = relations.get(id);
      // Skip other kinds of sheets, such as chart sheets.
      if (relation?.type !== 'worksheet') return;
      const isHidden = (attributes['state'] ?? 'visible') !== 'visible';
      sheets.push({ name: attributes['name'] ?? '', isHidden, file: relation.file });
    },
  });
  return { sheets, dateSystem, needsCalculation };
}

async function readSharedStrings(archive: Archive, file: string | undefined): Promise<string[]> {
  const texts: string[] = [];
  if (file === undefined) return texts;
  const text = new CellText();
  await readXml(await archive.read(file), {
    open: (name) => text.open(name),
    text: (piece) => text.add(piece),
    close: (name) => {
      if (name === 'si') texts.push(text.end());
      else text.close(name);
    },
  });
  return texts;
}

async function readNumberForms(archive: Archive, file: string | undefined): Promise<NumberForm[]> {
  const forms: NumberForm[] = [];
  if (file === undefined) return forms;
  const formatCodeById = new Map<number, string>();
  let isInCellFormats = false;
  await readXml(await archive.read(file), {
    open: (name, { numFmtId = '0', formatCode = '' }) => {
      const id = Number(numFmtId);
      if (name === 'numFmt') formatCodeById.set(id, formatCode);
      else if (name === 'cellXfs') isInCellFormats = true;
      else if (name === 'xf' && isInCellFormats) forms.push(formOf(id, formatCodeById.get(id)));
    },
    close: (name) => {
      if (name === 'cellXfs') isInCellFormats = false;
    },
  });
  return forms;
}

/** Collects the text of a cell, which may consist of several differently formatted runs. */
class CellText {
  private text = '';
  private isInTextElement = false;
  private isInPhoneticGuide = false;

  begin(): void {
    this.text = '';
    this.isInTextElement = this.isInPhoneticGuide = false;
  }

  open(name: string): void {
    // Skip phonetic guides for Japanese text, which are not part of the cell's value.
    if (name === 'rPh') this.isInPhoneticGuide = true;
    else if (name === 'si') this.begin();
    else if (name === 't') this.isInTextElement = !this.isInPhoneticGuide;
  }

  add(piece: string): void {
    if (this.isInTextElement) this.text += piece;
  }

  close(name: string): void {
    if (name === 'rPh') this.isInPhoneticGuide = false;
    else if (name === 't') this.isInTextElement = false;
  }

  end(): string {
    return unescapeCellText(this.text);
  }
}

/** Decodes the escapes for characters that XML cannot contain. For example, `_x000D_` is a carriage return. */
function unescapeCellText(text: string): string {
  if (!text.includes('_x')) return text;
  return text.replace(/_x([0-9a-f]{4})_/gi, (_, code: string) => String.fromCharCode(parseInt(code, 16)));
}

function isTrue(value: string | undefined): boolean {
  return value === '1' || value === 'true';
}

/** Maximum unpacked size of a workbook. A workbook with a million rows and ten columns unpacks to about 400 MiB. */
const MAX_UNPACKED_BYTES = 512 * 1024 * 1024;
const MAX_ENTRIES = 10_000;

/** The zip archive of a workbook. */
class Archive {
  private constructor(
    private readonly zip: ZipFile,
    private readonly entries: ReadonlyMap<string, Entry>,
  ) {}

  static async of(zip: ZipFile): Promise<Archive> {
    if (zip.entryCount > MAX_ENTRIES) throw new Error(`it has more than ${MAX_ENTRIES} files`);
    const entries = await Array.fromAsync(zip.eachEntry());
    return new Archive(zip, new Map(entries.map((entry) => [entry.fileName, entry])));
  }

  has(name: string): boolean {
    return this.entries.has(name);
  }

  /** Opens a file in the archive. The stream never returns more bytes than the size that the archive declares. */
  async read(name: string): Promise<Readable> {
    const entry = this.entries.get(name);
    if (!entry) throw new Error(`${name} is missing from it`);
    if (entry.uncompressedSize > MAX_UNPACKED_BYTES) {
      const size = Math.ceil(entry.uncompressedSize / 2 ** 20);
      throw new Error(`${name} unpacks to ${size} MiB, at most ${MAX_UNPACKED_BYTES / 2 ** 20} are read`);
    }
    return this.zip.openReadStreamPromise(entry);
  }
}

export interface WrittenSheet {
  readonly name: string;
  /** The other visible sheets that have a table, unless the sheet was named. */
  readonly otherSheets: readonly string[];
  readonly hiddenRows: { readonly count: number; readonly first: readonly number[] };
}

/**
 * Writes one sheet of a workbook to a CSV file.
 * @param sheetName the sheet to convert (default: the first visible sheet)
 * @param maxBytes the maximum size of the CSV file
 */
export async function writeSheetAsCsv(
  workbook: string,
  sheetName: string | undefined,
  csv: string,
  signal: AbortSignal,
  maxBytes = MAX_UNPACKED_BYTES,
): Promise<WrittenSheet> {
  try {
    using files = new DisposableStack();
    const zip = files.adopt(await openPromise(workbook, { autoClose: false }), (opened) => opened.close());
    const archive = await Archive.of(zip);
    const parts = await readParts(archive);
    const sheet = sheetNamed(parts.sheets, sheetName);
    const rows = new SheetRows(parts);
    await pipeline(linesOf(archive, sheet, rows, maxBytes), createWriteStream(csv), { signal });
    const otherSheets: string[] = [];
    for (const other of sheetName === undefined ? parts.sheets : [])
      if (other !== sheet && !other.isHidden && (await hasTable(archive, other))) otherSheets.push(other.name);
    return { name: sheet.name, otherSheets, hiddenRows: rows.hidden };
  } catch (error) {
    if (error instanceof UsageError || signal.aborted) throw error;
    throw new UsageError(`import: ${workbook} can't be read as a workbook: ${(error as Error).message}`);
  }
}

/** Whether a sheet has two rows with several values, unlike an empty sheet or one with remarks. */
async function hasTable(archive: Archive, { file }: SheetEntry): Promise<boolean> {
  let [rows, values] = [0, 0];
  const open = (name: string): void => {
    if (name === 'row') values = 0;
    else if ((name === 'v' || name === 'is') && ++values === 2) rows++;
  };
  for await (const _ of visitXml(await archive.read(file), { open })) if (rows > 1) break;
  return rows > 1;
}

function sheetNamed(sheets: readonly SheetEntry[], sheetName: string | undefined): SheetEntry {
  const first = sheets.find(({ isHidden }) => !isHidden) ?? sheets[0];
  const normalize = (name: string): string => name.trim().toLowerCase();
  const selectedSheet =
    sheetName === undefined ? first : sheets.find(({ name }) => normalize(name) === normalize(sheetName));
  if (selectedSheet) return selectedSheet;
  if (first === undefined) throw new Error('it has no sheets');
  const names = sheets.map(({ name }) => JSON.stringify(name)).join(', ');
  throw new UsageError(`--sheet: there is no ${JSON.stringify(sheetName)}; the workbook has ${names}`);
}

async function* linesOf(
  archive: Archive,
  sheet: SheetEntry,
  rows: SheetRows,
  maxBytes: number,
): AsyncGenerator<string> {
  let width = 0;
  let length = 0;
  const csvOf = (cells: readonly string[]): string => {
    // Sheets omit empty cells at the end of a row, so pad each row to the width of the widest row so far.
    width = Math.max(width, cells.length, 1);
    return `${cells.map((cell) => csvCell(cell)).join(',')}${','.repeat(width - Math.max(cells.length, 1))}\n`;
  };
  for await (const _ of visitXml(await archive.read(sheet.file), rows)) {
    const text = rows.completed.splice(0).map(csvOf).join('');
    length += Buffer.byteLength(text);
    if (length > maxBytes) throw new Error(`its rows are too wide or too many for the limit of ${maxBytes} bytes`);
    if (text !== '') yield text;
  }
}

/** Limits of the .xlsx format. */
const MAX_ROWS = 1_048_576;
const MAX_COLUMNS = 16_384;
const MAX_FORMULA_LENGTH = 8192;
const MAX_NAMED_ROWS = 20;

const NUMBER_FORMULA_PATTERN = /^-?\d{1,30}(?:\.\d{1,30})?$/;

/** Collects the rows of a sheet. Empty rows are included, so that row numbers match those of the sheet. */
class SheetRows implements XmlVisitor {
  readonly completed: string[][] = [];
  private rowNumber = 0;
  private cells: string[] = [];
  private column = 0;
  private cell: { readonly type: string; readonly style: number } = { type: 'n', style: 0 };
  private value: string | undefined;
  private isInValueElement = false;
  private formula: string | undefined;
  private isInFormulaElement = false;
  private readonly inlineText = new CellText();
  private isHidden = false;
  /** The number of hidden rows that are not empty, and the row numbers of the first few. */
  readonly hidden = { count: 0, first: [] as number[] };

  constructor(private readonly parts: WorkbookParts) {}

  open(name: string, attributes: Readonly<Record<string, string>>): void {
    if (name === 'row') this.openRow(attributes);
    else if (name === 'c') this.openCell(attributes);
    else if (name === 'v') this.isInValueElement = true;
    else if (name === 'f') this.openFormula();
    else this.inlineText.open(name);
  }

  text(text: string): void {
    if (this.isInValueElement) this.value = (this.value ?? '') + text;
    else if (this.isInFormulaElement) this.formula = `${this.formula}${text}`.slice(0, MAX_FORMULA_LENGTH);
    else this.inlineText.add(text);
  }

  close(name: string): void {
    if (name === 'v') this.isInValueElement = false;
    else if (name === 'f') this.isInFormulaElement = false;
    else if (name === 'c') this.cells[this.column - 1] = this.cellText();
    else if (name === 'row') this.closeRow();
    else this.inlineText.close(name);
  }

  private openFormula(): void {
    this.formula = '';
    this.isInFormulaElement = true;
  }

  private closeRow(): void {
    this.completed.push(Array.from(this.cells, (cell) => cell ?? ''));
    if (!this.isHidden || !this.cells.some((cell) => cell !== '')) return;
    if (this.hidden.count++ < MAX_NAMED_ROWS) this.hidden.first.push(this.rowNumber);
  }

  /** Starts a row. A row without an explicit position follows the previous row. The same applies to cells. */
  private openRow({ r: reference, hidden, ht: height }: Readonly<Record<string, string>>): void {
    this.isHidden = isTrue(hidden) || Number(height) === 0;
    const number = reference === undefined ? this.rowNumber + 1 : Number(reference);
    if (!(number > this.rowNumber && number <= MAX_ROWS)) throw new Error(`row ${reference} is out of place`);
    while (++this.rowNumber < number) this.completed.push([]);
    this.cells = [];
    this.column = 0;
  }

  private openCell({ r, t = 'n', s = '0' }: Readonly<Record<string, string>>): void {
    this.column = r === undefined ? this.column + 1 : columnOf(r);
    if (!(this.column >= 1 && this.column <= MAX_COLUMNS)) throw new Error(`cell ${r} is out of place`);
    this.cell = { type: t, style: Number(s) };
    this.value = this.formula = undefined;
    this.isInValueElement = this.isInFormulaElement = false;
    this.inlineText.begin();
  }

  private cellText(): string {
    const { type, style } = this.cell;
    const { forms, dateSystem, texts } = this.parts;
    const { value } = this;
    if (type === 'inlineStr') return this.inlineText.end();
    // QuickBooks writes each amount as a formula that consists of a number, with a result of zero.
    if (NUMBER_FORMULA_PATTERN.test(this.formula ?? ''))
      return numberText(this.formula!, forms[style] ?? 'number', dateSystem);
    if (this.formula !== undefined && this.isPlaceholder()) {
      const advice = 'open the workbook in a spreadsheet, recalculate it and save it';
      throw new Error(`the formula in row ${this.rowNumber} has not been calculated: ${advice}`);
    }
    if (value === undefined || value === '') return '';
    if (type === 's') return texts[Number(value)] ?? this.throwInvalidValue(value);
    if (type === 'b') return isTrue(value) ? 'TRUE' : 'FALSE';
    if (type !== 'n') return unescapeCellText(value);
    if (!/^[+-]?(?:\d+\.?\d*|\.\d+)(?:E[+-]?\d{1,3})?$/i.test(value)) return this.throwInvalidValue(value);
    return numberText(value, forms[style] ?? 'number', dateSystem);
  }

  /**
   * Detects a formula that was never calculated. Libraries that write workbooks don't evaluate formulas: they omit the
   * result or write 0.
   */
  private isPlaceholder(): boolean {
    const { value } = this;
    if (this.parts.needsCalculation) return value === undefined || /^0?(?:\.0+)?$/.test(value);
    return value === undefined && this.cell.type !== 'str';
  }

  private throwInvalidValue(value: string): never {
    throw new Error(`row ${this.rowNumber} has the value ${JSON.stringify(value.slice(0, 50))}`);
  }
}

/** Returns the 1-based column number of a cell reference. For example, `C12` gives 3. */
function columnOf(reference: string): number {
  let column = 0;
  for (const letter of /^[A-Z]{1,3}(?=\d+$)/.exec(reference)?.[0] ?? '')
    column = column * 26 + letter.charCodeAt(0) - 64;
  return column;
}

// Converts a numeric cell to text: the date or the digits that a spreadsheet would display.

/**
 * The meaning of a number according to its cell format. `digits` pads the number with zeros to that many digits, as in
 * 00042. `currency` is the symbol or code that the cell shows.
 */
export type NumberForm = 'number' | 'date' | 'time' | { readonly digits: number } | { readonly currency: string };

/** Significant digits that spreadsheets calculate and display. Any further digits are floating-point artefacts. */
const SIGNIFICANT_DIGITS = 15;
const ExactDecimal = Decimal.clone({ precision: 400, toExpPos: 400, toExpNeg: -400 });
const MS_PER_DAY = 86_400_000;
/** Days from the start of each workbook date system to 1970. */
const UNIX_EPOCH_DAY = { 1900: 25_569, 1904: 24_107 } as const;
/** Serial number of 29 February 1900. That day did not exist, but spreadsheets treat 1900 as a leap year. */
const FAKE_LEAP_DAY = 60;
/** Serial number of 9999-12-31. */
const LAST_DAY = 2_958_465;

const BUILT_IN_TIME_FORMATS: ReadonlySet<number> = new Set([18, 19, 20, 21, 45, 46, 47]);
const isBuiltInDate = (id: number): boolean =>
  (id >= 14 && id <= 22) || (id >= 27 && id <= 36) || (id >= 50 && id <= 58);

/**
 * Returns how a cell with this number format is displayed.
 * @param code the format code, for custom formats that the workbook defines
 */
export function formOf(id: number, code: string | undefined): NumberForm {
  if (code === undefined) {
    if (BUILT_IN_TIME_FORMATS.has(id)) return 'time';
    return isBuiltInDate(id) ? 'date' : 'number';
  }
  // Strip literal text, escaped characters, padding, colours and locales, so that any remaining letters are date or
  // time codes.
  const [bare = ''] = code.replace(/"[^"]*"|\\.|_.|\*.|\[(?!h+\]|m+\]|s+\])[^\]]*\]/gi, '').split(';');
  if (/^0{2,}$/.test(bare)) return { digits: bare.length };
  if (/general/i.test(bare) || !/[ymdhs]/i.test(bare)) return currencyFormOf(code) ?? 'number';
  return /[yd]/i.test(bare) ? 'date' : /[hs]/i.test(bare) ? 'time' : 'date';
}

/** Finds a currency as in `[$€-407]`, `[$CHF]` or `"$"`. `[$-409]` is only a locale, and `_€` is only a space. */
function currencyFormOf(code: string): NumberForm | undefined {
  const shown = code.replace(/_./g, '').replace(/\[\$([^\]-]*)[^\]]*\]/g, ' $1 ');
  const currency = /(?<![A-Za-z])(?:[$€£¥]|[A-Z]{3}(?![A-Za-z$]))/.exec(shown.replace(/\[[^\]]*\]/g, ''))?.[0];
  return currency !== undefined && (currency.length === 1 || CURRENCIES.has(currency)) ? { currency } : undefined;
}

/**
 * Returns the text of a numeric cell.
 * @param value the raw value in the file, such as `0.30000000000000004`
 */
export function numberText(value: string, form: NumberForm, dateSystem: keyof typeof UNIX_EPOCH_DAY): string {
  const exactValue = new ExactDecimal(value);
  if (form === 'date' || form === 'time')
    return dateText(exactValue.toNumber(), form, dateSystem) ?? digitsOf(value, exactValue);
  const digits = digitsOf(value, exactValue);
  if (form === 'number') return digits;
  if ('currency' in form) return `${digits} ${form.currency}`;
  return /^\d+$/.test(digits) ? digits.padStart(form.digits, '0') : digits;
}

function digitsOf(value: string, exactValue: Decimal): string {
  const rounded = exactValue.toSignificantDigits(SIGNIFICANT_DIGITS);
  if (/^-?\d+$/.test(value) && !exactValue.eq(rounded)) return value;
  // The spreadsheet has already lost digits of such a large number. Use scientific notation, so that a damaged id is
  // noticed.
  if (exactValue.abs().gte(10 ** SIGNIFICANT_DIGITS)) return rounded.toExponential().toUpperCase();
  const text = rounded.toFixed();
  // Append a zero, because 1.234 could be misread as 1234 with a thousands separator.
  return /^-?[1-9]\d{0,2}\.\d{3}$/.test(text) ? `${text}0` : text;
}

/**
 * Formats a spreadsheet's serial date as ISO 8601. The result has no time zone, because spreadsheets do not store one.
 * Returns undefined if `value` is outside the range of spreadsheet dates.
 */
function dateText(value: number, form: 'date' | 'time', dateSystem: keyof typeof UNIX_EPOCH_DAY): string | undefined {
  if (value < 0 || value >= LAST_DAY + 1) return undefined;
  const isTimeOnly = form === 'time' && value < 1;
  const day = dateSystem === 1900 && value < FAKE_LEAP_DAY ? value + 1 : value;
  const ms = Math.round((isTimeOnly ? value : day - UNIX_EPOCH_DAY[dateSystem]) * MS_PER_DAY);
  const [date = '', clock = ''] = new Date(ms).toISOString().replace('Z', '').split('T');
  const time = clock.replace(/\.000$/, '');
  if (isTimeOnly) return time;
  return time === '00:00:00' ? date : `${date} ${time}`;
}
