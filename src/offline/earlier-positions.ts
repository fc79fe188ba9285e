/**
 * Decides where consumers continue in a cluster that is made from the directories of stopped nodes. No log is shortened
 * for their sake, because it may have acknowledged payments. A position goes back instead, if its results may be missing.
 */
import { join } from 'node:path';
import { positionsSince, safePositionOf } from '../archive/restore-moment';
import type { Moment } from '../group/moments';
import { systemCommandsOf } from '../group/storage/system-commands';
import { FIRST_STREAM_GROUP } from '../ledger/metadata/catalog-table';
import { readHeader } from '../log/batch';
import { FIRST_GROUP } from '../node/data/data-directory';
import { MOMENTS_FILE, readRecordedMoments } from '../node/data/recorded-moments';
import type { FileSystem } from '../platform/files';
import type { BackupHeader, BackupSource } from '../raft/backup';
import type { OnFinding } from './finding';
import type { LogChoice } from './partition-directories';
import { auditStable } from './stable-audit';

interface Directories {
  readonly files: FileSystem;
  readonly choices: readonly LogChoice[];
  /** The entry after which the log of a group is cut off. */
  readonly ends: ReadonlyMap<number, number>;
  readonly report: OnFinding;
}

/**
 * Returns the field `earlierPositions` of a backup's header.
 * @param first the source of group 0
 */
export async function earlierPositionsOf(
  first: BackupSource,
  directories: Directories,
): Promise<BackupHeader['earlierPositions']> {
  if (directories.choices.length === 1 || (await hasEveryCommittedEntry(first, directories))) return undefined;
  const moment = await newestReachedMoment(directories);
  if (!moment) return 'unknown';
  const { lastIndex } = moment.ends[0]!;
  const positions = await positionsSince(moment, entriesAfter(first, lastIndex));
  const safePosition = safePositionOf(positions);
  // A trimmed log no longer shows which positions have moved.
  let hasMoved = first.header.before.index > lastIndex && positions.length > 0;
  for await (const { batch } of entriesAfter(first, lastIndex)) {
    hasMoved ||= systemCommandsOf(batch).some(
      (command) =>
        command.kind === 'commit_positions' &&
        command.positions.some(
          ({ partition, nextOffset }) => nextOffset > safePosition(command.consumer, command.stream, partition)!,
        ),
    );
    if (hasMoved) break;
  }
  return hasMoved ? { time: moment.time, positions } : undefined;
}

/** That is so if every majority of each group has one of the directories, and no log is cut. */
async function hasEveryCommittedEntry(first: BackupSource, { files, choices, ends }: Directories): Promise<boolean> {
  const { configuration, nodeId } = first.header;
  if (configuration.servers.every(({ id }) => id === nodeId)) return true;
  if (choices.some(({ group, chosen }) => (ends.get(group) ?? Infinity) < chosen.index)) return false;
  const owners = new Map<string, string | undefined>();
  for (const { dataDir } of [choices[0]!.chosen, ...choices[0]!.others])
    owners.set(dataDir, (await auditStable(files, dataDir, FIRST_GROUP, () => undefined)).identity?.nodeId);
  let source: BackupSource | undefined = first;
  for (const { chosen, others } of choices) {
    const intact = [chosen, ...others].filter(({ isDamaged, index }) => !isDamaged && index > 0);
    const present = new Set(intact.map(({ dataDir }) => owners.get(dataDir)));
    const { voters, votersOutgoing } = source!.header.configuration;
    const meetsEveryMajority = (ids: readonly string[]): boolean =>
      2 * ids.filter((id) => present.has(id)).length >= ids.length;
    if (!meetsEveryMajority(voters) || !meetsEveryMajority(votersOutgoing)) return false;
    source = await source!.next?.();
  }
  return true;
}

async function newestReachedMoment({ files, choices, ends, report }: Directories): Promise<Moment | undefined> {
  const moments: Moment[] = [];
  for (const { dataDir } of [choices[0]!.chosen, ...choices[0]!.others]) {
    const recorded = await readRecordedMoments(files, dataDir);
    const what = 'The recorded positions of the consumers are damaged, and are not used.';
    if (recorded === 'damaged') report({ kind: 'note', file: join(dataDir, MOMENTS_FILE), position: 0, what });
    else moments.push(...recorded);
  }
  const logs = new Map(choices.map(({ group, chosen }) => [group, chosen]));
  const reaches = ({ group, lastIndex, term = 0 }: Moment['ends'][number]): boolean => {
    const log = logs.get(group);
    // A stream that no directory has is reported as lost, and must not take every consumer back to its creation.
    if (!log) return group >= FIRST_STREAM_GROUP;
    // The end of a log of an older term may never have been committed.
    return log.term >= term && Math.min(log.index, ends.get(group) ?? Infinity) >= lastIndex;
  };
  const reached = moments.filter((moment) => moment.ends.every(reaches));
  return reached.sort((a, b) => a.ends[0]!.lastIndex - b.ends[0]!.lastIndex).at(-1);
}

async function* entriesAfter(source: BackupSource, index: number): AsyncGenerator<{ batch: Buffer }, void, undefined> {
  for await (const { batches } of source.entries())
    for (const batch of batches) if (readHeader(batch).index > index) yield { batch };
}
