import { rarelyCountedMemory } from '../../platform/tuning/rarely-counted-memory';
import { invariant } from '../invariant';

/** Row numbers must fit into 48 bits, even after adding 1. */
const MAX_ROWS = 2 ** 48 - 16;

function newPage(words: number): Uint32Array {
  return new Uint32Array(rarelyCountedMemory(words * Uint32Array.BYTES_PER_ELEMENT));
}

/**
 * A table of rows of 32-bit words. It grows page by page, so rows are never copied or moved. Rows are numbered from 0
 * without gaps. A snapshot can freeze the rows and then read the frozen content, while the table continues to change.
 */
export class PagedRows {
  /** The pages in memory, for reading only. To write, get the page from `writablePageOf`. */
  readonly pages: Uint32Array[] = [];
  /** Frozen rows that are still being read. */
  private frozenViews: readonly FrozenRows[] = [];
  /** An empty page that a rollback has removed. Without it, repeated rollbacks would allocate a page each time. */
  private sparePage: Uint32Array | undefined;
  private usedRows = 0;
  private firstRow = 0;
  /** The row at which `pages` begins. It stays 0 unless rows are dropped. */
  private base = 0;

  constructor(
    readonly wordsPerRow: number,
    /** A page has 2^pageShift rows. */
    readonly pageShift: number,
  ) {}

  get rows(): number {
    return this.usedRows;
  }

  /** The first row that is in memory; earlier ones were dropped. */
  get first(): number {
    return this.firstRow;
  }

  /** Whether rows have to be copied before they are changed. If not, the fast path writes to the pages directly. */
  get isFrozen(): boolean {
    return this.frozenViews.length > 0;
  }

  /**
   * Adds an unused row 0 to an empty table. The full page is allocated only when row 1 is added, because the tables of
   * a stream partition stay empty.
   */
  skipFirst(): void {
    invariant(this.usedRows === 0 && this.pages.length === 0, 'Only an empty table can skip its first row.');
    this.pages.push(new Uint32Array(this.wordsPerRow));
    this.usedRows = 1;
  }

  /** Appends a row of zeros and returns its number. */
  append(): number {
    const row = this.usedRows;
    invariant(row < MAX_ROWS, 'A table of the ledger is full: it has used all 48-bit row numbers.');
    if ((row - this.base) >>> this.pageShift === this.pages.length) {
      this.pages.push(this.sparePage ?? newPage(this.wordsPerRow << this.pageShift));
      this.sparePage = undefined;
    }
    if (row === 1 && this.pageOf(row).length === this.wordsPerRow) {
      this.pages[0] = newPage(this.wordsPerRow << this.pageShift);
    }
    this.usedRows = row + 1;
    return row;
  }

  pageOf(row: number): Uint32Array {
    return this.pages[(row - this.base) >>> this.pageShift] as Uint32Array;
  }

  /** Index of a row's first word in its page. */
  startOf(row: number): number {
    return (row & ((1 << this.pageShift) - 1)) * this.wordsPerRow;
  }

  /**
   * Returns the page of a row. The caller may write only to this row. If a snapshot still needs the row, the row is
   * copied first.
   */
  writablePageOf(row: number): Uint32Array {
    for (let i = 0; i < this.frozenViews.length; i++) (this.frozenViews[i] as FrozenRows).copyBeforeWrite(row);
    return this.pages[(row - this.base) >>> this.pageShift] as Uint32Array;
  }

  /**
   * Returns a copy-on-write view of the current rows, for tables whose rows change. Call `thaw` after reading the view.
   */
  freeze(): FrozenRows {
    invariant(this.firstRow === 0, 'A table that drops rows cannot be frozen.');
    const frozen = new FrozenRows(this.pages.slice(), this.usedRows, this.wordsPerRow, this.pageShift);
    this.frozenViews = [...this.frozenViews, frozen];
    return frozen;
  }

  /** Releases a view returned by `freeze`. */
  thaw(frozen: FrozenRows): void {
    this.frozenViews = this.frozenViews.filter((other) => other !== frozen);
  }

  /** Drops the rows before `row` from memory. Captured pages remain readable. */
  dropBefore(row: number): void {
    invariant(row >= this.firstRow && row <= this.usedRows, 'Only rows that are in memory can be dropped.');
    const droppedPages = (row - this.base) >>> this.pageShift;
    this.pages.splice(0, droppedPages);
    this.base += droppedPages * (1 << this.pageShift);
    this.firstRow = row;
  }

  /** Makes an empty table begin with row `row`, because earlier rows are in a spill store. */
  beginAt(row: number): void {
    invariant(this.usedRows === 0 && row < MAX_ROWS, 'The first row can only be set while the table is empty.');
    this.base = row - (row % (1 << this.pageShift));
    if (row !== this.base) this.pages.push(newPage(this.wordsPerRow << this.pageShift));
    this.firstRow = this.usedRows = row;
  }

  /** Returns a view of the current rows, for tables whose rows never change. */
  capture(): CapturedRows {
    return new CapturedPages(this.usedRows, this.pages.slice(), this.base / (1 << this.pageShift));
  }

  /** Removes all rows numbered `rows` or higher. Frozen views still contain them. */
  truncate(rows: number): void {
    if (rows === this.usedRows) return;
    for (let row = rows; row < this.usedRows; row++) {
      const start = this.startOf(row);
      this.writablePageOf(row).fill(0, start, start + this.wordsPerRow);
    }
    this.usedRows = rows;
    const [removedPage] = this.pages.splice(Math.ceil((rows - this.base) / (1 << this.pageShift)));
    if (!this.isFrozen) this.sparePage ??= removedPage;
  }

  /** Removes all rows. This is done before the rows of a snapshot are restored. */
  clear(): void {
    this.pages.length = this.usedRows = this.firstRow = this.base = 0;
    this.frozenViews = [];
  }

  /**
   * Adds the next page of a snapshot. If the table begins in the middle of a page, the first page contains only the
   * rows from that point on.
   * @returns false if the words are not whole rows, or the previous page was not full
   */
  restorePage(words: Uint32Array): boolean {
    const rows = words.length / this.wordsPerRow;
    const capacity = 1 << this.pageShift;
    const rowsInLastPage = this.usedRows % capacity;
    if (!Number.isInteger(rows) || rows === 0 || rows > capacity - rowsInLastPage) return false;
    if (rowsInLastPage !== 0 && this.usedRows !== this.firstRow) return false;
    if (rowsInLastPage === 0) this.pages.push(newPage(this.wordsPerRow * capacity));
    (this.pages[this.pages.length - 1] as Uint32Array).set(words, rowsInLastPage * this.wordsPerRow);
    this.usedRows += rows;
    return true;
  }
}

/** The rows of a table at one moment. */
export interface CapturedRows {
  readonly rows: number;
  /** The words of a page, counted from row 0, for reading. In the last page, the words after the last row are undefined. */
  page(number: number): Uint32Array;
}

class CapturedPages implements CapturedRows {
  constructor(
    readonly rows: number,
    private readonly pages: readonly Uint32Array[],
    private readonly firstPage: number,
  ) {}

  page(number: number): Uint32Array {
    return this.pages[number - this.firstPage] as Uint32Array;
  }
}

/** Row copies are allocated in blocks of this many rows, so that no single allocation takes long. */
const BLOCK_ROWS = 4_096;

/**
 * A copy-on-write view of a table's rows at the time they were frozen. The first write to a row copies the row, unless
 * the row's page has already been read from this view. This spreads the cost over the rows that change, so no batch has
 * to copy a whole page.
 */
export class FrozenRows implements CapturedRows {
  /**
   * One array for each page that has copied rows. The array maps each row to the number of the row's copy, starting at
   * 1, or to 0 if the row is unchanged.
   */
  private readonly copyNumbers: (Uint32Array | undefined)[];
  private readonly isPageRead: boolean[];
  private readonly blocks: Uint32Array[] = [];
  private copiedRows = 0;

  constructor(
    private readonly pages: readonly Uint32Array[],
    readonly rows: number,
    private readonly wordsPerRow: number,
    private readonly pageShift: number,
  ) {
    this.copyNumbers = new Array<Uint32Array | undefined>(pages.length).fill(undefined);
    this.isPageRead = new Array<boolean>(pages.length).fill(false);
  }

  /** Copies a row that is about to be changed. */
  copyBeforeWrite(row: number): void {
    const number = row >>> this.pageShift;
    if (row >= this.rows || this.isPageRead[number] === true) return;
    const rowInPage = row & ((1 << this.pageShift) - 1);
    const copyNumbers = (this.copyNumbers[number] ??= new Uint32Array(1 << this.pageShift));
    if (copyNumbers[rowInPage] !== 0) return;
    const at = this.copiedRows % BLOCK_ROWS;
    if (at === 0) this.blocks.push(new Uint32Array(BLOCK_ROWS * this.wordsPerRow));
    const block = this.blocks[this.blocks.length - 1] as Uint32Array;
    const page = this.pages[number] as Uint32Array;
    const [from, to] = [rowInPage * this.wordsPerRow, at * this.wordsPerRow];
    for (let i = 0; i < this.wordsPerRow; i++) block[to + i] = page[from + i] as number;
    this.copiedRows += 1;
    copyNumbers[rowInPage] = this.copiedRows;
  }

  /** Copies a row as it was when frozen into `target`, which it returns. The row's page must not have been read. */
  readRow(row: number, target: Uint32Array): Uint32Array {
    const { wordsPerRow } = this;
    const number = row >>> this.pageShift;
    invariant(this.isPageRead[number] === false, 'A frozen row must exist, and its page must not have been read.');
    const rowInPage = row & ((1 << this.pageShift) - 1);
    const copy = (this.copyNumbers[number]?.[rowInPage] ?? 0) - 1;
    const source = (copy < 0 ? this.pages[number] : this.blocks[Math.floor(copy / BLOCK_ROWS)]) as Uint32Array;
    const from = (copy < 0 ? rowInPage : copy % BLOCK_ROWS) * wordsPerRow;
    for (let i = 0; i < wordsPerRow; i++) target[i] = source[from + i] as number;
    return target;
  }

  /**
   * Returns a copy of a page as it was when frozen. Each page can be read only once, because reading releases the
   * page's entry in `copyNumbers`.
   */
  page(number: number): Uint32Array {
    invariant(this.isPageRead[number] === false, 'A page of frozen rows must exist, and can be read only once.');
    this.isPageRead[number] = true;
    const page = (this.pages[number] as Uint32Array).slice();
    const copyNumbers = this.copyNumbers[number];
    this.copyNumbers[number] = undefined;
    if (!copyNumbers) return page;
    for (let rowInPage = 0; rowInPage < copyNumbers.length; rowInPage++) {
      const copyNumber = copyNumbers[rowInPage] as number;
      if (copyNumber === 0) continue;
      const from = ((copyNumber - 1) % BLOCK_ROWS) * this.wordsPerRow;
      const block = this.blocks[Math.floor((copyNumber - 1) / BLOCK_ROWS)] as Uint32Array;
      page.set(block.subarray(from, from + this.wordsPerRow), rowInPage * this.wordsPerRow);
    }
    return page;
  }
}

/** Frozen views of several tables, which are released together. */
export class FrozenTables {
  private readonly views: (readonly [PagedRows, FrozenRows])[] = [];

  viewOf(table: PagedRows): FrozenRows {
    const view = table.freeze();
    this.views.push([table, view]);
    return view;
  }

  thaw(): void {
    for (const [table, view] of this.views) table.thaw(view);
  }
}
