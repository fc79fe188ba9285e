import { status, type Client } from '@grpc/grpc-js';
import { NodeError } from '../../../src/errors/node-error';
import { encodeValues, RecordType } from '../../../src/log/chunk';
import { clientDefinition } from '../../../src/proto/load';
import { type ConsumeResponse } from '../../../src/proto/generated/log-v1';
import { GrpcTestServer } from '../../support/api-servers';
import { SingleNodePort } from '../../support/single-node-port';
import { follow } from './streams';
import { eventually } from '../../support/until';
import { Deadline } from '../../../src/platform/deadline';

const { ConsumeStream } = clientDefinition('log.v1.Log');

let port: SingleNodePort;
let api: GrpcTestServer;
let log: Client;

beforeEach(async () => {
  port = new SingleNodePort();
  api = await new GrpcTestServer(port).listen();
  log = api.client('log.v1.Log');
});

afterEach(async () => {
  await api.close();
  expect(api.unexpectedErrors.errors).toEqual([]);
});

async function produce(...values: (string | Buffer)[]): Promise<void> {
  const chunk = encodeValues(
    RecordType.Value,
    values.map((value) => Buffer.from(value)),
  );
  await port.submit(
    { type: 0, kind: 'records', chunk, count: values.length, subject: '' },
    new Deadline(performance, 1000),
  );
}

const texts = (answers: readonly ConsumeResponse[]): string[] =>
  answers.map(({ record }) => `${record!.offset} ${record!.value.toString()}`);

describe('ConsumeStream', () => {
  test('sends existing records, then waits for new ones', async () => {
    await produce('a', 'b');
    const stream = follow(log, ConsumeStream, { offset: 0 });
    expect(texts(await stream.first(2))).toEqual(['0 a', '1 b']);
    await eventually('the stream to wait', () => port.waiters === 1);
    await produce('c');
    await produce('d');
    expect(texts(await stream.first(4))).toEqual(['0 a', '1 b', '2 c', '3 d']);
    stream.call.cancel();
  });

  test('with max_records, sends several records in a response, and does not wait to fill one', async () => {
    await produce('a', 'b', 'c', Buffer.alloc(200_000), 'e', 'f');
    const stream = follow(log, ConsumeStream, { offset: 1, max_records: 2 });
    const offsets = (await stream.first(3)).map(({ records }) => records.map(({ offset }) => Number(offset)));
    expect(offsets).toEqual([[1, 2], [3], [4, 5]]);
    await produce('g');
    expect((await stream.first(4))[3]).toMatchObject({ record: null, records: [{ offset: '6' }] });
    stream.call.cancel();
  });

  test('waits without polling', async () => {
    const read = port.readRecords.bind(port);
    let reads = 0;
    port.readRecords = (from, maxBytes, timeoutMs) => {
      reads++;
      return read(from, maxBytes, timeoutMs);
    };
    const stream = follow(log, ConsumeStream, { offset: 0 });
    await eventually('the stream to wait', () => port.waiters === 1);
    await new Promise((resolve) => setTimeout(resolve, 50));
    expect(reads).toBe(1);
    stream.call.cancel();
  });

  test('is refused if it starts beyond the end of the log', async () => {
    await produce('a');
    const stream = follow(log, ConsumeStream, { offset: 2 });
    expect(await stream.ending()).toMatchObject({ code: status.OUT_OF_RANGE, reason: 'OFFSET_BEYOND_END' });
  });

  test('releases its resources when the reader disconnects', async () => {
    const streams = Array.from({ length: 20 }, () => follow(log, ConsumeStream, { offset: 0 }));
    await eventually('all to wait', () => port.waiters === 20);
    for (const stream of streams) stream.call.cancel();
    await eventually('nobody to wait', () => port.waiters === 0);
  });

  test('refuses to start below what is retained, naming the first offset', async () => {
    await produce('a', 'b');
    port.firstOffset = 1;
    const stream = follow(log, ConsumeStream, { offset: 0 });
    expect(await stream.ending()).toMatchObject({
      code: status.OUT_OF_RANGE,
      reason: 'OFFSET_NOT_RETAINED',
      details: { first_offset: '1', next_offset: '2' },
    });
  });

  test("ends with the node's error if the log cannot be read", async () => {
    port.readRecords = () => Promise.reject(new NodeError('NOT_READY', 'No peer has the range.'));
    const stream = follow(log, ConsumeStream, { offset: 0 });
    expect(await stream.ending()).toMatchObject({ code: status.UNAVAILABLE, reason: 'NOT_READY' });
  });

  test('does not read ahead of a slow reader without limit', async () => {
    const value = Buffer.alloc(512 * 1024, 1);
    for (let i = 0; i < 100; i++) await produce(value);
    let served = 0;
    const read = port.readRecords.bind(port);
    port.readRecords = async (from, maxBytes, timeoutMs) => {
      const page = await read(from, maxBytes, timeoutMs);
      served += page.records.length;
      return page;
    };
    const stream = follow(log, ConsumeStream, { offset: 0 });
    stream.call.pause();
    let before = -1;
    await eventually('the server to stop reading', () => {
      const still = served === before && served > 0;
      before = served;
      return still;
    });
    // The log has 50 MiB. The reader's flow-control window and the intermediate buffers hold only part of that.
    expect(served).toBeLessThan(100);
    stream.call.resume();
    expect(await stream.first(100)).toHaveLength(100);
    stream.call.cancel();
  });

  test('ends with a retryable error when the server stops', async () => {
    await produce('a');
    const stream = follow(log, ConsumeStream, { offset: 0 });
    await stream.first(1);
    await eventually('the stream to wait', () => port.waiters === 1);
    await api.grpc.close(60_000);
    expect(await stream.ending()).toMatchObject({ code: status.UNAVAILABLE, reason: 'SHUTTING_DOWN' });
    expect(port.waiters).toBe(0);
  });
});
