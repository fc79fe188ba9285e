import { Client } from 'pg';
import { LedgerClient } from '../../../src/client';
import { tryLock } from '../../../src/projection/checkpoint';
import { PostgresDatabase } from '../../../src/projection/postgres/postgres-database';
import { migrate, REQUIRED_SCHEMA_VERSION } from '../../../src/projection/schema/migrate';
import { NamedSchema } from '../../../src/projection/schema/named-schema';
import { schemaSteps } from '../../../src/projection/schema/schema';
import { ClusterInProcess } from '../../support/cluster-process';
import { start, type TestPostgres } from '../../support/postgres';
import { eventually, failureTable, untilHealthy } from './failure-table';

const PARTITIONS = [0, 1];
let postgres: TestPostgres;
let cluster: ClusterInProcess;
let client: LedgerClient<'return'>;
let olderWriter: PostgresDatabase;
let payments = 0;

const urlOf = (database: string) => postgres.url.replace(/postgres$/, database);

async function pay() {
  await client.transfer({ debitAccount: 'bank', creditAccount: 'shop', ledger: 'EUR', amount: '1' });
  payments += 1;
}

async function asAdmin(...statements: string[]) {
  const admin = new Client(postgres.url);
  await admin.connect();
  for (const statement of statements) await admin.query(statement);
  await admin.end();
}

async function checkAnswers(mayRefuse: boolean) {
  const options = { timeoutMs: mayRefuse ? 1_000 : 10_000 };
  const reads = [
    async () => (await client.listTransfers({ account: 'shop' }, options)).transfers.length,
    async () =>
      Number((await client.sql(`SELECT posted FROM account_balances WHERE account = 'shop'`, options)).rows[0]?.[0]),
    async () => Number((await client.accounting.totals('EUR', 'shop', options)).posted),
  ];
  await Promise.all(
    reads.map(async (read) => {
      // Only refusals are retried, so the first answer must be right.
      const answer = await (mayRefuse ? read().catch(() => 'refused') : eventually(read));
      expect(['refused', payments]).toContain(answer);
    }),
  );
}

const COPY_ROWS_SQL = `
  SELECT format('CREATE TABLE IF NOT EXISTS ledger.%I PARTITION OF ledger.transfers %s', relname,
                pg_get_expr(relpartbound, oid)) AS statement
    FROM pg_class WHERE relnamespace = 'newer'::regnamespace AND relispartition AND relkind = 'r'
  UNION ALL
  SELECT format('INSERT INTO ledger.%1$I (%2$s) SELECT %2$s FROM newer.%1$I', relname, string_agg(attname, ', '))
    FROM pg_class c JOIN pg_attribute ON attrelid = c.oid AND attnum > 0 AND NOT attisdropped AND attgenerated = ''
   WHERE relnamespace = 'ledger'::regnamespace AND relkind IN ('r', 'p') AND NOT relispartition
     AND relname <> 'migrations'
   GROUP BY relname ORDER BY 1`;

/** Moves the rows into the oldest compatible schema, and holds the projector locks as a node of that version would. */
async function startOlderWriter() {
  // This role ignores foreign keys, so that the tables can be copied in any order.
  olderWriter = await PostgresDatabase.connect(urlOf('live'), { settings: { session_replication_role: 'replica' } });
  await asAdmin('ALTER DATABASE live ALLOW_CONNECTIONS false');
  await olderWriter.script(
    `SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = 'live' AND pid <> pg_backend_pid()`,
  );
  await olderWriter.script('DROP SCHEMA ledger CASCADE');
  for (const group of PARTITIONS) {
    const schema = new NamedSchema(olderWriter, `ledger_${group}`);
    await eventually(async () => expect(await tryLock(schema, { group, clusterId: '', projector: '' })).toBe(true));
    await olderWriter.script(`ALTER SCHEMA ledger_${group} RENAME TO newer`);
    await migrate(schema, schemaSteps('LOGGED').slice(0, REQUIRED_SCHEMA_VERSION));
    for (const { statement } of (await schema.query(COPY_ROWS_SQL)).rows) await olderWriter.script(statement!);
    await olderWriter.script('DROP SCHEMA newer CASCADE');
  }
  await asAdmin('ALTER DATABASE live ALLOW_CONNECTIONS true');
}

failureTable('a node with a Postgres server', {
  async start() {
    postgres = await start();
    await asAdmin('CREATE DATABASE live');
    const flags = ['--partitions', String(PARTITIONS.length)];
    cluster = await ClusterInProcess.start({ nodes: 1, database: urlOf('live'), flags });
    client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 120_000, refusals: 'return' });
    await client.createLedgers([{ code: 'EUR', scale: 2, autoOpen: true, defaultMinBalance: null }]);
    await pay();
    await checkAnswers(false);
    return cluster;
  },
  async stop() {
    await client?.close();
    await cluster?.close();
    await postgres?.stop();
  },
  checkAnswers,
  rows: [
    {
      failure: 'Postgres crashes',
      inject: () => postgres.kill9().then(pay),
      reported: { cause: 'projection_paused', message: /Postgres/, alert: 'LedgerProjectionIsPaused' },
      repair: () => postgres.restart(),
    },
    {
      failure: 'Postgres fails over to a replica that lacks the last payment',
      async inject() {
        await cluster.stop(0);
        await asAdmin('CREATE DATABASE replica TEMPLATE live');
        await cluster.restart(0);
        await pay();
        await checkAnswers(false);
        await asAdmin(
          'ALTER DATABASE live ALLOW_CONNECTIONS false',
          'DROP DATABASE live WITH (FORCE)',
          'ALTER DATABASE replica RENAME TO live',
        );
      },
    },
    {
      failure: 'a node with an older schema is the writer of the shared database',
      inject: startOlderWriter,
      meanwhile: () => checkAnswers(false).then(() => untilHealthy(cluster)),
      repair: () => olderWriter.close(),
    },
  ],
});
