import { ReconciliationLocks } from '../../src/node/peers/reconciliation-locks';
import { CallError } from '../../src/raft/transport';

const NAMES = ['a', 'b', 'c'];
const BUSY = { reason: 'ACCOUNTING_BUSY' };
const { signal } = new AbortController();

function threeNodes() {
  const world = { leader: 'a', term: 1, now: 0, failures: {} as Record<string, string> };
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
      world.now += 3_000;
      if (world.failures[to]) throw new CallError('UNAVAILABLE', world.failures[to], '', { sent: true });
      return nodes[NAMES.indexOf(to)]!.serve(body);
    };
    return new ReconciliationLocks({
      replica,
      call,
      livePeers: () => NAMES.filter((name) => name !== id),
      now: () => world.now,
    });
  });
  return { world, b: nodes[1]!, c: nodes[2]! };
}

test('one account is locked on all nodes', async () => {
  const { b, c } = threeNodes();
  const run = b.withLock('bank', signal, async (confirm) => {
    await Promise.all(
      [b, c].map((node) => expect(node.withLock('bank', signal, async () => 0)).rejects.toMatchObject(BUSY)),
    );
    await c.withLock('other', signal, (confirmOther) => confirmOther());
    await confirm();
    throw new Error('refused');
  });
  await expect(run).rejects.toThrow('refused');
  await c.withLock('bank', signal, (confirm) => confirm());
});

test('a node that does not answer loses its lock once its last write has had time, and cannot write again', async () => {
  const { world, b, c } = threeNodes();
  await b.withLock('bank', signal, async (confirm) => {
    await confirm();
    const confirmedAt = world.now;
    world.failures['b'] = 'NO_ANSWER';
    expect(await c.withLock('bank', signal, async () => world.now - confirmedAt)).toBeGreaterThanOrEqual(20_000);
    await expect(confirm()).rejects.toMatchObject(BUSY);
  });
});

test.each(['a', 'c'])('a run stops when %s leads a new term', async (leader) => {
  const { world, b } = threeNodes();
  await b.withLock('bank', signal, async (confirm) => {
    Object.assign(world, { leader, term: 3 });
    await expect(confirm()).rejects.toMatchObject(BUSY);
  });
});
