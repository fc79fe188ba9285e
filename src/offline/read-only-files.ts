import { type FileSystem, FileSystemError, type OpenMode, type RandomAccessFile } from '../platform/files';

/**
 * A file system that rejects all changes. It is needed because offline tools share code with node startup, and that
 * code would truncate torn writes, remove temporary files and complete interrupted work.
 */
export class ReadOnlyFiles implements FileSystem {
  constructor(private readonly files: FileSystem) {}

  async open(path: string, mode: OpenMode): Promise<RandomAccessFile> {
    if (mode !== 'read') return rejectReadOnly(`open for ${mode}`, path);
    return new ReadOnlyFile(await this.files.open(path, 'read'));
  }

  list(directory: string): Promise<string[]> {
    return this.files.list(directory);
  }

  exists(path: string): Promise<boolean> {
    return this.files.exists(path);
  }

  /** Creates nothing, but succeeds if the directory already exists. */
  async makeDirectory(directory: string): Promise<void> {
    if (!(await this.files.exists(directory))) await rejectReadOnly('make folder', directory);
  }

  syncDirectory(directory: string): Promise<void> {
    return rejectReadOnly('sync folder', directory);
  }

  readSync(path: string, into: Buffer, position: number): number {
    return this.files.readSync(path, into, position);
  }

  rename(from: string): Promise<void> {
    return rejectReadOnly('rename', from);
  }

  unlink(path: string): Promise<void> {
    return rejectReadOnly('remove', path);
  }

  removeFolder(directory: string): Promise<void> {
    return rejectReadOnly('remove', directory);
  }

  freeBytes(directory: string): Promise<number> {
    return this.files.freeBytes(directory);
  }
}

class ReadOnlyFile implements RandomAccessFile {
  readonly path: string;

  constructor(private readonly file: RandomAccessFile) {
    this.path = file.path;
  }

  read(into: Buffer, position: number): Promise<number> {
    return this.file.read(into, position);
  }

  write(): Promise<void> {
    return rejectReadOnly('write', this.path);
  }

  datasync(): Promise<void> {
    return rejectReadOnly('fdatasync', this.path);
  }

  sync(): Promise<void> {
    return rejectReadOnly('fsync', this.path);
  }

  truncate(): Promise<void> {
    return rejectReadOnly('truncate', this.path);
  }

  size(): Promise<number> {
    return this.file.size();
  }

  isStillAtPath(): boolean {
    return this.file.isStillAtPath();
  }

  close(): Promise<void> {
    return this.file.close();
  }
}

function rejectReadOnly(operation: string, path: string): Promise<never> {
  return Promise.reject(new FileSystemError(operation, path, 'EROFS'));
}
