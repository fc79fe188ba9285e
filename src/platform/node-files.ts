import { execFile } from 'node:child_process';
import * as fs from 'node:fs';
import { dirname } from 'node:path';
import { DirectWrites, type Range } from './tuning/direct-writes';
import { FileSystemError, type FileSystem, type OpenMode, type RandomAccessFile } from './files';
import { InlineSyncPolicy } from './tuning/inline-sync-policy';
import { InlineWritePolicy } from './tuning/inline-write-policy';
import { FilePreallocator } from './tuning/file-preallocator';

const FLAGS: Readonly<Record<OpenMode, string>> = { read: 'r', update: 'r+', create: 'wx+' };

/** Mode of new files. Only the owner can read and write them, since they hold financial data. */
const FILE_MODE = 0o600;
const DIRECTORY_MODE = 0o700;
const NAMES_PER_READ = 1_024;

/**
 * Milliseconds between two `stat` calls on the path of an open file. Only a `stat` call detects a changed symbolic link
 * or mount in the path.
 */
const STAT_INTERVAL_MS = 1_000;

/** The real file system, accessed through Node.js. */
export class NodeFiles implements FileSystem {
  private readonly inlineWrites = new InlineWritePolicy();
  private readonly inlineSyncs = new InlineSyncPolicy();
  private readonly directWrites = new DirectWrites();
  private readonly preallocator = new FilePreallocator();
  /**
   * The file system's block size. It is determined once, at the first `freeBytes` call, since a node uses only one
   * disk.
   */
  private blockBytes: number | undefined;

  async open(path: string, mode: OpenMode): Promise<RandomAccessFile> {
    const fd = await runFileOperation<number>('open', path, (done) => fs.open(path, FLAGS[mode], FILE_MODE, done));
    return new NodeFile(path, fd, this.inlineWrites, this.inlineSyncs, this.directWrites);
  }

  async list(directory: string): Promise<string[]> {
    const names = await runFileOperation<string[]>('list', directory, (done) => fs.readdir(directory, done));
    return names.sort();
  }

  async listWhere(directory: string, isWanted: (name: string) => boolean): Promise<string[]> {
    const options = { bufferSize: NAMES_PER_READ };
    const folder = await runFileOperation<fs.Dir>('list', directory, (done) => fs.opendir(directory, options, done));
    const next = () => runFileOperation<fs.Dirent | null>('list', directory, (done) => folder.read(done));
    const names: string[] = [];
    try {
      for (let entry = await next(); entry; entry = await next()) if (isWanted(entry.name)) names.push(entry.name);
    } finally {
      await folder.close();
    }
    return names.sort();
  }

  async exists(path: string): Promise<boolean> {
    return runFileOperation<boolean>('look for', path, (done) =>
      fs.stat(path, (error) => done(error?.code === 'ENOENT' ? null : error, !error)),
    );
  }

  async makeDirectory(directory: string): Promise<void> {
    if (await this.exists(directory)) return;
    const parent = dirname(directory);
    if (parent !== directory) await this.makeDirectory(parent);
    await runFileOperation<void>('make folder', directory, (done) =>
      fs.mkdir(directory, DIRECTORY_MODE, (error) => done(error?.code === 'EEXIST' ? null : error)),
    );
    await this.syncDirectory(parent);
  }

  async syncDirectory(directory: string): Promise<void> {
    // Windows cannot sync a folder (EPERM). It relies on the file system's journal to make file names durable.
    if (process.platform === 'win32') return;
    const fd = await runFileOperation<number>('open folder', directory, (done) => fs.open(directory, 'r', done));
    try {
      await runFileOperation<void>('sync folder', directory, (done) => fs.fsync(fd, done));
    } finally {
      await runFileOperation<void>('close folder', directory, (done) => fs.close(fd, done));
    }
  }

  readSync(path: string, into: Buffer, position: number): number {
    try {
      const fd = fs.openSync(path, FLAGS.read);
      try {
        return fs.readSync(fd, into, 0, into.length, position);
      } finally {
        fs.closeSync(fd);
      }
    } catch (error) {
      throw new FileSystemError('read', path, codeOf(error), { cause: error });
    }
  }

  async rename(from: string, to: string): Promise<void> {
    await runFileOperation<void>('rename', from, (done) => fs.rename(from, to, done));
  }

  async unlink(path: string): Promise<void> {
    await runFileOperation<void>('remove', path, (done) => fs.unlink(path, done));
  }

  async removeFolder(directory: string): Promise<void> {
    await runFileOperation<void>('remove', directory, (done) =>
      fs.rm(directory, { recursive: true, force: true }, done),
    );
  }

  reserve(path: string, bytes: number): Promise<boolean> {
    return this.preallocator.reserve(path, bytes);
  }

  async freeBytes(directory: string): Promise<number> {
    const { bavail, bsize } = await runFileOperation<fs.StatsFs>('measure the disk of', directory, (done) =>
      fs.statfs(directory, done),
    );
    this.blockBytes ??= await blockBytes(directory, bsize);
    return bavail * this.blockBytes;
  }
}

/**
 * Returns the unit in which a file system counts its blocks. Node.js reports only the preferred transfer size. On
 * network and FUSE file systems the transfer size can be a megabyte while blocks are 4 KiB, so a full disk would appear
 * to have free space. The `stat` command reports the correct size.
 */
function blockBytes(directory: string, transferBytes: number): Promise<number> {
  if (process.platform !== 'linux') return Promise.resolve(transferBytes);
  return new Promise((resolve) => {
    execFile('stat', ['-f', '-c', '%S', directory], { timeout: 5_000 }, (error, output) => {
      const bytes = error ? NaN : Number(output.trim());
      resolve(Number.isSafeInteger(bytes) && bytes > 0 ? bytes : transferBytes);
    });
  });
}

class NodeFile implements RandomAccessFile {
  private readonly identity: Pick<fs.Stats, 'dev' | 'ino'>;
  /**
   * The path that the kernel reported for the file when it was opened, if available. The reported path changes when the
   * file is moved or deleted.
   */
  private readonly kernelPathAtOpen: string | undefined;
  private lastStatAt = -Infinity;
  private lastFoundAt = -Infinity;
  private unsyncedBytes = 0;
  /**
   * O_DIRECT descriptor for large writes. Undefined until it is first needed, and null if direct I/O is not supported.
   */
  private directFd: number | null | undefined;
  private readonly largeWrites = new Set<Promise<void>>();

  constructor(
    readonly path: string,
    private readonly fd: number,
    private readonly inlineWrites: InlineWritePolicy,
    private readonly inlineSyncs: InlineSyncPolicy,
    private readonly directWrites: DirectWrites,
  ) {
    // Keep only these two fields. The whole stat result would take half a kilobyte for as long as the file is open.
    const { dev, ino } = fs.fstatSync(fd);
    this.identity = { dev, ino };
    this.kernelPathAtOpen = this.kernelPath();
  }

  async read(into: Buffer, position: number): Promise<number> {
    let filledBytes = 0;
    while (filledBytes < into.length) {
      const at = filledBytes;
      const bytes = await runFileOperation<number>('read', this.path, (done) =>
        fs.read(this.fd, into, at, into.length - at, position + at, done),
      );
      if (bytes === 0) break;
      filledBytes += bytes;
    }
    return filledBytes;
  }

  private writeInline(parts: readonly Buffer[], position: number): number {
    try {
      return this.inlineWrites.run(() => fs.writevSync(this.fd, parts, position));
    } catch (error) {
      throw new FileSystemError('write', this.path, codeOf(error), { cause: error });
    }
  }

  async write(parts: readonly Buffer[], position: number): Promise<void> {
    for (const part of parts) this.unsyncedBytes += part.length;
    const blocks = this.directWrites.blocksIn(position, parts);
    if (blocks && this.directFd === undefined) this.directFd = this.directWrites.open(this.fd) ?? null;
    if (!blocks || typeof this.directFd !== 'number') return this.writeCached(parts, position);
    const writing = this.writeLarge(parts, position, blocks, this.directFd);
    this.largeWrites.add(writing);
    try {
      await writing;
    } finally {
      this.largeWrites.delete(writing);
    }
  }

  private async writeLarge(parts: readonly Buffer[], position: number, blocks: Range, fd: number): Promise<void> {
    const leadingBytes = blocks.from - position;
    await this.writeCached(takeBytes(parts, leadingBytes), position);
    const blockAlignedParts = takeBytes(dropBytes(parts, leadingBytes), blocks.to - blocks.from);
    const written = await this.directWrites.writeBlocks(blockAlignedParts, blocks.from, (bytes, at) =>
      runFileOperation<number>('write', this.path, (done) => fs.write(fd, bytes, 0, bytes.length, at, done)),
    );
    await this.writeCached(dropBytes(parts, leadingBytes + written), blocks.from + written);
  }

  private async writeCached(parts: readonly Buffer[], position: number): Promise<void> {
    let remaining: readonly Buffer[] = parts;
    let at = position;
    if (this.inlineWrites.allows(parts)) {
      const written = this.writeInline(parts, position);
      remaining = dropBytes(remaining, written);
      at += written;
    }
    while (remaining.length > 0) {
      const batch = remaining;
      const written = await runFileOperation<number>('write', this.path, (done) => fs.writev(this.fd, batch, at, done));
      if (written === 0) throw new FileSystemError('write', this.path, 'a write of 0 bytes');
      remaining = dropBytes(remaining, written);
      at += written;
    }
  }

  async datasync(): Promise<void> {
    const bytes = this.unsyncedBytes;
    this.unsyncedBytes = 0;
    if (this.inlineSyncs.allows(bytes)) {
      this.datasyncInline();
      return;
    }
    await this.inlineSyncs.runInThreadPool(bytes, () =>
      runFileOperation<void>('fdatasync', this.path, (done) => fs.fdatasync(this.fd, done)),
    );
  }

  private datasyncInline(): void {
    try {
      this.inlineSyncs.run(() => fs.fdatasyncSync(this.fd));
    } catch (error) {
      throw new FileSystemError('fdatasync', this.path, codeOf(error), { cause: error });
    }
  }

  async sync(): Promise<void> {
    this.unsyncedBytes = 0;
    await this.inlineSyncs.runInThreadPool(Infinity, () =>
      runFileOperation<void>('fsync', this.path, (done) => fs.fsync(this.fd, done)),
    );
  }

  async truncate(length: number): Promise<void> {
    await runFileOperation<void>('truncate', this.path, (done) => fs.ftruncate(this.fd, length, done));
  }

  async size(): Promise<number> {
    const stats = await runFileOperation<fs.Stats>('measure', this.path, (done) => fs.fstat(this.fd, done));
    return stats.size;
  }

  isStillAtPath(maxAgeMs = 0): boolean {
    const now = performance.now();
    if (now - this.lastFoundAt < maxAgeMs) return true;
    const isFound = this.checkPath(now);
    if (isFound) this.lastFoundAt = now;
    return isFound;
  }

  private checkPath(now: number): boolean {
    // Avoid frequent stat calls. Since Linux 6.13, a write that follows a stat must also persist a new timestamp, which
    // slows down the next sync.
    if (this.kernelPathAtOpen !== undefined && now - this.lastStatAt < STAT_INTERVAL_MS) {
      return this.kernelPath() === this.kernelPathAtOpen;
    }
    this.lastStatAt = now;
    const found = fs.statSync(this.path, { throwIfNoEntry: false });
    // On Windows, some versions of Node.js report different devices for a path and for its descriptor.
    return found?.ino === this.identity.ino && (found.dev === this.identity.dev || process.platform === 'win32');
  }

  private kernelPath(): string | undefined {
    if (process.platform !== 'linux') return undefined;
    try {
      return fs.readlinkSync(`/proc/self/fd/${this.fd}`);
    } catch {
      // Without /proc, every check uses `stat` on the path.
      return undefined;
    }
  }

  async close(): Promise<void> {
    // Wait for large writes first, because each of them uses the file descriptors several times. Once a descriptor is
    // closed, the system may reuse it for another file.
    await Promise.allSettled(this.largeWrites);
    const { directFd } = this;
    if (typeof directFd === 'number')
      await runFileOperation<void>('close', this.path, (done) => fs.close(directFd, done));
    await runFileOperation<void>('close', this.path, (done) => fs.close(this.fd, done));
  }
}

/** The first `bytes` bytes of `parts`. */
export function takeBytes(parts: readonly Buffer[], bytes: number): readonly Buffer[] {
  const leadingParts: Buffer[] = [];
  let remaining = bytes;
  for (let i = 0; remaining > 0; i++) {
    const part = parts[i]!.subarray(0, remaining);
    leadingParts.push(part);
    remaining -= part.length;
  }
  return leadingParts;
}

/**
 * Returns what is left of `parts` after skipping `written` bytes. This is needed because the kernel may write fewer
 * bytes than requested.
 */
export function dropBytes(parts: readonly Buffer[], written: number): readonly Buffer[] {
  let bytesToSkip = written;
  let i = 0;
  while (i < parts.length && bytesToSkip >= parts[i]!.length) bytesToSkip -= parts[i++]!.length;
  if (i === parts.length) return [];
  const rest = parts.slice(i);
  rest[0] = parts[i]!.subarray(bytesToSkip);
  return rest;
}

type Done<T> = (error: NodeJS.ErrnoException | null | undefined, value?: T) => void;

function codeOf(error: unknown): string {
  return typeof error === 'object' && error !== null && 'code' in error ? String(error.code) : String(error);
}

/**
 * Runs a file operation and returns a promise. The callback API of `fs` is used, because it takes a third as long as
 * `fs/promises`.
 */
function runFileOperation<T>(operation: string, path: string, call: (done: Done<T>) => void): Promise<T> {
  return new Promise<T>((resolve, reject) => {
    call((error, value) => {
      if (error) reject(new FileSystemError(operation, path, codeOf(error), { cause: error }));
      else resolve(value as T);
    });
  });
}
