/** Checks that no output shows a secret unless an option explicitly requests it. */
import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '../../src/bench/free-ports';
import { NodeProcess } from '../../src/bench/node-process';
import { LedgerClient } from '../../src/client';
import { Keyring } from '../../src/discovery/keyring';
import { parseDatabase } from '../../src/node/config/node-config';
import { mergeSources } from '../../src/node/config/sources';
import { ledger } from './ledger/run-command';
import { runCommand } from './node-command';

const SECRET = 's3cretS3cret';
const folder = mkdtempSync(join(tmpdir(), 'ledger-secrets-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const withoutSecret = expect.not.stringContaining(SECRET.slice(0, 6)) as string;
const failureWithoutSecret = expect.objectContaining({ message: withoutSecret }) as Error;

test('lists, the log and dump hide the secrets of webhooks and the hashes of keys', async () => {
  const [rpc, gossip, http] = (await freePorts(3)).map((port) => `127.0.0.1:${port}`) as [string, string, string];
  const flags = ['--database-url', 'off', '--webhook-allow', '127.0.0.1', '--log-level', 'debug'];
  const node = new NodeProcess('node-1', { rpc, gossip, http }, folder, flags, { first: ['--bootstrap'], again: [] });
  const secrets = [SECRET];
  node.start();
  try {
    await node.untilReady(60_000);
    const client = await LedgerClient.connect({ addresses: [rpc], timeoutMs: 60_000, refusals: 'return' });
    secrets.push((await client.createWebhook('shop', `http://${http}/in?code=${SECRET}`)).replace('whsec_', ''));
    for (const command of ['webhook list', 'webhook describe shop', '--output json webhook list']) {
      const args = ['--addr', rpc, ...command.split(' ')];
      expect((await ledger(args)).stdout).toContain('/in?code=***');
      expect((await ledger([...args, '--full-urls'])).stdout).toContain(SECRET);
    }
    expect(await (await fetch(`http://${http}/api/v1/webhooks`)).text()).toContain('/in?code=***');
    expect(await (await fetch(`http://${http}/api/v1/webhooks?full_urls=true`)).text()).toContain(SECRET);
    const key = await client.createAccessKey('root');
    secrets.push(createHash('sha256').update(key).digest('base64'));
    await client.close();
    await node.stop();
  } finally {
    await node.kill9();
  }
  const dump = async (...more: string[]): Promise<string> =>
    (await runCommand(['dump', '--data-dir', node.dataDir, ...more])).stdout;
  const hidden = [await dump(), await dump('--json')];
  const shown = await dump('--show-secrets');
  for (const text of hidden) expect(text).toMatch(/create_webhook.*code=\*\*\*.*secret"?[=:]"\*\*\*"/);
  for (const secret of secrets) {
    for (const text of [...hidden, node.log()]) expect(text).not.toContain(secret);
    expect(shown).toContain(secret);
  }
}, 240_000);

test.each([
  `app:${SECRET}@db/books`,
  `mysql://app@db/books?password=${SECRET}`,
  `Host=db;Password=${SECRET}`,
  `postgres://app:a/b?${SECRET}@db/books`,
  `postgres://db/books?password=a&${SECRET}`,
])('the error for the database URL %s does not quote its password', (url) => {
  expect(() => parseDatabase(url)).toThrow(failureWithoutSecret);
});

test('errors in files name the place, and do not quote the content', async () => {
  const file = join(folder, 'node.yaml');
  writeFileSync(file, `node-name: a\ndatabase-url: "postgres://app:${SECRET}\n`);
  expect(() => mergeSources({}, {}, file)).toThrow(failureWithoutSecret);
  expect(() => mergeSources({}, {}, file)).toThrow(/not valid YAML at line \d/);
  mkdirSync(join(folder, 'ledger-node'));
  writeFileSync(join(folder, 'ledger-node', 'contexts.json'), `{"prod": {"accessToken": ${SECRET}}}`);
  const listed = await ledger(['context', 'list'], { environment: { XDG_CONFIG_HOME: folder } });
  expect(listed).toMatchObject({ exitCode: 2, stderr: withoutSecret });
});

test('a secret in the wrong place is not repeated', async () => {
  for (const args of [[`--acces-token=${SECRET}`], ['--access-token-file', `lnkey_${SECRET}`]]) {
    expect(await ledger([...args, 'status'])).toMatchObject({ exitCode: 2, stderr: withoutSecret });
  }
  expect(await runCommand([`postgres://app:${SECRET}@db/books`])).toMatchObject({ code: 2, stderr: withoutSecret });
  await expect(Keyring.fromFile(`${SECRET.padEnd(43, 'A')}=`)).rejects.toThrow(failureWithoutSecret);
});
