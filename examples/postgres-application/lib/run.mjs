// Starts Postgres, three nodes and the shop, and moves the shop to the ledger while customers place orders.
import { hash } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import pg from 'pg';
import { startCluster } from '../../lib/cluster.mjs';
import { until } from '../../lib/demonstration.mjs';
import { startPostgres } from '../../lib/postgres.mjs';
import { main, onInterrupt } from '../../lib/program.mjs';
import { printChecks } from './checks.mjs';
import { Supervisor } from './supervisor.mjs';

const ZONE = 'America/New_York';
const PATIENCE = { timeoutMs: 400_000, everyMs: 10 };
const ORDERS_SQL = `
INSERT INTO orders (id, customer, seller, cents, fee_cents)
SELECT n, (ARRAY['ada', 'ben', 'cleo', 'dora'])[n % 4 + 1], 'books', 1500, 25 * (n % 5)
  FROM generate_series($1::integer, $2) AS n ON CONFLICT DO NOTHING`;

/** Places orders, and tries again while Postgres is down. */
async function placeOrders(pool, first, last) {
  for (let attempt = 1; ; attempt++) {
    try {
      return await pool.query(ORDERS_SQL, [first, last]);
    } catch (error) {
      if (attempt === 600) throw error;
      await pause(200);
    }
  }
}

/** Kills each victim once, a random time after `program` has printed a random number of further lines. */
async function crashAll(seed, victims, program, { lines, delayMs }) {
  if (seed === undefined) return;
  const start = program.lines.length;
  const crash = async ([name, kill]) => {
    const random = hash('sha256', `${seed} ${name} ${lines}`, 'buffer');
    await until(`the moment to kill ${name}`, () => program.lines.length > start + (random[0] % lines), PATIENCE);
    await pause((random[1] / 256) * delayMs);
    await kill();
    console.error(`killed ${name}`);
  };
  await Promise.all(Object.entries(victims).map(crash));
}

async function demonstrate({ cluster, postgres, pool, shop, move, env }, seed) {
  const victims = {
    'the shop': () => shop.kill(),
    'the leader': async () => {
      const leader = await cluster.leader();
      await cluster.kill9(leader);
      await cluster.restart(leader);
    },
    Postgres: () => postgres.kill9().then(() => postgres.restart()),
  };
  const keepOrdering = async () => {
    for (let id = 221; id <= 260; id++) await placeOrders(pool, id, id).then(() => pause(250));
  };
  await Promise.all([
    move.run('move', env),
    keepOrdering(),
    crashAll(seed, { ...victims, 'the import': () => move.kill() }, move, { lines: 3, delayMs: 1500 }),
  ]);
  console.log('The entries are imported and compared, and the ledger now takes the payments.');
  await Promise.all([crashAll(seed, victims, shop, { lines: 40, delayMs: 30 }), placeOrders(pool, 261, 320)]);
  const areDecided = async () => (await pool.query(`SELECT FROM orders WHERE status = 'paying'`)).rowCount === 0;
  await until('all orders to be paid or declined', areDecided, { ...PATIENCE, everyMs: 200 });
  const database = await pool.connect();
  await printChecks(database, ZONE);
  database.release();
  shop.stop();
}

await main('postgres-application', async () => {
  const options = { partitions: { type: 'string', default: '1' }, crashes: { type: 'string' } };
  const { partitions, crashes: seed } = parseArgs({ options }).values;
  const folder = mkdtempSync(join(tmpdir(), 'postgres-application-'));
  const shop = new Supervisor();
  const move = new Supervisor();
  const cleanUp = async () => {
    for (const program of [shop, move]) program.stop();
    rmSync(folder, { recursive: true, force: true });
  };
  onInterrupt(cleanUp);
  const postgres = await startPostgres();
  const pool = new pg.Pool({ connectionString: postgres.url, maxUses: 1 });
  pool.on('error', (error) => console.error(`A connection to Postgres was lost: ${error.message}`));
  for (const file of ['../shop.sql', '../prepare.sql'])
    await pool.query(readFileSync(new URL(file, import.meta.url), 'utf8'));
  const chart = new URL('../chart.yaml', import.meta.url);
  const { cluster, client } = await startCluster({ partitions, chart, database: postgres.url });
  await client.close();
  const env = {
    ...process.env,
    DATABASE_URL: postgres.url,
    LEDGER_ADDR: cluster.addresses.join(),
    LEDGER_TIME_ZONE: ZONE,
    ENTRIES_PER_IMPORT: '300',
    TMPDIR: folder,
  };
  await Promise.all([shop.run('shop', env), demonstrate({ cluster, postgres, pool, shop, move, env }, seed)]);
  await Promise.all([cleanUp(), pool.end(), cluster.close()]);
  await postgres.stop();
});
