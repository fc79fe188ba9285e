import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import { type AddressInfo } from 'node:net';
import { ArchiveUnavailableError } from '../../src/archive/archive-error';
import { S3Store } from '../../src/archive/store/s3-store';

const OBJECT = Buffer.alloc(10_000, 'ledger');

/** Reads an object from a server that cuts off its first responses. */
async function download(breaks: number): Promise<Buffer | undefined> {
  let requests = 0;
  const server = createServer((_request, response) => {
    response.writeHead(200, { 'content-length': OBJECT.length });
    if (requests++ < breaks) response.write(OBJECT.subarray(0, 50), () => response.socket?.end());
    else response.end(OBJECT);
  });
  return withStore(server, (store) => store.get('object'));
}

async function withStore<T>(server: Server, use: (store: S3Store) => Promise<T>): Promise<T> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const store = new S3Store(
    { kind: 's3', bucket: 'books', prefix: '', endpoint, region: undefined },
    { accessKeyId: 'id', secretAccessKey: 'secret', sessionToken: undefined, region: 'us-east-1' },
  );
  return use(store).finally(() => {
    store.close();
    server.close().closeAllConnections();
  });
}

test('a download that breaks off is repeated', async () => {
  expect(await download(2)).toEqual(OBJECT);
}, 60_000);

test('a download that always breaks off is an outage and not damage', async () => {
  await expect(download(Infinity)).rejects.toThrow(ArchiveUnavailableError);
}, 60_000);

test('a server that ignores StartAfter is refused', async () => {
  const listing = '<ListBucketResult><Contents><Key>log/1</Key></Contents></ListBucketResult>';
  const server = createServer((_request, response) => response.end(listing));
  await withStore(server, async (store) => {
    expect(await store.list('log/', '0')).toEqual(['1']);
    await expect(store.list('log/', '2')).rejects.toThrow('ignores StartAfter');
  });
}, 60_000);

test('many concurrent requests of every kind outlast SlowDown', async () => {
  const attempts = new Map<string, number>();
  const server = createServer((request, response) => {
    const name = `${request.method} ${request.url}`;
    attempts.set(name, (attempts.get(name) ?? 0) + 1);
    request.resume();
    if (attempts.get(name)! <= 4) response.writeHead(503).end('<Error><Code>SlowDown</Code></Error>');
    else response.end('<ListBucketResult><Name>books</Name></ListBucketResult>');
  });
  await withStore(server, (store) =>
    Promise.all(
      Array.from({ length: 10 }, (_, i) => `${i}`).flatMap((key) => [
        store.get(key),
        store.put(key, [OBJECT]),
        store.list(`${key}/`, ''),
        store.delete(key),
      ]),
    ),
  );
  expect([...attempts.values()]).toEqual(Array(40).fill(5));
}, 60_000);

test.each([
  [500, 3],
  [403, 1],
])('the status %i is reported after %i attempts', async (status, expected) => {
  let attempts = 0;
  const server = createServer((_request, response) => {
    attempts++;
    response.writeHead(status).end();
  });
  await expect(withStore(server, (store) => store.get('object'))).rejects.toThrow(ArchiveUnavailableError);
  expect(attempts).toBe(expected);
});
