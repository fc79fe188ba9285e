import { isCopy } from '../platform/cluster-identity';
import { type Database } from './database';

/**
 * Keeps a cluster that was restored with `--copy` out of a database that a real cluster uses. The check precedes the
 * projector's lock and the migrations, because both would disturb the original.
 * @throws Error after closing the database
 */
export async function refuseOriginalsDatabase(database: Database, clusterId: string): Promise<Database> {
  try {
    const owner = isCopy(clusterId) ? (await ownersOf(database)).find((id) => !isCopy(id)) : undefined;
    if (owner === undefined) return database;
    throw new Error(
      `This cluster was restored with --copy, so it does not write to the database of cluster ${owner}. ` +
        'Give it an empty database.',
    );
  } catch (error) {
    await database.close();
    throw error;
  }
}

/** Returns the ids of the clusters that have a checkpoint in the schema of any partition. */
async function ownersOf(database: Database): Promise<string[]> {
  const { rows: tables } = await database.query(
    `SELECT schemaname::text AS schema FROM pg_tables WHERE tablename = 'checkpoint' AND schemaname ~ '^ledger(_[0-9]+)?$'`,
  );
  const owners: string[] = [];
  for (const { schema } of tables) {
    const { rows } = await database.query(`SELECT cluster_id FROM ${String(schema)}.checkpoint`);
    owners.push(...rows.flatMap((row) => row['cluster_id'] ?? []));
  }
  return owners;
}
