/** Makes an input readable more than once, by copying stdin and workbook sheets to temporary files. */
import { createWriteStream, mkdtempDisposableSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { UsageError } from '../../../errors/command-errors';
import { writeSheetAsCsv, type WrittenSheet } from './workbook/sheet-as-csv';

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

interface TableOptions {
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
  { sheetName, folder, signal, maxBytes }: TableOptions,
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
