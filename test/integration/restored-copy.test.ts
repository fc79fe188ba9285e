import { cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Client } from 'pg';
import { freePorts } from '../../src/bench/free-ports';
import { type LedgerClient } from '../../src/client';
import { TIMEOUT_MS, withNode } from '../archive/restored-node';
import { ledger } from '../cli/ledger/run-command';
import { runOffline } from '../offline/run-offline';
import { copyAsImage } from '../support/disk-image';
import { HttpReceiver, type Received } from '../support/http-receiver';
import { NodeInProcess } from '../support/node-in-process';
import { start, type TestPostgres } from '../support/postgres';
import { until } from '../support/until';

const folder = mkdtempSync(join(tmpdir(), 'ledger-copy-'));
const archive = join(folder, 'archive');
const posts: Received[] = [];
const receiver = new HttpReceiver((request) => void posts.push(request));
const pathsOf = (id: string) => posts.filter(({ body }) => body.includes(id)).map(({ path }) => path);
const pay = (client: LedgerClient<'return'>, id: string) =>
  client.transfer({ id, debitAccount: 'bank', creditAccount: 'shop', amount: '999' });
const restore = (name: string, ...flags: string[]) =>
  runOffline(['restore', '--from', archive, '--data-dir', join(folder, name), '--node-name', name, ...flags]);

let postgres: TestPostgres;
let flags: string[];
let pageTokens: { accounts: string; transfers: string };

async function originalsData(): Promise<unknown> {
  const database = new Client(postgres.url);
  await database.connect();
  const { rows } = await database
    .query('SELECT * FROM ledger.checkpoint ORDER BY partition')
    .finally(() => database.end());
  return { rows, objects: readdirSync(archive, { recursive: true }).sort() };
}

beforeAll(async () => {
  await receiver.listen();
  postgres = await start();
  mkdirSync(archive);
  flags = [
    '--webhook-allow',
    '127.0.0.1',
    '--database-url',
    postgres.url,
    '--archive-url',
    archive,
    '--archive-interval',
    '1s',
  ];
  await withNode(folder, 'live', ['--bootstrap', '--partitions', '2', ...flags], async (client) => {
    await client.openAccounts(['bank', 'shop'].map((name) => ({ name, ledger: 'USD', minBalance: null })));
    await client.createWebhook('shop', receiver.url('/live?token=abc'), {
      format: 'events',
      filter: { accounts: ['shop'], ledgers: ['USD'] },
    });
    await Promise.all([pay(client, 'real-1'), pay(client, 'real-2')]);
    await until('the delivery', () => pathsOf('real-').length >= 2);
    await until('the projection', async () => (await client.status())[0]?.status?.projection === 'running');
    pageTokens = {
      accounts: (await client.listAccounts({ pageSize: 1 })).nextPageToken,
      transfers: (await client.listTransfers({ pageSize: 1 })).nextPageToken,
    };
    await until('the archive', async () => (await runOffline(['verify', '--from', archive])).code === 0);
  });
});

afterAll(async () => {
  receiver.close();
  await postgres?.stop();
  rmSync(folder, { recursive: true, force: true });
});

test('a restore posts nothing until an operator resumes the webhook, and health asks for that', async () => {
  const { stdout } = await restore('real');
  expect(stdout).toContain(`webhook "shop" to ${receiver.url('/live?token=***')} is paused`);
  expect(stdout).toContain('--copy');
  await withNode(folder, 'real', ['--webhook-allow', '127.0.0.1', '--database-url', 'off'], async (client) => {
    await pay(client, 'restored-1');
    expect(await client.webhooks()).toMatchObject([{ state: 'paused' }]);
    const advice = async () => (await client.health()).problems.map((problem) => problem.advice).join();
    await until('the warning', async () => (await advice()).includes('ledger webhook resume shop'));
    expect(pathsOf('restored-1')).toEqual([]);
    await client.resumeWebhook('shop');
    await until('the delivery', () => pathsOf('restored-1').length > 0);
  });
});

test("a copy with the original's flags leaves its receiver, its database and its archive alone", async () => {
  const { stdout } = await restore('copy', '--copy');
  expect(stdout).toContain(`--archive-url ${archive}`);
  expect(stdout).toMatch(/webhook "shop" .* is paused/);
  const before = await originalsData();
  await withNode(folder, 'copy', flags, async (client, node) => {
    const run = (...words: string[]) => ledger(['--addr', node.addresses.rpc, '--timeout', '60s', 'webhook', ...words]);
    await pay(client, 'only-a-test');
    await until('both refusals', async () => {
      const { projection = '', archive = '' } = (await client.status())[0]?.status ?? {};
      return projection.includes('--copy') && archive === 'off';
    });
    expect((await client.health()).problems.filter(({ check }) => check === 'archive')).toEqual([]);
    const refused = { reason: 'PAGE_TOKEN_INVALID', message: expect.stringContaining('restore') };
    await expect(client.listAccounts({ pageToken: pageTokens.accounts })).rejects.toMatchObject(refused);
    await expect(client.listTransfers({ pageToken: pageTokens.transfers })).rejects.toMatchObject(refused);

    const updated = await run('update', 'shop', '--url', receiver.url('/test'), '--account', 'bank');
    expect(updated.stderr).toContain('still paused');
    expect(await client.webhooks()).toMatchObject([
      { format: 'events', filter: { accounts: ['bank'], ledgers: ['USD'] } },
    ]);
    const patch = { method: 'PATCH', body: JSON.stringify({ batch_size: 10 }) };
    const answer = await fetch(`http://${node.addresses.http}/api/v1/webhooks/shop`, patch);
    expect(await answer.json()).toEqual({ updated: 'shop' });
    expect(await client.webhooks()).toMatchObject([{ url: receiver.url('/test'), batchSize: 10, state: 'paused' }]);
    await run('resume', 'shop');
    await until('the delivery', async () => (await client.webhooks())[0]!.lag === 0);
    expect(pathsOf('only-a-test')).toEqual(['/test']);

    await run('pause', 'shop');
    await Promise.all([pay(client, 'dropped-1'), pay(client, 'dropped-2')]);
    expect((await run('delete', 'shop')).stderr).toMatch(/dropped (2 undelivered items|at least)/);
  });
  expect(await originalsData()).toEqual(before);
});

test(
  'a copied directory posts, archives and projects nothing, and takes no member, until an operator confirms it',
  async () => {
    const [before, copies] = [await originalsData(), join(folder, 'copies')];
    cpSync(join(folder, 'live'), join(copies, 'live'), { recursive: true });
    await withNode(copies, 'live', flags, async (client, node) => {
      const [rpc = '', gossip = '', http = ''] = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
      const joining = ['--database-url', 'off', '--start-join-addrs', node.addresses.gossip, '--non-voter'];
      const newcomer = new NodeInProcess('new', { rpc, gossip, http }, copies, joining, { first: [], again: [] });
      newcomer.start();
      try {
        await pay(client, 'cloned');
        const causes = async () => (await client.health()).problems.map(({ cause }) => cause);
        const expected = ['node_unconfirmed', 'projection_paused', 'archive_failing'];
        await until('the problems', async () => new Set(await causes()).isSupersetOf(new Set(expected)));
        await until('the newcomer to find nobody', () =>
          newcomer.log().includes('no member of a cluster has answered yet'),
        );
        expect([pathsOf('cloned'), await originalsData()]).toEqual([[], before]);
        expect(await client.members()).toHaveLength(1);

        expect(await runOffline(['confirm', '--data-dir', node.dataDir])).toMatchObject({ code: 0 });
        await until('the delivery', () => pathsOf('cloned').length > 0);
        expect((await client.listTransfers()).transfers.map(({ id }) => id)).toContain('cloned');
        await newcomer.untilReady(TIMEOUT_MS);
        expect(await causes()).not.toContain('node_unconfirmed');
      } finally {
        await newcomer.stop();
      }
    });
  },
  TIMEOUT_MS,
);

test(
  'an image that sees its original archive posts nothing and leaves the database, until it replaces that original',
  async () => {
    const [copies, images] = [join(folder, 'copies'), join(folder, 'images')];
    await copyAsImage(join(copies, 'live'), join(images, 'live'), { host: 'the container of the original' });
    const projectionOf = async (client: LedgerClient<'return'>) => (await client.status())[0]?.status?.projection ?? '';
    await withNode(copies, 'live', flags, async (original, originalNode) => {
      await until('the projection', async () => (await projectionOf(original)) === 'running');
      await withNode(images, 'live', flags, async (image, node) => {
        await pay(image, 'imaged');
        await until(
          'the doubt',
          async () => (await projectionOf(image)).includes('ledger-node confirm'),
          undefined,
          TIMEOUT_MS,
        );
        await originalNode.stop();
        expect(pathsOf('imaged')).toEqual([]);
        expect(await runOffline(['confirm', '--data-dir', node.dataDir])).toMatchObject({ code: 0 });
        await until('the delivery', () => pathsOf('imaged').length > 0, undefined, TIMEOUT_MS);
        expect(await projectionOf(image)).not.toContain('ledger-node confirm');
      });
    });
  },
  TIMEOUT_MS,
);
