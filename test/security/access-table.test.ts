/** Crosses every way to configure a node with every kind of caller and with each interface. */
import { randomUUID } from 'node:crypto';
import { type MethodDefinition, status } from '@grpc/grpc-js';
import { ROUTES } from '../../src/api/http/routes';
import { clientDefinition, publishedPackage } from '../../src/proto/load';
import { Authority } from '../../src/security/authority';
import { permissionOfMethod } from '../../src/security/permissions/call-permissions';
import { HttpReceiver } from '../support/http-receiver';
import { until } from '../support/until';
import { GuardedNode, Issuers, POLICY, type Presented, type Setting } from './support/guarded-node';

const CONFIGURATIONS: Record<string, Setting[]> = {
  a: [],
  b: ['insecure'],
  c: ['tls'],
  d: ['tls', 'insecure'],
  e: ['ca'],
  f: ['ca', 'insecure'],
  g: ['keys'],
  h: ['keys', 'insecure'],
  i: ['issuer'],
  j: ['rescue'],
  k: ['file'],
  l: ['keys', 'policy'],
  m: ['ca', 'issuer', 'keys'],
  n: ['ca', 'issuer', 'keys', 'policy'],
  o: ['ca', 'issuer', 'keys', 'file', 'proxy'],
};

/** What a cell of the table allows. A caller marked `-` is unauthenticated, and the others lack a permission. */
const ALLOWED = {
  '-': ['probing'],
  M: ['probing', 'monitoring'],
  H: ['probing', 'monitoring', 'heads'],
  P: ['probing', 'monitoring', 'heads', 'paying'],
  R: ['probing', 'monitoring', 'administering'],
  '*': ['probing', 'monitoring', 'heads', 'paying', 'administering'],
};

/** A node without an authority for clients asks for no certificate, so a caller with only that is anonymous there. */
const TABLE = `
                                        | a b c d e f g h i j k l m n o
  no credentials                        | * * - * - - - - - - - - - - -
  a password                            | - - - - - - - - - - - - - - -
  a key without its scheme              | - - - - - - - - - - - - - - -
  a revoked key                         | - - - - - - - - - - - - - - -
  the key root                          | - - - - - - * * - - - * * * *
  the key app                           | - - - - - - M M - - - P M P P
  the rescue key                        | - - - - - - - - - R - - - - -
  the certificate root                  | * * - * * * - - - - - - * * *
  the certificate till                  | * * - * M M - - - - - - M P P
  the certificate prometheus            | * * - * M M - - - - - - M H H
  a certificate named like the key app  | * * - * M M - - - - - - M H H
  a certificate named like a token      | * * - * - - - - - - - - - - -
  a certificate named like a role       | * * - * - - - - - - - - - - -
  an expired certificate                | * * - * - - - - - - - - - - -
  the certificate root and the key app  | - - - - - - M M - - - P M P P
  the certificate root and a revoked key| - - - - - - - - - - - - - - -
  a foreign certificate and the key root| - - - - - - * * - - - * - - -
  the token u17                         | - - - - - - - - M - - - M P P
  a token named like the key root       | - - - - - - - - M - - - M H H
  an expired token                      | - - - - - - - - - - - - - - -
  a bound token and its certificate     | - - - - - - - - - - - - M P P
  a bound token and another certificate | - - - - - - - - - - - - - - P
  a bound token alone                   | - - - - - - - - - - - - - - P
`;
const [[, COLUMNS], ...ROWS] = TABLE.trim()
  .split('\n')
  .map((line) => line.split('|'))
  .map(([caller, cells]) => [caller.trim(), cells.trim().split(' ')] as const);

const { CreateTransfers, GetHead, SubmitBatches } = clientDefinition('ledger.v1.Ledger');
const { CreateAccessKey, SetPolicy, Sql, Status, TakeSnapshot } = clientDefinition('cluster.v1.Cluster');
const { CreateWebhook } = clientDefinition('log.v1.Log');
const payment = () => ({ id: randomUUID(), from: 'bank', to: 'shop', amount: '1.00' });

let issuers: Issuers;
let node: GuardedNode;

async function overHttp(caller: Presented, call: string, body?: object): Promise<string> {
  const { status, text } = await node.http(caller, call, body);
  return { 200: 'allowed', 201: 'allowed', 401: 'unauthenticated', 403: 'denied' }[status] ?? text;
}

/** @param expectedFailure the reason with which the call fails on this node once it is admitted */
async function overGrpc(caller: Presented, method: MethodDefinition<any, any>, request = {}, expectedFailure = '') {
  const { code, reason, message } = await node.grpc(caller, method, request);
  if (code === Number(status.OK) || reason === expectedFailure) return 'allowed';
  return (
    { [status.UNAUTHENTICATED]: 'unauthenticated', [status.PERMISSION_DENIED]: 'denied' }[code] ??
    `${reason}: ${message}`
  );
}

const INTERFACES: [name: string, purpose: string, ask: (caller: Presented) => Promise<string>][] = [
  ['readiness', 'probing', (caller) => overHttp(caller, 'GET /readyz')],
  ["the console's sign-in", 'monitoring', (caller) => overHttp(caller, 'GET /api/v1/access')],
  ['metrics', 'monitoring', (caller) => overHttp(caller, 'GET /metrics')],
  ['gRPC status', 'monitoring', (caller) => overGrpc(caller, Status)],
  ['a signed head', 'heads', (caller) => overGrpc(caller, GetHead)],
  ['an HTTP payment', 'paying', (caller) => overHttp(caller, 'POST /api/v1/transfers', payment())],
  ['a gRPC payment', 'paying', (caller) => overGrpc(caller, CreateTransfers, { transfers: [grpcPayment()] })],
  ['a stream of payments', 'paying', (caller) => overGrpc(caller, SubmitBatches, { transfers: [grpcPayment()] })],
  ['SQL', 'administering', (caller) => overGrpc(caller, Sql, { statement: 'SELECT 1' }, 'PROJECTION_UNAVAILABLE')],
  [
    'a forwarded call',
    'administering',
    (caller) => overGrpc(caller, TakeSnapshot, { node_name: 'n2' }, 'MEMBER_NOT_FOUND'),
  ],
];

function grpcPayment(): object {
  return { id: randomUUID(), debit_account: 'bank', credit_account: 'shop', amount: '1.00' };
}

const bearer = (token: string): Presented => ({ authorization: `Bearer ${token}` });
const certified = async (name: string, from?: number) => ({ certificate: await issuers.certificate(name, from) });
let outsiders: Record<string, Presented>;

beforeAll(async () => {
  issuers = await Issuers.create();
  const [root, till] = [await certified('root'), await certified('till')];
  const stranger = await Authority.create('strangers', 1);
  const bound = bearer(await issuers.boundToken('u17', till.certificate));
  outsiders = {
    'no credentials': {},
    'a password': { authorization: 'Basic cm9vdDpyb290' },
    'the rescue key': bearer(issuers.rescueKey),
    'the certificate root': root,
    'the certificate till': till,
    'the certificate prometheus': await certified('prometheus'),
    'a certificate named like the key app': await certified('app'),
    'a certificate named like a token': await certified('oidc:u17'),
    'a certificate named like a role': await certified('builtin:monitor'),
    'an expired certificate': await certified('root', Date.now() - 3 * 86_400_000),
    'a foreign certificate': {
      certificate: await stranger.issue({ commonName: 'root', uses: ['clientAuth'], days: 1 }),
    },
    'the token u17': bearer(await issuers.tokens.token('u17', 3_600)),
    'a token named like the key root': bearer(await issuers.tokens.token('root', 3_600)),
    'an expired token': bearer(await issuers.tokens.token('u17', -60)),
    'a bound token and its certificate': { ...bound, ...till },
    'a bound token and another certificate': { ...bound, ...root },
    'a bound token alone': bound,
  };
});

afterAll(() => issuers.tokens.remove());

function credentialsOf(caller: string): Presented {
  const { root, app, leaver } = node.keys;
  const known = {
    ...outsiders,
    'a key without its scheme': { authorization: root },
    'a revoked key': bearer(leaver),
    'the key root': bearer(root),
    'the key app': bearer(app),
  };
  const parts = caller in known ? [caller] : caller.split(' and ');
  expect(Object.keys(known)).toEqual(expect.arrayContaining(parts));
  return Object.assign({}, ...parts.map((part) => known[part]));
}

function withNode(settings: readonly Setting[]): void {
  beforeAll(() => (node = new GuardedNode(issuers)).start(settings));
  afterAll(() => node.close());
}

describe.each(Object.entries(CONFIGURATIONS))('configuration %s, %j', (column, settings) => {
  withNode(settings);

  test.each(ROWS)('%s', async (caller, cells) => {
    const cell = cells[COLUMNS.indexOf(column)];
    const refusal = cell === '-' ? 'unauthenticated' : 'denied';
    const [found, expected] = [{}, {}];
    const credentials = credentialsOf(caller);
    for (const [name, purpose, ask] of INTERFACES) {
      found[name] = await ask(credentials);
      expected[name] = ALLOWED[cell].includes(purpose) ? 'allowed' : refusal;
    }
    expect(found).toEqual(expected);
  });
});

describe('every route and method', () => {
  const WITHOUT_CREDENTIALS = ['GET /healthz', 'GET /readyz', 'GET /reach', 'GET /', 'GET /assets/{file}'];
  const WITHOUT_POLICY = [
    'GET /metrics',
    'GET /openapi.json',
    'GET /api/v1/access',
    'GET /api/v1/cluster',
    'GET /api/v1/cluster/health',
    'GET /api/v1/cluster/history',
    ...['Status', 'CheckHealth', 'Members', 'ListPartitions'].map((name) => `/cluster.v1.Cluster/${name}`),
    '/log.v1.Log/GetServers',
  ];
  const METHODS = Object.values(publishedPackage())
    .filter((definition) => !('format' in definition))
    .flatMap((service) => Object.values(service as Record<string, MethodDefinition<object, object>>));
  withNode(['ca']);

  async function callsNotRefusedAs(refusal: string, caller: Presented): Promise<string[]> {
    const calls: string[] = [];
    for (const { call } of ROUTES)
      if ((await overHttp(caller, call.replaceAll(/\{\w+\}/g, 'x'))) !== refusal) calls.push(call);
    for (const method of METHODS) if ((await overGrpc(caller, method)) !== refusal) calls.push(method.path);
    return calls.sort();
  }

  test('has a permission', () => {
    expect(METHODS.map(({ path }) => path.slice(1)).filter((name) => !permissionOfMethod(name))).toEqual([]);
  });

  test('needs credentials, except for probes and the page on which one signs in', async () => {
    expect(await callsNotRefusedAs('unauthenticated', {})).toEqual(WITHOUT_CREDENTIALS.toSorted());
  });

  test('needs a grant, except for monitoring', async () => {
    const calls = await callsNotRefusedAs('denied', outsiders['the certificate prometheus']);
    expect(calls).toEqual([...WITHOUT_CREDENTIALS, ...WITHOUT_POLICY].sort());
  });

  test('a denial names the subject and the permission, and says that there is no policy', async () => {
    const { text } = await node.http(outsiders['the certificate till'], 'POST /api/v1/transfers', payment());
    expect(JSON.parse(text).message).toMatch(/^till not permitted to transfer to \*\. Without a policy, only .*"root"/);
  });
});

describe('with certificates, keys and a policy', () => {
  withNode(CONFIGURATIONS['n']);
  const asRoot = (method: MethodDefinition<any, any>, request: object) =>
    node.grpc(bearer(node.keys.root), method, request);
  const pay = (caller: string) => overHttp(credentialsOf(caller), 'POST /api/v1/transfers', payment());

  test('only admins and monitors see the names of webhooks in the metrics', async () => {
    const receiver = new HttpReceiver();
    await receiver.listen();
    const metricsOf = async (caller: string) => (await node.http(credentialsOf(caller), 'GET /metrics')).text;
    try {
      expect(await asRoot(CreateWebhook, { name: 'rival', url: receiver.url() })).toMatchObject({ code: status.OK });
      await pay('the key app');
      await until('a delivery', async () =>
        /webhook="rival",result="ok"\} [1-9]/.test(await metricsOf('the key root')),
      );
    } finally {
      receiver.close();
    }
    expect(await metricsOf('the certificate prometheus')).toContain('webhook="rival"');
    for (const tenant of ['the key app', 'the certificate till', 'the token u17']) {
      expect(await metricsOf(tenant)).not.toContain('rival');
      expect(await metricsOf(tenant)).toMatch(/^ledger_webhook_posts_total\{webhook="",result="ok"\} [1-9]/m);
    }
  });

  test('a key does not displace a certificate that is in use, unless the policy names both', async () => {
    expect(await pay('the certificate till')).toBe('allowed');
    expect((await asRoot(CreateAccessKey, { name: 'till' })).message).toContain('"g, cert:till, till"');
    await asRoot(SetPolicy, { policy: `${POLICY}g, cert:till, till` });
    expect(await asRoot(CreateAccessKey, { name: 'till' })).toMatchObject({ code: status.OK });
    expect(await pay('the certificate till')).toBe('allowed');
    const { text } = await node.http(credentialsOf('the certificate till'), 'GET /api/v1/access');
    expect(JSON.parse(text).subject).toBe('cert:till');
  });

  test('removing the policy leaves only root', async () => {
    expect(await asRoot(SetPolicy, { policy: '' })).toMatchObject({ code: status.OK });
    const callers = ['no credentials', 'the key app', 'the token u17', 'the key root'];
    expect(await Promise.all(callers.map(pay))).toEqual(['unauthenticated', 'denied', 'denied', 'allowed']);
  });
});
