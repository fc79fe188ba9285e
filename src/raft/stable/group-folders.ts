import { join } from 'node:path';
import { type FileSystem, listIfExists } from '../../platform/files';

const GROUPS_FOLDER = 'groups';
const GROUP_NAME_PATTERN = /^(0|[1-9][0-9]{0,9})$/;

export function groupFolder(dataDir: string, group: number): string {
  return join(dataDir, GROUPS_FOLDER, String(group));
}

/** Returns the numbers of the groups that have a folder in the data directory. */
export async function groupFolders(files: FileSystem, dataDir: string): Promise<number[]> {
  const names = await listIfExists(files, join(dataDir, GROUPS_FOLDER));
  return names.filter((name) => GROUP_NAME_PATTERN.test(name)).map(Number);
}
