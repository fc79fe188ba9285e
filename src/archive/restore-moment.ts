/**
 * Chooses a restore's moment among those that the heads of group 0 record; see group/moments.ts. All functions reject
 * with ArchiveError.
 */
import { type Moment } from '../group/moments';
import { systemCommandsOf } from '../group/storage/system-commands';
import { FIRST_STREAM_GROUP } from '../ledger/metadata/catalog-table';
import { partitionNames } from '../ledger/metadata/partition-names';
import { consumerOfWebhook } from '../ledger/metadata/webhook-rules';
import { readHeader } from '../log/batch';
import { type PartitionEnd } from '../partitions/consistent-cut';
import { ArchiveError } from './archive-error';
import { namedGroupsOf } from './archived-log';
import { entriesAfter } from './archived-records';
import { type ArchivedGroup, findEndBeforeTime, timeText } from './restore-point';

type MomentEnd = Moment['ends'][number];

/** Returns the position from which a consumer certainly misses nothing, or undefined if that is its restored one. */
export type SafePosition = (consumer: string, stream: string, partition: number) => number | undefined;

/** The moments of one cluster, and how far its groups are archived. */
export class ArchivedMoments {
  private readonly first: ArchivedGroup;

  /** @param groups the groups that have a head and that are to be restored */
  constructor(private readonly groups: ReadonlyMap<number, ArchivedGroup>) {
    this.first = groups.get(0)!;
  }

  /** Whether the cluster has stopped, and everything that it had committed is archived. */
  get isComplete(): boolean {
    const { moment, last } = this.first.head;
    // The hash is unknown if entries follow the head.
    return moment?.isLast === true && last.hash !== undefined && this.isArchived(moment);
  }

  /** Returns the newest moment that the archive has of all groups. */
  async newest(): Promise<Moment | undefined> {
    const { head, log } = this.first;
    if (!head.moment || this.isArchived(head.moment)) return head.moment;
    for await (const { moment } of log.heads.before(head.last.index)) {
      // Older heads are from a time without moments, such as that before an upgrade.
      if (!moment || this.isArchived(moment)) return moment;
    }
    return undefined;
  }

  /** Returns the newest moment before the log time `limit` that is within these ends of the ledger's partitions. */
  async before(limit: number, ledgerEnds: readonly PartitionEnd[]): Promise<Moment | undefined> {
    const { head, log } = this.first;
    const isEarlier = ({ group, lastIndex }: MomentEnd): boolean =>
      lastIndex <= (ledgerEnds[group]?.lastIndex ?? Infinity);
    // A head is written after its moment, so the search begins with the first head after the limit.
    const from = await log.firstObject(head.last.index, ({ lastTime }) => lastTime >= limit);
    for await (const { moment, completeUntil } of log.heads.before(from?.lastIndex ?? head.last.index, limit)) {
      if (!moment && completeUntil < limit) break;
      if (moment && !moment.isLast && moment.time < limit && moment.ends.every(isEarlier)) return moment;
    }
    return undefined;
  }

  /** Refuses a restore point up to which a stream may not be archived. */
  async assertStreamsReach(limit: number): Promise<void> {
    const { moment } = this.first.head;
    if (!moment || this.isComplete) return;
    const newest = await this.newest();
    if (newest && newest.time >= limit) return;
    const mayLack = (end: MomentEnd): boolean =>
      (this.groups.get(end.group)?.head.completeUntil ?? Infinity) < limit + (end.lead ?? 0) &&
      (moment.time < limit || !this.reaches(end));
    // Clocks are compared only roughly, and differ after each election, whereas an earlier moment is proof.
    const missed = (await this.before(limit, []))?.ends.filter((end) => !this.reaches(end)) ?? [];
    const groups = [...moment.ends.filter(mayLack), ...missed].map(({ group }) => group);
    const lagging = new Set(groups.filter((group) => group >= FIRST_STREAM_GROUP));
    if (lagging.size === 0) return;
    const named = namedGroupsOf(this.first.head).filter(({ group }) => lagging.has(group));
    throw new ArchiveError(
      `The archive may lack records from before ${timeText(limit)} in ${named.length > 0 ? partitionNames(named) : 'a stream'}. ` +
        `Give an earlier --until, or leave it out to restore the newest moment that it has of everything${newest ? `, ${timeText(newest.time)}` : ''}. ` +
        '"--until end" restores each part as far as it is archived.',
    );
  }

  /** Returns the positions at a moment, for a restore that goes beyond that moment up to `lastIndex` in group 0. */
  async positionsAt(moment: Moment, lastIndex: number): Promise<SafePosition> {
    const entries = entriesAfter(this.first.log, moment.ends[0]!.lastIndex, lastIndex);
    return safePositionOf(await positionsSince(moment, entries));
  }

  private isArchived({ ends }: Moment): boolean {
    return ends.every((end) => this.reaches(end));
  }

  /** A group without a head is lost, which the restore reports. It must not silently go back to before that group. */
  private reaches({ group, lastIndex, nextOffset }: MomentEnd): boolean {
    const last = this.groups.get(group)?.head.last;
    // Only the records of a stream matter, so an election in an idle stream holds nothing back.
    return !last || (group < FIRST_STREAM_GROUP ? last.index >= lastIndex : last.nextOffset >= nextOffset);
  }
}

/**
 * Returns the positions of a moment. A consumer that has begun since then, also under the name of a deleted one, goes back
 * to where it began.
 * @param later the entries of group 0 after the moment
 */
export async function positionsSince(
  moment: Pick<Moment, 'positions'>,
  later: AsyncIterable<{ readonly batch: Buffer }>,
): Promise<Moment['positions']> {
  const known = new Map(structuredClone(moment.positions).map((each) => [keyOf(each), each]));
  // A deletion may have been refused, so the earlier position still counts.
  const deleted = new Map<string, Set<number>>();
  const note = (consumer: string, stream: string, partition: number, offset: number): void => {
    const key = keyOf({ consumer, stream });
    if (!known.has(key)) known.set(key, { consumer, stream, offsets: [] });
    const [{ offsets }, begunAgain] = [known.get(key)!, deleted.get(key)];
    while (offsets.length <= partition) offsets.push(null);
    offsets[partition] ??= offset;
    if (begunAgain?.has(partition) === false) offsets[partition] = Math.min(offsets[partition], offset);
    begunAgain?.add(partition);
  };
  for await (const { batch } of later) {
    for (const command of systemCommandsOf(batch)) {
      if (command.kind === 'delete_consumer') deleted.set(keyOf(command), new Set());
      else if (command.kind === 'delete_webhook')
        deleted.set(keyOf({ consumer: consumerOfWebhook(command.name), stream: '' }), new Set());
      else if (command.kind === 'delete_stream') {
        for (const [key, { stream }] of known) if (stream === command.name) deleted.set(key, new Set());
      } else if (command.kind === 'create_webhook') {
        // Its first claim of a partition has the offset 0, from which it would deliver the whole history.
        const starts = [command.from ?? readHeader(batch).baseOffset, ...(command.others ?? [])];
        for (const [partition, start] of starts.entries()) note(consumerOfWebhook(command.name), '', partition, start);
      } else if (command.kind === 'commit_positions') {
        for (const { partition, nextOffset } of command.positions)
          note(command.consumer, command.stream, partition, nextOffset);
      }
    }
  }
  return [...known.values()];
}

export function safePositionOf(positions: Moment['positions']): SafePosition {
  const known = new Map(positions.map((each) => [keyOf(each), each.offsets]));
  return (consumer, stream, partition) => known.get(keyOf({ consumer, stream }))?.[partition] ?? undefined;
}

function keyOf({ consumer, stream }: { readonly consumer: string; readonly stream: string }): string {
  return `${stream}/${consumer}`;
}

/** Returns where a group ends at an archived moment, or undefined if it did not exist then. */
export function endAt({ ends }: Moment, { log, head }: ArchivedGroup): PartitionEnd | undefined {
  const end = ends.find(({ group }) => group === log.group);
  if (!end) return undefined;
  const { index, nextOffset } = head.last;
  return end.lastIndex > index
    ? { lastIndex: index, nextOffset }
    : { lastIndex: end.lastIndex, nextOffset: end.nextOffset };
}

/** Returns where a stream ends at the time `limit` of group 0. An earlier moment says how the two clocks differ. */
export async function streamEndBefore(
  stream: ArchivedGroup,
  limit: number,
  earlier: Moment | undefined,
): Promise<PartitionEnd> {
  const lead = earlier?.ends.find(({ group }) => group === stream.log.group)?.lead ?? 0;
  const end = await findEndBeforeTime(stream, limit + lead);
  const earlierEnd = earlier && endAt(earlier, stream);
  return earlierEnd && earlierEnd.lastIndex > end.lastIndex ? earlierEnd : end;
}
