/** The quotas of connections, calls, streams and the request rate, over real sockets. */
import { status } from '@grpc/grpc-js';
import { SPARE_CONNECTIONS } from '../../../src/service/limits/connections';
import { type LimiterOptions } from '../../../src/service/limits/limiter';
import { clientDefinition } from '../../../src/proto/load';
import { framed, prefix, type RawCall } from '../grpc/raw-call';
import { head, LimitedNode } from './limited-node';
import { eventually } from '../../support/until';

const { WatchBalances, SubmitBatches } = clientDefinition('ledger.v1.Ledger');
const { GetServers, Produce, ProduceStream } = clientDefinition('log.v1.Log');
const { Status } = clientDefinition('cluster.v1.Cluster');
const HEALTH = '/grpc.health.v1.Health/Check';
const OK = { code: status.OK };
const RECORD = { record: { value: Buffer.from('x') } };

let node: LimitedNode;

async function start(options: LimiterOptions, credentials?: 'none'): Promise<void> {
  node = await new LimitedNode(options).listen(credentials);
}

afterEach(() => node.close());

async function watch(who: string): Promise<RawCall> {
  const call = node.send(who, WatchBalances, { accounts: ['Bob'] }).read();
  await eventually(`the watch of ${who}`, () => call.messages.length > 0);
  return call;
}

function refusal(reason: string, scope: string): object {
  return { code: status.RESOURCE_EXHAUSTED, reason, details: { scope }, retryAfterMs: expect.any(Number) as number };
}

async function expectHealthy(): Promise<void> {
  expect(await node.begin('-', HEALTH).finish(prefix(0))).toMatchObject(OK);
  expect(await node.get('-', '/readyz')).toMatch(/^HTTP\/1.1 200/);
}

describe('streams', () => {
  test('of one caller are limited over gRPC and HTTP together, and others are served', async () => {
    await start({ quotas: { caller: { streams: 2 } } });
    const first = await watch('a');
    expect(await node.get('a', '/api/v1/records/events')).toMatch(/^HTTP\/1.1 200/);
    expect(await node.ask('a/2', WatchBalances, {})).toMatchObject(refusal('TOO_MANY_STREAMS', 'caller'));
    expect(await node.begin('a', SubmitBatches.path).status).toMatchObject({ reason: 'TOO_MANY_STREAMS' });
    expect(await node.get('a', '/api/v1/records/events')).toMatch(/^HTTP\/1.1 429[^]*Retry-After: 1/);
    expect(node.limiter.refused().get('TOO_MANY_STREAMS')).toBe(3);
    expect(await node.ask('a', GetServers, {})).toMatchObject(OK);
    await watch('b');
    first.stream.destroy();
    await eventually('the slot', () => node.limiter.node.streams === 2);
    await watch('a');
  });

  test('of a full node are reserved for operators', async () => {
    await start({ quotas: { node: { streams: 2 } } });
    await Promise.all([watch('a'), watch('b')]);
    expect(await node.ask('c', WatchBalances, {})).toMatchObject(refusal('TOO_MANY_STREAMS', 'node'));
    await watch('root');
    expect(await node.ask('root', WatchBalances, {})).toMatchObject(refusal('TOO_MANY_STREAMS', 'node'));
  });

  test('without credentials do not use the quota of authenticated callers', async () => {
    await start({ quotas: { caller: { streams: 2 } } });
    const watchHealth = (): RawCall =>
      node.send('-', { path: '/grpc.health.v1.Health/Watch', requestSerialize: () => Buffer.alloc(0) }, {});
    const first = watchHealth().read();
    await eventually('the first status', () => first.messages.length > 0);
    expect(await watchHealth().status).toMatchObject({ reason: 'TOO_MANY_STREAMS' });
    await Promise.all([watch('a'), watch('a')]);
  });

  test('of pipelined HTTP requests end with their connection', async () => {
    await start({});
    const { socket } = node.socket(head('a', 'GET /api/v1/records/events').repeat(3));
    await eventually('three streams', () => node.limiter.node.streams === 3);
    socket.destroy();
    await eventually('no stream', () => node.limiter.node.streams === 0 && node.port.waiters === 0);
  });
});

describe('calls in flight', () => {
  test('count until their work is done, even if they are cancelled', async () => {
    await start({ quotas: { caller: { calls: 2 } } });
    const commits: (() => void)[] = [];
    node.port.beforeCommit = () => new Promise<void>((resolve) => commits.push(resolve));
    node.send('a/2', Produce, RECORD);
    node.send('a/2', Produce, RECORD);
    await eventually('two writes', () => commits.length === 2);
    node.disconnect('a/2');
    await eventually('the connection to close', () => node.limiter.node.connections === 0);
    expect(await node.ask('a', GetServers, {})).toMatchObject(refusal('TOO_MANY_CALLS', 'caller'));
    expect(await node.ask('b', GetServers, {})).toMatchObject(OK);
    for (const commit of commits) commit();
    await eventually('the writes to end', () => node.limiter.node.calls === 0);
    expect(await node.ask('a', GetServers, {})).toMatchObject(OK);
  });

  test('of a full node leave space for operators and health checks', async () => {
    await start({ quotas: { node: { calls: 1 } } });
    node.begin('a', Produce.path);
    await eventually('the call', () => node.limiter.node.calls === 1);
    expect(await node.ask('b', GetServers, {})).toMatchObject(refusal('TOO_MANY_CALLS', 'node'));
    expect(await node.ask('root', GetServers, {})).toMatchObject(OK);
    await expectHealthy();
  });

  test('that are stalled health checks are evicted by new ones', async () => {
    await start({});
    const stalled = Array.from({ length: 1024 }, () => node.begin('-/2', HEALTH));
    await eventually('the oldest to be aborted', () => {
      node.begin('-/3', HEALTH).stream.end(prefix(0));
      return node.limiter.refused().has('CALL_STALLED');
    });
    expect(await stalled[0]!.status).toMatchObject({ code: -1 });
    await expectHealthy();
  });
});

describe('the request rate', () => {
  test('refuses calls with the time to wait, and slows streams down', async () => {
    let now = 0;
    await start({ quotas: { caller: { requestRate: 20 } }, now: () => now });
    const stream = node.begin('a', ProduceStream.path).read();
    stream.stream.end(Buffer.concat(Array.from({ length: 25 }, () => framed(ProduceStream.requestSerialize(RECORD)))));
    await eventually('one second of records', () => stream.messages.length === 20);
    expect(await node.ask('a', GetServers, {})).toMatchObject({ reason: 'RATE_LIMITED', retryAfterMs: 50 });
    expect(await node.get('a', '/api/v1/head')).toMatch(/^HTTP\/1.1 429[^]*Retry-After: 1/);
    expect(await node.ask('b', GetServers, {})).toMatchObject(OK);
    expect(stream.messages).toHaveLength(20);
    now += 1000;
    expect(await stream.status).toMatchObject(OK);
    await eventually('the rest', () => stream.messages.length === 25);
  });

  test('of a node leaves a reserve for operators, and does not apply to health checks', async () => {
    await start({ quotas: { node: { requestRate: 2 } }, now: () => 0 });
    for (const who of ['a', 'b']) expect(await node.ask(who, GetServers, {})).toMatchObject(OK);
    expect(await node.ask('c', GetServers, {})).toMatchObject(refusal('RATE_LIMITED', 'node'));
    expect(await node.ask('root', GetServers, {})).toMatchObject(OK);
    await expectHealthy();
  });
});

describe('connections', () => {
  test('count for their caller, not for the address that callers share', async () => {
    await start({ quotas: { caller: { connections: 2 }, node: { connections: 3 } } });
    expect(await node.ask('a', GetServers, {})).toMatchObject(OK);
    expect(await node.get('a', '/api/v1/cluster')).toMatch(/^HTTP\/1.1 200/);
    expect(await node.ask('a/3', GetServers, {})).toMatchObject(refusal('TOO_MANY_CONNECTIONS', 'caller'));
    expect(await node.get('a', '/api/v1/cluster')).toMatch(/^HTTP\/1.1 429[^]*Connection: close/);
    expect(await node.ask('b', GetServers, {})).toMatchObject(OK);
    expect(await node.ask('c', GetServers, {})).toMatchObject(refusal('TOO_MANY_CONNECTIONS', 'node'));
    expect(await node.ask('root', GetServers, {})).toMatchObject(OK);
    await expectHealthy();
    for (const who of ['a', 'root']) node.disconnect(who);
    await eventually('the slots', () => node.limiter.node.connections === 2);
    expect(await node.ask('c', GetServers, {})).toMatchObject(OK);
  });

  test('that never authenticate are evicted by new ones', async () => {
    await start({ quotas: { node: { connections: 8 } } });
    const held = await watch('a');
    const idle = Array.from({ length: SPARE_CONNECTIONS + 20 }, (_, i) => node.socket('', i % 2 ? 'grpc' : 'http'));
    for (const { socket } of idle) socket.resume();
    await eventually('the surplus to be closed', () => idle.filter(({ socket }) => socket.closed).length === 12);
    expect(node.limiter.refused().get('CONNECTION_DROPPED')).toBe(12);
    expect(await node.ask('b', GetServers, {})).toMatchObject(OK);
    await expectHealthy();
    expect(held.stream.closed).toBe(false);
  });
});

describe('a node without credentials', () => {
  test('counts by address, and still answers questions about the cluster', async () => {
    await start({ quotas: { caller: { connections: 1 }, node: { connections: 1 } } }, 'none');
    await watch('-');
    expect(await node.ask('-/2', GetServers, {})).toMatchObject(refusal('TOO_MANY_CONNECTIONS', 'caller'));
    expect(await node.ask('-/3', Status, {})).toMatchObject(OK);
  });
});

describe('authentication', () => {
  beforeEach(() => start({}));

  test('comes before an HTTP body, and the connection stays usable', async () => {
    const { socket, received } = node.socket(head('-', 'POST /api/v1/transfers', { 'content-length': 500_000 }));
    await received(/^HTTP\/1.1 401/);
    expect(node.limiter.node.bufferBytes).toBe(0);
    socket.write('x'.repeat(500_000) + head('a', 'GET /api/v1/cluster'));
    await received(/HTTP\/1.1 200/);
  });

  test('comes before 100 Continue', async () => {
    const headers = { 'content-length': 10, expect: '100-continue' };
    expect(await node.socket(head('-', 'POST /api/v1/transfers', headers)).received(/\r\n\r\n/)).toMatch(
      /^HTTP\/1.1 401/,
    );
  });

  test('still reports an oversized body before a wrong path or parameter', async () => {
    for (const line of ['POST /nothing', 'POST /api/v1/transfers?typo=1']) {
      const { received } = node.socket(head('a', line, { 'content-length': 1_100_000 }) + 'x'.repeat(1_100_000));
      expect(await received(/\r\n\r\n/)).toMatch(/^HTTP\/1.1 413/);
    }
  });

  test('is checked again when a request that was held back arrives', async () => {
    const call = node.begin('a', Produce.path);
    const body = '{"records":[{"value":"x"}]}';
    const { socket, received } = node.socket(head('a', 'POST /api/v1/records', { 'content-length': body.length }));
    await eventually('both to be admitted', () => node.limiter.node.calls === 2);
    node.callers.delete('a');
    expect(await call.finish(framed(Produce.requestSerialize(RECORD)))).toMatchObject({ code: status.UNAUTHENTICATED });
    socket.write(body);
    await received(/^HTTP\/1.1 401/);
    expect(node.port.submitted).toEqual([]);
  });

  test('ends a refused stream that its caller leaves open', async () => {
    const call = node.begin('-', SubmitBatches.path).read();
    expect(await call.status).toMatchObject({ code: status.UNAUTHENTICATED });
    await eventually('the reset', () => call.stream.closed);
  });
});
