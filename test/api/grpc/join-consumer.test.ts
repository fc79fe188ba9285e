import { status, type Client } from '@grpc/grpc-js';
import { clientDefinition } from '../../../src/proto/load';
import { call, GrpcTestServer } from '../../support/api-servers';
import { SingleNodePort } from '../../support/single-node-port';
import { openStream } from './streams';
import { eventually } from '../../support/until';

const LOG = clientDefinition('log.v1.Log');

let port: SingleNodePort;
let api: GrpcTestServer;
let log: Client;

beforeEach(async () => {
  port = new SingleNodePort();
  api = await new GrpcTestServer(port).listen();
  log = api.client('log.v1.Log');
  await call(log, LOG.CreateStream, { name: 'orders' });
  for (const value of ['a', 'b']) {
    await call(log, LOG.Produce, { record: { value: Buffer.from(value) }, stream: 'orders' });
  }
});

afterEach(async () => {
  await api.close();
  expect(api.unexpectedErrors.errors).toEqual([]);
});

const join = (consumer = 'billing', stream = 'orders') => {
  const joined = openStream(log, LOG.JoinConsumer);
  joined.call.write({ consumer, stream });
  return joined;
};
const offset = (): number | undefined => port.ledger.catalog.consumer('billing', 'orders')?.offsets[0];

test("sends the member's assigned partitions, then their records", async () => {
  const member = join();
  const [assigned, ...records] = await member.first(3);
  expect(assigned).toMatchObject({ record: null, assigned: [{ partition: 0, next_offset: '0' }] });
  expect(records.map(({ partition, record }) => [partition, String(record!.value)])).toEqual([
    [0, 'a'],
    [0, 'b'],
  ]);
  member.call.end();
  expect(await member.ending()).toBe('OK');
});

test('commits the processed positions when the call ends', async () => {
  const member = join();
  await member.first(3);
  member.call.write({ done: [{ partition: 0, next_offset: 1 }] });
  member.call.end();
  expect(await member.ending()).toBe('OK');
  expect(offset()).toBe(1);
});

test('commits the processed positions of a caller that disconnected', async () => {
  const member = join();
  await member.first(3);
  member.call.write({ done: [{ partition: 0, next_offset: 2 }] });
  await eventually('both records to be done', () => offset() === 2);
  member.call.cancel();
  expect(await member.ending()).toMatchObject({ code: status.CANCELLED });
});

test.each([
  ['a partition of which nothing was sent', { partition: 3, next_offset: 1 }, 'nothing of partition 3'],
  ['records that were not sent', { partition: 0, next_offset: 9 }, 'only records before offset 2 of partition 0'],
])('refuses a position in %s', async (_what, position, message) => {
  const member = join();
  await member.first(3);
  member.call.write({ done: [{ partition: 0, next_offset: 1 }, position] });
  const reason = { code: status.INVALID_ARGUMENT, reason: 'POSITION_INVALID' };
  expect(await member.ending()).toMatchObject({ ...reason, message: expect.stringContaining(message) as unknown });
  expect(offset() ?? 0).toBe(0);
});

test('begins with the first record that is retained', async () => {
  port.group(port.ledger.catalog.stream('orders')!.partitions[0]!.group).firstOffset = 1;
  const member = join();
  const [assigned, record] = await member.first(2);
  expect(assigned).toMatchObject({ assigned: [{ next_offset: '1' }] });
  expect(record).toMatchObject({ record: { offset: '1' } });
  member.call.end();
  expect(await member.ending()).toBe('OK');
  expect(offset()).toBe(1);
});

test('reports where a member resumes in a partition that it keeps', async () => {
  await call(log, LOG.CreateStream, { name: 'parcels', partitions: 2 });
  for (const value of ['a', 'b']) {
    await call(log, LOG.Produce, { record: { value: Buffer.from(value) }, stream: 'parcels', partition: 0 });
  }
  const member = join('billing', 'parcels');
  await member.first(3);
  const other = join('billing', 'parcels');
  const [, , , assigned] = await member.first(4);
  expect(assigned).toMatchObject({ record: null, assigned: [{ partition: 0, next_offset: '2' }] });
  for (const leaving of [member, other]) {
    leaving.call.end();
    expect(await leaving.ending()).toBe('OK');
  }
});

test('moves the partition of a caller that does not confirm assignments after its last report', async () => {
  await call(log, LOG.CreateStream, { name: 'parcels', partitions: 2 });
  await call(log, LOG.Produce, { record: { value: Buffer.from('a') }, stream: 'parcels', partition: 1 });
  const member = join('billing', 'parcels');
  await member.first(2);
  const other = join('billing', 'parcels');
  await member.first(3);
  member.call.write({ done: [{ partition: 1, next_offset: 1 }] });
  expect((await other.first(2))[1]).toMatchObject({ assigned: [{ partition: 1, next_offset: '1' }] });
  for (const leaving of [member, other]) {
    leaving.call.end();
    expect(await leaving.ending()).toBe('OK');
  }
});

test('refuses a processing timeout that is out of range, and an assignment that was not sent', async () => {
  const hasty = openStream(log, LOG.JoinConsumer);
  hasty.call.write({ consumer: 'billing', stream: 'orders', processing_timeout_ms: 999 });
  expect(await hasty.ending()).toMatchObject({ reason: 'PROCESSING_TIMEOUT_INVALID' });
  const member = join();
  member.call.write({ confirmed_assignment: 2 });
  expect(await member.ending()).toMatchObject({ reason: 'POSITION_INVALID' });
});

test('tells its members when the server stops', async () => {
  const member = join();
  await member.first(3);
  member.call.write({ done: [{ partition: 0, next_offset: 2 }] });
  await eventually('both records to be done', () => offset() === 2);
  const closed = api.grpc.close(60_000);
  expect(await member.ending()).toMatchObject({ code: status.UNAVAILABLE, reason: 'SHUTTING_DOWN' });
  await closed;
});

test.each<[string, string, string, string]>([
  ['an invalid consumer', 'a b', 'orders', 'CONSUMER_NAME_INVALID'],
  ['no consumer', '', 'orders', 'CONSUMER_NAME_INVALID'],
  ['an unknown stream', 'billing', 'order', 'STREAM_NOT_FOUND'],
])('refuses %s', async (_name, consumer, stream, reason) => {
  expect(await join(consumer, stream).ending()).toMatchObject({ reason });
});

test('refuses a call without a message, and a second consumer in one call', async () => {
  const empty = openStream(log, LOG.JoinConsumer);
  empty.call.end();
  expect(await empty.ending()).toMatchObject({ code: status.INVALID_ARGUMENT, reason: 'CONSUMER_NAME_INVALID' });
  const member = join();
  await member.first(1);
  member.call.write({ consumer: 'books', stream: 'orders' });
  expect(await member.ending()).toMatchObject({ code: status.INVALID_ARGUMENT, reason: 'CONSUMER_CHANGED' });
});
