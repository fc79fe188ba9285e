/**
 * Recognizes an archive that a cluster has continued from an old disk image without a `HistoryCheck`. The partitions that
 * had changed since the image have stopped, and the next entry of every other partition begins a new term.
 *
 * Dependencies between partitions name offsets but no hashes, so the consistent cut would accept a record of the wrong
 * history. Balances are not examined, because a ledger that was unbalanced while it ran must remain restorable.
 */
import { type SeenOffset } from '../ledger/codecs/seen-offsets';
import { BatchKind } from '../log/batch';
import { dependentEntry, type PartitionEnd } from '../partitions/consistent-cut';
import { returnObjectError } from './archive-error';
import { type ArchivedGroup, consistentEnds, endsBeforeTime, findEndBeforeTime, timeText } from './restore-point';

/** A step of a transfer follows the one that it depends on within this time, unless a partition is unavailable. */
const MAX_STEP_MICROS = 30_000_000;

export interface MixedHistories {
  /** Whether a restore without a limit would keep records that depend on each other across a restart. */
  readonly isUnsafe: boolean;
  readonly description: string;
}

/** Where the log of each continued partition ended before the restart. */
type Restart = ReadonlyMap<ArchivedGroup, PartitionEnd>;

/** Returns undefined if nothing points to two histories. Rejects with ArchiveError. */
export async function findMixedHistories(partitions: readonly ArchivedGroup[]): Promise<MixedHistories | undefined> {
  // The signs below also appear when nodes stop one after another, so they count only without better evidence.
  if (partitions.every(({ head }) => head.isHistoryChecked)) return undefined;
  const sorted = [...partitions].sort((a, b) => a.head.completeUntil - b.head.completeUntil);
  let found: MixedHistories | undefined;
  for (let count = 1; count < sorted.length && !found?.isUnsafe; count++) {
    const stopped = sorted.slice(0, count);
    try {
      const restart = await restartAfter(sorted.slice(count), stopped.at(-1)!.head.completeUntil);
      if (restart) found = describe(stopped, await hasDependencyAcross(partitions, stopped, restart));
      else if (await hasLateDependency(partitions, stopped)) found = describeLateDependency(stopped);
    } catch (error) {
      // A restore that starts from a later snapshot does not need the lost object.
      const description = `The histories of the partitions could not be compared: ${returnObjectError(error).message}`;
      found ??= { isUnsafe: false, description };
    }
  }
  return found;
}

/** Returns undefined unless every group continues after `time` with an election, and records follow somewhere. */
async function restartAfter(groups: readonly ArchivedGroup[], time: number): Promise<Restart | undefined> {
  if (groups.every(({ head }) => head.last.time <= time)) return undefined;
  const restart = new Map<ArchivedGroup, PartitionEnd>();
  for (const group of groups) {
    const end = await findEndBeforeTime(group, time + 1);
    const election = await electionBefore(group, Math.min(end.lastIndex + 1, group.head.last.index), time);
    if (election === undefined || (await group.log.heads.indexAt(time, end.lastIndex)) >= election) return undefined;
    restart.set(group, end);
  }
  return [...restart].some(([{ head }, end]) => head.last.nextOffset > end.nextOffset) ? restart : undefined;
}

/**
 * Returns the index at which the term of an entry begins, unless the log shows that the term began by `time`. The first
 * entry of a term does not advance log time, so it can be much newer than its timestamp.
 */
async function electionBefore({ log, head }: ArchivedGroup, index: number, time: number): Promise<number | undefined> {
  let term: number | undefined;
  for (let at = index; at >= head.first.index; at--) {
    const name = await log.objectWith(at, head.last.index);
    const { header } = (await log.load(name)).entries[at - name.firstIndex]!;
    if (header.term !== (term ??= header.term)) return at + 1;
    if (header.time <= time && header.kind !== BatchKind.NoOp && header.kind !== BatchKind.Configuration) break;
  }
  return undefined;
}

/**
 * A node that is resumed from an image of its memory needs no election. Its new records then seem to depend on records
 * that the stopped partitions archived long before. If those merely lagged, the cut would leave such records out.
 */
async function hasLateDependency(
  partitions: readonly ArchivedGroup[],
  stopped: readonly ArchivedGroup[],
): Promise<boolean> {
  const time = stopped.at(-1)!.head.completeUntil + MAX_STEP_MICROS;
  const continued = new Map<ArchivedGroup, PartitionEnd>();
  for (const group of partitions) {
    if (stopped.includes(group) || group.head.last.time < time) continue;
    // With a long --archive-interval, a healthy partition can be far behind, but not by several uploads.
    const key = (await group.log.heads.usedKeys()).at(-1);
    const olderHead = key === undefined ? undefined : await group.log.heads.find(key);
    if (olderHead && olderHead.completeUntil >= time) continued.set(group, await findEndBeforeTime(group, time));
  }
  return continued.size > 0 && hasDependencyAcross(partitions, stopped, continued);
}

async function hasDependencyAcross(
  partitions: readonly ArchivedGroup[],
  stopped: readonly ArchivedGroup[],
  restart: Restart,
): Promise<boolean> {
  const ends = await consistentEnds(partitions, await endsBeforeTime(partitions, Infinity));
  for (const group of stopped) {
    const needed = await dependenciesUpTo(group, ends[group.log.group]!);
    if ([...restart].some(([other, end]) => offsetIn(other, needed) > end.nextOffset)) return true;
  }
  for (const [group, end] of restart) {
    const before = await dependenciesUpTo(group, end);
    const after = await dependenciesUpTo(group, ends[group.log.group]!);
    if (stopped.some((other) => offsetIn(other, after) > offsetIn(other, before))) return true;
  }
  return false;
}

async function dependenciesUpTo({ log, head }: ArchivedGroup, { lastIndex }: PartitionEnd): Promise<SeenOffset[]> {
  if (lastIndex < head.first.index) return [];
  const { earlierDependencies, entries } = await log.load(await log.objectWith(lastIndex, head.last.index));
  const kept = entries.filter(({ header }) => header.index <= lastIndex);
  return [...earlierDependencies, ...kept.flatMap(({ batch }) => dependentEntry(batch)?.seen ?? [])];
}

function offsetIn({ log }: ArchivedGroup, seen: readonly SeenOffset[]): number {
  return seen.reduce(
    (max, { partition, nextOffset }) => (partition === log.group ? Math.max(max, nextOffset) : max),
    0,
  );
}

function describe(stopped: readonly ArchivedGroup[], isUnsafe: boolean): MixedHistories {
  const { log, head } = stopped[0]!;
  const numbers = stopped.map((group) => group.log.group).sort((a, b) => a - b);
  const risk = isUnsafe
    ? 'could create or lose money'
    : 'keeps every transfer whole, but may take some from each history';
  const description =
    `${log.archive.url}${log.clusterId}/ may mix two histories: archiving stopped in partition ${numbers.join(', ')} ` +
    'and went on in the others after an election, as it does after a start from an old disk image. ' +
    `Restoring all of it ${risk}. To get the earlier history, restore with --until ${timeText(head.completeUntil)}. ` +
    'To keep the later one, give the cluster that has it another --archive-url.';
  return { isUnsafe, description };
}

/** A transfer that has waited for a partition looks the same, so a restore only warns. */
function describeLateDependency(stopped: readonly ArchivedGroup[]): MixedHistories {
  const { log, head } = stopped[0]!;
  const description =
    `${log.archive.url}${log.clusterId}/ may mix two histories: archiving stopped in partition ${log.group}, and much ` +
    'later records of other partitions are linked to earlier ones. If a node was resumed from an image of its memory, ' +
    `restoring all of it could create or lose money, so restore with --until ${timeText(head.completeUntil)}.`;
  return { isUnsafe: false, description };
}
