/** Replays the log of a stopped node up to the last entry that its projection has applied. */
import { join } from 'node:path';
import { type BatchHeader, readHeader } from '../log/batch';
import type { FileSystem } from '../platform/files';
import { FIRST_GROUP } from '../node/data/data-directory';
import type { OnProgress } from './finding';
import { auditLog, logFolder, type SegmentPlace } from './log-audit';
import { ReadOnlyFiles } from './read-only-files';
import { scratchMachine } from './scratch-machine';
import { auditSnapshot, restoreFrom, snapshotFolder } from './snapshot-audit';

type Machine = ReturnType<typeof scratchMachine>;

/**
 * Where the replay starts. `oldest` covers as much of the log as possible: it starts at the first entry, or at the
 * oldest snapshot if the start of the log was dropped. `newest` starts at the last snapshot before the target entry.
 */
export type ReplayBegin = 'oldest' | 'newest';

/** @param apply applies the batch and returns a 64-byte outcome row for each of its records */
type OnBatch = (batch: Buffer, header: BatchHeader, apply: () => Promise<Buffer>) => Promise<void>;

interface ProjectionReplayOptions {
  readonly dataDir: string;
  readonly files: FileSystem;
  readonly onProgress: OnProgress;
}

export class ProjectionReplay {
  private constructor(
    private readonly files: FileSystem,
    private readonly segments: readonly SegmentPlace[],
    private readonly until: number,
    private readonly onProgress: OnProgress,
    readonly machine: Machine,
    /** Index of the last entry that the state machine has applied. */
    public at: number,
  ) {}

  static async open(options: ProjectionReplayOptions, until: number, begin: ReplayBegin): Promise<ProjectionReplay> {
    const files = new ReadOnlyFiles(options.files);
    const folder = join(options.dataDir, 'groups', String(FIRST_GROUP));
    const { segments } = await logFolder(files, join(folder, 'log'));
    const first = segments[0]?.firstIndex ?? 1;
    const snapshots = join(folder, 'snapshots');
    const places = first === 1 && begin === 'oldest' ? [] : await snapshotFolder(files, snapshots);
    const usable = places.filter(({ index }) => index <= until && (begin === 'newest' || index >= first - 1));
    for (const place of begin === 'newest' ? usable.reverse() : usable) {
      const owner = { clusterId: undefined, group: FIRST_GROUP };
      const snapshot = await auditSnapshot(files, place, owner, () => undefined);
      if (!snapshot) continue;
      const machine = await restoreFrom(files, snapshot);
      return new ProjectionReplay(files, segments, until, options.onProgress, machine, snapshot.meta.index);
    }
    return new ProjectionReplay(files, segments, until, options.onProgress, scratchMachine(files, snapshots), 0);
  }

  /**
   * Replays up to the target entry, or up to the first damaged or missing entry. `appliedIndex` shows how far it got.
   */
  async run(onBatch: OnBatch): Promise<void> {
    const { machine, segments, until } = this;
    if (this.at >= until) return;
    for await (const item of auditLog({ files: this.files, group: FIRST_GROUP, segments })) {
      if (item.kind !== 'batch' || item.header.index <= this.at) continue;
      if (item.header.index !== this.at + 1) return;
      const header = readHeader(item.bytes);
      await onBatch(item.bytes, header, async () => {
        await machine.prepare(item.bytes, header);
        return machine.apply(item.bytes, header);
      });
      this.at = header.index;
      this.onProgress(this.at, until, 'entries');
      if (this.at === until) return;
    }
  }

  close(): Promise<void> {
    return this.machine.close();
  }
}
