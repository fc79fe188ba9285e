import { invariant } from '../invariant';

/**
 * The rows of old transfers, which are stored on disk instead of in memory (docs/internals/ids.md). They never change.
 */
export interface RowArchive {
  /** The archive contains rows 0 to `rows` - 1. */
  readonly rows: number;
  /** The chained hash of all these rows, see RowChain. `rows` is a multiple of CHAIN_ROWS. */
  readonly chain: Uint8Array;
  /**
   * Reads the words of a row. This method and the ones below block on disk I/O, so they are not used while a batch is
   * applied.
   */
  readRow(row: number): Uint32Array;
  /** Reads the extras of a row. The row must be one that stores the length of its extras; see RowExtras. */
  readExtras(row: number): Uint8Array;
  /** Returns the rows whose id equals the four words at `at`. */
  findRows(words: Uint32Array, at: number): readonly number[];
  /**
   * Yields the words of all rows in order, several rows at a time. This is much faster than calling `readRow` for each
   * row.
   */
  scan?(): Iterable<Uint32Array>;
}

/** A row that was found in the archive. */
export interface ArchivedRow {
  readonly row: number;
  readonly words: Uint32Array;
  /** Undefined if the row has no extras. */
  readonly extras: Uint8Array | undefined;
}

/** Maximum number of rows that are cached after being read for queries. */
const MAX_CACHED_ROWS = 8_192;

/**
 * The archived rows that are currently in memory: the rows that were preloaded for the next batch, and a cache of rows
 * that were read for queries.
 */
export class ArchivedRowCache {
  private rows = new Map<number, ArchivedRow>();
  /** Row numbers by the hash of their id. */
  private byHash = new Map<number, number[]>();
  private cached = new Map<number, Uint32Array>();

  constructor(private readonly archive: RowArchive | undefined) {}

  /** @param hash hash of the row's id */
  add(hash: number, archived: ArchivedRow): void {
    const { row } = archived;
    if (this.rows.has(row)) return;
    this.rows.set(row, archived);
    const rowsWithHash = this.byHash.get(hash);
    if (rowsWithHash) rowsWithHash.push(row);
    else this.byHash.set(hash, [row]);
  }

  /** Removes the rows that were added for a batch. */
  clear(): void {
    if (this.rows.size === 0) return;
    this.rows.clear();
    this.byHash.clear();
  }

  withHash(hash: number): readonly number[] {
    return this.byHash.get(hash) ?? NO_ROWS;
  }

  /**
   * Returns the words of an archived row, or undefined if the row is not available.
   * @param mayRead whether the row may be read from the archive if it was not preloaded
   */
  row(row: number, mayRead: boolean): Uint32Array | undefined {
    const cached = this.rows.get(row)?.words;
    if (cached || !mayRead || !this.archive) return cached;
    let words = this.cached.get(row);
    if (!words) {
      if (this.cached.size >= MAX_CACHED_ROWS) this.cached.clear();
      words = this.archive.readRow(row);
      this.cached.set(row, words);
    }
    return words;
  }

  /**
   * Returns the extras of an archived row.
   * @param mayRead whether the extras may be read from the archive if they were not preloaded
   */
  extras(row: number, mayRead: boolean): Uint8Array {
    const cached = this.rows.get(row)?.extras ?? (mayRead ? this.archive?.readExtras(row) : undefined);
    invariant(cached !== undefined, 'The extras of archived rows must be looked up before a batch that needs them.');
    return cached;
  }

  /** Archived rows whose id has these four words. */
  find(words: Uint32Array, at: number): readonly number[] {
    return this.archive?.findRows(words, at) ?? NO_ROWS;
  }
}

const NO_ROWS: readonly number[] = [];
