import { existsSync, mkdirSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';

/**
 * Creates a directory and its parents, accessible only to the owner. Node's recursive `mkdir` is avoided because it
 * never returns on a file system that reports ENOENT although the parent exists, as procfs does.
 */
export function makeDirectorySync(path: string): void {
  const directory = resolve(path);
  const parent = dirname(directory);
  if (parent !== directory && !existsSync(parent)) makeDirectorySync(parent);
  try {
    mkdirSync(directory, { mode: 0o700 });
  } catch (error) {
    if (!existsSync(`${directory}/`)) throw error;
  }
}

/** Tells a directory from its copies while the machine runs, whatever its path. Empty if the directory is missing. */
export function directoryId(path: string): string {
  const stats = statSync(path, { bigint: true, throwIfNoEntry: false });
  return stats ? `${stats.dev}:${stats.ino}` : '';
}
