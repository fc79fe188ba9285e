import { join } from 'node:path';
import type { LedgerMachine } from '../group/ledger-machine';
import { removeUnusedChecksums } from '../row-store/block-checksums';
import { IdStore, type IdStoreOptions } from '../row-store/id-store';
import { WantedIds } from '../row-store/wanted-ids';
import { IdCollector } from '../ledger/id-collector';
import { chunksOf } from '../group/storage/derivable-outcomes';
import { BatchKind } from '../log/batch';
import type { FileSystem } from '../platform/files';
import { collectGarbage } from '../platform/tuning/collect-garbage';
import { auditLog, type SegmentFileInfo } from './log-audit';
import { idStoreOptions, machineWith } from './scratch-machine';
import type { SnapshotFileInfo } from './snapshot-audit';

/**
 * Once this many rows or this many bytes of extras are in memory, the replay writes them to a sorted file (a run) and
 * frees the memory.
 */
const RUN_SIZE = { runRows: 1 << 18, runExtras: 16 << 20, keptRows: 0, keptExtras: 0 };
/** A shorter log leaves too little garbage to be worth a full collection. */
const MIN_GARBAGE_BYTES = 4 << 20;

interface GroupFiles {
  readonly files: FileSystem;
  /** The group's folder. */
  readonly folder: string;
  readonly group: number;
  readonly segments: readonly SegmentFileInfo[];
  readonly snapshotFiles: readonly SnapshotFileInfo[];
}

/**
 * The state for a replay that may write temporary files. Like a node, it moves transfers to sorted files on disk
 * (runs), but it keeps fewer transfers in memory than a node does. An id in the snapshot's runs is indexed only if the
 * log refers to that id.
 */
export class BoundedState {
  readonly machine: LedgerMachine;
  private readonly ids: IdStore;
  private rowsInMemory = 0;

  private constructor(
    private readonly options: IdStoreOptions,
    group: number,
    /** The index of the snapshot that the caller must load into `machine`, or 0 if the replay starts without one. */
    readonly index: number,
    private readonly permanentFiles: ReadonlySet<string>,
  ) {
    this.ids = IdStore.offline(options);
    this.machine = machineWith(this.ids, options, group);
  }

  /** Opens the state. Resolves to undefined if the group has no state from which its log can be replayed. */
  static async open(source: GroupFiles): Promise<BoundedState | undefined> {
    const { files, folder, group, segments, snapshotFiles } = source;
    const indexBeforeLog = (segments[0]?.firstIndex ?? Infinity) - 1;
    const index = indexBeforeLog === 0 ? 0 : snapshotFiles.find((snapshot) => snapshot.index >= indexBeforeLog)?.index;
    if (index === undefined) return undefined;
    const options = idStoreOptions(files, join(folder, 'snapshots'));
    await files.makeDirectory(options.directory);
    const runFileNames = new Set(await files.list(options.directory));
    const wantedIds = new WantedIds(options.seed);
    if (index > 0 && runFileNames.size > 0) await addIdsAfter(index, source, wantedIds);
    return new BoundedState({ ...options, ...RUN_SIZE, wanted: wantedIds }, group, index, runFileNames);
  }

  /** Waits for the run that is being written, so that the replay cannot get ahead of the disk. */
  async afterBatch(): Promise<void> {
    await this.ids.idle();
    const { rowsInMemory } = this.machine;
    if (rowsInMemory < this.rowsInMemory) collectGarbage();
    this.rowsInMemory = rowsInMemory;
  }

  /** Removes the runs that the replay has written. Call this after the machine was closed. */
  async removeTemporaryFiles(): Promise<void> {
    const { files, directory } = this.options;
    for (const file of await files.list(directory)) {
      if (!this.permanentFiles.has(file)) await files.unlink(join(directory, file));
    }
    await removeUnusedChecksums(this.options);
  }
}

/**
 * Adds the ids in the log after `index` to `wantedIds`. Damage is ignored here, because the replay reads the same log
 * and reports it.
 */
async function addIdsAfter(index: number, source: GroupFiles, wantedIds: WantedIds): Promise<void> {
  const collector = new IdCollector();
  let readBytes = 0;
  for await (const item of auditLog(source)) {
    if (item.kind === 'batch') readBytes += item.header.length;
    if (item.kind !== 'batch' || item.header.index <= index) continue;
    const { kind } = item.header;
    if (kind === BatchKind.Records || kind === BatchKind.System) wantedIds.add(collector.collect(chunksOf(item.bytes)));
  }
  if (readBytes >= MIN_GARBAGE_BYTES) collectGarbage();
}
