import { type LedgerClient, type LedgerError } from '../../src/client';
import { NodeError } from '../../src/errors/node-error';
import { InMemoryCluster, noLeader } from './in-memory-cluster';
import { eventually } from '../support/until';

const TRANSFER = { debitAccount: 'A', creditAccount: 'B', amount: '1', ledger: 'USD' };

let cluster: InMemoryCluster;
let client: LedgerClient<'return'>;

beforeEach(async () => {
  cluster = await InMemoryCluster.start(3);
  client = await cluster.connect({ refreshIntervalMs: 50 });
});

afterEach(async () => {
  await client.close();
  await cluster.close();
  expect(cluster.unexpectedErrors).toEqual([]);
});

function promiseWithKey(): { promise: Promise<void>; open: () => void } {
  let open = (): void => undefined;
  const promise = new Promise<void>((resolve) => (open = resolve));
  return { promise, open };
}

describe('a transfer whose leader dies', () => {
  test('after the commit but before the response is applied once and reported as replayed', async () => {
    let died = false;
    cluster.api(0).beforeAnswer = async () => {
      if (died) return;
      died = true;
      cluster.leader = 'node-2';
      await cluster.api(0).die();
    };
    const outcome = await client.transfer(TRANSFER);
    expect(outcome).toMatchObject({ result: 'ok', replayed: true, offset: 0 });
    expect(cluster.shared.posted('B')).toBe('1.00');
  });

  test('with many in flight: each is applied exactly once', async () => {
    let batches = 0;
    cluster.api(0).beforeAnswer = async () => {
      if (++batches !== 3) return;
      cluster.leader = 'node-2';
      await cluster.api(0).die();
    };
    const worker = async (): Promise<string[]> => {
      const results: string[] = [];
      for (let i = 0; i < 20; i++) results.push((await client.transfer(TRANSFER)).result);
      return results;
    };
    const results = (await Promise.all(Array.from({ length: 32 }, worker))).flat();
    expect(results.every((result) => result === 'ok')).toBe(true);
    expect(cluster.shared.posted('B')).toBe('640.00');
  });
});

describe('a change of the leader', () => {
  test('without a failure redirects the writes', async () => {
    await client.transfer(TRANSFER);
    cluster.leader = 'node-3';
    await eventually('the client to hear of the new leader', () => client.servers()[2]!.isLeader);
    await client.transfer(TRANSFER);
    expect(cluster.api(2).writes).toBe(1);
  });

  test('that the old leader does not notice is detected by its silence', async () => {
    const stuck = promiseWithKey();
    cluster.api(0).beforeWrite = () => stuck.promise;
    const answer = client.transfer(TRANSFER);
    await eventually('the transfer to arrive', () => cluster.api(0).writes === 1);
    cluster.leader = 'node-2';
    expect(await answer).toMatchObject({ result: 'ok' });
    expect(cluster.api(1).writes).toBe(1);
    stuck.open();
  });

  test('by election causes refused writes to be resent', async () => {
    let refusals = 0;
    cluster.leader = undefined;
    for (const api of cluster.apis) {
      api.beforeWrite = () => {
        if (++refusals > 5) cluster.leader = 'node-2';
        if (cluster.leader !== api.name) throw noLeader();
      };
    }
    expect(await client.transfer(TRANSFER)).toMatchObject({ result: 'ok', replayed: false });
  });
});

describe('an overloaded leader', () => {
  test('is retried after the delay that it asked for', async () => {
    let refusals = 0;
    cluster.api(0).beforeWrite = () => {
      if (++refusals > 2) return;
      throw new NodeError('OVERLOADED', 'Too much waits.', { retryAfterMs: 20 });
    };
    expect(await client.transfer(TRANSFER)).toMatchObject({ result: 'ok' });
    expect(refusals).toBe(3);
  });
});

describe('the deadline', () => {
  test('of a transfer that no server accepts reports the last refusal, and nothing is applied', async () => {
    const refusal = { code: 'RESOURCE_EXHAUSTED', reason: 'OVERLOADED' } as const;
    for (const api of cluster.apis) {
      api.beforeWrite = () => {
        // The retry delay exceeds the caller's timeout, so the call times out between attempts rather than during one.
        throw new NodeError(refusal.reason, 'Too much waits.', { retryAfterMs: 60_000 });
      };
    }
    const answer = client.transfer(TRANSFER, { timeoutMs: 1_000 });
    await expect(answer).rejects.toMatchObject({ ...refusal, outcomeUnknown: false });
  });

  test('of a transfer that was sent but not answered reports an unknown outcome', async () => {
    const stuck = promiseWithKey();
    for (const api of cluster.apis) api.beforeWrite = () => stuck.promise;
    const answer = client.transfer(TRANSFER, { timeoutMs: 1_000 });
    await expect(answer).rejects.toMatchObject({ reason: 'OUTCOME_UNKNOWN', outcomeUnknown: true });
    stuck.open();
  });

  test('of one transfer in a batch does not affect the others', async () => {
    const stuck = promiseWithKey();
    cluster.api(0).beforeWrite = () => stuck.promise;
    const impatient = client.transfer(TRANSFER, { timeoutMs: 1_000 });
    const patient = client.transfer(TRANSFER, { timeoutMs: 60_000 });
    await expect(impatient).rejects.toMatchObject({ reason: 'OUTCOME_UNKNOWN' });
    stuck.open();
    expect(await patient).toMatchObject({ result: 'ok' });
  });

  test('of a read expires if no server responds', async () => {
    const stuck = promiseWithKey();
    for (const api of cluster.apis) api.beforeRead = () => stuck.promise;
    const read = client.balance('A', { timeoutMs: 200 });
    // The server's "not available yet" error races with the timeout, so either code is correct.
    await expect(read.catch((error: LedgerError) => error.code)).resolves.toMatch(/^(UNAVAILABLE|DEADLINE_EXCEEDED)$/);
    stuck.open();
  });
});

describe('an unreachable cluster', () => {
  test('cannot be connected to', async () => {
    await Promise.all(cluster.apis.map((api) => api.die()));
    const connecting = cluster.connect({ timeoutMs: 100 });
    await expect(connecting).rejects.toMatchObject({ code: 'UNAVAILABLE', reason: 'NO_CLUSTER' });
  });

  test('is found again when it returns, and in-flight transfers complete', async () => {
    await Promise.all(cluster.apis.map((api) => api.die()));
    const answer = client.transfer(TRANSFER, { timeoutMs: 60_000 });
    await Promise.all(cluster.apis.map((api) => api.listen()));
    expect(await answer).toMatchObject({ result: 'ok' });
    expect(cluster.shared.posted('B')).toBe('1.00');
  });
});

describe('a clean stop of the leader', () => {
  test('loses nothing, because refused writes go to the next leader', async () => {
    const worker = async (): Promise<void> => {
      for (let i = 0; i < 30; i++) expect(await client.transfer(TRANSFER)).toMatchObject({ result: 'ok' });
    };
    const work = Promise.all(Array.from({ length: 8 }, worker));
    await eventually('transfers to be under way', () => cluster.api(0).writes > 2);
    cluster.leader = 'node-2';
    await cluster.api(0).stop();
    await work;
    expect(cluster.shared.posted('B')).toBe('240.00');
  });
});
