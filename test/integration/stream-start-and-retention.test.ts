import { type ConsumerStart, LedgerClient } from '../../src/client';
import { ClusterInProcess, STEADY } from '../support/cluster-process';
import { command, eventually } from './failures/failure-table';

const MIB = 1 << 20;
const YEAR_MS = 365 * 86_400_000;
let cluster: ClusterInProcess;
let client: LedgerClient<'return'>;

beforeAll(async () => {
  const sizes = ['segment', 'snapshot', 'retention'].flatMap((name) => [`--${name}-bytes`, '1MiB']);
  cluster = await ClusterInProcess.start({ nodes: 2, flags: [...STEADY, ...sizes, '--partitions', '4'] });
  client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 120_000, refusals: 'return' });
});

afterAll(async () => {
  await client?.close();
  await cluster?.close();
});

const urlOf = (path: string) => `http://${cluster.node(1).addresses.http}/api/v1/${path}`;
const run = (line: string) => command(cluster, ...line.split(' '));
const firstOffset = async (name: string) => (await client.stream(name || undefined).range()).firstOffset;

async function post(path: string, body: object) {
  const response = await fetch(urlOf(path), { method: 'POST', body: JSON.stringify(body) });
  return [response.status, await response.json()];
}

/** Joins, leaves at the first assignment, and returns the consumer's stored offsets. */
async function startOf(consumer: string, start: ConsumerStart, stream = 'orders') {
  const stop = new AbortController();
  await client
    .stream(stream || undefined)
    .join(consumer, { start, signal: stop.signal, onAssigned: () => stop.abort() })
    .next();
  const { positions } = await client.describeStream(stream || undefined);
  return positions.filter((position) => position.consumer === consumer).map(({ nextOffset }) => nextOffset);
}

describe('a new consumer', () => {
  const times: number[][] = [[], []];
  const offsetsAt = (time: number) => times.map((all) => all.filter((earlier) => earlier < time).length);

  beforeAll(async () => {
    await client.createStream('orders', 2);
    const orders = client.stream('orders');
    for (let i = 0; i < 10; i++) await orders.produce(`order ${i}`, { partition: i % 2 });
    for (const [partition, list] of times.entries())
      for await (const { timestamp } of orders.consume({ partition, until: 5 })) list.push(timestamp);
  });

  test('starts at the first record at or after a time', async () => {
    for (const time of [0, times[0]![2]!, times[0]![2]! + 1, times[1]![4]! + 1])
      expect(await startOf(`at-${time}`, { time })).toEqual(offsetsAt(time));
  });

  test('can be reset to a time, and an event stream can start at one', async () => {
    const time = times[0]![3]!;
    const positions = offsetsAt(time).map((offset) => ({ next_offset: offset }));
    expect(await post('streams/orders/consumers/at-0/reset', { time: String(time) })).toMatchObject([
      200,
      { positions },
    ]);
    expect((await run('stream reset-consumer at-0 --stream orders --to 2001-01-01')).stdout).toMatch(/1 +0 +5/);
    let text = '';
    for await (const part of (await fetch(urlOf(`records/events?stream=orders&partition=0&from_time=${time}`))).body!)
      if (/^id: \S+\n/m.test((text += Buffer.from(part).toString()))) break;
    expect(/^id: (\d+)/m.exec(text)?.[1]).toBe(String(offsetsAt(time)[0]));
  });

  test('starts at the end once, also if members join together, and skips nothing later', async () => {
    const starts = await Promise.all([1, 2, 3].map(() => startOf('tail', 'latest')));
    expect(starts).toEqual(Array(3).fill([5, 5]));
    await client.stream('orders').produce('new', { partition: 1 });
    expect((await run('consume --stream orders --group tail --start latest')).stdout).toBe('new\n');
    expect(await run('consume --stream orders --group other --start latest')).toMatchObject({
      exitCode: 0,
      stdout: '',
    });
  });

  test('starts at the end of every partition of the ledger', async () => {
    const { partitions } = await client.describeStream();
    expect(await startOf('tail', 'latest', '')).toEqual(partitions.map(({ nextOffset }) => nextOffset));
  });

  test('is refused with a time in milliseconds or an offset', async () => {
    await expect(startOf('wrong', { time: Date.now() })).rejects.toThrow('microseconds');
    expect((await run('consume --group wrong --start 5')).exitCode).toBe(2);
  });
});

describe("a stream's own retention", () => {
  test('is validated, and is not changed by creating the stream again', async () => {
    expect(await post('streams', { name: 'kept', retention_ms: 5 })).toMatchObject([
      400,
      { code: 'retention_invalid' },
    ]);
    expect(await post('streams', { name: 'kept', retention_ms: YEAR_MS })).toMatchObject([
      201,
      { retention_ms: YEAR_MS },
    ]);
    for (const limits of [{}, { retentionMs: YEAR_MS }])
      expect(await client.createStream('kept', 1, limits)).toMatchObject({ retentionMs: YEAR_MS });
    await expect(client.createStream('kept', 1, { retentionBytes: MIB })).rejects.toMatchObject({
      reason: 'STREAM_EXISTS',
    });
    expect(await post('streams/missing/retention', { retention_ms: YEAR_MS })).toMatchObject([404, {}]);
  });

  test("replaces the node's flags, survives a restart, and can be changed", async () => {
    await run('stream create brief --retention-age 10s');
    await client.stream('brief').produce('soon gone');
    await client.createStream('plain');
    await client.takeSnapshot('node-2');
    await cluster.stop(1);
    await cluster.restart(1);
    expect(await (await fetch(urlOf('streams'))).text()).toContain(`"retention_ms":${YEAR_MS}`);
    for (let i = 0; i < 32; i++)
      for (const name of ['kept', 'plain'])
        await client.stream(name).produce(Buffer.alloc(250_000), { idempotencyKey: `${i}` });
    await eventually(async () => expect(await firstOffset('plain')).toBeGreaterThan(0));
    expect(await firstOffset('kept')).toBe(0);

    expect((await run('stream set-retention kept --retention-bytes 2MiB')).stdout).toContain(`${2 * MIB} bytes`);
    await eventually(async () => expect(await firstOffset('kept')).toBeGreaterThan(12));
    expect(await firstOffset('kept')).toBeLessThanOrEqual(24);
    await eventually(async () => expect(await firstOffset('brief')).toBe(1));
    expect(await firstOffset('')).toBe(0);
    expect(await client.stream('kept').setRetention({ retentionBytes: 0 })).not.toHaveProperty('retentionBytes');
  });
});
