/**
 * Puts new contents in the place of a data directory. An ordinary directory is written under another name and then
 * renamed. A mount point cannot be renamed, and its parent is on another disk, so all the work happens inside it.
 */
import { access, constants, lstat, rename, rm, rmdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { LOST_AND_FOUND, REPLACEMENT_FOLDERS, type ReplacingCommand } from '../node/data/replacement-marks';
import { errorCode } from '../platform/error-text';
import { type FileSystem, listIfExists } from '../platform/files';
import { StartupError } from '../platform/startup-error';

/** The working folder of `repartition`, which still exists while its result is restored. */
export const REPARTITION_FOLDER = '.repartitioning';
export const KEPT_NAME = 'before-recovery';
/** The lock file, and the temporary files with which a process takes it. */
const LOCK_FILE = /^lock(\.|$)/;
/** A node starts only if this folder exists, so it is the first to leave and the last to arrive. */
const STABLE_DIRECTORY = 'stable';

export interface DirectorySwap {
  /** Where the caller writes the new contents. */
  readonly temporary: string;
  /** Where `recover` keeps the old contents. */
  readonly keptAs: string;
  /** Whether the work happens inside the directory, whose lock the caller must then hold. */
  readonly isInside: boolean;
  /** Returns to the old contents if an earlier `commit` was interrupted. */
  undoInterrupted(): Promise<void>;
  /** Lists the directory without its lock, the temporary folder, and what the file system has put there. */
  contents(): Promise<string[]>;
  commit(): Promise<void>;
}

/** @param directory an absolute path, which need not exist */
export async function directorySwap(
  files: FileSystem,
  directory: string,
  command: ReplacingCommand,
): Promise<DirectorySwap> {
  const names = await listIfExists(files, directory);
  const { clearing, filling } = REPLACEMENT_FOLDERS[command];
  const hasUsedInside = [clearing, filling, KEPT_NAME, LOST_AND_FOUND].some((name) => names.includes(name));
  return hasUsedInside || (await staysInPlace(files, directory))
    ? new SwapInside(files, directory, command)
    : new SwapByRename(files, directory, command);
}

/** Whether the directory is a mount point or a symbolic link, or is in a folder that this user cannot change. */
export async function staysInPlace(files: FileSystem, directory: string): Promise<boolean> {
  if (!(await files.exists(directory))) return false;
  const parent = dirname(directory);
  const own = await lstat(directory);
  if (own.isSymbolicLink() || own.dev !== (await lstat(`${parent}/.`)).dev) return true;
  if ((await access(parent, constants.W_OK).catch(errorCode)) !== undefined) return true;
  // A bind mount can have its parent's device. Linux refuses a rename across mounts before it looks for the file.
  const absent = `.absent-${process.pid}`;
  return (await rename(join(directory, absent), join(parent, absent)).catch(errorCode)) === 'EXDEV';
}

class SwapByRename implements DirectorySwap {
  readonly isInside = false;
  readonly temporary: string;
  readonly keptAs: string;

  constructor(
    private readonly files: FileSystem,
    private readonly directory: string,
    private readonly command: ReplacingCommand,
  ) {
    this.temporary = directory + REPLACEMENT_FOLDERS[command].writing;
    this.keptAs = `${directory}.${KEPT_NAME}`;
  }

  async undoInterrupted(): Promise<void> {
    const { files, directory, keptAs } = this;
    if (this.command !== 'recover' || (await files.exists(directory)) || !(await files.exists(keptAs))) return;
    const description = `an earlier recovery was interrupted: rename ${keptAs} back to ${directory} and try again`;
    throw new StartupError(description, 2);
  }

  contents(): Promise<string[]> {
    return listIfExists(this.files, this.directory);
  }

  async commit(): Promise<void> {
    const { files, directory } = this;
    if (this.command === 'recover') await rename(directory, this.keptAs);
    else if (await files.exists(directory)) await rmdir(directory);
    await rename(this.temporary, directory);
    await files.syncDirectory(dirname(directory));
  }
}

class SwapInside implements DirectorySwap {
  readonly isInside = true;
  readonly temporary: string;
  readonly keptAs: string;
  private readonly clearing: string;
  private readonly filling: string;

  constructor(
    private readonly files: FileSystem,
    private readonly directory: string,
    private readonly command: ReplacingCommand,
  ) {
    const { writing, clearing, filling } = REPLACEMENT_FOLDERS[command];
    this.temporary = join(directory, writing);
    this.clearing = join(directory, clearing);
    this.filling = join(directory, filling);
    this.keptAs = join(directory, KEPT_NAME);
  }

  async undoInterrupted(): Promise<void> {
    const { files, directory, clearing, filling, keptAs } = this;
    if (await files.exists(filling)) {
      await this.move(await this.movableNames(), directory, filling);
      await this.enterStep(filling, clearing);
    }
    if (!(await files.exists(clearing))) return;
    if (this.command === 'recover' && (await files.exists(keptAs))) {
      await this.move(await files.list(keptAs), keptAs, directory);
      await rmdir(keptAs);
    }
    await this.enterStep(clearing, this.temporary);
    await rm(this.temporary, { recursive: true });
  }

  async contents(): Promise<string[]> {
    const { writing, clearing, filling } = REPLACEMENT_FOLDERS[this.command];
    const ignored = [writing, clearing, filling, REPARTITION_FOLDER, LOST_AND_FOUND];
    return (await this.files.list(this.directory)).filter((name) => !ignored.includes(name) && !LOCK_FILE.test(name));
  }

  async commit(): Promise<void> {
    const { files, directory, clearing, filling, keptAs } = this;
    await this.enterStep(this.temporary, clearing);
    if (this.command === 'recover') {
      await files.makeDirectory(keptAs);
      await this.move(await this.movableNames(), directory, keptAs);
    }
    await this.enterStep(clearing, filling);
    await this.move(await files.list(filling), filling, directory);
    await rmdir(filling);
    await files.syncDirectory(directory);
  }

  private async movableNames(): Promise<string[]> {
    return (await this.contents()).filter((name) => name !== KEPT_NAME);
  }

  private async enterStep(from: string, to: string): Promise<void> {
    await rename(from, to);
    await this.files.syncDirectory(this.directory);
  }

  private async move(names: readonly string[], from: string, to: string): Promise<void> {
    const stable = names.filter((name) => name === STABLE_DIRECTORY);
    const others = names.filter((name) => name !== STABLE_DIRECTORY);
    for (const name of from === this.directory ? [...stable, ...others] : [...others, ...stable])
      await rename(join(from, name), join(to, name));
    await this.files.syncDirectory(to);
    await this.files.syncDirectory(from);
  }
}
