/** Maximum number of rows per part. Even with the longest text, this many rows fit into a gRPC message of 4 MiB. */
const ROWS_PER_PART = 1_000;

/** Divides a list into parts, each of which is sent as one message. An empty list yields one empty part. */
export function* partsOf<T>(rows: readonly T[]): Generator<T[]> {
  for (let first = 0; first === 0 || first < rows.length; first += ROWS_PER_PART)
    yield rows.slice(first, first + ROWS_PER_PART);
}
