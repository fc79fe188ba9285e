import { execFile } from 'node:child_process';
import { resolve } from 'node:path';
import { promisify } from 'node:util';
import { startTemporaryNode, type TemporaryNode } from '../../src/client';
import { HttpTestServer } from '../support/api-servers';
import { SingleNodePort } from '../support/single-node-port';
import { testSize } from '../support/test-size';

const DAY_MS = 86_400_000;
const SERVER = resolve(__dirname, '../../dist/cli/ledger-node.js');

function start(server: string, ...flags: string[]): Promise<TemporaryNode> {
  // The server would refuse this directory, so it starts only if the variable is withheld.
  const variables = { LEDGER_TEST_SERVER: server, LEDGER_NODE_DATA_DIR: 'real-data' };
  const environment = jest.replaceProperty(process, 'env', { ...process.env, ...variables });
  return startTemporaryNode({ flags }).finally(() => environment.restore());
}

describe.each([4, 1].slice(0, testSize(1, 2)))('a temporary node with %i partitions', (partitions) => {
  let node: TemporaryNode;

  beforeAll(async () => {
    node = await start(SERVER, '--database-url=off', `--partitions=${partitions}`);
  });

  afterAll(async () => {
    await node.stop();
    await expect(fetch(`${node.url}/healthz`)).rejects.toThrow();
  });

  test('resets a daily limit at midnight, also for reads and dry runs', async () => {
    const { client } = node;
    const payment = { debitAccount: 'card', creditAccount: 'shop', amount: '50', ledger: 'USD' };
    await node.advanceClock(new Date('2090-03-01T22:00:00+01:00'));
    const spendingLimits = [{ per: 'day', amount: '50', timeZone: 'Europe/Berlin' } as const];
    await client.openAccounts([{ name: 'card', ledger: 'USD', spendingLimits }]);
    expect((await client.transfer(payment)).result).toBe('ok');
    await expect(client.transfer(payment)).rejects.toMatchObject({ result: 'spending_limit_exceeded' });
    const midnight = new Date('2090-03-02T00:00:00+01:00');
    expect(await node.advanceClock(midnight)).toEqual(midnight);
    expect((await client.account('card')).account.spendingLimits).toMatchObject([{ amountLeft: '50.00' }]);
    expect(await client.dryRun({ transfers: [payment] })).toMatchObject({ transfers: [{ result: 'ok' }] });
    expect((await client.transfer(payment)).result).toBe('ok');
  });

  test('has released both sides of expired holds when the clock has moved', async () => {
    const { client } = node;
    const hotels = ['a', 'b', 'c', 'd', 'e'];
    for (const id of hotels)
      await client.hold({
        id,
        debitAccount: 'guest',
        creditAccount: id,
        amount: '1',
        ledger: 'USD',
        timeoutMs: 7 * DAY_MS,
      });
    await node.advanceClock(6 * DAY_MS);
    expect((await client.balance('guest')).debitsPending).toBe('5.00');
    await node.advanceClock(DAY_MS);
    for (const balance of (await client.balances(['guest', ...hotels])).balances)
      expect(balance).toMatchObject({ debitsPending: '0.00', creditsPending: '0.00' });
    await expect(client.post('a')).rejects.toMatchObject({ result: 'pending_transfer_expired' });
  });

  test.each([new Date('2020-01-01'), 100 * 365 * DAY_MS])('refuses to move its clock by or to %p', (step) =>
    expect(node.advanceClock(step)).rejects.toThrow('only forward'),
  );

  test('has a client whose results can be written as JSON', async () => {
    const { client } = node;
    const userData = 2n ** 64n - 1n;
    const opened = await client.openAccounts([{ name: 'json', ledger: 'USD', userData }]);
    const leg = { id: 'leg', debitAccount: 'json', creditAccount: 'shop', amount: '1', ledger: 'USD', userData };
    await client.transaction({ id: 'order', transfers: [leg] });
    await client.hold({ ...leg, id: 'hold' });
    for (const result of [
      await client.account('json'),
      await client.listAccounts(),
      await client.getTransfer('leg'),
      await client.getTransaction('order'),
      await client.labelTransfer('leg', { seen: 'yes' }),
      await client.listHolds('json'),
    ])
      expect(JSON.stringify(result)).toContain(`"userData":"${userData}"`);
    for (const result of [opened, await client.accountHandles(['json'])])
      expect(JSON.stringify(result)).toContain(`"handle":"${opened[0]!.handle}"`);
  });

  test('can be watched by many streams without a warning', async () => {
    const program = `
      require('./dist/client').LedgerClient.connect({ addresses: ['${node.address}'], timeoutMs: 60000 }).then(async (client) => {
        await client.openAccounts([{ name: 'watched', ledger: 'USD' }]);
        await Promise.all(Array.from({ length: 12 }, () => client.watchBalances(['watched']).next()));
        await client.close();
      })`;
    expect((await promisify(execFile)(process.execPath, ['-e', program])).stderr).toBe('');
  });
});

test('the helper says why it has no node', async () => {
  await expect(start('no-such-server')).rejects.toThrow('npm install');
  await expect(start(SERVER, '--no-such-flag')).rejects.toThrow('--no-such-flag');
});

test('a server without --dev does not move its clock', async () => {
  const server = await new HttpTestServer(new SingleNodePort()).listen();
  try {
    const response = await fetch(`${server.url}/api/v1/dev/clock`, { method: 'POST', body: '{"advance_ms": 1}' });
    expect([response.status, await response.text()]).toEqual([404, expect.stringContaining('--dev')]);
  } finally {
    await server.close();
  }
});
