import { once } from 'node:events';
import { createServer, type IncomingMessage, request, type ServerResponse } from 'node:http';
import { type AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';

/** A faulty network in front of a real S3 server. It also records what Amazon S3, R2 or GCS would have refused. */
export class S3Proxy {
  /** Responses to requests whose method and URL match are cut off halfway. */
  cut: RegExp | undefined;
  readonly violations: string[] = [];
  /** The first upload of each key, as a function that delivers it again. */
  readonly firstWrites = new Map<string, () => Promise<unknown>>();
  private readonly writtenAt = new Map<string, number>();
  private readonly server = createServer((incoming, response) => {
    this.relay(incoming, response).catch((error: Error) => response.destroy(error));
  });

  constructor(private readonly target: string) {}

  /** Resolves to the endpoint. */
  async listen(): Promise<string> {
    await once(this.server.listen(0, '127.0.0.1'), 'listening');
    return `http://127.0.0.1:${(this.server.address() as AddressInfo).port}`;
  }

  close(): void {
    this.server.close().closeAllConnections();
  }

  private async relay(incoming: IncomingMessage, response: ServerResponse): Promise<void> {
    const { method, headers, url = '' } = incoming;
    const body = await buffer(incoming);
    const deliver = async () => {
      const [answer] = await once(request(this.target + url, { method, headers, agent: false }).end(body), 'response');
      return { status: answer.statusCode, headers: answer.headers, body: await buffer(answer) };
    };
    const answer = await deliver();
    if (method === 'PUT' && answer.status === 200) {
      const [key = ''] = url.split('?');
      if (!headers['content-md5']) this.violations.push(`${key} has no checksum`);
      if (performance.now() - (this.writtenAt.get(key) ?? -Infinity) < 1_000)
        this.violations.push(`${key} was written twice in a second`);
      this.writtenAt.set(key, performance.now());
      if (!this.firstWrites.has(key)) this.firstWrites.set(key, deliver);
    }
    response.writeHead(answer.status, answer.headers);
    if (this.cut?.test(`${method} ${url}`))
      response.write(answer.body.subarray(0, answer.body.length >> 1), () => response.destroy());
    else response.end(answer.body);
  }
}
