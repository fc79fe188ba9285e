/**
 * Flags for a node that reads four partitions. Each kind of read needs its own connections, so with the default number
 * the kinds keep replacing each other's, and Postgres has to start many processes. A test server has room for two such
 * nodes.
 */
export const ROOMY_POOL: readonly string[] = ['--database-connections', '22'];
