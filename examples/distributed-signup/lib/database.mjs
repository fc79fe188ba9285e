import pg from 'pg';

export const DATABASE_FLAGS = {
  pghost: { value: 'localhost', help: 'host of Postgres' },
  pgport: { value: 5433, help: 'port of Postgres' },
  pguser: { value: 'postgres', help: 'user; a password comes from PGPASSWORD' },
  pgdatabase: { value: 'account', help: 'database' },
};

/** Connects to the database given by the flags. */
export async function openDatabase({ pghost, pgport, pguser, pgdatabase }) {
  const database = new pg.Client({ host: pghost, port: pgport, user: pguser, database: pgdatabase });
  await database.connect();
  return database;
}
