import { join } from 'node:path';
import { BatchKind, payloadOf } from '../log/batch';
import { boundaryAfter, INITIAL_BOUNDARY } from '../log/continuity';
import { type FileSystem, fileSize } from '../platform/files';
import type { LogBoundary } from '../log/log-store';
import { OUTCOME_ROW_BYTES } from '../ledger/records/outcome-row';
import { FIRST_GROUP } from '../node/data/data-directory';
import { plainView } from '../row-store/plain-view';
import { parseRunFileName, type RunName } from '../row-store/run-format';
import { StartupError } from '../platform/startup-error';
import { snapshotBytes, type BackedUpEntries, type BackupHeader, type BackupSource } from '../raft/backup';
import { type Configuration, decodeConfiguration, EMPTY_CONFIGURATION } from '../raft/core';
import { systemClock } from '../platform/environment';
import type { NodeIdentity } from '../raft/stable';
import { groupFolder } from '../raft/stable/group-folders';
import { earlierPositionsOf } from './earlier-positions';
import type { Finding, OnFinding } from './finding';
import { auditLog, listSegments, type SegmentFileInfo } from './log-audit';
import { OutcomeFileReader } from './outcome-file-reader';
import { ReadOnlyFiles } from './read-only-files';
import { auditSnapshot, type VerifiedSnapshot, listSnapshotFiles } from './snapshot-audit';
import { chooseLogs, type LogChoice } from './partition-directories';
import { storedAttachments } from './stored-attachments';
import { findUsableLogs } from './usable-logs';
import { auditStable, firstConfiguration, type StableRecords } from './stable-audit';

const PART_BYTES = 1024 * 1024;

type GroupLocation = readonly [group: number, dataDir: string];

interface LogSummary {
  readonly before: LogBoundary;
  readonly last: LogBoundary;
  readonly commitIndex: number;
  /** The last configuration in the log, if there is one. */
  readonly configuration: Configuration | undefined;
}

/** Reads a backup from the data directory of a stopped node without modifying the directory. */
export class DirectorySource implements BackupSource {
  /** In the source of the first group, the directory that each group is read from. */
  choices: readonly LogChoice[] = [];

  private constructor(
    private readonly files: FileSystem,
    readonly next: () => Promise<DirectorySource | undefined>,
    private readonly folder: string,
    private readonly segments: readonly SegmentFileInfo[],
    private readonly latestSnapshot: VerifiedSnapshot | undefined,
    public header: BackupHeader,
  ) {}

  /**
   * Reads the whole log and the snapshots once. The backup includes entries at the end of the log that are not known to
   * be committed, since they may have been acknowledged.
   * @param report receives findings that don't prevent the backup, such as torn writes
   * @param otherDirs the directories of other stopped nodes. Each group is read from the newest of its logs.
   * @param lastAllowed the entry after which the log of a group is cut off
   * @throws StartupError if damage or a missing partition prevents the backup
   */
  static async open(
    baseFiles: FileSystem,
    dataDir: string,
    report: OnFinding,
    otherDirs: readonly string[] = [],
    lastAllowed: ReadonlyMap<number, number> = new Map(),
  ): Promise<DirectorySource> {
    const files = new ReadOnlyFiles(baseFiles);
    // openGroup runs the same audit again and reports its findings.
    const findings: Finding[] = [];
    const { identity } = await auditStable(files, dataDir, FIRST_GROUP, (finding) => findings.push(finding));
    if (!identity || identity.clusterId === '') {
      for (const finding of findings) report(finding);
      throw new StartupError(`${dataDir} does not belong to a cluster, so there is nothing to back up`, 1);
    }
    const newest = await chooseLogs(files, dataDir, otherDirs, report);
    for (const [group, end] of lastAllowed) report(await describeCut(files, newest, group, end));
    const usable = await findUsableLogs(files, newest.slice(0, identity.partitions), report, lastAllowed);
    const choices = [...usable.choices, ...newest.slice(identity.partitions)];
    const ends = new Map([...lastAllowed, ...usable.ends.entries()]);
    const [first, ...rest] = choices.map(({ group, chosen }): GroupLocation => [group, chosen.dataDir]);
    let isLookingAhead = false;
    const reportOnce: OnFinding = (finding) => void (isLookingAhead || report(finding));
    const source = await DirectorySource.openGroup(files, identity, [first!, ...rest], ends, reportOnce);
    source.choices = choices;
    isLookingAhead = true;
    const earlierPositions = await earlierPositionsOf(source, { files, choices, ends, report });
    isLookingAhead = false;
    if (earlierPositions) source.header = { ...source.header, earlierPositions };
    return source;
  }

  /** Opens the first group in the list. */
  private static async openGroup(
    files: FileSystem,
    identity: NodeIdentity,
    [[group, dataDir], next, ...rest]: readonly [GroupLocation, ...GroupLocation[]],
    ends: ReadonlyMap<number, number>,
    report: OnFinding,
  ): Promise<DirectorySource> {
    const end = ends.get(group) ?? Infinity;
    const folder = groupFolder(dataDir, group);
    const stable = await auditStable(files, dataDir, group, report);
    const snapshot = await newestSnapshot(
      files,
      join(folder, 'snapshots'),
      { clusterId: identity.clusterId, group, end },
      report,
    );
    const { segments, findings } = await listSegments(files, join(folder, 'log'));
    for (const finding of findings) report(finding);
    const summary = await summarizeLog(files, group, segments, report, end);
    const logIsBehindSnapshot = snapshot && snapshot.meta.index > summary.last.index;
    const log = logIsBehindSnapshot ? emptyLogAtSnapshot(snapshot) : summary;
    assertLogIsComplete(dataDir, group, log, snapshot, end);
    const header = buildBackupHeader(
      identity,
      group,
      stable,
      log,
      snapshot,
      snapshot ? await fileSize(files, snapshot.path) : 0,
    );
    const openNext = async (): Promise<DirectorySource | undefined> =>
      next && DirectorySource.openGroup(files, identity, [next, ...rest], ends, report);
    return new DirectorySource(files, openNext, folder, logIsBehindSnapshot ? [] : segments, snapshot, header);
  }

  /** The approximate size of this group's backup. */
  get expectedBytes(): number {
    return this.segments.reduce((sum, { bytes }) => sum + bytes, snapshotBytes(this.header));
  }

  async *snapshot(): AsyncGenerator<Buffer, void, undefined> {
    if (!this.latestSnapshot) return;
    yield* this.readFileChunks(this.latestSnapshot.path);
    const { attachments = [] } = this.latestSnapshot.meta;
    for await (const { name, path } of storedAttachments(this.files, this.folder, attachments))
      yield* this.readFileChunks(path, parseRunFileName(name));
  }

  private async *readFileChunks(path: string, run?: RunName): AsyncGenerator<Buffer, void, undefined> {
    const stored = await this.files.open(path, 'read');
    try {
      const file = run ? await plainView(stored, run) : stored;
      for (let at = 0, size = await file.size(); at < size; at += PART_BYTES) {
        const piece = Buffer.allocUnsafe(Math.min(PART_BYTES, size - at));
        yield piece.subarray(0, await file.read(piece, at));
      }
    } finally {
      await stored.close();
    }
  }

  async *entries(): AsyncGenerator<BackedUpEntries, void, undefined> {
    const outcomes = new OutcomeFileReader(this.files);
    let part = { batches: [] as Buffer[], rows: [] as Buffer[], bytes: 0 };
    try {
      for await (const item of auditLog({ files: this.files, group: this.header.group, segments: this.segments })) {
        if (item.kind === 'segment') await outcomes.openSegment(item.path, item.before?.nextOffset);
        if (item.kind === 'damage') throw damageError(item);
        if (item.kind !== 'batch' || item.header.index > this.header.lastIndex) continue;
        const { count } = item.header;
        const rows = count === 0 ? undefined : await outcomes.read(item.bytes);
        // The bytes are only valid until the next item is read, so they are copied.
        part.batches.push(Buffer.from(item.bytes));
        part.rows.push(rows ?? Buffer.alloc(count * OUTCOME_ROW_BYTES));
        part.bytes += item.bytes.length;
        if (part.bytes < PART_BYTES) continue;
        yield { batches: part.batches, outcomes: Buffer.concat(part.rows) };
        part = { batches: [], rows: [], bytes: 0 };
      }
      if (part.bytes > 0) yield { batches: part.batches, outcomes: Buffer.concat(part.rows) };
    } finally {
      await outcomes.close();
    }
  }
}

/** Says what a cut after the entry `end` leaves out. Rejects with StartupError if the next entry cannot be a failed one. */
async function describeCut(
  files: FileSystem,
  choices: readonly LogChoice[],
  group: number,
  end: number,
): Promise<Finding> {
  const chosen = choices.find((choice) => choice.group === group)?.chosen;
  if (!chosen) throw new StartupError(`--before-entry: no given directory has group ${group}`, 2);
  const { dataDir, index } = chosen;
  const folder = groupFolder(dataDir, group);
  if (index <= end) {
    const advice = 'Use the directory of a node that has reported the entry';
    throw new StartupError(`--before-entry: the log in ${folder} ends with entry ${index}. ${advice}`, 2);
  }
  if ((await listSnapshotFiles(files, join(folder, 'snapshots'))).some((snapshot) => snapshot.index > end)) {
    const problem = `a snapshot in ${folder} shows that entry ${end + 1} was applied`;
    throw new StartupError(`--before-entry: ${problem}. Give the entry that the nodes have reported`, 2);
  }
  const what = `Entries ${end + 1} to ${index} of group ${group} are left out, as --before-entry asks.`;
  return { kind: 'note', file: join(folder, 'log'), position: 0, what };
}

async function newestSnapshot(
  files: FileSystem,
  directory: string,
  { end, ...owner }: { readonly clusterId: string; readonly group: number; readonly end: number },
  report: OnFinding,
): Promise<VerifiedSnapshot | undefined> {
  for (const snapshotFile of (await listSnapshotFiles(files, directory)).reverse()) {
    const snapshot = await auditSnapshot(files, snapshotFile, owner, report);
    if (snapshot && snapshot.meta.index <= end) return snapshot;
  }
  return undefined;
}

async function summarizeLog(
  files: FileSystem,
  group: number,
  segments: readonly SegmentFileInfo[],
  report: OnFinding,
  end: number,
): Promise<LogSummary> {
  let before: LogBoundary | undefined;
  let last: LogBoundary | undefined;
  let commitIndex = 0;
  let configuration: Configuration | undefined;
  for await (const item of auditLog({ files, group, segments })) {
    if (item.kind === 'segment') before ??= item.before;
    else if (item.kind === 'batch') {
      const { header } = item;
      if (header.index > end) continue;
      last = boundaryAfter(header);
      commitIndex = Math.max(commitIndex, header.commitIndex);
      if (header.kind === BatchKind.Configuration) configuration = decodeConfiguration(payloadOf(item.bytes));
    } else if (item.kind === 'damage') throw damageError(item);
    else report(item);
  }
  const beginning = before ?? INITIAL_BOUNDARY;
  return { before: beginning, last: last ?? beginning, commitIndex, configuration };
}

/**
 * Describes an empty log that starts at the snapshot. After a crash between storing a received snapshot and resetting
 * the log, the log on disk ends before the snapshot and must be ignored.
 */
function emptyLogAtSnapshot({ meta }: VerifiedSnapshot): LogSummary {
  return { before: meta, last: meta, commitIndex: meta.index, configuration: undefined };
}

function assertLogIsComplete(
  dataDir: string,
  group: number,
  { before, last }: LogSummary,
  snapshot: VerifiedSnapshot | undefined,
  end: number,
): void {
  if (end !== Infinity && (last.index !== end || before.index > end)) {
    const description = `${dataDir}: the ledger partitions have no consistent end point within their retained logs`;
    throw new StartupError(`${description}. Use the directory of another node`, 1);
  }
  if (before.index === 0 || (snapshot && snapshot.meta.index >= before.index)) return;
  const limit = end === Infinity ? '' : ` without going past entry ${end}, where the log must end`;
  throw new StartupError(
    `${dataDir}: the log of group ${group} begins with entry ${before.index + 1}, and no readable snapshot covers what ` +
      `comes before it${limit}. Use the directory of another node instead, or restore a backup`,
    1,
  );
}

function buildBackupHeader(
  identity: NodeIdentity,
  group: number,
  stable: StableRecords,
  log: LogSummary,
  snapshot: VerifiedSnapshot | undefined,
  bytes: number,
): BackupHeader {
  const { clusterId, nodeName, nodeId, partitions } = identity;
  const { before, last } = log;
  const meta = snapshot?.meta;
  const latestConfiguration =
    log.configuration ?? meta?.configuration ?? firstConfiguration(stable) ?? EMPTY_CONFIGURATION;
  return {
    clusterId,
    nodeName,
    nodeId,
    group,
    partitions: Math.max(1, partitions),
    createdAt: systemClock.wallMicros(),
    before: { ...before },
    lastIndex: last.index,
    nextOffset: last.nextOffset,
    commitIndex: Math.max(log.commitIndex, meta?.index ?? 0),
    configuration: latestConfiguration,
    isAccessChecked: true,
    snapshot: meta && { index: meta.index, term: meta.term, bytes, attachments: meta.attachments },
  };
}

function damageError({ file, position, what }: Finding): StartupError {
  return new StartupError(
    `${file} is damaged at byte ${position}: ${what} Use the directory of another node. "ledger-node verify" lists all damage`,
    1,
  );
}
