/** Every gRPC method and every HTTP route over TLS, called with certificates of every kind. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { Agent, request } from 'node:https';
import { type AddressInfo, createServer, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createSecureContext } from 'node:tls';
import { Client, credentials, Metadata, type MethodDefinition, type ServiceError, status } from '@grpc/grpc-js';
import { createGrpcServer, type GrpcServer } from '../../src/api/grpc/server';
import { systemClock } from '../../src/platform/environment';
import { publishedPackage } from '../../src/proto/load';
import { Admission } from '../../src/security/admission';
import { Authentication } from '../../src/security/authentication';
import { Authority, type KeyPair } from '../../src/security/authority';
import { LiveCertificates } from '../../src/security/live-certificates';
import { CALL_PERMISSIONS } from '../../src/security/permissions/call-permissions';
import { ROUTES } from '../../src/api/http/routes';
import { ACTIONS } from '../../src/security/permissions/objects';
import { Policy } from '../../src/security/permissions/policy';
import { Permissions } from '../../src/security/permissions/permissions';
import { TlsAcceptor } from '../../src/security/tls-acceptor';
import { HttpTestServer } from '../support/api-servers';
import { SingleNodePort } from '../support/single-node-port';

const METHODS = Object.values(publishedPackage())
  .filter((definition) => !('format' in definition))
  .flatMap((service) => Object.values(service as Record<string, MethodDefinition<object, object>>))
  .map((method) => [method.path.slice(1), method] as const);
const PERMISSIONS = {
  ...CALL_PERMISSIONS,
  ...Object.fromEntries(ROUTES.map((route) => [route.call, route.permission])),
};
const DAY_MS = 86_400_000;
const REFUSED: readonly number[] = [status.UNAUTHENTICATED, status.PERMISSION_DENIED, 401, 403];

const folder = mkdtempSync(join(tmpdir(), 'certificates-'));
const clients = new Map<string, Client>();
/** The connections of the same callers over HTTPS. They are kept, because a handshake costs more than a call. */
const agents = new Map<string, Agent>();
let http: HttpTestServer;
let grpc: GrpcServer;
let listener: Server;

function statusOf(method: MethodDefinition<object, object>, client: Client): Promise<number> {
  const { path, requestSerialize: encode, responseDeserialize: decode } = method;
  return new Promise((resolve) => {
    const stream = client.makeBidiStreamRequest(path, encode, decode, new Metadata(), {
      deadline: Date.now() + 60_000,
    });
    stream.on('error', ({ code }: ServiceError) => resolve(code));
    stream.on('data', () => undefined);
    stream.on('metadata', () =>
      setImmediate(() => {
        resolve(status.OK);
        stream.cancel();
      }),
    );
    stream.write({});
    stream.end();
  });
}

/** Reads the response to its end, unless it is an event stream, which has none. */
function httpStatusOf(call: string, who: string): Promise<number> {
  const [method, pattern = ''] = call.split(' ');
  const path = pattern.replaceAll(/\{\w+\}/g, 'x');
  const options = { host: '127.0.0.1', port: http.port, path, method, agent: agents.get(who), servername: 'localhost' };
  return new Promise((resolve, reject) => {
    const sent = request(options, (response) => {
      response.on('close', () => resolve(response.statusCode ?? 0)).resume();
      if (response.headers['content-type']?.includes('event-stream')) response.destroy();
    });
    sent.on('error', reject);
    sent.end(method === 'GET' || method === 'DELETE' ? undefined : '{}');
  });
}

/** @param codes the expected codes for an unauthenticated caller and for one without the permission */
function check(call: string, who: string, code: number, [unknown, denied]: readonly [number, number]): void {
  const needs = PERMISSIONS[call]?.needs;
  const isAllowed = needs === 'nothing' || who === 'root' || (who === 'nobody' && needs === 'credentials');
  if (isAllowed) expect([who, REFUSED.includes(code)]).toEqual([who, false]);
  else expect([who, code]).toEqual([who, who === 'nobody' ? denied : unknown]);
}

describe('permissions by certificate', () => {
  beforeAll(async () => {
    const authority = await Authority.create('clients', 30);
    const other = await Authority.create('others', 30);
    const client = (commonName: string) => ({ commonName, uses: ['clientAuth'], days: 10 }) as const;
    const server = await authority.issue({ commonName: 'n1', uses: ['serverAuth'], hosts: ['localhost'], days: 10 });
    const files = { cert: join(folder, 'cert'), key: join(folder, 'key'), ca: join(folder, 'ca') };
    writeFileSync(files.cert, server.cert);
    writeFileSync(files.key, server.key, { mode: 0o600 });
    writeFileSync(files.ca, authority.pair.cert);
    const events = { info: () => undefined, warn: () => undefined };
    const certificates = await LiveCertificates.open({ use: 'server', files, nodeName: 'n1', events, now: Date.now });
    const granted = new Permissions(await Policy.read(ACTIONS.map((action) => `p, root, *, ${action}`).join('\n')));
    const admission = new Admission({
      authentication: new Authentication({ tls: true, isRequired: () => true }),
      policy: { permissions: () => granted, ensureCaughtUp: () => undefined },
      clock: systemClock,
      log: events,
    });
    const port = new SingleNodePort();
    port.createUsd();
    grpc = createGrpcServer(port.backend, { admission, onUnexpectedError: () => undefined });
    const onConnection = (socket: Parameters<GrpcServer['injectConnection']>[0]) => grpc.injectConnection(socket);
    const acceptor = new TlsAcceptor({ certificates, protocols: ['h2'], onConnection });
    listener = createServer((socket) => acceptor.accept(socket));
    await new Promise<void>((resolve) => listener.listen(0, '127.0.0.1', resolve));
    http = await new HttpTestServer(port, { admission, tls: certificates }).listen();
    const connect = (who: string, pair?: KeyPair): void => {
      const secureContext = createSecureContext({ ca: authority.pair.cert, ...pair });
      agents.set(who, new Agent({ keepAlive: true, secureContext }));
      const [key, cert] = pair ? [Buffer.from(pair.key), Buffer.from(pair.cert)] : [null, null];
      const secure = credentials.createSsl(Buffer.from(authority.pair.cert), key, cert);
      const options = { 'grpc.ssl_target_name_override': 'localhost', 'grpc.use_local_subchannel_pool': 1 };
      clients.set(who, new Client(`127.0.0.1:${(listener.address() as AddressInfo).port}`, secure, options));
    };
    connect('root', await authority.issue(client('root')));
    connect('nobody', await authority.issue(client('nobody')));
    connect('expired', await authority.issue({ ...client('root'), from: Date.now() - 20 * DAY_MS }));
    connect('of another authority', await other.issue(client('root')));
    connect('without');
  });

  afterAll(async () => {
    for (const client of clients.values()) client.close();
    for (const agent of agents.values()) agent.destroy();
    await Promise.all([grpc.close(1000), http.close()]);
    await new Promise((resolve) => listener.close(resolve));
    rmSync(folder, { recursive: true });
  });

  test.each(METHODS)('%s', async (call, method) => {
    for (const [who, client] of clients) {
      check(call, who, await statusOf(method, client), [status.UNAUTHENTICATED, status.PERMISSION_DENIED]);
    }
  });

  test.each(ROUTES.map(({ call }) => call))('%s', async (call) => {
    for (const who of agents.keys()) check(call, who, await httpStatusOf(call, who), [401, 403]);
  });
});
