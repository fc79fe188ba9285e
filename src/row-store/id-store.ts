import { basename, join } from 'node:path';
import { FileRepairs } from '../log/repair/file-repairs';
import type { ScrubPass } from '../log/repair/scrub';
import { isDiskFull, listWhere } from '../platform/files';
import { invariant } from '../ledger/invariant';
import { CHAIN_ROWS } from '../ledger/tables/row-chain';
import type { SpilledRow } from '../ledger/tables/spill-store';
import { type CapturedRows } from '../ledger/containers/paged-rows';
import { type TransferTable } from '../ledger/tables/transfer-table';
import type { ThreadHasher } from '../platform/thread-hasher';
import { type Attachment, SnapshotError } from '../raft/snapshot';
import { checksumsDirectory, checksumsFile, removeUnusedChecksums } from './block-checksums';
import { SpilledRuns } from './spilled-runs';
import { IdRun } from './id-run';
import { idScrubPasses } from './id-scrub';
import { parseIndexFileName, indexFile } from './index-format';
import { IndexManager, type OpenIndexes } from './index-manager';
import { LevelKeeper, type LevelOptions } from './levels/level-keeper';
import { temporaryLevels } from './levels/temporary-levels';
import { IdFileDamageError, runBytes, runFile, parseRunFileName, type RunName } from './run-format';
import { namesWithoutFile } from './missing-files';
import { PackedNames } from './packed-names';
import { chainBefore, numberOfRun, RunList } from './run-list';
import { openRunList, packRunNames } from './run-list-opening';
import { type RunMaker, InThreadRunMaker, levelsFolderOf } from './run-maker';
import { type RunCopies, runsOnDisk } from './run-copies';
import { type CompressionOptions, RunCompression } from './run-compression';
import { RunReceiver } from './run-receiver';
import { RunRepair } from './run-repair';
import { TEMPORARY_SUFFIX, type RunFolder, type RunRows, type RunSource } from './run-writer';
import type { WantedIds } from './wanted-ids';
import { TRANSFER_WORDS } from '../ledger/tables/transfer-row';

/** Name of the folder that holds a group's runs. */
export const IDS_DIRECTORY = 'ids';
/** Number of rows in a run file. It is a multiple of CHAIN_ROWS. */
export const RUN_ROWS = 1 << 20;
/** The number of newest rows that are kept in memory. */
const KEPT_ROWS = 1 << 21;
/** A run ends early once the extras (variable-length fields) of its rows have this many bytes. */
const RUN_EXTRAS_BYTES = 16 << 20;
/**
 * Small runs keep snapshots small, but each run is a file and an entry in the header of a snapshot. From this row
 * on, a run therefore takes more extras.
 */
const LONG_HISTORY = { rows: 1 << 27, extrasFactor: 4 };
/** Approximate limit in bytes for extras that stay in memory after they have been written to runs. */
const KEPT_EXTRAS_BYTES = 32 << 20;
/** After a failed write, the write is retried once the table has grown by another 1/16 of the rows in a run. */
const RETRY_ROWS_DIVISOR = 16;
/** These take about three seconds. An older snapshot or the log may then provide the rows. */
const ATTEMPTS_PER_RESTORE = 6;
/** If a file is still damaged after this many verified repairs, the disk does not keep what is written to it. */
const MAX_REPAIRS_PER_READ = 4;
/** The tests set this environment variable to 1, so that a missed prefetch fails them instead of only being slow. */
const STRICT_PREFETCH_VARIABLE = 'LEDGER_TEST_STRICT_PREFETCH';

export interface IdStoreOptions extends CompressionOptions, LevelOptions {
  /** The repairs of the group. `stop` ends them. */
  readonly repairs?: FileRepairs | undefined;
  /** The peers and the archive, from which damaged runs are repaired. */
  readonly copies?: (() => readonly RunCopies[]) | undefined;
  /** Creates the error for a query that finds corruption. By default, the IdFileDamageError itself is used. */
  readonly queryError?: ((damage: IdFileDamageError) => Error) | undefined;
  readonly runRows?: number | undefined;
  readonly keptRows?: number | undefined;
  readonly runExtras?: number | undefined;
  readonly keptExtras?: number | undefined;
  /** Makes a missed prefetch an error. By default, STRICT_PREFETCH_VARIABLE decides. */
  readonly isPrefetchStrict?: boolean | undefined;
  /** Creates the object that writes runs and indexes. By default, they are written in the calling thread. */
  readonly maker?: ((folder: RunFolder) => RunMaker) | undefined;
  /** For offline tools that know in advance which ids they will look up in a snapshot's runs: the set of those ids. */
  readonly wanted?: WantedIds | undefined;
}

/**
 * Writes older transfer rows to immutable files (runs) in the background, and drops them from memory. Consensus never
 * waits for this.
 */
export class IdStore {
  /** How often a batch had to read the disk while it was applied. */
  prefetchMisses = 0;
  private spilledRuns: SpilledRuns;
  private runningWrite: Promise<void> | undefined;
  private recordingChecksums: Promise<void> = Promise.resolve();
  readonly repairs: FileRepairs;
  /** The runs of the snapshot that is being restored. */
  private restoredNames: PackedNames | undefined;
  private retryAtRowCount = 0;
  private stopped = false;
  /**
   * Whether the store is used by an offline tool. If so, the store neither uses nor changes the indexes on disk, and
   * repairs no files.
   */
  private isOffline = false;
  private mayMerge = false;
  private readonly indexes: IndexManager;
  private readonly levelKeeper: LevelKeeper;
  private readonly maker: RunMaker;
  private readonly plan: RunPlan;
  /** Sends run files to peers, and receives run files from peers. */
  readonly receiver: RunReceiver;
  /** Does nothing unless its `tick` is called. */
  readonly compression: RunCompression;

  private constructor(private readonly options: IdStoreOptions) {
    this.repairs = options.repairs ?? new FileRepairs(options.events);
    this.receiver = new RunReceiver(options.files, options.directory, {
      isIntact: (name) => this.spilledRuns.runs.has(name) && !this.repairs.has(join(options.directory, runFile(name))),
      onDamage: (error) => this.startRepair(error),
    });
    this.compression = new RunCompression(options, {
      runFrom: (row) => (this.mayMerge ? this.spilledRuns.runs.nameFrom(row) : undefined),
      onReplaced: (name) => this.spilledRuns.runNamed(name)?.close(),
      onDamage: (error) => this.startRepair(error),
    });
    this.maker = options.maker?.(options) ?? new InThreadRunMaker(options, options.temporary);
    this.plan = new RunPlan({ rows: options.runRows ?? RUN_ROWS, extras: options.runExtras ?? RUN_EXTRAS_BYTES });
    this.levelKeeper = new LevelKeeper({
      ...options,
      folder: options.temporary ?? levelsFolderOf(options),
      write: (job, signal) => this.maker.writeShard(job, signal),
      onDamage: (error) => this.startRepair(error),
      onFlush: () => this.mergeInBackground(this.spilledRuns),
    });
    this.indexes = new IndexManager(options, options.events, this.maker, this.levelKeeper);
    const runs = new RunList(options);
    this.spilledRuns = this.spillStoreOf(runs, { levels: this.levelKeeper.empty(runs), recent: [] });
  }

  /** Opens the store. It creates the folder if necessary, and removes incomplete files. */
  static async open(options: IdStoreOptions): Promise<IdStore> {
    const { files, directory, runRows = RUN_ROWS } = options;
    if (runRows < CHAIN_ROWS || runRows % CHAIN_ROWS !== 0) {
      throw new RangeError(`The rows of a run must be a multiple of ${CHAIN_ROWS}, not ${runRows}.`);
    }
    await files.makeDirectory(directory);
    for (const file of await listWhere(files, directory, (name) => name.endsWith(TEMPORARY_SUFFIX)))
      await files.unlink(join(directory, file));
    return new IdStore(options);
  }

  /**
   * Opens the store for offline tools. Such a store verifies every run of a snapshot, and writes new runs as a node
   * does.
   */
  static offline(options: IdStoreOptions): IdStore {
    const store = new IdStore({ ...temporaryLevels(), ...options });
    store.isOffline = true;
    return store;
  }

  /** Like `offline`, but the store writes nothing, so all new rows stay in memory. */
  static readOnly(options: IdStoreOptions): IdStore {
    const store = IdStore.offline(options);
    store.stopped = true;
    return store;
  }

  get spillStore(): SpilledRuns {
    return this.spilledRuns;
  }

  /** See RunMaker.hasher. */
  get hasher(): ThreadHasher | undefined {
    return this.maker.hasher;
  }

  /** The runs that a snapshot of the current state needs. */
  attachments(): readonly Attachment[] {
    return Array.from(this.spilledRuns.runs.names(), (name) => ({ name: runFile(name), bytes: runBytes(name) }));
  }

  /**
   * Makes the runs that a snapshot refers to the new spill store. Rejects with SnapshotError if a run is
   * missing or damaged, and a few attempts have not repaired it.
   */
  async restore(attachments: readonly Attachment[] | PackedNames): Promise<SpilledRuns> {
    const previous = this.spilledRuns;
    const names = attachments instanceof PackedNames ? attachments : packRunNames(this.options, attachments);
    let runs: RunList | undefined;
    this.restoredNames = names;
    try {
      const opened = (runs = await openRunList(this.options, names, this.isOffline, (read) => this.withRepair(read)));
      await this.withRepair(() => this.exclusively(() => this.adoptRuns(opened)));
    } catch (error) {
      await runs?.close();
      if (!(error instanceof IdFileDamageError)) throw error;
      // The snapshot's own file is intact, so a node must not quarantine it.
      const code = this.isOffline ? 'DAMAGED' : 'MISSING';
      throw new SnapshotError(code, `Rows that the snapshot needs cannot be read: ${error.message}`, { cause: error });
    } finally {
      this.restoredNames = undefined;
    }
    await previous.close();
    if (this.mayMerge) this.beginMerging();
    return this.spilledRuns;
  }

  private async adoptRuns(runs: RunList): Promise<void> {
    // A repair may have replaced a file that is still open.
    await runs.close();
    try {
      const { indexes, isOffline, options } = this;
      const opened = await (isOffline ? indexes.openOffline(runs, options.wanted) : indexes.open(runs));
      this.spilledRuns = this.spillStoreOf(runs, opened);
    } finally {
      this.levelKeeper.use(this.spilledRuns);
    }
    this.plan.begin(this.spilledRuns.rows);
    this.compression.reconsiderFrom(0);
  }

  /**
   * Like SpilledRuns.lookUp, but waits as long as it takes to repair a damaged file, because a batch cannot be applied
   * without its rows. Rejects with IdFileDamageError if the store stops first.
   */
  lookUp(ids: Uint32Array): Promise<readonly SpilledRow[]> | undefined {
    return this.spilledRuns.lookUp(ids)?.catch((error: unknown) => {
      if (!(error instanceof IdFileDamageError)) throw error;
      return this.withRepair(async () => (await this.spilledRuns.lookUp(ids)) ?? [], Infinity);
    });
  }

  /** Like `lookUp`, but fails with `queryError` if the next attempt does not repair the damage. */
  lookUpForQuery(ids: Uint32Array): Promise<readonly SpilledRow[]> {
    return this.withRepair(async () => (await this.spilledRuns.lookUp(ids)) ?? [], 1).catch((error: unknown) => {
      throw error instanceof IdFileDamageError ? this.queryError(error) : error;
    });
  }

  scrubPasses(): ScrubPass[] {
    return idScrubPasses(
      this.options,
      () => this.spilledRuns,
      (error) => this.startRepair(error),
    );
  }

  /** Repeats `read` after each repair of a file that it has found damaged. */
  private async withRepair<T>(read: () => Promise<T>, maxAttempts = this.attemptsPerRestore): Promise<T> {
    const repairCounts = new Map<string, number>();
    for (;;) {
      try {
        return await read();
      } catch (error) {
        if (!(error instanceof IdFileDamageError) || this.isOffline) throw error;
        const count = (repairCounts.get(error.file) ?? 0) + 1;
        repairCounts.set(error.file, count);
        this.startRepair(error);
        if (count > MAX_REPAIRS_PER_READ || !(await this.repairs.wait(error.file, maxAttempts))) throw error;
      }
    }
  }

  private get attemptsPerRestore(): number {
    return this.options.copies?.().length ? ATTEMPTS_PER_RESTORE : 1;
  }

  private startRepair(damage: IdFileDamageError): void {
    if (this.isOffline) return;
    const name = parseRunFileName(basename(damage.file));
    let repair: RunRepair | undefined;
    this.repairs.start(damage.file, damage.message, async () => {
      if (!name) return this.repairIndex(damage);
      const needed = this.repairOf(name);
      if (!needed) return;
      const { files, directory, copies } = this.options;
      await (repair ??= needed).attempt(
        [runsOnDisk(files, directory), ...(copies?.() ?? [])],
        () => this.repairs.isStopped,
      );
      // The next read then opens the new file.
      await this.spilledRuns.runNamed(name)?.close();
      this.compression.reconsiderFrom(name.first);
      if (this.mayMerge) this.continueLevels();
    });
  }

  /** Returns undefined if neither the state nor the snapshot that is being restored needs the run. */
  private repairOf(name: RunName): RunRepair | undefined {
    const header = this.spilledRuns.runNamed(name)?.header;
    if (header) return new RunRepair(this.options, name, header.chainBefore, header.lengthsFrom);
    const names = this.restoredNames;
    const number = names ? numberOfRun(names, name) : -1;
    return names && number >= 0 ? new RunRepair(this.options, name, chainBefore(names, number)) : undefined;
  }

  private async repairIndex(damage: IdFileDamageError): Promise<void> {
    try {
      if (this.levelKeeper.owns(damage.file)) await this.levelKeeper.repair(damage.file);
      else await this.exclusively(() => this.indexes.repair(this.spilledRuns, damage));
    } catch (error) {
      this.repairIfDamage(error);
      throw error;
    }
    if (this.mayMerge) this.mergeInBackground(this.spilledRuns);
  }

  private repairIfDamage(error: unknown): void {
    if (error instanceof IdFileDamageError) this.startRepair(error);
  }

  /** Runs work that changes the indexes while no run is written and no indexes are merged. */
  private async exclusively(work: () => Promise<unknown>): Promise<void> {
    while (this.runningWrite) await this.runningWrite;
    const result = work();
    this.runningWrite = Promise.allSettled([result]).then(() => (this.runningWrite = undefined));
    await this.runningWrite;
    await result;
  }

  private spillStoreOf(runs: RunList, { levels, recent }: OpenIndexes): SpilledRuns {
    return new SpilledRuns(
      this.options.seed,
      runs,
      levels,
      recent,
      this.levelKeeper.memory.counts,
      (error) => this.onDamage(error),
      () => this.onPrefetchMiss(),
    );
  }

  private onPrefetchMiss(): void {
    this.prefetchMisses += 1;
    const { isPrefetchStrict = process.env[STRICT_PREFETCH_VARIABLE] === '1' } = this.options;
    invariant(!isPrefetchStrict, 'A batch needs a spilled row that was not prefetched.');
  }

  /** Starts a repair in the background, and returns the error for the synchronous read that found the damage. */
  private onDamage(error: IdFileDamageError): Error {
    if (this.isOffline) return error;
    this.startRepair(error);
    return this.queryError(error);
  }

  private queryError(damage: IdFileDamageError): Error {
    return this.options.queryError?.(damage) ?? damage;
  }

  /**
   * Evicts spilled rows from memory and starts writing a run if there are enough new rows to fill a run. Call this
   * after each applied batch.
   */
  afterBatch(table: TransferTable): void {
    const { keptRows = KEPT_ROWS, keptExtras = KEPT_EXTRAS_BYTES } = this.options;
    table.dropSpilled(keptRows, keptExtras);
    const isFull = this.plan.next(table, this.spilledRuns.rows) > 0;
    if (!isFull || table.count < this.retryAtRowCount || this.runningWrite || this.stopped) return;
    this.runningWrite = this.write(table).finally(() => (this.runningWrite = undefined));
  }

  /**
   * Starts merging indexes and recording missing checksums in the background. Call `removeOrphans` first, since both
   * create files.
   */
  beginMerging(): void {
    const { spilledRuns, options } = this;
    this.mayMerge = true;
    this.mergeInBackground(spilledRuns);
    if (this.isOffline || spilledRuns.runs.length === 0) return;
    this.recordingChecksums = this.recordingChecksums
      .then(() => this.recordMissingChecksums(spilledRuns))
      .catch((error: unknown) => {
        const { events, directory } = options;
        events.error({ err: error, directory }, 'could not record the checksums of runs; the scrub will try again');
      });
  }

  /** A run of an older version has no recorded checksums, so its first reader would wait until all of it is verified. */
  private async recordMissingChecksums(spilledRuns: SpilledRuns): Promise<void> {
    const { files, directory } = this.options;
    const { runs } = spilledRuns;
    const folder = { files, directory: checksumsDirectory(directory) };
    for (const number of (await namesWithoutFile(folder, runs.packed, checksumsFile)).reverse()) {
      if (this.stopped || this.spilledRuns !== spilledRuns) return;
      const run = runs.at(number)!;
      try {
        await run.recordChecksums();
      } catch (error) {
        if (!(error instanceof IdFileDamageError)) throw error;
        this.startRepair(error);
      } finally {
        if (this.spilledRuns !== spilledRuns) await run.close();
      }
    }
  }

  /** Merges adjacent indexes of similar size until none are left to merge. This also happens after each new run. */
  async mergeIndexes(): Promise<void> {
    await this.idle();
    await this.mergeRecent(this.spilledRuns);
    await this.idle();
  }

  /** Resolves when no write or merge is in progress. */
  async idle(): Promise<void> {
    do await Promise.all([this.runningWrite, this.levelKeeper.idle()]);
    while (this.runningWrite || this.levelKeeper.isBusy);
  }

  async stop(): Promise<void> {
    this.stopped = true;
    await Promise.all([this.repairs.stop(), this.compression.stop(), this.levelKeeper.stop()]);
    await this.idle();
    await this.recordingChecksums;
    await this.maker.close();
    await this.spilledRuns.close();
  }

  /**
   * Removes unused indexes, and runs that no snapshot needs and whose rows are intact in the state's own runs. A run with
   * later rows stays, because it may be the last copy. The replay of the log replaces it.
   * @param needed says whether a snapshot needs the run with this file name
   */
  async removeOrphans(needed: Pick<ReadonlySet<string>, 'has'>): Promise<void> {
    const { files, directory } = this.options;
    const indexFiles = new Set(this.spilledRuns.indexList.map(({ name }) => indexFile(name)));
    const { runs } = this.spilledRuns;
    const isReplaced = (run: RunName): boolean => run.first + run.count <= runs.rows && !runs.has(run);
    const isUnused = (file: string): boolean => {
      const run = parseRunFileName(file);
      return run ? isReplaced(run) && !needed.has(file) : !indexFiles.has(file) && !!parseIndexFileName(file);
    };
    for (const file of await listWhere(files, directory, isUnused)) {
      const run = parseRunFileName(file);
      if (!run || (await this.hasIntactRows(run))) await files.unlink(join(directory, file));
    }
    await removeUnusedChecksums(this.options, (file) => {
      const run = parseRunFileName(file);
      return !run || isReplaced(run);
    });
  }

  private async hasIntactRows({ first, count }: RunName): Promise<boolean> {
    try {
      for (const run of this.spilledRuns.runs.between(first, first + count)) await run.verify(() => undefined);
      return true;
    } catch (error) {
      if (!(error instanceof IdFileDamageError)) throw error;
      this.startRepair(error);
      return false;
    }
  }

  /**
   * Starts a merge pass. Merging is needed because every run that was received from a peer, or whose index was rebuilt,
   * starts out with a separate index.
   */
  private mergeInBackground(spilledRuns: SpilledRuns): void {
    if (this.isOffline) return;
    this.continueLevels();
    if (this.runningWrite) return;
    this.runningWrite = this.mergeRecent(spilledRuns)
      .catch((error: unknown) => {
        const { events, directory } = this.options;
        this.repairIfDamage(error);
        events.error({ err: error, directory }, 'could not merge indexes of ids; will retry after the next run');
      })
      .finally(() => (this.runningWrite = undefined));
  }

  private async mergeRecent(spilledRuns: SpilledRuns): Promise<void> {
    await this.indexes.mergeAll(spilledRuns, () => this.stopped);
    this.continueLevels();
  }

  private continueLevels(): void {
    if (this.restoredNames) return;
    this.levelKeeper.use(this.spilledRuns);
    this.levelKeeper.work();
  }

  /** Writes all full runs. If a run cannot be written, its rows stay in memory and the write is retried later. */
  private async write(table: TransferTable): Promise<void> {
    const { events, directory } = this.options;
    const { spilledRuns } = this;
    let rows = 0;
    try {
      while ((rows = this.plan.next(table, spilledRuns.rows)) > 0 && !this.stopped) {
        const writtenIndex = await this.maker.write(new TableRows(table, spilledRuns.rows, rows, spilledRuns.chain));
        if (this.spilledRuns !== spilledRuns) return;
        spilledRuns.append(
          await IdRun.open(this.options, writtenIndex.name),
          await this.indexes.openWritten(writtenIndex),
        );
        await this.mergeRecent(spilledRuns);
      }
    } catch (error) {
      this.repairIfDamage(error);
      this.retryAtRowCount = table.count + Math.ceil(rows / RETRY_ROWS_DIVISOR);
      const problem = isDiskFull(error) ? 'the disk has no space for a run of ids' : 'could not write a run of ids';
      events.error({ err: error, directory }, `${problem}; the rows stay in memory, and writing is retried later`);
    }
  }
}

/**
 * The limits at which a run is full. Whether a run is full depends only on its rows, so that all nodes produce the same
 * runs.
 */
interface RunSize {
  /** Maximum number of rows; a multiple of CHAIN_ROWS. */
  readonly rows: number;
  /** Bytes of extras after which a run ends early. */
  readonly extras: number;
}

/** Tracks, as rows are added, where the next run ends. */
export class RunPlan {
  private first = 0;
  private end = 0;
  private extras = 0;

  constructor(private readonly size: RunSize) {}

  /** Returns the number of rows in the run that starts at row `first`, or 0 if that run is not full yet. */
  next(table: TransferTable, first: number): number {
    if (first !== this.first || table.count < this.end) this.begin(first);
    while (!this.isFull && this.end + CHAIN_ROWS <= table.count) {
      this.extras += table.extras.bytesOf(this.end, CHAIN_ROWS);
      this.end += CHAIN_ROWS;
    }
    return this.isFull ? this.end - first : 0;
  }

  begin(first: number): void {
    this.first = this.end = first;
    this.extras = 0;
  }

  private get isFull(): boolean {
    const factor = this.first < LONG_HISTORY.rows ? 1 : LONG_HISTORY.extrasFactor;
    return this.end - this.first >= this.size.rows || this.extras >= factor * this.size.extras;
  }
}

/**
 * Reads the rows of a run from the transfer table. These rows never change. This is a class rather than a closure,
 * because V8 discards optimised code that refers to a function object when that object is garbage collected.
 */
class TableRows implements RunSource {
  readonly lengthsFrom: number;
  private readonly capturedRows: CapturedRows;

  constructor(
    private readonly table: TransferTable,
    readonly first: number,
    readonly count: number,
    readonly chainBefore: Buffer,
  ) {
    this.lengthsFrom = table.extras.lengthsFrom;
    this.capturedRows = table.rows.capture();
  }

  unit(row: number): RunRows {
    const { rows, extras } = this.table;
    const from = (row & ((1 << rows.pageShift) - 1)) * TRANSFER_WORDS;
    const words = this.capturedRows
      .page(Math.floor(row / (1 << rows.pageShift)))
      .subarray(from, from + CHAIN_ROWS * TRANSFER_WORDS);
    return { words, extras: extras.entriesOf(row, CHAIN_ROWS) };
  }
}
