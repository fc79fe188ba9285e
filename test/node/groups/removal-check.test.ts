import { obstacleToRemoving } from '../../../src/node/groups/removal-check';

/** Asks to remove node `a`. Each letter is a node, and `x` has left the cluster. */
function obstacle(voters: string, target: string, down: string, stream = 'orders'): Promise<string | undefined> {
  const servers = [...'abcdef'].map((id) => ({ id, name: id, rpcAddr: '' }));
  return obstacleToRemoving(servers[0]!, {
    configuration: { servers, voters: [...'abdef'] },
    partitions: [{ group: 2, stream, partition: 2, members: [...target] }],
    isSpread: false,
    responds: async (id) => !down.includes(id),
    membersOf: async () => (voters === '' ? undefined : { members: [...voters] }),
  });
}

test.each([
  ['abc', 'abc', ''],
  ['abc', 'abc', 'a'],
  ['ab', 'ab', ''],
  ['bcd', 'bcd', 'bc'],
])('a can be removed if %s vote, %s should vote and "%s" are down', async (voters, target, down) => {
  expect(await obstacle(voters, target, down)).toBeUndefined();
});

test.each([
  ['abc', 'abc', 'b', /down: b\. .* remove them first/],
  ['abc', 'abc', 'ab', /Partition 2 of the stream "orders" .* down: a, b\. .* delete the stream/],
  ['', 'abc', 'abc', /down: a, b, c/],
  ['ab', 'abc', 'a', /down: a/],
  ['abc', 'bcd', 'ab', /down: a, b/],
  ['bcd', 'abc', 'b', /down: b/],
  ['abx', 'abc', '', /still being replaced/],
  ['a', 'ab', '', /only voter/],
])('a is needed if "%s" vote, %s should vote and "%s" are down', async (voters, target, down, message) => {
  expect(await obstacle(voters, target, down)).toMatch(message);
});

test('a ledger partition that is on all nodes needs a dead node until the new voters of the cluster vote in it', async () => {
  expect(await obstacle('ab', 'abcdef', 'a', '')).toMatch(/Partition 2 of the ledger/);
  expect(await obstacle('abdef', 'abcdef', 'abc', '')).toBeUndefined();
});

test('the refusal is final if the cluster would have no majority either', async () => {
  await expect(obstacle('abc', 'abc', 'bd')).rejects.toMatchObject({ reason: 'QUORUM_AT_RISK' });
});
