/** A caller's SQL statement and its result. */

/** A SQL query against the projection, see docs/projection.md. */
export interface RowsRequest {
  /** A single read-only statement. */
  readonly sql: string;
  /** The values of `$1`, `$2`, … as text. */
  readonly parameters?: readonly (string | null)[];
  readonly maxRows: number;
  /** The statement's time zone, as Postgres names it. */
  readonly timeZone?: string | undefined;
  /** Lets row security filter the result, as a user expects. The node's own statements fail instead. */
  readonly isUserStatement?: boolean | undefined;
  /** Cancels the statement. */
  readonly signal?: AbortSignal;
}

/** Result of a SQL query. Values are in Postgres text format, with null for NULL. */
export interface RowsResult {
  readonly columns: readonly string[];
  readonly rows: readonly (readonly (string | null)[])[];
  /**
   * True if the result was truncated, because it exceeded the requested number of rows or the size limit of a response.
   */
  readonly isTruncated: boolean;
  /** Offset of the last record that the projection reflects; -1 if there is none. */
  readonly offset: number;
  /** Index of the last log entry that the projection reflects. */
  readonly index: number;
  /** Offset of the last record of each partition of the ledger. */
  readonly offsets: readonly number[];
}
