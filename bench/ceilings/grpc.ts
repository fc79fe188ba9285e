/** Measures gRPC alone between two processes, which is the upper limit for calls and for bulk data. */
import { type Client } from '@grpc/grpc-js';
import { runClosedLoop, type LoadResult } from '../../src/bench/load/closed-loop';
import { grpcClient, unary } from '../load/grpc-calls';
import { ECHO } from './echo-methods';
import { startEchoServer } from './server-process';

const IN_FLIGHT = 256;
const CALL_BYTES = 128;
/** The size of a full batch of packed rows. */
const MESSAGE_BYTES = 8190 * 64;
const MESSAGES_IN_FLIGHT = 8;

export interface GrpcCeiling {
  /** Unary calls of 128 bytes, 256 in flight. */
  readonly callsPerSecond: number;
  readonly calls: LoadResult;
  /** One stream of messages as large as a batch of 8,190 rows, 8 in flight. */
  readonly megabytesPerSecond: number;
}

export async function measureGrpc(seconds: number, signal: AbortSignal): Promise<GrpcCeiling> {
  const server = await startEchoServer('grpc');
  const client = grpcClient(server.address);
  try {
    const request = Buffer.alloc(CALL_BYTES, 1);
    const call = (): Promise<number> => unary(client, ECHO.unary, request).then(() => 1);
    await runClosedLoop({ inFlight: IN_FLIGHT, seconds: seconds / 5, signal, call });
    const calls = await runClosedLoop({ inFlight: IN_FLIGHT, seconds, signal, call });
    const megabytesPerSecond = await streamedBytes(client, seconds, signal);
    return { callsPerSecond: calls.perSecond, calls, megabytesPerSecond };
  } finally {
    client.close();
    server.stop();
  }
}

async function streamedBytes(client: Client, seconds: number, signal: AbortSignal): Promise<number> {
  const { path, requestSerialize, responseDeserialize } = ECHO.stream;
  const stream = client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize);
  const waiting: (() => void)[] = [];
  stream.on('data', () => waiting.shift()?.());
  const broken = new Promise<never>((_, reject) => stream.once('error', reject));
  const message = Buffer.alloc(MESSAGE_BYTES, 1);
  const call = async (): Promise<number> => {
    const answered = new Promise<void>((resolve) => waiting.push(resolve));
    stream.write(message);
    await Promise.race([answered, broken]);
    return MESSAGE_BYTES;
  };
  try {
    const result = await runClosedLoop({ inFlight: MESSAGES_IN_FLIGHT, seconds, signal, call });
    return result.perSecond / 1e6;
  } finally {
    broken.catch(() => undefined);
    stream.cancel();
  }
}
