/**
 * Makes every call as every kind of caller. New calls are covered automatically, because the list comes from the
 * published API definitions.
 */
import { type Client, Metadata, type MethodDefinition, type ServiceError, status } from '@grpc/grpc-js';
import { type CallPermission, CALL_PERMISSIONS } from '../../src/security/permissions/call-permissions';
import { ROUTES } from '../../src/api/http/routes';
import { ACTIONS } from '../../src/security/permissions/objects';
import { Admission } from '../../src/security/admission';
import { Authentication } from '../../src/security/authentication';
import { IssuedKeys } from '../../src/security/issued-keys';
import { IssuerTokens } from '../../src/security/issuer-tokens';
import { Policy } from '../../src/security/permissions/policy';
import { Permissions } from '../../src/security/permissions/permissions';
import { systemClock } from '../../src/platform/environment';
import { clientDefinition, publishedPackage } from '../../src/proto/load';
import { call, GrpcTestServer, HttpTestServer } from '../support/api-servers';
import { SingleNodePort } from '../support/single-node-port';
import { AUDIENCE, ISSUER, TokenIssuer } from '../security/support/token-issuer';

const METHODS: MethodDefinition<object, object>[] = Object.values(publishedPackage())
  .filter((definition) => !('format' in definition))
  .flatMap((service) => Object.values(service as Record<string, MethodDefinition<object, object>>));
const GRPC_CALLS = METHODS.map((method) => [method.path.slice(1), method] as const);
const HTTP_CALLS = ROUTES.map(({ call }) => call);
const PERMISSIONS = {
  ...CALL_PERMISSIONS,
  ...Object.fromEntries(ROUTES.map((route) => [route.call, route.permission])),
};
const FOR_ALL: CallPermission = { needs: 'nothing' };

let issuer: TokenIssuer;
let admission: Admission;
let grpc: GrpcTestServer;
let http: HttpTestServer;
let client: Client;
const warnings: object[] = [];
const tokens = new Map<string, string>();

beforeAll(async () => {
  issuer = await TokenIssuer.create();
  const lines = ['oidc:root', 'leaver'].flatMap((name) => ACTIONS.map((action) => `p, ${name}, *, ${action}`));
  const granted = new Permissions(await Policy.read(lines.join('\n')));
  const port = new SingleNodePort();
  port.createUsd();
  admission = new Admission({
    authentication: new Authentication({
      tls: false,
      isRequired: () => true,
      tokens: new IssuerTokens({ issuer: ISSUER, audience: AUDIENCE, keys: issuer.keys }),
      keys: new IssuedKeys(() => port.ledger),
    }),
    policy: { permissions: () => granted, ensureCaughtUp: () => undefined },
    clock: systemClock,
    log: { warn: (fields) => warnings.push(fields) },
  });
  grpc = await new GrpcTestServer(port, { admission }).listen();
  http = await new HttpTestServer(port, { admission }).listen();
  client = grpc.client('log.v1.Log');
  tokens.set('root', await issuer.token('root'));
  tokens.set('nobody', await issuer.token('nobody'));
  tokens.set('expired', await issuer.token('root', -60));
  tokens.set('unknown', 'no-such-key');
  await makeAndRevokeKey(port);
});

/** Creates and then revokes the access key of a caller that had all permissions. */
async function makeAndRevokeKey(port: SingleNodePort): Promise<void> {
  const { CreateAccessKey, RevokeAccessKey } = clientDefinition('cluster.v1.Cluster');
  const open = await new GrpcTestServer(port).listen();
  const cluster = open.client('cluster.v1.Cluster');
  await call(cluster, CreateAccessKey, { name: 'root' });
  tokens.set('revoked', (await call(cluster, CreateAccessKey, { name: 'leaver' })).response.key);
  expect(await httpStatus('GET /api/v1/accounts', 'revoked')).toBe(200);
  await call(cluster, RevokeAccessKey, { name: 'leaver' });
  await open.close();
}

afterAll(async () => {
  await Promise.all([grpc.close(), http.close()]);
  issuer.remove();
});

/** Returns the status of a call with an empty request, or 0 for a stream that responds or stays open. */
function grpcStatus(method: MethodDefinition<object, object>, who: string): Promise<number> {
  const metadata = new Metadata();
  const token = tokens.get(who);
  if (token !== undefined) metadata.set('authorization', `Bearer ${token}`);
  const { path, requestSerialize: encode, responseDeserialize: decode } = method;
  const options = { deadline: Date.now() + 60_000 };
  return new Promise((resolve) => {
    const done = (error: ServiceError | null): void => resolve(error?.code ?? status.OK);
    if (!method.requestStream && !method.responseStream) {
      client.makeUnaryRequest(path, encode, decode, {}, metadata, options, done);
      return;
    }
    const both = method.requestStream && client.makeBidiStreamRequest(path, encode, decode, metadata, options);
    if (both) both.write({});
    const stream = both || client.makeServerStreamRequest(path, encode, decode, {}, metadata, options);
    stream.on('error', done);
    stream.on('metadata', () => {
      // A refused call sends no initial metadata, or sends it together with its status, so wait a turn for the status.
      setImmediate(() => {
        resolve(status.OK);
        stream.cancel();
      });
    });
    stream.on('data', () => undefined);
  });
}

async function httpStatus(call: string, who: string): Promise<number> {
  const [method = '', pattern = ''] = call.split(' ');
  const token = tokens.get(who);
  const abort = new AbortController();
  const response = await fetch(`${http.url}${pattern.replaceAll(/\{\w+\}/g, 'x')}`, {
    method,
    signal: abort.signal,
    headers: token === undefined ? {} : { authorization: `Bearer ${token}` },
    ...(method === 'GET' ? {} : { body: '{}' }),
  });
  abort.abort();
  return response.status;
}

const REFUSED: readonly number[] = [status.UNAUTHENTICATED, status.PERMISSION_DENIED, 401, 403];

function expected(call: string, who: string, [unknown, denied]: readonly [number, number]): number | undefined {
  const { needs } = PERMISSIONS[call] ?? FOR_ALL;
  if (needs === 'nothing' || who === 'root') return undefined;
  if (who === 'nobody') return needs === 'credentials' ? undefined : denied;
  return unknown;
}

const WHO = ['nobody without credentials', 'unknown', 'expired', 'revoked', 'nobody', 'root'];

test('every call requires a permission, and every permission is used by a call', async () => {
  const headers = { authorization: `Bearer ${tokens.get('nobody')}` };
  const described = (await (await fetch(`${http.url}/openapi.json`, { headers })).json()) as {
    paths: Record<string, object>;
  };
  const routes = Object.entries(described.paths).flatMap(([path, methods]) =>
    Object.keys(methods).map((method) => `${method.toUpperCase()} ${path}`),
  );
  const standard = Object.keys(CALL_PERMISSIONS).filter((call) => call.startsWith('grpc.'));
  const pages = ['GET /', 'GET /assets/{file}', 'GET /reach', 'GET /openapi.json'];
  const there = [...GRPC_CALLS.map(([call]) => call), ...standard, ...routes, ...pages, 'POST /api/v1/dev/clock'];
  expect([...Object.keys(CALL_PERMISSIONS), ...HTTP_CALLS].sort()).toEqual([...new Set(there)].sort());
});

test.each(GRPC_CALLS)('%s', async (call, method) => {
  for (const who of WHO) {
    const code = await grpcStatus(method, who);
    const wanted = expected(call, who, [status.UNAUTHENTICATED, status.PERMISSION_DENIED]);
    expect([who, wanted === undefined ? REFUSED.includes(code) : code]).toEqual([who, wanted ?? false]);
  }
});

test.each(HTTP_CALLS)('%s', async (call) => {
  for (const who of WHO) {
    const code = await httpStatus(call, who);
    const wanted = expected(call, who, [401, 403]);
    expect([who, wanted === undefined ? REFUSED.includes(code) : code]).toEqual([who, wanted ?? false]);
  }
});

test('names the denied action, as the Go ledger does', async () => {
  const { Produce } = clientDefinition('log.v1.Log');
  const metadata = new Metadata();
  metadata.set('authorization', `Bearer ${tokens.get('nobody')}`);
  const refused = await new Promise<ServiceError | null>((resolve) =>
    client.makeUnaryRequest(
      Produce.path,
      Produce.requestSerialize,
      Produce.responseDeserialize,
      { record: { value: Buffer.from('x') } },
      metadata,
      resolve,
    ),
  );
  expect(refused).toMatchObject({
    code: status.PERMISSION_DENIED,
    details: 'oidc:nobody not permitted to produce to *',
  });
});

test('counts refusals, and logs the caller and the denied action', () => {
  expect(admission.refused().get('NOT_PERMITTED')).toBeGreaterThan(10);
  expect(admission.refused().get('CREDENTIALS_REQUIRED')).toBeGreaterThan(10);
  expect(warnings).toContainEqual(
    expect.objectContaining({ call: expect.any(String), reason: 'CREDENTIALS_REQUIRED' }),
  );
});
