import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { Client } from 'pg';
import { startTemporaryNode, type TemporaryNode } from '../../src/client/temporary-node';
import { start, type TestPostgres } from '../support/postgres';
import { until } from '../support/until';

const ROOT = resolve(__dirname, '../..');
const QUERY = /paid twice.*?```sql(.*?)```/s.exec(readFileSync(`${ROOT}/docs/older-releases.md`, 'utf8'))![1]!;

let postgres: TestPostgres;
let node: TemporaryNode<'return'>;
let sql: Client;

afterAll(async () => {
  await sql?.end();
  await node?.stop();
  await postgres?.stop();
});

test('the query of the upgrade guide lists the clearings that were paid twice', async () => {
  postgres = await start();
  process.env['LEDGER_TEST_SERVER'] = `${ROOT}/dist/cli/ledger-node.js`;
  node = await startTemporaryNode({ flags: ['--database-url', postgres.url], refusals: 'return' });
  const { client } = node;
  const cards = { less: '30', equal: '50', once: '50' };
  await client.createLedgers([{ code: 'EUR', scale: 2 }]);
  await client.openAccounts(
    [...Object.keys(cards), 'scheme'].map((name) => ({ name, ledger: 'EUR', minBalance: null })),
  );
  for (const [card, amount] of Object.entries(cards)) {
    const payment = { debitAccount: card, creditAccount: 'scheme', amount: '50' };
    await client.hold({ ...payment, id: `hold ${card}` });
    await client.void(`hold ${card}`);
    if (card !== 'once') await client.transfer({ ...payment, id: `transfer ${card}`, force: true });
    await client.post(`hold ${card}`, { id: `post ${card}`, amount, force: true });
  }
  await until('the projection', async () =>
    (await (await fetch(`${node.url}/api/v1/transfers`)).text()).includes('post once'),
  );
  sql = new Client(postgres.url);
  await sql.connect();
  expect((await sql.query(QUERY)).rows).toMatchObject([
    { post: 'post equal', transfer: 'transfer equal' },
    { post: 'post less', transfer: 'transfer less' },
  ]);
});
