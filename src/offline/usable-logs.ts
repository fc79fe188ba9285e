/**
 * A trimmed log cannot be cut before its oldest snapshot. If the consistent cut lies there, another directory's log takes
 * its place. That log may be shorter, so the cut is then computed again.
 */
import { join } from 'node:path';
import type { FileSystem } from '../platform/files';
import { StartupError } from '../platform/startup-error';
import { groupFolder } from '../raft/stable/group-folders';
import type { Finding, OnFinding } from './finding';
import { findConsistentEnds } from './ledger-ends';
import { findCommitIndex, listSegments } from './log-audit';
import { findEarliestEnd } from './log-end';
import type { LogChoice, SurvivingLog } from './partition-directories';
import { listSnapshotFiles } from './snapshot-audit';

interface UsableLogs {
  readonly choices: readonly LogChoice[];
  /** The last entry to include for each partition; empty if there is only one partition. */
  readonly ends: readonly number[];
}

/**
 * Finds a consistent cut, and logs that can be cut there.
 * @param newest the newest log of each ledger partition
 * @throws StartupError if there is no consistent cut
 */
export async function findUsableLogs(
  files: FileSystem,
  newest: readonly LogChoice[],
  report: OnFinding,
  lastAllowed: ReadonlyMap<number, number>,
): Promise<UsableLogs> {
  const choices = [...newest];
  const limits = new Map(lastAllowed);
  const substitutions = new Map<number, Finding>();
  // The loop ends, because each substitute begins earlier than the log that it replaces.
  for (;;) {
    const notes: Finding[] = [];
    const dataDirs = choices.map(({ chosen }) => chosen.dataDir);
    const ends = await findConsistentEnds(files, dataDirs, (note) => notes.push(note), limits);
    for (const [group, { lastIndex }] of ends.entries()) {
      const earliest = await findEarliestEnd(files, dataDirs[group]!, group);
      // A log without any snapshot is damaged, and is refused when it is read.
      if (!earliest) continue;
      // The cut knows only the retained entries, so the snapshot must answer for the trimmed ones.
      const [lagging] =
        [...earliest.dependencies].find(([other, offset]) => offset > (ends[other]?.nextOffset ?? Infinity)) ?? [];
      if (earliest.index <= lastIndex && lagging === undefined) continue;
      const substitute = await findSubstitute(files, newest[group]!, Math.min(lastIndex, earliest.index - 1));
      if (!substitute && lagging !== undefined) throw snapshotAheadError(dataDirs, group, lagging);
      if (!substitute) continue;
      const { chosen, others } = newest[group]!;
      choices[group] = {
        group,
        chosen: substitute.log,
        others: [chosen, ...others].filter((log) => log !== substitute.log),
      };
      limits.set(group, substitute.end);
      const what =
        `Partition ${group} must end before the snapshots of this log, to match the others. The log in ` +
        `${substitute.log.dataDir} is used instead, so entries ${substitute.end + 1} to ${chosen.index} are left out. ` +
        'Acknowledged writes may be lost.';
      substitutions.set(group, { kind: 'note', file: logFolder(chosen.dataDir, group), position: 0, what });
    }
    if (choices.some(({ group, chosen }) => chosen.dataDir !== dataDirs[group])) continue;
    for (const note of [...substitutions.values(), ...notes]) report(note);
    return { choices, ends: ends.map(({ lastIndex }) => lastIndex) };
  }
}

/** Returns the intact log that gets closest to entry `limit`, and the last entry to take from it. */
async function findSubstitute(
  files: FileSystem,
  { group, chosen, others }: LogChoice,
  limit: number,
): Promise<{ readonly log: SurvivingLog; readonly end: number } | undefined> {
  let best: { log: SurvivingLog; end: number } | undefined;
  for (const log of others) {
    const earliest = log.isDamaged ? undefined : await findEarliestEnd(files, log.dataDir, group);
    if (earliest === undefined) continue;
    const { segments } = await listSegments(files, logFolder(log.dataDir, group));
    const snapshot = (await listSnapshotFiles(files, join(groupFolder(log.dataDir, group), 'snapshots'))).at(-1);
    // A later leader may have replaced the uncommitted entries of an older term, and other partitions would take their
    // offsets for those of the replacements.
    const shared =
      log.term === chosen.term
        ? log.index
        : Math.max(snapshot?.index ?? 0, await findCommitIndex({ files, group, segments }));
    const end = Math.min(shared, limit);
    if (earliest.index <= end && end > (best?.end ?? 0)) best = { log, end };
  }
  return best;
}

function snapshotAheadError(dataDirs: readonly string[], group: number, lagging: number): StartupError {
  return new StartupError(
    `${dataDirs[group]}: the log of partition ${group} is trimmed, and its snapshots depend on entries of partition ` +
      `${lagging} that cannot be taken from ${dataDirs[lagging]}. Add the directory of another node with ` +
      '--partitions-from, or restore a backup',
    1,
  );
}

function logFolder(dataDir: string, group: number): string {
  return join(groupFolder(dataDir, group), 'log');
}
