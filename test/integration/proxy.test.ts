/** A cluster with four partitions, of which callers reach only one follower: at a forwarded port, or through nginx. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type NodeProcess } from '../../src/bench/node-process';
import { onlineBackup } from '../../src/cli/offline/online-backup';
import { LedgerClient } from '../../src/client';
import { type CommandResult, ledger } from '../cli/ledger/run-command';
import { CHROMIUM, openBrowser } from '../console/browser';
import { describeUnless, missingProgram, testUnless } from '../support/optional-tests';
import { start, type TestPostgres } from '../support/postgres';
import { SLOW_HEARTBEATS } from '../support/slow-heartbeats';
import { HiddenCluster } from './proxy/hidden-cluster';
import { NGINX, type Nginx, startNginx } from '../../bench/load/nginx';

const TIMEOUT_MS = 60_000;
const NAMES = ['node-1', 'node-2', 'node-3'];
const cluster = new HiddenCluster();
let postgres: TestPostgres;
let follower: NodeProcess;
let admin: LedgerClient<'return'>;
let browser: Awaited<ReturnType<typeof openBrowser>> | undefined;

function connect(address: string): Promise<LedgerClient<'return'>> {
  return LedgerClient.connect({ addresses: [address], timeoutMs: TIMEOUT_MS, refusals: 'return' });
}

async function run(address: string, line: string, stdin = ''): Promise<CommandResult> {
  const result = await ledger(['--addr', address, '--timeout', '60s', ...line.split(' ')], {
    stdin,
  });
  if (result.exitCode !== 0) throw new Error(`ledger ${line} failed: ${result.stdout}${result.stderr}`);
  return result;
}

async function firstOf<T>(items: AsyncIterable<T>): Promise<T> {
  for await (const item of items) return item;
  throw new Error('The stream ended without an item.');
}

beforeAll(async () => {
  postgres = await start();
  await cluster.start(
    ['--partitions', '4', '--http-allowed-hosts', 'ledger.example', ...SLOW_HEARTBEATS],
    postgres.url,
  );
  follower = cluster.nodes[1]!;
  admin = await connect(follower.addresses.rpc);
  await follower.until('three voters everywhere, and the projection', 2 * TIMEOUT_MS, async () => {
    const [members, { partitions }, servers] = await Promise.all([admin.members(), admin.partitions(), admin.status()]);
    return (
      members.every(({ suffrage }) => suffrage === 'voter') &&
      partitions.every(({ moving, nodes }) => !moving && nodes.length === 3) &&
      servers.some(({ status }) => status?.projection === 'running')
    );
  });
  await admin.createLedgers([{ code: 'EUR', scale: 2, autoOpen: true, defaultMinBalance: null }]);
  await admin.openAccounts(['bank', 'shop'].map((name) => ({ name, ledger: 'EUR', minBalance: null })));
});

afterAll(async () => {
  await browser?.close();
  await admin?.close();
  await cluster.close();
  await postgres?.stop();
});

function clientTests(id: string, address: () => string): void {
  let client: LedgerClient<'return'>;
  beforeAll(async () => {
    client = await connect(address());
  });
  afterAll(() => client.close());

  test('the client pays, reads and watches', async () => {
    const payment = { debitAccount: id, amount: '1', ledger: 'EUR' };
    const transfers = Array.from({ length: 20 }, (_, i) => ({ ...payment, creditAccount: `${id}:${i}` }));
    const outcomes = await Promise.all(transfers.map((transfer) => client.transfer(transfer)));
    expect(outcomes.map(({ result }) => result)).toEqual(transfers.map(() => 'ok'));
    expect(await client.balance(id)).toMatchObject({ posted: '-20.00' });
    expect((await firstOf(client.watchBalances([id]))).balances).toHaveLength(1);
    expect((await client.listTransfers({ account: id })).transfers).toHaveLength(20);
    await expect(client.balance('nobody')).rejects.toMatchObject({ reason: 'ACCOUNT_NOT_FOUND' });
  });

  test('a stream carries more than the default body limit of nginx, and a group consumes it', async () => {
    await client.createStream(id);
    // A stream of values is not retried, so it must not start before the new partition has a leader.
    await client.stream(id).produce('first', { idempotencyKey: 'first' });
    const values = Array.from({ length: 24 }, () => 'x'.repeat(65_536));
    const offsets: number[] = [];
    for await (const { offset } of client.stream(id).produceAll(values)) offsets.push(offset);
    expect(offsets).toEqual(values.map((_, i) => i + 1));
    expect(await firstOf(client.stream(id).join('billing'))).toMatchObject({ offset: 0 });
  });

  test('a call for a named node gets the answer or the error of that node', async () => {
    for (const { name, nodeId } of await client.members())
      expect(await client.head(name, { partition: 2 })).toMatchObject({ nodeId, group: 2 });
    const index = await client.takeSnapshot('node-3');
    const third = (await client.status()).find(({ status }) => status?.nodeName === 'node-3');
    expect(third?.status?.groups[0]?.snapshotIndex).toBe(index);
    await expect(client.sql('SELECT 1', { server: 'node-3' })).rejects.toMatchObject({
      reason: 'PROJECTION_UNAVAILABLE',
    });
  });
}

function commandTests(id: string, address: () => string): void {
  test('keys shows every node', async () => {
    const keys = (await run(address(), 'keys')).json()[0]!['keys'] as { name: string; publicKey: string }[];
    expect(keys.map(({ name }) => name).sort()).toEqual(NAMES);
    expect(new Set(keys.map(({ publicKey }) => publicKey)).size).toBe(3);
  });

  test('commands of every kind succeed', async () => {
    const file = join(cluster.folder, `${id}.csv`);
    writeFileSync(file, `id,from,to,amount,ledger\n${id}-row,bank,shop,1,EUR\n`);
    await run(address(), 'produce', 'first\nsecond\n');
    for (const line of [
      `import ${file} --dry-run`,
      `import ${file}`,
      `send 2 --from bank --to shop --id ${id}-send`,
      `reverse-transaction ${id}-send`,
      `proof transfer ${id}-row`,
      'proof checkpoint --node node-1',
      'statement shop',
      'report trial-balance --ledger EUR',
      'export --format hledger --ledger EUR',
      'status --state-hash',
      'webhook list',
      'top --count 1',
    ])
      await run(address(), line);
    let backupBytes = 0;
    for await (const chunk of onlineBackup(address(), () => undefined)) backupBytes += chunk.length;
    expect(backupBytes).toBeGreaterThan(0);
  });
}

async function payInConsole(port: number): Promise<void> {
  browser ??= await openBrowser(['--host-resolver-rules=MAP ledger.example 127.0.0.1', '--no-proxy-server']);
  const page = await browser.newPage();
  try {
    page.setDefaultTimeout(TIMEOUT_MS);
    await page.goto(`http://ledger.example:${port}/#/accounts/bank`);
    await page.getByRole('button', { name: 'New payment' }).click();
    await page.getByLabel('Amount', { exact: true }).fill('2.50');
    await page.getByLabel('To account', { exact: true }).fill('shop');
    await page.keyboard.press('Enter');
    await page.getByRole('button', { name: 'Confirm' }).click();
    await page.getByRole('heading', { name: '2.50 EUR Succeeded' }).waitFor();
  } finally {
    await page.close();
  }
}

describe('through a forwarded port', () => {
  clientTests('port', () => follower.addresses.rpc);
  commandTests('port', () => follower.addresses.rpc);
});

describeUnless(missingProgram(NGINX), 'through nginx', () => {
  const missingBrowser = CHROMIUM === undefined ? 'there is no Chromium on PATH' : undefined;
  let nginx: Nginx;
  beforeAll(async () => {
    nginx = await startNginx([follower], cluster.folder);
  });
  clientTests('nginx', () => nginx.rpc);
  commandTests('nginx', () => nginx.rpc);
  afterAll(() => nginx.stop());

  testUnless(missingBrowser, 'the console makes a payment', () => payInConsole(nginx.httpPort));

  testUnless(
    missingBrowser,
    'the console makes a payment if nginx replaces Host with the address of the node',
    async () => {
      const replaceHost = (text: string): string => text.replace('$http_host', follower.addresses.http);
      const plain = await startNginx([follower], cluster.folder, replaceHost);
      await payInConsole(plain.httpPort).finally(() => plain.stop());
    },
  );
});

describe('with the other nodes out of reach', () => {
  test('SQL is forwarded to the node that has the projection', async () => {
    const client = await connect(cluster.nodes[2]!.addresses.rpc);
    const query = client.sql('SELECT $1::text', { server: 'node-2', parameters: ['a'] });
    expect((await query.finally(() => client.close())).rows).toEqual([['a']]);
  });

  test('writes go on after the leader has stopped', async () => {
    await cluster.nodes[0]!.stop();
    const outcome = await admin.transfer({ debitAccount: 'bank', creditAccount: 'shop', amount: '1' });
    expect(outcome.result).toBe('ok');
    expect((await admin.status()).flatMap(({ status }) => status?.nodeName ?? []).sort()).toEqual(NAMES.slice(1));
  });
});
