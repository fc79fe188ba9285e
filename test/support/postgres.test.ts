import { existsSync } from 'node:fs';
import { dirname } from 'node:path';
import { Client } from 'pg';
import { start, type TestPostgres } from './postgres';

async function query<Row extends object>(url: string, sql: string): Promise<Row[]> {
  const client = new Client({ connectionString: url });
  // Killing the server breaks the connection. Ignore that event, because the test checks the query's own rejection.
  client.on('error', () => undefined);
  await client.connect();
  try {
    return (await client.query<Row>(sql)).rows;
  } finally {
    await client.end();
  }
}

describe('a real Postgres for tests', () => {
  let postgres: TestPostgres;

  beforeAll(async () => {
    postgres = await start();
  });

  afterAll(() => postgres.stop());

  test('answers on loopback, with UTF-8 and a plain collation', async () => {
    expect(new URL(postgres.url).hostname).toBe('127.0.0.1');
    const [row] = await query<{ encoding: string; collation: string }>(
      postgres.url,
      `select pg_encoding_to_char(encoding) as encoding, datcollate as collation from pg_database where datname = 'postgres'`,
    );
    expect(row).toEqual({ encoding: 'UTF8', collation: 'C' });
  });

  test('keeps what was committed over a restart and over kill -9, at the same address', async () => {
    await query(postgres.url, 'create table kept (n int); insert into kept values (1)');
    await postgres.restart();
    await query(postgres.url, 'insert into kept values (2)');
    await postgres.kill9();
    await expect(query(postgres.url, 'select 1')).rejects.toThrow('ECONNREFUSED');
    await postgres.restart();
    expect(await query(postgres.url, 'select n from kept order by n')).toEqual([{ n: 1 }, { n: 2 }]);
  });

  test('ends open sessions when it is killed', async () => {
    const client = new Client({ connectionString: postgres.url });
    client.on('error', () => undefined);
    await client.connect();
    const asleep = client.query('select pg_sleep(60)');
    const [killed] = await Promise.allSettled([asleep, postgres.kill9()]);
    expect(killed.status).toBe('rejected');
    await postgres.restart();
  });
});

describe('starting and stopping', () => {
  test('stop removes the folder and may be called twice', async () => {
    const postgres = await start();
    const [folder] = await query<{ data_directory: string }>(postgres.url, 'show data_directory');
    await postgres.stop();
    await postgres.stop();
    expect(existsSync(dirname(folder?.data_directory ?? '/'))).toBe(false);
    await expect(query(postgres.url, 'select 1')).rejects.toThrow('ECONNREFUSED');
  });

  test('a migrated server has the schema in each of its separate databases, and passes no rows on', async () => {
    for (let round = 0; round < 2; round++) {
      const postgres = await start({ migrated: true });
      try {
        for (const urlOf of [async () => postgres.url, () => postgres.createDatabase()])
          expect(await query(await urlOf(), 'DELETE FROM ledger.migrations RETURNING 1')).toHaveLength(11);
      } finally {
        await postgres.stop();
      }
    }
  });
});
