import { type AssignedPartition, type ConsumedRecord, type LedgerClient, type LogStream } from '../../src/client';
import { InMemoryCluster } from './in-memory-cluster';
import { eventually } from '../support/until';

/**
 * The session timeout of consumers. After it has passed, a consumer without members is assigned its partitions
 * immediately.
 */
const SESSION = 10_000;

let cluster: InMemoryCluster;
let client: LedgerClient<'return'>;
let orders: LogStream;

beforeEach(async () => {
  cluster = await InMemoryCluster.start(2);
  client = await cluster.connect();
  await client.createStream('orders', 2);
  orders = client.stream('orders');
});

afterEach(async () => {
  await client.close();
  await cluster.close();
  expect(cluster.unexpectedErrors).toEqual([]);
});

async function produce(...values: string[]): Promise<void> {
  for (const value of values) await orders.produce(value, { partition: 0 });
}

/** Processes `count` records and then leaves the consumer. */
async function take(count: number): Promise<string[]> {
  const end = new AbortController();
  const values: string[] = [];
  for await (const { value } of orders.join('billing', { signal: end.signal })) {
    values.push(String(value));
    if (values.length === count) end.abort();
  }
  cluster.shared.ahead += SESSION;
  return values;
}

test('a consumer resumes at its position', async () => {
  await produce('a', 'b', 'c');
  expect(await take(2)).toEqual(['a', 'b']);
  expect((await client.describeStream('orders')).positions).toEqual([
    { consumer: 'billing', partition: 0, nextOffset: 2, lag: 1 },
    { consumer: 'billing', partition: 1, nextOffset: 0, lag: 0 },
  ]);
  await produce('d');
  expect(await take(2)).toEqual(['c', 'd']);
});

test('an unprocessed record is delivered again', async () => {
  await produce('a', 'b');
  for await (const { value } of orders.join('billing')) {
    // Leave while the second record is still being processed.
    if (String(value) === 'b') break;
  }
  cluster.shared.ahead += SESSION;
  expect(await take(1)).toEqual(['b']);
});

test('two members share the partitions, and one takes over when the other leaves', async () => {
  const first = member();
  await eventually('the first member to have both partitions', () => first.partitions.length === 2);
  const second = member();
  await eventually('each to have one', () => first.partitions.length === 1 && second.partitions.length === 1);
  expect(first.partitions).not.toEqual(second.partitions);
  for (const partition of [0, 1]) await orders.produce(`to ${partition}`, { partition });
  await eventually('each to have its record', () => first.records.length === 1 && second.records.length === 1);
  expect(first.records.map(({ partition }) => partition)).toEqual(first.partitions);
  await first.leave();
  await eventually('the second to have both', () => second.partitions.length === 2);
  await second.leave();
  expect(second.records).toHaveLength(1);
});

test("another server takes over when a member's server fails", async () => {
  const one = member();
  await produce('a');
  await eventually('the first record', () => one.records.length === 1);
  await eventually(
    'it to be done',
    () => cluster.shared.ledger.catalog.consumer('billing', 'orders')?.offsets[0] === 1,
  );
  // Members prefer to connect to followers.
  await cluster.api(1).die();
  cluster.shared.ahead += SESSION;
  await produce('b');
  await eventually('the second record', () => one.records.some(({ value }) => String(value) === 'b'));
  await one.leave();
});

function member(): { partitions: number[]; records: ConsumedRecord[]; leave: () => Promise<void> } {
  const end = new AbortController();
  const seen = { partitions: [] as number[], records: [] as ConsumedRecord[] };
  const onAssigned = (assigned: readonly AssignedPartition[]): void => {
    seen.partitions = assigned.map(({ partition }) => partition);
  };
  const reading = (async () => {
    for await (const record of orders.join('billing', { signal: end.signal, onAssigned })) seen.records.push(record);
  })();
  return Object.assign(seen, {
    leave: () => {
      end.abort();
      return reading;
    },
  });
}

test('invalid names are refused', async () => {
  const joined = (stream: LogStream, name: string) => stream.join(name).next();
  await expect(joined(orders, 'a b')).rejects.toMatchObject({ reason: 'CONSUMER_NAME_INVALID' });
  await expect(joined(client.stream('order'), 'billing')).rejects.toMatchObject({ reason: 'STREAM_NOT_FOUND' });
});
