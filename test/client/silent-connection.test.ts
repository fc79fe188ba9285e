/** A connection on which nothing arrives is replaced, unless its node is just as slow on a new one. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { type LedgerClient } from '../../src/client';
import { Directory } from '../../src/client/transport/directory';
import { OpenCalls } from '../../src/client/transport/open-calls';
import { eventually } from '../support/until';
import { InMemoryCluster } from './in-memory-cluster';

const PAYMENT = { debitAccount: 'a', creditAccount: 'b', amount: '1', ledger: 'USD' };

let cluster: InMemoryCluster;
let client: LedgerClient;
let proxy: Server;
/** The proxy's sockets to the client. A corked one holds back the responses. */
let sockets: Socket[];
let target: number;
let teardowns: jest.SpyInstance;

beforeEach(async () => {
  cluster = await InMemoryCluster.start(2);
  [sockets, target] = [[], 0];
  proxy = createServer((near) => {
    const far = connect(Number(cluster.api(target).address.split(':')[1]), '127.0.0.1');
    near.on('error', () => far.destroy()).pipe(far);
    far.on('error', () => near.destroy()).pipe(near);
    sockets.push(near);
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  const address = `127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  cluster.advertised.set('node-1', address);
  cluster.hidden.add('node-2');
  client = await cluster.connect({ addresses: [address], attemptTimeoutMs: 500 });
  teardowns = jest.spyOn(OpenCalls.prototype, 'failAll');
  for (const socket of sockets) socket.cork();
});

afterEach(async () => {
  jest.restoreAllMocks();
  await client.close();
  for (const socket of sockets) socket.destroy();
  proxy.close();
  await cluster.close();
});

test.each(['transfer', 'transaction'])('a %s is completed once, on a new connection', async (kind) => {
  const outcome = await (kind === 'transfer' ? client.transfer(PAYMENT) : client.transaction({ transfers: [PAYMENT] }));
  expect([outcome.result, cluster.shared.posted('b')]).toEqual(['ok', '1.00']);
  expect(teardowns).toHaveBeenCalledTimes(1);
});

test.each(['is as slow', 'reaches another node'])('the connection is kept if a new one %s', async (situation) => {
  if (situation === 'is as slow') proxy.on('connection', (socket) => socket.cork());
  else target = 1;
  const before = sockets.length;
  const outcome = client.transaction({ transfers: [PAYMENT] });
  await eventually('a new connection', () => sockets.length > before);
  await sleep(1_500);
  for (const socket of sockets) socket.uncork();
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
