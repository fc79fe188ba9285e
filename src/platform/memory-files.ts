import { basename, dirname, sep } from 'node:path';
import { FileSystemError, type FileSystem, type OpenMode, type RandomAccessFile } from './files';

const PAGE_BYTES = 64 * 1024;
const ZEROS = Buffer.alloc(PAGE_BYTES);

/**
 * A file system in this process's memory. Nothing survives the process. Ranges that only ever held zeros, such as the
 * unused end of a log segment, take no memory, but these ranges still count towards the capacity as they do on a disk.
 */
export class MemoryFiles implements FileSystem {
  private readonly contentsByPath = new Map<string, FileContents>();
  private readonly folders = new Set<string>();
  private usedBytes = 0;

  /**
   * Creates an empty file system.
   * @param capacityBytes maximum total length of all files; beyond it, writes fail as on a full disk
   */
  constructor(private readonly capacityBytes: number) {}

  async open(path: string, mode: OpenMode): Promise<RandomAccessFile> {
    const existing = this.contentsByPath.get(path);
    if (mode !== 'create') return new MemoryFile(this, path, existing ?? throwMissing('open', path));
    if (existing) throw new FileSystemError('open', path, 'EEXIST');
    if (!this.folders.has(dirname(path))) throwMissing('open', path);
    const contents = new FileContents();
    this.contentsByPath.set(path, contents);
    return new MemoryFile(this, path, contents);
  }

  async list(directory: string): Promise<string[]> {
    if (!this.folders.has(directory)) throwMissing('list', directory);
    const paths = [...this.contentsByPath.keys(), ...this.folders].filter(
      (path) => dirname(path) === directory && path !== directory,
    );
    return paths.map((path) => basename(path)).sort();
  }

  async exists(path: string): Promise<boolean> {
    return this.contentsByPath.has(path) || this.folders.has(path);
  }

  async makeDirectory(directory: string): Promise<void> {
    for (let path = directory; !this.folders.has(path); path = dirname(path)) this.folders.add(path);
  }

  async syncDirectory(directory: string): Promise<void> {
    if (!this.folders.has(directory)) throwMissing('sync folder', directory);
  }

  readSync(path: string, into: Buffer, position: number): number {
    return (this.contentsByPath.get(path) ?? throwMissing('read', path)).read(into, position);
  }

  async rename(from: string, to: string): Promise<void> {
    const contents = this.contentsByPath.get(from) ?? throwMissing('rename', from);
    const replaced = this.contentsByPath.get(to);
    this.contentsByPath.delete(from);
    this.contentsByPath.set(to, contents);
    if (replaced && replaced !== contents) this.markRemoved(replaced);
  }

  async unlink(path: string): Promise<void> {
    const contents = this.contentsByPath.get(path) ?? throwMissing('remove', path);
    this.contentsByPath.delete(path);
    this.markRemoved(contents);
  }

  async removeFolder(directory: string): Promise<void> {
    const isInside = (path: string): boolean => path === directory || path.startsWith(directory + sep);
    for (const path of [...this.contentsByPath.keys()].filter(isInside)) await this.unlink(path);
    for (const folder of [...this.folders].filter(isInside)) this.folders.delete(folder);
  }

  async freeBytes(directory: string): Promise<number> {
    if (!this.folders.has(directory)) throwMissing('measure the disk of', directory);
    return this.capacityBytes - this.usedBytes;
  }

  /** @internal Whether `contents` is still the file at `path`. */
  isFileAt(path: string, contents: FileContents): boolean {
    return this.contentsByPath.get(path) === contents;
  }

  /** @internal Changes a file's length. Throws ENOSPC if that would exceed the capacity. */
  resize(path: string, contents: FileContents, length: number): void {
    const growth = length - contents.length;
    if (growth > this.capacityBytes - this.usedBytes) throw new FileSystemError('write', path, 'ENOSPC');
    contents.resize(length);
    // A removed file that is still open does not count towards the capacity. Its memory is freed when it is closed.
    if (!contents.isRemoved) this.usedBytes += growth;
  }

  private markRemoved(contents: FileContents): void {
    contents.isRemoved = true;
    this.usedBytes -= contents.length;
  }
}

function throwMissing(operation: string, path: string): never {
  throw new FileSystemError(operation, path, 'ENOENT');
}

/** The bytes of a file in pages. A page that was never written is undefined and reads as zeros. */
class FileContents {
  isRemoved = false;
  length = 0;
  private readonly pages: (Buffer | undefined)[] = [];

  read(into: Buffer, position: number): number {
    const end = Math.min(this.length, position + into.length);
    for (let at = position; at < end;) {
      const offsetInPage = at % PAGE_BYTES;
      const next = Math.min(end, at - offsetInPage + PAGE_BYTES);
      const page = this.pages[(at - offsetInPage) / PAGE_BYTES] ?? ZEROS;
      page.copy(into, at - position, offsetInPage, offsetInPage + next - at);
      at = next;
    }
    return Math.max(0, end - position);
  }

  /** Writes bytes at a position. The caller must have resized the file to fit the write. */
  write(bytes: Buffer, position: number): void {
    for (let from = 0; from < bytes.length;) {
      const offsetInPage = (position + from) % PAGE_BYTES;
      const part = bytes.subarray(from, from + PAGE_BYTES - offsetInPage);
      const pageNumber = (position + from - offsetInPage) / PAGE_BYTES;
      if (this.pages[pageNumber] || !part.equals(ZEROS.subarray(0, part.length))) {
        part.copy((this.pages[pageNumber] ??= Buffer.alloc(PAGE_BYTES)), offsetInPage);
      }
      from += part.length;
    }
  }

  resize(length: number): void {
    if (length < this.length) {
      this.pages.length = Math.min(this.pages.length, Math.ceil(length / PAGE_BYTES));
      // Clear the rest of the last page, so that it reads as zeros if the file grows again.
      if (length % PAGE_BYTES !== 0) this.pages[Math.floor(length / PAGE_BYTES)]?.fill(0, length % PAGE_BYTES);
    }
    this.length = length;
  }
}

class MemoryFile implements RandomAccessFile {
  constructor(
    private readonly files: MemoryFiles,
    readonly path: string,
    private readonly contents: FileContents,
  ) {}

  async read(into: Buffer, position: number): Promise<number> {
    return this.contents.read(into, position);
  }

  async write(parts: readonly Buffer[], position: number): Promise<void> {
    let at = position;
    for (const part of parts) {
      const end = at + part.length;
      if (part.length > 0 && end > this.contents.length) this.files.resize(this.path, this.contents, end);
      this.contents.write(part, at);
      at = end;
    }
  }

  async datasync(): Promise<void> {
    // There is nothing to sync in memory.
  }

  async sync(): Promise<void> {
    // There is nothing to sync in memory.
  }

  async truncate(length: number): Promise<void> {
    this.files.resize(this.path, this.contents, length);
  }

  async size(): Promise<number> {
    return this.contents.length;
  }

  isStillAtPath(): boolean {
    return this.files.isFileAt(this.path, this.contents);
  }

  async close(): Promise<void> {
    // There is nothing to close. The memory is garbage collected once it is unreferenced.
  }
}
