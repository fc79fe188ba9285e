import { ReconciliationLocks } from '../../src/node/peers/reconciliation-locks';
import { CallError } from '../../src/raft/transport';
import { ALL_NAMES, type TurnRequest } from '../../src/service/backend';

const NAMES = ['a', 'b', 'c'];
const BUSY = { reason: 'ACCOUNTING_BUSY' };
const { signal } = new AbortController();

function threeNodes() {
  const world = { leader: 'a', term: 1, now: 0, callMs: 3_000, failures: {} as Record<string, string> };
  const nodes = NAMES.map((id) => {
    const replica: any = {
      id,
      get leaderId() {
        return world.leader;
      },
      get isLeader() {
        return world.leader === id;
      },
      status: () => world,
      linearizable: async () => undefined,
    };
    const call = async (to: string, _method: number, body: Buffer): Promise<Buffer> => {
      world.now += world.callMs;
      if (world.failures[to]) throw new CallError('UNAVAILABLE', world.failures[to], '', { sent: true });
      return nodes[NAMES.indexOf(to)]!.serve(body);
    };
    return new ReconciliationLocks({
      replica,
      call,
      livePeers: () => NAMES.filter((name) => name !== id),
      now: () => world.now,
      fence: async () => undefined,
    });
  });
  return { world, b: nodes[1]!, c: nodes[2]! };
}

test('one account is locked on all nodes', async () => {
  const { b, c } = threeNodes();
  const run = b.withLock('bank', signal, async ({ confirm }) => {
    await Promise.all(
      [b, c].map((node) => expect(node.withLock('bank', signal, async () => 0)).rejects.toMatchObject(BUSY)),
    );
    await c.withLock('other', signal, (other) => other.confirm());
    await confirm();
    throw new Error('refused');
  });
  await expect(run).rejects.toThrow('refused');
  await c.withLock('bank', signal, ({ confirm }) => confirm());
});

test('a node that does not answer loses its lock once its last write has had time, and cannot write again', async () => {
  const { world, b, c } = threeNodes();
  await b.withLock('bank', signal, async ({ confirm, turn }) => {
    expect(await b.confirmWrite(turn)).toBe(true);
    await confirm();
    const confirmedAt = world.now;
    world.failures['b'] = 'NO_ANSWER';
    expect(await c.withLock('bank', signal, async () => world.now - confirmedAt)).toBeGreaterThanOrEqual(20_000);
    await expect(confirm()).rejects.toMatchObject(BUSY);
    expect(await b.confirmWrite(turn)).toBe(false);
  });
});

test.each(['a', 'c'])('a run stops when %s leads a new term', async (leader) => {
  const { world, b } = threeNodes();
  await b.withLock('bank', signal, async ({ confirm, turn }) => {
    Object.assign(world, { leader, term: 3 });
    expect(await b.confirmWrite(turn)).toBe(false);
    await expect(confirm()).rejects.toMatchObject(BUSY);
  });
});

describe('the turn of an import', () => {
  function withTurns() {
    const { world, b, c } = threeNodes();
    world.callMs = 0;
    const keys = new Map<string, string>();
    const turn = async (step: TurnRequest['step'] | 'write', run: string, names = ['bank'], caller = 'ann') => {
      if (step === 'write') return c.confirmWrite(keys.get(run)!);
      const key = await c.importTurn({ step, run, names: ['take', 'add'].includes(step) ? names : [], caller });
      if (key !== '' && !keys.has(run)) keys.set(run, key);
      return key !== '';
    };
    return { world, b, turn };
  }

  test('has all of its names or none, until it ends', async () => {
    const { turn } = withTurns();
    expect([await turn('take', '1'), await turn('take', '1')]).toEqual([true, true]);
    expect([await turn('take', '2', ['card', 'bank']), await turn('take', '3', ['card'])]).toEqual([false, true]);
    expect([await turn('add', '3'), await turn('add', '3', ['cash'])]).toEqual([false, false]);
    expect([await turn('add', '1', ['card']), await turn('take', '1')]).toEqual([true, true]);
    expect(await turn('take', '2', ['card'])).toBe(false);
    await turn('end', '1');
    expect([await turn('write', '1'), await turn('take', '2')]).toEqual([false, true]);
  });

  test.each(['keep', 'write'] as const)('is renewed by %s until another has taken it', async (step) => {
    const { world, turn } = withTurns();
    await turn('take', '1');
    world.now += 60_000;
    expect(await turn(step, '1')).toBe(true);
    world.now += 19_999;
    expect(await turn('take', '2')).toBe(false);
    world.now += 1;
    expect([await turn('take', '2'), await turn(step, '1')]).toEqual([true, false]);
    await turn('end', '2');
    expect(await turn(step, '1')).toBe(false);
  });

  test.each(['bank', ALL_NAMES])('for %j and a reconciliation exclude each other', async (name) => {
    const { world, b, turn } = withTurns();
    await b.withLock('bank', signal, async ({ confirm }) => {
      await confirm();
      expect(await turn('take', '1', [name])).toBe(false);
    });
    await turn('take', '1', [name]);
    world.callMs = 3_000;
    expect(await b.withLock('bank', signal, async () => world.now)).toBeGreaterThanOrEqual(20_000);
    expect(await turn('write', '1')).toBe(false);
  });

  test('ends with an election', async () => {
    const { world, turn } = withTurns();
    await turn('take', '1');
    world.term = 3;
    expect([await turn('write', '1'), await turn('keep', '1'), await turn('take', '2')]).toEqual([false, false, true]);
  });

  test('is not revived by a delayed request to take it', async () => {
    const { turn } = withTurns();
    await turn('take', '1');
    await turn('end', '1');
    expect([await turn('take', '1'), await turn('write', '1')]).toEqual([true, false]);
  });

  test('fails without a leader', async () => {
    const { world, turn } = withTurns();
    world.failures['a'] = 'NO_ANSWER';
    await expect(turn('keep', '1')).rejects.toMatchObject({ reason: 'NO_LEADER' });
  });

  test.each([
    [50, 1],
    [2, 125_000],
  ])('waits if its caller has %i turns of %i names', async (count, length) => {
    const { world, turn } = withTurns();
    for (let i = 0; i < count; i++) {
      const names = Array.from({ length }, (_, n) => `${i}:${n}`);
      expect(await turn('take', `${i}`, names)).toBe(true);
    }
    expect([await turn('take', 'x'), await turn('take', 'y', ['card'], 'ben')]).toEqual([false, true]);
    world.now += 20_000;
    expect(await turn('take', 'x')).toBe(true);
  });
});
