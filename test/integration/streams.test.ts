/** Streams on three processes that are killed in turn, and then all at once, while every kind of writer is at work. */
import { EventEmitter, once } from 'node:events';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { LedgerClient, LedgerError, partitionOfKey, type RecordPlace } from '../../src/client';
import { ClusterProcess } from '../support/cluster-process';
import { SLOW_HEARTBEATS } from '../support/slow-heartbeats';
import { testSize } from '../support/test-size';
import { until } from '../support/until';

const PARTITIONS = { orders: 4, invoices: 3 };
const KEYS = 16;
const MEMBERS = 2;
/** The number of acknowledged records of each writer during one kill or restart. */
const RECORDS_PER_ROUND = testSize(12, 60);
const TIMEOUT_MS = 120_000;

let cluster: ClusterProcess;
let client: LedgerClient<'return'>;

beforeAll(async () => {
  const flags = ['--snapshot-bytes', '1MiB', '--election-timeout', '1s-2s', ...SLOW_HEARTBEATS];
  cluster = await ClusterProcess.start({ nodes: 3, flags });
  client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: TIMEOUT_MS, refusals: 'return' });
  for (const [name, partitions] of Object.entries(PARTITIONS)) await client.createStream(name, partitions);
});

afterAll(async () => {
  await client?.close();
  await cluster?.close();
});

async function withClient(addresses: string[], work: (one: LedgerClient<'return'>) => Promise<void>): Promise<void> {
  const one = await LedgerClient.connect({ addresses, timeoutMs: TIMEOUT_MS, refusals: 'return' });
  await work(one).finally(() => one.close());
}

/** Resolves to undefined if the outcome of the write is unknown. */
async function unlessUnknown<T>(write: Promise<T>): Promise<T | undefined> {
  try {
    return await write;
  } catch (error) {
    if (!(error instanceof LedgerError) || !error.outcomeUnknown) throw error;
    return undefined;
  }
}

/** Writes in rounds of a fixed size, so that the work does not grow with the time that an election or a start takes. */
class Writers {
  /** The places of the acknowledged records, by value. */
  readonly orders = new Map<string, RecordPlace>();
  readonly invoices = new Map<string, RecordPlace>();
  private readonly attempts = Array<number>(KEYS).fill(0);
  private readonly progress = new EventEmitter();
  private rounds = 0;

  /** Makes `event` happen when the first quarter of the round's orders is acknowledged. */
  async round(event: () => Promise<unknown>): Promise<void> {
    const round = this.rounds++;
    await Promise.all([
      once(this.progress, String((round + 1 / 4) * KEYS * RECORDS_PER_ROUND)).then(event),
      ...this.attempts.map((_, key) => this.produceOrders(key)),
      this.produceInvoices(round, (i) => [`keyed-${i}`, { idempotencyKey: `invoice-${i}` }]),
      this.produceInvoices(round, (i) => [`numbered-${i}`, { partition: 0, producer: { id: 7, sequence: i } }]),
      this.createAndDelete(`passing-${round}`),
    ]);
  }

  /** An order whose outcome is unknown is not resent, because it may have been written. */
  private async produceOrders(key: number): Promise<void> {
    for (let done = 0; done < RECORDS_PER_ROUND;) {
      const value = `${key}:${this.attempts[key]!++}`;
      const place = await unlessUnknown(client.stream('orders').produce(value, { key: `key-${key}` }));
      if (place === undefined) continue;
      done++;
      this.progress.emit(String(this.orders.set(value, place).size));
    }
  }

  /** The client resends an invoice, which has an idempotency key or a producer's sequence number. */
  private async produceInvoices(round: number, invoiceOf: (i: number) => [string, object]): Promise<void> {
    for (let i = round * RECORDS_PER_ROUND; i < (round + 1) * RECORDS_PER_ROUND; i++) {
      const [value, options] = invoiceOf(i);
      this.invoices.set(value, await client.stream('invoices').produce(value, options));
    }
  }

  private async createAndDelete(stream: string): Promise<void> {
    await client.createStream(stream, 2);
    while ((await client.streams()).some(({ name }) => name === stream))
      await unlessUnknown(client.deleteStream(stream));
  }
}

test('a stream spreads its leaders over the nodes', async () => {
  const nodes = ['node-1', 'node-2', 'node-3'];
  const { partitions } = await client.describeStream('orders');
  expect(partitions.map(({ members }) => members)).toEqual(partitions.map(() => nodes));
  await until('a leader on each node', async () => {
    const leaders = (await client.describeStream('orders')).partitions.map(({ leader }) => leader);
    return [...new Set(leaders)].sort().join() === nodes.join();
  });
});

describe('after nodes were killed in turn, and then all at once', () => {
  const writers = new Writers();
  const end = new AbortController();
  /** The offsets of the consumed invoices, by value. */
  const consumed = new Map<string, number>();
  let members: Promise<unknown>;

  async function consume(member: LedgerClient<'return'>): Promise<void> {
    for await (const { value, offset } of member.stream('invoices').join('billing', { signal: end.signal }))
      consumed.set(String(value), offset);
  }

  beforeAll(async () => {
    members = Promise.allSettled(Array.from({ length: MEMBERS }, () => withClient(cluster.addresses, consume)));
    const all = [0, 1, 2];
    for (const node of all) {
      await writers.round(() => cluster.kill9(node));
      await Promise.all([cluster.restart(node), writers.round(async () => undefined)]);
    }
    await writers.round(async () => {
      await Promise.all(all.map((node) => cluster.kill9(node)));
      await Promise.all(all.map((node) => cluster.restart(node)));
    });
  });

  afterAll(() => end.abort());

  test('every acknowledged record is at its offset, and each key has its records once and in order', async () => {
    expect(new Set([...writers.orders.values()].map(({ partition }) => partition)).size).toBe(PARTITIONS.orders);
    for (const address of cluster.addresses)
      await withClient([address], async (one) => {
        for (let partition = 0; partition < PARTITIONS.orders; partition++) await checkOrders(one, partition);
      });
  });

  async function checkOrders(one: LedgerClient<'return'>, partition: number): Promise<void> {
    const orders = one.stream('orders');
    const { nextOffset } = await orders.range(partition);
    const offsets = new Map<string, number>();
    const last = new Map<string, number>();
    for await (const { key, value, offset } of orders.consume({ partition, until: nextOffset })) {
      const [number = '', i] = String(value).split(':');
      expect([String(key), partition]).toEqual([`key-${number}`, partitionOfKey(`key-${number}`, PARTITIONS.orders)]);
      expect(Number(i)).toBeGreaterThan(last.get(number) ?? -1);
      last.set(number, Number(i));
      offsets.set(String(value), offset);
    }
    const expected = [...writers.orders].filter(([, place]) => place.partition === partition);
    expect(expected.filter(([value, { offset }]) => offsets.get(value) !== offset)).toEqual([]);
  }

  test('each resent record was appended once, and consumed at least once', async () => {
    const { invoices } = writers;
    await until('all records to be consumed', () => consumed.size === invoices.size);
    end.abort();
    expect(await members).toEqual(Array(MEMBERS).fill({ status: 'fulfilled', value: undefined }));
    expect(consumed).toEqual(new Map([...invoices].map(([value, { offset }]) => [value, offset])));
    const { partitions, positions } = await client.describeStream('invoices');
    expect(partitions.reduce((sum, { nextOffset }) => sum + nextOffset, 0)).toBe(invoices.size);
    expect(positions.map(({ consumer, lag }) => [consumer, lag])).toEqual(partitions.map(() => ['billing', 0]));
  });

  test("the consumer's lag is in the metrics of the nodes", async () => {
    for (let i = 0; i < 5; i++) await client.stream('invoices').produce('late', { partition: 1 });
    await until('a lag of 5', async () => {
      const texts = await Promise.all(cluster.nodes.map((node) => node.metrics()));
      const lags = texts.map((text) =>
        /^ledger_consumer_lag_records\{stream="invoices",consumer="billing"\} (\d+)/m.exec(text),
      );
      return lags.reduce((sum, lag) => sum + Number(lag?.[1] ?? 0), 0) === 5;
    });
  });

  test('nothing of the deleted streams is left on any disk', async () => {
    const streams = await Promise.all(Object.keys(PARTITIONS).map((name) => client.describeStream(name)));
    const expected = ['0', ...streams.flatMap(({ partitions }) => partitions.map(({ group }) => String(group)))].sort();
    for (const { dataDir, name } of cluster.nodes) {
      const folders = (): string[] => readdirSync(join(dataDir, 'groups')).sort();
      await until(`the groups of deleted streams to go from ${name}`, () => folders().join() === expected.join());
    }
  });
});

test('a stream ends its readers when it is deleted', async () => {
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
