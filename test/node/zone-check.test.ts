import { checkZones } from '../../src/node/health/network-checks';

test.each([
  ['abc', []],
  ['aabbc', []],
  ['a', []],
  ['aab', ['a']],
  ['abca', ['a']],
  ['aabb', ['a', 'b']],
])('voters in the zones %s cannot do without %j', (zones, needed) => {
  const members = [...zones].map((zone, i) => ({ nodeId: `${i}`, name: `n${i}`, zone }));
  const configuration = { voters: members.map(({ nodeId }) => nodeId) };
  const replica: any = { isLeader: true, status: () => ({ configuration }) };
  const findings = [...checkZones([{ id: 0, replica }], members, 1)];
  expect(findings.map(({ message }) => /^If zone (\w) fails/.exec(message)?.[1])).toEqual(needed);
});
