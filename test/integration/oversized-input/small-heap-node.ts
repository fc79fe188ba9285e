/**
 * The suites of this folder share a node with a heap of 512 MB. The node must refuse each oversized request,
 * serve another caller at the same time, and have no unexpected error.
 */
import { randomUUID } from 'node:crypto';
import { Agent, request as httpRequest } from 'node:http';
import { type ClientHttp2Session, connect } from 'node:http2';
import { status } from '@grpc/grpc-js';
import { ACTIONS } from '../../../src/security/permissions/objects';
import { framed, RawCall } from '../../api/grpc/raw-call';
import { ClusterProcess, STEADY } from '../../support/cluster-process';
import { type Method, METHODS, VALID_ITEMS } from './grpc-table';
import { type HttpRow } from './http-table';

/** An error response must not echo the input. */
export const MAX_RESPONSE_BYTES = 4096;

type Caller = 'root' | 'bystander' | 'anonymous';

let cluster: ClusterProcess;
export const sessions = {} as Record<Caller, ClientHttp2Session>;
export const credentials: Record<Caller, Record<string, string>> = { root: {}, bystander: {}, anonymous: {} };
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
  Object.assign(sessions, {
    root: connect(url, { maxSessionMemory: 1000 }),
    bystander: connect(url),
    anonymous: connect(url),
  });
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
  const [{ isRunning }, logs] = [cluster.node(0), cluster.logs()];
  await cluster.close();
  expect(isRunning).toBe(true);
  // The log must repeat none of the input.
  expect(logs).not.toMatch(/unexpected error|9{2000}|(\u0301\u0316){1000}/);
});

export const methodNamed = (name: string): Method => METHODS.find(({ path }) => path.endsWith(`/${name}`))!;

export async function ask(caller: Caller, name: string, request: object): Promise<object> {
  const method = methodNamed(name);
  const call = new RawCall(sessions[caller], method.path, { ...credentials[caller], 'grpc-timeout': '60S' });
  expect(await call.finish(framed(method.requestSerialize(request)))).toMatchObject({ code: status.OK });
  return method.responseDeserialize(call.messages[0]!);
}

/** Makes a call that may fail. `reason` is undefined if it succeeded. */
export async function sendGrpc(
  name: string,
  request: object,
): Promise<{ responses: Buffer[]; reason: string | undefined }> {
  const method = methodNamed(name);
  const call = new RawCall(sessions.root, method.path, { ...credentials.root, 'grpc-timeout': '100S' });
  const { code, reason } = await call.finish(framed(method.requestSerialize(request)));
  return { responses: call.messages, reason: status[code] === 'OK' ? undefined : (reason ?? `status ${code}`) };
}

/** Another caller makes a payment while `work` is in flight. */
export async function whileAnotherPays<T>(work: Promise<T>): Promise<T> {
  const transfers = [{ ...VALID_ITEMS['Transfer'], id: randomUUID() }];
  const [result, payment] = await Promise.all([work, ask('bystander', 'CreateTransfers', { transfers })]);
  expect(resultsIn(payment)).toEqual(['ok']);
  return result;
}

/** Returns the results of the items in a response, and the reason if a batch failed. */
export function resultsIn(response: unknown): string[] {
  if (typeof response !== 'object' || response === null) return [];
  return Object.entries(response).flatMap(([name, value]) => {
    if (name === 'groups') return [];
    return typeof value === 'string' && (name === 'result' || name === 'reason') ? [value] : resultsIn(value);
  });
}

export function sendHttp(row: Omit<HttpRow, 'title' | 'status'>): Promise<{ status: number; text: string }> {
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

export async function mistakesOf<Row>(
  rows: readonly Row[],
  check: (row: Row) => Promise<string | undefined>,
): Promise<string[]> {
  const mistakes: (string | undefined)[] = [];
  for (const row of rows) mistakes.push(await whileAnotherPays(check(row)));
  return mistakes.filter((mistake) => mistake !== undefined);
}
