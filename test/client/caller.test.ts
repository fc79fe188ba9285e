import { type LedgerError } from '../../src/client';
import { Caller } from '../../src/client/transport/caller';
import { Directory } from '../../src/client/transport/directory';
import { systemEnvironment } from '../../src/client/environment';
import { ClientReason, LedgerError as ErrorOfCalls } from '../../src/client/errors';
import { InMemoryCluster } from './in-memory-cluster';

let cluster: InMemoryCluster;
let directory: Directory;
let caller: Caller;
/** The caller's clock, in milliseconds. It advances only while an attempt is waiting for a response. */
let time = 0;

beforeEach(async () => {
  cluster = await InMemoryCluster.start(2);
  const environment = systemEnvironment;
  const { addresses } = cluster;
  directory = new Directory({ addresses, refreshIntervalMs: 60_000, environment, onRefresh: () => undefined });
  const { random, timers } = environment;
  caller = new Caller({ directory, attemptTimeoutMs: 60_000, now: () => time, random, timers });
});

afterEach(async () => {
  directory.close();
  await cluster.close();
});

const noLeader = (): LedgerError => new ErrorOfCalls('UNAVAILABLE', 'NO_LEADER', 'No leader is known.');

/** An attempt that gets no response and times out. */
async function unanswered(timeoutMs: number): Promise<never> {
  time += timeoutMs;
  throw new ErrorOfCalls('DEADLINE_EXCEEDED', ClientReason.DEADLINE, 'Not answered in time.');
}

describe('a call that times out', () => {
  test('during an attempt reports the previous server error', async () => {
    let tries = 0;
    const answer = caller.call({ target: 'leader', kind: 'read', timeoutMs: 300 }, (_server, timeoutMs) =>
      ++tries === 1 ? Promise.reject(noLeader()) : unanswered(timeoutMs),
    );
    await expect(answer).rejects.toMatchObject({ code: 'UNAVAILABLE', reason: 'NO_LEADER' });
    expect(tries).toBe(2);
  });

  test('does not wait for the list of servers', async () => {
    jest.spyOn(directory, 'refresh').mockReturnValue(new Promise(() => undefined));
    const answer = caller.call({ target: 'leader', kind: 'read', timeoutMs: 300 }, (_, ms) => unanswered(ms));
    await expect(answer).rejects.toMatchObject({ reason: ClientReason.DEADLINE });
  });

  test('without any response is DEADLINE_EXCEEDED', async () => {
    const answer = caller.call({ target: 'leader', kind: 'read', timeoutMs: 100 }, (_server, timeoutMs) =>
      unanswered(timeoutMs),
    );
    await expect(answer).rejects.toMatchObject({ code: 'DEADLINE_EXCEEDED', reason: ClientReason.DEADLINE });
  });

  test('during an attempt to write has an unknown outcome, regardless of earlier errors', async () => {
    let tries = 0;
    const answer = caller.call({ target: 'leader', kind: 'idempotent', timeoutMs: 300 }, (_server, timeoutMs) =>
      ++tries === 1 ? Promise.reject(noLeader()) : unanswered(timeoutMs),
    );
    await expect(answer).rejects.toMatchObject({ reason: ClientReason.OUTCOME_UNKNOWN, outcomeUnknown: true });
  });
});

test('a write that outlasts an attempt, as it may between distant nodes, gets more time', async () => {
  const plan = { target: 'leader', kind: 'idempotent', timeoutMs: 5_000, attemptTimeoutMs: 100 } as const;
  expect(await caller.call(plan, async (_, timeoutMs) => (timeoutMs > 150 ? timeoutMs : unanswered(timeoutMs)))).toBe(
    200,
  );
});

test('a history query that outlasts an attempt gets twice as long on each server that is asked again', async () => {
  const timeoutsByServer = new Map<string, number[]>();
  const plan = { target: 'follower', kind: 'read', timeoutMs: 1_500, attemptTimeoutMs: 100 } as const;
  const timeouts = await caller.call(plan, async ({ address }, timeoutMs) => {
    timeoutsByServer.set(address, [...(timeoutsByServer.get(address) ?? []), timeoutMs]);
    if (timeoutMs >= 300) return timeoutsByServer.get(address);
    time += timeoutMs;
    throw new ErrorOfCalls('UNAVAILABLE', 'PROJECTION_BEHIND', 'The projection process did not answer in time.');
  });
  expect(timeouts).toEqual([100, 200, 400]);
  expect([...timeoutsByServer.values()].map(([first]) => first)).toEqual([100, 100]);
});

describe('a write that waits for a partition', () => {
  /** Each attempt takes as long as a server waits, and then gives the next of the responses. */
  function writeWith(timeoutMs: number, responses: (string | LedgerError)[]): Promise<{ result: string }> {
    return caller.untilDecided({ timeoutMs }, async () => {
      time += 48_000;
      const response = responses.shift() ?? 'ok';
      if (typeof response !== 'string') throw response;
      return { result: response };
    });
  }

  test('is repeated until it is decided', async () => {
    const responses = ['partition_unavailable', 'transfer_under_way', 'insufficient_funds'];
    expect(await writeWith(600_000, responses)).toEqual({ result: 'insufficient_funds' });
  });

  test('keeps its result if there is no time for another attempt', async () => {
    expect(await writeWith(100_000, ['partition_unavailable'])).toEqual({ result: 'partition_unavailable' });
  });

  test('with several items is repeated with one key, and keeps what earlier attempts have decided', async () => {
    const responses = [
      [{ result: 'ok' }, { result: 'transfer_under_way' }, { result: 'partition_unavailable' }],
      [{ result: 'partition_unavailable' }, { result: 'partition_unavailable' }, { result: 'setting_locked' }],
      [{ result: 'ok', replayed: true }, { result: 'ok', replayed: true }, { result: 'partition_unavailable' }],
    ];
    const keys = new Set();
    const outcomes = await caller.untilAllDecided({ timeoutMs: 600_000 }, async ({ key }) => {
      keys.add(key);
      return responses.shift()!;
    });
    expect(outcomes).toEqual([{ result: 'ok' }, { result: 'ok', replayed: true }, { result: 'setting_locked' }]);
    expect([...keys]).toEqual([expect.any(String)]);
  });

  test('does not forget an unanswered attempt when a later one gets a response', async () => {
    let tries = 0;
    const outcome = caller.untilDecided({ timeoutMs: 100_000 }, (limits) =>
      caller.call({ ...limits, target: 'leader', kind: 'idempotent' }, async (_, timeoutMs) =>
        ++tries === 1 ? unanswered(timeoutMs) : { result: 'partition_unavailable' },
      ),
    );
    await expect(outcome).rejects.toMatchObject({ outcomeUnknown: true });
  });

  test('never reports that nothing was done once it has started', async () => {
    const responses = ['transfer_under_way', 'partition_unavailable'];
    expect(await writeWith(150_000, responses)).toEqual({ result: 'transfer_under_way' });
    const refusal = new ErrorOfCalls('PERMISSION_DENIED', 'NOT_ALLOWED', 'The policy has changed.');
    await expect(writeWith(600_000, ['transfer_under_way', refusal])).rejects.toMatchObject({ outcomeUnknown: true });
  });
});

test('a refused write is not repeated with so little time that its outcome would become unknown', async () => {
  const answer = caller.call({ target: 'leader', kind: 'idempotent', timeoutMs: 10_000 }, (_server, timeoutMs) => {
    if (timeoutMs < 500) return unanswered(timeoutMs);
    time += 0.8 * timeoutMs;
    return Promise.reject(noLeader());
  });
  await expect(answer).rejects.toMatchObject({ reason: 'NO_LEADER', outcomeUnknown: false });
});

test.each([
  [60_000, 'PROJECTION_BEHIND', 2],
  [12_000, 'rows', 4],
])('if the servers need %i ms to catch up, a read ends with %s after %i attempts', async (waitMs, ending, attempts) => {
  const behind = new ErrorOfCalls('UNAVAILABLE', 'PROJECTION_BEHIND', '', { details: { catch_up_ms: `${waitMs}` } });
  let tries = 0;
  const answer = caller.call({ target: 'follower', kind: 'read', timeoutMs: 10_000 }, () =>
    ++tries < 4 ? Promise.reject(behind) : Promise.resolve('rows'),
  );
  expect([await answer.catch((error: unknown) => (error as LedgerError).reason), tries]).toEqual([ending, attempts]);
});

test('a write that was refused for overload returns to that server while the leader is unknown', async () => {
  await directory.refresh();
  await Promise.all(directory.connections().map((connection) => connection.untilReady(60_000)));
  jest.spyOn(directory, 'leader').mockReturnValue(undefined);
  const addresses: string[] = [];
  await caller.call({ target: 'leader', kind: 'idempotent', timeoutMs: 5_000 }, async ({ address }) => {
    if (addresses.push(address) < 3) throw new ErrorOfCalls('RESOURCE_EXHAUSTED', 'OVERLOADED', 'The queue is full.');
  });
  expect(addresses).toEqual(Array(3).fill(addresses[0]));
});
