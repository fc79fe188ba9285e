/** Tests addresses at which a node of a different cluster responds. */
import { LedgerClient } from '../../src/client';
import { InMemoryCluster } from './in-memory-cluster';
import { eventually } from '../support/until';

const pay = { debitAccount: 'A', creditAccount: 'B', amount: '1', ledger: 'USD' };

let home;
let other;
let warned;

beforeEach(async () => {
  warned = jest.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
  home = await InMemoryCluster.start(3);
  other = await InMemoryCluster.start(1);
  other.shared.info.clusterId = 'f'.repeat(32);
  await other.api(0).die();
  await other.api(0).listen();
});

afterEach(async () => {
  warned.mockRestore();
  await Promise.all([home.close(), other.close()]);
});

/** Replaces a server of this cluster with a server of another cluster at the same address. */
async function replace(api) {
  await api.die();
  const [stranger] = other.apis;
  await stranger.die();
  stranger.address = api.address;
  await stranger.listen();
}

test('a client that is connected writes nothing to a cluster that takes over an address', async () => {
  const client = await home.connect({ refreshIntervalMs: 20 });
  expect(client.clusterId).toBe(home.shared.info.clusterId);
  let done = 0;
  let stop = false;
  const writers = Array.from({ length: 8 }, async () => {
    while (!stop) {
      expect(await client.transfer(pay)).toMatchObject({ result: 'ok' });
      done += 1;
      await client.produce('x', { atLeastOnce: true });
    }
  });
  await eventually('some transfers', () => done > 100);
  home.leader = 'node-2';
  await replace(home.api(0));
  await eventually('the client to notice', () => warned.mock.calls.length > 0);
  const before = done;
  await eventually('more transfers', () => done > before + 100);
  stop = true;
  await Promise.all(writers);
  expect(home.shared.posted('B')).toBe(`${done}.00`);
  expect([other.api(0).writes, other.api(0).reads]).toEqual([0, 0]);
  // The client warns once, and status() reports the problem for as long as it lasts.
  const said = expect.stringContaining(`${home.api(0).address} belongs to cluster ffff`);
  expect(warned.mock.calls).toEqual([[said, { type: 'LedgerClientWarning', code: 'OTHER_CLUSTER' }]]);
  const shown = (await client.status()).find(({ address }) => address === home.api(0).address);
  expect(shown).toMatchObject({ error: { reason: 'OTHER_CLUSTER', message: expect.stringContaining('ffff') } });
  await client.close();
});

test('without any server of its own cluster a write fails, and certainly did not happen', async () => {
  const client = await home.connect({ refreshIntervalMs: 20 });
  await Promise.all([home.api(1).die(), home.api(2).die()]);
  await replace(home.api(0));
  // Let the client notice the lost connection first. Until it does, anything written to the connection has an unknown
  // outcome.
  await eventually('the client to notice', () => warned.mock.calls.length > 0);
  const refusal = await client.transfer(pay, { timeoutMs: 1_000 }).catch((error) => error);
  expect(refusal).toMatchObject({ code: 'UNAVAILABLE', outcomeUnknown: false });
  expect(other.api(0).writes).toBe(0);
  await client.close();
});

test('addresses of two clusters are refused unless the cluster is specified', async () => {
  const addresses = [...other.addresses, ...home.addresses];
  const refusal = await LedgerClient.connect({ addresses, refusals: 'return' }).catch((error) => error);
  expect(refusal).toMatchObject({ reason: 'OTHER_CLUSTER' });
  expect(refusal.message).toContain(`${other.addresses[0]} to ${'f'.repeat(32)}`);
  const client = await LedgerClient.connect({ addresses, clusterId: home.shared.info.clusterId, refusals: 'return' });
  expect(await client.transfer(pay)).toMatchObject({ result: 'ok' });
  expect(home.shared.posted('B')).toBe('1.00');
  expect(other.api(0).writes).toBe(0);
  await client.close();
});
