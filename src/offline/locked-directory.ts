import { join } from 'node:path';
import { refuseInterruptedReplacement } from '../node/data/replacement-marks';
import { NodeFiles } from '../platform/node-files';
import { FileSystemError } from '../platform/files';
import { StartupError } from '../platform/startup-error';
import { DataDirInUseError, DataDirLock } from '../raft/stable';

const EXIT_USAGE = 2;

/**
 * Runs `work` while holding the lock on the data directory, so that no node can start in it.
 * @throws StartupError if `dataDir` is not a data directory or a node is using it
 */
export async function withDirectoryLock<T>(dataDir: string, work: () => Promise<T>): Promise<T> {
  const files = new NodeFiles();
  const hasEntry = (name: string): Promise<boolean> => files.exists(join(dataDir, name)).catch(falseIfNotDirectory);
  await refuseInterruptedReplacement(files, dataDir).catch(falseIfNotDirectory);
  if (!(await hasEntry('stable')) && !(await hasEntry('groups'))) {
    const description = `${dataDir} is not the data directory of a node: it contains neither "stable" nor "groups"`;
    throw new StartupError(description, EXIT_USAGE);
  }
  return holdingLock(dataDir, work);
}

/** Like `withDirectoryLock`, for a directory that may be empty or incomplete. */
export async function holdingLock<T>(dataDir: string, work: () => Promise<T>): Promise<T> {
  const lock = acquireLock(dataDir);
  try {
    return await work();
  } finally {
    lock?.release();
  }
}

function falseIfNotDirectory(error: unknown): false {
  if (error instanceof FileSystemError && error.code === 'ENOTDIR') return false;
  throw error;
}

/** Locks the directory. Returns undefined on a read-only file system, where no node can run and no lock is needed. */
function acquireLock(dataDir: string): DataDirLock | undefined {
  try {
    return DataDirLock.acquire(dataDir);
  } catch (error) {
    if (error instanceof DataDirInUseError) {
      const advice = 'This command needs the directory to itself, so stop that process first.';
      throw new StartupError(`The data directory ${dataDir} is in use by process ${error.pid}. ${advice}`, EXIT_USAGE);
    }
    if ((error as NodeJS.ErrnoException).code === 'EROFS') return undefined;
    throw error;
  }
}

/** Like `withDirectoryLock`, for several directories. */
export function withDirectoryLocks<T>([first, ...rest]: readonly string[], work: () => Promise<T>): Promise<T> {
  return first === undefined ? work() : withDirectoryLock(first, () => withDirectoryLocks(rest, work));
}
