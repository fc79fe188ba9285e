/** Nodes join, stop, move and return as docs/members.md describes. The steps share a cluster, and end with an audit. */
import { eventually } from '../../support/until';
import { Operator, STEADY_LEADER, THREE, WAIT_MS } from '../operator';

let operator: Operator;

const lastLineOf = (label: string) => operator.logOf(label).trimEnd().split('\n').at(-1);

async function voters(): Promise<string[]> {
  const members = [...(await operator.members('node-1')).values()];
  return members
    .filter(({ suffrage }) => suffrage === 'voter')
    .map(({ name }) => name)
    .sort();
}

/** Polls, because the others may briefly consider a busy node to be down. */
async function untilServers(...names: readonly string[]): Promise<void> {
  const advertised = () =>
    operator.ask('node-1', async (client) => {
      await client.members();
      return client.servers().map(({ id }) => id);
    });
  await eventually(
    `clients to be told of ${names.join()}`,
    async () => (await advertised()).sort().join() === names.join(),
    WAIT_MS,
  );
}

describe('members that join, stop and move', () => {
  beforeAll(async () => {
    operator = await Operator.create(STEADY_LEADER);
    operator.ownProcesses = ['node-2'];
    await operator.startThree();
  });
  afterAll(() => operator.close());
  afterEach(() => operator.expectWholeBooks());

  test('Add a node: with --non-voter it stays a learner, and serves correct reads', async () => {
    await operator.join('node-4', '--non-voter');
    await operator.payThrough('node-4', ...THREE);
    const learner = (await operator.members('node-4')).get('node-4');
    expect(learner).toMatchObject({ suffrage: 'learner', liveness: 'alive', isLeader: false });
    const refusal = operator.ask('node-1', (client) => client.transferLeadership('node-4'));
    await expect(refusal).rejects.toMatchObject({ code: 'FAILED_PRECONDITION', reason: 'NOT_A_VOTER' });
  });

  test('a second node with the name of a live one is refused, with the reason', async () => {
    const rpcAddress = operator.address('node-2', 'rpc');
    operator.launchOutsider('twin', 'node-2', ...operator.joinFlags('node-1'));
    expect(await operator.untilExit('twin')).toBe(2);
    expect(lastLineOf('twin')).toMatch(
      /^ledger-node: the cluster refuses this node: a node named "node-2" is alive in this cluster at /,
    );
    expect(lastLineOf('twin')).toContain(rpcAddress);
    expect((await operator.members()).get('node-2')).toMatchObject({ suffrage: 'voter', rpcAddress });
    expect(await voters()).toEqual(THREE);
  });

  test('a node of another cluster that is given an address of this one serves nothing, and names both', async () => {
    operator.launchOutsider('other', 'stranger', '--bootstrap');
    await operator.untilReady('other');
    await operator.stop('other');
    operator.launchOutsider('other', 'stranger', ...operator.joinFlags('node-1'));
    expect(await operator.untilExit('other')).not.toBe(0);
    await operator.untilLogged(
      'node-1',
      'dropped gossip from a node of another cluster; remove its address from this cluster, or ours from it',
    );
    expect(lastLineOf('other')).toMatch(
      /belongs to cluster \w{32}, but .* to cluster \w{32}.* with an empty data directory/,
    );
    expect((await operator.members()).has('stranger')).toBe(false);
    await operator.payThrough('node-1', ...THREE);
  });

  test('a stopped node stays a member, but is not advertised to clients until it returns', async () => {
    expect(await operator.stop('node-3')).toBe(0);
    await operator.untilMembers('node-3 to be missed', (members) => members.get('node-3')?.liveness === 'failed');
    expect(await voters()).toEqual(THREE);
    await untilServers('node-1', 'node-2', 'node-4');
    await operator.payThrough('node-2');
    operator.ownProcesses = ['node-2', 'node-3'];
    await operator.join('node-3');
    await operator.untilMembers('node-3 to be alive', (members) => members.get('node-3')?.liveness === 'alive');
    await untilServers(...THREE, 'node-4');
    await operator.payThrough('node-3', ...THREE);
  });

  test('a wiped node that returns at once replaces itself in one change, keeping three voters and all data', async () => {
    const before = await operator.members();
    await operator.stop('node-3', 'SIGKILL');
    await operator.addWithEmptyDisks('node-3');
    const after = await operator.untilMembers('the new disk to vote', (members) => {
      const member = members.get('node-3');
      return member?.suffrage === 'voter' && member.nodeId !== before.get('node-3')?.nodeId;
    });
    expect([...after.keys()]).toEqual([...before.keys()]);
    expect(await voters()).toEqual(THREE);
    expect(operator.changes().filter((change) => /^(replace|remove)/.test(change))).toEqual(['replace node-3']);
    await operator.payThrough('node-3', ...THREE, 'node-4');
    const servers = await operator.ask('node-1', (client) => client.status({ stateHash: true }));
    const hashes = servers.map(({ status }) => status?.groups[0]?.stateHash);
    expect([hashes.length, new Set(hashes).size]).toEqual([4, 1]);
    const records = (name: string) => operator.ask(name, async (client) => (await client.logRange()).nextOffset);
    expect(await records('node-3')).toBe(await records('node-1'));
  });

  test('an operator can transfer leadership with the command and with the API', async () => {
    for (const target of ['node-2', 'node-3', 'node-1']) {
      const through = operator.address(target === 'node-3' ? 'node-4' : 'node-1', 'rpc');
      const output = await operator.run([
        'ledger',
        '--addr',
        through,
        '--output',
        'json',
        'leader',
        'transfer',
        target,
      ]);
      expect(JSON.parse(output)).toEqual({ leader: target });
      await operator.untilMembers(`node-1 to hear of ${target}`, (members) => members.get(target)?.isLeader === true);
    }
    const next = await operator.ask('node-3', (client) => client.transferLeadership());
    expect(['node-2', 'node-3']).toContain(next);
    await operator.untilMembers('node-1 to hear of it', (members) => members.get(next)?.isLeader === true);
    await operator.payThrough('node-1', ...THREE);
  });

  test('a leader or follower that returns at new addresses is found again', async () => {
    for (const leader of ['node-2', 'node-3']) {
      await operator.lead(leader);
      await operator.stop('node-2', 'SIGKILL');
      // Only the first of the two returns is followed by a kill.
      operator.ownProcesses = leader === 'node-2' ? ['node-2'] : [];
      operator.giveNewAddresses('node-2');
      await operator.join('node-2');
      const address = operator.address('node-2', 'rpc');
      await operator.untilMembers('the new address', (members) => members.get('node-2')?.rpcAddress === address);
      await operator.untilMembers('it to be alive', (members) => members.get('node-2')?.liveness === 'alive');
      await operator.payThrough('node-2', ...THREE);
    }
    expect(await voters()).toEqual(THREE);
    // With one of three nodes down, nothing can be committed without the node that changed its address.
    await operator.stop('node-3', 'SIGKILL');
    await operator.payThrough('node-1', 'node-2');
    await operator.join('node-3');
    await operator.payThrough('node-3', ...THREE);
  });

  test('a new node that knows only the moved address finds all members, and the learners never voted', async () => {
    await operator.start('node-5', '--non-voter', ...operator.joinFlags('node-2'));
    const members = await operator.ask('node-5', (client) => client.members());
    expect(members.map(({ name }) => name)).toEqual([...THREE, 'node-4', 'node-5']);
    for (const { name, rpcAddress } of members) expect(rpcAddress).toBe(operator.address(name, 'rpc'));
    expect(operator.changes().filter((change) => /promote node-[45]/.test(change))).toEqual([]);
  });
});
