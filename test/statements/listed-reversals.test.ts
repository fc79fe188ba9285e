/** An account's newest page finds reversals among its own rows, and every other page searches for them. Both must agree. */
import { resolve } from 'node:path';
import { LedgerClient } from '../../src/client';
import { startTemporaryNode, type TemporaryNode } from '../../src/client/temporary-node';
import { fetch } from '../api/http/documented-fetch';
import { start, type TestPostgres } from '../support/postgres';

const MINUTES = 300_000;
const WALLETS = ['a', 'b', 'c', 'd'];
const LABELS = { note: 'a "b", \\ é' };

let postgres: TestPostgres;
let node: TemporaryNode;

async function get(path: string, key?: string): Promise<any> {
  const response = await fetch(
    `${node.url}/api/v1/${path}`,
    key ? { headers: { authorization: `Bearer ${key}` } } : {},
  );
  expect(response.status).toBe(200);
  return response.json();
}

async function writeRefunds(from: string, to: string): Promise<void> {
  const { client } = node;
  const [id, accounts] = [`${from}\t,"${to}\tt`, { debitAccount: from, creditAccount: to }];
  const outcomes = [
    await client.transfer({ id, ...accounts, amount: '5', labels: LABELS }),
    await client.reverse(id, { id: `${id} first`, amount: '1' }),
    await client.hold({ id: `${id} hold`, ...accounts, amount: '3' }),
    await client.post(`${id} hold`, { id: `${id} post` }),
    await client.reverse(`${id} post`, { id: `${id} returned` }),
    await client.reverse(id, { id: `${id} second`, amount: '2' }),
    await client.reverse(`${id} second`, { id: `${id} undone` }),
  ];
  expect(outcomes.filter(({ result }) => result !== 'ok')).toEqual([]);
  expect((await client.reverse(id, { id: `${id} refused`, amount: '9' })).result).not.toBe('ok');
}

describe.each([1, 4])('with %i partitions', (partitions) => {
  beforeAll(async () => {
    postgres = await start({ migrated: partitions === 1 });
    process.env['LEDGER_TEST_SERVER'] = resolve(__dirname, '../../dist/cli/ledger-node.js');
    node = await startTemporaryNode({ flags: ['--partitions', String(partitions), '--database-url', postgres.url] });
    await node.client.createLedgers([{ code: 'EUR', scale: 2 }]);
    await node.client.openAccounts(WALLETS.map((name) => ({ name, ledger: 'EUR', minBalance: null })));
    for (const other of WALLETS.slice(1)) await Promise.all([writeRefunds('a', other), writeRefunds(other, 'a')]);
  }, MINUTES);

  afterAll(async () => {
    await node?.stop();
    await postgres?.stop();
  }, MINUTES);

  test.each(['', '&result=any'])('the newest page is the end of the whole list%s', async (filter) => {
    for (const account of WALLETS) {
      const { transfers: all } = await get(`transfers?account=${account}${filter}`);
      for (const size of [3, 7, 100]) {
        const { transfers } = await get(`transfers?account=${account}${filter}&newest_first=true&page_size=${size}`);
        expect(transfers).toEqual(all.toReversed().slice(0, size));
      }
    }
  });

  test('a payment has its texts and reversals, on the newest page and in a search by label', async () => {
    for (const query of ['account=b&newest_first=true', `label=${encodeURIComponent(`note=${LABELS.note}`)}`]) {
      const { transfers } = await get(`transfers?${query}`);
      for (const id of ['a\t,"b\tt', 'b\t,"a\tt'])
        expect(transfers.filter((transfer: any) => transfer.id === id)).toMatchObject([
          { labels: LABELS, reversed_by: [`${id} first`, `${id} second`] },
        ]);
    }
  });

  // This comes last, because the first key makes every later request need one.
  test('only the payments of an authenticated caller have a subject', async () => {
    const accessToken = await node.client.createAccessKey('root');
    const root = await LedgerClient.connect({ addresses: [node.address], accessToken, timeoutMs: MINUTES });
    try {
      await root.transfer({ debitAccount: 'a', creditAccount: 'b', amount: '1' });
      const { transfers } = await get('transfers?account=a&newest_first=true&page_size=2', accessToken);
      expect(transfers).toMatchObject([{ subject: 'root' }, { subject: null }]);
    } finally {
      await root.close();
    }
  });
});
