/** Requests to the HTTP API. The echo server gets the same requests from the same client. */
import { Agent, request } from 'node:http';
import { uuidV7 } from '../../src/client';
import { accountPair } from './client-calls';
import { type Call } from './load';

/** Keeps one connection open for each request in flight. It is cheaper than `fetch`, which would limit the rate. */
export class HttpClient {
  private readonly agent: Agent;
  private readonly host: string;
  private readonly port: number;

  /** @param keepAlive false opens a new connection for each request */
  constructor(address: string, keepAlive = true) {
    this.agent = new Agent({ keepAlive });
    const { hostname, port } = new URL(`http://${address}`);
    this.host = hostname;
    this.port = Number(port);
  }

  /** Resolves to the parsed response. Rejects unless its status is 2xx. */
  send(method: 'GET' | 'POST', path: string, body?: object): Promise<unknown> {
    const { agent, host, port } = this;
    const headers = body && { 'content-type': 'application/json' };
    return new Promise<string>((resolve, reject) => {
      const outgoing = request({ agent, host, port, method, path, headers }, (response) => {
        let text = '';
        response.setEncoding('utf8');
        response.on('data', (part: string) => (text += part));
        response.on('error', reject);
        response.on('end', () => {
          if (response.statusCode! < 300) resolve(text);
          else reject(new Error(`${method} ${path} answered ${response.statusCode}: ${text}`));
        });
      });
      outgoing.on('error', reject);
      outgoing.end(body && JSON.stringify(body));
    }).then((text): unknown => JSON.parse(text));
  }

  /** Closes the connections. A later request opens new ones. */
  disconnect(): void {
    this.agent.destroy();
  }
}

export function httpTransferCall(client: HttpClient, names: readonly string[]): Call {
  return async (n) => {
    const [from, to] = accountPair(names, n);
    await client.send('POST', '/api/v1/transfers', { request_id: uuidV7(), from, to, amount: '0.01' });
    return 1;
  };
}

export function httpBalanceCall(client: HttpClient, names: readonly string[]): Call {
  const paths = names.map((name) => `/api/v1/balances?account=${encodeURIComponent(name)}`);
  return async (n) => {
    await client.send('GET', paths[n % paths.length]!);
    return 1;
  };
}
