import { once } from 'node:events';
import { createServer } from 'node:http';
import { type AddressInfo } from 'node:net';
import { PageReader } from '../../bench/load/page-reader';

test('the page reader receives whole bodies on one connection, and rejects anything else', async () => {
  const body = 'é'.repeat(200_000);
  let connections = 0;
  const server = createServer(({ url, headers }, response) => {
    if (url === '/lost') return void response.destroy();
    if (url === '/chunked') response.write('part');
    if (url === '/same')
      response.setHeader('ETag', 'W/"1"').statusCode = headers['if-none-match'] === 'W/"2"' ? 200 : 304;
    if (url === '/busy') response.statusCode = 503;
    response.end(url === '/' ? body : 'no');
  }).on('connection', () => connections++);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const reader = new PageReader(`127.0.0.1:${(server.address() as AddressInfo).port}`);
  try {
    for (let i = 0; i < 2; i++) expect((await reader.get('/')).toString()).toBe(body);
    expect(await reader.getUnless('/same', 'W/"1"')).toMatchObject({ isNotModified: true, etag: 'W/"1"' });
    expect(await reader.getUnless('/same', 'W/"2"')).toMatchObject({ isNotModified: false, etag: 'W/"1"' });
    expect(connections).toBe(1);
    await expect(reader.get('/same')).rejects.toThrow('GET /same answered');
    await expect(reader.get('/busy')).rejects.toThrow('answered 503: no');
    await expect(reader.get('/chunked')).rejects.toThrow('without a Content-Length');
    await expect(reader.get('/lost')).rejects.toThrow('GET /lost');
  } finally {
    reader.disconnect();
    server.close();
  }
});
