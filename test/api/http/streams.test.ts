import { partitionOfKey } from '../../../src/placement/key-partition';
import { ALL_RECORDS } from '../../../src/streams/consumer-filter';
import { HttpTestServer } from '../../support/api-servers';
import { SingleNodePort } from '../../support/single-node-port';
import { fetch } from './documented-fetch';

let port: SingleNodePort;
let server: HttpTestServer;

beforeEach(async () => {
  port = new SingleNodePort();
  server = await new HttpTestServer(port).listen();
});

afterEach(async () => {
  await server.close();
  expect(server.unexpectedErrors.errors).toEqual([]);
});

async function ask(method: string, path: string, body?: object): Promise<[number, unknown]> {
  const answer = await fetch(`${server.url}/api/v1/streams${path}`, {
    method,
    ...(body && { body: JSON.stringify(body) }),
  });
  return [answer.status, await answer.json()];
}

test('streams are created, shown and deleted', async () => {
  const created = { name: 'orders', partitions: 2, created_at: expect.any(Number) as number };
  expect(await ask('POST', '', { name: 'orders', partitions: 2 })).toEqual([201, created]);
  expect(await ask('POST', '', { name: 'orders', partitions: 2 })).toEqual([201, created]);
  expect(await ask('GET', '')).toEqual([200, { streams: [created] }]);
  const place = { leader: 'node-1', members: [], first_offset: 0, next_offset: 0 };
  const partitions = [0, 1].map((partition) => ({ ...place, partition, group: 65_536 + partition }));
  expect(await ask('GET', '/orders')).toEqual([200, { ...created, partitions, positions: [], consumers: [] }]);
  expect(await ask('DELETE', '/orders')).toEqual([200, { deleted: 'orders' }]);
  expect(await ask('GET', '')).toEqual([200, { streams: [] }]);
});

test('a consumer shows its members and settings, and an update changes only what it names', async () => {
  const consumers = async (method: string, path = '', body?: object): Promise<[number, unknown]> => {
    const answer = await fetch(`${server.url}/api/v1/consumers${path}`, {
      method,
      ...(body && { body: JSON.stringify(body) }),
    });
    return [answer.status, await answer.json()];
  };
  expect(await consumers('PATCH', '/mailer', { max_age_ms: 0 })).toMatchObject([404, { code: 'consumer_not_found' }]);
  const member = await port.joinConsumer('mailer', '', 5_000, ALL_RECORDS);
  const joined = {
    name: 'mailer',
    filter: { format: 'records' },
    members: [{ partitions: [0] }],
    oldest_unprocessed_age_ms: 0,
  };
  expect(await consumers('GET')).toMatchObject([200, { consumers: [joined] }]);
  await member.leave();
  const filter = { format: 'events', types: ['transfer.posted'], accounts: ['b', 'a', 'b'] };
  expect(await consumers('PATCH', '/mailer', { filter })).toEqual([200, { updated: 'mailer' }]);
  await consumers('PATCH', '/mailer', { max_age_ms: 60_000 });
  const updated = { filter: { ...filter, accounts: ['a', 'b'], ledgers: [] }, max_age_ms: 60_000, members: [] };
  for (const [body, code] of [
    [{}, 'consumer_update_invalid'],
    [{ max_age_ms: 5 }, 'consumer_update_invalid'],
    [{ max_age_ms: 0, default_max_age: true }, 'consumer_update_invalid'],
    [{ filter: { format: 'records', accounts: ['a'] } }, 'filter_invalid'],
    [{ filter: { format: 'events', types: ['transfer.eaten'] } }, 'filter_invalid'],
  ] as const)
    expect(await consumers('PATCH', '/mailer', body)).toMatchObject([400, { code }]);
  expect(await consumers('GET')).toMatchObject([200, { consumers: [updated] }]);
  const filterAfter = async (...changes: object[]) => {
    const answers = await Promise.all(changes.map((change) => consumers('PATCH', '/mailer', change)));
    expect(answers).toEqual(changes.map(() => [200, { updated: 'mailer' }]));
    return (await consumers('GET'))[1].consumers[0].filter;
  };
  const lists = [{ types: ['transfer.held'] }, { ledgers: ['USD'] }];
  const narrowed = { ...updated.filter, ...lists[0], ...lists[1] };
  expect(await filterAfter(...lists.map((list) => ({ filter: { format: 'events', ...list } })))).toEqual(narrowed);
  expect(await filterAfter({ clear_filter: ['types'] })).toEqual({ ...narrowed, types: [] });
  const refused = [400, { code: 'consumer_update_invalid' }];
  expect(await consumers('PATCH', '/mailer', { filter, clear_filter: ['accounts'] })).toMatchObject(refused);
  expect(await filterAfter({ filter: { format: 'records' } })).toMatchObject({ format: 'records' });
  expect(await consumers('PATCH', '/mailer', { clear_filter: ['accounts'] })).toMatchObject(refused);
  await ask('POST', '', { name: 'orders' });
  expect(await ask('PATCH', '/orders/consumers/mailer', { filter })).toMatchObject([400, { code: 'filter_invalid' }]);
  expect(await consumers('PATCH', '/webhook.shop', { filter })).toMatchObject([400, { code: 'consumer_name_invalid' }]);
});

test('records are appended, each key in its partition', async () => {
  await ask('POST', '', { name: 'orders', partitions: 4 });
  const records = [
    { value: 'paid', key: 'order-7' },
    { value: 'sent', key: 'order-7' },
    { value_base64: '/w==', partition: 3 },
  ];
  const partition = partitionOfKey('order-7', 4);
  const places = [
    { partition, offset: 0 },
    { partition, offset: 1 },
    { partition: 3, offset: partition === 3 ? 2 : 0 },
  ];
  expect(await ask('POST', '/orders/records', { records })).toEqual([201, { records: places }]);
  const log = port.group(65_536 + partition);
  const [sent] = (await log.readRecords(1, 1, 1_000)).records;
  expect([sent?.value.toString(), sent?.key?.toString()]).toEqual(['sent', 'order-7']);
});

test('records without a stream go to the log of the ledger', async () => {
  const answer = await fetch(`${server.url}/api/v1/records`, {
    method: 'POST',
    body: '{"records":[{"value":"hello"}]}',
  });
  expect([answer.status, await answer.json()]).toEqual([201, { records: [{ partition: 0, offset: 0 }] }]);
});

test.each<[string, string, object | undefined, number, string]>([
  ['POST', '/orders/records', { records: [{ value: 'paid' }] }, 404, 'stream_not_found'],
  ['POST', '/orders/records', { records: [] }, 400, 'record_required'],
  ['POST', '/orders/records', { records: [{ value: 'a', value_base64: 'YQ==' }] }, 400, 'json_invalid'],
  ['POST', '/orders/records', { records: [{ text: 'paid' }] }, 400, 'field_unknown'],
  ['POST', '/orders/records', { records: [{ value: 'half \ud83d' }] }, 400, 'json_invalid'],
  ['POST', '/orders/records', { records: [{ idempotency_key: '\ud83d' }] }, 400, 'json_invalid'],
  ['POST', '', { name: 'our orders' }, 400, 'stream_name_invalid'],
  ['POST', '', {}, 400, 'stream_name_invalid'],
  ['POST', '', { name: 'orders', partitions: 5_000 }, 400, 'partitions_invalid'],
  ['POST', '', { name: 'orders', partition: 5 }, 400, 'field_unknown'],
  ['GET', '/orders', undefined, 404, 'stream_not_found'],
  ['DELETE', '/orders', undefined, 404, 'stream_not_found'],
  ['DELETE', '', undefined, 405, 'method_not_allowed'],
])('%s %s %j is refused', async (method, path, body, status, code) => {
  expect(await ask(method, path, body)).toMatchObject([status, { code }]);
});
