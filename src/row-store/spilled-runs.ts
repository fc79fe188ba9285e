import type { SpilledRow, SpillStore } from '../ledger/tables/spill-store';
import { invariant } from '../ledger/invariant';
import { EXTRAS_LENGTH_MASK, Row } from '../ledger/tables/transfer-row';
import { IdHashes } from './id-hashes';
import type { IdIndex } from './id-index';
import type { IdRun } from './id-run';
import type { IdLevel } from './levels/id-level';
import type { IdLevels } from './levels/id-levels';
import type { LookupCounts } from './levels/id-memory';
import { BLOCK_ROWS, IdFileDamageError, copyRowFromBlock, type RunName } from './run-format';
import type { RunList } from './run-list';

const ID_WORDS = 4;
const NO_EXTRAS = new Uint8Array(0);
/** Maximum number of concurrent reads for one batch lookup. */
const CONCURRENT_READS = 16;
/** The lookup of one order alternates between the blocks of its transfers, notes, holds and transaction id. */
const RECENT_BLOCKS = 8;

interface RecentBlock {
  readonly run: IdRun;
  readonly number: number;
  readonly bytes: Buffer;
  extras?: Buffer;
}

interface LoadedBlock {
  readonly run: IdRun;
  readonly bytes: Buffer;
  extras?: Promise<Buffer>;
}

type BlockCache = Map<number, Promise<LoadedBlock>>;

/** An entry of a recent index that may belong to the id at position `at` in the list of ids. */
interface EntryCandidate {
  readonly at: number;
  readonly index: IdIndex;
  readonly entry: number;
}

/** A level whose filter has not rejected an id. Its rows from `end` on are ignored, because a recent index has them. */
interface LevelCandidate {
  readonly at: number;
  readonly level: IdLevel;
  readonly first: number;
  readonly second: number;
  readonly end: number;
}

type Candidate = EntryCandidate | LevelCandidate;

/** Gives access to the transfer rows that have been written to run files, starting with row 0. */
export class SpilledRuns implements SpillStore {
  /** The blocks of the last synchronous reads, oldest first. */
  private readonly recentBlocks: RecentBlock[] = [];
  /** Lookups in progress. */
  private readonly pendingReads = new Set<Promise<unknown>>();
  /** Hash buffers that are reused for each lookup. */
  private readonly hashes: IdHashes;
  private isClosed = false;

  constructor(
    seed: number,
    readonly runs: RunList,
    /** The indexes of the older rows. */
    readonly levels: IdLevels,
    /** The recent indexes. Each covers one or more whole runs, and together they cover the rows after the levels. */
    private indexes: IdIndex[],
    readonly counts: LookupCounts,
    /** Called when a synchronous read finds corruption. Returns the error to throw to the caller of that read. */
    private readonly onDamage: (error: IdFileDamageError) => Error = (error) => error,
    readonly onPrefetchMiss: () => void = () => undefined,
  ) {
    assertContiguous(indexes, this.recentFirst, runs.rows);
    invariant(levels.end >= this.recentFirst, 'The indexes of a spill store must cover all its rows.');
    this.hashes = new IdHashes(0, seed);
  }

  get rows(): number {
    return this.runs.rows;
  }

  get chain(): Buffer {
    return this.runs.chain;
  }

  get indexList(): readonly IdIndex[] {
    return this.indexes;
  }

  /** The first row that is looked up in the recent indexes, and not in the levels. */
  get recentFirst(): number {
    return this.indexes[0]?.name.first ?? this.rows;
  }

  /** Returns the run that has this name, if it is part of the spill store. */
  runNamed(name: RunName): IdRun | undefined {
    return this.runs.runNamed(name);
  }

  append(run: IdRun, index: IdIndex): void {
    invariant(run.header.chainBefore.equals(this.chain), 'A run does not continue the hash of the rows before it.');
    for (const part of [run, index]) assertContiguous([part], this.rows, run.name.first + run.name.count);
    this.runs.push(run);
    this.indexes = [...this.indexes, index];
  }

  /** Replaces adjacent indexes with new ones that cover the same rows, or with none if the levels have those rows. */
  async replace(oldIndexes: readonly IdIndex[], newIndexes: readonly IdIndex[]): Promise<void> {
    const from = this.indexes.indexOf(oldIndexes[0] as IdIndex);
    const updatedIndexes = [
      ...this.indexes.slice(0, from),
      ...newIndexes,
      ...this.indexes.slice(from + oldIndexes.length),
    ];
    const first = updatedIndexes[0]?.name.first ?? this.rows;
    assertContiguous(updatedIndexes, first, this.rows);
    invariant(
      from >= 0 && first <= Math.max(this.recentFirst, this.levels.confirmedEnd),
      'The indexes of a spill store must cover all its rows.',
    );
    this.indexes = updatedIndexes;
    // The caller deletes the old files next, and a lookup in progress may have to open them again.
    await this.lookupsDone();
    for (const index of oldIndexes) await index.close();
  }

  /** Resolves when the lookups that are in progress have ended. */
  lookupsDone(): Promise<unknown> {
    return Promise.all(this.pendingReads);
  }

  /**
   * Finds the rows with these ids. Each id takes four 32-bit words of `ids`. Returns undefined without reading from
   * disk if the filters rule out all of the ids. Rejects with IdFileDamageError if a file is corrupt.
   */
  lookUp(ids: Uint32Array): Promise<readonly SpilledRow[]> | undefined {
    invariant(!this.isClosed, 'The spill store is closed.');
    const count = ids.length / ID_WORDS;
    this.counts.lookups += count;
    if (this.runs.length === 0 || count === 0) return undefined;
    if (this.levels.end < this.recentFirst) return Promise.reject(this.levels.gapError());
    const candidates = this.candidatesOf(ids);
    if (candidates.length === 0) return undefined;
    this.counts.candidates += candidates.length;
    return this.read(ids, candidates);
  }

  readRow(row: number): Uint32Array {
    return this.withDamageReporting(() => this.readRowSync(row));
  }

  readExtras(row: number): Uint8Array {
    return this.withDamageReporting(() => this.readExtrasSync(row));
  }

  *scan(): Generator<Uint32Array, void, undefined> {
    try {
      for (const run of this.runs) yield* run.scanSync();
    } catch (error) {
      throw error instanceof IdFileDamageError ? this.onDamage(error) : error;
    }
  }

  findRows(words: Uint32Array, at: number): readonly number[] {
    return this.withDamageReporting(() => {
      const id = words.subarray(at, at + ID_WORDS);
      if (this.levels.end < this.recentFirst) throw this.levels.gapError();
      const rows = this.candidatesOf(id).flatMap(rowsOfSync);
      return rows.filter((row) => hasId(this.readRowSync(row), id, 0));
    });
  }

  /** Waits for the lookups in progress, and then closes the files. */
  async close(): Promise<void> {
    this.isClosed = true;
    await this.lookupsDone();
    await this.runs.close();
    await this.levels.close();
    for (const index of this.indexes) await index.close();
  }

  private withDamageReporting<T>(read: () => T): T {
    try {
      return read();
    } catch (error) {
      throw error instanceof IdFileDamageError ? this.onDamage(error) : error;
    }
  }

  private readRowSync(row: number): Uint32Array {
    return copyRowFromBlock(this.loadBlockSync(row).bytes, row % BLOCK_ROWS);
  }

  private readExtrasSync(row: number): Uint8Array {
    const last = this.loadBlockSync(row);
    const location = last.run.extrasIn(row, last.bytes);
    if (!location) return NO_EXTRAS;
    last.extras ??= last.run.readExtrasSync(location);
    return last.run.extrasOfRow(row, last.bytes, last.extras);
  }

  private loadBlockSync(row: number): RecentBlock {
    const number = Math.floor(row / BLOCK_ROWS);
    const cached = this.recentBlocks.findLast((block) => block.number === number);
    if (cached) return cached;
    const run = this.runs.runOf(row);
    const block = { run, number, bytes: run.readBlockSync(row) };
    if (this.recentBlocks.push(block) > RECENT_BLOCKS) this.recentBlocks.shift();
    return block;
  }

  private candidatesOf(ids: Uint32Array): Candidate[] {
    const hashes = this.hashes.reset(ids.length / ID_WORDS).addAll(ids);
    const candidates: Candidate[] = [];
    const end = this.recentFirst;
    for (const level of this.levels.active) {
      level.probe(hashes, (id) =>
        candidates.push({ at: id * ID_WORDS, level, first: hashes.first[id]!, second: hashes.second[id]!, end }),
      );
    }
    for (const index of this.indexes) {
      index.filter.probe(hashes, (id, entry) => candidates.push({ index, entry, at: id * ID_WORDS }));
    }
    return candidates;
  }

  private async read(ids: Uint32Array, candidates: readonly Candidate[]): Promise<readonly SpilledRow[]> {
    const found: SpilledRow[] = [];
    const blocks: BlockCache = new Map();
    const counts = candidateCounts(ids, candidates);
    const candidatesPerReader = Math.ceil(candidates.length / CONCURRENT_READS);
    let assignedCount = 0;
    const readCandidates = async (): Promise<void> => {
      const assignedCandidates = candidates.slice(assignedCount, (assignedCount += candidatesPerReader));
      let next = this.rows;
      let wasInNextRow = false;
      for (const candidate of assignedCandidates) {
        // Checking the row after the previous match costs nothing if that row's block is already loaded. Load a new
        // block for this check only if the same check succeeded for the previous id.
        const shouldTryNextRow: boolean =
          'entry' in candidate && counts[candidate.at / ID_WORDS] === 1 && (wasInNextRow || next % BLOCK_ROWS !== 0);
        const guessed: SpilledRow | undefined = shouldTryNextRow
          ? await this.nextRow(blocks, next, ids, candidate.at)
          : undefined;
        wasInNextRow = guessed !== undefined;
        for (const row of guessed ? [guessed] : await this.indexedRows(blocks, ids, candidate)) {
          found.push(row);
          next = row.row + 1;
        }
      }
    };
    const readers = Array.from({ length: Math.min(CONCURRENT_READS, candidates.length) }, readCandidates);
    // Wait for all readers even after an error, so that no file is closed while a reader is still using it.
    const pendingReads = Promise.allSettled(readers);
    this.pendingReads.add(pendingReads);
    const results = await pendingReads;
    this.pendingReads.delete(pendingReads);
    for (const result of results) if (result.status === 'rejected') throw result.reason;
    this.counts.found += found.length;
    return found;
  }

  /** Reads the rows that the candidate's entries point to, and returns those that have its id. */
  private async indexedRows(blocks: BlockCache, ids: Uint32Array, candidate: Candidate): Promise<SpilledRow[]> {
    const found: SpilledRow[] = [];
    for (const number of await rowsOf(candidate)) {
      const row = await this.readRowIfIdMatches(blocks, number, ids, candidate.at);
      if (row) found.push(row);
    }
    if (found.length === 0) this.counts.needlessReads += 1;
    return found;
  }

  /**
   * Tries the row that follows the previous match. A resent batch has its ids in the original order, so this often
   * saves a random read of the index entry. The shortcut is only valid for an id that has a single candidate. With
   * several candidates, it would be unknown which candidate the matching row belongs to.
   */
  private async nextRow(
    blocks: BlockCache,
    row: number,
    ids: Uint32Array,
    at: number,
  ): Promise<SpilledRow | undefined> {
    if (row >= this.rows) return undefined;
    const found = await this.readRowIfIdMatches(blocks, row, ids, at);
    if (found) this.counts.next += 1;
    return found;
  }

  private async readRowIfIdMatches(
    blocks: BlockCache,
    row: number,
    ids: Uint32Array,
    at: number,
  ): Promise<SpilledRow | undefined> {
    const block = await this.blockOf(blocks, row);
    // Every run begins at a block boundary, so the row's position within its block can be calculated from the row
    // number alone.
    const words = copyRowFromBlock(block.bytes, row % BLOCK_ROWS);
    if (!hasId(words, ids, at)) return undefined;
    const { run, bytes } = block;
    const location = ((words[Row.EXTRAS] as number) & EXTRAS_LENGTH_MASK) === 0 ? undefined : run.extrasIn(row, bytes);
    if (!location) return { row, words, extras: undefined };
    block.extras ??= run.readExtras(location);
    return { row, words, extras: run.extrasOfRow(row, bytes, await block.extras) };
  }

  /**
   * Returns the block that holds a row. Blocks are cached for the duration of one batch. That saves reads, because ids
   * that were added together are in the same blocks.
   */
  private blockOf(blocks: BlockCache, row: number): Promise<LoadedBlock> {
    const number = Math.floor(row / BLOCK_ROWS);
    let block = blocks.get(number);
    if (!block) {
      const run = this.runs.runOf(row);
      block = run.readBlock(row).then((bytes) => ({ run, bytes }));
      blocks.set(number, block);
    }
    return block;
  }
}

async function rowsOf(candidate: Candidate): Promise<number[]> {
  if ('entry' in candidate) return [await candidate.index.rowOf(candidate.entry)];
  return rowsBefore(candidate.end, await candidate.level.rowsOf(candidate.first, candidate.second));
}

function rowsOfSync(candidate: Candidate): number[] {
  if ('entry' in candidate) return [candidate.index.rowOfSync(candidate.entry)];
  return rowsBefore(candidate.end, candidate.level.rowsOfSync(candidate.first, candidate.second));
}

function rowsBefore(end: number, rows: readonly number[]): number[] {
  return rows.filter((row) => row < end).sort((a, b) => a - b);
}

function assertContiguous(parts: readonly { readonly name: RunName }[], first: number, end: number): void {
  let next = first;
  for (const { name } of parts) {
    invariant(name.first === next, `A run or an index begins with row ${name.first} instead of row ${next}.`);
    next += name.count;
  }
  invariant(next === end, `The indexes of a spill store end before row ${next} instead of row ${end}.`);
}

function hasId(row: Uint32Array, ids: Uint32Array, at: number): boolean {
  for (let i = 0; i < ID_WORDS; i++) if (row[i] !== ids[at + i]) return false;
  return true;
}

/** Returns the number of candidates for each id, capped at 2. */
function candidateCounts(ids: Uint32Array, candidates: readonly Candidate[]): Uint8Array {
  const counts = new Uint8Array(ids.length / ID_WORDS);
  for (const { at } of candidates) counts[at / ID_WORDS] = Math.min(2, (counts[at / ID_WORDS] as number) + 1);
  return counts;
}
