import { join } from 'node:path';
import type { FileSystem } from '../../platform/files';
import { listIfExists } from '../../platform/files';

const GROUPS = 'groups';
const GROUP_NAME = /^(0|[1-9][0-9]{0,9})$/;

export function groupFolder(dataDir: string, group: number): string {
  return join(dataDir, GROUPS, String(group));
}

/** The groups that have a folder. */
export async function groupFolders(files: FileSystem, dataDir: string): Promise<number[]> {
  const names = await listIfExists(files, join(dataDir, GROUPS));
  return names.filter((name) => GROUP_NAME.test(name)).map(Number);
}
