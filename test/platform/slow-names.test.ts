/** Every part that connects to a host name shares one lookup among its attempts, and outlasts a silent name server. */
import { once } from 'node:events';
import { type AddressInfo, createServer, Socket } from 'node:net';
import { S3Store } from '../../src/archive/store/s3-store';
import { Connection } from '../../src/client/transport/connection';
import { checkPort } from '../../src/client/transport/port-check';
import { connectToPostgres } from '../../src/projection/postgres/postgres-connection';
import { dialTcp } from '../../src/raft/transport';
import { AllowedTargets, NO_TARGETS } from '../../src/security/allowed-targets';
import { WebhookPoster } from '../../src/webhooks/webhook-post';
import { until } from '../support/until';

const TIMEOUT_MS = 60_000;
const mockLookups = new Map<string, number>();

// The name server answers the first question about a name, and no later one.
jest.mock('node:dns', () => ({
  ...jest.requireActual<object>('node:dns'),
  lookup: (name: string, _: unknown, done: (...result: unknown[]) => void) => {
    mockLookups.set(name, (mockLookups.get(name) ?? 0) + 1);
    if (mockLookups.get(name) === 1) process.nextTick(done, null, [{ address: '127.0.0.1', family: 4 }]);
  },
}));

let connections = 0;
const server = createServer((socket) => {
  connections += 1;
  socket.destroy();
});
beforeAll(() => once(server.listen(0, '127.0.0.1'), 'listening'));
afterAll(() => once(server.close(), 'close'));

function post(address: string, allowedIp: string): Promise<unknown> {
  const targets = new AllowedTargets({ ...NO_TARGETS, networks: [{ address: allowedIp, prefix: 32 }] });
  const request = { body: '{}', headers: {}, timeoutMs: TIMEOUT_MS, signal: new AbortController().signal };
  return new WebhookPoster(targets).post({ url: new URL(`http://${address}/`), ...request });
}

function upload(address: string): Promise<unknown> {
  const store = new S3Store(
    { kind: 's3', bucket: 'books', prefix: '', endpoint: `http://${address}`, region: undefined },
    { accessKeyId: 'id', secretAccessKey: 'secret', sessionToken: undefined, region: 'us-east-1' },
  );
  // The SDK would give an upload of this size an agent of its own.
  return store.put('object', [Buffer.alloc(3 << 20)]).finally(() => store.close());
}

function askForCluster(address: string): Promise<unknown> {
  const connection = new Connection(address, { leaderNamed: () => undefined, admit: () => undefined });
  return connection.clusterId(TIMEOUT_MS).finally(() => connection.close());
}

const addressOf = (name: string): string => `${name}.test:${(server.address() as AddressInfo).port}`;

const PARTS: [string, (address: string) => Promise<unknown>][] = [
  ['peer', (address) => dialTcp(address, new AbortController().signal).then((socket) => socket.destroy())],
  ['webhook', (address) => post(address, '127.0.0.1')],
  [
    'postgres',
    (address) => connectToPostgres(`postgres://u@${address}/d`, { name: 'test', connectTimeout: TIMEOUT_MS }),
  ],
  ['archive', upload],
  ['client', askForCluster],
  ['port-check', (address) => checkPort(address, TIMEOUT_MS, new AbortController().signal)],
];

// gRPC is given addresses, and races them itself.
test.each(PARTS.filter(([name]) => name !== 'client'))('%s waits for a slow first address', async (name, connect) => {
  const spy = jest.spyOn(Socket.prototype, 'connect');
  await Promise.allSettled([connect(addressOf(`distant-${name}`))]);
  const [options] = spy.mock.calls.flat(2);
  spy.mockRestore();
  expect(options).toMatchObject({ autoSelectFamilyAttemptTimeout: 1_500 });
});

test.each(PARTS)('%s', async (name, connect) => {
  for (let attempt = 1; attempt <= 3; attempt++) {
    const connectionsBefore = connections;
    // The server closes every connection, so most calls fail once they have reached it.
    await Promise.allSettled([connect(addressOf(name))]);
    await until(`attempt ${attempt} to arrive`, () => connections > connectionsBefore, undefined, TIMEOUT_MS);
  }
  expect(mockLookups.get(`${name}.test`)).toBe(2);
});

test('the last good address of a webhook must be allowed too', async () => {
  const connectionsBefore = connections;
  for (let attempt = 1; attempt <= 2; attempt++)
    await expect(post(addressOf('guarded'), '127.0.0.2')).rejects.toThrow('does not allow requests');
  expect(connections).toBe(connectionsBefore);
});
