import { NodeFiles } from '../platform/node-files';
import { join } from 'node:path';
import { FileSystemError } from '../platform/files';
import { StartupError } from '../platform/startup-error';
import { DataDirInUseError, DataDirLock } from '../raft/stable';

const WRONG_USAGE = 2;

/**
 * Runs `work` while holding the lock on the data directory, so that no node can start in it.
 * @throws StartupError if `dataDir` is not a data directory or a node is using it
 */
export async function withDirectory<T>(dataDir: string, work: () => Promise<T>): Promise<T> {
  const files = new NodeFiles();
  const hasPart = (name: string): Promise<boolean> => files.exists(join(dataDir, name)).catch(isNoFolder);
  if (!(await hasPart('stable')) && !(await hasPart('groups'))) {
    const what = `${dataDir} is not the data directory of a node: it contains neither "stable" nor "groups"`;
    throw new StartupError(what, WRONG_USAGE);
  }
  const lock = locked(dataDir);
  try {
    return await work();
  } finally {
    lock?.release();
  }
}

function isNoFolder(error: unknown): false {
  if (error instanceof FileSystemError && error.code === 'ENOTDIR') return false;
  throw error;
}

/** Returns undefined on a read-only file system, where no node can run and no lock is needed. */
function locked(dataDir: string): DataDirLock | undefined {
  try {
    return DataDirLock.acquire(dataDir);
  } catch (error) {
    if (error instanceof DataDirInUseError) throw new StartupError(error.message, WRONG_USAGE);
    if ((error as NodeJS.ErrnoException).code === 'EROFS') return undefined;
    throw error;
  }
}
