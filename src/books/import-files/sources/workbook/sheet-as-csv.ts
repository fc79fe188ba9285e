/** Converts a sheet of a workbook (.xlsx) to CSV. Record n of the CSV is row n of the sheet. */
import { createWriteStream } from 'node:fs';
import { pipeline } from 'node:stream/promises';
import { csvCell } from '../../../../text/csv-cell';
import { UsageError } from '../../../../errors/command-errors';
import { Archive, MAX_UNPACKED_BYTES, readParts, type SheetEntry, WorkbookError } from './parts';
import { SheetRows } from './sheet-rows';
import { visitXml } from './xml';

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
    using archive = await Archive.open(workbook);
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
  if (first === undefined) throw new WorkbookError('it has no sheets');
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
    const text = rows.take().map(csvOf).join('');
    length += Buffer.byteLength(text);
    if (length > maxBytes)
      throw new WorkbookError(`its rows are too wide or too many for the limit of ${maxBytes} bytes`);
    if (text !== '') yield text;
  }
}
