import { Use } from '../../src/ledger/commands/access-set';
import { EVERYTHING_KEY } from '../../src/ledger/locks/lock-keys';
import { includesKeys, LockSet } from '../../src/partitions/coordinator/lock-set';

function lockOf(partition: number, key: string, use?: number): LockSet {
  const locks = new LockSet();
  locks.add(partition, key, use);
  return locks;
}

test('locks overlap if they share a key, or if the earlier one covers the whole partition', () => {
  const later = [lockOf(1, 'a'), lockOf(1, 'b'), lockOf(2, 'a')];
  expect(later.map((locks) => lockOf(1, 'a').overlaps(locks))).toEqual([true, false, false]);
  expect(later.map((locks) => lockOf(1, EVERYTHING_KEY).overlaps(locks))).toEqual([true, true, false]);
});

test.each([
  ['a', Use.DEBIT, true],
  ['a', Use.DEBIT | Use.CREDIT, false],
  ['b', Use.DEBIT, false],
  ['b', Use.UNCHECKED, false],
])('a lock for debits of a includes the key %s with the use %i: %s', (key, use, isIncluded) => {
  const needed = new Map([[key, use]]);
  expect(includesKeys(new Map([['a', Use.DEBIT]]), needed)).toBe(isIncluded);
  expect(includesKeys(new Map([[EVERYTHING_KEY, Use.EXCLUSIVE]]), needed)).toBe(true);
});
