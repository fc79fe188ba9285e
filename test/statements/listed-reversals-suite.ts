/** An account's newest page finds reversals among its own rows, and every other page searches for them. Both must agree. */
import { fetch } from '../api/http/documented-fetch';
import { keys, node, root } from './statements-node';

const WALLETS = ['e', 'f', 'g', 'h'];
const LABELS = { note: 'a "b", \\ é' };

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

export function listedReversalTests(): void {
  beforeAll(async () => {
    await node.client.openAccounts(WALLETS.map((name) => ({ name, ledger: 'EUR', minBalance: null })));
    for (const other of WALLETS.slice(1)) await Promise.all([writeRefunds('e', other), writeRefunds(other, 'e')]);
  });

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
    for (const query of ['account=g&newest_first=true', `label=${encodeURIComponent(`note=${LABELS.note}`)}`]) {
      const { transfers } = await get(`transfers?${query}`);
      for (const id of ['e\t,"g\tt', 'g\t,"e\tt'])
        expect(transfers.filter((transfer: any) => transfer.id === id)).toMatchObject([
          { labels: LABELS, reversed_by: [`${id} first`, `${id} second`] },
        ]);
    }
  });
}

export async function listedSubjects(): Promise<void> {
  await root.transfer({ debitAccount: 'e', creditAccount: 'g', amount: '1' });
  const { transfers } = await get('transfers?account=e&newest_first=true&page_size=2', keys['root']);
  expect(transfers).toMatchObject([{ subject: 'root' }, { subject: null }]);
}
