/** The proxy here sends everything that it is asked for to a server on loopback, whatever host was named. */
import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { createServer as createSecureServer, get } from 'node:https';
import { type AddressInfo, connect } from 'node:net';
import { type Duplex } from 'node:stream';
import { S3Store } from '../../src/archive/store/s3-store';
import { OutboundAgent } from '../../src/platform/outbound-agent';
import { AllowedTargets, NO_TARGETS, type TargetRules } from '../../src/security/allowed-targets';
import { Authority } from '../../src/security/authority';
import { RemoteKeys } from '../../src/security/issuer-keys';
import { WebhookPoster } from '../../src/webhooks/webhook-post';

// These addresses are reserved for documentation (RFC 5737), and only the proxy ever hears of them.
const mockAddresses: Record<string, string[]> = {
  'hooks.test': ['192.0.2.1', '192.0.2.2'],
  'local.test': ['127.0.0.1'],
};
jest.mock('node:dns', () => ({
  ...jest.requireActual<object>('node:dns'),
  lookup: (name: string, _: unknown, done: (...result: unknown[]) => void) =>
    process.nextTick(
      done,
      name in mockAddresses ? null : new Error('unknown host'),
      mockAddresses[name]?.map((address) => ({ address, family: 4 })),
    ),
}));

const portOf = (server: Server): number => (server.address() as AddressInfo).port;
const names = (...list: string[]): TargetRules => ({ ...NO_TARGETS, names: list });
const network = (address: string, prefix = 32): TargetRules => ({ ...NO_TARGETS, networks: [{ address, prefix }] });

let proxied: string[];
let received: string[];
let credentials: string | undefined;
/** The status with which the proxy answers a request for a tunnel, or undefined if it stays silent. */
let tunnelStatus: (target: string) => number | undefined;
let ca: string;
let secureReceiver: Server;

function receive(request: IncomingMessage, response: ServerResponse): void {
  received.push(`${request.headers.host} ${request.url}`);
  request.resume().on('end', () => response.end(request.url?.endsWith('/jwks') ? '{"keys":[]}' : 'answer'));
}

const receiver = createServer(receive);
const proxy = createServer((request, response) => {
  proxied.push(`${request.method} ${request.url}`);
  credentials = request.headers['proxy-authorization'];
  receive(request, response);
}).on('connect', ({ url = '', headers }: IncomingMessage, socket: Duplex) => {
  proxied.push(`CONNECT ${url}`);
  credentials = headers['proxy-authorization'];
  const status = tunnelStatus(url);
  socket.on('error', () => socket.destroy());
  if (status === undefined) return void socket.resume().on('end', () => socket.destroy());
  if (status !== 200) return void socket.end(`HTTP/1.1 ${status} Refused\r\n\r\n`);
  const target = connect(portOf(url.endsWith(':443') ? secureReceiver : receiver), '127.0.0.1');
  socket.write('HTTP/1.1 200 OK\r\n\r\n');
  socket.pipe(target.on('error', () => socket.destroy())).pipe(socket);
});

beforeAll(async () => {
  const authority = await Authority.create('test', 1);
  const hosts = ['issuer.test', '192.0.2.9'];
  secureReceiver = createSecureServer(
    await authority.issue({ commonName: 'receiver', uses: ['serverAuth'], hosts, days: 1 }),
    receive,
  );
  ca = authority.pair.cert;
  for (const server of [receiver, secureReceiver, proxy]) await once(server.listen(0, '127.0.0.1'), 'listening');
});
afterAll(() => [receiver, secureReceiver, proxy].forEach((server) => server.close().closeAllConnections()));
beforeEach(() => {
  [proxied, received, tunnelStatus] = [[], [], () => 200];
  const url = `http://user:p%40ss@127.0.0.1:${portOf(proxy)}`;
  Object.assign(process.env, { HTTP_PROXY: url, HTTPS_PROXY: url, NO_PROXY: '' });
});

/** Resolves to the status or to the error's message. */
function post(url: string, rules: TargetRules, timeoutMs = 60_000): Promise<unknown> {
  const poster = new WebhookPoster(new AllowedTargets(rules));
  return poster
    .post({ url: new URL(url), body: '{}', headers: {}, timeoutMs, signal: new AbortController().signal })
    .then(
      ({ status }) => status,
      ({ message }: Error) => message,
    )
    .finally(() => poster.close());
}

describe('a webhook', () => {
  test.each(['/in?a=1', '//other.test/in'])('for an allowed name needs no lookup, with the path %s', async (path) => {
    expect(await post(`http://unknown.test${path}`, names('unknown.test'))).toBe(200);
    expect([proxied, credentials]).toEqual([[`POST http://unknown.test${path}`], `Basic ${btoa('user:p@ss')}`]);
  });

  test('that is allowed for its address goes to exactly that address', async () => {
    expect(await post('http://hooks.test/in', network('192.0.2.2'))).toBe(200);
    expect([proxied, received]).toEqual([['CONNECT 192.0.2.2:80'], ['hooks.test /in']]);
  });

  test('tries the next allowed address', async () => {
    tunnelStatus = (target) => (target === '192.0.2.1:80' ? 503 : 200);
    expect(await post('http://hooks.test/in', network('192.0.2.0', 24))).toBe(200);
    expect(proxied).toEqual(['CONNECT 192.0.2.1:80', 'CONNECT 192.0.2.2:80']);
  });

  test.each([
    ['http://hooks.test/', 'does not allow requests'],
    ['https://hooks.test/', 'does not allow requests'],
    ['https://192.0.2.1/', 'does not allow requests'],
    ['https://local.test/', 'does not allow requests'],
    ['https://unknown.test/', 'unknown host'],
  ])('for %s does not reach the proxy without permission', async (url, message) => {
    expect([await post(url, network('192.0.2.3')), proxied]).toEqual([expect.stringContaining(message), []]);
  });

  test.each(['127.0.0.1', 'local.test'])('for %s is sent directly', async (host) => {
    expect([await post(`http://${host}:${portOf(receiver)}/`, network('127.0.0.1')), proxied]).toEqual([200, []]);
  });

  test('for a host of NO_PROXY is sent directly', async () => {
    process.env.NO_PROXY = 'other.test, .test';
    expect([await post(`http://local.test:${portOf(receiver)}/`, names('local.test')), proxied]).toEqual([200, []]);
  });

  test("does not take the proxy's refusal for the receiver's answer", async () => {
    tunnelStatus = () => 410;
    expect(await post('https://hooks.test/', names('hooks.test'))).toBe(
      `the proxy 127.0.0.1:${portOf(proxy)} did not connect to hooks.test: it answered with status 410`,
    );
  });

  test('keeps its timeout if the proxy is silent', async () => {
    tunnelStatus = () => undefined;
    expect(await post('https://hooks.test/', names('hooks.test'), 100)).toBe('no answer within 0.1 seconds');
  });

  test('fails without showing an unusable proxy URL', async () => {
    process.env.HTTPS_PROXY = 'socks5://user:secret@127.0.0.1:1';
    expect(await post('https://hooks.test/', names('hooks.test'))).toMatch(/^(?!.*secret).*Correct HTTPS_PROXY/);
  });
});

test.each([
  ['issuer.test', 200],
  ['192.0.2.9', 200],
  ['other.test', 'ERR_TLS_CERT_ALTNAME_INVALID'],
  ['192.0.2.8', 'ERR_TLS_CERT_ALTNAME_INVALID'],
])('the certificate of %s is checked in the tunnel', async (host, expected) => {
  const agent = new OutboundAgent('https:');
  const result = await once(get(`https://${host}/keys`, { agent, ca }), 'response').then(
    ([response]) => response.resume().statusCode,
    ({ code }) => code,
  );
  agent.destroy();
  expect([result, proxied]).toEqual([expected, [`CONNECT ${host}:443`]]);
});

test('a tunnel serves several requests', async () => {
  const agent = new OutboundAgent('https:', { keepAlive: true });
  for (const path of ['/a', '/b']) {
    get(`https://issuer.test${path}`, { agent, ca }, (response) => response.resume());
    await once(agent, 'free');
  }
  agent.destroy();
  expect([proxied, received]).toEqual([['CONNECT issuer.test:443'], ['issuer.test /a', 'issuer.test /b']]);
});

test('S3 is reached through the proxy', async () => {
  const store = new S3Store(
    { kind: 's3', bucket: 'books', prefix: '', endpoint: 'http://bucket.test', region: undefined },
    { accessKeyId: 'id', secretAccessKey: 'secret', sessionToken: undefined, region: 'us-east-1' },
  );
  await store.put('a', [Buffer.alloc(100_000)]);
  expect(String(await store.get('a'))).toBe('answer');
  store.close();
  expect(proxied.map((line) => line.split('?')[0])).toEqual([
    'PUT http://bucket.test/books/a',
    'GET http://bucket.test/books/a',
  ]);
});

test("an issuer's keys are fetched through the proxy", async () => {
  const issuer = 'http://issuer.test';
  await new RemoteKeys({ issuer, url: `${issuer}/jwks`, log: undefined, now: () => 0 }).current();
  expect(proxied).toEqual(['GET http://issuer.test/jwks']);
});
