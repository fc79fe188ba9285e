import { join } from 'node:path';
import { allocate, type FileSystem, unlinkIfExists, withFile } from './files';

/**
 * Name of a file that reserves disk space and is deleted when the disk is full. Without this file, a node on a full
 * disk could not even take its lock or open its database, and so could never remove old log segments.
 */
const RESERVE_FILE_NAME = 'ballast';
export const RESERVE_FILE_BYTES = 8 * 1024 * 1024;
/** The free disk space that a node needs in order to start. The node cannot free more space until it has started. */
const MIN_STARTUP_FREE_BYTES = 2 * 1024 * 1024;

/**
 * Creates the reserve file if it does not exist. A file that a crash left incomplete is kept, since it still reserves
 * some space.
 */
export async function ensureReserveFile(files: FileSystem, dataDir: string): Promise<void> {
  const path = join(dataDir, RESERVE_FILE_NAME);
  if (await files.exists(path)) return;
  await withFile(files, path, 'create', (file) => allocate(file, 0, RESERVE_FILE_BYTES));
}

/** Deletes the reserve file if the disk is full. Call this before anything else at startup. */
export async function deleteReserveFileIfDiskFull(files: FileSystem, dataDir: string): Promise<void> {
  if (!(await files.exists(dataDir)) || (await files.freeBytes(dataDir)) >= MIN_STARTUP_FREE_BYTES) return;
  await unlinkIfExists(files, join(dataDir, RESERVE_FILE_NAME));
}
