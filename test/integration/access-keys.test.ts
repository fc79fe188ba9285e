/** Tests `ledger token` against a real node. */
import { LedgerClient } from '../../src/client';
import { ledger } from '../cli/ledger/run-command';
import { DevNode } from '../support/dev-node';
import { fullPolicy } from '../support/policy-access';

let node: DevNode;
let root = '';

beforeAll(async () => {
  node = await DevNode.start();
});

afterAll(async () => {
  expect(node.unexpectedErrors()).toEqual([]);
  expect(await node.stop()).toBe(0);
});

const run = (...args: string[]) =>
  ledger(['--addr', node.rpc, '--timeout', '60s', ...args], { environment: { LEDGER_ACCESS_TOKEN: root } });

test('the first key must be root, which can administer the cluster', async () => {
  expect(await run('token', 'create', 'shop')).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining('ledger token create root'),
  });
  root = (await run('token', 'create', 'root')).stdout.trim();
  expect((await run('token', 'revoke', 'root')).stderr).toMatch(/^ledger: last_admin_key/);
});

test('a key is shown once, alone on stdout, and listed by its name until it is revoked', async () => {
  const created = await run('token', 'create', 'shop');
  expect(created.exitCode).toBe(0);
  expect(created.stdout).toMatch(/^lnkey_[\w-]{43}\n$/);
  expect((await run('token', 'create', 'till', '--output', 'json')).json()).toEqual([
    { name: 'till', key: expect.stringMatching(/^lnkey_/) as string },
  ]);
  const again = await run('token', 'create', 'shop');
  expect(again).toMatchObject({ exitCode: 1, stdout: '' });
  expect(again.stderr).toMatch(/^ledger: access_key_exists/);

  expect((await run('token', 'revoke', 'shop')).exitCode).toBe(0);
  const [listed] = (await run('token', 'list', '--output', 'json')).json();
  expect(listed).toMatchObject({
    keys: [
      { name: 'root', createdBy: '' },
      { name: 'till', createdBy: 'root' },
    ],
  });
  expect(JSON.stringify(listed)).not.toContain('lnkey_');
  expect((await run('token', 'revoke', 'shop')).stderr).toMatch(/^ledger: access_key_not_found/);
});

test('records written with a key show its name everywhere', async () => {
  const key = (await run('token', 'create', 'desk')).stdout.trim();
  const admin = await LedgerClient.connect({
    addresses: [node.rpc],
    accessToken: root,
    timeoutMs: 60_000,
    refusals: 'return',
  });
  await admin.setAccessPolicy(`${fullPolicy('root')}g, desk, root`).finally(() => admin.close());
  const request_id = '7d1f3f1c-58b2-4b0e-9d5e-0f6f3f0a2b11';
  const response = await fetch(`http://${node.http}/api/v1/transfers`, {
    method: 'POST',
    headers: { authorization: `Bearer ${key}` },
    body: JSON.stringify({ from: 'Carol', to: 'Dave', amount: '0.50', request_id }),
  });
  expect(response.status).toBe(201);
  await run('transfer', 'Carol', 'Dave', '1', '--ledger', 'USD', '--id', 'of-root');

  const [found] = (await run('lookup', request_id, '--output', 'json')).json();
  expect(found).toMatchObject({ subject: 'desk' });
  expect((await run('lookup', request_id)).stdout).toMatch(/asked for by +desk/);
  expect((await run('lookup', 'of-root', '--output', 'json')).json()[0]).toMatchObject({ subject: 'root' });
  const view = await (
    await fetch(`http://${node.http}/api/v1/transfers/${request_id}`, { headers: { authorization: `Bearer ${key}` } })
  ).json();
  expect(view).toMatchObject({ subject: 'desk' });
  const from = String(found!['offset']);
  const records = (await run('consume', '--from', from, '--output', 'json')).json();
  expect(records.map(({ subject }) => subject)).toEqual(['desk', 'root']);
});
