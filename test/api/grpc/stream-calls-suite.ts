import { status, type Client } from '@grpc/grpc-js';
import { NodeError } from '../../../src/errors/node-error';
import { partitionOfKey } from '../../../src/placement/key-partition';
import { clientDefinition } from '../../../src/proto/load';
import { type ProduceRequestOut } from '../../../src/proto/generated/log-v1';
import { Access } from '../../../src/security/access';
import { call, failureOf, GrpcTestServer } from '../../support/api-servers';
import { SingleNodePort } from '../../support/single-node-port';
import { follow, openStream } from './streams';
import { eventually } from '../../support/until';

const LOG = clientDefinition('log.v1.Log');

let port: SingleNodePort;
let api: GrpcTestServer;
let log: Client;

const create = async (name: string, partitions = 1) =>
  (await call(log, LOG.CreateStream, { name, partitions })).response;
const record = (value: string, key = ''): ProduceRequestOut['record'] => ({
  value: Buffer.from(value),
  key: Buffer.from(key),
});
const produce = async (request: ProduceRequestOut) => (await call(log, LOG.Produce, request)).response;

describe('stream calls', () => {
  beforeEach(async () => {
    port = new SingleNodePort();
    api = await new GrpcTestServer(port).listen();
    log = api.client('log.v1.Log');
  });

  afterEach(async () => {
    await api.close();
    expect(api.unexpectedErrors.errors).toEqual([]);
  });

  test('a stream is created, shown and deleted', async () => {
    const { stream } = await create('orders', 4);
    expect(stream).toEqual({
      name: 'orders',
      partitions: 4,
      retention_bytes: '0',
      retention_ms: '0',
      created_at: expect.stringMatching(/^17\d{14}$/) as string,
    });
    await create('a');
    expect((await call(log, LOG.ListStreams, {})).response.streams.map(({ name }) => name)).toEqual(['a', 'orders']);
    await produce({ record: record('paid'), stream: 'orders', partition: 2 });
    const { response } = await call(log, LOG.DescribeStream, { name: 'orders' });
    expect(response.stream).toEqual(stream);
    expect(response.partitions.map(({ partition, next_offset: next }) => [partition, next])).toEqual([
      [0, '0'],
      [1, '0'],
      [2, '1'],
      [3, '0'],
    ]);
    await call(log, LOG.DeleteStream, { name: 'orders' });
    expect((await call(log, LOG.ListStreams, {})).response.streams).toMatchObject([{ name: 'a' }]);
    expect(await failureOf(call(log, LOG.DescribeStream, { name: 'orders' }))).toMatchObject({
      code: status.NOT_FOUND,
      reason: 'STREAM_NOT_FOUND',
    });
  });

  test('creating a stream again returns the same one, unless the partition count differs', async () => {
    const first = await create('orders', 4);
    expect(await create('orders', 4)).toEqual(first);
    expect(await failureOf(create('orders', 5))).toMatchObject({
      code: status.ALREADY_EXISTS,
      reason: 'STREAM_EXISTS',
      message: 'There is a stream "orders" with 4 partitions. Their number never changes.',
    });
  });

  test.each([
    ['', 1, 'STREAM_NAME_INVALID', 'name'],
    ['our orders', 1, 'STREAM_NAME_INVALID', 'name'],
    ['..', 1, 'STREAM_NAME_INVALID', 'name'],
    ['x'.repeat(129), 1, 'STREAM_NAME_INVALID', 'name'],
    ['orders', 1_025, 'PARTITIONS_INVALID', 'partitions'],
  ])('the stream %j with %i partitions is refused', async (name, partitions, reason, field) => {
    expect(await failureOf(create(name, partitions))).toMatchObject({ code: status.INVALID_ARGUMENT, reason, field });
    expect(port.submitted).toEqual([]);
  });

  test('each partition has its own offsets, separate from the default stream', async () => {
    await create('orders', 2);
    await produce({ record: record('default') });
    expect(await produce({ record: record('a'), stream: 'orders', partition: 1 })).toMatchObject({
      offset: '0',
      partition: 1,
    });
    expect(await produce({ record: record('b'), stream: 'orders', partition: 1 })).toMatchObject({ offset: '1' });
    const consumed = await call(log, LOG.Consume, { offset: 1, stream: 'orders', partition: 1 });
    expect(consumed.response.record).toMatchObject({ value: Buffer.from('b'), offset: '1' });
    expect(await failureOf(call(log, LOG.Consume, { offset: 0, stream: 'orders', partition: 0 }))).toMatchObject({
      reason: 'OFFSET_BEYOND_END',
    });
    expect((await port.readRecords(0, 1e9, 1)).records.map(({ value }) => String(value))).toEqual(['default']);
  });

  test('a key determines the partition, and records without a key are spread evenly', async () => {
    await create('orders', 4);
    for (const key of ['order-1', 'order-2', 'Zoë', 'order-1']) {
      const { partition } = await produce({ record: record('x', key), stream: 'orders' });
      expect([key, partition]).toEqual([key, partitionOfKey(key, 4)]);
    }
    for (const id of ['o-1', 'o-2', 'o-1']) {
      const { partition } = await produce({ record: record('x'), stream: 'orders', idempotency_key: id });
      expect([id, partition]).toEqual([id, partitionOfKey(id, 4)]);
    }
    const chosen: number[] = [];
    for (let i = 0; i < 8; i++) chosen.push((await produce({ record: record('x'), stream: 'orders' })).partition);
    expect(chosen.sort()).toEqual([0, 0, 1, 1, 2, 2, 3, 3]);
  });

  test('an idempotent producer must name a partition, because sequences are per partition', async () => {
    await create('orders', 2);
    const request = { record: record('x'), stream: 'orders', producer_id: 7 };
    expect(await failureOf(produce(request))).toMatchObject({ reason: 'PRODUCER_INVALID', field: 'partition' });
    expect(await produce({ ...request, partition: 1 })).toMatchObject({ partition: 1 });
  });

  test.each<[string, Partial<ProduceRequestOut>, string, string]>([
    ['an unknown stream', { stream: 'order' }, 'STREAM_NOT_FOUND', 'There is no stream "order".'],
    [
      'a partition that the stream does not have',
      { stream: 'orders', partition: 2 },
      'PARTITION_NOT_FOUND',
      'The stream "orders" has the partitions 0 to 1, and no partition 2.',
    ],
    [
      'a partition of the default stream',
      { partition: 1 },
      'PARTITION_NOT_FOUND',
      'The default stream has only partition 0, and no partition 1.',
    ],
  ])('%s is not found', async (_name, place, reason, message) => {
    await create('orders', 2);
    const wanted = { code: status.NOT_FOUND, reason, message };
    expect(await failureOf(produce({ record: record('x'), ...place }))).toMatchObject(wanted);
    expect(await failureOf(call(log, LOG.Consume, { offset: 0, ...place }))).toMatchObject(wanted);
    expect(await follow(log, LOG.ConsumeStream, { offset: 0, ...place }).ending()).toMatchObject(wanted);
  });

  describe('ProduceStream', () => {
    test('answers in order, whatever the partitions', async () => {
      await create('orders', 4);
      const stream = openStream(log, LOG.ProduceStream);
      const keys = Array.from({ length: 200 }, (_, i) => (i % 10 === 0 ? '' : `key-${i % 7}`));
      for (const [i, key] of keys.entries()) stream.call.write({ record: record(String(i), key), stream: 'orders' });
      stream.call.write({ record: record('default') });
      stream.call.end();
      expect(await stream.ending()).toBe('OK');
      expect(stream.received).toHaveLength(201);
      for (const [i, { offset, partition }] of stream.received.slice(0, 200).entries()) {
        const { response } = await call(log, LOG.Consume, { offset, stream: 'orders', partition });
        expect(String(response.record!.value)).toBe(String(i));
      }
      expect(stream.received.at(-1)).toMatchObject({ offset: '0', partition: 0 });
    });

    test('warns that later records may be committed if only one partition fails', async () => {
      await create('orders', 2);
      const broken = port.ledger.catalog.stream('orders')!.partitions[0]!.group;
      port.group(broken).beforeCommit = () => {
        throw new NodeError('NO_LEADER', 'No leader.');
      };
      // The server calls this method once for each message that it receives.
      const received = jest.spyOn(Access.prototype, 'authorize');
      let release: (() => void) | undefined;
      port.beforeCommit = () => new Promise<void>((resolve) => (release = resolve));
      const stream = openStream(log, LOG.ProduceStream);
      stream.call.write({ record: record('default') });
      await eventually('the first record to be submitted', () => release !== undefined);
      // These records are queued and then committed together.
      for (const partition of [1, 0, 1]) stream.call.write({ record: record('x'), stream: 'orders', partition });
      await eventually('the others to arrive', () => received.mock.calls.length === 4);
      release!();
      expect(await stream.ending()).toMatchObject({ reason: 'OUTCOME_UNKNOWN', details: { committed: '2' } });
      received.mockRestore();
    });
  });

  test('ConsumeStream follows a partition', async () => {
    await create('orders', 2);
    const stream = follow(log, LOG.ConsumeStream, { offset: 0, stream: 'orders', partition: 1 });
    await produce({ record: record('other'), stream: 'orders', partition: 0 });
    await produce({ record: record('paid', 'order-7'), stream: 'orders', partition: 1 });
    expect(await stream.first(1)).toMatchObject([
      { record: { value: Buffer.from('paid'), key: Buffer.from('order-7'), offset: '0' } },
    ]);
    stream.call.cancel();
    await stream.ending();
  });
});
