/**
 * Presents the archive as a backup, so that a restore from the archive uses the same code to write and verify the data.
 */
import { type Moment } from '../group/moments';
import { FIRST_STREAM_GROUP } from '../ledger/metadata/catalog-table';
import { type NamedGroup, partitionNames } from '../ledger/metadata/partition-names';
import { INITIAL_BOUNDARY } from '../log/continuity';
import { type PartitionEnd } from '../partitions/consistent-cut';
import { StartupError } from '../platform/startup-error';
import { type BackedUpEntries, type BackupHeader, type BackupSource } from '../raft/backup';
import { EMPTY_CONFIGURATION } from '../raft/core';
import { type Archive } from './archive';
import { ArchiveError } from './archive-error';
import { ArchivedLog, namedGroupsOf, streamGroupsOf } from './archived-log';
import { ArchivedSnapshots, type SnapshotManifest } from './archived-snapshots';
import { withOutcomes } from './log-object';
import { findMixedHistories } from './mixed-histories';
import { ArchivedMoments, endAt, type SafePosition, streamEndBefore } from './restore-moment';
import {
  type ArchivedGroup,
  consistentEnds,
  requestTime,
  timeLimit,
  timeText,
  type RestoreLimit,
} from './restore-point';
import { restoreEnds } from './undecided-transfers';

/** The snapshot and the range of the log that are restored for one group. */
export interface GroupPlan extends ArchivedGroup {
  readonly end: PartitionEnd;
  /** Undefined if the log is replayed from its first entry. */
  readonly snapshot: SnapshotManifest | undefined;
  /** A warning about a lost or damaged snapshot that the restore does not need. */
  readonly warning: string | undefined;
}

export type RestorePlan = readonly [GroupPlan, ...GroupPlan[]] & {
  /** The log time of group 0 before which entries are restored. Infinite if each log is taken to its end. */
  readonly limit: number;
  /** The log time at which the restore ends, if transfers in flight have moved it before the requested point. */
  readonly earlierLimit: number | undefined;
  /** A warning that the partitions may have different histories. */
  readonly historyWarning: string | undefined;
  /** The log time of the recorded moment at which the restore ends. */
  readonly momentTime: number | undefined;
  /** Whether there are several groups, and nothing says how their ends relate, as in the archive of an older release. */
  readonly lacksMoment: boolean;
  /** The positions to which consumers go back, and their time, if the restore may go beyond a moment in some groups. */
  readonly earlierPositions: { readonly time: number; readonly of: SafePosition } | undefined;
};

/** Where a restore cuts the logs. */
interface Cut {
  /** The log time of group 0 before which entries are restored. */
  readonly limit: number;
  readonly ends: readonly PartitionEnd[];
  readonly earlierLimit?: number | undefined;
  /** The recorded moment at which all groups end. */
  readonly at?: Moment | undefined;
  /** The last recorded moment before the limit. */
  readonly after?: Moment | undefined;
  /** Whether a position may be ahead of the writes that it stands for. */
  readonly isUneven?: boolean;
}

/**
 * Returns the id of the requested cluster, or of the only cluster in the archive. Rejects with ArchiveError or
 * StartupError.
 */
export async function chooseCluster(archive: Archive, requestedId: string | undefined): Promise<string> {
  const clusters = await archive.clusters();
  const [only, ...others] = requestedId === undefined ? clusters : clusters.filter((id) => id === requestedId);
  if (only !== undefined && others.length === 0) return only;
  if (clusters.length === 0) throw new StartupError(`There is no archive in ${archive.url}`, 2);
  const descriptions: string[] = [];
  for (const id of clusters) descriptions.push(`${id} (${await describeCluster(new ArchivedLog(archive, id, 0))})`);
  const problem = requestedId === undefined ? 'holds several clusters' : `does not hold cluster ${requestedId}`;
  throw new ArchiveError(`${archive.url} ${problem}. Choose one with --cluster: ${descriptions.join('; ')}`);
}

async function describeCluster(log: ArchivedLog): Promise<string> {
  try {
    const { clusterName, completeUntil } = (await requireHead(log)).head;
    return `${clusterName === '' ? '' : `"${clusterName}", `}archived until ${timeText(completeUntil)}`;
  } catch (error) {
    if (error instanceof ArchiveError) return error.message;
    throw error;
  }
}

export async function requireHead(log: ArchivedLog): Promise<ArchivedGroup> {
  const head = await log.extent();
  if (!head) throw log.archive.error(log.heads.copyKey, 'is missing');
  return { log, head };
}

/**
 * Chooses, for each group, where the restored log ends and which snapshot is used. Rejects with ArchiveError.
 * @param until `end` takes each group as far as it is archived. The default is the newest moment of all groups
 * @param acceptedLoss the stream groups that the operator has agreed to leave out
 */
export async function planRestore(
  archive: Archive,
  clusterId: string,
  until: RestoreLimit | 'end' | undefined,
  acceptedLoss: readonly number[] = [],
): Promise<RestorePlan> {
  const openGroup = (group: number): Promise<ArchivedGroup> => requireHead(new ArchivedLog(archive, clusterId, group));
  const first = await openGroup(0);
  const partitions = [first];
  while (partitions.length < first.head.partitions) partitions.push(await openGroup(partitions.length));
  // A limit must lie within the archive of every partition, so it precedes a second history.
  const mixed = typeof until === 'object' ? undefined : await findMixedHistories(partitions);
  if (mixed?.isUnsafe) throw new ArchiveError(mixed.description);
  const streams = new Map<number, ArchivedGroup>();
  for (const group of await archive.groups(clusterId)) {
    if (group < FIRST_STREAM_GROUP || acceptedLoss.includes(group)) continue;
    const log = new ArchivedLog(archive, clusterId, group);
    const head = await log.extent();
    if (head) streams.set(group, { log, head });
  }
  const moments = new ArchivedMoments(new Map([...partitions.entries(), ...streams]));
  const cut = await (typeof until === 'object'
    ? cutAtLimit(partitions, moments, until)
    : newestCut(partitions, moments, until));
  const { limit, ends, at, after } = cut;
  const plan: [GroupPlan, ...GroupPlan[]] = [await planGroup(first, ends[0] as PartitionEnd)];
  for (const partition of partitions.slice(1)) plan.push(await planGroup(partition, ends[plan.length] as PartitionEnd));
  const streamGroups = new Set(streamGroupsOf(first.head, limit));
  for (const [group, stream] of streams) {
    // Any other stream was created after the restore point, or has been deleted. Only the replay shows whether such a
    // stream existed at the restore point, so `assertNoStreamIsLost` is called again after the replay.
    const mayExist = streamGroups.has(group) || stream.head.first.time < Math.min(limit, first.head.completeUntil);
    const end = at ? endAt(at, stream) : mayExist && (await streamEndBefore(stream, limit, after));
    if (end) plan.push(await planGroup(stream, end));
  }
  const lostGroups = [...streamGroups].filter((group) => !streams.has(group));
  assertNoStreamIsLost(first.log, lostGroups, acceptedLoss, namedGroupsOf(first.head));
  const rewindTo = cut.isUneven ? after : undefined;
  return Object.assign(plan, {
    limit,
    earlierLimit: cut.earlierLimit,
    historyWarning: mixed?.description,
    momentTime: at?.time,
    lacksMoment: cut.isUneven === true && !after && (partitions.length > 1 || streamGroups.size > 0),
    earlierPositions: rewindTo && { time: rewindTo.time, of: await moments.positionsAt(rewindTo, ends[0]!.lastIndex) },
  });
}

async function newestCut(
  partitions: readonly ArchivedGroup[],
  moments: ArchivedMoments,
  until: 'end' | undefined,
): Promise<Cut> {
  if (moments.isComplete) return restoreEnds(partitions, Infinity);
  const moment = await moments.newest();
  if (!moment || until === 'end')
    return { ...(await restoreEnds(partitions, Infinity)), after: moment, isUneven: true };
  const ends = await consistentEnds(
    partitions,
    partitions.map((partition) => endAt(moment, partition)!),
  );
  return { limit: moment.time, ends, at: moment };
}

async function cutAtLimit(
  partitions: readonly ArchivedGroup[],
  moments: ArchivedMoments,
  until: RestoreLimit,
): Promise<Cut> {
  const requestedLimit = await timeLimit(partitions, until);
  const time = 'offset' in until ? await requestTime(partitions, until.partition, until.offset) : requestedLimit;
  await moments.assertStreamsReach(time);
  const { limit, ends } = await restoreEnds(partitions, time);
  const after = await moments.before(limit, ends);
  const earlierLimit = limit < requestedLimit ? limit : undefined;
  return { limit, ends, earlierLimit, after, isUneven: after?.hasOneClock === false };
}

/**
 * Throws ArchiveError unless the operator has accepted the loss of every group in `lost`.
 * @param log any log of the cluster
 */
export function assertNoStreamIsLost(
  log: ArchivedLog,
  lost: readonly number[],
  acceptedLoss: readonly number[],
  names: readonly NamedGroup[],
): void {
  const refused = new Set(lost).difference(new Set(acceptedLoss));
  const [first, ...others] = refused;
  if (first === undefined) return;
  const { archive, heads } = new ArchivedLog(log.archive, log.clusterId, first);
  const suffix = others.length === 0 ? '' : `, nor can ${others.length} more`;
  const named = names.filter(({ group }) => refused.has(group));
  const loss =
    named.length === refused.size
      ? `${partitionNames(named)} cannot be restored`
      : `this partition of a stream cannot be restored${suffix}`;
  throw archive.error(
    heads.copyKey,
    `is missing or begins after the restore point, so ${loss}. ` +
      `To restore everything else, add --accept-loss ${[...acceptedLoss, first, ...others].join(',')}`,
  );
}

async function planGroup({ log, head }: ArchivedGroup, end: PartitionEnd): Promise<GroupPlan> {
  const snapshots = new ArchivedSnapshots(log);
  const snapshot = await snapshots.newest(end.lastIndex);
  const snapshotIndex = snapshot?.last.index ?? 0;
  const warning = await snapshots.describeLostSnapshot(snapshotIndex, end.lastIndex, head.snapshotIndex);
  // A stream that was created just before the restore point may have no entry yet.
  const hasState = end.lastIndex > 0 || log.group >= FIRST_STREAM_GROUP;
  if (hasState && snapshotIndex + 1 >= head.first.index) return { log, head, end, snapshot, warning };
  if (warning !== undefined) throw new ArchiveError(warning);
  const advice = head.first.index === 1 ? '' : ', or the --cluster that this one was restored from';
  throw log.archive.error(
    log.folder,
    `begins with entry ${head.first.index} at ${timeText(head.first.time)}, and has no state to start from before ` +
      `that point. Choose a later --until${advice}`,
  );
}

/** Presents the groups of a restore plan as a backup. Reads reject with ArchiveError. */
export class RestoreSource implements BackupSource {
  readonly header: BackupHeader;
  private readonly group: GroupPlan;

  constructor(
    private readonly plan: RestorePlan,
    private readonly at = 0,
  ) {
    this.group = plan[at] as GroupPlan;
    const { log, head, end, snapshot } = this.group;
    const startBoundary = snapshot?.last ?? INITIAL_BOUNDARY;
    const { index, term } = startBoundary;
    this.header = {
      ...end,
      clusterId: log.clusterId,
      group: log.group,
      nodeName: head.nodeName,
      // There is no single source node, because all nodes write to the archive.
      nodeId: '',
      configuration: EMPTY_CONFIGURATION,
      partitions: head.partitions,
      createdAt: head.completeUntil,
      before: startBoundary,
      commitIndex: end.lastIndex,
      // An archive does not say which release has written it, and a restore must not stop for a check that has passed.
      isAccessChecked: true,
      snapshot: snapshot && { index, term, bytes: snapshot.file.bytes, attachments: snapshot.attachments },
    };
  }

  async *snapshot(): AsyncGenerator<Buffer, void, undefined> {
    const { log, snapshot } = this.group;
    if (!snapshot) return;
    yield* new ArchivedSnapshots(log).readFiles(snapshot);
  }

  async *entries(): AsyncGenerator<BackedUpEntries, void, undefined> {
    for await (const entry of this.group.log.entries(this.header.before, this.header.lastIndex)) {
      const { batch, outcomes } = await withOutcomes(entry);
      yield { batches: [batch], outcomes };
    }
  }

  next(): Promise<BackupSource | undefined> {
    return Promise.resolve(this.at + 1 < this.plan.length ? new RestoreSource(this.plan, this.at + 1) : undefined);
  }
}
