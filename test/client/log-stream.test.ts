import { type LedgerClient, partitionOfKey, type RecordPlace } from '../../src/client';
import { InMemoryCluster } from './in-memory-cluster';

let cluster: InMemoryCluster;
let client: LedgerClient<'return'>;

beforeEach(async () => {
  cluster = await InMemoryCluster.start(3);
  client = await cluster.connect();
});

afterEach(async () => {
  await client.close();
  await cluster.close();
  expect(cluster.unexpectedErrors).toEqual([]);
});

test('a stream is created, shown and deleted', async () => {
  const created = await client.createStream('orders', 2);
  expect(created).toEqual({ name: 'orders', partitions: 2, createdAt: expect.any(Number) as number });
  expect(await client.streams()).toEqual([created]);
  const { partitions } = await client.describeStream('orders');
  expect(partitions).toMatchObject([
    { partition: 0, firstOffset: 0, nextOffset: 0 },
    { partition: 1, firstOffset: 0, nextOffset: 0 },
  ]);
  await client.deleteStream('orders');
  await expect(client.describeStream('orders')).rejects.toMatchObject({
    code: 'NOT_FOUND',
    reason: 'STREAM_NOT_FOUND',
  });
});

test('values go to the partition of their key, and are consumed from there', async () => {
  await client.createStream('orders', 4);
  const orders = client.stream('orders');
  const partition = partitionOfKey('order-7', 4);
  expect(await orders.produce('paid', { key: 'order-7' })).toEqual({ partition, offset: 0, replayed: false });
  const places: RecordPlace[] = [];
  for await (const place of orders.produceAll([
    { value: 'sent', key: 'order-7' },
    { value: 'x', partition: 3 },
    'any',
  ])) {
    places.push(place);
  }
  expect(places.slice(0, 2)).toMatchObject([{ partition, offset: 1 }, { partition: 3 }]);
  expect(await orders.range(partition)).toMatchObject({ firstOffset: 0 });
  const values: string[] = [];
  for await (const { value, key } of orders.consume({ partition, until: 2 }))
    values.push(`${String(key)} ${String(value)}`);
  expect(values).toEqual(['order-7 paid', 'order-7 sent']);
  expect((await client.logRange()).nextOffset).toBe(0);
});

test('invalid arguments are refused before anything is sent', async () => {
  const orders = client.stream('orders');
  await expect(orders.produce('x', { partition: -1 })).rejects.toMatchObject({ code: 'INVALID_ARGUMENT' });
  await expect(orders.produce('x', { partiton: 1 } as object)).rejects.toMatchObject({ code: 'INVALID_ARGUMENT' });
  expect(() => orders.consume({ from: -1 })).toThrow('from');
  expect(() => client.stream('')).toThrow('name');
});
