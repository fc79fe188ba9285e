/**
 * Sends oversized input to every field of every call of a node with a heap of 512 MB. Each request is refused, and
 * another caller is served at the same time. The tables come from the .proto files and the OpenAPI document, so they
 * cover new fields too. Further tables try pairs of sizes that multiply, and small requests with large responses.
 */
import { randomUUID } from 'node:crypto';
import { Agent, request as httpRequest } from 'node:http';
import { type ClientHttp2Session, connect } from 'node:http2';
import { gzipSync } from 'node:zlib';
import { status } from '@grpc/grpc-js';
import { type BatchCallsResponse, TransferKind } from '../../src/proto/generated/ledger-v1';
import { decodeRpcStatus } from '../../src/proto/rpc-status';
import { ACTIONS } from '../../src/security/permissions/objects';
import { framed, prefix, RawCall, type RawStatus } from '../api/grpc/raw-call';
import { ClusterProcess, STEADY } from '../support/cluster-process';
import { delimited, type GrpcRow, grpcRowsOf, type Method, METHODS, VALID_ITEMS } from './oversized-input/grpc-table';
import { type HttpRow, httpRowsOf, type OpenApi } from './oversized-input/http-table';
import { accountNames, grpcPairs, httpPairs, labelList, payments, times } from './oversized-input/pair-table';
import { eventually } from '../support/until';

/** An error response must not echo the input. */
const MAX_RESPONSE_BYTES = 4096;
const PUBLIC_CALLS = [
  '/grpc.health.v1.Health/Check',
  '/grpc.health.v1.Health/Watch',
  '/grpc.reflection.v1.ServerReflection/ServerReflectionInfo',
  '/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo',
];

type Caller = 'root' | 'bystander' | 'anonymous';

let cluster: ClusterProcess;
let sessions: Record<Caller, ClientHttp2Session>;
const credentials: Record<Caller, Record<string, string>> = { root: {}, bystander: {}, anonymous: {} };
const agent = new Agent({ keepAlive: true });

beforeAll(async () => {
  const before = process.env['NODE_OPTIONS'];
  process.env['NODE_OPTIONS'] = `${before ?? ''} --max-old-space-size=512`;
  try {
    cluster = await ClusterProcess.start({ nodes: 1, flags: [...STEADY, '--webhook-allow', 'public'] });
  } finally {
    process.env['NODE_OPTIONS'] = before ?? '';
  }
  const url = `http://${cluster.node(0).addresses.rpc}`;
  // By default, this client resets streams once it has buffered 10 MB of responses.
  sessions = { root: connect(url, { maxSessionMemory: 1000 }), bystander: connect(url), anonymous: connect(url) };
  await ask('root', 'CreateLedgers', { ledgers: [{ code: 'USD', scale: 2 }] });
  const accounts = ['bank', 'shop', 'Alice', 'Bob'].map((name) => ({ name, ledger: 'USD', no_min_balance: true }));
  await ask('root', 'OpenAccounts', { accounts });
  for (const name of ['root', 'bystander'] as const) {
    const { key } = (await ask('root', 'CreateAccessKey', { name })) as { key: string };
    credentials[name] = { authorization: `Bearer ${key}` };
  }
  const policy = [...ACTIONS.map((action) => `p, root, *, ${action}`), 'p, bystander, *, transfer'].join('\n');
  await ask('root', 'SetPolicy', { policy });
});

afterAll(async () => {
  agent.destroy();
  for (const session of Object.values(sessions)) session.destroy();
  await cluster.close();
});

const methodNamed = (name: string): Method => METHODS.find(({ path }) => path.endsWith(`/${name}`))!;

async function ask(caller: Caller, name: string, request: object): Promise<object> {
  const method = methodNamed(name);
  const call = new RawCall(sessions[caller], method.path, { ...credentials[caller], 'grpc-timeout': '60S' });
  expect(await call.finish(framed(method.requestSerialize(request)))).toMatchObject({ code: status.OK });
  return method.responseDeserialize(call.messages[0]!);
}

/** Makes a call that may fail. `reason` is undefined if it succeeded. */
async function sendGrpc(name: string, request: object): Promise<{ responses: Buffer[]; reason: string | undefined }> {
  const method = methodNamed(name);
  const call = new RawCall(sessions.root, method.path, { ...credentials.root, 'grpc-timeout': '100S' });
  const { code, reason } = await call.finish(framed(method.requestSerialize(request)));
  return { responses: call.messages, reason: status[code] === 'OK' ? undefined : (reason ?? `status ${code}`) };
}

/** Another caller makes a payment while `work` is in flight. */
async function whileAnotherPays<T>(work: Promise<T>): Promise<T> {
  const transfers = [{ ...VALID_ITEMS['Transfer'], id: randomUUID() }];
  const [result, payment] = await Promise.all([work, ask('bystander', 'CreateTransfers', { transfers })]);
  expect(resultsIn(payment)).toEqual(['ok']);
  return result;
}

/** Returns the results of the items in a response, and the reason if a batch failed. */
function resultsIn(response: unknown): string[] {
  if (typeof response !== 'object' || response === null) return [];
  return Object.entries(response).flatMap(([name, value]) => {
    if (name === 'groups') return [];
    return typeof value === 'string' && (name === 'result' || name === 'reason') ? [value] : resultsIn(value);
  });
}

const REFUSALS = {
  item: /^\w+_(invalid|too_large)$/,
  call: /^\w+_TOO_(LARGE|LONG)$/,
  malformed: /^MALFORMED_REQUEST$/,
};

/** Describes the mismatch, or returns undefined if the request was refused as the row expects. */
function mistakeIn(method: Method, row: GrpcRow, responses: Buffer[], failure?: RawStatus): string | undefined {
  const outcome = failure?.reason ?? responses.flatMap((bytes) => resultsIn(method.responseDeserialize(bytes))).join();
  if (!REFUSALS[row.refused].test(outcome)) return `${row.title}: ${outcome} ${failure?.message}`;
  const bytes = Buffer.concat(responses).length + (failure?.message.length ?? 0);
  return bytes > MAX_RESPONSE_BYTES ? `${row.title}: a response of ${bytes} bytes` : undefined;
}

async function grpcMistakes(method: Method): Promise<string[]> {
  const begin = (): RawCall => new RawCall(sessions.root, method.path, { ...credentials.root, 'grpc-timeout': '100S' });
  if (!method.path.endsWith('/DryRunStream')) {
    return mistakesOf(grpcRowsOf(method), async (row) => {
      const call = begin();
      const ending = await call.finish(framed(row.request()));
      return mistakeIn(method, row, call.messages, ending);
    });
  }
  // Each of these streams starts a thread, so all rows share one stream. It refuses each request separately and stays
  // open.
  const call = begin().read();
  const exchange = async (request: Buffer): Promise<Buffer[]> => {
    const before = call.messages.length;
    call.stream.write(framed(request));
    await eventually('a response', () => call.messages.length > before || call.stream.closed);
    return call.messages.slice(before);
  };
  const mistakes = await mistakesOf(grpcRowsOf(method), async (row) =>
    mistakeIn(method, row, await exchange(row.request())),
  );
  expect(await call.finish(Buffer.alloc(0))).toMatchObject({ code: status.OK });
  return mistakes;
}

function sendHttp(row: Omit<HttpRow, 'title' | 'status'>): Promise<{ status: number; text: string }> {
  const body = Buffer.from(row.body());
  const headers = { ...credentials.root, ...row.headers, 'Content-Length': body.length };
  return new Promise((resolve, reject) => {
    const url = `http://${cluster.node(0).addresses.http}${row.url}`;
    const request = httpRequest(url, { method: row.method, headers, agent }, (response) => {
      let text = '';
      // An event stream that was not refused would never end.
      if (response.headers['content-type']?.includes('event-stream')) response.destroy();
      response.on('data', (part: Buffer) => (text += part.toString()));
      response.on('close', () => resolve({ status: response.statusCode ?? 0, text }));
    });
    request.on('error', reject).end(body);
  });
}

async function httpMistake(row: HttpRow): Promise<string | undefined> {
  const { status: got, text } = await sendHttp(row);
  // A batch reports the status of each transfer in its body.
  const isBatch = got === 200 && row.url.endsWith('/transfer-batches');
  const reported = isBatch ? (JSON.parse(text) as { results: { status: number }[] }).results[0]?.status : got;
  const isRight = reported === row.status && (row.code === undefined || text.includes(`"code":"${row.code}"`));
  return isRight && text.length <= MAX_RESPONSE_BYTES ? undefined : `${row.title}: ${got} ${text.slice(0, 200)}`;
}

async function mistakesOf<Row>(
  rows: readonly Row[],
  check: (row: Row) => Promise<string | undefined>,
): Promise<string[]> {
  const mistakes: (string | undefined)[] = [];
  for (const row of rows) mistakes.push(await whileAnotherPays(check(row)));
  return mistakes.filter((mistake) => mistake !== undefined);
}

describe('gRPC', () => {
  test('the items that the table starts from are valid', async () => {
    const calls = [
      ['CreateTransfers', { transfers: [VALID_ITEMS['Transfer']] }],
      ['OpenAccounts', { accounts: [VALID_ITEMS['AccountSpec']] }],
      ['UpdateAccounts', { accounts: [VALID_ITEMS['AccountUpdate']] }],
      ['CreateLedgers', { ledgers: [VALID_ITEMS['LedgerSpec']] }],
    ] as const;
    for (const [name, request] of calls) expect(resultsIn(await ask('root', name, request))).toEqual(['ok']);
    expect(METHODS.flatMap(grpcRowsOf).length).toBeGreaterThan(300);
  });

  test.each(METHODS.map((method) => [method.path, method] as const))('%s', async (path, method) => {
    expect(await grpcMistakes(method)).toEqual([]);
    const metadata = new RawCall(sessions.root, path, { ...credentials.root, 'x-large': 'x'.repeat(20_000) });
    expect(await metadata.finish(prefix(0))).toMatchObject({ reason: 'HEADERS_TOO_LARGE' });
    // These two calls are refused although only the length of their messages was sent.
    const anonymous = new RawCall(sessions.anonymous, path);
    anonymous.stream.write(prefix(4_000_000));
    expect(await anonymous.status).toMatchObject({ code: status.UNAUTHENTICATED });
    const tooLarge = new RawCall(sessions.root, path, credentials.root).read();
    tooLarge.stream.write(prefix(path.endsWith('/Reconcile') ? 17_000_000 : 5_000_000));
    expect(await tooLarge.status).toMatchObject({ code: status.RESOURCE_EXHAUSTED });
  });

  test.each(['Produce', 'CreateTransfers', 'GetBalances'])('%s inside BatchCalls', async (name) => {
    const [method, batch] = [methodNamed(name), methodNamed('BatchCalls')];
    const mistakes = await mistakesOf(grpcRowsOf(method), async (row) => {
      const call = new RawCall(sessions.root, batch.path, { ...credentials.root, 'grpc-timeout': '100S' });
      await call.finish(framed(batch.requestSerialize({ calls: [{ method: method.path, request: row.request() }] })));
      const [result] = (batch.responseDeserialize(call.messages[0]!) as BatchCallsResponse).results;
      if (result!.status.length === 0) return mistakeIn(method, row, [result!.response]);
      const { code, message, errorInfo } = decodeRpcStatus(result!.status)!;
      return mistakeIn(method, row, [], { code, message, reason: errorInfo?.reason } as RawStatus);
    });
    expect(mistakes).toEqual([]);
  });

  test.each(PUBLIC_CALLS)('%s accepts only small requests, compressed or not', async (path) => {
    const message = delimited({ number: 1 }, Buffer.alloc(1_000_000, 'x'));
    const headers = { 'grpc-encoding': 'gzip', ...(path.includes('reflection') && credentials.root) };
    const endings = await whileAnotherPays(
      Promise.all(
        [framed(message), framed(gzipSync(message), true)].map((bytes) =>
          new RawCall(sessions.anonymous, path, headers).finish(bytes),
        ),
      ),
    );
    expect(endings.map(({ code }) => code)).toEqual([status.RESOURCE_EXHAUSTED, status.RESOURCE_EXHAUSTED]);
  });
});

test('HTTP: every parameter and field of every operation', async () => {
  const { text } = await sendHttp({ method: 'GET', url: '/openapi.json', body: () => '' });
  const rows = httpRowsOf(JSON.parse(text) as OpenApi);
  expect(rows.length).toBeGreaterThan(300);
  expect(await mistakesOf(rows, httpMistake)).toEqual([]);
});

describe('pairs of sizes at and beyond their limits', () => {
  beforeAll(async () => {
    const accounts = accountNames(300).map((name) => ({ name, ledger: 'USD', no_min_balance: true }));
    await ask('root', 'OpenAccounts', { accounts });
  });

  test.each(grpcPairs())('$call with $title: $outcome', async ({ call, request, outcome }) => {
    const { responses, reason } = await whileAnotherPays(sendGrpc(call, request()));
    const results = responses.flatMap((bytes) => resultsIn(methodNamed(call).responseDeserialize(bytes)));
    expect(reason ?? [...new Set(results)].join()).toBe(outcome);
  });

  test.each(httpPairs())('POST $call with $title: $outcome', async ({ call, request, outcome }) => {
    const body = (): string => JSON.stringify(request());
    const { text } = await whileAnotherPays(sendHttp({ method: 'POST', url: `/api/v1/${call}`, body }));
    expect(/"(?:code|result)":"(\w+)"/.exec(text)?.[1]).toBe(outcome);
  });
});

describe('many small requests with large responses', () => {
  let offset: string;

  beforeAll(async () => {
    const labels = labelList(32, 60);
    const posts = times(3000, (i) => ({
      id: `post-${i}-`.padEnd(64, '0'),
      kind: TransferKind.POST,
      pending_id: 'hold',
      amount: '0.01',
      keep_rest: true,
    }));
    const hold = payments(1, { id: 'hold', kind: TransferKind.PENDING, amount: '1000' });
    for (const transfers of [hold, posts, payments(400, { group: 'large', labels }), payments(1000, { group: 'long' })])
      expect(new Set(resultsIn(await ask('root', 'CreateTransfers', { transfers })))).toEqual(new Set(['ok']));
    const accounts = times(400, (i) => ({ name: `labelled-${i}`, ledger: 'USD', labels }));
    await ask('root', 'OpenAccounts', { accounts });
    ({ offset } = (await ask('root', 'Produce', { record: { value: Buffer.alloc(1_000_000) } })) as { offset: string });
  });

  /** A call may be refused for lack of space or time. */
  function expectAnswersOrRefusals(outcomes: readonly string[]): void {
    expect(outcomes).toContain('ok');
    expect(outcomes.filter((outcome) => !/^(ok|BUFFER_FULL|NO_ANSWER)$/i.test(outcome))).toEqual([]);
  }

  test.each([
    ['GetTransfer', 8190, () => ({ id: 'hold' })],
    ['GetBalances', 200, () => ({ accounts: times(1000, () => 'bank') })],
    ['Consume', 8190, () => ({ offset })],
  ])('%s %i times in one BatchCalls message', async (name, count, requestOf) => {
    const method = methodNamed(name);
    const request = method.requestSerialize(requestOf());
    // Only the first call must succeed. The short timeout of the others keeps the test short.
    const calls = times(count, (id) => ({ id, method: method.path, request, timeout_ms: id === 0 ? 60_000 : 1500 }));
    const { responses } = await whileAnotherPays(sendGrpc('BatchCalls', { calls }));
    const results = responses.flatMap(
      (bytes) => (methodNamed('BatchCalls').responseDeserialize(bytes) as BatchCallsResponse).results,
    );
    expect(results).toHaveLength(count);
    const statuses = results.map((result) => decodeRpcStatus(result.status));
    const inTime = statuses.filter((ending) => status[ending?.code ?? 0] !== 'UNAVAILABLE');
    expectAnswersOrRefusals(inTime.map((ending) => ending?.errorInfo?.reason ?? 'ok'));
  });

  test.each([
    ['GetTransaction', 20, { id: 'large' }],
    ['ListAccounts', 20, { page_size: 400, name_prefix: 'labelled' }],
    ['ReverseTransaction', 1000, { id: 'refund', transaction: 'long' }],
  ])('%s %i times at once', async (name, count, request) => {
    const outcomes = times(count, async () => (await sendGrpc(name, request)).reason ?? 'ok');
    expectAnswersOrRefusals(await whileAnotherPays(Promise.all(outcomes)));
  });

  test.each(['transactions/large', 'accounts?page_size=400&prefix=labelled'])(
    'GET %s 10 times at once',
    async (path) => {
      const outcomes = times(10, async () => {
        const reply = await sendHttp({ method: 'GET', url: `/api/v1/${path}`, body: () => '' });
        return reply.status === 200 ? 'ok' : (/"code":"(\w+)"/.exec(reply.text)?.[1] ?? reply.text);
      });
      expectAnswersOrRefusals(await whileAnotherPays(Promise.all(outcomes)));
    },
  );
});

test('the node has had no unexpected error, and its log repeats none of the input', () => {
  expect(cluster.node(0).isRunning).toBe(true);
  expect(cluster.logs()).not.toMatch(/unexpected error|9{2000}|(\u0301\u0316){1000}/);
});
