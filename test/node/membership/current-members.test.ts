import { currentMembers } from '../../../src/node/membership/current-members';
import { gossiped } from './members';

test.each([
  ['alive', 'alive', 'first'],
  ['alive', 'failed', 'first'],
  ['suspect', 'failed', 'first'],
  ['suspect', 'alive', 'second'],
  ['failed', 'alive', 'second'],
  ['failed', 'failed', 'second'],
] as const)('a node that is %s at its first address and %s at its second is listed at the %s', (one, two, expected) => {
  const first = gossiped(1, { incarnation: 5, gossipAddr: '127.0.0.1:1', state: one });
  const second = gossiped(1, { incarnation: 6, gossipAddr: '127.0.0.1:2', state: two });
  const other = gossiped(2);
  const listed = { first, second }[expected];
  expect(currentMembers([first, second, other])).toEqual([listed, other]);
  expect(currentMembers([other, second, first])).toEqual([other, listed]);
});
