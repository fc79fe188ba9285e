import { join } from 'node:path';
import type { LedgerReader } from '../ledger/reader';
import { groupFolder } from '../raft/stable/group-folders';
import { SealAudit } from './seal-audit';
import type { FileSystem } from '../platform/files';
import { FIRST_GROUP } from '../node/data/data-directory';
import { BoundedState } from './bounded-state';
import type { Finding, FindingKind, OnFinding, OnProgress } from './finding';
import { auditLog, findCommitIndex, listSegments, type SegmentFileInfo } from './log-audit';
import { OutcomeFileReader } from './outcome-file-reader';
import { ReadOnlyFiles } from './read-only-files';
import { Replay, type ReplayResult } from './replay';
import { auditSnapshot, type VerifiedSnapshot, listSnapshotFiles, type SnapshotFileInfo } from './snapshot-audit';
import { auditStable, belongsHere, isReceivingAgain, type StableRecords } from './stable-audit';

interface VerifyOptions {
  /** The caller must hold the lock on this directory: see withDirectoryLock. */
  readonly dataDir: string;
  readonly files: FileSystem;
  /** Allows temporary files in the directory, so that the replay's memory does not grow with the log. */
  readonly mayWrite?: boolean;
  readonly onFinding: OnFinding;
  readonly onProgress: OnProgress;
  /** Called with the state after the last committed entry of group 0. */
  readonly onState?: (reader: LedgerReader) => void;
}

/** The verification result for one group. */
export interface GroupReport {
  readonly group: number;
  readonly segments: number;
  readonly snapshots: number;
  readonly batches: number;
  readonly records: number;
  readonly firstIndex: number;
  readonly lastIndex: number;
  /** Index up to which entries are known to be committed. */
  readonly committed: number;
  readonly replayed: Omit<ReplayResult, 'catalog'>;
}

/** The verification result for a data directory. The top-level counts are those of group 0. */
export interface VerifyReport extends Omit<GroupReport, 'group'> {
  /** True if no damage was found. Torn writes don't count as damage. */
  readonly clean: boolean;
  readonly damaged: number;
  readonly torn: number;
  readonly clusterId: string;
  readonly nodeName: string;
  /** Reports for the other groups on this node, such as stream partitions. Omitted if there are none. */
  readonly groups?: readonly GroupReport[];
  /** Groups that are in the catalog but not stored on this node. */
  readonly elsewhere?: readonly number[];
}

/**
 * Checks a data directory without changing it: all checksums, the hash chain, and a replay of the log.
 * @throws LogVersionError, StableStoreError if a newer program wrote the directory
 */
export async function verifyDirectory(options: VerifyOptions): Promise<VerifyReport> {
  const { dataDir, onFinding } = options;
  const counts: Record<FindingKind, number> = { damage: 0, torn: 0, note: 0 };
  // The stable store is audited again for each group, so its findings must be deduplicated.
  const reportedFindings = new Set<string>();
  const report: OnFinding = (finding) => {
    const key = JSON.stringify(finding);
    if (reportedFindings.has(key)) return;
    reportedFindings.add(key);
    counts[finding.kind] += 1;
    onFinding(finding);
  };
  const files = new ReadOnlyFiles(options.files);
  const seals = new SealAudit();
  const verify = (group: number): Promise<GroupResult> =>
    new GroupVerifier({ ...options, onFinding: report }, group, seals).run();
  const first = await verify(FIRST_GROUP);
  const groups: GroupReport[] = [];
  for (const group of first.stable.groups) {
    if (group !== FIRST_GROUP && (await belongsHere(files, dataDir, group))) groups.push((await verify(group)).report);
  }
  seals.check(
    join(groupFolder(dataDir, FIRST_GROUP), 'log'),
    Math.max(1, first.stable.identity?.partitions ?? 1),
    report,
  );
  const { group: _, ...firstGroupCounts } = first.report;
  const localGroups = new Set(groups.map(({ group }) => group));
  const elsewhere = first.catalog.filter((group) => !localGroups.has(group));
  return {
    clean: counts.damage === 0,
    damaged: counts.damage,
    torn: counts.torn,
    clusterId: first.stable.identity?.clusterId ?? '',
    nodeName: first.stable.identity?.nodeName ?? '',
    ...firstGroupCounts,
    ...(groups.length > 0 && { groups }),
    ...(elsewhere.length > 0 && { elsewhere }),
  };
}

interface GroupResult {
  readonly report: GroupReport;
  readonly stable: StableRecords;
  readonly catalog: readonly number[];
}

/** Checks one group. */
class GroupVerifier {
  private readonly files: FileSystem;
  private start: BoundedState | undefined;
  private batches = 0;
  private records = 0;
  private firstIndex = 0;
  private lastIndex = 0;
  private doneBytes = 0;
  private totalBytes = 0;

  constructor(
    private readonly options: VerifyOptions,
    private readonly group: number,
    private readonly seals: SealAudit,
  ) {
    this.files = new ReadOnlyFiles(options.files);
  }

  async run(): Promise<GroupResult> {
    const { group } = this;
    const { dataDir } = this.options;
    const folder = groupFolder(dataDir, group);
    const stable = await auditStable(this.files, dataDir, group, (finding) => this.report(finding));
    const snapshotFiles = await listSnapshotFiles(this.files, join(folder, 'snapshots'));
    const { segments, findings } = await listSegments(this.files, join(folder, 'log'));
    for (const finding of findings) this.report(finding);
    this.totalBytes = [...snapshotFiles, ...segments].reduce((sum, { bytes }) => sum + bytes, 0);
    const { files, mayWrite = false } = this.options;
    const boundedState = mayWrite
      ? await BoundedState.open({ files, folder, group, segments, snapshotFiles })
      : undefined;
    this.start = boundedState;
    const snapshots = await this.snapshots(snapshotFiles, stable);
    this.checkPointer(stable, snapshotFiles, join(folder, 'snapshots'));
    const isReceiving = await isReceivingAgain(this.files, dataDir, group, stable);
    if (segments.length === 0 && !isReceiving && stable.groups.includes(group))
      this.reportNoLog(join(folder, 'log'), stable);
    const logCommitIndex = await findCommitIndex({ files: this.files, group, segments });
    const committed = Math.max(snapshots.at(-1)?.meta.index ?? 0, logCommitIndex);
    const { catalog, ...replayed } = await this.verifyLog(segments, snapshots, committed);
    await boundedState?.removeTemporaryFiles();
    this.checkBeginning(snapshots, segments);
    if (isReceiving) {
      const what = `This node is receiving group ${group} again, and its copy is not complete yet.`;
      this.report({ kind: 'note', file: join(folder, 'log'), position: 0, what, isUnchecked: true });
    } else this.checkEnd(join(folder, 'log'), stable, snapshots);
    const { batches, records, firstIndex, lastIndex } = this;
    const counts = { segments: segments.length, snapshots: snapshots.length, batches, records };
    return { report: { group, ...counts, firstIndex, lastIndex, committed, replayed }, stable, catalog };
  }

  private report(finding: Finding): void {
    this.options.onFinding(finding);
  }

  private reportProgress(bytes: number, description: string): void {
    this.doneBytes += bytes;
    this.options.onProgress(Math.min(this.doneBytes, this.totalBytes), this.totalBytes, description);
  }

  private async snapshots(
    snapshotFiles: readonly SnapshotFileInfo[],
    { identity }: StableRecords,
  ): Promise<VerifiedSnapshot[]> {
    const verifiedSnapshots: VerifiedSnapshot[] = [];
    const owner = { clusterId: identity?.clusterId, group: this.group };
    for (const place of snapshotFiles) {
      const targetMachine = place.index === this.start?.index ? this.start.machine : undefined;
      const snapshot = await auditSnapshot(this.files, place, owner, (finding) => this.report(finding), targetMachine);
      if (snapshot) verifiedSnapshots.push(snapshot);
      else if (targetMachine) {
        await targetMachine.close();
        this.start = undefined;
      }
      this.reportProgress(place.bytes, 'snapshots');
    }
    return verifiedSnapshots;
  }

  private checkPointer(
    { pointer }: StableRecords,
    snapshotFiles: readonly SnapshotFileInfo[],
    directory: string,
  ): void {
    if (!pointer || pointer.index === 0 || snapshotFiles.some(({ index }) => index >= pointer.index)) return;
    const description = `The newest snapshot is ${pointer.file}, but there is no such file.`;
    this.report({ kind: 'damage', file: join(directory, pointer.file), position: 0, what: description });
  }

  /** Reports a missing log as damage, unless the node was stopped during its first start. */
  private reportNoLog(file: string, { identity, pointer, vote }: StableRecords): void {
    // A group creates its log before it enters its first term.
    const hasTerm = vote?.kind === 'ok' && vote.hardState.term > 0;
    const isNew = identity?.clusterId === '' || (!hasTerm && (pointer?.index ?? 0) === 0);
    const description = 'The log has no segments.';
    this.report({ kind: isNew ? 'note' : 'damage', file, position: 0, what: description });
  }

  private async verifyLog(
    segments: readonly SegmentFileInfo[],
    snapshots: readonly VerifiedSnapshot[],
    committed: number,
  ): Promise<ReplayResult> {
    const { files } = this;
    const outcomes = new OutcomeFileReader(files);
    const report: OnFinding = (finding) => this.report(finding);
    const { group, start, seals } = this;
    const directory = join(groupFolder(this.options.dataDir, group), 'snapshots');
    const onState = group === FIRST_GROUP ? this.options.onState : undefined;
    const source = { files, group, directory, snapshots, start, committed, outcomes };
    const replay = new Replay({ ...source, report, seals, onState });
    try {
      for await (const item of auditLog({ files, group, segments })) {
        if (item.kind === 'segment') {
          await outcomes.openSegment(item.path, item.before?.nextOffset);
          await replay.startSegment(item.path, item.before?.index);
          // Segment files are preallocated, so the bytes read may fall short of the file sizes. Correct the progress.
          this.doneBytes = this.bytesBefore(segments, item.path);
        } else if (item.kind === 'batch') {
          this.count(item.header);
          this.reportProgress(item.header.length, 'log');
          await replay.replayBatch(item);
        } else this.report(item);
      }
      return await replay.finish();
    } finally {
      await outcomes.close();
    }
  }

  private bytesBefore(segments: readonly SegmentFileInfo[], path: string): number {
    const place = segments.findIndex((segment) => segment.path === path);
    const remainingBytes = segments.slice(place).reduce((sum, { bytes }) => sum + bytes, 0);
    return this.totalBytes - remainingBytes;
  }

  private count({ index, count }: { readonly index: number; readonly count: number }): void {
    if (this.batches === 0) this.firstIndex = index;
    this.batches += 1;
    this.records += count;
    this.lastIndex = index;
  }

  /**
   * Detects entries lost from the end of the log, by comparing the log's actual end with the end recorded in the stable
   * store.
   */
  private checkEnd(file: string, { logEnd, loss }: StableRecords, snapshots: readonly VerifiedSnapshot[]): void {
    const end = Math.max(this.lastIndex, snapshots.at(-1)?.meta.index ?? 0);
    if (logEnd && logEnd.index > end) {
      const description = `The log ended with entry ${logEnd.index} when it was closed, but now ends with entry ${end}.`;
      this.report({ kind: 'damage', file, position: 0, what: description, fromIndex: end + 1, toIndex: logEnd.index });
    }
    if (!loss) return;
    const description = `This node may have lost acknowledged entries after entry ${end}, and has not got them back from a leader yet.`;
    this.report({ kind: 'note', file, position: 0, what: description, isUnchecked: true });
  }

  /** If the start of the log was dropped, checks that a snapshot covers the dropped entries. */
  private checkBeginning(snapshots: readonly VerifiedSnapshot[], segments: readonly SegmentFileInfo[]): void {
    const first = segments[0];
    if (!first || first.firstIndex === 1) return;
    const newestSnapshotIndex = snapshots.at(-1)?.meta.index ?? 0;
    if (newestSnapshotIndex >= first.firstIndex - 1) return;
    const description = `The log begins with entry ${first.firstIndex}, and no readable snapshot covers what comes before it.`;
    this.report({ kind: 'damage', file: first.path, position: 0, what: description });
  }
}
