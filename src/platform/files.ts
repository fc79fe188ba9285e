/**
 * The file system operations that durable storage needs. Tests supply an implementation that simulates power loss.
 *
 * Assumptions: after `datasync`, previously written bytes survive a power failure. The file's length also survives, if
 * the length is needed to read those bytes. After `sync`, all of the file's data and metadata survive. File names are
 * durable after `syncDirectory` on their folder. `rename` replaces its target atomically. Writes that were not synced
 * may be complete, missing or partial, in any order.
 */

import { dirname } from 'node:path';
import { errorCode } from './error-text';

/** How a file is opened. `update` opens an existing file; `create` fails if it exists. */
export type OpenMode = 'read' | 'update' | 'create';

/** An open file. All positions and lengths are in bytes. */
export interface RandomAccessFile {
  readonly path: string;
  /**
   * Fills `into` from `position` on.
   * @returns the number of bytes read; fewer than `into.length` only at the end of the file
   */
  read(into: Buffer, position: number): Promise<number>;
  /** Writes all parts one after the other. */
  write(parts: readonly Buffer[], position: number): Promise<void>;
  datasync(): Promise<void>;
  sync(): Promise<void>;
  truncate(length: number): Promise<void>;
  size(): Promise<number>;
  /**
   * Whether this file is still at `path`, meaning that it was neither deleted nor replaced. The method is synchronous,
   * and is meant to be called after a sync.
   * @param maxAgeMs maximum age of a cached result; 0 by default
   */
  isStillAtPath(maxAgeMs?: number): boolean;
  close(): Promise<void>;
}

export type ReadableFile = Pick<RandomAccessFile, 'path' | 'read' | 'size' | 'close'>;

export interface FileSystem {
  /**
   * Opens a file.
   * @throws FileSystemError with code ENOENT or EEXIST, among others
   */
  open(path: string, mode: OpenMode): Promise<RandomAccessFile>;
  /**
   * The names in the folder, in ascending order.
   * @throws FileSystemError with code ENOENT
   */
  list(directory: string): Promise<string[]>;
  /** Like `list`, for a folder whose names may not fit into memory together. See `listWhere`. */
  listWhere?(directory: string, isWanted: (name: string) => boolean): Promise<string[]>;
  exists(path: string): Promise<boolean>;
  /** Durably creates the folder and its parents, unless they exist. */
  makeDirectory(directory: string): Promise<void>;
  syncDirectory(directory: string): Promise<void>;
  /** Like a file's `read`, for the rare cases that need a synchronous answer. */
  readSync(path: string, into: Buffer, position: number): number;
  rename(from: string, to: string): Promise<void>;
  /**
   * Deletes a file.
   * @throws FileSystemError with code ENOENT
   */
  unlink(path: string): Promise<void>;
  /** Removes the folder with everything in it, if it exists. After a crash, part of the folder may still be there. */
  removeFolder(directory: string): Promise<void>;
  /**
   * Sets the length of an empty file and allocates its disk space without writing any data. Reads return zeros.
   * @returns false if that is not possible
   */
  reserve?(path: string, bytes: number): Promise<boolean>;
  /** How many bytes this process can still write to the folder's file system. */
  freeBytes(directory: string): Promise<number>;
}

/** An operation on a file or folder failed. `code` is the system's error code, such as `ENOENT`, `ENOSPC` or `EIO`. */
export class FileSystemError extends Error {
  override readonly name = 'FileSystemError';

  constructor(
    readonly operation: string,
    readonly path: string,
    readonly code: string,
    options?: ErrorOptions,
  ) {
    super(`Could not ${operation} ${path}: ${code}.`, options);
  }
}

export function isMissing(error: unknown): boolean {
  return error instanceof FileSystemError && error.code === 'ENOENT';
}

/** Whether the disk could not read a sector. That loses data just as a wrong checksum does. */
export function isUnreadable(error: unknown): boolean {
  return error instanceof FileSystemError && error.code === 'EIO' && error.operation === 'read';
}

/** Deletes a file unless it is already missing. */
export async function unlinkIfExists(files: Pick<FileSystem, 'unlink'>, path: string): Promise<void> {
  try {
    await files.unlink(path);
  } catch (error) {
    if (!isMissing(error)) throw error;
  }
}

/** Opens a file for the duration of `use`. */
export async function withFile<T>(
  files: FileSystem,
  path: string,
  mode: OpenMode,
  use: (file: RandomAccessFile) => Promise<T>,
): Promise<T> {
  const file = await files.open(path, mode);
  try {
    return await use(file);
  } finally {
    await file.close();
  }
}

export function fileSize(files: FileSystem, path: string): Promise<number> {
  return withFile(files, path, 'read', (file) => file.size());
}

/** Reads `length` bytes, or fewer if the file ends before that. */
export async function readBytes(
  file: Pick<RandomAccessFile, 'read'>,
  position: number,
  length: number,
  into: Buffer = Buffer.alloc(length),
): Promise<Buffer> {
  return into.subarray(0, await file.read(into.subarray(0, length), position));
}

/** Reads a file from its start, up to `maxBytes`. */
export function readFileStart(files: FileSystem, path: string, maxBytes: number): Promise<Buffer> {
  return withFile(files, path, 'read', async (file) => readBytes(file, 0, Math.min(await file.size(), maxBytes)));
}

/** Creates or replaces a small file atomically and durably. */
export async function replaceFile(files: FileSystem, path: string, content: Buffer): Promise<void> {
  const temporaryPath = `${path}.new`;
  if (await files.exists(temporaryPath)) await files.unlink(temporaryPath);
  await withFile(files, temporaryPath, 'create', async (file) => {
    await file.write([content], 0);
    await file.sync();
  });
  await files.rename(temporaryPath, path);
  await files.syncDirectory(dirname(path));
}

/** Returns the wanted names in a folder, in ascending order. Each name is tested once, in any order. */
export async function listWhere(
  files: FileSystem,
  directory: string,
  isWanted: (name: string) => boolean,
): Promise<string[]> {
  return files.listWhere?.(directory, isWanted) ?? (await files.list(directory)).filter((name) => isWanted(name));
}

/** Lists a folder. A folder that does not exist is empty. */
export async function listIfExists(files: FileSystem, directory: string): Promise<string[]> {
  return (await files.exists(directory)) ? files.list(directory) : [];
}

/** A `catch` handler that turns a missing file into undefined, for errors of a FileSystem and of `node:fs`. */
export function undefinedIfMissing(error: unknown): undefined {
  if (errorCode(error) === 'ENOENT') return undefined;
  throw error;
}

/** Whether an error means that the disk is full, or that this user's quota is used up. */
export function isDiskFull(error: unknown): boolean {
  return error instanceof FileSystemError && (error.code === 'ENOSPC' || error.code === 'EDQUOT');
}

/**
 * The buffer of zeros that is used to fill files. Each write has the size of this buffer. The buffer must not be too
 * large, because Linux caches the data of one write in one large page. Linux later processes that whole page for every
 * small write to the page, and for every sync.
 */
const ZEROS = Buffer.alloc(128 * 1024);

/**
 * The number of bytes that are written between syncs while a file is filled with zeros. A larger value delays syncs of
 * other files by 20 ms or longer. A smaller value makes the filling take ten times as long.
 */
const ALLOCATION_STEP_BYTES = 4 * 1024 * 1024;

/**
 * Writes zeros from `from` to `to` and syncs the file's length. A later write into this range takes at most half as
 * long as a write that grows the file. Syncs periodically, so that syncs of other files on the disk don't have to wait
 * for the whole range.
 * @param stopped returns true to end the work early
 * @returns the number of syncs
 */
export async function allocate(
  file: RandomAccessFile,
  from: number,
  to: number,
  stopped: () => boolean = () => false,
): Promise<number> {
  let syncCount = 1;
  for (let at = from; at < to && !stopped(); at += ALLOCATION_STEP_BYTES) {
    const end = Math.min(at + ALLOCATION_STEP_BYTES, to);
    for (let next = at; next < end; next += ZEROS.length) {
      await file.write([ZEROS.subarray(0, Math.min(ZEROS.length, end - next))], next);
    }
    if (end === to) break;
    await file.datasync();
    syncCount += 1;
  }
  await file.sync();
  return syncCount;
}

const REWRITE_BUFFER_BYTES = 1024 * 1024;

/**
 * Reads a range, writes it back to the same position and syncs it. After a failed sync, the operating system may mark
 * data as clean although it never reached the disk: the data can be read until the power fails, and no later sync
 * writes it (known as fsyncgate). The process that saw the error has exited, and the next process cannot know about the
 * error. So the next process must rewrite any data that may be affected before relying on that data.
 * @param to end of the range in bytes; may be after the end of the file
 */
export async function rewrite(file: RandomAccessFile, from: number, to: number): Promise<void> {
  const buffer = Buffer.alloc(Math.min(REWRITE_BUFFER_BYTES, to - from));
  for (let at = from; at < to;) {
    const read = await file.read(buffer.subarray(0, Math.min(buffer.length, to - at)), at);
    if (read === 0) break;
    await file.write([buffer.subarray(0, read)], at);
    at += read;
  }
  await file.datasync();
}
