import { LedgerClient, LedgerError, partitionOfKey } from '../../src/client';
import { ProducerFailures } from '../../src/client/streams/producer-failures';
import { ProducerOrder } from '../../src/client/streams/producer-order';
import { Caller } from '../../src/client/transport/caller';
import { ClientProxy } from '../support/client-proxy';
import { DevNode } from '../support/dev-node';
import { eventually } from '../support/until';

const proxy = new ClientProxy();
let node: DevNode;
let client: LedgerClient<'return'>;

beforeAll(async () => {
  await proxy.listen();
  node = await DevNode.start({ flags: ['--advertise-rpc-addr', proxy.address] });
  proxy.target = node.rpc;
  client = await LedgerClient.connect({ addresses: [proxy.address], timeoutMs: 240_000, refusals: 'return' });
});

afterAll(async () => {
  await client.close();
  await node.stop();
  proxy.close();
});

const numbers = (count: number) => Array.from({ length: count }, (_, i) => i);
const produce = (stream: string, sequence: number, { id = 7n, value = String(sequence), ...options }: any = {}) =>
  client.stream(stream).produce(value, { key: 'k', producer: { id, sequence }, ...options });
const offsetsOf = async (calls) => (await Promise.all(calls)).map(({ offset }) => offset);
const errorOf = (call: Promise<unknown>) => call.catch((error) => error);

test.each([
  ['named', 4, (partition: number) => ({ partition })],
  ['keyed', 2, (partition: number) => ({ key: 'ab'[partition] })],
])('records for %s partitions keep their order through cut connections', async (stream, partitions, place) => {
  await client.createStream(stream, partitions);
  const write = async (partition: number) => {
    const calls: Promise<unknown>[] = [];
    for (const sequence of numbers(500)) {
      await calls[sequence - 100];
      if (partition === 0 && sequence % 150 === 149) proxy.reset();
      calls.push(produce(stream, sequence, place(partition)));
    }
    expect(await offsetsOf(calls)).toEqual(numbers(500));
  };
  await Promise.all(numbers(partitions).map(write));
});

test('calls that start in the wrong order are appended in the right one', async () => {
  await client.createStream('reversed', 1);
  const reversed = numbers(2_500).reverse();
  expect(await offsetsOf(reversed.map((sequence) => produce('reversed', sequence)))).toEqual(reversed);
});

test('a program that starts again from 0 is told that its new values were not appended', async () => {
  await client.createStream('restarted', 1);
  await Promise.all(numbers(3).map((sequence) => produce('restarted', sequence)));
  const changes = [{}, { value: 'new' }, { key: 'other' }, {}];
  expect(await Promise.all(changes.map((change, i) => errorOf(produce('restarted', i, change))))).toMatchObject([
    { offset: 0, replayed: true },
    { reason: 'SEQUENCE_REUSED', outcomeUnknown: false, message: expect.stringContaining('higher epoch') },
    { reason: 'SEQUENCE_REUSED', outcomeUnknown: false },
    { offset: 3, replayed: false },
  ]);
  const producer = { id: 7n, epoch: 1, sequence: 0 };
  expect(await produce('restarted', 0, { value: 'new', producer })).toMatchObject({ offset: 4, replayed: false });
});

test('two producers that take turns learn all their offsets after the responses were lost', async () => {
  await client.createStream('shared', 1);
  await produce('shared', 0, { id: 9n });
  proxy.mode = 'losing-responses';
  const calls = numbers(40).map((i) => produce('shared', i >> 1, { id: BigInt(1 + (i % 2)) }));
  const stored = async () => {
    const response = await fetch(`http://${node.http}/api/v1/streams/shared`);
    return (await response.text()).includes('"next_offset":41');
  };
  await eventually('the records to be appended', stored).finally(() => proxy.reset());
  expect((await offsetsOf(calls)).sort((a, b) => a - b)).toEqual(numbers(41).slice(1));
});

test.each([
  ['RECORD_KEY_TOO_LONG', { key: 'k'.repeat(2_000) }],
  ['ABORTED', { signal: AbortSignal.abort() }],
  ['INVALID_ARGUMENT', { value: null }],
  ['INVALID_ARGUMENT', { key: 5 }],
])('after %s, the successors fail with that reason until the gap is filled', async (reason, fault) => {
  // An attempt that timed out on a busy machine would make the outcomes unknown.
  await client.close();
  client = await LedgerClient.connect({
    addresses: [proxy.address],
    timeoutMs: 240_000,
    attemptTimeoutMs: 240_000,
    refusals: 'return',
  });
  const stream = `${reason.toLowerCase()}-${Object.keys(fault).join()}`;
  await client.createStream(stream, 2);
  const write = (sequence: number, options = {}) => produce(stream, sequence, { partition: 1, ...options });
  const successor = { reason, details: { failed_sequence: '1' } };
  const results = await Promise.all([write(0), write(1, fault), write(2), write(3)].map(errorOf));
  expect(results).toMatchObject([{ offset: 0 }, { reason }, successor, successor]);
  expect(await offsetsOf(numbers(3).map((sequence) => write(sequence, { partition: 0 })))).toEqual(numbers(3));
  expect(await errorOf(write(4))).toMatchObject(successor);
  expect(await offsetsOf([write(1), write(2), write(3)])).toEqual([1, 2, 3]);
  expect(await errorOf(write(5))).toMatchObject({ reason: 'SEQUENCE_GAP' });
  expect(await errorOf(write(5, { id: 8n }))).toMatchObject({ reason: 'PRODUCER_UNKNOWN' });
});

test('a failure reaches the successors in its own partition if keys choose the partitions', async () => {
  await client.createStream('by-key', 2);
  const keys = numbers(100).map(String);
  const [first, second] = numbers(2).map((partition) => keys.filter((key) => partitionOfKey(key, 2) === partition));
  const write = (own: string[], sequence: number, options = {}) =>
    errorOf(produce('by-key', sequence, { key: own[sequence], ...options }));
  await write(first!, 0);
  expect(await write(first!, 1, { signal: AbortSignal.abort() })).toMatchObject({ reason: 'ABORTED' });
  expect(await offsetsOf(numbers(3).map((sequence) => write(second!, sequence)))).toEqual(numbers(3));
  expect(await write(second!, 4)).toMatchObject({ reason: 'SEQUENCE_GAP' });
  await write(second!, 3, { value: null });
  expect(await Promise.all([write(first!, 2), write(first!, 5), write(second!, 4)])).toMatchObject([
    { reason: 'ABORTED', details: { failed_sequence: '1' } },
    { reason: 'ABORTED', details: { failed_sequence: '1' } },
    { reason: 'INVALID_ARGUMENT', details: { failed_sequence: '3' } },
  ]);
  expect(await offsetsOf([write(first!, 1), write(first!, 2), write(second!, 3)])).toEqual([1, 2, 3]);
  expect(await write(first!, 5)).toMatchObject({ reason: 'SEQUENCE_GAP' });
});

test('a gap after a record with an unknown outcome is reported to the successors of every key', () => {
  const failures = new ProducerFailures();
  const unknown = new LedgerError('UNAVAILABLE', 'OUTCOME_UNKNOWN', 'The response was lost.');
  for (const sequence of [5, 6]) failures.noteFailed({ sequence, routingKey: 'a' }, unknown);
  const gap = (next: number) =>
    new LedgerError('FAILED_PRECONDITION', 'SEQUENCE_GAP', `It has sequence ${next}, not 7.`);
  expect(failures.before({ sequence: 7, routingKey: 'b' }, gap(6))).toEqual({ sequence: 5, error: unknown });
  expect(failures.before({ sequence: 7, routingKey: 'b' }, gap(4))).toBeUndefined();
});

test('a sequence number may be a bigint', async () => {
  await client.createStream('bigint', 1);
  const calls = [2n, 1n, 0n].map((sequence) => produce('bigint', sequence as unknown as number));
  expect(await offsetsOf(calls)).toEqual([2, 1, 0]);
});

test('a producer that exceeds a quota does not resend its whole backlog in every round', async () => {
  const order = new ProducerOrder({
    now: () => 0,
    timers: { soon: setImmediate, after: () => () => undefined } as any,
  });
  const server = { next: 0, inFlight: 0, attempts: 0 };
  const write = (sequence: number) =>
    order.produce('p', sequence, { timeoutMs: 1 }, async (_, onThrottled) => {
      server.attempts += 1;
      const isOverQuota = ++server.inFlight > 20;
      if (isOverQuota) onThrottled();
      await new Promise((resolve) => setImmediate(resolve));
      server.inFlight -= 1;
      if (isOverQuota || sequence !== server.next)
        throw new LedgerError('FAILED_PRECONDITION', 'SEQUENCE_GAP', 'A gap.');
      return server.next++;
    });
  expect(await Promise.all(numbers(1_000).map(write))).toEqual(numbers(1_000));
  expect(server.attempts).toBeLessThan(3_000);
});

test('records that are too large for a batch do not overtake others', async () => {
  await client.createStream('large', 1);
  const sends = jest.spyOn(Caller.prototype, 'batched');
  const calls = numbers(20).map((i) => produce('large', i, { value: 'x'.repeat(i % 4 === 0 ? 1 : 100_000) }));
  expect(await offsetsOf(calls)).toEqual(numbers(20));
  expect(sends).toHaveBeenCalledTimes(20);
  sends.mockRestore();
});

test('closing the client finishes the calls that wait for their turn', async () => {
  await client.createStream('closing', 1);
  const calls = numbers(2_500).map((sequence) => errorOf(produce('closing', sequence)));
  await client.close();
  expect(await offsetsOf(calls)).toEqual(numbers(2_500));
  expect(await errorOf(produce('closing', 2_500))).toMatchObject({ reason: 'CLIENT_CLOSED' });
});
