import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { message, Messages, typeOf } from './wire';

interface RewritingProxy {
  readonly url: string;
  close(): Promise<void>;
}

/** Proxies a Postgres server, and rewrites each of its messages of one type. */
export async function rewritingProxy(
  url: string,
  type: string,
  rewrite: (whole: Buffer) => Buffer,
): Promise<RewritingProxy> {
  const target = new URL(url);
  const { hostname, port } = target;
  const sockets = new Set<Socket>();
  const proxy = createServer((client) => {
    const server = connect(Number(port), hostname);
    const messages = new Messages(true);
    client.pipe(server);
    server.on('data', (piece) => {
      for (const whole of messages.add(piece)) client.write(typeOf(whole) === type ? rewrite(whole) : whole);
    });
    server.on('close', () => client.destroy());
    for (const socket of [client, server]) {
      sockets.add(socket);
      socket.on('error', () => socket.destroy());
    }
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  target.port = String((proxy.address() as AddressInfo).port);
  return {
    url: target.href,
    close: async () => {
      for (const socket of sockets) socket.destroy();
      await new Promise((resolve) => proxy.close(resolve));
    },
  };
}

/** Imitates `lc_messages = 'de_DE'`, since few machines have that locale installed. */
export function inGerman(url: string): Promise<RewritingProxy> {
  return rewritingProxy(url, 'E', translated);
}

/** The first field of an error is the localized severity. */
function translated(error: Buffer): Buffer {
  const [severity = '', ...fields] = error.toString('utf8', 5).split('\0');
  const words: Record<string, string> = { SERROR: 'SFEHLER', SPANIC: 'SPANIK' };
  return message('E', Buffer.from([words[severity] ?? severity, ...fields].join('\0')));
}
