import { type PagedRows } from './paged-rows';

/**
 * An undo log: copies of rows from before they were changed by a transaction or a dry run, which may be rolled back.
 * Appended rows need no copy, because a rollback truncates them (see `Tables.rollBack`).
 */
export class Journal {
  /** Current nesting depth. A dry run can contain transactions. */
  private depth = 0;
  private readonly savedRows: { readonly table: PagedRows; readonly row: number; readonly words: Uint32Array }[] = [];

  /** @returns the position that `undo` needs */
  begin(): number {
    this.depth++;
    return this.savedRows.length;
  }

  /** Must be called before changing a row that may have existed before `begin`. */
  saveRow(table: PagedRows, row: number): void {
    if (this.depth === 0) return;
    const start = table.startOf(row);
    this.savedRows.push({ table, row, words: table.pageOf(row).slice(start, start + table.wordsPerRow) });
  }

  /**
   * Restores the rows that were saved since `begin`, newest first, so that each row ends up with its original content.
   */
  undo(from: number): void {
    for (const { table, row, words } of this.savedRows.splice(from).reverse()) {
      if (row < table.rows) table.writablePageOf(row).set(words, table.startOf(row));
    }
    this.end();
  }

  /** Commits the changes. The saved rows are retained until the outermost level has ended. */
  end(): void {
    this.depth--;
    if (this.depth === 0) this.savedRows.length = 0;
  }
}
