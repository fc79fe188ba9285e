import { type PagedRows } from './paged-rows';

const INITIAL_WORDS = 256;

/**
 * An undo log. Before a transaction or a dry run changes a row, a copy of the row is saved here, so that the change can
 * be rolled back. Appended rows need no copy, because a rollback truncates the table (see `Tables.rollBack`).
 */
export class Journal {
  /** Current nesting depth. A dry run can contain transactions. */
  private depth = 0;
  /** The table of each saved row. Entries from `count` on are left over from earlier transactions. */
  private readonly tables: PagedRows[] = [];
  private count = 0;
  /** The words of each saved row, followed by the row's number. */
  private words = new Uint32Array(INITIAL_WORDS);
  private usedWords = 0;

  /** Whether the changes that are made now may still be undone. */
  get isRecording(): boolean {
    return this.depth > 0;
  }

  /** Begins a nesting level and returns the position that `undo` needs. */
  begin(): number {
    this.depth++;
    return this.count;
  }

  /** Saves a copy of a row. Call this before changing a row that may have existed before `begin`. */
  saveRow(table: PagedRows, row: number): void {
    if (this.depth === 0) return;
    const at = this.usedWords;
    const { wordsPerRow } = table;
    this.usedWords += wordsPerRow + 1;
    if (this.usedWords > this.words.length) {
      const grownWords = new Uint32Array(2 * this.usedWords);
      grownWords.set(this.words);
      this.words = grownWords;
    }
    const { words } = this;
    const page = table.pageOf(row);
    const start = table.startOf(row);
    for (let i = 0; i < wordsPerRow; i++) words[at + i] = page[start + i] as number;
    words[at + wordsPerRow] = row;
    this.tables[this.count++] = table;
  }

  /**
   * Restores the rows that were saved since `begin`, newest first, so that each row ends up with its original content.
   */
  undo(from: number): void {
    while (this.count > from) {
      const table = this.tables[--this.count] as PagedRows;
      const row = this.words[this.usedWords - 1] as number;
      const at = this.usedWords - 1 - table.wordsPerRow;
      const words = this.words.subarray(at, at + table.wordsPerRow);
      this.usedWords = at;
      if (row < table.rows) table.writablePageOf(row).set(words, table.startOf(row));
    }
    this.end();
  }

  /** Commits the changes. The saved rows are retained until the outermost level has ended. */
  end(): void {
    this.depth--;
    if (this.depth > 0) return;
    this.count = 0;
    this.usedWords = 0;
  }
}
