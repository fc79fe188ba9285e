import { connect, type Socket } from 'node:net';
import { LedgerClient } from '../../src/client';
import { startLoneNode } from './lone-node';

let node: Awaited<ReturnType<typeof startLoneNode>>;
let client: LedgerClient<'return'>;
const sockets: Socket[] = [];

beforeAll(async () => {
  node = await startLoneNode(['--segment-bytes', '1MiB', '--partitions', '4'], { openFiles: '1024' });
  client = await LedgerClient.connect({ addresses: [node.rpc], timeoutMs: 120_000, refusals: 'return' });
  await client.produce('first', { idempotencyKey: 'first' });
});

afterAll(async () => {
  for (const socket of sockets) socket.destroy();
  await client.close();
  await node.close();
});

/** Opens more connections than the node has descriptors, and leaves them idle after `greeting`. */
async function flood(address: string, greeting: string, until: 'connect' | 'data') {
  for (let i = 0; i < 1100; i++) {
    const socket = connect(Number(address.split(':')[1]), '127.0.0.1');
    sockets.push(socket);
    socket.resume().write(greeting);
    await new Promise((resolve) => socket.on(until, resolve).on('error', resolve).on('close', resolve));
  }
}

describe('a node with 1,024 file descriptors', () => {
  it('refuses streams whose partitions do not fit, also when the requests overlap', async () => {
    await expect(client.createStream('wide', 1000)).rejects.toThrow('1024 open files allows 64');
    const results = await Promise.allSettled([client.createStream('a', 32), client.createStream('b', 32)]);
    expect(results.map(({ status }) => status).sort()).toEqual(['fulfilled', 'rejected']);
    const [created] = await client.streams();
    await expect(client.createStream(created!.name, 32)).resolves.toMatchObject({ name: created!.name });
  });

  it('writes new segments and snapshots while idle connections of every kind are open', async () => {
    await flood(node.http, `GET /api/v1/ledgers HTTP/1.1\r\nHost: ${node.http}\r\n\r\n`, 'data');
    await flood(node.http, '', 'connect');
    for (const greeting of ['', '\x01', 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n']) await flood(node.rpc, greeting, 'connect');
    for (let i = 0; i < 8; i++) await client.produce(Buffer.alloc(500_000, i));
    await client.takeSnapshot();
    expect((await fetch(`http://${node.http}/readyz`)).status).toBe(200);
    expect(node.log()).toContain('"maxConnections":256');
    expect(node.log()).not.toContain('EMFILE');
  });
});
