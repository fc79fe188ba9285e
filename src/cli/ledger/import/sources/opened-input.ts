/** Puts an input where it can be read several times: stdin and the sheets of workbooks go to temporary files. */
import { createWriteStream, mkdtempSync, rmSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { type Terminal, UsageError } from '../../terminal';
import { writeSheetAsCsv, type WrittenSheet } from './workbook/sheet-as-csv';

/**
 * @param file `-`: stdin
 * @param asked the value of `--sheet`
 * @param use gets the sheet if the file is a workbook; the path is then that of its CSV. The folder for temporary files is gone when it ends
 */
export async function withInput(
  { stdin, signal }: Terminal,
  file: string,
  asked: string | undefined,
  use: (path: string, sheet: WrittenSheet | undefined, folder: string) => Promise<void>,
): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'ledger-import-'));
  try {
    const path = file === '-' ? join(folder, 'stdin') : file;
    if (file === '-') await pipeline(stdin, createWriteStream(path), { signal });
    if (await isZip(path)) {
      const csv = join(folder, 'sheet.csv');
      const sheet = await writeSheetAsCsv(path, asked, csv, signal);
      return await use(csv, sheet, folder);
    }
    if (asked !== undefined) throw new UsageError(`--sheet: ${file} is no workbook (.xlsx); leave it out`);
    await use(path, undefined, folder);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

async function isZip(path: string): Promise<boolean> {
  const handle = await open(path, 'r').catch((error: Error) => {
    throw new UsageError(`import: ${error.message}`);
  });
  try {
    const { buffer, bytesRead } = await handle.read(Buffer.alloc(4), 0, 4, 0).catch((error: NodeJS.ErrnoException) => {
      throw new UsageError(error.code === 'EISDIR' ? `import: ${path} is a folder` : `import: ${error.message}`);
    });
    return bytesRead === 4 && buffer.toString('latin1') === 'PK\x03\x04';
  } finally {
    await handle.close();
  }
}
