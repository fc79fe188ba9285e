import { createHash, hash } from 'node:crypto';
import { invariant } from '../invariant';
import { type PagedRows } from '../containers/paged-rows';

/** Number of rows that are hashed as one unit. The state hash depends on this value, so it must never change. */
export const CHAIN_ROWS = 64;
export const CHAIN_BYTES = 32;

/** The chained hash before the first row. */
export function chainStart(): Buffer {
  return Buffer.alloc(CHAIN_BYTES);
}

/**
 * Extends the chained hash by one unit of rows. The new hash is the SHA-256 over the previous hash, the unit's rows and
 * their extras. Extras are included only for rows that store the length of their extras; see RowExtras.
 */
export function extendChain(previousHash: Uint8Array, unit: Uint8Array, extras: Uint8Array): Buffer {
  const bytes = CHAIN_BYTES + unit.length + extras.length;
  // Small inputs are concatenated and hashed in one call, which takes two thirds of the time that a Hash object needs.
  if (bytes > scratch.length) return createHash('sha256').update(previousHash).update(unit).update(extras).digest();
  scratch.set(previousHash);
  scratch.set(unit, CHAIN_BYTES);
  scratch.set(extras, CHAIN_BYTES + unit.length);
  return hash('sha256', scratch.subarray(0, bytes), 'buffer');
}

/**
 * Scratch buffer for concatenating the input of one unit. A unit with long extras does not fit, and is hashed without
 * this buffer.
 */
const scratch = Buffer.alloc(8_192);

/**
 * The hash of a table whose rows never change, computed unit by unit. Rows can therefore be dropped from memory once
 * they are hashed, and all nodes get the same hash regardless of which rows they have in memory.
 */
export class RowChain {
  private hashedRows = 0;
  private chainHash: Uint8Array = chainStart();

  constructor(
    private readonly table: PagedRows,
    /** Returns the extras of consecutive rows in one page. */
    private readonly extrasOf: (row: number, rows: number) => Uint8Array,
  ) {
    invariant((1 << table.pageShift) % CHAIN_ROWS === 0, 'A unit of rows must not span two pages.');
  }

  /**
   * Resumes hashing from `value`, the known hash of the first `rows` rows. Does nothing if those rows have already been
   * hashed.
   */
  resumeFrom(rows: number, chainHash: Uint8Array): void {
    invariant(rows % CHAIN_ROWS === 0, 'The hash can only continue after a whole unit of rows.');
    if (rows <= this.hashedRows) return;
    this.hashedRows = rows;
    this.chainHash = chainHash;
  }

  /** SHA-256 over the chained hash of all whole units, the remaining rows and their extras. */
  digest(): Buffer {
    const { table } = this;
    while (this.hashedRows + CHAIN_ROWS <= table.rows) {
      this.chainHash = extendChain(
        this.chainHash,
        this.bytesFrom(this.hashedRows, CHAIN_ROWS),
        this.extrasOf(this.hashedRows, CHAIN_ROWS),
      );
      this.hashedRows += CHAIN_ROWS;
    }
    const finalHash = createHash('sha256').update(this.chainHash);
    const unhashedRows = table.rows - this.hashedRows;
    if (unhashedRows > 0)
      finalHash
        .update(this.bytesFrom(this.hashedRows, unhashedRows))
        .update(this.extrasOf(this.hashedRows, unhashedRows));
    return finalHash.digest();
  }

  private bytesFrom(row: number, rows: number): Uint8Array {
    const page = this.table.pageOf(row);
    const bytesPerRow = this.table.wordsPerRow * 4;
    return new Uint8Array(page.buffer, page.byteOffset + this.table.startOf(row) * 4, rows * bytesPerRow);
  }
}
