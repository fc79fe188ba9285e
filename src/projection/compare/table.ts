/** Compares the rows of one table with the expected rows, in offset order and one page at a time. */
import { type ExpectedValue } from './text';
import { type Queries } from '../database';
import { type FoundRow, pagesOf } from './cursor';
import { type Differences } from './differences';

export interface ComparedTable {
  /** The noun that messages use for a row of this table. */
  readonly rowNoun: string;
  /** The name of the cursor. */
  readonly name: string;
  /** The columns after the offset. */
  readonly columns: readonly string[];
  /** A SELECT statement that returns the offset followed by `columns`. It must have no WHERE or ORDER BY clause. */
  readonly select: string;
  /** The SQL names of the partition column and the offset column. Some tables have no partition column. */
  readonly partition?: string;
  readonly offset: string;
}

/**
 * Describes a table whose columns are compared as they are stored.
 * @param stored the columns, in the order of the expected values; the offset may be among them
 */
export function comparedTable(
  table: string,
  rowNoun: string,
  stored: readonly string[],
  offset = 'log_offset',
): ComparedTable {
  const columns = stored.filter((column) => column !== offset);
  const select = `SELECT ${offset}, ${columns.join(', ')} FROM ledger.${table}`;
  const partition = columns.includes('partition') && { partition: 'partition' };
  return { rowNoun, name: `compared_${table}`, columns, select, offset, ...partition };
}

export interface ExpectedRow {
  readonly offset: number;
  /** The expected values, in the order of {@link ComparedTable.columns}. */
  readonly values: readonly ExpectedValue[];
  /** True if the replay cannot tell whether the row should exist. */
  readonly isOptional?: boolean;
}

export class TableComparison {
  private readonly pages: ReturnType<typeof pagesOf>;
  private page: readonly FoundRow[] = [];
  private nextPage: readonly FoundRow[] | undefined;
  private nextRowIndex = 0;

  /**
   * @param queries the transaction in which the cursor is declared
   * @param from the first offset that is compared
   */
  constructor(
    queries: Queries,
    private readonly table: ComparedTable,
    group: number,
    private readonly from: number,
    private readonly differences: Differences,
  ) {
    const { name, offset, partition, select } = table;
    const sql = `${select} WHERE ${partition ?? group} = ${group} AND ${offset} >= ${from} ORDER BY ${offset}`;
    this.pages = pagesOf(queries, name, sql);
  }

  /** Runs `work` while a server prepares the next page, and returns its result. */
  async readAheadDuring<T>(work: () => T): Promise<T> {
    if (this.nextPage) return work();
    const [page, result] = await Promise.all([this.pages.next(), Promise.resolve().then(work)]);
    this.nextPage = page.value ?? [];
    return result;
  }

  /** Compares the table's next rows with `rows`, which must be sorted by offset. */
  async expect(rows: readonly ExpectedRow[]): Promise<void> {
    for (const row of rows) {
      if (row.offset < this.from) continue;
      let found = this.peek() ?? (await this.fetch());
      for (; found !== undefined && Number(found[0]) < row.offset; found = this.peek() ?? (await this.fetch())) {
        this.reportUnexpectedRow(found);
      }
      if (found === undefined || Number(found[0]) > row.offset) {
        if (row.isOptional === true) continue;
        this.differences.add(
          `The ${this.table.rowNoun} at offset ${row.offset} is missing in the rows; the log has it.`,
        );
        continue;
      }
      this.nextRowIndex++;
      this.compare(found, row);
    }
  }

  /** Reports any remaining rows as unexpected and closes the cursor. Call this after the last expected row. */
  async end(): Promise<void> {
    for (let found = await this.fetch(); found !== undefined; found = await this.fetch())
      this.reportUnexpectedRow(found);
  }

  private compare(found: FoundRow, { offset, values }: ExpectedRow): void {
    for (let i = 0; i < values.length; i++) {
      const value = values[i];
      const actual = found[i + 1] ?? null;
      if (value === actual || value === undefined) continue;
      this.differences.add(
        `The ${this.table.rowNoun} at offset ${offset} has ${this.table.columns[i]} ${displayValue(actual)} in the rows; the log has ${displayValue(value)}.`,
      );
    }
  }

  private reportUnexpectedRow(found: FoundRow): void {
    this.nextRowIndex++;
    this.differences.add(`The rows have a ${this.table.rowNoun} at offset ${found[0]}; the log has none there.`);
  }

  private peek(): FoundRow | undefined {
    return this.page[this.nextRowIndex];
  }

  private async fetch(): Promise<FoundRow | undefined> {
    if (this.nextRowIndex < this.page.length) return this.peek();
    this.page = this.nextPage ?? (await this.pages.next()).value ?? [];
    this.nextPage = undefined;
    this.nextRowIndex = 0;
    return this.peek();
  }
}

/** A message shows at most this many characters of a value. */
const MAX_SHOWN_CHARACTERS = 200;

function displayValue(value: string | null): string {
  if (value === null) return 'null';
  return value.length > MAX_SHOWN_CHARACTERS
    ? `${value.slice(0, MAX_SHOWN_CHARACTERS)}… (${value.length} characters)`
    : value || '""';
}
