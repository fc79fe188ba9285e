// Moves the table `entries` into the ledger while the shop runs. After any failure, run it again.
import { execFile } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import pg from 'pg';
import { main } from '../../lib/program.mjs';

const LEDGER = fileURLToPath(new URL('../../../dist/cli/ledger.js', import.meta.url));
const ENTRIES_PER_IMPORT = Number(process.env.ENTRIES_PER_IMPORT ?? 100_000);
const ZONE = process.env.LEDGER_TIME_ZONE ?? 'UTC';

function csvOf({ fields, rows }) {
  const line = (cells) => cells.map((cell) => `"${String(cell ?? '').replaceAll('"', '""')}"`).join();
  return [fields.map(({ name }) => name), ...rows.map(Object.values)].map(line).join('\n');
}

/** Runs a `ledger` command with the result of a query as its input. */
function ledger(command, result, ...options) {
  const args = [LEDGER, command, '-', '--ledger', 'EUR', '--minor-units', '2', '--timeout', '2m', ...options];
  return new Promise((resolve, reject) => {
    const done = (error, stdout) => (error ? reject(new Error(`${error.message}\n${stdout}`)) : resolve());
    execFile(process.execPath, args, done).stdin.on('error', reject).end(csvOf(result));
  });
}

/** Imports whole transactions, until an import is no longer full. */
async function catchUp(database) {
  for (let count = ENTRIES_PER_IMPORT; count >= ENTRIES_PER_IMPORT;) {
    await database.query(
      `UPDATE entries SET chosen = true
        WHERE NOT moved AND txn IN (SELECT txn FROM entries WHERE NOT moved ORDER BY id LIMIT $1)`,
      [ENTRIES_PER_IMPORT],
    );
    const entries = await database.query(
      'SELECT id, txn, order_id, account, cents, created_at::text FROM entries WHERE chosen AND NOT moved ORDER BY id',
    );
    count = entries.rowCount;
    if (count === 0) return;
    console.log(`importing ${count} entries`);
    const [refused, balances] = ['refused', 'csv'].map((suffix) => join(tmpdir(), `entries-${randomUUID()}.${suffix}`));
    const sums = 'SELECT account, sum(cents) AS balance FROM entries WHERE chosen GROUP BY account';
    await writeFile(balances, csvOf(await database.query(sums)));
    // The ids never change, so equal orders are further payments. The balances prove that.
    const options = ['--force', '--label', 'order={order_id}', '--overlap', 'take', '--trial-balance', balances];
    await ledger('import', entries, '--credits', 'plus', '--refused', refused, ...options).finally(() => rm(balances));
    // After a crash at this point, the same entries are imported again, which moves no money.
    await database.query('UPDATE entries SET moved = true WHERE id = ANY ($1)', [entries.rows.map(({ id }) => id)]);
  }
}

/** Compares the imported entries at the end of each past month. */
async function compareMonths(database) {
  const { rows } = await database.query(
    `SELECT DISTINCT (date_trunc('month', created_at) + interval '1 month')::date::text AS day
       FROM entries WHERE created_at < date_trunc('month', now()) ORDER BY day`,
  );
  for (const { day } of rows) {
    console.log(`comparing the balances before ${day}`);
    // A transaction counts at the time of its earliest entry.
    const sql = `SELECT account, sum(cents) FROM entries
                  WHERE moved AND txn IN (SELECT txn FROM entries WHERE created_at < $1) GROUP BY account`;
    await ledger('compare-balances', await database.query(sql, [day]), '--before', day);
  }
}

await main('move', async () => {
  const database = new pg.Client({ connectionString: process.env.DATABASE_URL });
  await database.connect();
  await database.query(`SELECT set_config('TimeZone', $1, false)`, [ZONE]);
  const [{ name }] = (await database.query('SELECT name FROM bookkeeper')).rows;
  if (name === 'ledger') return;
  if (name === 'entries') {
    await catchUp(database);
    await compareMonths(database);
    await catchUp(database);
    // This waits for the payments in progress. The constraint also stops any writer that does not ask `bookkeeper`.
    await database.query(`UPDATE bookkeeper SET name = 'nobody';
                          ALTER TABLE entries ADD CONSTRAINT closed CHECK (chosen) NOT VALID`);
  }
  await catchUp(database);
  console.log('comparing the current balances');
  await ledger('compare-balances', await database.query('SELECT account, sum(cents) FROM entries GROUP BY account'));
  await database.query(`UPDATE bookkeeper SET name = 'ledger'`);
});
