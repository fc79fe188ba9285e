/** `Produce` with the metadata `idempotency-key`, on a real node, because only its leader detects duplicates. */
import { Client, credentials, Metadata } from '@grpc/grpc-js';
import { clientDefinition } from '../../../src/proto/load';
import { DevNode } from '../../docs/dev-node';
import { call, failureOf } from '../../support/api-servers';

const { CreateStream, Produce } = clientDefinition('log.v1.Log');

let node: DevNode;
let log: Client;

beforeAll(async () => {
  node = await DevNode.start({ flags: ['--database-url', 'off'] });
  log = new Client(node.rpc, credentials.createInsecure());
  await call(log, CreateStream, { name: 'orders', partitions: 4 });
});

afterAll(async () => {
  log.close();
  await node.stop();
});

async function produce(key: string, value: string, fields = {}) {
  const metadata = new Metadata();
  metadata.set('idempotency-key', key);
  return (await call(log, Produce, { record: { value: Buffer.from(value) }, ...fields }, { metadata })).response;
}

test.each([
  ['order-7', ''],
  ['k'.repeat(255), ''],
  ['order-7', 'orders'],
])('a record is appended once (%#)', async (key, stream) => {
  const first = await produce(key, 'paid', { stream });
  expect(first.replayed).toBe(false);
  expect(await produce(key, 'paid', { stream })).toEqual({ ...first, replayed: true });
  expect(await failureOf(produce(key, 'shipped', { stream }))).toMatchObject({ reason: 'IDEMPOTENCY_KEY_REUSED' });
});

test('the metadata shares its keys with the field, and gives way to the field or a producer id', async () => {
  const { offset } = await produce('a', 'paid');
  expect(await produce('b', 'paid', { idempotency_key: 'a' })).toMatchObject({ offset, replayed: true });
  expect(await produce('a', 'paid', { producer_id: '7' })).toMatchObject({ replayed: false });
});

test('a key that is too long is refused', async () => {
  expect(await failureOf(produce('k'.repeat(256), 'paid'))).toMatchObject({ reason: 'IDEMPOTENCY_KEY_INVALID' });
});
