/**
 * Tests what each call allows a caller with permissions on some streams to do, both with those streams and with others.
 */
import { type Client, Metadata, status } from '@grpc/grpc-js';
import { clientDefinition } from '../../src/proto/load';
import { systemClock } from '../../src/platform/environment';
import { Admission } from '../../src/security/admission';
import { Authentication } from '../../src/security/authentication';
import { Policy } from '../../src/security/permissions/policy';
import { Permissions } from '../../src/security/permissions/permissions';
import { call, failureOf, GrpcTestServer, HttpTestServer } from '../support/api-servers';
import { SingleNodePort } from '../support/single-node-port';
import { follow, openStream } from './grpc/streams';

const POLICY = `
p, shop, stream/orders, produce
p, billing, stream/orders*, consume
p, owner, stream/orders.*, admin
p, root, *, admin
p, root, *, produce
p, root, *, consume
`;
const SUBJECTS = ['shop', 'billing', 'owner', 'root'] as const;
type Subject = (typeof SUBJECTS)[number];
const LOG = clientDefinition('log.v1.Log');
const record = { value: Buffer.from('paid') };

let granted: Permissions;
let grpc: GrpcTestServer;
let http: HttpTestServer;
const clients = new Map<Subject, Client>();

beforeEach(async () => {
  const port = new SingleNodePort();
  granted = new Permissions(await Policy.read(POLICY));
  const keys = new Map(SUBJECTS.map((subject) => [subject as string, { subject, by: 'key' } as const]));
  const admission = new Admission({
    authentication: new Authentication({ tls: false, isRequired: () => true, keys: { find: (key) => keys.get(key) } }),
    policy: { permissions: () => granted, ensureCaughtUp: () => undefined },
    clock: systemClock,
    log: { warn: () => undefined },
  });
  grpc = await new GrpcTestServer(port, { admission }).listen();
  http = await new HttpTestServer(port, { admission }).listen();
  for (const who of SUBJECTS) clients.set(who, as(who));
  for (const name of ['orders', 'orders.old', 'salaries']) await call(of('root'), LOG.CreateStream, { name });
  for (const stream of ['', 'orders', 'salaries']) await call(of('root'), LOG.Produce, { record, stream });
});

afterEach(async () => {
  await Promise.all([grpc.close(), http.close()]);
  expect(grpc.unexpectedErrors.errors).toEqual([]);
  expect(http.unexpectedErrors.errors).toEqual([]);
});

const of = (who: Subject): Client => clients.get(who)!;

/** A client that sends a key with every call. */
function as(who: string): Client {
  const client = grpc.client('log.v1.Log');
  for (const method of ['makeUnaryRequest', 'makeBidiStreamRequest'] as const) {
    const make = client[method].bind(client) as (...args: unknown[]) => unknown;
    client[method] = ((...args: unknown[]) => {
      for (const arg of args) if (arg instanceof Metadata) arg.set('authorization', `Bearer ${who}`);
      return make(...args);
    }) as never;
  }
  return client;
}

const refused = (message: string) => ({ code: status.PERMISSION_DENIED, reason: 'NOT_PERMITTED', message });

test("permission to produce to one stream does not cover other streams or the ledger's log", async () => {
  await call(of('shop'), LOG.Produce, { record, stream: 'orders' });
  for (const [stream, object] of [
    ['salaries', 'stream/salaries'],
    ['', '*'],
  ] as const) {
    const wanted = refused(`shop not permitted to produce to ${object}`);
    expect(await failureOf(call(of('shop'), LOG.Produce, { record, stream }))).toMatchObject(wanted);
    const streamed = openStream(of('shop'), LOG.ProduceStream);
    streamed.call.write({ record, stream: 'orders' });
    streamed.call.write({ record, stream });
    expect(await streamed.ending()).toMatchObject({ code: status.PERMISSION_DENIED, details: { committed: '1' } });
  }
  expect(await failureOf(call(of('shop'), LOG.Consume, { offset: 0, stream: 'orders' }))).toMatchObject(
    refused('shop not permitted to consume to *'),
  );
});

test('permission to consume some streams does not cover others', async () => {
  const billing = of('billing');
  await call(billing, LOG.Consume, { offset: 0, stream: 'orders' });
  const wanted = refused('billing not permitted to consume to stream/salaries');
  const salaries = { offset: 0, stream: 'salaries' };
  expect(await failureOf(call(billing, LOG.Consume, salaries))).toMatchObject(wanted);
  expect(await follow(billing, LOG.ConsumeStream, salaries).ending()).toMatchObject(wanted);
  expect(await follow(billing, LOG.JoinConsumer, { consumer: 'b', stream: 'salaries' }).ending()).toMatchObject(wanted);
  expect(await failureOf(call(billing, LOG.DescribeStream, { name: 'salaries' }))).toMatchObject(wanted);
  const events = async (query: string) =>
    fetch(`${http.url}/api/v1/records/events?from=0${query}`, {
      method: 'HEAD',
      headers: { authorization: 'Bearer billing' },
    });
  expect((await events('&stream=orders')).status).toBe(200);
  expect((await events('&stream=salaries')).status).toBe(403);
  expect((await events('')).status).toBe(403);
});

test('lists show only the streams that the caller has permission for', async () => {
  const names = async (who: Subject) =>
    (await call(of(who), LOG.ListStreams, {})).response.streams.map(({ name }) => name);
  expect(await names('shop')).toEqual(['orders']);
  expect(await names('billing')).toEqual(['orders', 'orders.old']);
  expect(await names('owner')).toEqual(['orders.old']);
  expect(await names('root')).toEqual(['orders', 'orders.old', 'salaries']);
});

test('creating or deleting a stream needs permission for its name', async () => {
  const owner = of('owner');
  await call(owner, LOG.CreateStream, { name: 'orders.new' });
  await call(owner, LOG.DeleteStream, { name: 'orders.old' });
  const wanted = refused('owner not permitted to admin to stream/salaries');
  expect(await failureOf(call(owner, LOG.CreateStream, { name: 'salaries' }))).toMatchObject(wanted);
  expect(await failureOf(call(owner, LOG.SetStreamRetention, { name: 'salaries' }))).toMatchObject(wanted);
  expect(await failureOf(call(owner, LOG.DeleteStream, { name: 'salaries' }))).toMatchObject(wanted);
});

test('revoking a permission also ends open streams', async () => {
  const reading = follow(of('billing'), LOG.ConsumeStream, { offset: 0, stream: 'orders' });
  const member = openStream(of('billing'), LOG.JoinConsumer);
  member.call.write({ consumer: 'b', stream: 'orders' });
  await Promise.all([reading.first(1), member.first(2)]);
  granted.change(await Policy.read(POLICY.replace('stream/orders*, consume', 'stream/orders.*, consume')));
  await call(of('root'), LOG.Produce, { record, stream: 'orders' });
  const wanted = refused('billing not permitted to consume to stream/orders');
  expect(await reading.ending()).toMatchObject(wanted);
  expect(await member.ending()).toMatchObject(wanted);
});

test('a caller who only produces does not see the filters of consumers', async () => {
  const member = openStream(of('billing'), LOG.JoinConsumer);
  member.call.write({ consumer: 'b', stream: 'orders' });
  await member.first(1);
  const described = async (who: Subject) => (await call(of(who), LOG.DescribeStream, { name: 'orders' })).response;
  expect(await described('billing')).toMatchObject({ consumers: [{ name: 'b', filter: { types: [] } }] });
  expect(await described('shop')).toMatchObject({ consumers: [{ name: 'b', filter: null }] });
  member.call.end();
  await member.ending();
});

test('resetting, updating and deleting a consumer needs the permission admin on its stream', async () => {
  const name = { consumer: 'b', stream: 'orders.old' };
  const denied = { code: status.PERMISSION_DENIED };
  expect(await failureOf(call(of('billing'), LOG.ResetConsumer, { ...name, to: 'latest' }))).toMatchObject(denied);
  expect(await failureOf(call(of('billing'), LOG.DeleteConsumer, name))).toMatchObject(denied);
  expect(await failureOf(call(of('billing'), LOG.UpdateConsumer, { ...name, max_age_ms: 0 }))).toMatchObject(denied);
  for (const stream of ['', 'salaries']) {
    expect(await failureOf(call(of('owner'), LOG.DeleteConsumer, { ...name, stream }))).toMatchObject(denied);
  }
  expect(await failureOf(call(of('owner'), LOG.DeleteConsumer, name))).toMatchObject({ reason: 'CONSUMER_NOT_FOUND' });
});
