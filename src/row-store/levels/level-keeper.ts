import { basename, dirname, join } from 'node:path';
import type { EventLog } from '../../platform/environment';
import { isDiskFull, listIfExists } from '../../platform/files';
import type { IdIndex } from '../id-index';
import { IdFileDamageError } from '../run-format';
import type { IdLevel } from './id-level';
import { IdLevels, type IndexedRuns } from './id-levels';
import { IdMemory, type IdMemoryUser, type LevelSizes } from './id-memory';
import { endOf, type LevelsFolder, parseLevelFolderName, parseShardFileName } from './level-format';
import { nextBulkMerge, nextLevelMerge } from './level-plan';
import { LevelSteps } from './level-steps';
import { PLANES } from './ribbon-filter';
import type { ShardJob } from './shard-job';

/** The spill store whose older rows the levels index; see SpilledRuns. */
export interface LevelOwner {
  readonly levels: IdLevels;
  /** The recent indexes, and the first row that they have. */
  readonly indexList: readonly IdIndex[];
  readonly recentFirst: number;
  /** Resolves when the lookups that are in progress have ended. */
  lookupsDone(): Promise<unknown>;
}

export interface LevelOptions {
  /** The node's memory for ids. By default, the partition has a budget of its own. */
  readonly idMemory?: IdMemory | undefined;
  /** Replaces sizes that would follow from the memory. */
  readonly levelSizes?: Partial<LevelSizes> | undefined;
  /** A new folder for the levels, which is removed at the end. */
  readonly temporary?: LevelsFolder | undefined;
}

interface LevelKeeperOptions extends LevelOptions {
  readonly folder: LevelsFolder;
  readonly seed: number;
  readonly events: EventLog;
  readonly write: (job: ShardJob, signal: AbortSignal) => Promise<void>;
  readonly onDamage: (error: IdFileDamageError) => void;
  /** Called when the levels have rows that a recent index has too. */
  readonly onFlush: () => void;
}

const OWN_MEMORY_BYTES = 1 << 30;

/** Writes, merges and repairs the levels of a partition in the background, and loads their filters. */
export class LevelKeeper implements IdMemoryUser {
  private owner: LevelOwner | undefined;
  private hasTakenOver = false;
  /** It is aborted while other runs are being opened, and after `stop`. */
  private activity = new AbortController();
  private working: Promise<void> | undefined;
  private loading: Promise<void> | undefined;
  private repairing: Promise<unknown> = Promise.resolve();
  private mustLoadAgain = false;
  private readonly stopping = new AbortController();

  readonly memory: IdMemory;
  private hasWritten = false;

  constructor(private readonly options: LevelKeeperOptions) {
    this.memory = options.idMemory ?? new IdMemory(OWN_MEMORY_BYTES);
  }

  get sizes(): LevelSizes {
    return { ...this.memory.sizes, ...this.options.levelSizes };
  }

  get levels(): readonly IdLevel[] {
    return this.owner?.levels.active ?? [];
  }

  get fixedBytes(): number {
    const recentBytes = this.owner?.indexList.reduce((sum, { filter }) => sum + filter.bytes, 0) ?? 0;
    return this.levels.reduce((sum, { summary }) => sum + (summary?.times.bounds.byteLength ?? 0), recentBytes);
  }

  /** Ends the background work, until the next call of `use`, and opens the stored levels of these runs. */
  async open(runs: IndexedRuns): Promise<IdLevels> {
    await this.pause();
    const { folder, seed, temporary } = this.options;
    return temporary ? this.empty(runs) : IdLevels.open(folder, runs, seed);
  }

  empty(runs: IndexedRuns): IdLevels {
    return new IdLevels(this.options.folder, runs);
  }

  /** Indexes the rows before `row`, for levels that `open` has returned. Rejects with IdFileDamageError. */
  async cover(levels: IdLevels, row: number): Promise<void> {
    const { signal } = this.stopping;
    // Stored levels are left to the background, where their damage can be repaired.
    const stored = new Set(levels.active);
    await this.runSteps(this.stepsOf(levels, signal), signal, (steps) => {
      const merge = levels.merges.find(({ target }) => !stored.has(target));
      if (merge) return steps.continueMerge(merge);
      const sources = nextBulkMerge(levels.complete, (level) => !stored.has(level));
      if (sources) return steps.beginMerge(sources);
      return levels.end < row ? steps.flush() : undefined;
    });
  }

  /** Call this again whenever the owner's recent indexes have changed. */
  use(owner: LevelOwner): void {
    if (this.stopping.signal.aborted) return;
    if (owner !== this.owner) this.hasTakenOver = this.options.temporary !== undefined;
    if (this.activity.signal.aborted) this.activity = new AbortController();
    this.owner = owner;
    this.memory.join(this);
  }

  /** Starts the steps that are due. Call this after each new run. A failed step is repeated after the next call. */
  work(): void {
    const { owner } = this;
    const { signal } = this.activity;
    if (!owner || this.working || signal.aborted) return;
    this.working = this.runSteps(this.stepsOf(owner.levels, signal), signal, (steps) => this.nextStep(steps, owner))
      .catch((error: unknown) => this.report(error, signal, 'could not write a level of the index of ids'))
      .finally(() => (this.working = undefined));
  }

  loadPlanes(): void {
    const { signal } = this.activity;
    this.mustLoadAgain = true;
    if (this.loading || signal.aborted || this.levels.length === 0) return;
    this.loading = this.loadAllowedPlanes(signal)
      .catch((error: unknown) => this.report(error, signal, 'could not load a filter of ids'))
      .finally(() => (this.loading = undefined));
  }

  owns(file: string): boolean {
    const { directory } = this.options.folder;
    return file === directory || dirname(dirname(file)) === directory;
  }

  /** Resolves once the file is intact or no longer needed. Rejects with IdFileDamageError if it needs a damaged run. */
  async repair(file: string): Promise<void> {
    const { signal } = this.activity;
    // The levels are being opened again, and whatever is still needed of the file will be found damaged again.
    if (signal.aborted || !this.owner) return;
    const repair = this.repairNow(file, this.owner, signal);
    this.repairing = Promise.allSettled([repair]);
    await repair;
    this.loadPlanes();
  }

  get isBusy(): boolean {
    return this.working !== undefined || this.loading !== undefined;
  }

  async idle(): Promise<void> {
    while (this.isBusy) await Promise.all([this.working, this.loading]);
  }

  async stop(): Promise<void> {
    this.stopping.abort();
    await this.pause();
    this.memory.leave(this);
    const { temporary } = this.options;
    if (temporary && this.hasWritten) await temporary.files.removeFolder(temporary.directory);
  }

  private async pause(): Promise<void> {
    this.activity.abort();
    await this.idle();
    await this.repairing;
  }

  /** @param next begins a step, or returns undefined if none is due */
  private async runSteps(
    steps: LevelSteps,
    signal: AbortSignal,
    next: (steps: LevelSteps) => Promise<void> | undefined,
  ): Promise<void> {
    const takeTurn = async (): Promise<boolean> => {
      signal.throwIfAborted();
      const step = next(steps);
      await step;
      return step !== undefined;
    };
    while (await this.memory.inTurn(takeTurn));
  }

  /** New runs come first, and then the smallest merge, so that a merge that takes days holds up nothing. */
  private nextStep(steps: LevelSteps, owner: LevelOwner): Promise<void> | undefined {
    const { levels } = steps;
    const { sizes } = this;
    if (!this.hasTakenOver) return this.takeOver(levels);
    if (!levels.checkAhead()) return steps.dropAhead();
    if (levels.isAhead) return undefined;
    const recentIds = owner.indexList
      .filter(({ name }) => endOf(name) > levels.end)
      .reduce((sum, { filter }) => sum + filter.remainders.length, 0);
    const isDue = recentIds >= sizes.recentRows && levels.runs.rows - levels.end >= sizes.flushRows;
    if (isDue || levels.end < owner.recentFirst) return steps.flush();
    const sources = nextLevelMerge(levels.complete, sizes, (level) => levels.isFree(level));
    if (sources) return steps.beginMerge(sources);
    const [smallest] = levels.merges.toSorted((a, b) => a.target.name.count - b.target.name.count);
    return smallest && steps.continueMerge(smallest);
  }

  /**
   * Reports the summaries that could not be read, and removes unused levels. A crash can leave the sources of a merge
   * behind, and a snapshot can replace the rows of a level.
   */
  private async takeOver({ active, folder: { files, directory } }: IdLevels): Promise<void> {
    const used = new Set(active.map(({ layout }) => basename(layout.path)));
    for (const name of await listIfExists(files, directory))
      if (parseLevelFolderName(name) && !used.has(name)) await files.removeFolder(join(directory, name));
    this.hasTakenOver = true;
    for (const { summary, layout } of active)
      if (!summary) this.options.onDamage(new IdFileDamageError(layout.summaryPath, 0, 'it is missing or invalid'));
  }

  private async repairNow(file: string, owner: LevelOwner, signal: AbortSignal): Promise<void> {
    const { levels } = owner;
    const steps = this.stepsOf(levels, signal);
    const level = levels.active.find(({ layout }) => layout.path === dirname(file));
    const shard = parseShardFileName(basename(file));
    if (level?.hasShard(shard ?? level.toShard - 1)) {
      if (shard !== undefined && (await steps.repairFromItself(level, shard))) return;
      if (levels.endsWithRun(level.name)) return steps.repairFromRows(level, shard ?? level.toShard - 1);
      // The replay needs the level to produce the rows from which the level could be repaired.
      await this.memory.inTurn(() => steps.dropAhead());
    }
    await this.runSteps(steps, signal, () => (levels.end < owner.recentFirst ? steps.flush() : undefined));
  }

  /** Loads one plane of all shards before the next one, because the first planes save the most reads. */
  private async loadAllowedPlanes(signal: AbortSignal): Promise<void> {
    while (this.mustLoadAgain) {
      this.mustLoadAgain = false;
      for (let plane = 0; plane < PLANES; plane++) {
        for (const level of this.levels) {
          for (const shard of level.shardsLacking(plane)) {
            signal.throwIfAborted();
            await level.loadPlane(plane, shard).catch((error: unknown) => {
              if (!(error instanceof IdFileDamageError)) throw error;
              if (level.hasShard(shard)) this.options.onDamage(error);
            });
            if (!level.hasShard(shard)) await level.closeShard(shard);
          }
        }
      }
    }
  }

  private stepsOf(levels: IdLevels, signal: AbortSignal): LevelSteps {
    const { seed, write, onFlush } = this.options;
    return new LevelSteps(levels, {
      seed,
      sizes: () => this.sizes,
      write: (job) => {
        this.hasWritten = true;
        return write(job, signal);
      },
      onChange: async () => {
        const { owner } = this;
        if (owner?.levels !== levels) return;
        this.memory.divide();
        if (levels.end > owner.recentFirst) onFlush();
        await owner.lookupsDone();
      },
    });
  }

  private report(error: unknown, signal: AbortSignal, problem: string): void {
    const { events, folder, onDamage } = this.options;
    if (signal.aborted) return;
    if (error instanceof IdFileDamageError) return onDamage(error);
    const cause = isDiskFull(error) ? ', because the disk is full' : '';
    events.error({ err: error, directory: folder.directory }, `${problem}${cause}; will retry after the next run`);
  }
}
