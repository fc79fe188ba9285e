/** Validators must check the length of a text first. Otherwise each of these calls would take hours. */
import { checkJsonSize } from '../../../src/api/http/json-size';
import { minorFromHttpText, normaliseAmount } from '../../../src/ledger/commands/amounts';
import { normaliseName } from '../../../src/ledger/commands/identifiers';

test('a name of millions of combining marks is refused', () => {
  expect(normaliseName(`a${'\u0301\u0316'.repeat(2_000_000)}`)).toBeUndefined();
});

test('the longest decomposed form of a valid name is still accepted, also with white space around it', () => {
  const name = '\u01d6'.repeat(64);
  expect(name.normalize('NFD')).toHaveLength(192);
  expect(normaliseName(`${' '.repeat(500)}${name.normalize('NFD')}\n`)).toBe(name);
});

test('an amount of millions of digits is refused', () => {
  const digits = '9'.repeat(4_000_000);
  expect(minorFromHttpText(`${digits}x`, 2, 'half_up')).toEqual({ error: 'amount_too_large' });
  expect(normaliseAmount(`x${digits}`)).toEqual({ error: 'amount_invalid' });
});

test('the size check of JSON ignores commas and brackets inside strings', () => {
  const measure = (value: unknown) => () => checkJsonSize(Buffer.from(JSON.stringify(value)), 3);
  expect(measure({ a: [[1, 2, 3], { b: 1, c: 2, d: 3, e: 4 }, '\\",,,,[['], f: '['.repeat(100) })).not.toThrow();
  expect(measure({ a: [[1], [2], [3], [4]] })).toThrow('A list has at most 3 items.');
  expect(() => checkJsonSize(Buffer.from('['.repeat(65)))).toThrow('problems parsing JSON');
});
