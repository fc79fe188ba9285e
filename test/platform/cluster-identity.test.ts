import { clusterConflict, isClusterName, nameConflictText } from '../../src/platform/cluster-identity';

const A = 'a'.repeat(32);
const B = 'b'.repeat(32);

test.each([
  ['two of one cluster', [A, 'prod'], [A, 'prod'], undefined],
  ['two of one cluster without a name', [A, ''], [A, ''], undefined],
  ['one that joins', [A, 'prod'], ['', 'prod'], undefined],
  ['two that look for their cluster', ['', ''], ['', ''], undefined],
  ['two clusters of one name', [A, 'prod'], [B, 'prod'], 'id'],
  ['two clusters without a name', [A, ''], [B, ''], 'id'],
  ['one that joins by another name', [A, 'prod'], ['', 'test'], 'name'],
  ['one that joins without a name', [A, 'prod'], ['', ''], 'name'],
  ['one that joins with a name where there is none', [A, ''], ['', 'test'], 'name'],
  ['a copy of a machine that was given another name', [A, 'prod'], [A, 'test'], 'name'],
  ['a cluster that is being given a name, node by node', [A, 'prod'], [A, ''], undefined],
])('%s', (_what, [oneId, oneName], [otherId, otherName], expected) => {
  const one = { clusterId: oneId as string, clusterName: oneName };
  const other = { clusterId: otherId as string, clusterName: otherName };
  expect(clusterConflict(one, other)).toBe(expected);
  expect(clusterConflict(other, one)).toBe(expected);
});

test('a name that is absent is an empty one', () => {
  expect(clusterConflict({ clusterId: A }, { clusterId: '', clusterName: '' })).toBeUndefined();
});

test('a conflict is reported with both names and advice', () => {
  expect(nameConflictText('node "a"', 'prod', 'node "b"', undefined)).toBe(
    'node "a" was started with --cluster-name prod, node "b" with no --cluster-name: if they belong together, give both the ' +
      'same --cluster-name; if not, correct the address that leads from one to the other',
  );
});

test('a name has no blanks and no separators', () => {
  expect(['prod', 'eu-1.prod_2', '7', 'x'.repeat(63)].every(isClusterName)).toBe(true);
  expect(['', '-a', 'a b', 'a@b', 'a,b', 'x'.repeat(64)].some(isClusterName)).toBe(false);
});
