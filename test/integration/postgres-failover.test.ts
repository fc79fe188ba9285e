import { Client } from 'pg';
import { LedgerClient } from '../../src/client';
import { ClusterInProcess } from '../support/cluster-process';
import { start, type TestPostgres } from '../support/postgres';

describe.each([1, 4])('after Postgres has lost committed rows, with %i partitions', (partitions) => {
  let postgres: TestPostgres;
  let cluster: ClusterInProcess;
  let client: LedgerClient<'return'>;
  let admin: Client;

  const pay = () => client.transfer({ debitAccount: 'bank', creditAccount: 'shop', ledger: 'EUR', amount: '1' });
  const statement = async () => (await client.listTransfers({ account: 'shop' })).transfers.length;
  const rowCount = async () => (await client.sql('SELECT count(*) FROM transfers')).rows;

  /** Replaces the database with its copy, as a failover to a lagging replica does. */
  async function failOver() {
    await admin.query('CREATE DATABASE promoted TEMPLATE replica');
    await admin.query('DROP DATABASE live WITH (FORCE)');
    await admin.query('ALTER DATABASE promoted RENAME TO live');
  }

  beforeAll(async () => {
    postgres = await start();
    admin = new Client(postgres.url);
    await admin.connect();
    await admin.query('CREATE DATABASE live');
    const database = postgres.url.replace(/postgres$/, 'live');
    cluster = await ClusterInProcess.start({ nodes: 1, database, flags: ['--partitions', String(partitions)] });
    client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 120_000, refusals: 'return' });
    await client.createLedgers([{ code: 'EUR', scale: 2, autoOpen: true, defaultMinBalance: null }]);
    for (let i = 0; i < 3; i++) await pay();
    await rowCount();
    await cluster.stop(0);
    await admin.query('CREATE DATABASE replica TEMPLATE live');
    await cluster.restart(0);
    for (let i = 0; i < 7; i++) await pay();
  });

  afterAll(async () => {
    await client.close();
    await cluster.close();
    await admin.end();
    await postgres.stop();
  });

  it.each([
    ['a statement', statement],
    ['SQL', rowCount],
  ])('%s is never wrong, and the rows return without a new write', async (_name, read: () => Promise<unknown>) => {
    /** The node may refuse a read while the projection reconnects. */
    async function firstAnswer() {
      let answer: unknown;
      await cluster.node(0).until('an answer', 120_000, async () => {
        answer = await read().catch((error: unknown) =>
          expect(error).toHaveProperty('reason', expect.stringMatching(/^PROJECTION_/)),
        );
        return answer !== undefined;
      });
      return answer;
    }
    const before = await firstAnswer();
    await failOver();
    expect(await firstAnswer()).toEqual(before);
  });
});
