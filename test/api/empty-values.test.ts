/** Walks the OpenAPI document and the protos. Something empty is refused or selects nothing, and never means everything. */
import { type MethodDefinition, type ServiceError } from '@grpc/grpc-js';
import { LedgerClient } from '../../src/client';
import { SCHEMA } from '../../src/proto/generated/schema-v1';
import { clientDefinition, type ServiceName } from '../../src/proto/load';
import { ledger } from '../cli/ledger/run-command';
import { describeFailure, GrpcTestServer, HttpTestServer } from '../support/api-servers';
import { SingleNodePort } from '../support/single-node-port';

/** The parameters and fields of the HTTP API that accept an empty value, and why. */
const HTTP_EXCEPTIONS: Readonly<Record<string, string>> = {
  'page_token ""': 'a loop has no position before its first page',
  'after ""': 'the same for events',
  'token ""': 'the read is then linearizable, which is stricter',
  'min_balance null': 'null is the setting "no limit", as in responses',
  'max_balance null': 'the same',
  'spending_limits null': 'the limits of the chart apply again',
  'spending_limits []': 'the list is the new setting, and may not drop a limit of the chart unasked',
  'accounts []': 'the list is the new chart',
  'labels {}': 'it changes no label',
  'labels null': 'the same',
};

/**
 * The plain strings of the protos that accept an empty value, and why. The wire cannot tell an empty list from an absent
 * one either, so the three clients refuse those.
 */
const PROTO_EXCEPTIONS: Readonly<Record<string, string>> = {
  page_token: 'a loop has no position before its first page',
  after: 'the same for events',
  token: 'only the level AT_LEAST reads it, and then needs it',
  cluster_id: 'a reader asks for the id in this way',
  stream: "the ledger's log has no name, and clients of the original protocol have no such field",
  'DescribeStreamRequest.name': 'the same',
  node_name: 'it says who answers, and selects nothing',
  time_zone: 'it selects no other accounts',
  fiscal_year_start: 'the same',
  group: 'the same',
  to_day: 'the same',
  value: 'a label can have an empty value, which selects only that',
  amount_left: 'only responses use it',
  'FollowUpRequest.ledger': 'an amount needs its ledger only if there are several, and is then refused without it',
  policy: 'without a policy, nobody but root has a permission',
  'AccountUpdate.min_balance': 'it is read only with LIMIT_SET, which needs it',
  'AccountUpdate.max_balance': 'the same',
};

/** A space is a valid id or key of a label, and selects only itself. */
const MAY_BE_A_SPACE = ['key', 'delete_labels', 'ids', 'sum_by'];

const HOOK_URL = 'http://127.0.0.1:9/in';
const port = new SingleNodePort();
let http: HttpTestServer;
let grpc: GrpcTestServer;
let client: LedgerClient;

async function send(method: string, path: string, body?: unknown, headers: Record<string, string> = {}) {
  const init = { method, headers, ...(body !== undefined && { body: JSON.stringify(body) }) };
  const response = await fetch(http.url + (path.startsWith('/') ? path : `/api/v1/${path}`), init);
  const isJson = response.headers.get('content-type') === 'application/json' && method !== 'HEAD';
  return { status: response.status, ...(isJson ? ((await response.json()) as any) : await response.body?.cancel()) };
}

async function must(method: string, path: string, body?: unknown, headers?: Record<string, string>) {
  const answer = await send(method, path, body, headers);
  expect(answer).not.toHaveProperty('message');
  return answer;
}

beforeAll(async () => {
  port.createUsd({ autoOpen: true, noMinimum: true });
  port.webhookTargets = { networks: [{ address: '127.0.0.1', prefix: 32 }], names: [], isPublicAllowed: false };
  [http, grpc] = [await new HttpTestServer(port).listen(), await new GrpcTestServer(port).listen()];
  port.servers = () => [{ id: 'node-1', rpcAddr: grpc.address, isLeader: true }];
  client = await LedgerClient.connect({ addresses: [grpc.address] });
  await must('POST', 'transactions', {
    id: 'paid',
    transfers: [{ id: 'paid', from: 'a', to: 'b', amount: '9', ledger: 'USD' }],
  });
  await must('POST', 'streams', { name: 'a' });
  await must('POST', 'webhooks', { name: 'a', url: HOOK_URL });
});

afterAll(async () => {
  await client.close();
  await Promise.all([http.close(), grpc.close()]);
  expect([...http.unexpectedErrors.errors, ...grpc.unexpectedErrors.errors]).toEqual([]);
});

describe('the OpenAPI document', () => {
  const PATH_VALUES = { code: 'USD', id: 'paid', request_id: 'paid' };
  let schemas: Record<string, any>;
  let operations: { method: string; path: string; operation: any }[];

  beforeAll(async () => {
    const document = await must('GET', '/openapi.json');
    ({ schemas } = document.components);
    operations = Object.entries<object>(document.paths).flatMap(([pattern, methods]) => {
      const path = pattern.replace(/\{(\w+)\}/g, (_, name) => PATH_VALUES[name] ?? 'a');
      return Object.entries(methods).map(([method, operation]) => ({ method: method.toUpperCase(), path, operation }));
    });
  });

  const resolved = (schema) => (schema.$ref ? schemas[schema.$ref.split('/').at(-1)] : schema);

  /** Yields each field's name with each of its empty values, and a body that has it. */
  function* emptyFields(schema, base: object = {}): Generator<[string, object]> {
    for (const [name, property] of Object.entries<any>(resolved(schema).properties ?? {})) {
      const { type, items } = resolved(property);
      const values = [null, '', ' ', [], ...(type === 'object' ? [{}] : []), ...(items ? [[''], [' '], [null]] : [])];
      for (const value of values) yield [`${name} ${JSON.stringify(value)}`, { ...base, [name]: value }];
      const sample = name === 'filter' && resolved(property).required ? { format: 'events' } : {};
      for (const [inner, body] of emptyFields(property, sample)) yield [`${name}.${inner}`, { ...base, [name]: body }];
    }
  }

  test('every query parameter refuses an empty value', async () => {
    const accepted = new Set<string>();
    let count = 0;
    for (const { method, path, operation } of operations) {
      for (const { name } of (operation.parameters ?? []).filter((parameter) => parameter.in === 'query')) {
        for (const value of ['', ' ']) {
          const { status, message } = await send(method, `${path}?${name}=${encodeURIComponent(value)}`);
          if (status !== 400 || !message.startsWith(`${name} is empty`)) accepted.add(`${name} "${value}"`);
          count++;
        }
      }
    }
    expect([...accepted].filter((name) => !HTTP_EXCEPTIONS[name])).toEqual([]);
    expect(count).toBeGreaterThan(400);
  });

  test('every filter in a body, and every field of an update, refuses an empty value', async () => {
    const accepted: string[] = [];
    let count = 0;
    for (const { method, path, operation } of operations) {
      const { schema, example } = operation.requestBody?.content['application/json'] ?? {};
      if (!schema) continue;
      const isChange = operation.parameters?.some(({ description }) => description?.includes('at most once'));
      const isUpdate = method === 'PATCH' || (isChange && !operation.responses[201]);
      if (!isUpdate && !resolved(schema).properties.filter) continue;
      const base = { ...example, ...(example?.url && { url: HOOK_URL }), ...(example?.closed && { closed: false }) };
      // Otherwise, the refusals below would prove nothing.
      expect([path, await send(method, path, base)]).not.toMatchObject([path, { status: 400 }]);
      for (const [field, body] of emptyFields(schema, base)) {
        if (!isUpdate && !field.startsWith('filter')) continue;
        if ((await send(method, path, body)).status !== 400 && !HTTP_EXCEPTIONS[field])
          accepted.push(`${path} ${field}`);
        count++;
      }
    }
    expect(accepted).toEqual([]);
    expect(count).toBeGreaterThan(300);
  });

  test('every write refuses the conditions and keys that it would ignore', async () => {
    const names = ['If-Match', 'If-None-Match', 'If-Unmodified-Since', 'X-Idempotency-Key', 'X-HTTP-Method-Override'];
    const { offset } = port.position();
    for (const { method, path, operation } of operations.filter((each) => each.method !== 'GET')) {
      const body = operation.requestBody?.content['application/json']?.example;
      for (const name of names)
        expect([path, await send(method, path, body, { [name]: '"1"' })]).toMatchObject([
          path,
          { status: 400, code: 'header_not_supported' },
        ]);
    }
    expect(port.position().offset).toBe(offset);
  });
});

test('a read accepts the headers of browsers and proxies, but no If-Match', async () => {
  const date = new Date(0).toUTCString();
  const headers = { 'If-None-Match': '"1"', 'If-Modified-Since': date, 'If-Range': date, Range: 'bytes=1-' };
  expect(await send('GET', 'accounts/a', undefined, headers)).toMatchObject({ status: 200, name: 'a' });
  expect(await send('GET', 'accounts/a', undefined, { 'If-Match': '"1"' })).toMatchObject({ status: 400 });
});

test('null does not turn a refund or a hold into a payment', async () => {
  const payment = { id: 'unclear', from: 'a', to: 'b', amount: '1' };
  const order = { amount: '1', from: [{ account: 'a' }], to: [{ account: 'b' }] };
  const { offset } = port.position();
  for (const [path, body, code] of [
    ['transfers', { ...payment, reverses: null }, 'reverses_invalid'],
    ['transfers', { ...payment, kind: null }, 'flags_invalid'],
    ['transactions', { id: 'unclear', transfers: [{ ...payment, reverses: null }] }, 'reverses_invalid'],
    ['transactions', { id: 'unclear', send: order, kind: null }, 'flags_invalid'],
    ['transactions/paid/post', { id: 'unclear', amount: '1', keep_rest: null }, 'keep_rest_invalid'],
  ] as const)
    expect([body, await send('POST', path, body)]).toMatchObject([body, { status: 400, code }]);
  expect(await send('POST', 'transfer-batches', { transfers: [{ ...payment, reverses: null }] })).toMatchObject({
    results: [{ result: 'reverses_invalid' }],
  });
  expect(port.position().offset).toBe(offset);
  const repeated = { id: 'paid', transfers: [{ ...payment, id: 'paid', amount: '9', ledger: 'USD', reverses: null }] };
  expect(await send('POST', 'transactions', repeated)).toMatchObject({ result: 'ok' });
});

test('a label with an empty value selects only that value', async () => {
  await must('PATCH', 'accounts/b', { labels: { customer: 'c7' } });
  for (const query of ['label=customer=', 'label.customer='])
    expect(await must('GET', `accounts?${query}`)).toMatchObject({ accounts: [] });
});

describe('the protos', () => {
  // GetTimeZones only tells a client how to read its days, and selects nothing.
  const READS_AND_UPDATES =
    /^(Get(?!TimeZones)|List|Export|Watch|Consume|Describe|Update|Set[A-Z]|Label|Reset|CreateWebhook)/;
  const TEXTS = {
    account: 'a',
    name: 'a',
    consumer: 'a',
    ledger: 'USD',
    base: 'USD',
    id: 'paid',
    pattern: 'a',
    key: 'k',
    from_day: '2024-05-01',
    format: 'hledger',
    url: HOOK_URL,
    to: 'latest',
    per: 'day',
    rate: '1',
    code: 'USD',
  };
  /** What a valid request has besides its plain strings. */
  const OTHER_FIELDS = {
    AccountUpdate: { closed: false },
    ChartEntrySpec: { type: 1 },
    GetDailyBalancesRequest: { ledger: '', pattern: '' },
    GetSumsRequest: { parent_account: '', sum_by: ['day'] },
    LabelTransferRequest: { labels: [{ key: 'k', value: 'v' }] },
    ListTransfersRequest: { account: 'a' },
    SetStreamRetentionRequest: { retention_ms: 60_000 },
    SetTimeZoneRequest: { time_zone: 'UTC' },
    SpendingLimit: { count: 1 },
    UpdateConsumerRequest: { max_age_ms: 0 },
    UpdateWebhookRequest: { concurrency: 1 },
    WatchBalancesRequest: { accounts: ['a'] },
  };
  const packages = Object.entries<any>((SCHEMA as any).nested).map(([name, { nested }]) => [name, nested.v1.nested]);
  const types = Object.assign({}, ...packages.map(([, nested]) => nested));
  const methods = packages.flatMap(([scope, nested]) =>
    Object.entries<any>(nested).flatMap(([service, { methods: own = {} }]) =>
      Object.entries<any>(own).map(([name, method]) => ({ ...method, name, service: `${scope}.v1.${service}` })),
    ),
  );
  const isExcepted = (type: string, name: string): boolean =>
    name in PROTO_EXCEPTIONS || `${type}.${name}` in PROTO_EXCEPTIONS;

  function sampleOf(type: string): object {
    const plain = Object.entries<any>(types[type].fields).filter(
      ([name, field]) => field.type === 'string' && !field.rule && !field.options && !isExcepted(type, name),
    );
    return { ...Object.fromEntries(plain.map(([name]) => [name, TEXTS[name]])), ...OTHER_FIELDS[type] };
  }

  /** Yields the path of each string, and a message in which it is empty. */
  function* emptyStrings(type: string): Generator<[string, object]> {
    const sample = sampleOf(type);
    for (const [name, { type: inner, rule }] of Object.entries<any>(types[type].fields)) {
      const having = (value: unknown): object => ({ ...sample, [name]: rule === 'repeated' ? [value] : value });
      if (types[inner]?.fields)
        for (const [path, value] of emptyStrings(inner)) yield [`${name}.${path}`, having(value)];
      if (inner !== 'string' || isExcepted(type, name)) continue;
      // An alternative to another field is empty in the sample already.
      if (sample[name] !== '') yield [name, having('')];
      if (!MAY_BE_A_SPACE.includes(name)) yield [name, having(' ')];
    }
  }

  /** Returns the name of the result or reason, which is `ok` unless the request has failed. */
  function outcomeOf({ service, name }: { service: ServiceName; name: string }, request: object) {
    const { path, requestSerialize, responseDeserialize } = clientDefinition(service)[name] as MethodDefinition<
      object,
      any
    >;
    const connection = (connections[service] ??= grpc.client(service));
    return new Promise<{ outcome: string; isRefusal: boolean }>((resolve) => {
      const stream = connection.makeServerStreamRequest(path, requestSerialize, responseDeserialize, request);
      stream.on('data', ({ results, balances }) => {
        const outcome = results?.[0]?.result ?? (balances?.[0]?.ledger === '' ? 'nothing' : 'ok');
        resolve({ outcome, isRefusal: outcome !== 'ok' });
        stream.cancel();
      });
      stream.on('error', (error: ServiceError) =>
        resolve({ outcome: describeFailure(error).reason ?? error.details, isRefusal: [3, 5].includes(error.code) }),
      );
    });
  }
  const connections = {};

  test('every string of a read or an update refuses an empty value', async () => {
    const accepted: string[] = [];
    let count = 0;
    for (const method of methods.filter(({ name }) => READS_AND_UPDATES.test(name))) {
      const { outcome: usual } = await outcomeOf(method, sampleOf(method.requestType));
      for (const [path, request] of emptyStrings(method.requestType)) {
        const { outcome, isRefusal } = await outcomeOf(method, request);
        if (!isRefusal || outcome === usual)
          accepted.push(`${method.name} ${JSON.stringify(request)} ${path}: ${outcome}`);
        count++;
      }
    }
    expect(accepted).toEqual([]);
    expect(count).toBeGreaterThan(200);
  });

  test('every optional amount of a send or a refund refuses an empty value', async () => {
    const [Send, Reverse] = ['Send', 'ReverseTransaction'].map((name) =>
      methods.find((method) => method.name === name),
    );
    const optional = (type: string): string[] =>
      Object.entries<any>(types[type].fields).flatMap(([name, field]) =>
        field.type === 'string' && field.options && !isExcepted(type, name) ? name : [],
      );
    const order = { id: 'new', amount: '1', from: [{ account: 'a' }], to: [{ account: 'b' }], dry_run: true };
    const refund = { id: 'new', transaction: 'paid', dry_run: true };
    const resultOf = async (method, request: object): Promise<string> => (await outcomeOf(method, request)).outcome;
    expect([await resultOf(Send, order), await resultOf(Reverse, refund)]).toEqual(['ok', 'ok']);
    const accepted: object[] = [];
    for (const value of ['', ' ']) {
      const requests = [
        ...optional('SendSource').map((name) => [Send, { ...order, from: [{ account: 'a', [name]: value }] }]),
        ...optional('SendDestination').map((name) => [Send, { ...order, to: [{ account: 'b', [name]: value }] }]),
        ...optional('Condition').map((name) => [
          Send,
          { ...order, conditions: [{ account: 'b', version: 1, [name]: value }] },
        ]),
        ...optional('FollowUpRequest').map((name) => [Reverse, { ...refund, [name]: value }]),
      ];
      for (const [method, request] of requests)
        if (!(await outcomeOf(method, request)).isRefusal) accepted.push(request);
    }
    expect(accepted).toEqual([]);
  });

  test('a capture or a refund takes the whole amount only if it has none', async () => {
    const hold = { id: 'hold', debitAccount: 'a', creditAccount: 'b', amount: '5' };
    await client.transfers([
      { ...hold, kind: 'pending' },
      { ...hold, id: 'sale' },
    ]);
    const [Create, DryRun, Batches] = ['CreateTransfers', 'DryRun', 'SubmitBatches'].map(
      (name) => clientDefinition('ledger.v1.Ledger')[name],
    );
    const connection = grpc.client('ledger.v1.Ledger');
    const resultOf = ({ path, requestSerialize, responseDeserialize }, transfer: object) =>
      new Promise((resolve, reject) => {
        const stream = connection.makeBidiStreamRequest<object, any>(path, requestSerialize, responseDeserialize);
        stream.on('data', ({ results, transfers }) => resolve((results ?? transfers)[0])).on('error', reject);
        stream.end({ sequence: 1, transfers: [transfer] });
      });
    for (const transfer of [
      { id: 'capture', kind: 'POST', pending_id: 'hold' },
      { id: 'refund', reverses: 'sale' },
    ]) {
      for (const method of [Create, DryRun, Batches])
        for (const amount of ['', ' '])
          expect(await resultOf(method, { ...transfer, amount })).toMatchObject({
            result: { result: 'amount_invalid' },
          });
      expect(await resultOf(Create, transfer)).toMatchObject({ amount_moved: '5.00' });
    }
  });

  test.each(['ConsumeStream', 'CreateWebhook', 'UpdateWebhook', 'UpdateConsumer'])(
    '%s refuses a filter whose list is empty',
    async (name) => {
      const method = methods.find((each) => each.name === name);
      const request = { ...sampleOf(method.requestType), filter: { accounts: [] } };
      expect(await outcomeOf(method, request)).toMatchObject({ outcome: 'VALUE_EMPTY' });
    },
  );
});

describe('an update changes only what it names', () => {
  const filterOf = async (name: string) =>
    (await must('GET', 'webhooks')).webhooks.find((webhook) => webhook.name === name).filter;
  const create = (name: string) =>
    must('POST', 'webhooks', { name, url: HOOK_URL, format: 'events', filter: { accounts: ['seller'] } });
  const run = async (line: string) =>
    expect(await ledger(['--addr', grpc.address, ...line.split(' ')])).toMatchObject({ exitCode: 0 });

  test('a webhook keeps the lists of its filter until they are cleared, and a late retry is recognized', async () => {
    await create('seller');
    const narrow = () =>
      must('PATCH', 'webhooks/seller', { filter: { event_types: ['transfer.posted'] } }, { 'Idempotency-Key': 'k' });
    await narrow();
    expect(await filterOf('seller')).toEqual({ types: [2], accounts: ['seller'], event_types: ['transfer.posted'] });
    await client.updateWebhook('seller', { filter: { ledgers: ['USD'] }, clearFilter: ['eventTypes'] });
    await narrow();
    expect(await filterOf('seller')).toEqual({ types: [2], accounts: ['seller'], ledgers: ['USD'] });
    const both = { filter: { ledgers: ['EUR'] }, clear_filter: ['ledgers'] };
    expect(await send('PATCH', 'webhooks/seller', both)).toMatchObject({ code: 'webhook_setting_invalid' });
    await must('PATCH', 'webhooks/seller', { clear_filter: ['accounts', 'types'] });
    expect(await filterOf('seller')).toEqual({ types: [2], ledgers: ['USD'] });
    await run('webhook update seller --account other');
    expect(await filterOf('seller')).toEqual({ types: [2], accounts: ['other'], ledgers: ['USD'] });
    await run('webhook update seller --clear-filter --ledger EUR');
    expect(await filterOf('seller')).toEqual({ types: [2], ledgers: ['EUR'] });
  });

  test('simultaneous changes of different lists both apply', async () => {
    await create('both');
    const { promise: bothHaveRead, resolve } = Promise.withResolvers<void>();
    let waiting = 0;
    port.beforeCommit = () => (++waiting === 2 ? resolve() : bothHaveRead);
    const filters = [{ ledgers: ['USD'] }, { event_types: ['transfer.*'] }];
    await Promise.all(filters.map((filter) => must('PATCH', 'webhooks/both', { filter })));
    port.beforeCommit = () => undefined;
    expect(await filterOf('both')).toEqual({ types: [2], accounts: ['seller'], ...filters[0], ...filters[1] });
  });

  test('a webhook also keeps its lists under rules version 9', async () => {
    const old = new SingleNodePort(9);
    old.webhookTargets = port.webhookTargets;
    const server = await new HttpTestServer(old).listen();
    const url = `${server.url}/api/v1/webhooks`;
    await fetch(url, {
      method: 'POST',
      body: JSON.stringify({ name: 'a', url: HOOK_URL, filter: { accounts: ['a'] } }),
    });
    await fetch(`${url}/a`, { method: 'PATCH', body: JSON.stringify({ filter: { results: ['ok'] } }) });
    const listed = await (await fetch(url)).json();
    await server.close();
    expect(listed).toMatchObject({ webhooks: [{ filter: { accounts: ['a'], results: ['ok'] } }] });
  });

  test('a chart stays strict until it is told otherwise, and a late retry is recognized', async () => {
    const accounts = [{ pattern: 'euro:*', type: 'asset' } as const];
    await client.createLedgers([{ code: 'EUR', scale: 2 }]);
    const set = () => must('POST', 'ledgers/EUR/chart', { accounts }, { 'Idempotency-Key': 'k' });
    await client.accounting.setChart('EUR', { strict: true, accounts: [] });
    expect(await set()).toMatchObject({ strict: true });
    expect(await client.accounting.setChart('EUR', { accounts })).toMatchObject({ strict: true });
    expect(await client.accounting.setChart('EUR', { strict: false, accounts })).toMatchObject({ strict: false });
    expect(await set()).toMatchObject({ strict: false });
  });

  test('a stream keeps the other retention limit', async () => {
    const [bytes, day] = [2 ** 21, 86_400_000];
    await must('POST', 'streams', { name: 'clicks', retention_bytes: bytes });
    const limits = async () => {
      const { retention_bytes, retention_ms } = await must('GET', 'streams/clicks');
      return [retention_bytes, retention_ms];
    };
    const change = () => must('POST', 'streams/clicks/retention', { retention_ms: day }, { 'Idempotency-Key': 'k' });
    await change();
    expect(await send('POST', 'streams/clicks/retention', {})).toMatchObject({ code: 'retention_invalid' });
    await expect(client.stream('clicks').setRetention({})).rejects.toMatchObject({ code: 'INVALID_ARGUMENT' });
    expect(await limits()).toEqual([bytes, day]);
    await run('stream set-retention clicks --retention-bytes none');
    await change();
    expect(await limits()).toEqual([undefined, day]);
    await run('stream set-retention clicks --default');
    expect(await limits()).toEqual([undefined, undefined]);
  });
});
