import { type Client, type ClientReadableStream, status } from '@grpc/grpc-js';
import { NodeError } from '../../../src/errors/node-error';
import { type BackupChunk } from '../../../src/proto/generated/cluster-v1';
import { clientDefinition } from '../../../src/proto/load';
import { GrpcTestServer } from '../../support/api-servers';
import { SingleNodePort } from '../../support/single-node-port';

const { Backup } = clientDefinition('cluster.v1.Cluster');
const PIECE_BYTES = 3 * 1024 * 1024;

let port: SingleNodePort;
let api: GrpcTestServer;
let cluster: Client;

beforeEach(async () => {
  port = new SingleNodePort();
  api = await new GrpcTestServer(port).listen();
  cluster = api.client('cluster.v1.Cluster');
});

afterEach(async () => {
  await api.close();
  expect(api.unexpectedErrors.errors).toEqual([]);
});

function begin(): ClientReadableStream<BackupChunk> {
  const { path, requestSerialize, responseDeserialize } = Backup;
  return cluster.makeServerStreamRequest(path, requestSerialize, responseDeserialize, {});
}

async function failureOfStream(stream: ClientReadableStream<BackupChunk>): Promise<{ code: number; details: string }> {
  try {
    for await (const chunk of stream as AsyncIterable<BackupChunk>) expect(chunk.data.length).toBeGreaterThan(0);
  } catch (error) {
    return error as { code: number; details: string };
  }
  throw new Error('The stream ended without a failure.');
}

describe('Backup', () => {
  test('sends all bytes in order in messages that any client accepts, and closes its source', async () => {
    const pieces = [Buffer.alloc(PIECE_BYTES, 1), Buffer.alloc(5, 2), Buffer.alloc(PIECE_BYTES, 3)];
    let closed = 0;
    port.backup = async () => ({
      expectedBytes: 77,
      bytes: (async function* () {
        yield* pieces;
      })(),
      close: async () => void (closed += 1),
    });
    const chunks: BackupChunk[] = [];
    for await (const chunk of begin() as AsyncIterable<BackupChunk>) chunks.push(chunk);
    expect(Buffer.concat(chunks.map(({ data }) => data)).equals(Buffer.concat(pieces))).toBe(true);
    expect(Math.max(...chunks.map(({ data }) => data.length))).toBeLessThanOrEqual(1024 * 1024);
    expect(chunks.map(({ expected_bytes }) => expected_bytes).filter((bytes) => bytes !== '0')).toEqual(['77']);
    expect(closed).toBe(1);
  });

  test('reads no faster than the caller, and releases the backup when the caller disconnects', async () => {
    let given = 0;
    const closed = new Promise<void>((resolve) => {
      port.backup = async () => ({
        expectedBytes: 0,
        bytes: (async function* () {
          for (; given < 1_000; given += 1) yield Buffer.alloc(PIECE_BYTES, 1);
        })(),
        close: async () => resolve(),
      });
    });
    const stream = begin();
    stream.on('error', (error: { code?: number }) => expect(error.code).toBe(status.CANCELLED));
    await new Promise((resolve) => stream.once('readable', resolve));
    stream.cancel();
    await closed;
    expect(given).toBeLessThan(1_000);
  });

  test('an error at the start or in the middle of the backup fails the call', async () => {
    port.backup = () => Promise.reject(new NodeError('BACKUP_UNDER_WAY', 'one at a time'));
    expect(await failureOfStream(begin())).toMatchObject({ code: status.RESOURCE_EXHAUSTED, details: 'one at a time' });
    port.backup = async () => ({
      expectedBytes: 0,
      bytes: (async function* () {
        yield Buffer.alloc(10, 1);
        throw new NodeError('NOT_READY', 'begin again');
      })(),
      close: async () => undefined,
    });
    expect(await failureOfStream(begin())).toMatchObject({ code: status.UNAVAILABLE, details: 'begin again' });
  });
});
