import { type ConsumedRecord, LedgerClient, type LogStream, type RecordPlace } from '../../src/client';
import { ClusterProcess } from '../support/cluster-process';
import { until } from '../support/until';

const PARTITIONS = 3;
const RECORDS = 600;
const MEMBERS = 2;

describe('consumers and producers while nodes are killed', () => {
  let cluster: ClusterProcess;
  let client: LedgerClient;
  let orders: LogStream;

  beforeAll(async () => {
    cluster = await ClusterProcess.start({ nodes: 3 });
    client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 60_000 });
    await client.createStream('orders', PARTITIONS);
    orders = client.stream('orders');
  });

  afterAll(async () => {
    await client?.close();
    await cluster?.close();
  });

  test('each record is appended once, and consumed at least once', async () => {
    const end = new AbortController();
    const seen = new Map<string, RecordPlace>();
    const members = Array.from({ length: MEMBERS }, () =>
      consume(end.signal, ({ value, partition, offset }) => {
        seen.set(String(value), { partition, offset, replayed: false });
      }),
    );
    const produced = new Map<string, RecordPlace>();
    await Promise.all([produceAll(produced), killTwo(() => produced.size)]);
    expect(produced.size).toBe(RECORDS);
    await until('all records to be consumed', () => seen.size === RECORDS);
    end.abort();
    await Promise.all(members);
    for (const [value, place] of produced)
      expect([value, seen.get(value)]).toMatchObject([value, { offset: place.offset }]);
    const { partitions, positions } = await client.describeStream('orders');
    // No record was appended twice, although many were resent.
    expect(partitions.reduce((sum, { nextOffset }) => sum + nextOffset, 0)).toBe(RECORDS);
    expect(positions.map(({ consumer, lag }) => [consumer, lag])).toEqual(partitions.map(() => ['billing', 0]));
  });

  test('the lag is in the metrics of the nodes', async () => {
    for (let i = 0; i < 5; i++) await orders.produce('late', { partition: 1 });
    await until('a lag of 5', async () => {
      const texts = await Promise.all(
        cluster.nodes.map(async ({ addresses }) => (await fetch(`http://${addresses.http}/metrics`)).text()),
      );
      const lags = texts.map((text) =>
        /^ledger_consumer_lag_records\{stream="orders",consumer="billing"\} (\d+)/m.exec(text),
      );
      return lags.reduce((sum, lag) => sum + Number(lag?.[1] ?? 0), 0) === 5;
    });
  });

  /** Produces half of the records with idempotency keys, and half with producer sequence numbers. */
  async function produceAll(into: Map<string, RecordPlace>): Promise<void> {
    const withIds = async (): Promise<void> => {
      for (let i = 0; i < RECORDS; i += 2) {
        into.set(`${i}`, await orders.produce(`${i}`, { idempotencyKey: `order-${i}` }));
      }
    };
    const inSequence = async (): Promise<void> => {
      for (let i = 1; i < RECORDS; i += 2) {
        const producer = { id: 7, sequence: (i - 1) / 2 };
        into.set(`${i}`, await orders.produce(`${i}`, { partition: 0, producer }));
      }
    };
    await Promise.all([withIds(), inSequence()]);
  }

  async function killTwo(progress: () => number): Promise<void> {
    for (const part of [0.3, 0.6]) {
      await until(`${part} of the records`, () => progress() >= part * RECORDS);
      const leader = await cluster.leader();
      await cluster.kill9(leader);
      await cluster.restart(leader);
    }
  }

  async function consume(signal: AbortSignal, take: (record: ConsumedRecord) => void): Promise<void> {
    const one = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 60_000 });
    for await (const record of one.stream('orders').join('billing', { signal })) take(record);
    await one.close();
  }
});
