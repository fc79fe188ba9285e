/** What a client can rely on when a node refuses writes: their order, and that a refused call has done nothing. */
import { EventEmitter } from 'node:events';
import { encodeFailure, GrpcApi } from '../../src/api/grpc/grpc-api';
import { type LedgerClient, type LedgerError } from '../../src/client';
import { CallBatcher } from '../../src/client/batching/call-batcher';
import { type ServerConnection, systemEnvironment } from '../../src/client/environment';
import { tooLateError } from '../../src/errors/node-error';
import { settleWrites } from '../../src/errors/settle-writes';
import { NodeOutbox } from '../../src/partitions/outbox';
import { systemTimeouts } from '../../src/platform/timers';
import { clientDefinition, serverDefinition } from '../../src/proto/load';
import { failureOfCall } from '../../src/service/call-failure';
import { budgetOf, callBudget, noteCommit } from '../../src/service/deadline';
import { ApiError } from '../../src/service/errors';
import { eventually } from '../support/until';
import { InMemoryCluster, noLeader } from './in-memory-cluster';

let cluster: InMemoryCluster;
let client: LedgerClient<'return'>;
let isOverloaded: jest.Mock<boolean, []>;
/** The server's clock stands still, so that a slow machine cannot make a retry overdue. */
let serverTime: jest.SpyInstance;

const LINKS = 600;
const account = (n: number): string => (n === 0 ? 'bank' : `wallet-${n}`);
/** Each payment spends what the one before it has brought. */
const link = (n: number) => ({ debitAccount: account(n), creditAccount: account(n + 1), amount: '1', ledger: 'USD' });

async function pay(n: number, signal?: AbortSignal): Promise<string> {
  const send = { ledger: 'USD', amount: '1', from: [{ account: account(n) }], to: [{ account: account(n + 1) }] };
  const options = signal && { signal };
  return (await (n % 5 < 3 ? client.send(send, options) : client.transaction({ transfers: [link(n)] }, options)))
    .result;
}

beforeEach(async () => {
  cluster = await InMemoryCluster.start(1);
  client = await cluster.connect({ timeoutMs: 300_000, attemptTimeoutMs: 300_000 });
  await client.openAccounts(
    Array.from({ length: LINKS + 1 }, (_, n) => ({
      name: account(n),
      ledger: 'USD',
      minBalance: n === 0 ? null : '0',
    })),
  );
  isOverloaded = jest.fn(() => false);
  jest.spyOn(NodeOutbox.prototype, 'admit').mockImplementation(() => {
    if (isOverloaded()) throw tooLateError();
    return undefined;
  });
  serverTime = jest.spyOn(systemTimeouts, 'now').mockReturnValue(0);
});

afterEach(async () => {
  jest.restoreAllMocks();
  await client.close();
  await cluster.close();
  expect(cluster.unexpectedErrors).toEqual([]);
});

test('no call overtakes a refused one, although the retries come back in another order', async () => {
  // From the fifth refusal of a call on, the client's pauses are random.
  const refusedChecks = new Set([1, 2, 3, 4, 5, 6, 20, 21, 90, 150]);
  isOverloaded.mockImplementation(() => refusedChecks.delete(isOverloaded.mock.calls.length));
  const results: Promise<string>[] = [];
  for (let n = 0; n < LINKS; n++) {
    results.push(pay(n));
    if (n % 50 === 0) await client.balance('bank');
  }
  expect(new Set(await Promise.all(results))).toEqual(new Set(['ok']));
  expect(refusedChecks.size).toBe(0);
  expect(cluster.shared.posted(account(LINKS))).toBe('1.00');
});

test('refused writes keep their order although all of them pause for longer than an unused stream stays open', async () => {
  const { timers } = systemEnvironment;
  const after = timers.after.bind(timers);
  jest
    .spyOn(timers, 'after')
    .mockImplementationOnce((_, retry) => after(500, retry))
    .mockImplementationOnce((_, retry) => after(400, retry));
  isOverloaded.mockReturnValueOnce(true);
  expect(await Promise.all([pay(0), pay(1)])).toEqual(['ok', 'ok']);
});

test('later writes go on once the retry of a refused one is overdue, and reads do not wait', async () => {
  const abandon = new AbortController();
  isOverloaded.mockImplementationOnce(() => {
    abandon.abort();
    return true;
  });
  await expect(pay(5, abandon.signal)).rejects.toThrow('aborted');
  const later = [pay(0), pay(1)];
  expect((await client.balance(account(2))).posted).toBe('0.00');
  expect(isOverloaded).toHaveBeenCalledTimes(1);
  serverTime.mockReturnValue(1_000);
  expect(await Promise.all(later)).toEqual(['ok', 'ok']);
});

test('an attempt does not time out while its program stalls, or while its node is sending refusals', async () => {
  let [now, sweep] = [0, (): void => undefined];
  const timers = {
    ...systemEnvironment.timers,
    every: (_: number, task: () => void) => {
      sweep = task;
      return jest.fn();
    },
  };
  const duplex = Object.assign(new EventEmitter(), { write: jest.fn(), end: jest.fn(), cancel: jest.fn() });
  const connection = { isReady: true, address: 'node', openDuplex: () => duplex } as unknown as ServerConnection;
  const batcher = new CallBatcher(connection, { now: () => now, timers, onLeaderNamed: jest.fn() });
  const reasons = [0, 1, 2].map(() =>
    batcher
      .call(clientDefinition('ledger.v1.Ledger').Send, Buffer.alloc(0), 2_500, { sentAt: 0, callDeadline: 10_000 })
      .catch((error: LedgerError) => error.reason),
  );
  await eventually('the request', () => duplex.write.mock.calls.length > 0);
  const status = encodeFailure(new ApiError('OVERLOADED', 'The node is busy.'));
  const pass = (sweeps: number, msEach: number): void => {
    for (let i = 0; i < sweeps; i++) {
      now += msEach;
      sweep();
    }
  };
  pass(1, 3_000);
  for (const id of [0, 1]) {
    const results = [{ id, response: Buffer.alloc(0), status }];
    duplex.emit('data', serverDefinition('ledger.v1.Ledger').BatchCalls!.responseSerialize({ results, leader: '' }));
    pass(30, 90);
  }
  pass(11, 25);
  expect(await Promise.all(reasons)).toEqual(['OVERLOADED', 'OVERLOADED', 'DEADLINE']);
});

test('batches of transfers wait instead of being refused', async () => {
  isOverloaded.mockReturnValue(true);
  const outcomes = await client.transfers([link(0), link(1)]);
  expect(outcomes.map(({ result }) => result)).toEqual(['ok', 'ok']);
});

test('a read that is refused after the commit makes the outcome unknown', async () => {
  const [server, stop] = [cluster.api(0), new AbortController()];
  const { writes } = server;
  const failures = jest.spyOn(GrpcApi.prototype, 'failure');
  server.beforeRead = () => {
    if (server.writes > writes) throw tooLateError();
  };
  const change = client.accounting.setChart(
    'USD',
    { accounts: [{ pattern: 'bank', type: 'asset' }] },
    { signal: stop.signal },
  );
  await eventually('the failure', () => failures.mock.calls.length > 0);
  stop.abort();
  await expect(change).rejects.toMatchObject({ outcomeUnknown: true });
  expect(failures.mock.calls[0]?.[0]).toMatchObject({ reason: 'OUTCOME_UNKNOWN', cause: { reason: 'OVERLOADED' } });
});

test.each([
  ['is refused too', 'OVERLOADED', tooLateError()],
  ['fails otherwise', 'NO_LEADER', noLeader()],
  ['is committed later', 'OUTCOME_UNKNOWN', undefined],
])('if one write of a call is refused and another %s, the call ends with %s', async (_, reason, failure) => {
  const budget = callBudget(systemTimeouts, budgetOf(Infinity, 1_000), undefined);
  const other = new Promise(setImmediate).then(() => (failure ? Promise.reject(failure) : noteCommit(budget)));
  const ending = settleWrites([Promise.reject(tooLateError()), other]);
  expect(await ending.catch((error: unknown) => failureOfCall(error, budget))).toMatchObject({ reason });
});
