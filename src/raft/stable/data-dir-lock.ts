import { linkSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { errorCode } from '../../platform/error-text';
import { directoryId, makeDirectorySync } from '../../platform/make-directory';
import { tryParseJson } from '../../platform/values';
import { systemProcesses, type ProcessTable } from './process-table';

const LOCK_FILE = 'lock';
const MAX_LOCK_ATTEMPTS = 5;

interface LockHolder {
  readonly pid: number;
  readonly start: string | undefined;
  /** Releases up to 0.8.0 do not record it. */
  readonly directory: string | undefined;
}

/** Thrown if another process is using the data directory. */
export class DataDirInUseError extends Error {
  override readonly name = 'DataDirInUseError';

  constructor(
    readonly dataDir: string,
    readonly pid: number,
  ) {
    super(
      `The data directory ${dataDir} is in use by process ${pid}.` +
        ' Stop that process, or give this node another directory with --data-dir.',
    );
  }
}

/**
 * Allows only one process at a time to use a data directory. The lock file identifies its holder by pid and start time,
 * so that a reused pid is not mistaken for the holder. The lock of a dead process is taken over, and so is one that was
 * copied from another directory, because its holder is the original's node.
 *
 * This lock exists to give a helpful error message. Real exclusion comes from the kernel's lock on the database in
 * `stable/`, which is more reliable. The kernel's lock also works when processes cannot see each other, as in
 * containers, and when two processes take over the same stale lock file at once.
 */
export class DataDirLock {
  private constructor(
    private readonly path: string,
    private readonly content: string,
  ) {}

  /** Acquires the lock, and creates the directory if it does not exist. Throws DataDirInUseError. */
  static acquire(dataDir: string, processes: ProcessTable = systemProcesses): DataDirLock {
    makeDirectorySync(dataDir);
    const path = join(dataDir, LOCK_FILE);
    const directory = directoryId(dataDir);
    const holder: LockHolder = { pid: processes.ownPid, start: processes.startOf(processes.ownPid), directory };
    const content = JSON.stringify(holder);
    for (let attempt = 0; attempt < MAX_LOCK_ATTEMPTS; attempt++) {
      if (createAtomically(path, content, processes.ownPid)) return new DataDirLock(path, content);
      const existingContent = readIfExists(path);
      if (existingContent === undefined) continue;
      const existingHolder = parseHolder(existingContent);
      if (
        existingHolder &&
        (existingHolder.directory ?? directory) === directory &&
        isHeldBy(existingHolder, processes)
      )
        throw new DataDirInUseError(dataDir, existingHolder.pid);
      removeStale(path, existingContent, processes.ownPid);
    }
    throw new Error(
      `Could not take the lock ${path}: other processes took it ${MAX_LOCK_ATTEMPTS} times meanwhile. Try again.`,
    );
  }

  /** Releases the lock. Does nothing if another process has taken it over. */
  release(): void {
    if (readIfExists(this.path) === this.content) rmSync(this.path, { force: true });
  }
}

/**
 * Atomically creates the file with its content, so that no process reads a partial file. Returns false if the file
 * exists.
 */
function createAtomically(path: string, content: string, pid: number): boolean {
  const temporaryPath = `${path}.${pid}`;
  writeFileSync(temporaryPath, content, { mode: 0o600 });
  try {
    linkSync(temporaryPath, path);
    return true;
  } catch (error) {
    if (errorCode(error) === 'EEXIST') return false;
    throw error;
  } finally {
    rmSync(temporaryPath, { force: true });
  }
}

/**
 * Removes a stale lock. Another process may have replaced the lock file in the meantime, so the file is first renamed,
 * then checked again, and only then deleted.
 */
function removeStale(path: string, stale: string, pid: number): void {
  const renamedPath = `${path}.stale.${pid}`;
  try {
    renameSync(path, renamedPath);
  } catch (error) {
    if (errorCode(error) === 'ENOENT') return;
    throw error;
  }
  if (readFileSync(renamedPath, 'utf8') === stale) rmSync(renamedPath, { force: true });
  else renameSync(renamedPath, path);
}

function readIfExists(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    if (errorCode(error) === 'ENOENT') return undefined;
    throw error;
  }
}

/**
 * Parses a lock file. Returns undefined if the content is invalid. Lock files are created atomically, so invalid
 * content means that no process holds the lock.
 */
function parseHolder(content: string): LockHolder | undefined {
  const { pid, start, directory } = (tryParseJson(content) ?? {}) as Partial<Record<keyof LockHolder, unknown>>;
  if (typeof pid !== 'number' || !Number.isInteger(pid) || pid <= 0) return undefined;
  return {
    pid,
    start: typeof start === 'string' ? start : undefined,
    directory: typeof directory === 'string' ? directory : undefined,
  };
}

/** Whether the lock's holder is still running. If the system does not report start times, only the pid is checked. */
function isHeldBy(holder: LockHolder, processes: ProcessTable): boolean {
  if (!processes.isAlive(holder.pid)) return false;
  const start = processes.startOf(holder.pid);
  return start === undefined || holder.start === undefined || start === holder.start;
}
