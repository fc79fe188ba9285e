import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { type RandomAccessFile, type ReadableFile, readBytes } from '../platform/files';
import { withIdFile } from './cached-file';
import { type BlockEntry, compress, compressBlock, CompressedLayout, TABLE_COPIES } from './compressed-format';
import { perform, ReadAhead } from './file-reads';
import { blockInRead, checkedHeader, checkRows, readBufferFor, ROWS_PER_READ, verifyRun } from './run-checks';
import {
  BLOCK_ROWS,
  blockPosition,
  EXTRAS_CRC_BYTES,
  extrasBytesBeforeRow,
  extrasPosition,
  IdFileDamageError,
  RUN_HEADER_BYTES,
  runBytes,
  runFile,
  type RunName,
} from './run-format';
import { createOrReplace, type RunFolder, SYNC_EVERY_BYTES, TEMPORARY_SUFFIX } from './run-writer';

type Folder = Pick<RunFolder, 'files' | 'directory'>;

/** It differs from the temporary file of a repair, which may run at the same time. */
export function compressedCopyPath(directory: string, name: RunName): string {
  return join(directory, `${runFile(name)}.compressed${TEMPORARY_SUFFIX}`);
}

/**
 * Writes the compressed form of a plain run to `compressedCopyPath`. When the promise resolves, the copy is synced, and
 * its rows have been read back and have the hash in the run's name. Rejects with IdFileDamageError if the run is damaged.
 */
export async function writeCompressedCopy(
  { files, directory }: Folder,
  name: RunName,
  signal?: AbortSignal,
): Promise<void> {
  const [path, copyPath] = [join(directory, runFile(name)), compressedCopyPath(directory, name)];
  const copy = await createOrReplace(files, copyPath);
  try {
    await withIdFile(files, path, (plain) => writeFrames(plain, copy, name, signal));
    await copy.sync();
    await verifyRun(copy, name);
  } catch (error) {
    if (!(error instanceof IdFileDamageError) || error.file === path) throw error;
    // Blocks of another file in the plain run show only in the hash.
    await withIdFile(files, path, (plain) => verifyRun(plain, name));
    throw new Error(`The compressed copy of an intact run cannot be read back: ${error.message}`, { cause: error });
  } finally {
    await copy.close();
  }
}

async function writeFrames(
  plain: ReadableFile,
  copy: RandomAccessFile,
  name: RunName,
  signal: AbortSignal | undefined,
): Promise<void> {
  const { lengthsFrom } = (await checkedHeader(plain, name)).header;
  const [layout, readBuffer, allExtras] = [
    new CompressedLayout(name),
    readBufferFor(name),
    new ReadAhead(runBytes(name)),
  ];
  const pages: Buffer[] = [];
  let [position, extrasAt, syncedTo] = [layout.framesAt, 0, 0];
  // One read has the blocks of one page of the table.
  for (let from = 0; from < name.count; from += ROWS_PER_READ) {
    signal?.throwIfAborted();
    const filled = await readBytes(plain, blockPosition(from), readBuffer.length, readBuffer);
    const [entries, frames, start]: [BlockEntry[], Buffer[], number] = [[], [], position];
    const add = (frame: Buffer): BlockEntry['rows'] => {
      frames.push(frame);
      return { position: (position += frame.length) - frame.length, length: frame.length, checksum: crc32(frame) };
    };
    for (let row = from; row < Math.min(name.count, from + ROWS_PER_READ); row += BLOCK_ROWS) {
      const block = blockInRead(filled, row);
      checkRows(plain.path, name, name.first + row, block);
      const bytes = extrasBytesBeforeRow(block, BLOCK_ROWS, name.first + row, lengthsFrom);
      const extrasBytes = bytes && bytes + EXTRAS_CRC_BYTES;
      const rows = add(compressBlock(block));
      const extras =
        bytes === 0
          ? { position, length: 0, checksum: 0 }
          : add(compress(await perform(allExtras.bytesAt(extrasPosition(name) + extrasAt, extrasBytes), plain)));
      entries.push({ rows, extras, extrasAt, extrasBytes });
      extrasAt += extrasBytes;
    }
    pages.push(layout.encodePage(pages.length, entries));
    await copy.write([Buffer.concat(frames)], start);
    if (position - syncedTo < SYNC_EVERY_BYTES) continue;
    await copy.datasync();
    syncedTo = position;
  }
  const header = layout.encodeHeader(await readBytes(plain, 0, RUN_HEADER_BYTES), position);
  await copy.write([Buffer.concat([header, ...TABLE_COPIES.flatMap(() => pages)])], 0);
}
