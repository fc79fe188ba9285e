import { setTimeout as pause } from 'node:timers/promises';
import { Client, credentials, status } from '@grpc/grpc-js';
import { clientDefinition } from '../../../src/proto/load';
import { type Answer, type Call, finalityOf } from '../../support/service-calls';

const METHODS: Record<string, any> = {
  ...clientDefinition('cluster.v1.Cluster'),
  ...clientDefinition('ledger.v1.Accounting'),
  ...clientDefinition('ledger.v1.Ledger'),
};
const ATTEMPT_MS = 60_000;
const CALL_MS = 180_000;
const RETRY_MS = 50;
/** A call to a node that stops can end with any of these. */
const INTERRUPTED = [status.UNAVAILABLE, status.CANCELLED, status.DEADLINE_EXCEEDED];

/** Calls the nodes in turn. Unlike the client library, it sends as many calls to followers as to leaders. */
export class GrpcNodes {
  private readonly clients: readonly Client[];
  private turn = 0;

  constructor(addresses: readonly string[]) {
    const options = { 'grpc.initial_reconnect_backoff_ms': 100, 'grpc.max_reconnect_backoff_ms': 200 };
    this.clients = addresses.map((address) => new Client(address, credentials.createInsecure(), options));
  }

  /** Retries a call until it has a final answer. An error has only its status, not its reason. */
  async answer(call: Call, node?: number): Promise<Answer> {
    const deadline = performance.now() + CALL_MS;
    for (;;) {
      const answer = await this.attempt(call, this.clients[node ?? this.turn++ % this.clients.length]!);
      if (finalityOf(answer) === 'final') return answer;
      if (performance.now() > deadline) throw new Error(`No final answer: ${JSON.stringify({ call, answer })}`);
      await pause(RETRY_MS);
    }
  }

  private attempt({ method, request }: Call, client: Client): Promise<Answer> {
    const { path, requestSerialize, responseDeserialize } = METHODS[method];
    const options = { deadline: Date.now() + ATTEMPT_MS };
    return new Promise((resolve) => {
      client.makeUnaryRequest(path, requestSerialize, responseDeserialize, request, options, (error, response) => {
        if (!error) return resolve(response);
        const isInterrupted = INTERRUPTED.includes(error.code) || /RST_STREAM|Write error/.test(error.details);
        resolve({ error: error.message, code: isInterrupted ? 'UNAVAILABLE' : status[error.code] });
      });
    });
  }

  close(): void {
    for (const client of this.clients) client.close();
  }
}
