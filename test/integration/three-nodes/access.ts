/** Tests access keys, the policy and the subject of a write on each node of a cluster. */
import { randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ledger } from '../../cli/ledger/run-command';
import { cluster } from './running-cluster';

const TIMEOUT_MS = 120_000;
const NODES = [0, 1, 2];

const run = (key: string, ...args: string[]) =>
  ledger(['--addr', cluster.addresses.join(','), '--timeout', '60s', ...args], {
    environment: key === '' ? {} : { LEDGER_ACCESS_TOKEN: key },
  });

/** Uses HTTP, so that the chosen node serves the request. The client library would route it to the leader. */
async function ask(node: number, key: string, path: string, body?: object): Promise<{ status: number; body: any }> {
  const response = await fetch(`http://${cluster.node(node).addresses.http}/api/v1${path}`, {
    method: body === undefined ? 'GET' : 'POST',
    headers: key === '' ? {} : { authorization: `Bearer ${key}` },
    ...(body !== undefined && { body: JSON.stringify(body) }),
  });
  return { status: response.status, body: await response.json() };
}

/** Waits until every node responds to this request with the given status. */
async function untilAll(key: string, path: string, status: number): Promise<void> {
  for (const node of NODES) {
    const what = `status ${status} for ${path}`;
    await cluster.node(node).until(what, TIMEOUT_MS, async () => (await ask(node, key, path)).status === status);
  }
}

async function setPolicy(key: string, ...lines: string[]): Promise<void> {
  const file = join(cluster.folder, 'policy.csv');
  writeFileSync(file, `${lines.join('\n')}\n`);
  expect(await run(key, 'policy', 'set', file)).toMatchObject({ exitCode: 0 });
}

test('access changes made through one node apply on all nodes', async () => {
  const makeKey = async (name: string, key = '') => (await run(key, 'token', 'create', name)).stdout.trim();
  const root = await makeKey('root');
  await setPolicy(
    root,
    'p, root, *, admin',
    'p, root, *, open',
    'p, root, *, read',
    'p, shop, *, transfer',
    'p, shop, *, read',
  );
  await untilAll('', '/accounts', 401);

  const shop = await makeKey('shop', root);
  await untilAll(shop, '/accounts', 200);
  const accounts = ['account', 'open', 'bank', 'Alice', '--ledger', 'USD', '--min-balance', 'none'];
  expect(await run(root, ...accounts)).toMatchObject({ exitCode: 0 });

  // Two of the three nodes forward the write to the leader.
  for (const node of NODES) {
    const id = randomUUID();
    const transfer = { from: 'bank', to: 'Alice', amount: '1.00', request_id: id };
    expect(await ask(node, shop, '/transfers', transfer)).toMatchObject({ status: 201 });
    for (const other of NODES) {
      const { body } = await ask(other, root, `/transfers/${id}`);
      expect([other, body]).toEqual([other, expect.objectContaining({ subject: 'shop' })]);
    }
    expect((await run(root, 'lookup', id)).stdout).toMatch(/asked for by +shop\n/);
  }

  await setPolicy(root, 'p, root, *, admin', 'p, root, *, read');
  await untilAll(shop, '/accounts', 403);
  await untilAll(root, '/accounts', 200);

  expect(await run(root, 'token', 'revoke', 'shop')).toMatchObject({ exitCode: 0 });
  await untilAll(shop, '/accounts', 401);
});
