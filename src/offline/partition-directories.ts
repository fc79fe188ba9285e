/**
 * Finds the groups of a cluster in the directories of stopped nodes. Each directory may hold only some of the groups.
 */
import { join } from 'node:path';
import type { FileSystem } from '../platform/files';
import { StartupError } from '../platform/startup-error';
import { FIRST_GROUP } from '../node/data/data-directory';
import { groupFolder } from '../raft/stable/group-folders';
import { auditLog, listSegments } from './log-audit';
import { auditStable, groupsWithLog } from './stable-audit';

/**
 * Returns the directory to read each group from, in ascending order of the groups. Group 0 comes from `dataDir`. Every
 * other group comes from the directory that has the group's newest entry.
 * @throws StartupError if a directory belongs to another cluster, or if no directory has some partition of the ledger
 */
export async function groupDirectories(
  files: FileSystem,
  dataDir: string,
  otherDirs: readonly string[],
): Promise<ReadonlyMap<number, string>> {
  const { identity } = await auditStable(files, dataDir, FIRST_GROUP, () => undefined);
  const directoryByGroup = new Map([[FIRST_GROUP, dataDir]]);
  for (const directory of [dataDir, ...otherDirs]) {
    // Findings are ignored here, because they are reported when a group is read.
    const stable = await auditStable(files, directory, FIRST_GROUP, () => undefined);
    if (stable.identity?.clusterId !== identity?.clusterId)
      throw new StartupError(`${directory} does not belong to the same cluster as ${dataDir}`, 1);
    for (const group of await groupsWithLog(files, directory, stable.groups)) {
      const earlierDirectory = directoryByGroup.get(group);
      const isPreferred =
        earlierDirectory === undefined ||
        (group !== FIRST_GROUP && (await isNewer(files, group, directory, earlierDirectory)));
      if (isPreferred) directoryByGroup.set(group, directory);
    }
  }
  const missingPartitions = Array.from({ length: identity?.partitions ?? 0 }, (_, group) => group).filter(
    (group) => !directoryByGroup.has(group),
  );
  if (missingPartitions.length > 0) {
    const description = `these partitions of the ledger are not in ${[dataDir, ...otherDirs].join(' or ')}: ${missingPartitions.join(', ')}`;
    throw new StartupError(`${description}. Add the directories of nodes that hold them, with --partitions-from`, 1);
  }
  return new Map([...directoryByGroup].sort(([a], [b]) => a - b));
}

/** Returns the partitions of the ledger that have no log in this directory. */
export async function partitionsElsewhere(files: FileSystem, dataDir: string, partitions: number): Promise<number[]> {
  const allPartitions = Array.from({ length: partitions }, (_, group) => group);
  const localPartitions = await groupsWithLog(files, dataDir, allPartitions);
  return allPartitions.filter((group) => group !== FIRST_GROUP && !localPartitions.includes(group));
}

/**
 * Whether the log in `directory` is more up to date than the log in `other`. The logs are compared in the same way as
 * in a Raft election.
 */
async function isNewer(files: FileSystem, group: number, directory: string, otherDirectory: string): Promise<boolean> {
  const [last, otherLast] = [await lastEntry(files, directory, group), await lastEntry(files, otherDirectory, group)];
  return (last.term - otherLast.term || last.index - otherLast.index) > 0;
}

export async function lastEntry(
  files: FileSystem,
  dataDir: string,
  group: number,
): Promise<{ term: number; index: number }> {
  const { segments } = await listSegments(files, join(groupFolder(dataDir, group), 'log'));
  let last = { term: 0, index: 0 };
  for await (const item of auditLog({ files, group, segments })) {
    if (item.kind === 'segment' && item.before) last = item.before;
    if (item.kind === 'batch') last = item.header;
  }
  return last;
}
