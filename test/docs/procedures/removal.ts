/** Follows "Remove a node" in docs/members.md. The steps share a cluster, and each ends with an audit. */
import { Operator, STEADY_LEADER, THREE } from '../operator';

let operator: Operator;

const command = (through: string, ...words: string[]) =>
  operator.attempt(['ledger', '--addr', operator.address(through, 'rpc'), ...words]);
const refusal = (reason: string) => ({ status: 1, stderr: expect.stringMatching(`^ledger: ${reason}: `) });
const SUCCESS = { status: 0, stderr: '' };

/** Waits until a node exits by itself, and has said in this run how to bring it back. */
async function untilEnded(name: string): Promise<void> {
  expect(await operator.untilExit(name)).toBe(1);
  expect(operator.lastLogOf(name)).toMatch(/removed from the cluster.*ledger member add/);
}

/** Waits until a node lists exactly these members and a leader. It may learn of a change later than another node. */
async function untilListed(asked: string, names: readonly string[]): Promise<void> {
  await operator.untilMembers(
    `the members ${names.join()}`,
    (members) =>
      [...members.values()].some(({ isLeader }) => isLeader) && [...members.keys()].sort().join() === names.join(),
    asked,
  );
}

describe('removing a node', () => {
  beforeAll(async () => {
    operator = await Operator.create(STEADY_LEADER);
    operator.ownProcesses = ['node-2', 'node-3'];
    await operator.startThree();
    operator.ownProcesses = [];
  });
  afterAll(() => operator.close());
  afterEach(() => operator.expectWholeBooks());

  test('a removed follower exits at every start, until it is added again with its data', async () => {
    // The command goes to node-1, which forwards it to the leader.
    await operator.lead('node-2');
    await operator.follow('members.md', 'Remove a node');
    await untilListed('node-1', ['node-1', 'node-2']);
    await untilEnded('node-3');
    await operator.payThrough('node-1');

    // Gossip alone never readmits a member.
    operator.giveNewAddresses('node-3');
    operator.launch(['--node-name', 'node-3', ...operator.joinFlags()]);
    await untilEnded('node-3');
    await untilListed('node-2', ['node-1', 'node-2']);

    expect(await command('node-2', 'member', 'add', 'node-3')).toMatchObject(SUCCESS);
    operator.giveNewAddresses('node-3');
    await operator.join('node-3');
    await operator.untilVoters(...THREE);
    await operator.payThrough('node-3');
  });

  test('the leader hands over before its removal, and returns with an empty directory', async () => {
    await operator.lead('node-3');
    expect(await command('node-1', 'member', 'remove', 'node-3')).toMatchObject(SUCCESS);
    await untilEnded('node-3');
    for (const name of ['node-1', 'node-2']) await untilListed(name, ['node-1', 'node-2']);
    await operator.payThrough('node-2');
    await operator.addWithEmptyDisks('node-3');
    await operator.payThrough('node-3');
  });

  test('a removal that would stop the cluster is refused, but a dead member can be removed', async () => {
    const remove = (name: string) => command('node-1', 'member', 'remove', name);
    await operator.lead('node-1');
    await operator.stop('node-2', 'SIGKILL');
    // Send this immediately, while the leader still considers the dead node recently active.
    expect(await remove('node-3')).toMatchObject(refusal('quorum_at_risk'));
    expect(await remove('node-2')).toMatchObject({ status: 0 });
    await operator.pay();
    expect(await remove('node-9')).toMatchObject(refusal('member_not_found'));
    // Two voters are left. A majority needs both, but one of them can still be removed.
    expect(await remove('node-3')).toMatchObject({ status: 0 });
    await untilEnded('node-3');
    expect(await remove('node-1')).toMatchObject(refusal('last_voter'));
    await operator.pay();
  });

  test('a requested snapshot is taken on the node that receives the request', async () => {
    const taken = await command('node-1', '--output', 'json', 'snapshot');
    expect(taken).toMatchObject(SUCCESS);
    const [server] = await operator.withClient((client) => client.status());
    const index = server?.status?.groups[0]?.snapshotIndex;
    expect(JSON.parse(taken.stdout)).toEqual({ index });
    expect(index).toBeGreaterThan(0);
    expect(await command('node-1', 'snapshot', 'node-1')).toMatchObject({ status: 0 });
    expect(await command('node-1', 'snapshot', 'node-9')).toMatchObject(refusal('member_not_found'));
  });
});
