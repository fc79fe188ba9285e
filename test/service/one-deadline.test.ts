/** The clock stands still in these tests, except that each wait of the node advances it. */
import { ANONYMOUS } from '../../src/security/caller';
import { setAccessPolicy } from '../../src/service/cluster/access-changes';
import { budgetOf, callBudget, remainingTimeoutMs, withoutDeadline } from '../../src/service/deadline';
import { readCommitted } from '../../src/service/events/nearby-records';
import { HttpTestServer } from '../support/api-servers';
import { SingleNodePort } from '../support/single-node-port';

const HOUR = 3_600_000;
const EMPTY_ANSWER = { sums: [], transfers: [], asOf: { index: 1, offset: 0 } };

let port: SingleNodePort;
let server: HttpTestServer;
let now: number;
let waitMs: number;
let waits: { readonly name: string; readonly at: number; readonly timeoutMs: number }[];

function noteWait(name: string, timeoutMs: number): void {
  waits.push({ name, at: now, timeoutMs });
  now += waitMs;
}

/** @param index which of the method's arguments is its timeout or its deadline */
function recordWaits(target: any, name: string, index: number): void {
  const original = target[name].bind(target);
  target[name] = (...args: any[]): unknown => {
    noteWait(name, args[index].remainingMs?.() ?? args[index]);
    return original(...args);
  };
}

function answerHistory(answer: () => object): void {
  port.backend.ledger.history = (_partition, _query, _needs, timeoutMs): Promise<any> => {
    noteWait('history', timeoutMs);
    return Promise.resolve(answer());
  };
}

async function request(call: string, body?: object): Promise<Response> {
  const [method, path] = call.split(' ');
  const response = await fetch(`${server.url}/api/v1/${path}`, { method, body: JSON.stringify(body) });
  if (!response.ok) throw new Error(await response.text());
  return response;
}

async function pay(id: string, amount: string): Promise<void> {
  const transfers = [{ from: 'Alice', to: 'Bob', amount, ledger: 'USD', request_id: `t-${id}` }];
  await (await request('POST transactions', { id, transfers })).text();
}

function timeoutsOf(name: string): number[] {
  return waits.filter((wait) => wait.name === name).map(({ timeoutMs }) => timeoutMs);
}

beforeEach(async () => {
  [now, waitMs, waits] = [0, 100, []];
  jest.spyOn(performance, 'now').mockImplementation(() => now);
  port = new SingleNodePort();
  port.createUsd({ autoOpen: true, noMinimum: true });
  server = await new HttpTestServer(port, { limits: { timeoutMs: HOUR } }).listen();
  for (const id of ['a', 'b', 'c']) await pay(id, '1');
  // The test port's own `leaderOffset` may call `barrier`, which would count as a second wait.
  port.leaderOffset = () => Promise.resolve(port.reader.nextOffset);
  port.changeConsumer = () => Promise.resolve();
  const timeoutIndexes = { barrier: 1, leaderOffset: 0, readRecords: 2, submit: 1, changeConsumer: 1 };
  for (const [name, index] of Object.entries(timeoutIndexes)) recordWaits(port, name, index);
  recordWaits(port.backend.ledger, 'lookUp', 0);
  answerHistory(() => EMPTY_ANSWER);
});

afterEach(async () => {
  jest.restoreAllMocks();
  await server.close();
  expect(server.unexpectedErrors.errors).toEqual([]);
});

describe('a call', () => {
  test.each<[string, object?]>([
    ['GET events', undefined],
    ['GET events?from_time=2020-01-01T00:00:00Z', undefined],
    ['GET accounts/Bob/statement', undefined],
    ['GET totals?ledger=USD&pattern=*', undefined],
    ['GET reports/income?ledger=USD', undefined],
    ['POST ledgers/USD/chart', { accounts: [{ pattern: 'Bob', type: 'asset' }] }],
    ['POST consumers/mail/reset', { to: 'earliest' }],
  ])('has one deadline for all of its waits: %s', async (call, body) => {
    await (await request(call, body)).text();
    expect(waits.length).toBeGreaterThan(1);
    expect(waits.filter(({ at, timeoutMs }) => at + timeoutMs !== HOUR)).toEqual([]);
  });

  test("is given up at 90 % of the caller's time, however late its last wait begins", () => {
    const budget = callBudget(performance, budgetOf(1_000, HOUR), undefined);
    now += 700;
    expect(remainingTimeoutMs(budget)).toBe(200);
    expect(remainingTimeoutMs(withoutDeadline(budget))).toBe(900);
  });

  test('does not take a record for deleted if the peers had no time to send it', async () => {
    port.firstOffset = 2;
    const budget = callBudget(performance, budgetOf(Infinity, 2 * waitMs), undefined);
    expect((await readCommitted(port, 0, 1, budget)).records).toEqual([]);
    await expect(readCommitted(port, 0, 1, budget)).rejects.toMatchObject({ reason: 'NOT_READY' });
  });
});

describe('long work gets new time for each step:', () => {
  test.each([
    ['accounts/Bob/events', 'barrier', '"10.00"'],
    ['events/stream', 'readRecords', 't-late'],
    ['records/events?from=0', 'readRecords', 't-late'],
  ])('the stream %s', async (path, wait, expected) => {
    waitMs = 0;
    const reader = (await request(`GET ${path}`)).body!.pipeThrough(new TextDecoderStream()).getReader();
    now += 2 * HOUR;
    waits = [];
    await pay('late', '7');
    for (let text = ''; !text.includes(expected);) {
      const { done, value } = await reader.read();
      if (done) throw new Error(`The stream has ended after ${text}`);
      text += value;
    }
    await reader.cancel();
    expect(timeoutsOf(wait)).not.toEqual([]);
    expect(waits.filter(({ timeoutMs }) => timeoutMs === 1)).toEqual([]);
  });

  test('a stream of events that begins with older ones after its deadline', async () => {
    waitMs = HOUR / 2;
    const response = await request('GET events/stream');
    let text = '';
    for await (const part of response.body!.pipeThrough(new TextDecoderStream()))
      if ((text += part).includes('t-c')) break;
    expect(text).toContain('t-c');
    expect(timeoutsOf('readRecords').at(-1)).toBe(HOUR);
  });

  test('the export of a journal', async () => {
    waitMs = HOUR / 4;
    await (await request('GET ledgers/USD/journal?format=hledger')).text();
    expect(waits.at(-1)).toMatchObject({ name: 'history', timeoutMs: HOUR });
    expect(waits.at(-1)!.at).toBeGreaterThan(HOUR);
  });

  test('the later pages of a CSV statement', async () => {
    waitMs = HOUR / 4;
    answerHistory(() => ({
      ...EMPTY_ANSWER,
      ...(timeoutsOf('history').length < 4 && { next: { time: 0, offset: 0 } }),
    }));
    await (await request('GET accounts/Bob/statement?format=csv')).text();
    // The first page also waits for the ledger's time zone.
    expect(timeoutsOf('history')).toEqual([HOUR / 4, HOUR / 2, HOUR / 2, HOUR / 2]);
  });

  test.each(['balance-sheet', 'trial-balance'])('the earlier years of a %s', async (kind) => {
    await (await request(`GET reports/${kind}?ledger=USD&fiscal_year_start=01-01`)).text();
    expect(timeoutsOf('history')).toEqual([HOUR - 2 * waitMs, HOUR]);
  });

  test("the search for a consumer's new position", async () => {
    waitMs = HOUR / 4;
    await (await request('POST consumers/mail/reset', { time: '2020-01-01T00:00:00Z' })).text();
    expect(timeoutsOf('changeConsumer')).toEqual([HOUR - waitMs]);
  });

  test('the repair of a policy that has lost its last admin', async () => {
    const budget = callBudget(performance, budgetOf(Infinity, HOUR), undefined);
    const lockOut: any = { checkPolicy: () => undefined, hasAdmin: () => false };
    const change = setAccessPolicy(port.backend, lockOut, 'p, root, *, admin', { caller: ANONYMOUS, budget } as any);
    await expect(change).rejects.toMatchObject({ reason: 'POLICY_INVALID' });
    expect(timeoutsOf('submit')).toEqual([HOUR - waitMs, HOUR]);
  });
});
