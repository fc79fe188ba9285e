import { once } from 'node:events';
import { createServer } from 'node:http';
import { type AddressInfo } from 'node:net';
import { PageReader } from '../../bench/load/page-reader';

test('the page reader receives whole bodies on one connection, and rejects anything else', async () => {
  const body = 'é'.repeat(200_000);
  let connections = 0;
  const server = createServer(({ url }, response) => {
    if (url === '/lost') return void response.destroy();
    if (url === '/chunked') response.write('part');
    if (url === '/busy') response.statusCode = 503;
    response.end(url === '/' ? body : 'no');
  }).on('connection', () => connections++);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const reader = new PageReader(`127.0.0.1:${(server.address() as AddressInfo).port}`);
  try {
    for (let i = 0; i < 2; i++) expect((await reader.get('/')).toString()).toBe(body);
    expect(connections).toBe(1);
    await expect(reader.get('/busy')).rejects.toThrow('answered 503: no');
    await expect(reader.get('/chunked')).rejects.toThrow('without a Content-Length');
    await expect(reader.get('/lost')).rejects.toThrow('GET /lost');
  } finally {
    reader.disconnect();
    server.close();
  }
});
