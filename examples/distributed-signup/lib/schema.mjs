// Creates the database and its tables. It is safe to run more than once.
import { readFlags } from '../../lib/flags.mjs';
import { main } from '../../lib/program.mjs';
import { DATABASE_FLAGS, openDatabase } from './database.mjs';

const flags = readFlags('schema', DATABASE_FLAGS);

const TABLES = `
  CREATE TABLE IF NOT EXISTS accounts (
    id text PRIMARY KEY,
    username text NOT NULL UNIQUE,
    created_at timestamptz NOT NULL DEFAULT now()
  );
  -- The response to each request, so that a retry gets the same response.
  CREATE TABLE IF NOT EXISTS answers (
    request_id text PRIMARY KEY,
    success boolean NOT NULL
  );
  -- The next request to serve in each partition. A position is valid only in the log of its own cluster.
  CREATE TABLE IF NOT EXISTS cluster_positions (
    cluster_id text,
    partition integer,
    next_offset bigint NOT NULL,
    PRIMARY KEY (cluster_id, partition)
  );`;

await main('schema', async () => {
  const server = await openDatabase({ ...flags, pgdatabase: 'postgres' });
  const { rowCount } = await server.query('SELECT FROM pg_database WHERE datname = $1', [flags.pgdatabase]);
  if (rowCount === 0) await server.query(`CREATE DATABASE ${server.escapeIdentifier(flags.pgdatabase)}`);
  await server.end();
  const database = await openDatabase(flags);
  await database.query(TABLES);
  await database.end();
});
