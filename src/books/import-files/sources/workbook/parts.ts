/** Reads the workbook-level parts that sheets depend on: sheet names and files, shared strings and number formats. */
import { posix } from 'node:path';
import { formOf, type NumberForm } from './sheet-as-csv';
import { readXml } from './xml';
import { type Readable } from 'node:stream';
import { type Entry, openPromise, type ZipFile } from 'yauzl';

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

export async function readParts(archive: Archive): Promise<WorkbookParts> {
  const [main] = [...(await relationsOf(archive, '')).values()].filter(({ type }) => type === 'officeDocument');
  if (!main?.file.endsWith('.xml')) throw new WorkbookError('it is not .xlsx: save it as .xlsx, or unpack the archive');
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
    open: (name) => {
      if (name === 'si') text.begin();
      else text.open(name);
    },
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
export class CellText {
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
export function unescapeCellText(text: string): string {
  if (!text.includes('_x')) return text;
  return text.replace(/_x([0-9a-f]{4})_/gi, (_, code: string) => String.fromCharCode(parseInt(code, 16)));
}

export function isTrue(value: string | undefined): boolean {
  return value === '1' || value === 'true';
}

/** Maximum unpacked size of a workbook. A workbook with a million rows and ten columns unpacks to about 400 MiB. */
export const MAX_UNPACKED_BYTES = 512 * 1024 * 1024;
const MAX_ENTRIES = 10_000;

/** Thrown when a file cannot be read as a workbook. The message says why. */
export class WorkbookError extends Error {
  override readonly name = 'WorkbookError';
}

/** The zip archive of a workbook. */
export class Archive {
  private constructor(
    private readonly zip: ZipFile,
    private readonly entries: ReadonlyMap<string, Entry>,
  ) {}

  static async open(path: string): Promise<Archive> {
    const zip = await openPromise(path, { autoClose: false });
    try {
      if (zip.entryCount > MAX_ENTRIES) throw new WorkbookError(`it has more than ${MAX_ENTRIES} files`);
      const entries = new Map<string, Entry>();
      for await (const entry of zip.eachEntry()) entries.set(entry.fileName, entry);
      return new Archive(zip, entries);
    } catch (error) {
      zip.close();
      throw error;
    }
  }

  has(name: string): boolean {
    return this.entries.has(name);
  }

  /** Opens a file in the archive. The stream never returns more bytes than the size that the archive declares. */
  async read(name: string): Promise<Readable> {
    const entry = this.entries.get(name);
    if (!entry) throw new WorkbookError(`${name} is missing from it`);
    if (entry.uncompressedSize > MAX_UNPACKED_BYTES) {
      const size = Math.ceil(entry.uncompressedSize / 2 ** 20);
      throw new WorkbookError(`${name} unpacks to ${size} MiB, at most ${MAX_UNPACKED_BYTES / 2 ** 20} are read`);
    }
    return this.zip.openReadStreamPromise(entry);
  }

  [Symbol.dispose](): void {
    this.zip.close();
  }
}
