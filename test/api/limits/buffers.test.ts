/** Tests over real sockets how much memory slow senders, slow readers and bursts can hold. */
import { deflateSync, gzipSync } from 'node:zlib';
import { status } from '@grpc/grpc-js';
import { type BufferTimeouts } from '../../../src/service/limits/buffer-queue';
import { clientDefinition } from '../../../src/proto/load';
import { framed, prefix } from '../grpc/raw-call';
import { head, LimitedNode } from './limited-node';
import { eventually } from '../../support/until';

const { Consume, ConsumeStream, Produce, ProduceStream } = clientDefinition('log.v1.Log');
const { SubmitBatches } = clientDefinition('ledger.v1.Ledger');
const MIB = 1024 * 1024;
const LIMIT = 4 * MIB;
const OK = { code: status.OK };
const LARGE = { record: { value: Buffer.alloc(MIB / 2, 'v') } };
const NEVER = 3_600_000;

let node: LimitedNode;
/** The peak number of bytes that the node has buffered. */
let peak: number;

/** Buffer sweeps count only if they run on time. By this slowed clock they do, even on a busy machine. */
const slowClock = (): number => performance.now() / 4;

async function start(times: BufferTimeouts, now = slowClock): Promise<void> {
  node = await new LimitedNode({ quotas: { caller: { bufferBytes: LIMIT } }, times, now }).listen();
  let bytes = (peak = 0);
  const set = (value: number): void => void (peak = Math.max(peak, (bytes = value)));
  Object.defineProperty(node.limiter.node, 'bufferBytes', { get: () => bytes, set });
}

afterEach(() => node.close());

async function produce(count: number): Promise<void> {
  for (let i = 0; i < count; i++) expect(await node.ask('root', Produce, LARGE)).toMatchObject(OK);
}

const aborted = (): number => node.limiter.refused().get('CALL_STALLED') ?? 0;

describe('slow senders', () => {
  /** Fills the part of caller a's buffer that large requests may use. */
  async function stall(): Promise<void> {
    for (let i = 0; i < 2; i++) node.begin('a', Produce.path).stream.write(prefix(1.25 * MIB));
    node.socket(head('a', 'POST /api/v1/records', { 'content-length': MIB }));
    await eventually('the requests to be counted', () => node.limiter.node.bufferBytes > 3 * MIB);
  }

  test('get their further large requests refused, while small ones and other callers are served', async () => {
    await start({ maxWaitMs: 50, stallMs: NEVER });
    await stall();
    const refused = { code: status.RESOURCE_EXHAUSTED, reason: 'BUFFER_FULL', retryAfterMs: 1000 };
    expect(await node.ask('a', Produce, LARGE)).toMatchObject(refused);
    await node.socket(head('a', 'POST /api/v1/records', { 'content-length': MIB })).received(/429[^]*buffer_full/);
    expect(await node.ask('a', Produce, { record: { value: Buffer.from('x') } })).toMatchObject(OK);
    expect(await node.ask('b', Produce, LARGE)).toMatchObject(OK);
  });

  test('are not aborted for time in which the node itself was busy', async () => {
    let now = 0;
    await start({ maxWaitMs: 2500, stallMs: 10 }, () => (now += 1000));
    await stall();
    expect(await node.ask('a', Produce, LARGE)).toMatchObject({ reason: 'BUFFER_FULL' });
    expect(aborted()).toBe(0);
  });

  test('are aborted when the space is needed, but only as many as necessary', async () => {
    await start({ maxWaitMs: NEVER, stallMs: 10 });
    await stall();
    expect(aborted()).toBe(0);
    expect(await node.ask('a', Produce, { record: { value: Buffer.alloc(8192) } })).toMatchObject(OK);
    expect(aborted()).toBe(1);
  });
});

describe('slow readers', () => {
  test('of streams stay within their buffer, and get everything when they resume', async () => {
    await start({ maxWaitMs: NEVER, stallMs: NEVER });
    await produce(6);
    const readers = Array.from({ length: 12 }, () => node.send('a', ConsumeStream, { offset: 0 }));
    await eventually('streams to wait', () => node.limiter.node.waiting > 0);
    for (const reader of readers) reader.read();
    await eventually('all records', () => readers.every((reader) => reader.messages.length === 6));
    expect(peak).toBeLessThan(2 * LIMIT);
    expect(aborted()).toBe(0);
  });

  test('of gRPC and event streams are aborted when a reader of the same caller needs the space', async () => {
    await start({ maxWaitMs: NEVER, stallMs: 10 });
    await produce(40);
    // Request more data than the operating system's socket buffers can hold.
    for (let i = 0; i < 3; i++) node.socket(head('a', 'GET /api/v1/records/events?from=0'));
    await eventually('event streams to open', () => node.limiter.node.streams === 3);
    const stalled = Array.from({ length: 4 }, () => node.send('a', ConsumeStream, { offset: 0 }));
    await eventually('streams to be aborted', () => aborted() > 0);
    const reader = node.send('a/2', ConsumeStream, { offset: 39 }).read();
    await eventually('the record', () => reader.messages.length === 1);
    for (const call of stalled) call.read();
    expect(await Promise.race(stalled.map((call) => call.status))).toMatchObject({ code: -1 });
  });

  test('of unary calls get further large responses refused', async () => {
    await start({ maxWaitMs: 50, stallMs: NEVER });
    await produce(1);
    const calls = Array.from({ length: 20 }, () => node.send('a', Consume, { offset: 0 }));
    expect(await Promise.race(calls.map((call) => call.status))).toMatchObject({ reason: 'BUFFER_FULL' });
    expect(peak).toBeLessThan(LIMIT + MIB);
    expect(await node.ask('b', Consume, { offset: 0 })).toMatchObject(OK);
  });
});

describe('a burst beyond the buffer', () => {
  beforeEach(() => start({ maxWaitMs: NEVER, stallMs: NEVER }));

  test('of calls waits its turn', async () => {
    const endings = await Promise.all(Array.from({ length: 30 }, () => node.ask('a', Produce, LARGE)));
    expect(endings.filter(({ code }) => code !== 0)).toEqual([]);
    expect(peak).toBeLessThan(LIMIT + MIB);
  });

  test.each([
    ['gzip', gzipSync],
    ['deflate', deflateSync],
  ])('of messages compressed with %s is inflated no faster than it is answered', async (encoding, compress) => {
    const message = framed(compress(ProduceStream.requestSerialize(LARGE)), true);
    const call = node.begin('a', ProduceStream.path, { 'grpc-encoding': encoding });
    expect(await call.finish(Buffer.concat(Array.from({ length: 30 }, () => message)))).toMatchObject(OK);
    expect(call.messages).toHaveLength(30);
    expect(peak).toBeLessThan(LIMIT + MIB);
  });

  test('of empty items is charged by its decoded size', async () => {
    const batch = framed(Buffer.alloc(2 * 2000, Buffer.from([0x1a, 0])));
    const call = node.begin('a', SubmitBatches.path);
    expect(await call.finish(Buffer.concat(Array.from({ length: 6 }, () => batch)))).toMatchObject(OK);
    expect(call.messages).toHaveLength(6);
    expect(peak).toBeGreaterThan(2 * MIB);
    expect(peak).toBeLessThan(2 * LIMIT);
  });
});

test('a batch with too many items is refused before decoding, and its stream continues', async () => {
  await start({ maxWaitMs: NEVER, stallMs: NEVER });
  const tooMany = Buffer.concat([Buffer.alloc(2 * 100_000, Buffer.from([0x1a, 0])), Buffer.from([0x08, 7])]);
  const transfers = [{ id: 't', debit_account: 'Alice', credit_account: 'Bob', amount: '1', ledger: 'USD' }];
  const call = node.begin('a', SubmitBatches.path);
  await call.finish(
    Buffer.concat([framed(tooMany), framed(SubmitBatches.requestSerialize({ sequence: 8, transfers }))]),
  );
  expect(call.messages.map((bytes) => SubmitBatches.responseDeserialize(bytes))).toMatchObject([
    { sequence: '7', count: 100_000, error: { reason: 'BATCH_TOO_LARGE' } },
    { sequence: '8', results: [{ result: { result: 'ok' } }] },
  ]);
  expect(peak).toBeLessThan(MIB);
});
