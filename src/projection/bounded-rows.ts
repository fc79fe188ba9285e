/** Result size limits for user-written SQL statements, and a row collector that enforces them. */
import { type BoundedTable } from './database';

/** Maximum total number of characters in the values of a result. */
const MAX_CHARACTERS = 1024 * 1024;
/**
 * Maximum size of a result in bytes. The result must fit into a gRPC message of 4 MiB, even if the result consists only
 * of NULLs.
 */
const MAX_RESULT_BYTES = 4_000_000;
const BYTES_PER_VALUE = 8;
/**
 * Maximum number of bytes that are read from Postgres for one statement. A single row or error message can be a
 * gigabyte long, so the bytes are counted before they are parsed.
 */
const MAX_RECEIVED_BYTES = 8 * 1024 * 1024;

/** Collects the rows of a result as they arrive, until a limit is reached. */
export class BoundedRows {
  columns: readonly string[] = [];
  /** True if the rest of the result is too large to read, in which case the statement should be cancelled. */
  isTooLarge = false;
  private hasMoreRows = false;
  private readonly rows: (readonly (string | null)[])[] = [];
  private characters = 0;
  private resultBytes = 0;
  private receivedBytes = 0;

  constructor(private readonly maxRows: number) {}

  countReceived(bytes: number): void {
    this.receivedBytes += bytes;
    if (this.receivedBytes > MAX_RECEIVED_BYTES) this.isTooLarge = true;
  }

  add(row: readonly (string | null)[]): void {
    if (this.isTooLarge) return;
    if (this.rows.length >= this.maxRows) {
      this.hasMoreRows = true;
      return;
    }
    for (const value of row) {
      this.characters += value?.length ?? 0;
      this.resultBytes += BYTES_PER_VALUE + Buffer.byteLength(value ?? '');
    }
    if (this.characters > MAX_CHARACTERS || this.resultBytes > MAX_RESULT_BYTES) this.isTooLarge = true;
    else this.rows.push(row);
  }

  /**
   * Returns the collected rows.
   * @throws StatementError if not even the first row fits
   */
  table(): BoundedTable {
    if (this.isTooLarge && this.rows.length === 0) {
      const message = `A row of the answer, or an error message, has more than ${MAX_CHARACTERS} characters.`;
      throw new StatementError(PROGRAM_LIMIT_EXCEEDED_CODE, message);
    }
    return { columns: this.columns, rows: this.rows, isTruncated: this.isTooLarge || this.hasMoreRows };
  }
}

/** SQLSTATE codes. */
export const QUERY_CANCELED_CODE = '57014';
const PROGRAM_LIMIT_EXCEEDED_CODE = '54000';

/** Thrown if a statement exceeds one of this program's limits. Like a Postgres error, it carries an SQLSTATE code. */
export class StatementError extends Error {
  override readonly name = 'StatementError';

  constructor(
    readonly code: string,
    message: string,
  ) {
    super(message);
  }
}
