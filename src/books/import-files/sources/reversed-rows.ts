/** Reverses the rows of a table. It uses a temporary file, so that only one block of rows is in memory at a time. */
import { open } from 'node:fs/promises';
import { Readable } from 'node:stream';
import { type ImportFile } from '../import-input';
import { type InputRecord } from '../input-records';
import { encodeNumberedRecord } from './numbered-records';

interface Block {
  readonly position: number;
  readonly length: number;
}

/**
 * Returns the file with its rows reversed. Title lines and the header stay at the top, and every record keeps its line
 * number.
 * @param path where the temporary file is written
 */
export async function withReversedRows(
  file: ImportFile,
  batches: AsyncIterable<readonly InputRecord[]>,
  path: string,
): Promise<ImportFile> {
  const { headerLine = 1, names } = file.table?.layout ?? {};
  const head: Buffer[] = [];
  const blocks: Block[] = [];
  let hasHeader = names !== undefined;
  let bytes = 0;
  await using handle = await open(path, 'w');
  for await (const records of batches) {
    const rows: Buffer[] = [];
    for (const { line, bytes: text } of records) {
      (line < headerLine || !hasHeader ? head : rows).push(encodeNumberedRecord(line, text));
      hasHeader ||= line >= headerLine;
    }
    const block = Buffer.concat(rows.reverse());
    await handle.appendFile(block);
    blocks.unshift({ position: bytes, length: block.length });
    bytes += block.length;
  }
  const headerBytes = Buffer.concat(head);
  const stream = (): Readable => Readable.from(blocksOf(path, headerBytes, blocks), { objectMode: false });
  return { ...file, records: 'numbered', open: () => ({ stream: stream(), bytes: bytes + headerBytes.length }) };
}

async function* blocksOf(path: string, headerBytes: Buffer, blocks: readonly Block[]): AsyncGenerator<Buffer> {
  yield headerBytes;
  await using handle = await open(path, 'r');
  for (const { position, length } of blocks) {
    const { buffer, bytesRead } = await handle.read(Buffer.allocUnsafe(length), 0, length, position);
    if (bytesRead !== length) throw new Error(`The temporary file ${path} has become shorter.`);
    yield buffer;
  }
}
