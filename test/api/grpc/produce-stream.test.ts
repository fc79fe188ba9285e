import { status, type Client } from '@grpc/grpc-js';
import { NodeError } from '../../../src/errors/node-error';
import { clientDefinition } from '../../../src/proto/load';
import { GrpcTestServer } from '../../support/api-servers';
import { SingleNodePort } from '../../support/single-node-port';
import { openStream, type StreamUnderTest } from './streams';
import { type ProduceRequestOut, type ProduceResponse } from '../../../src/proto/generated/log-v1';
import { eventually } from '../../support/until';

const { ProduceStream } = clientDefinition('log.v1.Log');
const value = (text: string): ProduceRequestOut => ({ record: { value: Buffer.from(text) } });

let port: SingleNodePort;
let api: GrpcTestServer;
let log: Client;
let stream: StreamUnderTest<ProduceRequestOut, ProduceResponse>;

beforeEach(async () => {
  port = new SingleNodePort();
  api = await new GrpcTestServer(port).listen();
  log = api.client('log.v1.Log');
  stream = openStream(log, ProduceStream);
});

afterEach(async () => {
  await api.close();
  expect(api.unexpectedErrors.errors).toEqual([]);
});

/** Blocks all further commits. Each call of `release` lets one chunk through. */
function holdUp(): { release: () => void; waiting: () => boolean } {
  let next: (() => void) | undefined;
  port.beforeCommit = () => new Promise<void>((resolve) => (next = resolve));
  return {
    release: () => {
      const go = next;
      next = undefined;
      go?.();
    },
    waiting: () => next !== undefined,
  };
}

const offsets = (answers: readonly ProduceResponse[]): string[] => answers.map((answer) => answer.offset);

describe('ProduceStream', () => {
  test('acknowledges every value in order, and ends when the caller does', async () => {
    for (let i = 0; i < 500; i++) stream.call.write(value(`value ${i}`));
    stream.call.end();
    expect(await stream.ending()).toBe('OK');
    expect(offsets(stream.received)).toEqual(Array.from({ length: 500 }, (_, i) => String(i)));
    const { records } = await port.readRecords(0, 1e9, 1);
    expect(records.map((record) => record.value.toString())).toEqual(
      Array.from({ length: 500 }, (_, i) => `value ${i}`),
    );
  });

  test('accepts a mix of records with and without keys', async () => {
    stream.call.write(value('a'));
    stream.call.write({ record: { value: Buffer.from('b'), key: Buffer.from('k') } });
    stream.call.write(value('c'));
    stream.call.end();
    expect(await stream.ending()).toBe('OK');
    const { records } = await port.readRecords(0, 1e9, 1);
    expect(records.map((record) => [String(record.value), record.key?.toString(), record.type])).toEqual([
      ['a', undefined, 0],
      ['b', 'k', 0],
      ['c', undefined, 0],
    ]);
  });

  test('has one chunk in flight at a time, so that the values stay in order', async () => {
    let inFlight = 0;
    let most = 0;
    port.beforeCommit = async () => {
      most = Math.max(most, ++inFlight);
      await new Promise((resolve) => setImmediate(resolve));
      inFlight--;
    };
    for (let i = 0; i < 100; i++) stream.call.write(value(`value ${i}`));
    stream.call.end();
    expect(await stream.ending()).toBe('OK');
    expect(most).toBe(1);
    expect(stream.received).toHaveLength(100);
  });

  test('ends at the first invalid value, and reports its progress', async () => {
    stream.call.write(value('a'));
    stream.call.write(value('b'));
    stream.call.write({ record: { value: Buffer.from('c'), type: 1 } });
    stream.call.write(value('d'));
    expect(await stream.ending()).toMatchObject({
      code: status.INVALID_ARGUMENT,
      reason: 'RECORD_TYPE_RESERVED',
      field: 'record.type',
      message: expect.stringContaining('the first 2 of this stream are committed, the last at offset 1') as string,
      details: { committed: '2', last_offset: '1' },
    });
    expect(offsets(stream.received)).toEqual(['0', '1']);
    expect((await port.readRecords(0, 1e9, 1)).nextOffset).toBe(2);
  });

  test('ends at the first refused chunk, and appends nothing after it', async () => {
    stream.call.write(value('a'));
    await stream.first(1);
    port.beforeCommit = () => {
      throw new NodeError('OUTCOME_UNKNOWN', 'The leader is gone.');
    };
    for (let i = 0; i < 20; i++) stream.call.write(value(`lost ${i}`));
    expect(await stream.ending()).toMatchObject({
      code: status.UNAVAILABLE,
      reason: 'OUTCOME_UNKNOWN',
      message: expect.stringContaining('the outcome of later records is unknown') as string,
      details: { committed: '1', last_offset: '0' },
    });
    port.beforeCommit = () => undefined;
    expect((await port.readRecords(0, 1e9, 1)).nextOffset).toBe(1);
    expect(port.submitted).toHaveLength(2);
  });

  test('reports when nothing was committed', async () => {
    stream.call.write({ record: { value: Buffer.from('c'), type: 9 } });
    expect(await stream.ending()).toMatchObject({ details: { committed: '0', last_offset: '-1' } });
  });

  test('commits nothing more for a caller that went away', async () => {
    const gate = holdUp();
    stream.call.write(value('a'));
    await eventually('the first chunk to be submitted', gate.waiting);
    stream.call.write(value('b'));
    stream.call.cancel();
    expect(await stream.ending()).toMatchObject({ code: status.CANCELLED });
    port.beforeCommit = () => undefined;
    gate.release();
    await api.grpc.close(60_000);
    expect(port.submitted).toHaveLength(1);
  });

  test('answers in-flight values when the server stops, then reports the shutdown', async () => {
    const gate = holdUp();
    stream.call.write(value('a'));
    await eventually('the first chunk to be submitted', gate.waiting);
    const closed = api.grpc.close(60_000);
    port.beforeCommit = () => undefined;
    gate.release();
    expect(await stream.ending()).toMatchObject({
      code: status.UNAVAILABLE,
      reason: 'SHUTTING_DOWN',
      details: { committed: '1', last_offset: '0' },
    });
    expect(offsets(stream.received)).toEqual(['0']);
    await closed;
  });

  test('carries many megabytes within its buffer limits', async () => {
    const large = Buffer.alloc(256 * 1024, 1);
    for (let i = 0; i < 40; i++) stream.call.write({ record: { value: large } });
    stream.call.end();
    expect(await stream.ending()).toBe('OK');
    expect(stream.received).toHaveLength(40);
    for (const { chunk } of port.submitted) expect(chunk.length).toBeLessThanOrEqual(1024 * 1024 + 64);
  });
});
