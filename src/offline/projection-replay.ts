/** Replays the log of a stopped node up to the last entry that the node's projection has applied. */
import { join } from 'node:path';
import { type BatchHeader, readHeader } from '../log/batch';
import type { FileSystem } from '../platform/files';
import { groupFolder } from '../raft/stable/group-folders';
import type { OnProgress } from './finding';
import { auditLog, listSegments, type SegmentFileInfo } from './log-audit';
import { ReadOnlyFiles } from './read-only-files';
import { scratchMachine } from './scratch-machine';
import { auditSnapshot, restoreMachine, listSnapshotFiles } from './snapshot-audit';

type Machine = ReturnType<typeof scratchMachine>;

/**
 * Where the replay starts. `oldest` covers as much of the log as possible: it starts at the first entry, or at the
 * oldest snapshot if the start of the log was dropped. `newest` starts at the last snapshot before the target entry.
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
  ) {}

  static async open(
    options: ProjectionReplayOptions,
    targetIndex: number,
    start: ReplayStart,
  ): Promise<ProjectionReplay> {
    const files = new ReadOnlyFiles(options.files);
    const { group } = options;
    const folder = groupFolder(options.dataDir, group);
    const { segments } = await listSegments(files, join(folder, 'log'));
    const createReplay = (machine: Machine, appliedIndex: number): ProjectionReplay =>
      new ProjectionReplay(files, group, segments, targetIndex, options.onProgress, machine, appliedIndex);
    const first = segments[0]?.firstIndex ?? 1;
    const snapshotDirectory = join(folder, 'snapshots');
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
    const { group, machine, segments, targetIndex } = this;
    if (this.appliedIndex >= targetIndex) return;
    for await (const item of auditLog({ files: this.files, group, segments })) {
      if (item.kind !== 'batch' || item.header.index <= this.appliedIndex) continue;
      if (item.header.index !== this.appliedIndex + 1) return;
      const header = readHeader(item.bytes);
      await onBatch(item.bytes, header, async () => {
        await machine.prepare(item.bytes, header);
        return machine.apply(item.bytes, header);
      });
      this.appliedIndex = header.index;
      this.onProgress(this.appliedIndex, targetIndex, 'entries');
      if (this.appliedIndex === targetIndex) return;
    }
  }

  close(): Promise<void> {
    return this.machine.close();
  }
}
