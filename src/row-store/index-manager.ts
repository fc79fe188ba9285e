import { join } from 'node:path';
import { listWhere, unlinkIfExists } from '../platform/files';
import type { EventLog } from '../platform/environment';
import type { SpilledRuns } from './spilled-runs';
import { FileIndex, type IdIndex } from './id-index';
import type { IdRun } from './id-run';
import { parseIndexFileName, indexFile } from './index-format';
import { nextMerge } from './index-merge';
import { writeIndex } from './index-writer';
import type { IdLevels } from './levels/id-levels';
import { endOf } from './levels/level-format';
import type { LevelKeeper } from './levels/level-keeper';
import { BLOCK_ROWS, IdFileDamageError, type RunName, undefinedIfDamaged } from './run-format';
import type { RunList } from './run-list';
import type { WrittenIndex, RunMaker } from './run-maker';
import { indexOfAllRows, spansOf } from './run-spans';
import type { RunFolder } from './run-writer';
import type { WantedIds } from './wanted-ids';

/** The number of blocks of rows that are tried, in case some are damaged, to confirm an index. */
const MAX_SAMPLED_BLOCKS = 16;

/** All indexes of a spill store. */
export interface OpenIndexes {
  readonly levels: IdLevels;
  readonly recent: IdIndex[];
}

/**
 * Opens the indexes, and merges and repairs the recent ones. Indexes are derived data, so a damaged index is rebuilt from
 * the rows.
 */
export class IndexManager {
  constructor(
    private readonly folder: RunFolder,
    private readonly events: EventLog,
    private readonly maker: RunMaker,
    private readonly keeper: LevelKeeper,
  ) {}

  /**
   * Opens the indexes for these runs, preferring the indexes that cover the most rows. Missing indexes are rebuilt from
   * the rows. If there are many, as on a new node, most of them become levels, so that they fit into memory.
   */
  async open(runs: RunList): Promise<OpenIndexes> {
    const levels = await this.keeper.open(runs);
    const storedNames = await this.storedNames(runs);
    const { recentRows, flushRows } = this.keeper.sizes;
    if (unindexedRows(storedNames, levels.end, runs.rows) > recentRows + flushRows)
      await this.keeper.cover(levels, runs.rows - recentRows);
    const recent: FileIndex[] = [];
    try {
      for (let row = levels.end; row < runs.rows; row = endOf(recent.at(-1)!.name)) {
        // The levels may end in the middle of an index that is being converted.
        const fits = (name: RunName): boolean =>
          name.first === row || (recent.length === 0 && name.first < row && row < endOf(name));
        const stored = await this.openLargestIndex(storedNames.filter(fits), runs);
        recent.push(stored ?? (await this.rebuild(runs.runOf(row))));
      }
      return { levels, recent };
    } catch (error) {
      for (const index of recent) await index.close();
      throw error;
    }
  }

  /**
   * Verifies every run and indexes it anew, for offline tools. If the index grows too large for memory, it becomes
   * temporary levels.
   * @param wanted the only ids that will be looked up, if they are known
   */
  async openOffline(runs: RunList, wanted?: WantedIds): Promise<OpenIndexes> {
    const levels = await this.keeper.open(runs);
    const recent: IdIndex[] = [];
    let ids = 0;
    for (const span of spansOf(runs)) {
      recent.push(await (wanted ? wanted.indexOf(span) : indexOfAllRows(span, this.folder.seed)));
      ids += recent.at(-1)!.filter.remainders.length;
      if (ids <= this.keeper.sizes.recentRows) continue;
      recent.length = 0;
      await this.keeper.cover(levels, runs.rows);
      break;
    }
    return { levels, recent };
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

  /**
   * Removes the recent indexes whose rows are in levels. Merges adjacent ones of similar size until none are left to
   * merge, and repairs any that are corrupt. Older rows move to levels, so large merges would be wasted.
   */
  async mergeAll(spillStore: SpilledRuns, stopped: () => boolean): Promise<void> {
    while (!stopped()) {
      const [oldest] = spillStore.indexList;
      if (oldest && endOf(oldest.name) <= spillStore.levels.confirmedEnd) {
        await spillStore.replace([oldest], []);
        if (oldest instanceof FileIndex) await this.remove(oldest.name);
        continue;
      }
      const indexesToMerge = nextMerge(fileIndexesOf(spillStore), this.keeper.sizes.flushRows);
      if (!indexesToMerge) return;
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

  /** Returns the names of the index files that belong to these runs, in the order of their first rows. */
  private async storedNames(runs: RunList): Promise<RunName[]> {
    return (await listWhere(this.folder.files, this.folder.directory, (file) => parseIndexFileName(file) !== undefined))
      .flatMap((file) => parseIndexFileName(file) ?? [])
      // If the chain hashes are equal, then all rows up to the end of the run are identical.
      .filter((name) => runs.endingAt(endOf(name))?.name.chain === name.chain)
      .sort((a, b) => a.first - b.first);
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

/** The number of rows from `first` to below `end` that none of the sorted indexes has. */
function unindexedRows(indexes: readonly RunName[], first: number, end: number): number {
  let [row, missing] = [first, 0];
  for (const name of indexes) {
    missing += Math.max(0, name.first - row);
    row = Math.max(row, endOf(name));
  }
  return missing + end - row;
}
