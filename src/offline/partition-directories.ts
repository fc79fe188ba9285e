/**
 * Finds the groups of a cluster in the directories of stopped nodes. Each directory may hold only some of the groups.
 */
import type { FileSystem } from '../platform/files';
import { StartupError } from '../platform/startup-error';
import { FIRST_GROUP } from '../node/data/data-directory';
import { END_OF_TERM, isAtLeastAsUpToDate, type LogPosition } from '../raft/core';
import type { Finding, OnFinding } from './finding';
import { type LogEnd, readLogEnd } from './log-end';
import { auditStable, belongsHere, groupsWithLog } from './stable-audit';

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
 *   if the newest log of a group is damaged or has lost its end
 */
export async function chooseLogs(
  files: FileSystem,
  dataDir: string,
  otherDirs: readonly string[],
  report: OnFinding,
): Promise<readonly LogChoice[]> {
  const { identity } = await auditStable(files, dataDir, FIRST_GROUP, () => undefined);
  const groupsWithData = new Set<number>();
  const logs = new Map<number, LogEnd[]>();
  const formerLogs = new Map<number, LogEnd[]>();
  for (const directory of new Set([dataDir, ...otherDirs])) {
    // Findings are ignored here, because they are reported when a group is read.
    const stable = await auditStable(files, directory, FIRST_GROUP, () => undefined);
    if (stable.identity?.clusterId !== identity?.clusterId)
      throw new StartupError(`${directory} does not belong to the same cluster as ${dataDir}`, 1);
    const present = [FIRST_GROUP, ...(await groupsWithLog(files, directory, stable.groups))];
    for (const group of new Set([FIRST_GROUP, ...stable.groups])) {
      const log = await readLogEnd(files, directory, group);
      const target = present.includes(group) || (await belongsHere(files, directory, group)) ? logs : formerLogs;
      target.set(group, [...(target.get(group) ?? []), log]);
      if (present.includes(group) && !log.awaitsCopy) groupsWithData.add(group);
    }
  }
  const partitions = Array.from({ length: Math.max(1, identity?.partitions ?? 0) }, (_, group) => group);
  const missingPartitions = partitions.filter((group) => !groupsWithData.has(group));
  if (missingPartitions.length > 0) {
    const description = `these partitions of the ledger are not in ${[dataDir, ...otherDirs].join(' or ')}: ${missingPartitions.join(', ')}`;
    throw new StartupError(`${description}. Add the directories of nodes that hold them, with --partitions-from`, 1);
  }
  return [...groupsWithData]
    .sort((a, b) => a - b)
    .map((group) => {
      const choice = chooseLog(group, partitions.includes(group), logs.get(group)!, report);
      reportNewerFormerLogs(choice, formerLogs.get(group) ?? [], report);
      return choice;
    });
}

/** A node that has handed a group over is not damaged, but its recorded end can show that the chosen log is old. */
function reportNewerFormerLogs({ group, chosen }: LogChoice, formerLogs: readonly LogEnd[], report: OnFinding): void {
  for (const { end, isCertain, finding } of formerLogs.flatMap(({ lost }) => lost)) {
    if (!isCertain || isAtLeastAsUpToDate(chosen, end)) continue;
    const what =
      `Group ${group} moved to other nodes after entry ${end.index} of term ${end.term}, and the log in ` +
      `${chosen.dataDir} is older. Acknowledged writes may be lost.`;
    report({ ...finding, kind: 'note', what });
  }
}

function chooseLog(group: number, isLedger: boolean, ends: readonly LogEnd[], report: OnFinding): LogChoice {
  const isDamaged = (log: LogEnd): boolean =>
    log.damage !== undefined || (log.lost.length > 0 && !log.isReceivingAgain);
  const logs = [...ends].sort(
    (a, b) =>
      b.term - a.term ||
      b.index - a.index ||
      Number(a.awaitsCopy) - Number(b.awaitsCopy) ||
      Number(!!a.damage) - Number(!!b.damage) ||
      Number(a.lacksSnapshot) - Number(b.lacksSnapshot) ||
      a.lost.length - b.lost.length,
  );
  const [newest, ...older] = logs as [LogEnd, ...LogEnd[]];
  const intact = logs.filter((log) => !isDamaged(log) && !log.awaitsCopy && !log.isReceivingAgain);
  const refuse = ({ dataDir }: LogEnd, claim: string, { file, position, what }: Finding, fallback: LogEnd): never => {
    throw new StartupError(
      `${dataDir} ${claim}, but ${file} is damaged at byte ${position}: ${what} The log in ${fallback.dataDir} ends with ` +
        `entry ${fallback.index} of term ${fallback.term}, so it may lack acknowledged writes. Start the surviving nodes, so ` +
        `that they repair the file, and try again. To accept the loss instead, leave out ${dataDir}`,
      1,
    );
  };
  const hasNewest = ({ index, term }: LogPosition): string =>
    `has the newest log of group ${group}, up to entry ${index} of term ${term}`;
  if (newest.damage && intact[0]) refuse(newest, hasNewest(newest), newest.damage, intact[0]);
  for (const log of older) {
    const lost = log.lost.find(({ end }) => !isAtLeastAsUpToDate(newest, end));
    if (!lost) continue;
    // A mark with an index names entries that are known to exist, so it is still a reason to refuse.
    if (!isDamaged(log) && log.lost.some(({ end }) => end.index === END_OF_TERM)) {
      const what =
        `This node is receiving group ${group} again, and its earlier copy may have been newer than the log in ` +
        `${newest.dataDir}. Acknowledged writes may be lost.`;
      if (lost.isCertain || intact.length < 2) report({ ...lost.finding, kind: 'note', what });
      continue;
    }
    if (lost.isCertain) refuse(log, hasNewest(lost.end), lost.finding, newest);
    // Every acknowledged entry is on at least two of the three replicas, so one of any two intact logs contains it.
    if (intact.length < 2) refuse(log, `may have had the newest log of group ${group}`, lost.finding, newest);
  }
  const finding = newest.lost[0]?.finding;
  if (finding && isLedger && newest.index === 0 && !newest.damage) {
    throw new StartupError(
      `${finding.file} has lost all its entries, so the result would be empty. Put the files back, add the directory of ` +
        'another node with --partitions-from, or restore a backup',
      1,
    );
  }
  // No directory has more of this log, so a refusal would save nothing.
  if (finding) report({ ...finding, kind: 'note', what: `${finding.what} Acknowledged writes may be lost.` });
  const summaryOf = (log: LogEnd): SurvivingLog => ({
    dataDir: log.dataDir,
    term: log.term,
    index: log.index,
    isDamaged: isDamaged(log),
  });
  return { group, chosen: summaryOf(newest), others: older.map(summaryOf) };
}

/** Returns the partitions of the ledger that have no log in this directory. */
export async function partitionsElsewhere(files: FileSystem, dataDir: string, partitions: number): Promise<number[]> {
  const allPartitions = Array.from({ length: partitions }, (_, group) => group);
  const localPartitions = await groupsWithLog(files, dataDir, allPartitions);
  return allPartitions.filter((group) => group !== FIRST_GROUP && !localPartitions.includes(group));
}
