/** Each call in a BatchCalls stream counts against the quotas, and fails, like a unary call. */
import { status } from '@grpc/grpc-js';
import { RequestReader } from '../../../src/api/grpc/calls/request-reader';
import { type BatchedCallOut } from '../../../src/proto/generated/ledger-v1';
import { clientDefinition } from '../../../src/proto/load';
import { decodeRpcStatus } from '../../../src/proto/rpc-status';
import { type LimiterOptions } from '../../../src/service/limits/limiter';
import { framed, type RawCall } from '../grpc/raw-call';
import { LimitedNode } from './limited-node';
import { eventually } from '../../support/until';

const { BatchCalls, GetBalances } = clientDefinition('ledger.v1.Ledger');
const { Produce, GetServers } = clientDefinition('log.v1.Log');
const PRODUCE = { method: Produce.path, request: Produce.requestSerialize({ record: { value: Buffer.from('x') } }) };

let node: LimitedNode;

afterEach(() => node.close());

async function open(options: LimiterOptions = {}): Promise<RawCall> {
  node = await new LimitedNode(options).listen();
  return node.begin('a', BatchCalls.path);
}

const batchOf = (calls: readonly BatchedCallOut[], firstId = 0): Buffer =>
  framed(BatchCalls.requestSerialize({ calls: calls.map((call, i) => ({ id: firstId + i, ...call })) }));
const responsesOf = ({ messages }: RawCall) => messages.map((bytes) => BatchCalls.responseDeserialize(bytes));
const reasonOf = (encoded: Buffer): string => decodeRpcStatus(encoded)?.errorInfo?.reason ?? 'ok';

/** The results in the order of their ids. */
function reasonsOf(stream: RawCall): string[] {
  const results = responsesOf(stream).flatMap((response) => response.results);
  return results.sort((a, b) => a.id - b.id).map((result) => reasonOf(result.status));
}

test('an invalid call fails alone', async () => {
  const stream = await open();
  const calls = [
    { method: GetServers.path },
    { method: '/cluster.v1.Cluster/SetPolicy' },
    { method: Produce.path, request: Buffer.from([0x0a, 9]) },
    { method: Produce.path },
    PRODUCE,
  ];
  expect(await stream.finish(batchOf(calls))).toMatchObject({ code: status.OK });
  const notBatched = 'METHOD_NOT_BATCHED';
  expect(reasonsOf(stream)).toEqual([notBatched, notBatched, 'MALFORMED_REQUEST', 'RECORD_REQUIRED', 'ok']);
});

test('a call without a method has the method of the call before it, and an invalid record in a group fails alone', async () => {
  const stream = await open();
  const { request } = PRODUCE;
  await stream.finish(batchOf([{ request }, PRODUCE, {}, { request }]));
  expect(reasonsOf(stream)).toEqual(['METHOD_NOT_BATCHED', 'ok', 'RECORD_REQUIRED', 'ok']);
  expect(node.port.submitted.at(-1)).toMatchObject({ count: 2 });
});

test.each([
  ['TOO_MANY_CALLS', { calls: 2 }],
  ['RATE_LIMITED', { requestRate: 2 }],
])('calls beyond a quota get %s', async (reason, caller) => {
  const stream = await open({ quotas: { caller }, now: () => 0 });
  await stream.finish(batchOf([PRODUCE, PRODUCE, PRODUCE]));
  expect(reasonsOf(stream)).toEqual(['ok', 'ok', reason]);
});

test('a batch is not decoded beyond the buffer of its caller', async () => {
  const stream = await open({ quotas: { caller: { bufferBytes: 1_000_000 } } });
  const request = GetBalances.requestSerialize({ accounts: Array<string>(1000).fill('a') });
  await stream.finish(batchOf(Array<BatchedCallOut>(100).fill({ method: GetBalances.path, request })));
  expect(reasonsOf(stream).slice(4)).toEqual(Array(96).fill('BUFFER_FULL'));
});

test('large lookups wait for their turn, are all answered, and leave nothing charged', async () => {
  const stream = await open();
  const request = GetBalances.requestSerialize({ accounts: Array<string>(1000).fill('a') });
  await stream.finish(
    batchOf(Array<BatchedCallOut>(50).fill({ method: GetBalances.path, request, timeout_ms: 60_000 })),
  );
  expect(reasonsOf(stream)).toEqual(Array(50).fill('ok'));
  await eventually('the buffer to empty', () => node.limiter.node.bufferBytes === 0);
});

test('the server stops reading from a caller that does not read its results', async () => {
  const stream = await open();
  const request = GetBalances.requestSerialize({ accounts: Array<string>(100).fill('a'.repeat(100)) });
  const batch = batchOf([{ method: GetBalances.path, request }]);
  let sent = 0;
  const sendNext = (): void => {
    if (++sent < 2000) stream.stream.write(batch, sendNext);
    else stream.stream.end(batch);
  };
  sendNext();
  await eventually('results to pile up', () => node.limiter.node.bufferBytes > 256 * 1024);
  for (let i = 0; i < 20; i++) await node.ask('b', GetServers, {});
  expect(node.limiter.node.bufferBytes).toBeLessThan(8_000_000);
  expect(sent).toBeLessThan(2000);
  await stream.read().status;
  await eventually('all results', () => reasonsOf(stream).length === 2000);
});

test('after a key is revoked, the last response says that the remaining calls were not started', async () => {
  const stream = (await open()).read();
  stream.stream.write(batchOf([PRODUCE]));
  await eventually('the first result', () => stream.messages.length === 1);
  node.callers.delete('a');
  expect(await stream.finish(batchOf([PRODUCE], 1))).toMatchObject({ code: status.OK });
  expect(reasonsOf(stream)).toEqual(['ok']);
  expect(reasonOf(responsesOf(stream).at(-1)!.closing_status)).toBe('CREDENTIALS_INVALID');
  expect(node.port.position().offset).toBe(0);
});

test('a message that is too large ends the stream only after the earlier calls are answered', async () => {
  const stream = await open();
  const failure = jest.spyOn(RequestReader.prototype as any, 'fail');
  const submit = node.port.submit.bind(node.port);
  jest.spyOn(node.port, 'submit').mockImplementation(async (...write) => {
    await eventually('the refusal of the large message', () => failure.mock.calls.length > 0);
    return submit(...write);
  });
  const messages = [batchOf([PRODUCE, PRODUCE]), framed(Buffer.alloc(5 << 20)), batchOf([PRODUCE], 2)];
  expect(await stream.finish(Buffer.concat(messages))).toMatchObject({ code: status.OK });
  failure.mockRestore();
  expect(reasonsOf(stream)).toEqual(['ok', 'ok']);
  expect(reasonOf(responsesOf(stream).at(-1)!.closing_status)).toBe('MALFORMED_REQUEST');
  expect(node.port.position().offset).toBe(1);
});
