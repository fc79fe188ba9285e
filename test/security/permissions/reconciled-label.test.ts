import {
  bankDaysLabel,
  isMatchLabel,
  labelSuffix,
  reconciledLabel,
} from '../../../src/security/permissions/reconciled-label';

test('accounts of every length get distinct keys, which keep their name while it fits', () => {
  const names = Array.from({ length: 127 }, (_, length) => `é${'x'.repeat(length)}`);
  for (const keyOf of [reconciledLabel, bankDaysLabel]) {
    expect(new Set(names.map(keyOf)).size).toBe(names.length);
    for (const name of names) {
      const [key, fits] = [keyOf(name), Buffer.byteLength(keyOf('') + name) <= 64];
      expect([isMatchLabel(key), Buffer.byteLength(key) <= 64, key.endsWith(name)]).toEqual([true, true, fits]);
    }
  }
});

test('no transfer of a chain of references takes an inherited match for its own', () => {
  const chain = [{ id: 'hold' }, { id: 'post', refersTo: 'hold' }, { id: 'refund', refersTo: 'post' }];
  expect(chain.map(labelSuffix)).toEqual(['', ' for post', ' for refund']);
});
