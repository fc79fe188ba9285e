import { connect } from 'node:net';
import { HttpTestServer } from '../../support/api-servers';
import { SingleNodePort } from '../../support/single-node-port';
import { junkOf } from '../junk-bytes';
import { exchange, parseAnswer, rawRequest } from './raw-http';
import { until } from '../../support/until';

const MIB = 1024 * 1024;
const PAYMENT = JSON.stringify({ from: 'A', to: 'B', amount: '1', request_id: 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11' });

let port: SingleNodePort;
let server: HttpTestServer;

async function start(options: ConstructorParameters<typeof HttpTestServer>[1] = {}): Promise<void> {
  port = new SingleNodePort();
  port.createUsd({ autoOpen: true, noMinimum: true });
  server = await new HttpTestServer(port, options).listen();
}

afterEach(async () => {
  await server.close();
  expect(server.unexpectedErrors.errors).toEqual([]);
});

describe('who may use this server', () => {
  beforeEach(() => start({ allowedHosts: ['ledger.example', '*.pods.example'], advertisedHosts: ['node.example'] }));

  test.each(['localhost', '127.0.0.1', '127.1.2.3', '[::1]', 'LOCALHOST', 'ledger.example', 'Node-0.Pods.example'])(
    '%s may',
    async (name) => {
      for (const host of [name, `${name}:${server.port}`, `${name}:9999`]) {
        expect((await rawRequest(server.port, 'GET', '/api/v1/cluster', { Host: host })).status).toBe(200);
      }
    },
  );

  test('probes and metrics collectors may use any host name and extra parameters', async () => {
    for (const path of ['/healthz', '/readyz', '/metrics', '/healthz?probe=1']) {
      for (const host of ['10.1.2.3:8000', 'whatever.example', '']) {
        expect((await rawRequest(server.port, 'GET', path, { Host: host })).status).toBe(200);
      }
    }
    expect((await rawRequest(server.port, 'GET', '/healthzz', { Host: '10.1.2.3:8000' })).status).toBe(403);
  });

  test.each([
    'evil.example',
    '8.8.8.8',
    'localhost.evil.example',
    'pods.example',
    'evilpods.example',
    '',
    'localhost:x',
    'a@localhost',
    '[::2]',
    'localhost:80:80',
  ])('the host %j may not', async (host) => {
    const answer = await rawRequest(server.port, 'POST', '/api/v1/transfers', { Host: host }, PAYMENT);
    expect([answer.status, JSON.parse(answer.body)]).toMatchObject([403, { code: 'host_not_allowed' }]);
    expect(port.submitted).toEqual([]);
  });

  test.each(['http://evil.example', 'null', 'http://localhost:1', 'https://localhost', 'file://', ''])(
    'a page of the origin %j may not',
    async (origin) => {
      const answer = await rawRequest(server.port, 'POST', '/api/v1/transfers', { Origin: origin }, PAYMENT);
      expect([answer.status, JSON.parse(answer.body)]).toMatchObject([403, { code: 'origin_not_allowed' }]);
      expect(port.submitted).toEqual([]);
    },
  );

  test.each([
    ['https://ledger.example', '127.0.0.1:8000', 'same-origin', 201],
    ['https://ledger.example:8443', 'ledger.example', 'same-origin', 201],
    ['http://localhost:8080', '127.0.0.1:8000', 'same-origin', 201],
    ['http://ledger.example:8080', '127.0.0.1:8000', undefined, 201],
    ['http://ledger.example:8080', 'ledger.example', undefined, 201],
    ['http://ledger.example', 'ledger.example:80', undefined, 201],
    ['http://ledger.example:3000', 'ledger.example:8080', undefined, 403],
    ['https://ledger.example:3000', 'ledger.example', 'same-site', 403],
    ['http://node.example:3000', '127.0.0.1:8000', undefined, 403],
    ['https://evil.example', '127.0.0.1:8000', 'same-origin', 403],
    ['null', 'ledger.example', 'same-origin', 403],
  ])('behind a proxy, a page of %s with Host %s and Sec-Fetch-Site %s gets %d', async (origin, host, site, status) => {
    const headers = { Origin: origin, Host: host, ...(site && { 'Sec-Fetch-Site': site }) };
    expect((await rawRequest(server.port, 'POST', '/api/v1/transfers', headers, PAYMENT)).status).toBe(status);
  });

  test('its own page may', async () => {
    const headers = { Origin: `http://localhost:${server.port}` };
    expect((await rawRequest(server.port, 'POST', '/api/v1/transfers', headers, PAYMENT)).status).toBe(201);
  });

  test('the console of another member may read but not write', async () => {
    const member = { ...port.members()[0]!, name: 'node-2', pageUrl: 'http://127.0.0.1:7001' };
    port.members = () => [member, { ...member, suffrage: 'none', pageUrl: 'http://127.0.0.1:7002' }];
    const ask = (method: string, origin: string, headers = {}) =>
      rawRequest(server.port, method, '/api/v1/cluster', { Origin: origin, ...headers });
    for (const origin of ['http://127.0.0.1:7001', 'http://localhost:7001']) {
      const answer = await ask('GET', origin);
      expect([answer.status, answer.headers['access-control-allow-origin']]).toEqual([200, origin]);
      expect(answer.headers).not.toHaveProperty('access-control-allow-credentials');
      const preflight = await ask('OPTIONS', origin, { 'Access-Control-Request-Method': 'GET' });
      expect(preflight.headers).toMatchObject({ 'access-control-allow-headers': 'Authorization' });
      expect((await ask('POST', origin)).status).toBe(403);
    }
    for (const origin of ['http://127.0.0.1:7002', 'https://127.0.0.1:7001', 'http://evil.example:7001', 'null']) {
      const answer = await ask('GET', origin);
      expect(answer.status).toBe(403);
      expect(answer.headers).not.toHaveProperty('access-control-allow-origin');
    }
    const page = await rawRequest(server.port, 'GET', '/');
    expect(page.headers['content-security-policy']).toMatch(/; connect-src 'self' http:\/\/127\.0\.0\.1:7001$/);
    const frame = await rawRequest(server.port, 'GET', '/reach');
    expect(frame.headers['content-security-policy']).toBe(
      "default-src 'none'; base-uri 'none'; form-action 'none'; frame-ancestors 'self'; connect-src 'self' http://127.0.0.1:7001",
    );
  });

  test('a request without a host may not', async () => {
    const answer = parseAnswer(await exchange(server.port, 'GET /api/v1/cluster HTTP/1.0\r\n\r\n'));
    expect(answer.status).toBe(403);
  });
});

test('a server on a wildcard address accepts any IP address as host, but no unknown name', async () => {
  await start({ host: '0.0.0.0' });
  expect((await rawRequest(server.port, 'GET', '/api/v1/cluster', { Host: '192.0.2.7:8000' })).status).toBe(200);
  expect((await rawRequest(server.port, 'GET', '/api/v1/cluster', { Host: 'evil.example' })).status).toBe(403);
});

test('an idle keep-alive connection outlives the header timeout', async () => {
  await start({ keepAliveMs: 60_000, headersTimeoutMs: 200 });
  const socket = connect(server.port, '127.0.0.1');
  const answers: string[] = [];
  socket.on('data', (data) => answers.push(String(data)));
  const request = `GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n`;
  socket.write(request);
  await until('the first answer is there', () => answers.join('').includes('{"status":"ok"}'));
  // Wait long enough for the server to check its connections for timeouts three times.
  await new Promise((resolve) => setTimeout(resolve, 800));
  socket.write(request);
  await until('the second answer is there', () => answers.join('').split('{"status":"ok"}').length === 3);
  socket.destroy();
});

describe('operator endpoints', () => {
  beforeEach(() => start());

  test('/healthz', async () => {
    const answer = await fetch(`${server.url}/healthz`);
    expect([answer.status, await answer.json()]).toEqual([200, { status: 'ok' }]);
  });

  test('/readyz', async () => {
    expect((await fetch(`${server.url}/readyz`)).status).toBe(200);
    port.ready = { ready: false, reason: 'No leader is known.' };
    const answer = await fetch(`${server.url}/readyz`);
    expect(answer.status).toBe(503);
    expect(answer.headers.get('retry-after')).toBe('1');
    expect(await answer.json()).toEqual({ status: 'unavailable', message: 'No leader is known.', code: 'not_ready' });
  });

  test('/metrics', async () => {
    const answer = await fetch(`${server.url}/metrics`);
    expect(answer.headers.get('content-type')).toBe('text/plain; version=0.0.4; charset=utf-8');
    expect(await answer.text()).toContain('ledger_raft_applied_index{group="0"} 2');
  });

  test('/api/v1/cluster', async () => {
    const answer = await fetch(`${server.url}/api/v1/cluster`);
    expect(await answer.json()).toMatchObject({
      cluster_id: port.info.clusterId,
      node: { name: 'node-1', id: port.info.nodeId },
      leader: 'node-1',
      members: [{ name: 'node-1', suffrage: 'voter', is_leader: true }],
      groups: [{ group: 0, role: 'leader', applied_index: 2 }],
      projection: { state: 'off', lag_records: 0 },
    });
  });

  test('the console page may run only its own scripts', async () => {
    const answer = await fetch(`${server.url}/`);
    expect(answer.headers.get('content-type')).toBe('text/html; charset=utf-8');
    expect(answer.headers.get('content-security-policy')).toMatch(/default-src 'none'; script-src 'self';/);
    const [, script = ''] = /src="(\/assets\/[^"]+\.js)"/.exec(await answer.text()) ?? [];
    const served = await fetch(server.url + script);
    expect([served.status, served.headers.get('content-type')]).toEqual([200, 'text/javascript; charset=utf-8']);
    expect((await fetch(`${server.url}/assets/index.js`)).status).toBe(404);
  });
});

describe('paths and methods', () => {
  beforeEach(() => start());

  test.each([
    ['GET', '/nothing', 404, 'not_found', undefined],
    ['GET', '/api/v1/accounts/', 404, 'not_found', undefined],
    ['GET', '//', 404, 'not_found', undefined],
    ['GET', '*', 404, 'not_found', undefined],
    ['GET', '/api/v1/transfers/dry-run/x/y', 404, 'not_found', undefined],
    ['PUT', '/api/v1/transfers', 405, 'method_not_allowed', 'GET, HEAD, POST'],
    ['DELETE', '/api/v1/accounts', 405, 'method_not_allowed', 'GET, HEAD, POST'],
    ['OPTIONS', '/healthz', 405, 'method_not_allowed', 'GET, HEAD'],
    ['PROPFIND', '/healthz', 405, 'method_not_allowed', 'GET, HEAD'],
  ])('%s %s is %i', async (method, path, status, code, allow) => {
    const answer = await rawRequest(server.port, method, path);
    expect([answer.status, JSON.parse(answer.body)]).toMatchObject([
      status,
      { code, message: expect.any(String) as string },
    ]);
    expect(answer.headers['allow']).toBe(allow);
  });

  test('HEAD is GET without the body', async () => {
    const answer = await rawRequest(server.port, 'HEAD', '/healthz');
    expect([answer.status, answer.body, answer.headers['content-length']]).toEqual([200, '', '15']);
  });
});

describe('bodies', () => {
  beforeEach(() => start());

  const status = async (body: Buffer | string): Promise<unknown[]> => {
    const answer = await fetch(`${server.url}/api/v1/transfers`, { method: 'POST', body });
    return [answer.status, ((await answer.json()) as { code?: string }).code];
  };

  test('are accepted up to 1 MiB, and get 413 beyond that', async () => {
    const padded = (length: number): string => PAYMENT + ' '.repeat(length - PAYMENT.length);
    expect(await status(padded(MIB))).toEqual([201, undefined]);
    expect(await status(padded(MIB + 1))).toEqual([413, 'body_too_large']);
    expect(await status(Buffer.alloc(10 * MIB))).toEqual([413, 'body_too_large']);
    expect(await status(PAYMENT)).toEqual([201, undefined]);
  });

  test('with an oversized Content-Length are refused without being read', async () => {
    const headers = { Expect: '100-continue', 'Content-Length': String(50 * MIB) };
    const answer = await rawRequest(server.port, 'POST', '/api/v1/transfers', headers);
    expect(answer.status).toBe(413);
  });

  test('are requested with 100 Continue if the caller expects it', async () => {
    const headers = { Expect: '100-continue' };
    const answer = await rawRequest(server.port, 'POST', '/api/v1/transfers', headers, PAYMENT);
    expect(answer.status).toBe(100);
    expect(answer.body).toContain('HTTP/1.1 201 Created');
  });

  test('that never end are aborted', async () => {
    const head = `POST /api/v1/transfers HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n`;
    const chunk = `10000\r\n${'x'.repeat(65536)}\r\n`;
    const closed = new Promise<string>((resolve) => {
      let text = '';
      const socket = connect(server.port, '127.0.0.1', () => {
        socket.write(head);
        const send = (): void => {
          while (socket.writable && socket.write(chunk));
          if (socket.writable) socket.once('drain', send);
        };
        send();
      });
      socket.on('data', (data: Buffer) => (text += data.toString()));
      socket.on('error', () => undefined);
      socket.on('close', () => resolve(text));
    });
    expect(await closed).toMatch(/^(HTTP\/1.1 413 |$)/);
  });
});

describe('connections', () => {
  test('that are slow to send their headers are closed', async () => {
    await start({ headersTimeoutMs: 100, requestTimeoutMs: 200 });
    const answer = parseAnswer(await exchange(server.port, 'GET /healthz HTTP/1.1\r\nHost: local'));
    expect([answer.status, JSON.parse(answer.body)]).toMatchObject([408, { code: 'http_invalid' }]);
  });

  test('that are slow to send their body are closed', async () => {
    await start({ headersTimeoutMs: 100, requestTimeoutMs: 200 });
    const head = 'POST /api/v1/transfers HTTP/1.1\r\nHost: localhost\r\nContent-Length: 100\r\n\r\n{';
    expect(parseAnswer(await exchange(server.port, head)).status).toBe(408);
    expect((await fetch(`${server.url}/healthz`)).status).toBe(200);
  });

  test('that send junk are answered 400 or closed', async () => {
    await start();
    const junk = junkOf('http');
    // Line breaks alone are not malformed: they may precede a request, so the server would keep waiting.
    const end = Buffer.from('x\r\n\r\n');
    const answers = await Promise.all(
      Array.from({ length: 100 }, () => exchange(server.port, Buffer.concat([junk.bytes(1 + junk.below(100)), end]))),
    );
    for (const answer of answers) expect(answer).toMatch(/^(HTTP\/1.1 400 |$)/);
    expect((await fetch(`${server.url}/healthz`)).status).toBe(200);
  });

  test('that send junk as a request’s body, path or query are answered', async () => {
    await start();
    const junk = junkOf('http requests');
    for (let i = 0; i < 100; i++) {
      const body = junk.bytes(junk.below(200)).toString('latin1');
      const path = encodeURI(`/api/v1/accounts/${junk.bytes(8).toString('latin1')}`).replaceAll('%25', '%');
      const query = new URLSearchParams({ consistency: junk.bytes(4).toString('latin1'), token: body.slice(0, 50) });
      const posted = await fetch(`${server.url}/api/v1/transfers`, { method: 'POST', body });
      const got = await fetch(`${server.url}${path}?${query.toString()}`);
      for (const answer of [posted, got]) {
        expect(answer.status).toBeGreaterThanOrEqual(400);
        expect(answer.status).toBeLessThan(500);
        expect(await answer.json()).toHaveProperty('code');
      }
    }
  });

  test('with headers that are too large are refused', async () => {
    await start();
    const answer = await rawRequest(server.port, 'GET', '/healthz', { 'X-Large': 'x'.repeat(20_000) });
    expect(answer.status).toBe(431);
    expect(answer.body).toContain('at most 16384 bytes');
  });
});

describe('a server that stops', () => {
  test('finishes in-flight requests and accepts no new ones', async () => {
    await start();
    let release: (() => void) | undefined;
    port.beforeCommit = () => new Promise<void>((resolve) => (release = resolve));
    const pending = fetch(`${server.url}/api/v1/transfers`, { method: 'POST', body: PAYMENT });
    while (release === undefined) await new Promise((resolve) => setTimeout(resolve, 5));
    const closed = server.close(60_000);
    release();
    const answer = await pending;
    expect([answer.status, answer.headers.get('connection')]).toEqual([201, 'close']);
    await closed;
    await expect(fetch(`${server.url}/healthz`)).rejects.toThrow();
  });

  test('aborts requests that outlast the grace period', async () => {
    await start();
    port.beforeCommit = () => new Promise<void>(() => undefined);
    const pending = fetch(`${server.url}/api/v1/transfers`, { method: 'POST', body: PAYMENT }).catch(() => 'cut');
    while (port.submitted.length === 0) await new Promise((resolve) => setTimeout(resolve, 5));
    await server.close(20);
    expect(await pending).toBe('cut');
  });

  test('reports an address that is already in use', async () => {
    await start();
    const second = new HttpTestServer(port, { port: server.port });
    await expect(second.listen()).rejects.toMatchObject({ code: 'EADDRINUSE' });
  });
});
