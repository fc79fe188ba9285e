/** Unary calls as a client in any language makes them: generated from the .proto files, and without batching. */
import { once } from 'node:events';
import { join } from 'node:path';
import { Client, credentials, type MethodDefinition, type ServiceDefinition } from '@grpc/grpc-js';
import { loadSync } from '@grpc/proto-loader';
import { uuidV7 } from '../../src/client';
import { accountPair, expectOk } from './client-calls';
import { type Call, VALUE_BYTES } from './load';

const PROTO_FOLDER = join(__dirname, '..', '..', 'proto');

type Codec<Request, Response> = Pick<
  MethodDefinition<Request, Response>,
  'path' | 'requestSerialize' | 'responseDeserialize'
>;

/** The nodes and the echo server are called with the same channel options. */
export function grpcClient(address: string): Client {
  return new Client(address, credentials.createInsecure(), {
    'grpc.enable_http_proxy': 0,
    'grpc.enable_channelz': 0,
    'grpc.enable_retries': 0,
  });
}

export function unary<Request, Response>(
  client: Client,
  { path, requestSerialize, responseDeserialize }: Codec<Request, Response>,
  request: Request,
): Promise<Response> {
  return new Promise((resolve, reject) => {
    client.makeUnaryRequest(path, requestSerialize, responseDeserialize, request, (error, response) => {
      if (error) reject(error);
      else resolve(response!);
    });
  });
}

function methodOf<Response>(service: string, name: string): Codec<object, Response> {
  const files = ['log/v1/log.proto', 'ledger/v1/ledger.proto'];
  const definitions = loadSync(files, { includeDirs: [PROTO_FOLDER], longs: String });
  return (definitions[service] as ServiceDefinition)[name]!;
}

export function grpcProduceCall(client: Client): Call {
  const method = methodOf('log.v1.Log', 'Produce');
  const request = { record: { value: Buffer.alloc(VALUE_BYTES, 'x') } };
  return async () => {
    await unary(client, method, request);
    return 1;
  };
}

/** Resolves to a call that produces a record, and ends when the stream of `consumer` has delivered it. */
export async function grpcDeliveryCall(producer: Client, consumer: Client): Promise<{ call: Call; stop(): void }> {
  const produce = methodOf<{ offset?: string }>('log.v1.Log', 'Produce');
  const { path, requestSerialize, responseDeserialize } = methodOf('log.v1.Log', 'ConsumeStream');
  const request = { record: { value: Buffer.alloc(VALUE_BYTES, 'x') } };
  const { offset } = await unary(producer, produce, request);
  const stream = consumer.makeServerStreamRequest(path, requestSerialize, responseDeserialize, { offset });
  await once(stream, 'data');
  return {
    async call() {
      await Promise.all([once(stream, 'data'), unary(producer, produce, request)]);
      return 1;
    },
    // The cancellation is reported as an error.
    stop: () => stream.once('error', () => undefined).cancel(),
  };
}

export function grpcBalanceCall(client: Client, names: readonly string[]): Call {
  const method = methodOf('ledger.v1.Ledger', 'GetBalance');
  return async (n) => {
    await unary(client, method, { account: names[n % names.length] });
    return 1;
  };
}

export function grpcTransferCall(client: Client, names: readonly string[]): Call {
  const method = methodOf<{ results: { result: { result: string } }[] }>('ledger.v1.Ledger', 'CreateTransfers');
  return async (n) => {
    const [debitAccount, creditAccount] = accountPair(names, n);
    const transfers = [{ id: uuidV7(), debitAccount, creditAccount, amount: '0.01' }];
    const { results } = await unary(client, method, { transfers });
    return expectOk('transfer', results[0]?.result.result);
  };
}
