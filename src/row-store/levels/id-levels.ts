import { FIRST_NUMBER } from '../../ledger/tables/first-number';
import { listIfExists } from '../../platform/files';
import { cachedFile } from '../cached-file';
import type { PackedNames } from '../packed-names';
import { IdFileDamageError, undefinedIfDamaged } from '../run-format';
import { IdLevel } from './id-level';
import { endOf, type LevelName, type LevelsFolder, parseLevelFolderName, parseShardFileName } from './level-format';
import { markOf, readSummary } from './level-summary';

/** What the levels need to know about the runs; see RunList. */
export interface IndexedRuns {
  readonly rows: number;
  readonly packed: Pick<PackedNames, 'length' | 'at' | 'find'>;
}

/** The target answers for the shards that have been written, and the sources for all other hashes. */
export interface LevelMerge {
  readonly target: IdLevel;
  readonly sources: readonly IdLevel[];
}

/**
 * The levels of one partition, which index its rows from the first one on. The names of the files are the only record
 * of the levels and of their merges, so there is no manifest that a crash could leave behind the files.
 */
export class IdLevels {
  /** The levels that tile the indexed rows, oldest first. The sources of a merge stay here until it has ended. */
  complete: readonly IdLevel[] = [];
  merges: readonly LevelMerge[] = [];
  /** The levels that answer lookups. */
  active: readonly IdLevel[] = [];
  /** The levels that end after the last run of the restored snapshot, until the replay has written those runs again. */
  private ahead: readonly IdLevel[] = [];

  constructor(
    readonly folder: LevelsFolder,
    readonly runs: IndexedRuns,
  ) {}

  /** Opens the largest stored levels that belong to these runs. It reads only the levels' summaries. */
  static async open(folder: LevelsFolder, runs: IndexedRuns, seed: number): Promise<IdLevels> {
    const levels = new IdLevels(folder, runs);
    const names = (await listIfExists(folder.files, folder.directory))
      .flatMap((file) => parseLevelFolderName(file) ?? [])
      .filter((name) => name.seed === seed >>> 0)
      .sort((a, b) => b.count - a.count);
    while (levels.end < runs.rows && (await levels.openNext(names)));
    levels.ahead = levels.active.filter(({ name }) => endOf(name) > runs.rows);
    return levels;
  }

  /** The number of the first row that no level has. */
  get end(): number {
    const last = this.complete.at(-1);
    return last ? endOf(last.name) : FIRST_NUMBER;
  }

  get isAhead(): boolean {
    return this.ahead.length > 0;
  }

  /** The levels are known to index the rows before this one. */
  get confirmedEnd(): number {
    return this.isAhead ? FIRST_NUMBER : this.end;
  }

  /** The error of lookups between `dropAhead` and the end of its repair. */
  gapError(): IdFileDamageError {
    return new IdFileDamageError(this.folder.directory, 0, `the rows from ${this.end} on must be indexed again`);
  }

  isFree(level: IdLevel): boolean {
    return level.summary !== undefined && !this.merges.some(({ sources }) => sources.includes(level));
  }

  append(level: IdLevel): void {
    this.set([...this.complete, level], this.merges);
  }

  /** Lets the target answer for its first `shards` shards. With the last one, the target replaces the sources. */
  advance(merge: LevelMerge, shards: number): void {
    const { target, sources } = merge;
    target.toShard = shards;
    for (const source of sources) {
      source.fromHash = target.toHash;
      source.fromShard = Math.floor(shards / 2 ** (target.name.bits - source.name.bits));
    }
    const others = this.merges.filter((other) => other !== merge);
    if (shards < target.layout.shards) return this.set(this.complete, [...others, merge]);
    const replaced = this.complete.flatMap((level) =>
      level === sources[0] ? target : sources.includes(level) ? [] : level,
    );
    this.set(replaced, others);
  }

  /** Once the runs have caught up with the levels that were ahead, returns whether these have the same rows. */
  checkAhead(): boolean {
    if (!this.isAhead || this.runs.rows < this.end) return true;
    if (!this.ahead.every(({ name }) => this.endsWithRun(name))) return false;
    this.ahead = [];
    return true;
  }

  /** Gives up the levels that are ahead, and returns them. Lookups fail until their earlier rows are indexed again. */
  dropAhead(): IdLevel[] {
    const first = Math.min(...this.ahead.map(({ name }) => name.first));
    const dropped = this.active.filter(({ name }) => name.first >= first);
    this.ahead = [];
    this.set(
      this.complete.filter((level) => !dropped.includes(level)),
      this.merges.filter(({ target }) => !dropped.includes(target)),
    );
    return dropped;
  }

  /** Rejects with IdFileDamageError. */
  async loadSummary(level: IdLevel): Promise<void> {
    const file = cachedFile(this.folder.files, level.layout.summaryPath);
    level.summary = await readSummary(file, level.layout).finally(() => file.close());
  }

  async close(): Promise<void> {
    for (const level of this.active) await level.close();
  }

  private set(complete: readonly IdLevel[], merges: readonly LevelMerge[]): void {
    this.complete = complete;
    this.merges = merges;
    this.active = [...complete, ...merges.map(({ target }) => target)];
  }

  /** Appends a level or a merge. Returns false if none begins with the next row. */
  private async openNext(names: readonly LevelName[]): Promise<boolean> {
    for (const name of names.filter(({ first }) => first === this.end)) {
      const level = await this.openLevel(name);
      const shards = level ? await this.writtenShards(level) : 0;
      if (!level || shards === 0) continue;
      const sources = shards < level.layout.shards ? await this.openSources(name, names) : undefined;
      // Without sources, the last shards have been lost. They are repaired like any others.
      for (const next of sources ?? [level]) this.append(next);
      if (sources) this.advance({ target: level, sources }, shards);
      return true;
    }
    return false;
  }

  private async openSources(target: LevelName, names: readonly LevelName[]): Promise<IdLevel[] | undefined> {
    const sources: IdLevel[] = [];
    for (let row = target.first; row < endOf(target); row = endOf(sources.at(-1)!.name)) {
      const fits = (name: LevelName): boolean =>
        name.first === row && name.count < target.count && endOf(name) <= endOf(target) && name.bits <= target.bits;
      const name = names.find(fits);
      const source = name && (await this.openLevel(name));
      if (!source) return undefined;
      sources.push(source);
    }
    return sources;
  }

  /** Returns undefined if the level may have other rows than the runs. */
  private async openLevel(name: LevelName): Promise<IdLevel | undefined> {
    const { runs } = this;
    if (endOf(name) <= runs.rows && !this.endsWithRun(name)) return undefined;
    const level = new IdLevel(this.folder, name);
    await this.loadSummary(level).catch(undefinedIfDamaged);
    if (endOf(name) <= runs.rows || name.first >= runs.rows) return level;
    return level.summary?.marks.includes(markOf(runs.packed.at(runs.packed.length - 1).chain)) ? level : undefined;
  }

  /** Shards are written in order, so only the folder of an unfinished merge has to be listed. */
  private async writtenShards({ layout }: IdLevel): Promise<number> {
    const { files } = this.folder;
    if (await files.exists(layout.shardPath(layout.shards - 1))) return layout.shards;
    return (await files.list(layout.path)).reduce(
      (most, file) => Math.max(most, (parseShardFileName(file) ?? -1) + 1),
      0,
    );
  }

  /** Equal hashes mean that all rows up to the end of the run are identical. */
  endsWithRun(name: LevelName): boolean {
    if (endOf(name) > this.runs.rows) return false;
    const run = this.runs.packed.at(this.runs.packed.find(endOf(name) - 1));
    return endOf(run) === endOf(name) && run.chain === name.chain;
  }
}
