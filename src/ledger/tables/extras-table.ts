import { invariant } from '../invariant';

/** Size of a page. An entry never spans two pages. */
export const EXTRAS_PAGE_BYTES = 1 << 20;
/** Size limit of one entry. */
export const EXTRAS_MAX_BYTES = EXTRAS_PAGE_BYTES / 2;
/** The addresses of entries are stored in blocks that each cover 2^BLOCK_SHIFT rows. */
const PLACES_SHIFT = 14;
const PLACES = 1 << PLACES_SHIFT;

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
  /** Number of pages that have been dropped. */
  private dropped = 0;
  /**
   * For each row, the address of its entry plus 1, or 0 if it has no entry. An address is a byte offset from the start
   * of the very first page, counting dropped pages too.
   */
  private readonly places: (Float64Array | undefined)[] = [];
  /** The blocks of `addresses` before this index have been dropped. */
  private firstPart = 0;
  private total = 0;

  /** Total size of all entries in memory. */
  get bytes(): number {
    return this.total;
  }

  /**
   * Adds a zero-filled entry for a row, which must come after all rows that have entries. Returns the entry's address.
   */
  reserve(row: number, length: number): number {
    const fits = length > 0 && length <= EXTRAS_MAX_BYTES;
    invariant(fits, `The extras of a transfer have 1 to 524,288 bytes, not ${length}.`);
    let page = this.pages.at(-1);
    if (page === undefined || page.used + length > EXTRAS_PAGE_BYTES) {
      page = { bytes: new Uint8Array(EXTRAS_PAGE_BYTES), used: 0, lastRow: row };
      this.pages.push(page);
    }
    const place = (this.dropped + this.pages.length - 1) * EXTRAS_PAGE_BYTES + page.used;
    (this.places[row >>> PLACES_SHIFT] ??= new Float64Array(PLACES))[row % PLACES] = place + 1;
    page.used += length;
    page.lastRow = row;
    this.total += length;
    return place;
  }

  /** Returns the address of a row's entry, which must be in memory. */
  placeOf(row: number): number {
    const place = this.places[row >>> PLACES_SHIFT]?.[row % PLACES] ?? 0;
    invariant(place > 0, `The extras of row ${row} must be in memory.`);
    return place - 1;
  }

  pageAt(place: number): Uint8Array {
    return this.at(place).bytes;
  }

  /** Converts an address to an index within its page. */
  startOf(place: number): number {
    return place % EXTRAS_PAGE_BYTES;
  }

  /** False if no row in the same block has an entry; a quick test before looking at the rows. */
  mayHave(row: number): boolean {
    return this.places[row >>> PLACES_SHIFT] !== undefined;
  }

  /** Returns `length` bytes of consecutive entries, beginning with the entry of `row`. */
  from(row: number, length: number): Uint8Array {
    let place = this.placeOf(row);
    const { bytes, used } = this.at(place);
    const start = this.startOf(place);
    if (start + length <= used) return bytes.subarray(start, start + length);
    const all = new Uint8Array(length);
    for (let filled = 0; filled < length;) {
      const page = this.at(place);
      const part = page.bytes.subarray(this.startOf(place), Math.min(page.used, this.startOf(place) + length - filled));
      all.set(part, filled);
      filled += part.length;
      place = (Math.floor(place / EXTRAS_PAGE_BYTES) + 1) * EXTRAS_PAGE_BYTES;
    }
    return all;
  }

  /** The entries of `row` and all later rows that exist now, page by page. */
  capture(row: number): readonly Uint8Array[] {
    const place = this.firstFrom(row);
    if (place < 0) return [];
    const first = Math.floor(place / EXTRAS_PAGE_BYTES) - this.dropped;
    return this.pages.slice(first).map(({ bytes, used }, i) => bytes.subarray(i === 0 ? this.startOf(place) : 0, used));
  }

  /** The first row to keep if the entries in memory are to take at most about `bytes` bytes. */
  firstToKeep(bytes: number): number {
    let left = this.total;
    let row = 0;
    for (const page of this.pages) {
      if (left <= bytes) break;
      left -= page.used;
      row = page.lastRow + 1;
    }
    return row;
  }

  /** Drops the pages that hold only entries of rows before `row`. Pages that were captured remain readable. */
  dropBefore(row: number): void {
    for (let page = this.pages[0]; page !== undefined && page.lastRow < row; page = this.pages[0]) {
      this.total -= page.used;
      this.pages.shift();
      this.dropped += 1;
    }
    const end = Math.min(row >>> PLACES_SHIFT, this.places.length);
    for (; this.firstPart < end; this.firstPart++) this.places[this.firstPart] = undefined;
  }

  /** Removes the entries of `row` and later rows, whose transfers are rolled back. */
  truncate(row: number): void {
    const place = this.firstFrom(row);
    if (place < 0) return;
    const last = Math.floor(place / EXTRAS_PAGE_BYTES) - this.dropped;
    for (const { used } of this.pages.splice(last + 1)) this.total -= used;
    const page = this.pages[last] as Page;
    const start = this.startOf(place);
    page.bytes.fill(0, start, page.used);
    this.total -= page.used - start;
    page.used = start;
    page.lastRow = row - 1;
    if (start === 0) this.pages.pop();
    this.places.length = (row >>> PLACES_SHIFT) + 1;
    this.places.at(-1)?.fill(0, row % PLACES);
  }

  /** Returns the address of the first entry that belongs to `row` or a later row, or -1 if there is none. */
  private firstFrom(row: number): number {
    for (let part = row >>> PLACES_SHIFT; part < this.places.length; part++) {
      const places = this.places[part];
      if (places === undefined) continue;
      for (let i = part === row >>> PLACES_SHIFT ? row % PLACES : 0; i < PLACES; i++) {
        const place = places[i] as number;
        if (place > 0) return place - 1;
      }
    }
    return -1;
  }

  private at(place: number): Page {
    const page = this.pages[Math.floor(place / EXTRAS_PAGE_BYTES) - this.dropped];
    invariant(page !== undefined, 'An address of extras must come from this table and must not have been dropped.');
    return page;
  }
}
