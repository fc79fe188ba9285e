import { randomBytes } from 'node:crypto';
import { constants, type Dirent } from 'node:fs';
import { type FileHandle, mkdir, open, opendir, readFile, rename, rm, stat, unlink } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { reasonOf } from '../../platform/error-text';
import { FileSystemError } from '../../platform/files';
import { dropBytes, NodeFiles, takeBytes } from '../../platform/node-files';
import { DirectWrites } from '../../platform/tuning/direct-writes';
import { ArchiveUnavailableError } from '../archive-error';
import { LIST_PAGE_SIZE, type ObjectStore } from './object-store';
import { SortedNames } from './sorted-names';

const TEMPORARY_SUFFIX = '.tmp';

/** Gives what root has created to the owner of its folder, because the nodes could not open it otherwise. */
async function inheritOwner(file: FileHandle, path: string): Promise<void> {
  if (process.geteuid?.() !== 0) return;
  const { uid, gid } = await stat(dirname(path));
  // A network file system may have mapped root to another user.
  if (uid !== 0 && (await file.stat()).uid === 0) await file.chown(uid, gid);
}

/**
 * Stores objects as files in a folder that all nodes share. Operations run one at a time, because a network file system
 * that hangs would otherwise block all the threads that the log needs for its own writes.
 */
export class FolderStore implements ObjectStore {
  private readonly files = new NodeFiles();
  private readonly directWrites = new DirectWrites();
  private queue: Promise<unknown> = Promise.resolve();

  /** @param root must exist. It is not created, so that a missing mount does not go unnoticed. */
  constructor(private readonly root: string) {}

  put(key: string, parts: readonly Buffer[]): Promise<void> {
    return this.run(key, 'written', async () => {
      const path = join(this.root, key);
      await this.makeFolder(dirname(key));
      const temporaryPath = `${path}.${randomBytes(4).toString('hex')}${TEMPORARY_SUFFIX}`;
      try {
        await this.writeDurably(temporaryPath, parts);
        await rename(temporaryPath, path);
      } catch (error) {
        await rm(temporaryPath, { force: true });
        throw error;
      }
      await this.files.syncDirectory(dirname(path));
    });
  }

  get(key: string): Promise<Buffer | undefined> {
    return this.run(key, 'read', () => this.unlessMissing(readFile(join(this.root, key))));
  }

  async list(folder: string, after: string, limit = LIST_PAGE_SIZE): Promise<readonly string[]> {
    const names: string[] = [];
    for (const name of await this.scan(folder, after)) if (names.push(name) === limit) break;
    return names;
  }

  scan(folder: string, after: string): Promise<Iterable<string>> {
    const isListed = (entry: Dirent): boolean =>
      entry.isFile() && entry.name > after && !entry.name.endsWith(TEMPORARY_SUFFIX);
    return this.readNames(folder, isListed);
  }

  async folders(folder: string): Promise<readonly string[]> {
    return [...(await this.readNames(folder, (entry) => entry.isDirectory()))];
  }

  delete(key: string): Promise<void> {
    return this.run(key, 'deleted', () => this.unlessMissing(unlink(join(this.root, key))));
  }

  /** Does nothing, because file operations cannot be aborted and no file stays open. */
  close(): void {}

  /**
   * Writes and syncs a new file. NodeFiles is not used here, because its synchronous calls would block the process if a
   * mount hangs.
   */
  private async writeDurably(path: string, parts: readonly Buffer[]): Promise<void> {
    const file = await open(path, 'wx', 0o600);
    try {
      await inheritOwner(file, path);
      const position = await this.writeWholeBlocks(path, parts);
      const remainingParts = dropBytes(parts, position);
      const { bytesWritten } = await file.writev(remainingParts, position);
      // A write that fails halfway returns a smaller byte count instead of an error.
      if (bytesWritten < remainingParts.reduce((sum, { length }) => sum + length, 0))
        throw new Error('the disk is full or failing');
      await file.sync();
    } finally {
      await file.close();
    }
  }

  /**
   * Writes as much of an object as possible with direct I/O, which bypasses the page cache. Returns the number of bytes
   * written.
   */
  private async writeWholeBlocks(path: string, parts: readonly Buffer[]): Promise<number> {
    const blocks = this.directWrites.blocksIn(0, parts);
    if (!blocks) return 0;
    const file = await open(path, constants.O_WRONLY | constants.O_DIRECT).catch((error: NodeJS.ErrnoException) => {
      // This file system does not support direct I/O.
      if (error.code !== 'EINVAL') throw error;
    });
    if (!file) return 0;
    const write = (bytes: Buffer, position: number): Promise<number> =>
      file.write(bytes, 0, bytes.length, position).then(
        ({ bytesWritten }) => bytesWritten,
        (cause: NodeJS.ErrnoException) => {
          throw new FileSystemError('write', path, cause.code ?? cause.message, { cause });
        },
      );
    return this.directWrites.writeBlocks(takeBytes(parts, blocks.to), 0, write).finally(() => file.close());
  }

  private readNames(folder: string, isListed: (entry: Dirent) => boolean): Promise<SortedNames> {
    return this.run(folder, 'listed', async () => {
      const entries = await this.unlessMissing(opendir(join(this.root, folder), { bufferSize: LIST_PAGE_SIZE }));
      const names = new SortedNames();
      for await (const entry of entries ?? []) if (isListed(entry)) names.add(entry.name);
      return names;
    });
  }

  private async makeFolder(folder: string): Promise<void> {
    const path = join(this.root, folder);
    if (folder === '.' || (await this.files.exists(path))) return;
    await this.makeFolder(dirname(folder));
    await mkdir(path, { mode: 0o700 }).catch((error: NodeJS.ErrnoException) => {
      // Another node may have just created the folder.
      if (error.code !== 'EEXIST') throw error;
    });
    // A node that runs as root keeps its cluster's folder, whoever owns the mount point.
    if (process.geteuid?.() === 0 && dirname(folder) !== '.') {
      const created = await open(path, constants.O_DIRECTORY | constants.O_NOFOLLOW);
      await inheritOwner(created, path).finally(() => created.close());
    }
    await this.files.syncDirectory(dirname(path));
  }

  private async unlessMissing<T>(pendingRead: Promise<T>): Promise<T | undefined> {
    try {
      return await pendingRead;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
      if (await this.files.exists(this.root)) return undefined;
      throw new ArchiveUnavailableError(`There is no folder ${this.root}. Create it, or mount it.`);
    }
  }

  private run<T>(key: string, verb: string, operation: () => Promise<T>): Promise<T> {
    const result = this.queue.then(operation).catch((cause: unknown) => {
      if (cause instanceof ArchiveUnavailableError) throw cause;
      throw new ArchiveUnavailableError(`${join(this.root, key)} cannot be ${verb}: ${reasonOf(cause)}.`, { cause });
    });
    this.queue = Promise.allSettled([result]).then(() => undefined);
    return result;
  }
}
