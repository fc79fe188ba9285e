/** Tests `ledger policy` against a real node. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ledger } from '../cli/ledger/run-command';
import { DevNode } from '../support/dev-node';

let node: DevNode;
let folder: string;

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'policy-'));
  node = await DevNode.start();
});

afterAll(async () => {
  rmSync(folder, { recursive: true });
  expect(node.unexpectedErrors()).toEqual([]);
  expect(await node.stop()).toBe(0);
});

const run = (...args: string[]) => ledger(['--addr', node.rpc, '--timeout', '60s', ...args]);

async function set(policy: string, ...flags: string[]): Promise<Awaited<ReturnType<typeof run>>> {
  const file = join(folder, 'policy.csv');
  writeFileSync(file, policy);
  return run(...flags, 'policy', 'set', file);
}

async function get(path: string, key?: string): Promise<number> {
  const headers = key === undefined ? {} : { authorization: `Bearer ${key}` };
  const response = await fetch(`http://${node.http}${path}`, { headers });
  await response.text();
  return response.status;
}

test('a policy that would lock out every caller is refused, and a valid one applies at once', async () => {
  expect((await run('policy', 'get')).stderr).toContain('There is no policy.');
  expect(await set('p, root, *, read\n')).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining('gives no one "admin"'),
  });
  expect(await set('p, root, *, admin\n')).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining('ledger token create root'),
  });
  expect((await set('p, root, *, amdin\n')).stderr).toContain('unknown action "amdin"');
  expect(await get('/api/v1/accounts')).toBe(200);

  const root = (await run('token', 'create', 'root')).stdout.trim();
  const clerk = (await run('--access-token', root, 'token', 'create', 'clerk')).stdout.trim();
  expect((await set('p, root, *, admin\np, clerk, *, read\n', '--access-token', root)).exitCode).toBe(0);
  expect(await get('/api/v1/accounts')).toBe(401);
  expect(await get('/api/v1/accounts', 'lnkey_unknown')).toBe(401);
  expect(await get('/api/v1/accounts', clerk)).toBe(200);
  expect(await get('/api/v1/accounts', root)).toBe(403);
  expect((await run('policy', 'get')).stderr).toContain('This server needs a token from its clients');

  expect((await run('--access-token', root, 'policy', 'remove')).exitCode).toBe(0);
  expect([
    await get('/api/v1/accounts'),
    await get('/api/v1/accounts', clerk),
    await get('/api/v1/accounts', root),
  ]).toEqual([401, 403, 200]);
});
