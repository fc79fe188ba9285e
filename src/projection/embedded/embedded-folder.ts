import {
  closeSync,
  existsSync,
  fsyncSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs';
import { mkdir, readFile, realpath, rename, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { undefinedIfMissing } from '../../platform/files';
import { directoryId } from '../../platform/make-directory';
import { DamagedDatabaseError } from '../database';
import { announceUndoFile, CONVERTED_FOLDER, dataDirOf } from './checkpoint-copy';
import { isShutDown, POSTGRES_VERSION, POSTGRES_VERSIONS, type PostgresVersion } from './embedded-backend';
import { removeUndoFile, rollBack, UNDO_FILE, UndoFile } from './undo-file';

/** Contents of the `clean` marker file. Another layout needs another number, and a migration. */
const CLEAN_MARKER = 'closed cleanly, layout 1\n';
const ANY_CLEAN_MARKER = /^closed cleanly, layout \d+\n$/;
/** A file in `data`, which exists until a new database is durable for the first time. */
const CREATION_MARKER = 'being-created';
export const SET_ASIDE_FOLDER = 'set-aside';
export const CONVERSION_FOLDER = 'conversion';
export const BEFORE_CONVERSION_FOLDER = 'before-conversion';
export const CONVERSION_MARKER = 'convert-at-next-start';

/** Thrown if another release has written the folder in a format that this one cannot open. Nothing was changed. */
export class OtherFormatError extends Error {
  override readonly name = 'OtherFormatError';

  constructor(dir: string, format: string) {
    super(
      `The embedded Postgres in ${dir} has ${format}, and is left untouched. Run the release that wrote it, or, if ` +
        'the log or the archive has all entries, stop the node and run "ledger-node rebuild-projection"',
    );
  }
}

const LOCK_ATTEMPTS = 3;
const LOCK_POLL_MS = 50;

/**
 * The directory of the embedded Postgres. PGlite neither locks it nor syncs any file, so this class does both.
 *
 * ```
 * lock                   id and start time of the process that has the directory open, and the directory's id
 * clean                  exists only while the directory is closed and every file in `data` is durable
 * data/                  the Postgres data directory, with an undo file while it is open
 * set-aside/             the last `data` that was replaced by rows from the log
 * rebuild/               the new directory, while `rebuild-projection` runs
 * backup/                links to the undo files, while a backup runs
 * convert-at-next-start  says that no release with the older Postgres will open `data` again
 * conversion/            the new directory, while `data` is converted to the current Postgres
 * converted/             its audited `data`, on the way to its place
 * before-conversion/     the `data` that it has replaced
 * ```
 * Opening removes `clean` before anything in `data` is modified, and closing syncs `data` before it recreates `clean`.
 * A directory without `clean` was therefore left by a crash, kill or power loss, and returns to its last checkpoint.
 * The directory is synced after each of these steps. Opening deletes only a database whose creation was interrupted,
 * because any other may have the only copy of the rows of a trimmed log.
 */
export class EmbeddedFolder {
  /** Directories that are open in this process. The lock file only excludes other processes. */
  private static readonly openDirectories = new Set<string>();

  /** The result of {@link collectFileStates} for `data`, from the last time that all its files were durable. */
  private syncedStates: ReadonlyMap<string, string> = new Map();
  /** Whether opening has returned the data to a checkpoint. */
  wasRolledBack = false;
  private undo: UndoFile | undefined;
  private isTemporary = false;
  /** Whether opening has found no data, so that the caller must create it. */
  isNew = false;

  private constructor(private readonly dir: string) {}

  get dataDir(): string {
    return join(this.dir, 'data');
  }

  /** @returns true if {@link open} would keep the data as it is */
  static async isClean(dir: string): Promise<boolean> {
    return (await readTextIfExists(join(dir, 'clean'))) === CLEAN_MARKER;
  }

  /** @returns false if {@link open} would start from nothing */
  static hasData(dir: string): boolean {
    const dataDir = dataDirOf(dir);
    return existsSync(dataDir) && !existsSync(join(dataDir, CREATION_MARKER)) && readdirSync(dataDir).length > 0;
  }

  /** @returns undefined if the folder has no database, or none that this release can open */
  static versionOf(dir: string): PostgresVersion | undefined {
    const found = readVersion(dir);
    return POSTGRES_VERSIONS.find((version) => version === found);
  }

  /**
   * Waits until no other process has the folder open.
   * @returns the id of the process that still has it open after `timeoutMs` or when `signal` is aborted, if any
   */
  static async waitForRelease(dir: string, timeoutMs: number, signal?: AbortSignal): Promise<number | undefined> {
    const deadline = performance.now() + timeoutMs;
    for (;;) {
      const owner = await lockOwner(dir);
      if (owner === undefined || signal?.aborted || performance.now() >= deadline) return owner;
      await delay(LOCK_POLL_MS);
    }
  }

  /**
   * Opens the folder, and undoes what a crash has left. Rejects if another process has the folder open.
   * @param isTemporary whether the data need not survive a power loss, so that its thousand files are never synced
   * @throws DamagedDatabaseError, OtherFormatError
   */
  static async open(path: string, isTemporary = false): Promise<EmbeddedFolder> {
    const folder = await EmbeddedFolder.lock(path);
    folder.isTemporary = isTemporary;
    try {
      await folder.recover();
    } catch (error) {
      folder.release();
      throw error;
    }
    return folder;
  }

  /**
   * Moves the data out of the way, and deletes the data that was set aside before. The caller must have read the whole
   * log, which proves that neither is the only copy.
   * @param replacement a closed folder on the same disk, whose data is moved in
   */
  static async setAside(path: string, replacement?: string): Promise<void> {
    const folder = await EmbeddedFolder.lock(path);
    const { dataDir, dir } = folder;
    try {
      if (existsSync(dataDir)) {
        await rm(join(dir, SET_ASIDE_FOLDER), { recursive: true, force: true });
        await rename(dataDir, join(dir, SET_ASIDE_FOLDER));
      }
      await rm(join(dir, 'clean'), { force: true });
      if (replacement) for (const name of ['data', 'clean']) await rename(join(replacement, name), join(dir, name));
      syncPath(dir);
    } finally {
      folder.release();
    }
  }

  /** Replaces the data by that of the folder `conversion`, and keeps the old data. Both must have been closed cleanly. */
  static async adoptConversion(path: string): Promise<void> {
    const folder = await EmbeddedFolder.lock(path);
    const { dataDir, dir } = folder;
    const [conversion, converted] = [join(dir, CONVERSION_FOLDER), join(dir, CONVERTED_FOLDER)];
    try {
      if (!(await EmbeddedFolder.isClean(dir)) || !(await EmbeddedFolder.isClean(conversion)))
        throw new Error('the database could not be closed. Check that the disk has room');
      moveDurably(join(conversion, 'data'), converted);
      moveDurably(dataDir, join(dir, BEFORE_CONVERSION_FOLDER));
      moveDurably(converted, dataDir);
      for (const name of [CONVERSION_FOLDER, CONVERSION_MARKER])
        await rm(join(dir, name), { recursive: true, force: true });
    } finally {
      folder.release();
    }
  }

  /** Makes a copy of a checkpoint, which was written into `data`, durable and the checkpoint of this folder. */
  static async adoptCopy(path: string): Promise<void> {
    const folder = await EmbeddedFolder.lock(path);
    try {
      folder.saveCheckpoint();
      syncPath(folder.dir);
    } finally {
      folder.release();
    }
  }

  private static async lock(path: string): Promise<EmbeddedFolder> {
    await mkdir(path, { recursive: true });
    const dir = await realpath(path);
    if (EmbeddedFolder.openDirectories.has(dir)) throw inUseError(dir, process.pid);
    EmbeddedFolder.openDirectories.add(dir);
    try {
      await lock(dir);
    } catch (error) {
      EmbeddedFolder.openDirectories.delete(dir);
      throw error;
    }
    const folder = new EmbeddedFolder(dir);
    try {
      if (dataDirOf(dir) !== folder.dataDir) moveDurably(dataDirOf(dir), folder.dataDir);
    } catch (error) {
      folder.release();
      throw error;
    }
    return folder;
  }

  private async recover(): Promise<void> {
    const { dataDir, dir } = this;
    const isClean = await this.checkFormat();
    // An interrupted conversion is outdated once the data changes, and may have filled the disk.
    for (const name of [CONVERSION_FOLDER, CONVERTED_FOLDER])
      await rm(join(dir, name), { recursive: true, force: true });
    this.isNew = !EmbeddedFolder.hasData(dir);
    if (this.isNew) {
      await rm(dataDir, { recursive: true, force: true });
      await mkdir(dataDir, { mode: 0o700 });
      await writeFile(join(dataDir, CREATION_MARKER), '');
    } else {
      this.returnToCheckpoint(isClean);
      this.saveCheckpoint();
    }
    await rm(join(dir, 'clean'), { force: true });
    syncPath(dir);
  }

  /** @returns whether the folder is clean */
  private async checkFormat(): Promise<boolean> {
    const marker = (await readTextIfExists(join(this.dir, 'clean'))) ?? '';
    if (marker !== CLEAN_MARKER && ANY_CLEAN_MARKER.test(marker))
      throw new OtherFormatError(this.dir, 'the layout of another release');
    const version = readVersion(this.dir);
    if (!EmbeddedFolder.versionOf(this.dir) && /^\d+$/.test(version))
      throw new OtherFormatError(this.dir, `the format of Postgres ${version} instead of ${POSTGRES_VERSION}`);
    return marker === CLEAN_MARKER;
  }

  private returnToCheckpoint(isClean: boolean): void {
    const { dataDir, dir } = this;
    // Without this file, PGlite would create a new database over the existing one.
    if (!EmbeddedFolder.versionOf(dir))
      throw new DamagedDatabaseError(dir, 'its file PG_VERSION is missing or invalid');
    if (!isClean && existsSync(join(dataDir, UNDO_FILE))) {
      this.wasRolledBack = rollBack(dataDir);
      if (!this.wasRolledBack) throw new DamagedDatabaseError(dir, 'its last checkpoint cannot be restored');
    } else if (!isShutDown(dataDir)) {
      // The recovery of Postgres would empty the unlogged tables.
      throw new DamagedDatabaseError(dir, 'it was not shut down, and has no checkpoint');
    } else if (isClean) this.syncedStates = collectFileStates(dataDir);
  }

  /** Makes the data the state that a crash returns to. Postgres must be idle and must have written all pages. */
  saveCheckpoint(): void {
    this.syncData();
    this.undo = new UndoFile(this.dataDir);
    syncPath(this.dataDir);
    announceUndoFile(this.dir);
  }

  /** See {@link UndoFile.preserve}. */
  readonly preserve: UndoFile['preserve'] = (path, start, end) => this.undo?.preserve(path, start, end);

  private syncData(): void {
    const states = this.isTemporary ? this.syncedStates : collectFileStates(this.dataDir);
    for (const [path, state] of states) if (this.syncedStates.get(path) !== state) syncPath(path);
    this.syncedStates = states;
    if (!existsSync(join(this.dataDir, CREATION_MARKER))) return;
    rmSync(join(this.dataDir, CREATION_MARKER));
    syncPath(this.dataDir);
  }

  /**
   * Syncs the data and marks the directory as clean. Call this only after Postgres has shut down. The method is
   * synchronous because it may be called during a statement.
   */
  closeCleanly(): void {
    this.syncData();
    const markerPath = join(this.dir, 'clean');
    writeFileSync(`${markerPath}.new`, CLEAN_MARKER, { flush: true });
    renameSync(`${markerPath}.new`, markerPath);
    syncPath(this.dir);
    removeUndoFile(this.dataDir);
    this.release();
  }

  /** Releases the directory as a crash would. */
  release(): void {
    unlinkSync(join(this.dir, 'lock'));
    EmbeddedFolder.openDirectories.delete(this.dir);
  }
}

function readVersion(dir: string): string {
  const path = join(dataDirOf(dir), 'PG_VERSION');
  try {
    return readFileSync(path, 'utf8').trim();
  } catch (error) {
    return undefinedIfMissing(error) ?? '';
  }
}

function moveDurably(from: string, to: string): void {
  renameSync(from, to);
  syncPath(dirname(to));
}

async function lock(dir: string): Promise<void> {
  const path = join(dir, 'lock');
  for (let attempt = 1; attempt <= LOCK_ATTEMPTS; attempt++) {
    try {
      await writeFile(path, `${process.pid} ${processStartTime(process.pid)} ${directoryId(dir)}\n`, { flag: 'wx' });
      return;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    }
    const owner = await lockOwner(dir);
    if (owner !== undefined) throw inUseError(dir, owner);
    // The lock is stale: the process that created it was killed.
    await rm(path, { force: true });
  }
  throw new Error(`The lock of ${dir} could not be acquired: another process keeps acquiring and releasing it.`);
}

/** Returns the id of the other process that holds the lock, or undefined if the lock is missing, stale or copied. */
async function lockOwner(dir: string): Promise<number | undefined> {
  const [pid, start, directory] = ((await readTextIfExists(join(dir, 'lock'))) ?? '').trim().split(' ');
  if (directory !== undefined && directory !== directoryId(dir)) return undefined;
  return isAlive(Number(pid), start ?? '') ? Number(pid) : undefined;
}

function inUseError(dir: string, pid: number): Error {
  return new Error(`The folder ${dir} is in use by process ${pid}; only one process at a time may open it.`);
}

function isAlive(pid: number, start: string): boolean {
  // Process ids are reused in a restarted container, so this process may have the same id as its dead predecessor.
  if (!Number.isInteger(pid) || pid <= 0 || pid === process.pid) return false;
  try {
    process.kill(pid, 0);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ESRCH') return false;
  }
  const currentStart = processStartTime(pid);
  return start === '' || currentStart === '' || currentStart === start;
}

/** Returns the process start time in ticks since boot (Linux, proc(5), field 22), or '' if it is not available. */
function processStartTime(pid: number): string {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
    // The second field is the program's name in parentheses and may contain anything.
    return stat.slice(stat.lastIndexOf(')') + 2).split(' ')[19] ?? '';
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT' || code === 'EACCES' || code === 'ESRCH') return '';
    throw error;
  }
}

function readTextIfExists(path: string): Promise<string | undefined> {
  return readFile(path, 'utf8').catch(undefinedIfMissing);
}

/**
 * Collects the inode, size and modification time of a directory and everything in it, so that only changed files are
 * synced. Postgres has about a thousand files, and a session changes only a few. Syncing every file could exceed the
 * node's shutdown timeout.
 */
function collectFileStates(dir: string, states = new Map<string, string>()): Map<string, string> {
  const state = (path: string): void => {
    const { size, mtimeNs, ino } = statSync(path, { bigint: true });
    states.set(path, `${ino} ${size} ${mtimeNs}`);
  };
  for (const entry of readdirSync(dir, { withFileTypes: true })) {
    const path = join(dir, entry.name);
    if (entry.isDirectory()) collectFileStates(path, states);
    else if (entry.isFile()) state(path);
  }
  state(dir);
  return states;
}

export function syncTree(dir: string): void {
  for (const path of collectFileStates(dir).keys()) syncPath(path);
}

function syncPath(path: string): void {
  // Windows can only sync files that are open for writing, and cannot sync directories.
  const isWindows = process.platform === 'win32';
  if (isWindows && statSync(path).isDirectory()) return;
  const descriptor = openSync(path, isWindows ? 'r+' : 'r');
  try {
    fsyncSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
}
