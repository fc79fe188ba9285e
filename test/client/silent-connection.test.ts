/** A connection on which nothing arrives is replaced, unless its node is just as slow on a new one. */
import { setTimeout as sleep } from 'node:timers/promises';
import { type LedgerClient } from '../../src/client';
import { Directory } from '../../src/client/transport/directory';
import { OpenCalls } from '../../src/client/transport/open-calls';
import { ClientProxy } from '../support/client-proxy';
import { eventually } from '../support/until';
import { InMemoryCluster } from './in-memory-cluster';

const PAYMENT = { debitAccount: 'a', creditAccount: 'b', amount: '1', ledger: 'USD' };

let cluster: InMemoryCluster;
let client: LedgerClient<'return'>;
let proxy: ClientProxy;
let teardowns: jest.SpyInstance;

beforeEach(async () => {
  cluster = await InMemoryCluster.start(2);
  proxy = new ClientProxy();
  proxy.target = cluster.api(0).address;
  await proxy.listen();
  const { address } = proxy;
  cluster.advertised.set('node-1', address);
  cluster.hidden.add('node-2');
  client = await cluster.connect({ addresses: [address], attemptTimeoutMs: 500 });
  teardowns = jest.spyOn(OpenCalls.prototype, 'failAll');
  for (const socket of proxy.clients) socket.cork();
});

afterEach(async () => {
  jest.restoreAllMocks();
  await client.close();
  proxy.close();
  await cluster.close();
});

test.each(['transfer', 'transaction'])('a %s is completed once, on a new connection', async (kind) => {
  const outcome = await (kind === 'transfer' ? client.transfer(PAYMENT) : client.transaction({ transfers: [PAYMENT] }));
  expect([outcome.result, cluster.shared.posted('b')]).toEqual(['ok', '1.00']);
  expect(teardowns).toHaveBeenCalledTimes(1);
});

test.each(['is as slow', 'reaches another node'])('the connection is kept if a new one %s', async (situation) => {
  if (situation === 'is as slow') proxy.onClient = (socket) => socket.cork();
  else proxy.target = cluster.api(1).address;
  const before = proxy.clients.size;
  const outcome = client.transaction({ transfers: [PAYMENT] });
  await eventually('a new connection', () => proxy.clients.size > before);
  await sleep(1_500);
  for (const socket of proxy.clients) socket.uncork();
  expect((await outcome).result).toBe('ok');
  expect(teardowns).not.toHaveBeenCalled();
});

test.each(['transfer', 'transaction'])('a %s with a short timeout starts the check itself', async (kind) => {
  // Otherwise, it is an unanswered refresh that starts the check.
  jest.spyOn(Directory.prototype, 'refresh').mockResolvedValue(undefined);
  const options = { timeoutMs: 4_500 };
  await Promise.allSettled([
    kind === 'transfer' ? client.transfer(PAYMENT, options) : client.transaction({ transfers: [PAYMENT] }, options),
  ]);
  await eventually('the end of the connection', () => teardowns.mock.calls.length > 0);
  expect(cluster.shared.posted('b')).toBe('1.00');
});
