/** Peers, backups and archives get the plain form of a run, whichever form this node stores. */
import { type FileSystem, type ReadableFile, readBytes } from '../platform/files';
import { withSalvagedFile } from '../platform/salvaged-file';
import { beginsCompressed } from './compressed-format';
import { CompressedRun } from './compressed-run';
import { perform } from './file-reads';
import { runBytes, type RunName } from './run-format';

export async function isCompressed(file: Pick<ReadableFile, 'read'>): Promise<boolean> {
  return beginsCompressed(await readBytes(file, 0, 4));
}

/** Returns the plain form of an open run. Reads reject with IdFileDamageError if compressed bytes are damaged. */
export async function plainView(file: ReadableFile, name: RunName): Promise<ReadableFile> {
  return (await isCompressed(file)) ? viewOf(file, name, CompressedRun.forRanges(file.path, name)) : file;
}

/** Like `readSalvaged`, for the plain form of a run. The intact blocks of a damaged file keep their positions. */
export function readSalvagedRun(
  files: FileSystem,
  path: string,
  name: RunName,
  position: number,
  length: number,
): Promise<Buffer> {
  return withSalvagedFile(files, path, async (file) => {
    const run = CompressedRun.forRanges(path, name, true);
    const view = (await isCompressed(file)) || (await perform(run.hasTable(), file)) ? viewOf(file, name, run) : file;
    return readBytes(view, position, Math.max(0, Math.min(length, (await view.size()) - position)));
  });
}

function viewOf(file: ReadableFile, name: RunName, run: CompressedRun): ReadableFile {
  return {
    path: file.path,
    read: (into, position) => perform(run.readPlain(into, position), file),
    size: () => Promise.resolve(runBytes(name)),
    close: () => file.close(),
  };
}
