/** However a request ends, it settles and leaves neither a timer nor a listener behind. */
import { getEventListeners, once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import { type AddressInfo } from 'node:net';
import { AllowedTargets, NO_TARGETS } from '../../src/security/allowed-targets';
import { WebhookPoster } from '../../src/webhooks/webhook-post';

jest.mock('node:dns', () => ({
  lookup: (host: string, { all }: { all: boolean }, done: (...result: unknown[]) => void) =>
    process.nextTick(
      done,
      ...(all && host === 'receiver.test'
        ? [null, [{ address: '127.0.0.1', family: 4 }]]
        : [new Error('unknown host')]),
    ),
}));

const LOOPBACK = { ...NO_TARGETS, networks: [{ address: '127.0.0.1', prefix: 32 }] };
const TIMEOUT_MS = 5_000;
const receive = jest.fn<unknown, [ServerResponse]>();
const server = createServer((request, response) => void request.resume().on('end', () => receive(response)));
let stop: AbortController;

beforeAll(() => once(server.listen(0, '127.0.0.1'), 'listening'));
afterAll(() => once(server.close(), 'close'));
beforeEach(() => {
  jest.useFakeTimers({ doNotFake: ['nextTick'] });
  receive.mockReset().mockImplementation((response) => response.end());
  stop = new AbortController();
});
afterEach(() => void jest.useRealTimers());

/** Resolves to the status or to the error's message. */
async function post(host: string, rules = NO_TARGETS): Promise<unknown> {
  const poster = new WebhookPoster(new AllowedTargets(rules));
  const url = new URL(`http://${host}:${(server.address() as AddressInfo).port}/`);
  const result = await poster.post({ url, body: '"é"', headers: {}, timeoutMs: TIMEOUT_MS, signal: stop.signal }).then(
    ({ status }) => status,
    ({ message }: Error) => message,
  );
  poster.close();
  // A lookup cannot be cancelled, so let it end.
  await jest.advanceTimersByTimeAsync(0);
  expect([jest.getTimerCount(), getEventListeners(stop.signal, 'abort')]).toEqual([0, []]);
  return result;
}

describe.each(['127.0.0.1', 'receiver.test'])('a request to %s', (host) => {
  test.each<[string, (response: ServerResponse) => unknown, unknown]>([
    ['an answer', (response) => response.end('thanks'), 200],
    ['a redirect', (response) => response.writeHead(307, { location: '/other' }).end(), 307],
    ['an endless body', (response) => response.write(Buffer.alloc(65_537)), 200],
    ['a body that is cut off', (response) => response.writeHead(413).write('x', () => response.destroy()), 413],
    ['a closed connection', (response) => response.destroy(), 'socket hang up'],
    ['a timeout', () => jest.advanceTimersByTime(TIMEOUT_MS), 'no answer within 5 seconds'],
    ['a stop', () => stop.abort(), 'the node stopped sending'],
  ])('ends with %s', async (_, answer, expected) => {
    receive.mockImplementation(answer);
    expect([await post(host, LOOPBACK), receive.mock.calls.length]).toEqual([expected, 1]);
  });

  test('is not sent without permission, or after a stop', async () => {
    expect(await post(host)).toContain('does not allow requests');
    stop.abort();
    expect([await post(host, LOOPBACK), receive.mock.calls]).toEqual(['the node stopped sending', []]);
  });
});

test('a failed lookup keeps its reason', async () => {
  expect(await post('other.test', LOOPBACK)).toBe('unknown host');
});
