import type { AddressAnswer } from '../../../src/discovery/join-addresses';
import { StrayGuard } from '../../../src/node/membership/stray-guard';
import { until } from '../../support/until';
import { recordedEvents } from '../recorded-events';
import { CLUSTER } from './members';

const OTHER = 'd'.repeat(32);
const at = (address: string, clusterId: string): AddressAnswer => ({ address, gossipAddr: address, clusterId });
const SELF = at('self:1', CLUSTER);

function guardOf(answers: readonly AddressAnswer[], knownPeers: readonly string[] = []) {
  const events = recordedEvents();
  const guard = new StrayGuard({
    data: { clusterId: CLUSTER, knownPeers, path: '/data' },
    joinAddrs: ['self:1', 'a:1', 'b:1'],
    gossip: { gossipAddr: 'self:1', joinAddresses: () => answers, askJoinAddresses: () => undefined },
    events,
  });
  return { guard, events, check: () => guard.checkAtStart(new AbortController().signal) };
}

test.each([[[]], [['c:1']]])('a node with the peers %j stops if its addresses lead only elsewhere', async (peers) => {
  await expect(guardOf([SELF, at('a:1', OTHER), at('b:1', '')], peers).check()).rejects.toMatchObject({
    exitCode: 2,
    message: expect.stringMatching(
      `^/data belongs to cluster ${CLUSTER}, but a:1 .* cluster ${OTHER}.*empty data directory`,
    ),
  });
});

test.each<[string, AddressAnswer[], string[], string[]]>([
  ['no address answers', [SELF], [], []],
  ['the other nodes are empty', [SELF, at('a:1', ''), at('b:1', '')], [], []],
  ['another address leads to its cluster', [at('a:1', OTHER), at('b:1', CLUSTER)], [], ['b:1']],
  ['a stray has taken the address of a member', [at('a:1', OTHER)], ['a:1'], ['a:1']],
  ['it knows that member by another name', [{ ...at('a:1', OTHER), gossipAddr: 'c:1' }], ['c:1'], ['a:1']],
])('a node starts if %s', async (_what, answers, peers, proven) => {
  const { guard, check } = guardOf(answers, peers);
  await check();
  expect(guard.provenAddresses()).toEqual(proven);
});

test.each([true, false])('a late answer ends a node only if it is the only member: %s', async (isOnlyMember) => {
  const answers: AddressAnswer[] = [];
  const failures: unknown[] = [];
  const { guard, events } = guardOf(answers);
  const stop = guard.watch(
    () => isOnlyMember,
    (error) => void failures.push(error),
  );
  answers.push(at('a:1', OTHER));
  await until('the verdict', () => failures.length + events.all.length > 0).finally(stop);
  expect([failures.length, events.of('error').length]).toEqual(isOnlyMember ? [1, 0] : [0, 1]);
});
