/**
 * Reads pages over HTTP for little processor time, like `wrk`. The load shares the machine with the servers, and
 * `node:http` with `JSON.parse` would take a large part of what a fast server needs for the page.
 */
import { connect, type Socket } from 'node:net';

const END_OF_HEADERS = '\r\n\r\n';

export interface Page {
  /** Whether the status is 304. The body is then empty. */
  readonly isNotModified: boolean;
  readonly etag: string | undefined;
  readonly body: Buffer;
}

/** Keeps one connection open for each request in flight. Responses with a body must have a `Content-Length`. */
export class PageReader {
  private readonly idle: Connection[] = [];

  constructor(private readonly address: string) {}

  /** Resolves to the whole body. Rejects unless the status is 200. */
  async get(path: string): Promise<Buffer> {
    return (await this.getUnless(path, undefined)).body;
  }

  /** Sends the tag, if there is one, as `If-None-Match`, and then accepts the status 304 too. */
  async getUnless(path: string, etag: string | undefined): Promise<Page> {
    const connection = this.idle.pop() ?? new Connection(this.address);
    const page = await connection.get(path, etag);
    this.idle.push(connection);
    return page;
  }

  /** Closes the idle connections. A later request opens new ones. */
  disconnect(): void {
    for (const connection of this.idle.splice(0)) connection.socket.destroy();
  }
}

class Connection {
  readonly socket: Socket;
  private received: Buffer | undefined;
  private request:
    | { path: string; isConditional: boolean; resolve(page: Page): void; reject(error: Error): void }
    | undefined;

  constructor(private readonly address: string) {
    const { hostname, port } = new URL(`http://${address}`);
    this.socket = connect({ host: hostname, port: Number(port), noDelay: true })
      .on('data', (part: Buffer) => this.receive(part))
      .on('error', (error) => this.fail(`failed: ${error.message}`))
      .on('close', () => this.fail('lost its connection.'));
  }

  get(path: string, etag: string | undefined): Promise<Page> {
    const condition = etag === undefined ? '' : `\r\nIf-None-Match: ${etag}`;
    return new Promise((resolve, reject) => {
      this.request = { path, isConditional: etag !== undefined, resolve, reject };
      if (this.socket.destroyed) this.fail('lost its connection.');
      else this.socket.write(`GET ${path} HTTP/1.1\r\nHost: ${this.address}${condition}${END_OF_HEADERS}`);
    });
  }

  private receive(part: Buffer): void {
    const bytes = (this.received = this.received ? Buffer.concat([this.received, part]) : part);
    const headersEnd = bytes.indexOf(END_OF_HEADERS);
    if (headersEnd < 0) return;
    const headers = bytes.toString('latin1', 0, headersEnd);
    const isNotModified = this.request?.isConditional === true && headers.startsWith('HTTP/1.1 304 ');
    const length = isNotModified ? '0' : /^content-length: (\d+)/im.exec(headers)?.[1];
    if (length === undefined) return this.fail(`answered without a Content-Length: ${headers}`);
    const body = bytes.subarray(headersEnd + END_OF_HEADERS.length);
    if (body.length < Number(length)) return;
    this.received = undefined;
    const etag = /^etag: (.+)/im.exec(headers)?.[1];
    if (isNotModified || headers.startsWith('HTTP/1.1 200 ')) this.request?.resolve({ isNotModified, etag, body });
    else this.fail(`answered ${headers.split(' ')[1]}: ${body.toString()}`);
  }

  private fail(problem: string): void {
    this.request?.reject(new Error(`GET ${this.request.path} ${problem}`));
    this.socket.destroy();
  }
}
