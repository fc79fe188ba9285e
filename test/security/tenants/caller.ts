/** One caller of one node. Unlike the client library, it never goes to another node and never retries. */
import { Client, credentials, Metadata, status } from '@grpc/grpc-js';
import { type NodeProcess } from '../../../src/bench/node-process';
import { clientDefinition } from '../../../src/proto/load';
import { StreamUnderTest } from '../../api/grpc/streams';
import { describeFailure } from '../../support/api-servers';

const METHODS: Record<string, any> = {
  ...clientDefinition('ledger.v1.Ledger'),
  ImportTurn: clientDefinition('ledger.v1.Accounting').ImportTurn,
  ...clientDefinition('log.v1.Log'),
  ...clientDefinition('cluster.v1.Cluster'),
};
const TIMEOUT_MS = 100_000;

export class Caller {
  private readonly client: Client;

  /** @param key empty for a caller without credentials */
  constructor(
    readonly node: NodeProcess,
    private readonly key: string,
  ) {
    const options = { 'grpc.enable_http_proxy': 0, 'grpc.use_local_subchannel_pool': 1 };
    this.client = new Client(node.addresses.rpc, credentials.createInsecure(), options);
  }

  /** Resolves to the response, or to `{ error, reason, message }`. */
  call(method: string, request: object = {}): Promise<any> {
    const { path, requestSerialize, responseDeserialize } = METHODS[method];
    const options = { deadline: Date.now() + TIMEOUT_MS };
    return new Promise((resolve) => {
      this.client.makeUnaryRequest(
        path,
        requestSerialize,
        responseDeserialize,
        request,
        this.metadata(),
        options,
        (e, response) => resolve(e ? { ...describeFailure(e), error: status[e.code] } : response),
      );
    });
  }

  /** Like `call`, but rejects if the call fails. */
  async must(method: string, request: object = {}): Promise<any> {
    const response = await this.call(method, request);
    if (response.error) throw new Error(`${method} failed with ${response.error}: ${response.message}`);
    return response;
  }

  /** Opens a stream. If a request is given, it is the only message that the caller sends. */
  stream(method: string, request?: object): StreamUnderTest<any, any> {
    const { path, requestSerialize, responseDeserialize } = METHODS[method];
    const call = this.client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize, this.metadata());
    if (request) call.end(request);
    return new StreamUnderTest(call);
  }

  /** Sends an HTTP request. The status is 0 if the node is not listening. */
  async http(method: string, path: string, body?: object): Promise<{ status: number; text: string }> {
    const headers = this.key === '' ? {} : { authorization: `Bearer ${this.key}` };
    const init = { method, headers, body: body && JSON.stringify(body), signal: AbortSignal.timeout(TIMEOUT_MS) };
    try {
      const response = await fetch(`http://${this.node.addresses.http}${path}`, init);
      if (!response.headers.get('content-type')?.includes('event-stream')) {
        return { status: response.status, text: await response.text() };
      }
      await response.body?.cancel();
      return { status: response.status, text: '' };
    } catch (error) {
      if ((error as any).cause?.code === 'ECONNREFUSED') return { status: 0, text: '' };
      throw error;
    }
  }

  close(): void {
    this.client.close();
  }

  private metadata(): Metadata {
    const metadata = new Metadata();
    if (this.key !== '') metadata.set('authorization', `Bearer ${this.key}`);
    return metadata;
  }
}
