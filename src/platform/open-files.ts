import type { FileSystem, RandomAccessFile } from './files';

/** While all caches together have more files open, each cache keeps only one unused file open. */
const MAX_SHARED_OPEN_FILES = 64;
const openCounts = new WeakMap<FileSystem, number>();

/** Keys are compared by identity, so that a new file at the same path is opened anew. */
interface FileKey {
  readonly path: string;
}

interface OpenFileEntry {
  readonly file: Promise<RandomAccessFile>;
  users: number;
  dropped: boolean;
}

/**
 * Keeps files open for reading. The number of unused open files is limited. A file that is dropped during a
 * read is closed when the last read has finished.
 */
export class OpenFiles {
  /** The open files, least recently used first. */
  private readonly openFiles = new Map<FileKey, OpenFileEntry>();
  private readonly waitingUsers: (() => void)[] = [];
  private userCount = 0;

  constructor(
    private readonly files: FileSystem,
    private readonly maxIdle: number,
    /** Further calls of `use` wait, so that a burst of reads cannot open any number of files. */
    private readonly maxUsers = Infinity,
  ) {}

  /**
   * Calls `use` with the open file.
   * @throws FileSystemError with code ENOENT if the file does not exist
   */
  async use<T>(key: FileKey, use: (file: RandomAccessFile) => Promise<T>): Promise<T> {
    if (this.userCount++ >= this.maxUsers) await new Promise<void>((resolve) => this.waitingUsers.push(resolve));
    try {
      return await this.useNow(key, use);
    } finally {
      this.userCount -= 1;
      this.waitingUsers.shift()?.();
    }
  }

  private async useNow<T>(key: FileKey, use: (file: RandomAccessFile) => Promise<T>): Promise<T> {
    const entry = this.openFiles.get(key) ?? {
      file: this.files.open(key.path, 'read'),
      users: 0,
      dropped: false,
    };
    if (!this.openFiles.delete(key)) this.addToOpenCount(1);
    this.openFiles.set(key, entry);
    entry.users += 1;
    try {
      return await use(await entry.file);
    } catch (error) {
      // Forget the file after any error. A failed open must not be cached, and after other errors it is safer to open
      // the file again.
      this.forget(key, entry);
      throw error;
    } finally {
      entry.users -= 1;
      await this.closeIfUnused(entry);
      await this.closeIdle();
    }
  }

  /** Closes the file as soon as no read is using it. */
  async drop(key: FileKey): Promise<void> {
    const entry = this.openFiles.get(key);
    if (!entry) return;
    this.forget(key, entry);
    await this.closeIfUnused(entry);
  }

  async dropAll(): Promise<void> {
    for (const key of [...this.openFiles.keys()]) await this.drop(key);
  }

  private async closeIdle(): Promise<void> {
    const maxIdle = (openCounts.get(this.files) ?? 0) > MAX_SHARED_OPEN_FILES ? 1 : this.maxIdle;
    const excessFileCount = this.openFiles.size - maxIdle;
    if (excessFileCount <= 0) return;
    const idleFiles = [...this.openFiles].filter(([, entry]) => entry.users === 0).slice(0, excessFileCount);
    for (const [key] of idleFiles) await this.drop(key);
  }

  private forget(key: FileKey, entry: OpenFileEntry): void {
    entry.dropped = true;
    if (this.openFiles.get(key) !== entry) return;
    this.openFiles.delete(key);
    this.addToOpenCount(-1);
  }

  private addToOpenCount(change: number): void {
    openCounts.set(this.files, (openCounts.get(this.files) ?? 0) + change);
  }

  private async closeIfUnused(entry: OpenFileEntry): Promise<void> {
    if (!entry.dropped || entry.users > 0) return;
    // If opening the file failed, there is nothing to close, and the caller has already received the error.
    const file = await entry.file.catch(() => undefined);
    await file?.close();
  }
}
