/** Replays the log of a stopped node up to the last entry that the node's projection has applied. */
import { join } from 'node:path';
import type { GroupHistory } from '../group/storage/group-archive';
import { type BatchHeader, readHeader } from '../log/batch';
import type { LogBoundary } from '../log/log-store';
import type { FileSystem } from '../platform/files';
import { groupFolder } from '../raft/stable/group-folders';
import type { OnProgress } from './finding';
import { auditLog, listSegments, type SegmentFileInfo } from './log-audit';
import { startOfLog } from './projection-log';
import { ReadOnlyFiles } from './read-only-files';
import { scratchMachine } from './scratch-machine';
import { auditSnapshot, restoreMachine, listSnapshotFiles } from './snapshot-audit';

const ARCHIVED_READ_BYTES = 4 << 20;

type Machine = ReturnType<typeof scratchMachine>;

/**
 * Where the replay starts. `oldest` covers as much of the log as possible: it starts at the first entry, or at the
 * oldest snapshot if no archive has the dropped entries. `newest` starts at the last snapshot before the target entry.
 */
export type ReplayStart = 'oldest' | 'newest';

/** @param apply applies the batch and returns a 64-byte outcome row for each of its records */
type OnBatch = (batch: Buffer, header: BatchHeader, apply: () => Promise<Buffer>) => Promise<void>;

interface ProjectionReplayOptions {
  readonly dataDir: string;
  readonly group: number;
  readonly files: FileSystem;
  readonly onProgress: OnProgress;
}

export class ProjectionReplay {
  private constructor(
    private readonly files: FileSystem,
    private readonly group: number,
    private readonly segments: readonly SegmentFileInfo[],
    private readonly targetIndex: number,
    private readonly onProgress: OnProgress,
    readonly machine: Machine,
    /** Index of the last entry that the state machine has applied. */
    public appliedIndex: number,
    /** The source of the entries before the first segment. */
    private readonly history?: GroupHistory,
  ) {}

  static async open(
    options: ProjectionReplayOptions,
    targetIndex: number,
    start: ReplayStart,
    openHistory?: (localStart: LogBoundary) => GroupHistory,
  ): Promise<ProjectionReplay> {
    const files = new ReadOnlyFiles(options.files);
    const { group } = options;
    const folder = groupFolder(options.dataDir, group);
    const { segments } = await listSegments(files, join(folder, 'log'));
    const createReplay = (machine: Machine, appliedIndex: number, history?: GroupHistory): ProjectionReplay =>
      new ProjectionReplay(files, group, segments, targetIndex, options.onProgress, machine, appliedIndex, history);
    const first = segments[0]?.firstIndex ?? 1;
    const snapshotDirectory = join(folder, 'snapshots');
    const localStart = first > 1 && start === 'oldest' ? await startOfLog(files, group, segments) : undefined;
    const history = localStart && openHistory?.(localStart);
    if (history && (await history.batches(1, 1)).length > 0)
      return createReplay(scratchMachine(files, snapshotDirectory, group), 0, history);
    const snapshotFiles = first === 1 && start === 'oldest' ? [] : await listSnapshotFiles(files, snapshotDirectory);
    const usableSnapshots = snapshotFiles.filter(
      ({ index }) => index <= targetIndex && (start === 'newest' || index >= first - 1),
    );
    for (const snapshotFile of start === 'newest' ? usableSnapshots.reverse() : usableSnapshots) {
      const owner = { clusterId: undefined, group };
      const snapshot = await auditSnapshot(files, snapshotFile, owner, () => undefined);
      if (!snapshot) continue;
      return createReplay(await restoreMachine(files, snapshot.path), snapshot.meta.index);
    }
    return createReplay(scratchMachine(files, snapshotDirectory, group), 0);
  }

  /**
   * Replays up to the target entry, or up to the first damaged or missing entry. `appliedIndex` shows how far the
   * replay got.
   */
  async run(onBatch: OnBatch): Promise<void> {
    const { machine, targetIndex } = this;
    if (this.appliedIndex >= targetIndex) return;
    for await (const batch of this.batches()) {
      const header = readHeader(batch);
      if (header.index <= this.appliedIndex) continue;
      if (header.index !== this.appliedIndex + 1) return;
      await onBatch(batch, header, async () => {
        await machine.prepare(batch, header);
        return machine.apply(batch, header);
      });
      this.appliedIndex = header.index;
      this.onProgress(this.appliedIndex, targetIndex, 'entries');
      if (this.appliedIndex === targetIndex) return;
    }
  }

  private async *batches(): AsyncGenerator<Buffer, void, undefined> {
    const { files, group, history, segments } = this;
    const firstLocalIndex = segments[0]?.firstIndex ?? 1;
    for (let index = history ? 1 : firstLocalIndex; index < firstLocalIndex;) {
      const archived = await history!.batches(index, ARCHIVED_READ_BYTES);
      if (archived.length === 0) return;
      for (const { batch } of archived.slice(0, firstLocalIndex - index)) yield batch;
      index += archived.length;
    }
    for await (const item of auditLog({ files, group, segments })) if (item.kind === 'batch') yield item.bytes;
  }

  close(): Promise<void> {
    return this.machine.close();
  }
}
