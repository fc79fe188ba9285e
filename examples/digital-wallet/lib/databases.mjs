import pg from 'pg';

/** Connects to each database. */
export function openAll(urls) {
  return Promise.all(
    urls.map(async (url) => {
      const database = new pg.Client(url);
      await database.connect();
      return database;
    }),
  );
}

/** Sets up two databases, one with account A and the other with account C. */
export async function createAccounts(urls) {
  const databases = await openAll(urls);
  for (const [at, name] of ['A', 'C'].entries()) {
    await databases[at].query('DROP TABLE IF EXISTS accounts, phases, tried');
    await databases[at].query('CREATE TABLE accounts (name text PRIMARY KEY, balance numeric(20, 2) NOT NULL)');
    await databases[at].query('INSERT INTO accounts VALUES ($1, $2)', [name, at === 0 ? 10 : 0]);
  }
  return databases;
}

export async function move(database, account, change) {
  await database.query('UPDATE accounts SET balance = balance + $2 WHERE name = $1', [account, change]);
}
