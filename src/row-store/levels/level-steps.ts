import { unlinkIfExists } from '../../platform/files';
import { IdFileDamageError, type RunName } from '../run-format';
import { IdLevel } from './id-level';
import type { IdLevels, LevelMerge } from './id-levels';
import type { LevelSizes } from './id-memory';
import { endOf, type LevelName } from './level-format';
import { MARKED_RUNS, markOf } from './level-summary';
import { PLANES } from './ribbon-filter';
import type { ShardJob } from './shard-job';

export interface StepOptions {
  readonly seed: number;
  readonly sizes: () => LevelSizes;
  readonly write: (job: ShardJob) => Promise<void>;
  /** Called after the levels have changed. It divides the memory at once, and resolves when no lookup that began before the change is in progress. */
  readonly onChange: () => Promise<void>;
}

/** The changes to a partition's levels. Each writes one shard. The methods reject with IdFileDamageError if a source is damaged. */
export class LevelSteps {
  constructor(
    readonly levels: IdLevels,
    private readonly options: StepOptions,
  ) {}

  /** Makes a level of the oldest runs that no level has. */
  async flush(): Promise<void> {
    const { levels, options } = this;
    const runs = this.runsOf(levels.end, Math.min(levels.runs.rows, levels.end + options.sizes().flushRows));
    const level = await this.newLevel(runs, 0);
    await options.write({ level: level.name, shard: 0, from: { runs }, marks: this.marksOf(level.name) });
    await levels.loadSummary(level);
    await this.publish(level, 0, () => levels.append(level));
  }

  async beginMerge(sources: readonly IdLevel[]): Promise<void> {
    const names = sources.map(({ name }) => name);
    const shards = (endOf(names.at(-1)!) - names[0]!.first) / this.options.sizes().shardRows;
    const target = await this.newLevel(names, Math.max(Math.ceil(Math.log2(shards)), ...names.map(({ bits }) => bits)));
    target.toShard = 0;
    await this.continueMerge({ target, sources });
  }

  /** Writes the next shard, and then deletes the shards of the sources that it has made unnecessary. */
  async continueMerge(merge: LevelMerge): Promise<void> {
    const { levels, options } = this;
    const { target, sources } = merge;
    const shard = target.toShard;
    const marks = shard === 0 ? this.marksOf(target.name) : undefined;
    await options.write({ level: target.name, shard, from: { levels: sources.map(({ name }) => name) }, marks });
    if (marks) await levels.loadSummary(target);
    const previousShards = sources.map(({ fromShard }) => fromShard);
    await this.publish(target, shard, () => levels.advance(merge, shard + 1));
    for (const [at, source] of sources.entries()) {
      if (source.liveShards === 0) await this.remove(source);
      else if (source.fromShard > previousShards[at]!) {
        await source.closeShard(source.fromShard - 1);
        await unlinkIfExists(levels.folder.files, source.layout.shardPath(source.fromShard - 1));
      }
    }
  }

  /** Returns false if too much of the shard is damaged for its parity. */
  async repairFromItself(level: IdLevel, shard: number): Promise<boolean> {
    try {
      await this.options.write({ level: level.name, shard, from: 'itself' });
    } catch (error) {
      if (error instanceof IdFileDamageError) return false;
      throw error;
    }
    await level.closeShard(shard);
    return true;
  }

  /** Reads all rows of the level, and writes the shard and the summary again. */
  async repairFromRows(level: IdLevel, shard: number): Promise<void> {
    const { name } = level;
    const runs = this.runsOf(name.first, endOf(name));
    await this.options.write({ level: name, shard, from: { runs }, marks: this.marksOf(name) });
    await level.closeShard(shard);
    await this.levels.loadSummary(level);
  }

  async dropAhead(): Promise<void> {
    const dropped = this.levels.dropAhead();
    await this.options.onChange();
    for (const level of dropped) await this.remove(level);
  }

  /** A new shard gets its filter in the same moment as its first lookup. Until then, every new id would read a page. */
  private async publish(level: IdLevel, shard: number, change: () => void): Promise<void> {
    const planes: Int32Array[] = [];
    try {
      while (planes.length < PLANES) planes.push(await level.readPlane(planes.length, shard));
    } finally {
      await level.closeShard(shard);
    }
    change();
    const changed = this.options.onChange();
    for (const [plane, words] of planes.entries()) level.offerPlane(plane, shard, words);
    await changed;
  }

  private async remove(level: IdLevel): Promise<void> {
    await level.close();
    await this.levels.folder.files.removeFolder(level.layout.path);
  }

  private async newLevel(parts: readonly Omit<RunName, 'extras'>[], bits: number): Promise<IdLevel> {
    const { seed, sizes } = this.options;
    const [{ first }, last] = [parts[0]!, parts.at(-1)!];
    const rows = { first, count: endOf(last) - first, chain: last.chain };
    const level = new IdLevel(this.levels.folder, { ...rows, bits, pageBytes: sizes().pageBytes, seed: seed >>> 0 });
    // The last shard of an earlier attempt would make the level look complete.
    await this.remove(level);
    return level;
  }

  /** The runs that have any of the rows from `first` to below `end`. */
  private runsOf(first: number, end: number): RunName[] {
    const runs = this.levels.runs.packed;
    const from = runs.find(first);
    return Array.from({ length: runs.find(end - 1) + 1 - from }, (_, at) => runs.at(from + at));
  }

  private marksOf(name: LevelName): number[] {
    const runs = this.levels.runs.packed;
    const last = runs.find(endOf(name) - 1);
    const length = Math.min(MARKED_RUNS, last + 1 - runs.find(name.first));
    return Array.from({ length }, (_, at) => markOf(runs.at(last - at).chain));
  }
}
