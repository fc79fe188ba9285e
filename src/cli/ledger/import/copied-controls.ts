/**
 * Sets the freezes, spending limits, locks and closings of an export's accounts. They would refuse the old transfers, so
 * the import of the transfers sets them last, from the file `accounts.csv` in its folder.
 */
import { existsSync } from 'node:fs';
import { mkdtemp, open, readdir } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { FilePasses } from '../../../books/import-files/file-passes';
import { detectFileFormat, openText } from '../../../books/import-files/import-input';
import { exportColumnsOf } from '../../../books/import-files/sources/export-reader';
import { type LedgerClient } from '../../../client';
import { CommandRefusedError, UsageError } from '../terminal';
import { type CheckContext } from './checked-file';
import { chunksOf } from './input-chunks';
import { type RowResult, RowSender } from './row-sender';

const ACCOUNTS_FILE = 'accounts.csv';
const HEADER_BYTES = 1_024;

/** Whether the import of some export of transfers would find this export of accounts. */
export async function isBesideTransfers(file: string): Promise<boolean> {
  if (basename(file) !== ACCOUNTS_FILE) return false;
  const folder = dirname(file);
  for (const entry of await readdir(folder, { withFileTypes: true })) {
    if (entry.isDirectory() || !entry.name.endsWith('.csv')) continue;
    await using handle = await open(join(folder, entry.name));
    const { buffer, bytesRead } = await handle.read(Buffer.alloc(HEADER_BYTES));
    if (exportColumnsOf(new TextDecoder().decode(buffer.subarray(0, bytesRead)))?.[0] === 'offset') return true;
  }
  return false;
}

/** Returns the controls in the folder of an export. Throws a UsageError if a row is invalid. */
export async function controlsBeside({ file, folder, session }: CheckContext): Promise<FilePasses | undefined> {
  const path = join(dirname(file), ACCOUNTS_FILE);
  const text = existsSync(path) ? await openText(path, undefined, false) : undefined;
  if (!text || exportColumnsOf(text.text)?.[0] !== 'account') return undefined;
  const { signal } = session.terminal;
  const form = { isSheet: false, format: undefined, withControls: true, signal };
  const input = await detectFileFormat(
    text,
    { baseProfile: {}, flags: {} },
    { ...form, folder: await mkdtemp(join(folder, 'controls-')) },
  );
  const passes = new FilePasses({ signal }, input, { kind: 'accounts', ledger: undefined, namespace: undefined });
  for await (const rows of passes.rows()) {
    const bad = rows.find(({ parseError }) => parseError !== undefined);
    if (bad) throw new UsageError(`import: line ${bad.line} of ${path}: ${bad.parseError}; nothing was done`);
  }
  return passes;
}

/** Returns the number of accounts. One that is refused does not keep the others from getting their controls. */
export async function setControls(client: LedgerClient<'return'>, passes: FilePasses): Promise<number> {
  const sender = new RowSender(client, true);
  const { stream } = passes.file.open();
  let [count, refusedCount] = [0, 0];
  let firstRefused: RowResult | undefined;
  try {
    for await (const { units } of chunksOf(stream, passes.reader)) {
      const results = await sender.submit(units);
      const refused = results.filter(({ result }) => result !== 'ok');
      count += results.length;
      refusedCount += refused.length;
      firstRefused ??= refused[0];
    }
  } finally {
    stream.destroy();
  }
  if (!firstRefused) return count;
  throw new CommandRefusedError(
    firstRefused.result,
    `the transfers are imported, but ${refusedCount} accounts lack their controls, first that in line ${firstRefused.row.line} of ` +
      `${ACCOUNTS_FILE}: ${firstRefused.message} Remove that cause, and import ${ACCOUNTS_FILE} with --controls`,
  );
}
