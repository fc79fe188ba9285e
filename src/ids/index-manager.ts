import { join } from 'node:path';
import { unlinkIfExists } from '../platform/files';
import type { EventLog } from '../platform/environment';
import type { IdArchive } from './id-archive';
import { FileIndex, indexInMemory, type IdIndex } from './id-index';
import type { IdRun } from './id-run';
import { parseIndexFileName, indexFile } from './index-format';
import { nextMerge } from './index-merge';
import { writeIndex } from './index-writer';
import { IdFileDamageError, type RunName } from './run-format';
import type { WrittenIndex, RunMaker } from './run-maker';
import type { RunFolder } from './run-writer';
import type { WantedIds } from './wanted-ids';

/** Opens, merges and repairs indexes. Indexes are derived data, so a damaged index is rebuilt from the rows. */
export class IndexManager {
  constructor(
    private readonly folder: RunFolder,
    private readonly events: EventLog,
    private readonly maker: RunMaker,
  ) {}

  /**
   * Opens the indexes for these runs, preferring the indexes that cover the most rows. Missing indexes are rebuilt from
   * the rows.
   */
  async open(runs: readonly IdRun[]): Promise<IdIndex[]> {
    const indexes: IdIndex[] = [];
    const { files, directory } = this.folder;
    const existingIndexNames = (await files.list(directory))
      .map(parseIndexFileName)
      .filter((name) => name !== undefined);
    try {
      for (let nextRunIndex = 0; nextRunIndex < runs.length;) {
        const index =
          (await this.openLargestIndex(existingIndexNames, runs, nextRunIndex)) ??
          (await this.rebuild(runs[nextRunIndex] as IdRun));
        indexes.push(index);
        nextRunIndex = runs.findIndex(({ name }) => name.first + name.count === endOf(index.name)) + 1;
      }
      return indexes;
    } catch (error) {
      for (const index of indexes) await index.close();
      throw error;
    }
  }

  /**
   * Builds the indexes in memory and verifies every run. For offline tools, which must not write to disk.
   * @param wanted the only ids that will be looked up, if they are known
   */
  async openInMemory(runs: readonly IdRun[], wanted?: WantedIds): Promise<IdIndex[]> {
    const indexes: IdIndex[] = [];
    for (const run of runs) {
      indexes.push(
        wanted ? await wanted.indexOf(run) : indexInMemory(run.name, await run.verifiedHashes(this.folder.seed)),
      );
    }
    return indexes;
  }

  private async rebuild(run: IdRun): Promise<FileIndex> {
    const { name } = run;
    return this.openWritten({ name, filter: await writeIndex(this.folder, name, await run.hashes(this.folder.seed)) });
  }

  async openWritten({ name, filter }: WrittenIndex): Promise<FileIndex> {
    const index = await FileIndex.open(this.folder, name, filter);
    if (!index) throw new Error(`The index ${indexFile(name)} was just written but cannot be read.`);
    return index;
  }

  /** Merges adjacent indexes of similar size until none are left to merge, and repairs any that are corrupt. */
  async mergeAll(archive: IdArchive, stopped: () => boolean): Promise<void> {
    for (
      let indexesToMerge = nextMerge(fileIndexesOf(archive));
      indexesToMerge && !stopped();
      indexesToMerge = nextMerge(fileIndexesOf(archive))
    ) {
      try {
        await archive.replace(indexesToMerge, [await this.openWritten(await this.maker.merge(indexesToMerge))]);
      } catch (error) {
        if (!(error instanceof IdFileDamageError) || !(await this.repair(archive, error))) throw error;
        continue;
      }
      for (const { name } of indexesToMerge) await this.remove(name);
    }
  }

  /** Replaces a damaged index with rebuilt ones. Returns false if the damaged file is not an index of this archive. */
  async repair(archive: IdArchive, damage: IdFileDamageError): Promise<boolean> {
    const index = archive.indexList.find(({ name }) => damage.file.endsWith(indexFile(name)));
    if (!index) return false;
    this.events.warn({ file: damage.file, err: damage }, 'an index of ids is damaged; rebuilding it');
    const { first } = index.name;
    const runs = archive.runs.filter(({ name }) => name.first >= first && endOf(name) <= endOf(index.name));
    if (runs.length > 1) await this.remove(index.name);
    const rebuiltIndexes: IdIndex[] = [];
    for (const run of runs) rebuiltIndexes.push(await this.rebuild(run));
    await archive.replace([index], rebuiltIndexes);
    return true;
  }

  private async openLargestIndex(
    existingIndexNames: readonly RunName[],
    runs: readonly IdRun[],
    nextRunIndex: number,
  ): Promise<FileIndex | undefined> {
    const { first } = (runs[nextRunIndex] as IdRun).name;
    const candidates = existingIndexNames.filter(
      (name) => name.first === first && runs.some((run) => endsAtSameRow(name, run.name)),
    );
    for (const name of candidates.sort((a, b) => b.count - a.count)) {
      const index = await FileIndex.open(this.folder, name);
      if (index) return index;
    }
    return undefined;
  }

  private async remove(name: RunName): Promise<void> {
    await unlinkIfExists(this.folder.files, join(this.folder.directory, indexFile(name)));
  }
}

function fileIndexesOf(archive: IdArchive): readonly FileIndex[] {
  return archive.indexList.filter((index) => index instanceof FileIndex);
}

function endOf({ first, count }: RunName): number {
  return first + count;
}

/**
 * Whether `run` is the last run that `index` covers. If the two chain hashes are equal, then all rows up to the end of
 * the run are identical.
 */
function endsAtSameRow(index: RunName, run: RunName): boolean {
  return endOf(index) === endOf(run) && index.chain === run.chain;
}
