import { rmSync } from 'node:fs';
import { ledger } from '../cli/ledger/run-command';
import { ChangingCluster } from './changing-cluster';
import { READY, startAll } from './new-clusters';

const THREE = ['node-1', 'node-2', 'node-3'];
const ENDED = 120_000;

describe('members that an operator removes and adds', () => {
  const cluster = new ChangingCluster();
  let paid = 0;
  beforeAll(async () => {
    await startAll(cluster, THREE, ['--bootstrap']);
    await cluster.ask('node-1', (client) =>
      client.openAccounts([
        { name: 'funding', ledger: 'USD', minBalance: null },
        { name: 'Alice', ledger: 'USD' },
      ]),
    );
  });
  afterAll(() => cluster.close());

  async function pay(through: string): Promise<void> {
    const transfer = { debitAccount: 'funding', creditAccount: 'Alice', amount: '0.01' };
    expect((await cluster.ask(through, (client) => client.transfer(transfer))).result).toBe('ok');
    paid += 1;
    expect((await cluster.ask(through, (client) => client.balance('Alice'))).posted).toBe((paid / 100).toFixed(2));
  }

  const command = (through: string, ...args: string[]): ReturnType<typeof ledger> =>
    ledger(['--addr', cluster.node(through).addresses.rpc, '--timeout', '60s', ...args]);

  /** Waits until a node's process exits by itself, with the exit status for a removed member. */
  async function untilEnded(name: string): Promise<void> {
    const node = cluster.node(name);
    const until = performance.now() + ENDED;
    while (node.isRunning && performance.now() < until) await new Promise((next) => setTimeout(next, 25));
    expect(node.isRunning).toBe(false);
    const last = cluster.lines(name).filter((line) => String(line['msg']).includes('removed from the cluster'));
    expect(String(last.at(-1)?.['msg'])).toContain('ledger member add');
  }

  /**
   * Waits until a node lists exactly these members, with a leader among them. It may learn of a change later than the
   * node that got the request.
   */
  async function untilMembers(asked: string, names: readonly string[]): Promise<void> {
    const expected = [...names].sort().join();
    await cluster.until(
      `the members ${expected}`,
      (members) => {
        const leads = [...members.values()].some(({ isLeader }) => isLeader);
        return leads && [...members.keys()].sort().join() === expected;
      },
      asked,
    );
  }

  test('a removed follower is notified and exits, and the others continue', async () => {
    const leader = await cluster.leader();
    const follower = THREE.find((name) => name !== leader)!;
    const other = THREE.find((name) => name !== leader && name !== follower)!;
    // Send the command to a follower, which forwards it to the leader.
    expect(await command(other, 'member', 'remove', follower)).toMatchObject({ exitCode: 0, stderr: '' });
    await untilMembers(other, [leader, other]);
    await untilEnded(follower);
    await pay(other);

    // After a restart, the node is told again that it was removed. Gossip alone never readmits a member.
    await cluster.start(follower);
    await untilEnded(follower);
    await untilMembers(leader, [leader, other]);

    // An operator can readmit the node with its existing data.
    expect(await command(leader, 'member', 'add', follower)).toMatchObject({ exitCode: 0, stderr: '' });
    await (await cluster.start(follower)).untilReady(READY);
    await cluster.untilVoter(follower, leader);
    await pay(follower);
  });

  test('the leader transfers leadership before its removal, and a new node with its name may join', async () => {
    const leader = await cluster.leader();
    const others = THREE.filter((name) => name !== leader);
    expect(await command(others[0]!, 'member', 'remove', leader)).toMatchObject({ exitCode: 0, stderr: '' });
    await untilEnded(leader);
    for (const name of others) await untilMembers(name, others);
    await pay(others[1]!);

    rmSync(cluster.node(leader).dataDir, { recursive: true });
    await (await cluster.start(leader)).untilReady(READY);
    await cluster.untilVoter(leader, others[0]);
    await pay(leader);
  });

  test('a removal that would stop the cluster is refused, but a dead member can be removed', async () => {
    const leader = await cluster.leader();
    const [gone, other] = THREE.filter((name) => name !== leader) as [string, string];
    await cluster.node(gone).kill9();
    // Send this immediately, while the leader still considers the dead node recently active.
    const risky = await command(leader, 'member', 'remove', other);
    expect(risky).toMatchObject({ exitCode: 1 });
    expect(risky.stderr).toMatch(/^ledger: quorum_at_risk: /);
    expect(await command(leader, 'member', 'remove', gone)).toMatchObject({ exitCode: 0 });
    await pay(leader);
    const unknown = await command(leader, 'member', 'remove', 'node-9');
    expect(unknown).toMatchObject({ exitCode: 1 });
    expect(unknown.stderr).toMatch(/^ledger: member_not_found: /);
    // Two voters are left. A majority needs both, but one of them can still be removed.
    expect(await command(leader, 'member', 'remove', other)).toMatchObject({ exitCode: 0 });
    await untilEnded(other);
    expect((await command(leader, 'member', 'remove', leader)).stderr).toMatch(/^ledger: last_voter: /);
    await pay(leader);
  });

  test('a requested snapshot is taken on the node that receives the request', async () => {
    const alone = survivor();
    const taken = await command(alone, '--output', 'json', 'snapshot');
    expect(taken).toMatchObject({ exitCode: 0, stderr: '' });
    const [status] = await cluster.ask(alone, (client) => client.status());
    const group = status?.status?.groups[0];
    expect(taken.json()[0]).toEqual({ index: group?.snapshotIndex });
    expect(group?.snapshotIndex).toBeGreaterThan(0);
    expect((await command(alone, 'snapshot', alone)).exitCode).toBe(0);
    expect((await command(alone, 'snapshot', 'node-9')).stderr).toMatch(/^ledger: member_not_found: /);
  });

  function survivor(): string {
    const alive = THREE.filter((name) => cluster.node(name).isRunning);
    expect(alive).toHaveLength(1);
    return alive[0]!;
  }
});
