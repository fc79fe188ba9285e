/**
 * Finds the groups of a cluster in the directories of stopped nodes. Each directory may hold only some of the groups.
 */
import { join } from 'node:path';
import type { FileSystem } from '../platform/files';
import { StartupError } from '../platform/startup-error';
import { FIRST_GROUP } from '../node/data/data-directory';
import { groupFolder } from '../raft/stable/group-folders';
import type { Finding } from './finding';
import { auditLog, listSegments } from './log-audit';
import { auditSnapshot, listSnapshotFiles } from './snapshot-audit';
import { auditStable, groupsWithLog } from './stable-audit';

/** The end of a group's log in one directory. */
export interface SurvivingLog {
  readonly dataDir: string;
  readonly term: number;
  readonly index: number;
  readonly isDamaged: boolean;
}

/** The log that is used for a group, and the logs of the other directories, from the newest to the oldest. */
export interface LogChoice {
  readonly group: number;
  readonly chosen: SurvivingLog;
  readonly others: readonly SurvivingLog[];
}

/**
 * Chooses the newest log of each group, in ascending order of the groups. As in a Raft election, that is the log whose
 * last entry has the highest term, and then the highest index. A longer log of an older term ends with entries that
 * were never committed.
 * @throws StartupError if a directory belongs to another cluster, if no directory has some partition of the ledger, or
 *   if the newest log of a group is damaged
 */
export async function chooseLogs(
  files: FileSystem,
  dataDir: string,
  otherDirs: readonly string[],
): Promise<readonly LogChoice[]> {
  const { identity } = await auditStable(files, dataDir, FIRST_GROUP, () => undefined);
  const directoriesByGroup = new Map([[FIRST_GROUP, [dataDir]]]);
  for (const directory of [dataDir, ...otherDirs]) {
    // Findings are ignored here, because they are reported when a group is read.
    const stable = await auditStable(files, directory, FIRST_GROUP, () => undefined);
    if (stable.identity?.clusterId !== identity?.clusterId)
      throw new StartupError(`${directory} does not belong to the same cluster as ${dataDir}`, 1);
    for (const group of await groupsWithLog(files, directory, stable.groups))
      directoriesByGroup.set(group, [...new Set([...(directoriesByGroup.get(group) ?? []), directory])]);
  }
  const missingPartitions = Array.from({ length: identity?.partitions ?? 0 }, (_, group) => group).filter(
    (group) => !directoriesByGroup.has(group),
  );
  if (missingPartitions.length > 0) {
    const description = `these partitions of the ledger are not in ${[dataDir, ...otherDirs].join(' or ')}: ${missingPartitions.join(', ')}`;
    throw new StartupError(`${description}. Add the directories of nodes that hold them, with --partitions-from`, 1);
  }
  const choices: LogChoice[] = [];
  for (const [group, directories] of [...directoriesByGroup].sort(([a], [b]) => a - b))
    choices.push(await chooseLog(files, group, directories));
  return choices;
}

async function chooseLog(files: FileSystem, group: number, directories: readonly string[]): Promise<LogChoice> {
  const logs: (SurvivingLog & { readonly damage: Finding | undefined })[] = [];
  for (const dataDir of directories) {
    const { damage, ...end } = await readLogEnd(files, dataDir, group);
    logs.push({ dataDir, ...end, isDamaged: damage !== undefined, damage });
  }
  logs.sort((a, b) => b.term - a.term || b.index - a.index || Number(a.isDamaged) - Number(b.isDamaged));
  const { damage } = logs[0]!;
  const [chosen, ...others] = logs.map(({ damage: _damage, ...log }) => log) as [SurvivingLog, ...SurvivingLog[]];
  const intact = others.find(({ isDamaged }) => !isDamaged);
  if (!damage || !intact) return { group, chosen, others };
  throw new StartupError(
    `${chosen.dataDir} has the newest log of group ${group}, up to entry ${chosen.index} of term ${chosen.term}, but ` +
      `${damage.file} is damaged at byte ${damage.position}: ${damage.what} The log in ${intact.dataDir} ends with entry ` +
      `${intact.index} of term ${intact.term}, so it may lack acknowledged writes. Start the surviving nodes, so that they ` +
      `repair the file, and try again. To accept the loss instead, leave out ${chosen.dataDir}`,
    1,
  );
}

/** Returns the partitions of the ledger that have no log in this directory. */
export async function partitionsElsewhere(files: FileSystem, dataDir: string, partitions: number): Promise<number[]> {
  const allPartitions = Array.from({ length: partitions }, (_, group) => group);
  const localPartitions = await groupsWithLog(files, dataDir, allPartitions);
  return allPartitions.filter((group) => group !== FIRST_GROUP && !localPartitions.includes(group));
}

/** Returns the last entry that can be read from a group's log or from its snapshot, and the first damage in the log. */
async function readLogEnd(
  files: FileSystem,
  dataDir: string,
  group: number,
): Promise<{ readonly term: number; readonly index: number; readonly damage: Finding | undefined }> {
  const folder = groupFolder(dataDir, group);
  const { segments } = await listSegments(files, join(folder, 'log'));
  let last = { term: 0, index: 0 };
  let damage: Finding | undefined;
  for await (const item of auditLog({ files, group, segments })) {
    if (item.kind === 'segment' && item.before) last = item.before;
    if (item.kind === 'batch') last = item.header;
    if (item.kind === 'damage') damage ??= item;
  }
  // A crash can come between storing a snapshot from the leader and resetting the log.
  const newest = (await listSnapshotFiles(files, join(folder, 'snapshots'))).at(-1);
  if (newest && newest.index > last.index)
    last = (await auditSnapshot(files, newest, { clusterId: undefined, group }, () => undefined))?.meta ?? last;
  return { term: last.term, index: last.index, damage };
}
