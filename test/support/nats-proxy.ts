/** A proxy before a NATS server, which counts and disturbs the messages that its clients publish to one subject. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';

export class NatsProxy {
  /** The number of messages so far, which is also the index of the next one. */
  published = 0;
  private readonly server = createServer((client) => this.serve(client));
  private readonly sockets = new Set<Socket>();
  private readonly actions = new Map<number, () => Promise<unknown>>();
  private divertedIndex: number | undefined;
  private heldUntil = 0;

  private constructor(
    private readonly target: string,
    private readonly subject: string,
  ) {}

  static async open(target: string, subject: string): Promise<NatsProxy> {
    const proxy = new NatsProxy(target, subject);
    await once(proxy.server.listen(0, '127.0.0.1'), 'listening');
    return proxy;
  }

  get address(): string {
    return `127.0.0.1:${(this.server.address() as AddressInfo).port}`;
  }

  /** Completes the action before the message with this index passes. */
  before(index: number, action: () => Promise<unknown>): void {
    this.actions.set(index, action);
  }

  /** Sends the message with this index to a subject without subscribers, so that no test waits for a timeout. */
  divert(index: number): void {
    this.divertedIndex = index;
  }

  /** Passes nothing to the client from its first message on, until it has published this many. */
  holdAnswersUntil(count: number): void {
    this.heldUntil = count;
  }

  async close(): Promise<void> {
    for (const socket of this.sockets) socket.destroy();
    await once(this.server.close(), 'close');
  }

  private serve(client: Socket): void {
    const [host, port] = this.target.split(':');
    const upstream = connect(Number(port), host);
    const end = (): void => [client, upstream].forEach((socket) => socket.destroy());
    for (const socket of [client, upstream]) this.sockets.add(socket.setNoDelay().on('error', end).on('close', end));
    upstream.on('data', (bytes) => client.write(bytes));
    this.forward(client, upstream).then(end, end);
  }

  private async forward(client: Socket, upstream: Socket): Promise<void> {
    let pending = '';
    for await (const text of client.setEncoding('latin1')) {
      pending += text;
      for (let length = frameLength(pending); length <= pending.length; length = frameLength(pending)) {
        let frame = pending.slice(0, length);
        pending = pending.slice(length);
        if (frame.startsWith(`HPUB ${this.subject} `)) {
          const index = this.published++;
          if (this.published < this.heldUntil) upstream.pause();
          else upstream.resume();
          await this.actions.get(index)?.();
          if (index === this.divertedIndex) frame = frame.replace(this.subject, 'nowhere');
        }
        upstream.write(frame, 'latin1');
      }
    }
  }
}

/** Returns the length of the first operation with its payload, or Infinity if its first line is incomplete. */
function frameLength(text: string): number {
  const end = text.indexOf('\r\n');
  if (end < 0) return Infinity;
  const payloadBytes = /^H?PUB .* (\d+)$/.exec(text.slice(0, end))?.[1];
  return end + 2 + (payloadBytes === undefined ? 0 : Number(payloadBytes) + 2);
}
