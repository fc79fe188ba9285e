/**
 * Keeps a marker on disk that says that entries were removed although they may have been acknowledged. The marker is an
 * empty file, named after the highest index of those entries. The marker is created before the entries are removed, so
 * that a crash cannot hide the loss. It is deleted when Raft no longer has to take the loss into account.
 */

import { join } from 'node:path';
import { withFile } from '../platform/files';
import type { SegmentFiles } from './segment-files';

const SUFFIX = '.lost';
const FILE_NAME_PATTERN = /^(\d{20})\.lost$/;

/**
 * Finds the loss marker among a log's files.
 * @param names the names of the files in the log's folder
 * @returns the highest index that may be lost; undefined if no loss is recorded
 */
export function recordedLoss(names: readonly string[]): number | undefined {
  const indexes = names
    .map((name) => Number(FILE_NAME_PATTERN.exec(name)?.[1]))
    .filter((index) => Number.isSafeInteger(index));
  return indexes.length === 0 ? undefined : Math.max(...indexes);
}

export async function recordLoss(files: SegmentFiles, index: number): Promise<void> {
  const path = join(files.directory, String(index).padStart(20, '0') + SUFFIX);
  if (await files.files.exists(path)) return;
  await withFile(files.files, path, 'create', (file) => file.sync());
  await files.syncDirectory();
}

export async function clearRecordedLoss(files: SegmentFiles): Promise<void> {
  for (const name of await files.files.list(files.directory)) {
    if (FILE_NAME_PATTERN.test(name)) await files.removeFile(join(files.directory, name));
  }
}
