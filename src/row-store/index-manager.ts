import { join } from 'node:path';
import { isDiskFull, unlinkIfExists } from '../platform/files';
import type { EventLog } from '../platform/environment';
import type { SpilledRuns } from './spilled-runs';
import { FileIndex, type IdIndex } from './id-index';
import type { IdRun } from './id-run';
import { parseIndexFileName, indexFile } from './index-format';
import { nextMerge } from './index-merge';
import { writeIndex } from './index-writer';
import { BLOCK_ROWS, IdFileDamageError, type RunName, undefinedIfDamaged } from './run-format';
import type { RunList } from './run-list';
import type { WrittenIndex, RunMaker } from './run-maker';
import { indexOfAllRows, spansOf } from './run-spans';
import type { RunFolder } from './run-writer';
import type { WantedIds } from './wanted-ids';

/**
 * Every lookup probes every index, and each run from a peer or a backup starts with an index of its own. Beyond this
 * number, indexes are therefore merged while they are opened, and not in the background.
 */
const MAX_UNMERGED_INDEXES = 256;
/** The number of blocks of rows that are tried, in case some are damaged, to confirm an index. */
const MAX_SAMPLED_BLOCKS = 16;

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
  async open(runs: RunList): Promise<IdIndex[]> {
    const indexes: FileIndex[] = [];
    const storedNames = await this.storedNames(runs);
    try {
      for (
        let run = runs.at(0);
        run;
        run = runs.between(endOf(indexes.at(-1)!.name), Infinity).next().value ?? undefined
      ) {
        const stored = await this.openLargestIndex(storedNames.get(run.name.first) ?? [], runs);
        indexes.push(stored ?? (await this.rebuild(run)));
        if (indexes.length > MAX_UNMERGED_INDEXES) await this.mergeOpened(indexes);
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
  async openInMemory(runs: RunList, wanted?: WantedIds): Promise<IdIndex[]> {
    const indexes: IdIndex[] = [];
    for (const span of spansOf(runs)) {
      indexes.push(await (wanted ? wanted.indexOf(span) : indexOfAllRows(span, this.folder.seed)));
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
  async mergeAll(spillStore: SpilledRuns, stopped: () => boolean): Promise<void> {
    for (
      let indexesToMerge = nextMerge(fileIndexesOf(spillStore));
      indexesToMerge && !stopped();
      indexesToMerge = nextMerge(fileIndexesOf(spillStore))
    ) {
      try {
        for (const index of indexesToMerge) await index.checkFilterOnDisk();
        await spillStore.replace(indexesToMerge, [await this.openWritten(await this.maker.merge(indexesToMerge))]);
      } catch (error) {
        if (!(error instanceof IdFileDamageError) || !(await this.repair(spillStore, error))) throw error;
        continue;
      }
      for (const { name } of indexesToMerge) await this.remove(name);
    }
  }

  /** Replaces a damaged index with rebuilt ones. Returns false if the damaged file is not an index of this spill store. */
  async repair(spillStore: SpilledRuns, damage: IdFileDamageError): Promise<boolean> {
    const index = spillStore.indexList.find(({ name }) => damage.file.endsWith(indexFile(name)));
    if (!index) return false;
    this.events.warn({ file: damage.file, err: damage }, 'an index of ids is damaged; rebuilding it');
    const rebuiltIndexes: IdIndex[] = [];
    for (const run of spillStore.runs.between(index.name.first, endOf(index.name)))
      rebuiltIndexes.push(await this.rebuild(run));
    await spillStore.replace([index], rebuiltIndexes);
    if (rebuiltIndexes.length > 1) await this.remove(index.name);
    return true;
  }

  /** Makes one merge, in place. If that fails, the indexes stay as they are, and `mergeAll` later repairs or reports it. */
  private async mergeOpened(indexes: FileIndex[]): Promise<void> {
    const sources = nextMerge(indexes.slice(-MAX_UNMERGED_INDEXES));
    if (!sources) return;
    try {
      const merged = await this.openWritten(await this.maker.merge(sources));
      indexes.splice(indexes.lastIndexOf(sources[0] as FileIndex), sources.length, merged);
    } catch (error) {
      if (error instanceof IdFileDamageError || isDiskFull(error)) return;
      throw error;
    }
    for (const index of sources) {
      await index.close();
      await this.remove(index.name);
    }
  }

  /** Returns the names of the index files that belong to these runs, by their first row. */
  private async storedNames(runs: RunList): Promise<Map<number, RunName[]>> {
    const names = new Map<number, RunName[]>();
    for (const name of (await this.folder.files.list(this.folder.directory)).map(parseIndexFileName)) {
      // If the chain hashes are equal, then all rows up to the end of the run are identical.
      if (name && runs.endingAt(endOf(name))?.name.chain === name.chain)
        names.set(name.first, [...(names.get(name.first) ?? []), name]);
    }
    return names;
  }

  private async openLargestIndex(candidates: RunName[], runs: RunList): Promise<FileIndex | undefined> {
    for (const name of candidates.sort((a, b) => b.count - a.count)) {
      const index = await FileIndex.open(this.folder, name);
      if (index && (await isIndexOf(index, runs.endingAt(endOf(name))!))) return index;
      await index?.close();
    }
    return undefined;
  }

  private async remove(name: RunName): Promise<void> {
    await unlinkIfExists(this.folder.files, join(this.folder.directory, indexFile(name)));
  }
}

/**
 * Whether the filter knows the ids of a block of the index's last run. The header of an index does not name its rows, and
 * the filter of another index would make every old id look new.
 */
async function isIndexOf({ filter }: FileIndex, lastRun: IdRun): Promise<boolean> {
  const { first, count } = lastRun.name;
  const step = Math.ceil(count / BLOCK_ROWS / MAX_SAMPLED_BLOCKS) * BLOCK_ROWS;
  for (let row = first + count - BLOCK_ROWS; row >= first; row -= step) {
    const hashes = await lastRun.sampleHashes(row).catch(undefinedIfDamaged);
    if (!hashes) continue;
    const found = new Set<number>();
    filter.probe(hashes, (id) => found.add(id));
    if (found.size === BLOCK_ROWS) return true;
  }
  return false;
}

function fileIndexesOf(spillStore: SpilledRuns): readonly FileIndex[] {
  return spillStore.indexList.filter((index) => index instanceof FileIndex);
}

function endOf({ first, count }: RunName): number {
  return first + count;
}
