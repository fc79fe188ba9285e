/** Finds where the log of each group ends in a restore. All functions reject with ArchiveError. */
import { type SeenOffset } from '../ledger/codecs/seen-offsets';
import { type BatchHeader } from '../log/batch';
import { consistentCut, dependentEntry, type PartitionEnd, type PartitionLog } from '../partitions/consistent-cut';
import { ArchiveError } from './archive-error';
import { type ArchivedLog, type Extent } from './archived-log';
import { commandsOf, entriesAfter } from './archived-records';
import { type LogObjectName } from './log-object';

/** The exclusive end of a restore: a log time in microseconds, or a record of a ledger partition. */
export type RestoreLimit = { readonly time: number } | { readonly partition: number; readonly offset: number };

export interface ArchivedGroup {
  readonly log: ArchivedLog;
  readonly head: Extent;
}

/** Formats a log time in ISO 8601, with microseconds. */
export function timeText(micros: number): string {
  return new Date(Math.floor(micros / 1_000)).toISOString().replace('Z', `${String(micros % 1_000).padStart(3, '0')}Z`);
}

/** Returns the log time before which entries are restored. An entry is restored completely or not at all. */
export async function timeLimit(
  partitions: readonly ArchivedGroup[],
  until: RestoreLimit | undefined,
): Promise<number> {
  if (!until) return Infinity;
  const limit = 'time' in until ? until.time : (await entryWith(partitions, until.partition, until.offset)).time;
  for (const { log, head } of partitions) {
    if (head.completeUntil >= limit) continue;
    throw new ArchiveError(
      `Partition ${log.group} is archived only until ${timeText(head.completeUntil)}, not until ${timeText(limit)}. ` +
        'Give an earlier --until, or leave it out to restore the newest moment that is archived.',
    );
  }
  return limit;
}

/** Returns the timestamp of the request at an offset. That of a cross-partition request precedes its entry. */
export async function requestTime(
  partitions: readonly ArchivedGroup[],
  partition: number,
  offset: number,
): Promise<number> {
  const { index, time } = await entryWith(partitions, partition, offset);
  for await (const entry of entriesAfter((partitions[partition] as ArchivedGroup).log, index - 1, index)) {
    const outcome = (await commandsOf(entry)).find((record) => record.offset === offset)?.outcome;
    if (outcome && !outcome.replayed) return Math.min(outcome.timestamp, time);
  }
  return time;
}

async function entryWith(
  partitions: readonly ArchivedGroup[],
  partition: number,
  offset: number,
): Promise<BatchHeader> {
  const group = partitions[partition];
  if (!group) throw new ArchiveError(`The ledger has no partition ${partition}.`);
  const { first, last } = group.head;
  if (offset < first.offset || offset >= last.nextOffset) {
    const advice = /^\d{10}$/.test(String(offset)) ? ` If that is a Unix time, write --until @${offset}.` : '';
    throw new ArchiveError(
      `The archive of partition ${partition} has the offsets ${first.offset} to ${last.nextOffset - 1}, but not ${offset}.${advice}`,
    );
  }
  const endsAfterOffset = ({ nextOffset }: { readonly nextOffset: number }): boolean => nextOffset > offset;
  return firstEntry(group, endsAfterOffset, ({ baseOffset, count }) => baseOffset + count > offset);
}

/** Returns where the group's log ends if only the entries before the time `limit` are kept. */
export async function findEndBeforeTime(group: ArchivedGroup, limit: number): Promise<PartitionEnd> {
  const { index, nextOffset, time } = group.head.last;
  if (time < limit) return { lastIndex: index, nextOffset };
  const header = await firstEntry(
    group,
    ({ lastTime }) => lastTime >= limit,
    (entry) => entry.time >= limit,
  );
  return { lastIndex: header.index - 1, nextOffset: header.baseOffset };
}

/**
 * Finds the first entry that satisfies a condition. The condition must be monotonic, and must be true for the last
 * archived entry.
 */
async function firstEntry(
  { log, head }: ArchivedGroup,
  isTargetInOrBeforeObject: (name: LogObjectName) => boolean,
  satisfies: (header: BatchHeader) => boolean,
): Promise<BatchHeader> {
  let name = await log.firstObject(head.last.index, isTargetInOrBeforeObject);
  name ??= await log.objectWith(head.last.index, head.last.index);
  for (;;) {
    const { entries } = await log.load(name);
    const header = entries.find((entry) => satisfies(entry.header))?.header;
    if (!header) throw log.archive.error(log.keyOf(name), 'does not have the entries that its name promises');
    if (header.index > name.firstIndex || header.index <= head.first.index) return header;
    // Check the previous entry too, because a missing object could otherwise shift the result.
    const previousObject: LogObjectName = await log.objectWith(header.index - 1);
    if (previousObject.lastIndex >= header.index || isTargetInOrBeforeObject(previousObject)) name = previousObject;
    else return header;
  }
}

export async function endsBeforeTime(partitions: readonly ArchivedGroup[], limit: number): Promise<PartitionEnd[]> {
  const ends: PartitionEnd[] = [];
  for (const partition of partitions) ends.push(await findEndBeforeTime(partition, limit));
  return ends;
}

/** Shortens the logs until no kept entry depends on an entry that is left out of another partition's log. */
export async function consistentEnds(
  partitions: readonly ArchivedGroup[],
  latestEnds: readonly PartitionEnd[],
): Promise<readonly PartitionEnd[]> {
  if (partitions.length === 1) return latestEnds;
  const groups = partitions.map((group) => ({ ...group, find: group.log.backwardFinder(group.head.last.index) }));
  for (let ends: readonly PartitionEnd[] = latestEnds; ;) {
    const logs: PartitionLog[] = [];
    for (const [partition, group] of groups.entries()) logs.push(await lastDependents(group, partition, ends));
    const cut = consistentCut(logs);
    if (cut.every(({ lastIndex }, partition) => lastIndex === ends[partition]?.lastIndex)) return cut;
    ends = cut;
  }
}

/**
 * Returns the offsets in other partitions that a log depends on, up to its end. Only the object that contains the end
 * is read, because each object records the dependencies of all earlier entries.
 */
async function lastDependents(
  { log, head, find }: ArchivedGroup & { readonly find: (index: number) => Promise<LogObjectName> },
  partition: number,
  ends: readonly PartitionEnd[],
): Promise<PartitionLog> {
  const end = ends[partition] as PartitionEnd;
  if (end.lastIndex < head.first.index) return { ...end, dependents: [] };
  const { entries, earlierDependencies } = await log.load(await find(end.lastIndex));
  const isWithinEnds = (seen: SeenOffset): boolean => seen.nextOffset <= (ends[seen.partition]?.nextOffset ?? 0);
  if (earlierDependencies.every(isWithinEnds))
    return { ...end, dependents: entries.flatMap(({ batch }) => dependentEntry(batch) ?? []) };
  const { index, baseOffset } = entries[0].header;
  return { lastIndex: index - 1, nextOffset: baseOffset, dependents: [] };
}
