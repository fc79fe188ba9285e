/** An EventSource gives up for good at any status but 200, so it gets a short stream in place of a temporary error. */
import { NodeError } from '../../../src/errors/node-error';
import { Limiter } from '../../../src/service/limits/limiter';
import { HttpTestServer } from '../../support/api-servers';
import { SingleNodePort } from '../../support/single-node-port';

const ROUTES = ['accounts/Bob/events', 'records/events', 'events/stream?after=latest'];
const EVENT_SOURCE = { accept: 'text/event-stream' };

let port: SingleNodePort;
let server: HttpTestServer;
let leave: AbortController;

const get = (route: string, headers: Record<string, string> = {}): Promise<Response> =>
  fetch(`${server.url}/api/v1/${route}`, { headers, signal: leave.signal });

async function pay(id: string): Promise<void> {
  const body = JSON.stringify({ id, from: 'Alice', to: 'Bob', amount: '1', ledger: 'USD' });
  expect((await fetch(`${server.url}/api/v1/transfers`, { method: 'POST', body })).status).toBe(201);
}

function failReads(reason: 'NOT_READY' | 'NO_LEADER' | 'OVERLOADED' | 'SHUTTING_DOWN'): void {
  for (const method of ['barrier', 'leaderOffset', 'readRecords'] as const)
    jest.spyOn(port, method).mockRejectedValue(new NodeError(reason, 'Not now.'));
}

/** Reads a stream until it has sent the text. */
async function readUntil({ body }: Response, text: string): Promise<string> {
  let received = '';
  for await (const part of body!.pipeThrough(new TextDecoderStream())) if ((received += part).includes(text)) break;
  return received;
}

beforeEach(async () => {
  leave = new AbortController();
  port = new SingleNodePort();
  port.createUsd({ autoOpen: true, noMinimum: true });
  server = await new HttpTestServer(port, { limiter: new Limiter({ quotas: { node: { streams: 2 } } }) }).listen();
  await pay('before');
});

afterEach(async () => {
  jest.restoreAllMocks();
  leave.abort();
  await server.close();
  expect(server.unexpectedErrors.errors).toEqual([]);
});

describe.each(ROUTES)('%s', (route) => {
  test.each(['NOT_READY', 'NO_LEADER', 'OVERLOADED', 'SHUTTING_DOWN'] as const)('with %s', async (reason) => {
    const code = reason.toLowerCase();
    failReads(reason);
    const answer = await get(route, EVENT_SOURCE);
    expect([answer.status, answer.headers.get('content-type')]).toEqual([200, 'text/event-stream; charset=utf-8']);
    expect(await answer.text()).toMatch(new RegExp(`^retry: \\d+\nid: .+\nevent: fault\ndata: .*"${code}"}\n\n$`));
    const other = await get(route);
    expect([other.ok, await other.json()]).toMatchObject([false, { code }]);
  });

  test('keeps the position of a reader that is over the quota', async () => {
    for (let i = 0; i < 2; i++) await get('records/events');
    const answer = await get(route, { ...EVENT_SOURCE, 'last-event-id': '7' });
    expect([answer.status, await answer.text()]).toEqual([200, expect.stringContaining('\nid: 7\nevent: fault\n')]);
  });

  test('loses nothing that happens after a first attempt that was sent away', async () => {
    failReads('NOT_READY');
    jest.spyOn(Date, 'now').mockReturnValue((await lastRecordTime()) / 1_000 + 1);
    const [, id = ''] = /^id: (.*)$/m.exec(await (await get(route, EVENT_SOURCE)).text()) ?? [];
    jest.restoreAllMocks();
    await pay('meanwhile');
    const expected = route.startsWith('accounts') ? '"2.00"' : 'meanwhile';
    const received = await readUntil(await get(route, { ...EVENT_SOURCE, 'last-event-id': id }), expected);
    expect([received.includes(expected), received.includes('"before"')]).toEqual([true, false]);
  });
});

async function lastRecordTime(): Promise<number> {
  const { records } = await SingleNodePort.prototype.readRecords.call(port, 0, Infinity, 1_000);
  return records.at(-1)!.timestamp;
}

test('a lasting error, and an error of another route, keep their status', async () => {
  expect((await get('accounts/Nobody/events', EVENT_SOURCE)).status).toBe(404);
  failReads('NOT_READY');
  expect((await get('accounts/Bob', EVENT_SOURCE)).status).toBe(503);
});
