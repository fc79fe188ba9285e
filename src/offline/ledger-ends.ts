import { join } from 'node:path';
import type { FileSystem } from '../platform/files';
import { StartupError } from '../platform/startup-error';
import type { SeenOffset } from '../ledger/codecs/seen-offsets';
import {
  consistentCut,
  dependentEntry,
  type DependentEntry,
  type PartitionEnd,
  type PartitionLog,
} from '../partitions/consistent-cut';
import { groupFolder } from '../raft/stable/group-folders';
import type { OnFinding } from './finding';
import { auditLog, listSegments } from './log-audit';

/**
 * Only this many entries with dependencies are tracked at the end of each log. A consistent cut cannot leave out
 * entries older than these.
 */
const MAX_TRACKED_ENTRIES = 100_000;

interface TrackedLog extends PartitionLog {
  /**
   * Offsets in other partitions that must be kept. The entries of this log that depend on these offsets are too old to
   * be left out.
   */
  readonly needed: readonly SeenOffset[];
}

/**
 * Finds a consistent cut across the ledger partitions, since a node may be further behind in one partition than in
 * another.
 * @param dataDirs the directory of each partition
 * @param lastAllowed the entry after which the log of a group is cut off in any case
 * @returns the end of each partition; empty if there is only one partition
 * @throws StartupError if the cut would lie before the tracked entries
 */
export async function findConsistentEnds(
  files: FileSystem,
  dataDirs: readonly string[],
  report: OnFinding,
  lastAllowed: ReadonlyMap<number, number>,
): Promise<readonly PartitionEnd[]> {
  if (dataDirs.length <= 1) return [];
  const logs: TrackedLog[] = [];
  for (const [group, dataDir] of dataDirs.entries())
    logs.push(await readPartitionLog(files, dataDir, group, lastAllowed.get(group)));
  const ends = consistentCut(logs);
  for (const { partition, nextOffset } of logs.flatMap(({ needed }) => needed)) {
    if ((ends[partition]?.nextOffset ?? 0) >= nextOffset) continue;
    const description = `${dataDirs[partition]} is too far behind in ledger partition ${partition}, compared with the other partitions`;
    throw new StartupError(`${description}. Use the directory of another node`, 1);
  }
  for (const [group, dataDir] of dataDirs.entries()) {
    const lastIndex = ends[group]?.lastIndex ?? 0;
    const last = logs[group]?.lastIndex ?? 0;
    if (lastIndex === last) continue;
    const description = `Entries ${lastIndex + 1} to ${last} of partition ${group} are left out: they depend on entries that this node does not have.`;
    report({ kind: 'note', file: join(groupFolder(dataDir, group), 'log'), position: 0, what: description });
  }
  return ends;
}

/** Reads the end of a partition's log and its dependencies. Damage is reported later, when the log is copied. */
async function readPartitionLog(
  files: FileSystem,
  dataDir: string,
  group: number,
  end = Infinity,
): Promise<TrackedLog> {
  const { segments } = await listSegments(files, join(groupFolder(dataDir, group), 'log'));
  let [lastIndex, nextOffset] = [0, 0];
  const trackedEntries: DependentEntry[] = [];
  const needed = new Map<number, number>();
  const markAsRequired = (entries: readonly DependentEntry[]): void => {
    for (const { partition, nextOffset } of entries.flatMap(({ seen }) => seen)) {
      needed.set(partition, Math.max(nextOffset, needed.get(partition) ?? 0));
    }
  };
  for await (const item of auditLog({ files, group, segments })) {
    if (item.kind === 'segment' && item.before && lastIndex === 0) {
      [lastIndex, nextOffset] = [item.before.index, item.before.nextOffset];
    }
    if (item.kind !== 'batch') continue;
    if (item.header.index > end) break;
    lastIndex = item.header.index;
    nextOffset = item.header.baseOffset + item.header.count;
    const entry = dependentEntry(item.bytes);
    if (entry) trackedEntries.push(entry);
    if (trackedEntries.length >= 2 * MAX_TRACKED_ENTRIES) markAsRequired(trackedEntries.splice(0, MAX_TRACKED_ENTRIES));
  }
  return {
    lastIndex,
    nextOffset,
    dependents: trackedEntries,
    needed: Array.from(needed, ([partition, to]) => ({ partition, nextOffset: to })),
  };
}
