import { once } from 'node:events';
import { createServer, type IncomingHttpHeaders, type OutgoingHttpHeaders } from 'node:http';
import { type AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';

export interface Received {
  readonly path: string;
  readonly headers: IncomingHttpHeaders;
  readonly bytes: Buffer;
  /** The same bytes as text. */
  readonly body: string;
}

/** A response, or only its status. `undefined` means 200, and `'never'` leaves the request without a response. */
export type Reply =
  | { readonly status: number; readonly headers?: OutgoingHttpHeaders; readonly body?: string }
  | number
  | 'never'
  | undefined;

/** Receives the webhooks or traces that a node posts. The handler sees only requests that have arrived completely. */
export class HttpReceiver {
  private readonly server = createServer((request, response) => {
    void buffer(request).then(
      (bytes) => {
        const reply =
          this.handle({ path: request.url!, headers: request.headers, bytes, body: bytes.toString() }) ?? 200;
        if (typeof reply === 'number') response.writeHead(reply).end();
        else if (reply !== 'never') response.writeHead(reply.status, reply.headers).end(reply.body);
      },
      // The sender was killed or has given up in the middle of the request.
      () => response.destroy(),
    );
  });

  constructor(private readonly handle: (request: Received) => Reply = () => 200) {}

  get address(): string {
    return `127.0.0.1:${(this.server.address() as AddressInfo).port}`;
  }

  url(path = '/'): string {
    return `http://${this.address}${path}`;
  }

  async listen(): Promise<void> {
    await once(this.server.listen(0, '127.0.0.1'), 'listening');
  }

  /** Also drops the open connections. A second call does nothing. */
  close(): void {
    this.server.close().closeAllConnections();
  }
}
