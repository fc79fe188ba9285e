/** Finds where a group's log ends in the directory of a stopped node, and whether it once ended later. */
import { join } from 'node:path';
import { decodeSegmentHeader, SEGMENT_HEADER_BYTES } from '../log/segment-header';
import { type FileSystem, readFileStart } from '../platform/files';
import { isAtLeastAsUpToDate, type LogPosition } from '../raft/core';
import { groupFolder } from '../raft/stable/group-folders';
import type { Finding } from './finding';
import { auditLog, listSegments, type SegmentFileInfo } from './log-audit';
import { auditSnapshot, listSnapshotFiles } from './snapshot-audit';
import { auditStable, isReceivingAgain, type StableRecords } from './stable-audit';

interface LostEnd {
  readonly end: LogPosition;
  /** Whether the log is known to have reached `end`. Otherwise `end` is only the latest position that it may have reached. */
  readonly isCertain: boolean;
  readonly finding: Finding;
}

/** The last entry that can be read from the log or from its snapshot. */
export interface LogEnd extends LogPosition {
  readonly dataDir: string;
  /** The first damage in the log. */
  readonly damage: Finding | undefined;
  /** The signs that entries after the readable end are missing. A certain one comes first. */
  readonly lost: readonly LostEnd[];
  /** Whether the node joined the group after its creation, and has nothing of it. */
  readonly awaitsCopy: boolean;
  /** Whether the group is moving back to the node, so that `lost` concerns an earlier copy. */
  readonly isReceivingAgain: boolean;
  /** Whether the log is trimmed, and no readable snapshot covers the trimmed entries. */
  readonly lacksSnapshot: boolean;
}

export async function readLogEnd(files: FileSystem, dataDir: string, group: number): Promise<LogEnd> {
  const folder = groupFolder(dataDir, group);
  const logFolder = join(folder, 'log');
  const { segments } = await listSegments(files, logFolder);
  let last: LogPosition = { term: 0, index: 0 };
  let damage: Finding | undefined;
  let tailDamage: Finding | undefined;
  for await (const item of auditLog({ files, group, segments })) {
    if (item.kind === 'segment' && item.before) last = item.before;
    if (item.kind === 'batch') [last, tailDamage] = [item.header, undefined];
    if (item.kind === 'damage') [damage, tailDamage] = [damage ?? item, item];
  }
  // A crash can come between storing a snapshot from the leader and resetting the log.
  const newest = (await listSnapshotFiles(files, join(folder, 'snapshots'))).at(-1);
  if (newest && newest.index > last.index)
    last = (await auditSnapshot(files, newest, { clusterId: undefined, group }, () => undefined))?.meta ?? last;
  // The findings of the stable store are reported when the group is read.
  const stable = await auditStable(files, dataDir, group, () => undefined);
  tailDamage ??= await checkLastSegment(files, logFolder, segments.at(-1));
  return {
    dataDir,
    term: last.term,
    index: last.index,
    damage,
    lost: lostEnds(last, stable, tailDamage, logFolder),
    awaitsCopy: last.index === 0 && !damage && (stable.pointer?.configuration.servers.length ?? 0) === 0,
    isReceivingAgain: await isReceivingAgain(files, dataDir, group, stable),
    lacksSnapshot: (await findEarliestEnd(files, dataDir, group)) === undefined,
  };
}

/** The first entry after which a log can be cut, and the offsets in other partitions that it needs even then. */
interface EarliestEnd {
  readonly index: number;
  readonly dependencies: ReadonlyMap<number, number>;
}

/** Returns undefined if no readable snapshot covers the trimmed entries. */
export async function findEarliestEnd(
  files: FileSystem,
  dataDir: string,
  group: number,
): Promise<EarliestEnd | undefined> {
  const folder = groupFolder(dataDir, group);
  const { segments } = await listSegments(files, join(folder, 'log'));
  const index = (segments[0]?.firstIndex ?? 1) - 1;
  if (index === 0) return { index, dependencies: new Map() };
  for (const file of await listSnapshotFiles(files, join(folder, 'snapshots'))) {
    if (file.index < index) continue;
    const snapshot = await auditSnapshot(files, file, { clusterId: undefined, group }, () => undefined);
    if (snapshot) return { index: file.index, dependencies: snapshot.dependencies };
  }
  return undefined;
}

/** Segments get their full size before they are used, so no crash leaves a shorter file. */
async function checkLastSegment(
  files: FileSystem,
  logFolder: string,
  segment: SegmentFileInfo | undefined,
): Promise<Finding | undefined> {
  if (!segment) return { kind: 'damage', file: logFolder, position: 0, what: 'The log has no segment.' };
  const header = decodeSegmentHeader(await readFileStart(files, segment.path, SEGMENT_HEADER_BYTES));
  if (typeof header === 'string' || segment.bytes >= header.fileBytes) return undefined;
  const what = `The file ends here, although it had ${header.fileBytes} bytes.`;
  return { kind: 'damage', file: segment.path, position: segment.bytes, what };
}

function lostEnds(
  last: LogPosition,
  { logEnd, loss, vote }: StableRecords,
  tailDamage: Finding | undefined,
  file: string,
): LostEnd[] {
  const findingOf = (what: string): Finding => ({ kind: 'damage', file, position: 0, what });
  const term = vote?.kind === 'ok' ? vote.hardState.term : Infinity;
  const candidates: LostEnd[] = [];
  if (logEnd) {
    const what = `The log ended with entry ${logEnd.index} when it was closed, but now ends with entry ${last.index}.`;
    candidates.push({ end: logEnd, isCertain: true, finding: findingOf(what) });
  }
  if (loss) {
    const what = `The node has lost entries after entry ${last.index}, and has not got them back from a leader yet.`;
    candidates.push({ end: loss, isCertain: false, finding: findingOf(what) });
  }
  // A node that was killed has not recorded its end. No entry can have a higher term than the stored one.
  if (tailDamage && term > (logEnd?.term ?? 0))
    candidates.push({ end: { term, index: Infinity }, isCertain: false, finding: tailDamage });
  return candidates.filter(({ end }) => !isAtLeastAsUpToDate(last, end));
}
