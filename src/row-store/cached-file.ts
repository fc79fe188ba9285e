/** Opens runs and indexes on demand, because a long history has far more of them than a process may keep open. */
import { type FileSystem, type RandomAccessFile, type ReadableFile } from '../platform/files';
import { OpenFiles } from '../platform/open-files';
import { asIdFileDamage } from './run-format';

/** These limits apply to all partitions of a node together. */
const MAX_IDLE_FILES = 32;
const MAX_CONCURRENT_READS = 16;

const caches = new WeakMap<FileSystem, OpenFiles>();

/**
 * Returns a file that has a descriptor only while it is among the recently read ones. After `close`, the next read opens
 * the path again. A read rejects with IdFileDamageError if the file is missing or unreadable.
 */
export function cachedFile(files: FileSystem, path: string): ReadableFile {
  const cache = caches.getOrInsertComputed(files, () => new OpenFiles(files, MAX_IDLE_FILES, MAX_CONCURRENT_READS));
  return new CachedFile(cache, path);
}

/**
 * Opens a file for the duration of `use`, so that it reads the same file even if the path is replaced. Rejects with
 * IdFileDamageError if the file is missing or unreadable.
 */
export async function withIdFile<T>(
  files: FileSystem,
  path: string,
  use: (file: ReadableFile) => Promise<T>,
): Promise<T> {
  const failAt =
    (position: number) =>
    (error: unknown): never => {
      throw asIdFileDamage(error, path, position);
    };
  const file = await files.open(path, 'read').catch(failAt(0));
  try {
    const read = (into: Buffer, position: number): Promise<number> => file.read(into, position).catch(failAt(position));
    return await use({ path, read, size: () => file.size(), close: () => Promise.resolve() });
  } finally {
    await file.close();
  }
}

/** Reads synchronously, without the cache. Throws IdFileDamageError if the file is missing or unreadable. */
export function readIdFileSync(files: FileSystem, path: string, into: Buffer, position: number): number {
  try {
    return files.readSync(path, into, position);
  } catch (error) {
    throw asIdFileDamage(error, path, position);
  }
}

class CachedFile implements ReadableFile {
  constructor(
    private readonly cache: OpenFiles,
    readonly path: string,
  ) {}

  read(into: Buffer, position: number): Promise<number> {
    return this.use(position, (file) => file.read(into, position));
  }

  size(): Promise<number> {
    return this.use(0, (file) => file.size());
  }

  close(): Promise<void> {
    return this.cache.drop(this);
  }

  private use<T>(position: number, work: (file: RandomAccessFile) => Promise<T>): Promise<T> {
    return this.cache.use(this, work).catch((error: unknown) => {
      throw asIdFileDamage(error, this.path, position);
    });
  }
}
