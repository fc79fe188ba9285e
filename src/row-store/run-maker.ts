import type { ThreadHasher } from '../platform/thread-hasher';
import type { FileIndex } from './id-index';
import type { IdFilter } from './id-filter';
import { mergeIndexes } from './index-merge';
import { writeIndex } from './index-writer';
import { type LevelsFolder, levelsDirectory } from './levels/level-format';
import { runHasher, type ShardJob, writeShard } from './levels/shard-job';
import type { RunName } from './run-format';
import { type RunFolder, type RunSource, writeRun } from './run-writer';

/**
 * A newly written index. The result includes the index's filter, so that the filter does not have to be read back from
 * disk.
 */
export interface WrittenIndex {
  readonly name: RunName;
  readonly filter: IdFilter;
}

/** Writes runs and indexes, one at a time. The files are complete and durable when a promise resolves. */
export interface RunMaker {
  /** Set while the maker has a thread that can take hashes off the calling thread. */
  readonly hasher?: ThreadHasher | undefined;
  /** Writes a run and its index. */
  write(source: RunSource): Promise<WrittenIndex>;
  /**
   * Writes one index that covers all rows of the given adjacent indexes, and keeps the given indexes. Rejects with
   * IdFileDamageError if one of them is damaged.
   */
  merge(indexes: readonly FileIndex[]): Promise<WrittenIndex>;
  /** Writes a shard of a level, and may do so at the same time as the other methods. See `writeShard`. */
  writeShard(job: ShardJob, signal?: AbortSignal): Promise<void>;
  close(): Promise<void>;
}

export function levelsFolderOf({ files, directory }: RunFolder): LevelsFolder {
  return { files, directory: levelsDirectory(directory) };
}

/** Writes runs and indexes in the calling thread. */
export class InThreadRunMaker implements RunMaker {
  constructor(
    private readonly folder: RunFolder,
    private readonly levels = levelsFolderOf(folder),
  ) {}

  async write(source: RunSource): Promise<WrittenIndex> {
    const { name, hashes } = await writeRun(this.folder, source);
    return { name, filter: await writeIndex(this.folder, name, hashes) };
  }

  merge(indexes: readonly FileIndex[]): Promise<WrittenIndex> {
    return mergeIndexes(this.folder, indexes);
  }

  writeShard(job: ShardJob, signal?: AbortSignal): Promise<void> {
    return writeShard(this.levels, runHasher(this.folder), job, signal);
  }

  async close(): Promise<void> {
    // There is nothing to close.
  }
}
