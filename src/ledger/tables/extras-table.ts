import { invariant } from '../invariant';

/** Size of a page. An entry never spans two pages. */
export const EXTRAS_PAGE_BYTES = 1 << 20;
/** Size limit of one entry. */
export const EXTRAS_MAX_BYTES = EXTRAS_PAGE_BYTES / 2;
/** The addresses of entries are stored in blocks that each cover 2^BLOCK_SHIFT rows. */
const BLOCK_SHIFT = 14;
const BLOCK_ROWS = 1 << BLOCK_SHIFT;

interface Page {
  readonly bytes: Uint8Array;
  used: number;
  /** The last row whose entry is in this page. */
  lastRow: number;
}

/**
 * Variable-length entries for some of the rows of a table, stored consecutively in row order. The oldest entries can be
 * dropped. Each row stores the length of its entry. The memory layout of the entries can differ between nodes and
 * affects neither results nor hashes.
 */
export class ExtrasTable {
  private readonly pages: Page[] = [];
  /** An empty page that a rollback has removed. Without it, repeated rollbacks would allocate a page each time. */
  private sparePage: Uint8Array | undefined;
  /** Number of pages that have been dropped. */
  private droppedPages = 0;
  /**
   * For each row, the address of its entry plus 1, or 0 if it has no entry. An address is a byte offset from the start
   * of the very first page, counting dropped pages too.
   */
  private readonly addresses: (Float64Array | undefined)[] = [];
  /** The row at which `addresses` begins. The earlier blocks have been dropped. */
  private firstRow = 0;
  private totalBytes = 0;

  /** Total size of all entries in memory. */
  get bytes(): number {
    return this.totalBytes;
  }

  /**
   * Adds a zero-filled entry for a row. The row must come after all rows that have entries. Returns the entry's
   * address.
   */
  reserve(row: number, length: number): number {
    const fits = length > 0 && length <= EXTRAS_MAX_BYTES;
    invariant(fits, 'The extras of a transfer must have 1 to 524,288 bytes.');
    let page = this.pages.at(-1);
    if (page === undefined || page.used + length > EXTRAS_PAGE_BYTES) {
      page = { bytes: this.sparePage ?? new Uint8Array(EXTRAS_PAGE_BYTES), used: 0, lastRow: row };
      this.pages.push(page);
      this.sparePage = undefined;
    }
    const address = (this.droppedPages + this.pages.length - 1) * EXTRAS_PAGE_BYTES + page.used;
    (this.addresses[this.blockOf(row)] ??= new Float64Array(BLOCK_ROWS))[row & (BLOCK_ROWS - 1)] = address + 1;
    page.used += length;
    page.lastRow = row;
    this.totalBytes += length;
    return address;
  }

  /** Returns the address of a row's entry. The entry must be in memory. */
  addressOf(row: number): number {
    const address = this.addresses[this.blockOf(row)]?.[row & (BLOCK_ROWS - 1)] ?? 0;
    invariant(address > 0, 'The extras of the row must be in memory.');
    return address - 1;
  }

  pageAt(address: number): Uint8Array {
    return this.pageContaining(address).bytes;
  }

  /** Converts an address to an index within its page. */
  startOf(address: number): number {
    return address % EXTRAS_PAGE_BYTES;
  }

  /** A quick test of whether a row may have an entry. Returns false if no row in the same block has an entry. */
  mayHave(row: number): boolean {
    return this.addresses[this.blockOf(row)] !== undefined;
  }

  /** Returns `length` bytes of consecutive entries, beginning with the entry of `row`. */
  readFrom(row: number, length: number): Uint8Array {
    let address = this.addressOf(row);
    const { bytes, used } = this.pageContaining(address);
    const start = this.startOf(address);
    if (start + length <= used) return bytes.subarray(start, start + length);
    const joinedBytes = new Uint8Array(length);
    for (let filled = 0; filled < length;) {
      const page = this.pageContaining(address);
      const part = page.bytes.subarray(
        this.startOf(address),
        Math.min(page.used, this.startOf(address) + length - filled),
      );
      joinedBytes.set(part, filled);
      filled += part.length;
      address = (Math.floor(address / EXTRAS_PAGE_BYTES) + 1) * EXTRAS_PAGE_BYTES;
    }
    return joinedBytes;
  }

  /** Returns the current entries of `row` and of all later rows, page by page. */
  capture(row: number): readonly Uint8Array[] {
    const address = this.firstAddressFrom(row);
    if (address < 0) return [];
    const firstPage = Math.floor(address / EXTRAS_PAGE_BYTES) - this.droppedPages;
    return this.pages
      .slice(firstPage)
      .map(({ bytes, used }, i) => bytes.subarray(i === 0 ? this.startOf(address) : 0, used));
  }

  /** Returns the first row to keep, so that the entries in memory take at most about `bytes` bytes. */
  firstToKeep(bytes: number): number {
    let remainingBytes = this.totalBytes;
    let row = 0;
    for (const page of this.pages) {
      if (remainingBytes <= bytes) break;
      remainingBytes -= page.used;
      row = page.lastRow + 1;
    }
    return row;
  }

  /** Drops the pages that hold only entries of rows before `row`. Pages that were captured remain readable. */
  dropBefore(row: number): void {
    for (let page = this.pages[0]; page !== undefined && page.lastRow < row; page = this.pages[0]) {
      this.totalBytes -= page.used;
      this.pages.shift();
      this.droppedPages += 1;
    }
    const droppedBlocks = Math.max(0, Math.floor((row - this.firstRow) / BLOCK_ROWS));
    this.addresses.splice(0, droppedBlocks);
    this.firstRow += droppedBlocks * BLOCK_ROWS;
  }

  /** Removes the entries of `row` and later rows. Used when the transfers in those rows are rolled back. */
  truncate(row: number): void {
    const rows = (this.pages.at(-1)?.lastRow ?? -1) + 1 - row;
    const address = rows > 0 ? this.firstAddressFrom(row) : -1;
    if (address < 0) return;
    const lastPage = Math.floor(address / EXTRAS_PAGE_BYTES) - this.droppedPages;
    for (const { used } of this.pages.splice(lastPage + 1)) this.totalBytes -= used;
    const page = this.pages[lastPage] as Page;
    const start = this.startOf(address);
    page.bytes.fill(0, start, page.used);
    this.totalBytes -= page.used - start;
    page.used = start;
    page.lastRow = row - 1;
    if (start === 0) this.sparePage = this.pages.pop()?.bytes;
    this.addresses.length = this.blockOf(row) + 1;
    this.addresses.at(-1)?.fill(0, row % BLOCK_ROWS, (row % BLOCK_ROWS) + rows);
  }

  /** Returns the address of the first entry that belongs to `row` or a later row, or -1 if there is none. */
  private firstAddressFrom(row: number): number {
    for (let part = Math.max(0, this.blockOf(row)); part < this.addresses.length; part++) {
      const addresses = this.addresses[part];
      if (addresses === undefined) continue;
      for (let i = part === this.blockOf(row) ? row % BLOCK_ROWS : 0; i < BLOCK_ROWS; i++) {
        const address = addresses[i] as number;
        if (address > 0) return address - 1;
      }
    }
    return -1;
  }

  /** The position in `addresses`. The row must be less than 2^31 away from those in memory. */
  private blockOf(row: number): number {
    return (row - this.firstRow) >> BLOCK_SHIFT;
  }

  private pageContaining(address: number): Page {
    const page = this.pages[Math.floor(address / EXTRAS_PAGE_BYTES) - this.droppedPages];
    invariant(page !== undefined, 'An address of extras must come from this table and must not have been dropped.');
    return page;
  }
}
