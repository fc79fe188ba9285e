/**
 * Tests how the client reports writes that get no response: whether they may have been applied, and how to retry them.
 */
import { packTransfers } from '../../src/client';
import { Attempts } from '../../src/client/attempts';
import { systemEnvironment } from '../../src/client/environment';
import { Connection } from '../../src/client/transport/connection';
import { NodeError } from '../../src/errors/node-error';
import { InMemoryCluster, noLeader } from './in-memory-cluster';
import { eventually } from '../support/until';

const pay = { debitAccount: 'A', creditAccount: 'B', amount: '1', ledger: 'USD' };

let cluster;
let client;

beforeEach(async () => {
  cluster = await InMemoryCluster.start(2);
  client = await cluster.connect({ refreshIntervalMs: 50 });
});

afterEach(async () => {
  await client.close();
  await cluster.close();
  expect(cluster.unexpectedErrors).toEqual([]);
});

const errorOf = (call) =>
  call.then(
    (answer) => {
      throw new Error(`answered: ${JSON.stringify(answer)}`);
    },
    (error) => error,
  );

/**
 * The leader applies the write and crashes before responding. The next leader rejects the retry with a permanent error.
 */
function loseAnswerAndRefuse() {
  cluster.api(0).beforeAnswer = () => {
    cluster.leader = 'node-2';
    return cluster.api(0).die();
  };
  cluster.api(1).beforeWrite = () => {
    throw new NodeError('RULES_TOO_OLD', 'Refused.');
  };
}

describe('a write with an unknown first attempt and a refused second attempt stays unknown', () => {
  const inDoubt = { reason: 'OUTCOME_UNKNOWN', outcomeUnknown: true };

  test('a transfer, with its id', async () => {
    loseAnswerAndRefuse();
    const error = await errorOf(client.transfer({ ...pay, id: 'rent' }));
    expect(error).toMatchObject({ ...inDoubt, id: 'rent', cause: { reason: 'RULES_TOO_OLD' } });
    expect(error.message).toContain('Send it again with the id rent');
    expect(cluster.shared.posted('B')).toBe('1.00');
  });

  test('a transaction, with its id and those of its transfers', async () => {
    loseAnswerAndRefuse();
    const error = await errorOf(client.transaction({ transfers: [pay, { ...pay, id: 'mine' }] }));
    expect(error).toMatchObject({ ...inDoubt, ids: [expect.stringMatching(/^[0-9a-f-]{36}$/), 'mine'] });
    expect(cluster.shared.posted('B')).toBe('2.00');
    cluster.api(1).beforeWrite = () => undefined;
    const again = await client.transaction({ id: error.id, transfers: [pay, { ...pay, id: 'mine' }] });
    expect(again).toMatchObject({ result: 'ok', replayed: true, transfers: error.ids.map((id) => ({ id })) });
    expect(cluster.shared.posted('B')).toBe('2.00');
  });

  test.each([
    [
      'packed rows',
      () => client.submitRows(packTransfers([{ debitHandle: 1, creditHandle: 2, amountMinor: 1n }])),
      undefined,
    ],
    ['accounts', () => client.openAccounts([{ name: 'C', ledger: 'USD' }]), ['C']],
    ['changes of accounts', () => client.updateAccounts([{ account: 'C', closed: true }]), ['C']],
    ['ledgers', () => client.createLedgers([{ code: 'EUR', scale: 2 }]), ['EUR']],
    ['a value', () => client.produce('x', { atLeastOnce: true }), undefined],
  ])('%s', async (_, write, ids) => {
    loseAnswerAndRefuse();
    expect(await errorOf(write())).toMatchObject({ ...inDoubt, ids });
  });
});

test('a server error in the middle of a write leaves the outcome unknown', async () => {
  cluster.api(0).beforeAnswer = () => {
    throw new Error('out of luck');
  };
  expect(await errorOf(client.transfer(pay))).toMatchObject({ outcomeUnknown: true });
  expect(await errorOf(client.transaction({ transfers: [pay] }))).toMatchObject({ outcomeUnknown: true });
  expect(cluster.shared.posted('B')).toBe('2.00');
  expect(cluster.unexpectedErrors.splice(0).length).toBeGreaterThan(0);
});

test('a write that no server accepted is reported as not applied, with its id for a retry', async () => {
  for (const api of cluster.apis) {
    api.beforeWrite = () => {
      // The retry delay exceeds the caller's timeout, so the call times out between attempts rather than during one.
      throw new NodeError('OVERLOADED', 'Too much waits.', { retryAfterMs: 60_000 });
    };
  }
  const error = await errorOf(client.transfer(pay, { timeoutMs: 1_000 }));
  expect(error).toMatchObject({ outcomeUnknown: false, id: expect.any(String) });
});

describe('a list', () => {
  test('that is partly unanswered reports each item, and can be resent unchanged', async () => {
    const small = await cluster.connect({ transferBatchesInFlight: 1 });
    let batches = 0;
    cluster.api(0).beforeWrite = () => {
      // Reject the second batch and all later ones.
      if (++batches > 1) throw new NodeError('RULES_TOO_OLD', 'Refused.');
    };
    const list = Array.from({ length: 10_000 }, () => pay);
    const error = await errorOf(small.transfers(list));
    expect(error).toMatchObject({ reason: 'OUTCOME_UNKNOWN', outcomeUnknown: true });
    expect(error.message).toContain('8190 were answered, 0 may have been done, and 1810 were not done');
    expect(error.outcomes[0]).toMatchObject({ result: 'ok', id: error.ids[0] });
    expect(error.outcomes[9_999]).toMatchObject({
      reason: 'RULES_TOO_OLD',
      outcomeUnknown: false,
      id: error.ids[9_999],
    });
    cluster.api(0).beforeWrite = () => undefined;
    const again = await small.transfers(list.map((transfer, i) => ({ ...transfer, id: error.ids[i] })));
    expect(again.filter(({ replayed }) => replayed)).toHaveLength(8_190);
    expect(cluster.shared.posted('B')).toBe('10000.00');
    await small.close();
  });

  test('that was not applied at all says so', async () => {
    cluster.api(0).beforeWrite = () => {
      throw new NodeError('RULES_TOO_OLD', 'Refused.');
    };
    const error = await errorOf(client.transfers([pay, pay]));
    expect(error).toMatchObject({
      reason: 'RULES_TOO_OLD',
      outcomeUnknown: false,
      ids: [expect.any(String), expect.any(String)],
    });
  });
});

describe('a signal', () => {
  function holdUp() {
    let release;
    const released = new Promise((resolve) => (release = resolve));
    cluster.api(0).beforeWrite = () => released;
    return release;
  }

  test('that was aborted before the call: nothing is sent', async () => {
    const signal = AbortSignal.abort();
    for (const call of [
      client.transfer(pay, { signal }),
      client.transaction({ transfers: [pay] }, { signal }),
      client.produce('x', { signal }),
      client.balance('A', { signal }),
    ]) {
      expect(await errorOf(call)).toMatchObject({ reason: 'ABORTED', outcomeUnknown: false });
    }
    expect(cluster.apis.map((api) => api.writes)).toEqual([0, 0]);
  });

  test('that is aborted while a write is in flight leaves its outcome unknown', async () => {
    const release = holdUp();
    const abort = new AbortController();
    const { signal } = abort;
    const calls = [client.transfers([pay, pay], { signal }), client.transaction({ transfers: [pay] }, { signal })];
    await eventually('both to arrive', () => cluster.api(0).writes === 2);
    abort.abort();
    for (const call of calls) expect(await errorOf(call)).toMatchObject({ outcomeUnknown: true });
    release();
  });

  const notDone = { reason: 'ABORTED', outcomeUnknown: false };
  const row = () => packTransfers([{ debitHandle: 1, creditHandle: 2, amountMinor: 1n }]);

  test('that is aborted right after the call takes the write out of its batch', async () => {
    await client.transfer(pay);
    const abort = new AbortController();
    const { signal } = abort;
    const kept = [client.transfer({ ...pay, amount: '10' }), client.transaction({ transfers: [pay] })];
    const aborted = [
      client.transfer({ ...pay, amount: '500' }, { signal }),
      client.transfers([pay, pay], { signal }),
      client.transaction({ transfers: [pay] }, { signal }),
      client.send({ amount: '1', from: [{ account: 'A' }], to: [{ account: 'B' }] }, { signal }),
    ].map(errorOf);
    kept.push(client.transfer({ ...pay, amount: '100' }));
    abort.abort();
    await client.close();
    expect(await Promise.all(aborted)).toMatchObject(aborted.map(() => notDone));
    expect(await Promise.all(kept)).toMatchObject([
      { amountMoved: '10.00' },
      { result: 'ok' },
      { amountMoved: '100.00' },
    ]);
    expect(cluster.shared.posted('B')).toBe('112.00');
  });

  test('that is aborted while a full batch waits behind another sends only the other transfers', async () => {
    const small = await cluster.connect({ transferBatchesInFlight: 1 });
    const release = holdUp();
    const first = small.transfer(pay);
    await eventually('the first to arrive', () => cluster.api(0).writes === 1);
    const aborts = Array.from({ length: 9_000 }, () => new AbortController());
    const calls = aborts.map(({ signal }, i) => small.transfer({ ...pay, amount: i % 3 ? '7' : '1' }, { signal }));
    const endings = Promise.all(calls.map((call) => call.catch((error) => error)));
    aborts.forEach((abort, i) => i % 3 && abort.abort());
    release();
    expect(await endings).toMatchObject(aborts.map((_, i) => (i % 3 ? notDone : { amountMoved: '1.00' })));
    await Promise.all([first, small.close()]);
    expect(cluster.shared.posted('B')).toBe('3001.00');
  });

  describe.each([
    ['a transfer', (options) => client.transfer(pay, options)],
    ['packed rows', (options) => client.submitRows(row(), options)],
    ['a transaction', (options) => client.transaction({ transfers: [pay] }, options)],
    ['an account', (options) => client.openAccounts([{ name: 'C', ledger: 'USD' }], options)],
  ])('of %s', (_, write) => {
    afterEach(() => jest.restoreAllMocks());

    test('that is aborted while the client connects: nothing is sent', async () => {
      let open = (): void => undefined;
      jest.spyOn(Connection.prototype, 'isReady', 'get').mockReturnValue(false);
      const connecting = jest.spyOn(Connection.prototype, 'untilReady');
      connecting.mockReturnValue(new Promise((resolve) => (open = resolve)));
      const abort = new AbortController();
      const error = errorOf(write({ signal: abort.signal }));
      await eventually('the connection to be awaited', () => connecting.mock.calls.length > 0);
      abort.abort();
      expect(await error).toMatchObject(notDone);
      jest.restoreAllMocks();
      open();
      await Promise.all([client.transfer(pay), client.submitRows(row())]);
      await client.close();
      expect(cluster.api(0).writes).toBe(2);
    });

    test.each([
      ['OVERLOADED', false],
      ['OUTCOME_UNKNOWN', true],
    ] as const)('that is aborted in the pause after %s has outcomeUnknown %s', async (reason, outcomeUnknown) => {
      cluster.api(0).beforeWrite = () => {
        throw new NodeError(reason, 'Try again.');
      };
      const abort = new AbortController();
      const { noteFailure } = Attempts.prototype;
      jest.spyOn(Attempts.prototype, 'noteFailure').mockImplementation(function (this: Attempts, ...failure) {
        noteFailure.apply(this, failure);
        queueMicrotask(() => abort.abort());
      });
      expect(await errorOf(write({ signal: abort.signal }))).toMatchObject({ outcomeUnknown });
      cluster.api(0).beforeWrite = () => undefined;
      await client.close();
      if (!outcomeUnknown) expect(cluster.api(0).writes).toBe(1);
    });
  });

  test('that is aborted while a transfer is queued prevents it from being sent', async () => {
    const small = await cluster.connect({ transferBatchesInFlight: 1, maxQueuedTransfers: 1 });
    const release = holdUp();
    const first = small.transfer(pay);
    await eventually('the first to arrive', () => cluster.api(0).writes === 1);
    const second = small.transfer(pay);
    const abort = new AbortController();
    const third = small.transfer({ ...pay, id: 'third' }, { signal: abort.signal });
    abort.abort();
    expect(await errorOf(third)).toMatchObject({ reason: 'ABORTED', outcomeUnknown: false, id: 'third' });
    release();
    await Promise.all([first, second]);
    await small.close();
    expect(cluster.shared.posted('B')).toBe('2.00');
  });
});

test('a numbered record whose offset is forgotten is unknown if this call may have appended it', async () => {
  const produce = (sequence: number) => client.produce('x', { producer: { id: 7n, sequence } });
  const answers = [new NodeError('OUTCOME_UNKNOWN', 'The leader has changed.')];
  for (const api of cluster.apis) {
    api.beforeWrite = () => {
      throw answers.shift() ?? new NodeError('SEQUENCE_FORGOTTEN', 'The record is in the log.');
    };
  }
  expect(await errorOf(produce(0))).toMatchObject({ outcomeUnknown: true, cause: { reason: 'SEQUENCE_FORGOTTEN' } });
  // The record leaves no gap, and a program that resends after an unknown outcome comes to an end.
  for (const sequence of [1, 0])
    expect(await errorOf(produce(sequence))).toMatchObject({ reason: 'SEQUENCE_FORGOTTEN', outcomeUnknown: false });
});

test('a queued transfer is not affected by later changes to its argument', async () => {
  const small = await cluster.connect({ maxQueuedTransfers: 1 });
  const reused = { ...pay };
  const sent = [1, 2, 3].map((amount) => {
    reused.amount = String(amount);
    return small.transfer(reused);
  });
  expect((await Promise.all(sent)).map(({ amountMoved }) => amountMoved)).toEqual(['1.00', '2.00', '3.00']);
  await small.close();
});

test('a full disk is DISK_FULL for a list and a transaction, because nothing was applied', async () => {
  cluster.api(0).beforeWrite = () => {
    throw new NodeError('DISK_FULL', 'The disk is full.', { retryAfterMs: 60_000 });
  };
  const options = { timeoutMs: 60_000 };
  const refused = { reason: 'DISK_FULL', outcomeUnknown: false };
  expect(await errorOf(client.transfers(Array(100).fill(pay), options))).toMatchObject(refused);
  expect(await errorOf(client.transaction({ transfers: [pay] }, options))).toMatchObject(refused);
});

describe.each([
  ['a transfer', (options) => client.transfer(pay, options)],
  [
    'packed rows',
    (options) => client.submitRows(packTransfers([{ debitHandle: 1, creditHandle: 2, amountMinor: 1n }]), options),
  ],
  ['a transaction', (options) => client.transaction({ transfers: [pay] }, options)],
])('while the client still knows a leader, the retry of %s', (_, write) => {
  let now = 0;

  beforeEach(async () => {
    await client.close();
    jest.spyOn(systemEnvironment, 'now').mockImplementation(() => now);
    client = await cluster.connect({ attemptTimeoutMs: 60_000 });
  });

  afterEach(() => jest.restoreAllMocks());

  /** Fails the first attempt when `remainingMs` of the timeout are left. A second attempt would succeed. */
  async function endingAfter(error: NodeError, timeoutMs: number, remainingMs: number): Promise<string> {
    let attempts = 0;
    for (const api of cluster.apis) {
      api.beforeWrite = () => {
        if (++attempts > 1) return;
        now += timeoutMs - remainingMs;
        throw error;
      };
    }
    return write({ timeoutMs }).then(
      () => 'answered',
      (failure) => (failure.outcomeUnknown ? 'unknown' : failure.reason),
    );
  }

  test.each([
    [5_000, 499, 'NO_LEADER'],
    [5_000, 500, 'answered'],
    [60_000, 999, 'NO_LEADER'],
    [60_000, 1_000, 'answered'],
  ])('after a refusal needs a margin: of %i ms, %i are left, and it ends %s', async (timeoutMs, left, expected) => {
    expect(await endingAfter(noLeader(), timeoutMs, left)).toBe(expected);
  });

  test('after an unknown outcome uses all the remaining time', async () => {
    const lost = new NodeError('OUTCOME_UNKNOWN', 'The leader has changed.');
    expect(await endingAfter(lost, 60_000, 999)).toBe('answered');
  });
});

/** Delays the next write until the test accepts or refuses it. */
function holdWrites(): { resolve(): void; reject(error: Error): void } {
  let decision;
  const decided = new Promise<void>((resolve, reject) => (decision = { resolve, reject }));
  let writes = 0;
  for (const api of cluster.apis) api.beforeWrite = () => (++writes === 1 ? decided : undefined);
  return decision;
}

describe('a transfer that times out before the others of its batch', () => {
  let now = 0;

  beforeEach(async () => {
    await client.close();
    jest.spyOn(systemEnvironment, 'now').mockImplementation(() => now);
    client = await cluster.connect({ transferBatchesInFlight: 1 });
  });

  afterEach(() => jest.restoreAllMocks());

  test('is not done if the batch has not been sent', async () => {
    const write = holdWrites();
    const first = client.transfer({ ...pay, amount: '100' });
    await eventually('the first batch', () => cluster.api(0).writes === 1);
    const short = errorOf(client.transfer(pay, { timeoutMs: 2_000 }));
    const long = client.transfer({ ...pay, amount: '10' });
    now += 2_000;
    expect(await short).toMatchObject({ reason: 'DEADLINE', outcomeUnknown: false });
    write.resolve();
    expect([(await first).amountMoved, (await long).amountMoved]).toEqual(['100.00', '10.00']);
    expect(cluster.shared.posted('B')).toBe('110.00');
  });

  test('is unknown if the batch has been sent, and the others get their own results', async () => {
    const write = holdWrites();
    const short = errorOf(client.transfer(pay, { timeoutMs: 2_000 }));
    const long = client.transfer({ ...pay, amount: '10' });
    await eventually('the batch', () => cluster.api(0).writes === 1);
    now += 2_000;
    expect(await short).toMatchObject({ outcomeUnknown: true });
    write.resolve();
    expect([(await long).amountMoved, cluster.shared.posted('B')]).toEqual(['10.00', '11.00']);
  });
});

describe('without a leader, a transfer whose refusal would come too late', () => {
  let now = 0;
  const writes = (): number => cluster.api(0).writes + cluster.api(1).writes;

  beforeEach(async () => {
    await client.close();
    jest.spyOn(systemEnvironment, 'now').mockImplementation(() => now);
    cluster.leader = undefined;
    client = await cluster.connect();
  });

  afterEach(() => jest.restoreAllMocks());

  async function untilRefreshed(): Promise<void> {
    const lists = jest.spyOn(cluster, 'servers');
    await eventually('several refreshes', () => lists.mock.calls.length > 4);
  }

  test.each([
    [2_000, 0],
    [10_000, 1],
  ])('fails with NO_LEADER after %i ms and %i attempts', async (timeoutMs, attempts) => {
    for (const api of cluster.apis) {
      api.beforeWrite = () => {
        now += 4_500;
        throw noLeader();
      };
    }
    const error = errorOf(client.transfer(pay, { timeoutMs }));
    await untilRefreshed();
    now += timeoutMs;
    expect(await error).toMatchObject({ reason: 'NO_LEADER', outcomeUnknown: false });
    expect(writes()).toBe(attempts);
  });

  test('leaves its batch, which is sent without it after the election', async () => {
    const short = errorOf(client.transfer({ ...pay, amount: '1' }, { timeoutMs: 2_000 }));
    const long = client.transfer({ ...pay, amount: '10' }, { timeoutMs: 60_000 });
    await untilRefreshed();
    expect(writes()).toBe(0);
    now += 2_000;
    expect(await short).toMatchObject({ reason: 'NO_LEADER', outcomeUnknown: false });
    cluster.leader = 'node-2';
    expect([(await long).amountMoved, cluster.shared.posted('B')]).toEqual(['10.00', '10.00']);
  });

  test('is not sent to several partitions after it has waited behind a refused batch', async () => {
    await client.close();
    client = await cluster.connect({ transferBatchesInFlight: 1 });
    const placement = { partitions: 4, hasKeys: false };
    Object.defineProperty(client.directory, 'placement', { get: () => placement, set: () => undefined });
    const refusal = holdWrites();
    const first = errorOf(client.transfer({ ...pay, id: 'first' }, { timeoutMs: 5_000 }));
    await eventually('the first attempt', () => writes() === 1);
    const waiting = errorOf(client.transfer({ ...pay, id: 'waiting' }, { timeoutMs: 10_000 }));
    now += 4_600;
    const fresh = client.transfer({ ...pay, id: 'fresh', amount: '10' }, { timeoutMs: 10_000 });
    refusal.reject(noLeader());
    for (const error of [first, waiting])
      expect(await error).toMatchObject({ reason: 'NO_LEADER', outcomeUnknown: false });
    expect([(await fresh).amountMoved, cluster.shared.posted('B')]).toEqual(['10.00', '10.00']);
  });

  test('is sent after the election', async () => {
    const outcome = client.transfer(pay, { timeoutMs: 2_000 });
    await untilRefreshed();
    cluster.leader = 'node-2';
    expect([(await outcome).result, writes()]).toEqual(['ok', 1]);
  });
});
