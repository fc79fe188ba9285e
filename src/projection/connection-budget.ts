/** Divides a node's connections to a Postgres server (`--database-connections`) between writing and reading. */

/** The connections for reads, unless the operator sets a budget. */
export const DEFAULT_READ_CONNECTIONS = 8;
/** With fewer, one long report or SQL statement would stop all history queries. */
const MIN_READ_CONNECTIONS = 2;

/**
 * Whether a projector builds indexes on a second connection. Several partitions already keep several cores of the
 * server busy, so each of them uses one connection for everything.
 */
export function hasIndexConnection(partitions: number): boolean {
  return partitions === 1;
}

function writeConnections(partitions: number): number {
  return partitions + (hasIndexConnection(partitions) ? 1 : 0);
}

/** Returns what a budget leaves for reads. */
export function readConnections(partitions: number, budget: number | undefined): number {
  return budget === undefined ? DEFAULT_READ_CONNECTIONS : budget - writeConnections(partitions);
}

/** Returns how many of the connections for reads the node uses itself, for small pages. The projection has the others. */
export function pageConnections(reads = DEFAULT_READ_CONNECTIONS): number {
  return Math.floor(reads / 4);
}

/** Returns how many of the connections for reads may be busy with reports and users' statements. */
export function slowConnections(reads = DEFAULT_READ_CONNECTIONS): number {
  // The projection process keeps one for its quick reads.
  return Math.max(1, reads - pageConnections(reads) - 1);
}

/** Returns why a budget is too small, or undefined if it is enough. */
export function budgetProblem(partitions: number, budget: number | undefined): string | undefined {
  if (readConnections(partitions, budget) >= MIN_READ_CONNECTIONS) return undefined;
  const writers = writeConnections(partitions);
  return (
    `--database-connections ${budget} is too few: this ledger needs ${writers} to write and ` +
    `${MIN_READ_CONNECTIONS} to read, so give at least ${writers + MIN_READ_CONNECTIONS}`
  );
}
