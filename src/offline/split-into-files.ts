import { dirname } from 'node:path';
import { type FileSystem, withFile } from '../platform/files';
import { ByteQueue } from '../raft/backup/backup-reader';

interface FilePart {
  readonly path: string;
  readonly bytes: number;
}

const PIECE_BYTES = 1024 * 1024;

/**
 * Durably writes a stream of concatenated files as separate files. A chunk of the stream may span a file boundary.
 * @param parts the next one is taken only when the previous file is complete
 */
export async function splitIntoFiles(
  files: FileSystem,
  parts: Iterable<FilePart> | AsyncIterable<FilePart>,
  stream: AsyncIterable<Buffer>,
  onBytes: (bytes: number) => void,
): Promise<void> {
  const queue = new ByteQueue(stream);
  const directories = new Set<string>();
  let fileCount = 0;
  for await (const { path, bytes } of parts) {
    await files.makeDirectory(dirname(path));
    directories.add(dirname(path));
    fileCount += 1;
    await withFile(files, path, 'create', async (file) => {
      for (let at = 0; at < bytes; at += PIECE_BYTES) {
        const length = Math.min(PIECE_BYTES, bytes - at);
        const piece = await queue.take(length);
        if (piece.length < length) throw new Error('The stream ended before the last file was complete.');
        await file.write([piece], at);
        onBytes(length);
      }
      await file.sync();
    });
  }
  const { length } = await queue.take(PIECE_BYTES);
  if (length > 0) throw new Error(`There are ${length} bytes after the last of ${fileCount} files.`);
  for (const directory of directories) await files.syncDirectory(directory);
}
