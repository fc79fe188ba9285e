import { join } from 'node:path';
import { allocate, type FileSystem, isMissing } from './files';

/**
 * Name of a file that reserves disk space and is deleted when the disk is full. Without it, a node on a full disk could
 * not even take its lock or open its database, and so could never remove old log segments.
 */
const BALLAST_FILE = 'ballast';
export const BALLAST_BYTES = 8 * 1024 * 1024;
/** Free space that a node needs at startup before it can free any more. */
const ROOM_TO_START_BYTES = 2 * 1024 * 1024;

/**
 * Creates the reserve file if it does not exist. A file that a crash left incomplete is kept, since it still reserves
 * some space.
 */
export async function keepBallast(files: FileSystem, dataDir: string): Promise<void> {
  const path = join(dataDir, BALLAST_FILE);
  if (await files.exists(path)) return;
  const file = await files.open(path, 'create');
  try {
    await allocate(file, 0, BALLAST_BYTES);
  } finally {
    await file.close();
  }
}

/** Deletes the reserve file if the disk is full. Call this before anything else at startup. */
export async function dropBallastIfFull(files: FileSystem, dataDir: string): Promise<void> {
  if (!(await files.exists(dataDir)) || (await files.freeBytes(dataDir)) >= ROOM_TO_START_BYTES) return;
  try {
    await files.unlink(join(dataDir, BALLAST_FILE));
  } catch (error) {
    if (!isMissing(error)) throw error;
  }
}
