import { setTimeout as pause } from 'node:timers/promises';
import { LedgerClient, LedgerError, partitionOfKey, type RecordPlace } from '../../src/client';
import { ClusterProcess } from '../support/cluster-process';
import { until } from '../support/until';

const PARTITIONS = 4;
const KEYS = 16;
const RECORDS = 2_000;

describe('a stream on three nodes, one of which is killed', () => {
  let cluster: ClusterProcess;
  let client: LedgerClient;
  /** The positions of the acknowledged records, by value. */
  const acknowledged = new Map<string, RecordPlace>();

  beforeAll(async () => {
    cluster = await ClusterProcess.start({ nodes: 3 });
    client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 60_000 });
    await client.createStream('orders', PARTITIONS);
  });

  afterAll(async () => {
    await client?.close();
    await cluster?.close();
  });

  test('spreads its leaders over the nodes', async () => {
    const nodes = ['node-1', 'node-2', 'node-3'];
    let { partitions } = await client.describeStream('orders');
    expect(partitions.map(({ members }) => members)).toEqual(partitions.map(() => nodes));
    // A partition has no leader for a moment while another node takes over.
    const leaders = (): string[] => [...new Set(partitions.map(({ leader }) => leader))].sort();
    while (leaders().join() !== nodes.join()) {
      await pause(50);
      ({ partitions } = await client.describeStream('orders'));
    }
  });

  test('keeps every acknowledged record at its offset, in order per key', async () => {
    await Promise.all([...Array.from({ length: KEYS }, (_, key) => produceAll(key)), killLeader()]);
    for (const address of cluster.addresses) {
      const one = await LedgerClient.connect({ addresses: [address], timeoutMs: 60_000 });
      for (let partition = 0; partition < PARTITIONS; partition++) await check(one, partition);
      await one.close();
    }
    expect(acknowledged.size).toBeGreaterThan(RECORDS / 2);
  });

  test('ends its readers when it is deleted', async () => {
    await client.createStream('short', 1);
    const short = client.stream('short');
    await short.produce('only');
    const values: string[] = [];
    const reading = (async () => {
      for await (const { value } of short.consume()) values.push(String(value));
    })();
    reading.catch(() => undefined);
    await until('a record arrives', () => values.length > 0);
    await client.deleteStream('short');
    await expect(reading).rejects.toMatchObject({ code: 'NOT_FOUND', reason: 'STREAM_NOT_FOUND' });
  });

  /**
   * Produces records sequentially. A record whose outcome is unknown is not resent, because it may have been written.
   */
  async function produceAll(key: number): Promise<void> {
    const orders = client.stream('orders');
    for (let i = 0; i < RECORDS / KEYS; i++) {
      const value = `${key}:${i}`;
      try {
        acknowledged.set(value, await orders.produce(value, { key: `key-${key}` }));
      } catch (error) {
        if (!(error instanceof LedgerError) || !error.outcomeUnknown) throw error;
      }
    }
  }

  async function killLeader(): Promise<void> {
    await until('a quarter is acknowledged', () => acknowledged.size >= RECORDS / 4);
    let leader = '';
    // There is briefly no leader while another node takes over.
    while (leader === '') ({ leader } = (await client.describeStream('orders')).partitions[0]!);
    const node = Number(leader.replace('node-', '')) - 1;
    await cluster.kill9(node);
    await cluster.restart(node);
  }

  async function check(one: LedgerClient, partition: number): Promise<void> {
    const orders = one.stream('orders');
    const { nextOffset } = await orders.range(partition);
    const offsets = new Map<string, number>();
    const last = new Map<string, number>();
    for await (const { key, value, offset } of orders.consume({ partition, until: nextOffset })) {
      const [number = '', i] = String(value).split(':');
      expect([String(key), partition]).toEqual([`key-${number}`, partitionOfKey(`key-${number}`, PARTITIONS)]);
      expect(Number(i)).toBeGreaterThan(last.get(number) ?? -1);
      last.set(number, Number(i));
      offsets.set(String(value), offset);
    }
    const expected = [...acknowledged].filter(([, place]) => place.partition === partition);
    expect(expected.filter(([value, { offset }]) => offsets.get(value) !== offset)).toEqual([]);
  }
});
