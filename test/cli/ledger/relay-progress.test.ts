import { once } from 'node:events';
import { type Broker } from '../../../src/cli/ledger/relay/broker';
import { relay } from '../../../src/cli/ledger/relay/relay';
import { type RelayedMessage } from '../../../src/cli/ledger/relay/relayed-message';
import { type LedgerClient, type LogStream } from '../../../src/client';
import { InMemoryCluster } from '../../client/in-memory-cluster';
import { eventually } from '../../support/until';

const PROCESSING_TIMEOUT_MS = 4_000;

let cluster: InMemoryCluster;
let client: LedgerClient<'return'>;
let orders: LogStream;
let end: AbortController;
let relays: Promise<void>[];
let arrived: RelayedMessage[];
let problems: string[];

beforeEach(async () => {
  cluster = await InMemoryCluster.start(1);
  client = await cluster.connect();
  await client.createStream('orders', 1);
  orders = client.stream('orders');
  end = new AbortController();
  [relays, arrived, problems] = [[], [], []];
});

afterEach(async () => {
  end.abort();
  await Promise.all(relays);
  await client.close();
  await cluster.close();
});

/** Starts a relay whose broker stores what `send` adds to `arrived`. */
function startRelay(send: Broker['send'], source: 'orders' | 'events' = 'orders'): void {
  const options = { signal: end.signal, processingTimeoutMs: PROCESSING_TIMEOUT_MS };
  relays.push(
    relay({
      ...options,
      join: (onStalled) =>
        (source === 'orders' ? orders : client.events).joinInBatches('out', { ...options, onStalled }),
      broker: { send, hasStored: (message) => arrived.includes(message), close: () => Promise.resolve() },
      stream: 'orders',
      onSent: () => undefined,
      onRetry: (message) => problems.push(message),
    }),
  );
}

const values = (): string[] => arrived.map(({ value }) => value.toString());
const positionOf = async (stream?: string) => (await client.describeStream(stream)).positions[0];

test('two relays whose backlog outlasts the processing timeout send each record once', async () => {
  const expected = ['0', '1', '2', '3', '4', '5'];
  for (const value of expected) await orders.produce(value);
  const sendOneUntilDeadline: Broker['send'] = async ([first], deadline) => {
    await once(deadline!, 'abort');
    arrived.push(first!);
  };
  startRelay(sendOneUntilDeadline);
  startRelay(sendOneUntilDeadline);
  await eventually('all records', async () => (await positionOf('orders'))?.lag === 0);
  expect([values(), problems]).toEqual([expected, []]);
});

test('later records pass one that the broker cannot take, once each, while the position waits for it', async () => {
  let isAvailable = false;
  startRelay((messages) => {
    const accepted = messages.filter(({ value }) => isAvailable || value.toString() !== 'delayed');
    arrived.push(...accepted);
    return accepted.length < messages.length ? Promise.reject(new Error('no leader')) : Promise.resolve();
  });
  for (const value of ['first', 'delayed']) await orders.produce(value);
  await eventually('the failure', () => problems.length > 0);
  for (const value of ['second', 'third']) {
    await orders.produce(value);
    await eventually(`the ${value} record`, () => values().includes(value));
  }
  await eventually('the position', async () => (await positionOf('orders'))?.nextOffset === 1);
  isAvailable = true;
  await eventually('all records', async () => (await positionOf('orders'))?.lag === 0);
  expect(values()).toEqual(['first', 'second', 'third', 'delayed']);
});

test('the events of a record that is sent in several attempts arrive once each', async () => {
  await client.openAccounts(['a', 'b', 'c'].map((name) => ({ name, ledger: 'USD' })));
  const { events } = await client.events.list();
  startRelay(async (messages) => void arrived.push(...messages.slice(0, 1)), 'events');
  await eventually('all events', async () => (await positionOf())?.lag === 0);
  expect(events.length).toBeGreaterThanOrEqual(3);
  expect(arrived.map(({ id }) => id)).toEqual(events.map(({ id }) => id));
});
