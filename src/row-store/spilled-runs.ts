import type { SpilledRow, SpillStore } from '../ledger/tables/spill-store';
import { FIRST_NUMBER } from '../ledger/tables/first-number';
import { invariant } from '../ledger/invariant';
import { EXTRAS_LENGTH_MASK, Row } from '../ledger/tables/transfer-row';
import { IdHashes } from './id-hashes';
import type { IdIndex } from './id-index';
import type { IdRun } from './id-run';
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

interface Candidate {
  readonly index: IdIndex;
  readonly entry: number;
  /** Position of the id in the list of ids. */
  readonly at: number;
}

/** Counters since startup, for benchmarks. */
interface SpillStoreCounts {
  lookups: number;
  /** Number of ids that a filter reported as possible matches. */
  candidates: number;
  /**
   * The number of candidates that were found in the row right after the previous match. For these candidates, no index
   * entry had to be read.
   */
  next: number;
  found: number;
}

/** Gives access to the transfer rows that have been written to run files, starting with row 0. */
export class SpilledRuns implements SpillStore {
  readonly counts: SpillStoreCounts = { lookups: 0, candidates: 0, next: 0, found: 0 };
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
    /** The indexes. Each index covers one or more whole runs, and together the indexes cover all rows. */
    private indexes: IdIndex[],
    /** Called when a synchronous read finds corruption. Returns the error to throw to the caller of that read. */
    private readonly onDamage: (error: IdFileDamageError) => Error = (error) => error,
    readonly onPrefetchMiss: () => void = () => undefined,
  ) {
    assertContiguous(indexes);
    invariant(endOf(indexes) === runs.rows, 'The indexes of a spill store must cover all its rows.');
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

  /** Memory used by the filters, in bytes. */
  get filterBytes(): number {
    return this.indexes.reduce((sum, { filter }) => sum + filter.bytes, 0);
  }

  /** Returns the run that has this name, if it is part of the spill store. */
  runNamed(name: RunName): IdRun | undefined {
    return this.runs.runNamed(name);
  }

  append(run: IdRun, index: IdIndex): void {
    invariant(run.header.chainBefore.equals(this.chain), 'A run does not continue the hash of the rows before it.');
    assertContiguous([run], this.rows);
    assertContiguous([index], this.rows);
    this.runs.push(run);
    this.indexes = [...this.indexes, index];
  }

  /** Replaces adjacent indexes with new ones that cover the same rows. */
  async replace(oldIndexes: readonly IdIndex[], newIndexes: readonly IdIndex[]): Promise<void> {
    const from = this.indexes.indexOf(oldIndexes[0] as IdIndex);
    const updatedIndexes = [
      ...this.indexes.slice(0, from),
      ...newIndexes,
      ...this.indexes.slice(from + oldIndexes.length),
    ];
    assertContiguous(updatedIndexes);
    invariant(
      from >= 0 && endOf(updatedIndexes) === this.rows,
      'The indexes of a spill store must cover all its rows.',
    );
    this.indexes = updatedIndexes;
    // The caller deletes the old files next, and a lookup in progress may have to open them again.
    await Promise.all(this.pendingReads);
    for (const index of oldIndexes) await index.close();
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
      const rows = this.candidatesOf(id).map(({ index, entry }) => index.rowOfSync(entry));
      return rows.filter((row) => hasId(this.readRowSync(row), id, 0));
    });
  }

  /** Waits for the lookups in progress, and then closes the files. */
  async close(): Promise<void> {
    this.isClosed = true;
    await Promise.all(this.pendingReads);
    await this.runs.close();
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
          counts[candidate.at / ID_WORDS] === 1 && (wasInNextRow || next % BLOCK_ROWS !== 0);
        let row: SpilledRow | undefined = shouldTryNextRow
          ? await this.nextRow(blocks, next, ids, candidate.at)
          : undefined;
        wasInNextRow = row !== undefined;
        row ??= await this.indexedRow(blocks, ids, candidate);
        if (!row) continue;
        found.push(row);
        next = row.row + 1;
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

  /** Reads the row that the candidate's index entry points to. Returns undefined if that row has a different id. */
  private async indexedRow(
    blocks: BlockCache,
    ids: Uint32Array,
    { index, entry, at }: Candidate,
  ): Promise<SpilledRow | undefined> {
    return this.readRowIfIdMatches(blocks, await index.rowOf(entry), ids, at);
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

function assertContiguous(parts: readonly { readonly name: RunName }[], first = FIRST_NUMBER): void {
  let next = first;
  for (const { name } of parts) {
    invariant(name.first === next, `A run or an index begins with row ${name.first} instead of row ${next}.`);
    next += name.count;
  }
}

function endOf(parts: readonly { readonly name: RunName }[]): number {
  const last = parts.at(-1)?.name;
  return last ? last.first + last.count : FIRST_NUMBER;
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
