import type * as Shares from '../../../src/ledger/splits/shares';

let shares: typeof Shares;

// The module has caches, and every case must begin with empty ones.
beforeEach(() => {
  jest.resetModules();
  shares = jest.requireActual('../../../src/ledger/splits/shares');
});

test.each([
  ['85%', '17/20'],
  ['2.90%', '29/1000'],
  ['100%', '1/1'],
  ['100.1%', undefined],
  ['0%', '0/1'],
  ['6/9', '2/3'],
  ['4/3', undefined],
  ['0/0', undefined],
  ['half', undefined],
])('the share %s is %s, also the second time', (text, reduced) => {
  const [numerator, denominator] = reduced?.split('/').map(BigInt) ?? [];
  const expected = reduced && { numerator, denominator, text: reduced };
  expect([shares.parseShare(text), shares.parseShare(text)]).toEqual([expected, expected]);
});

test('the weights of shares do not depend on the shares of the previous send', () => {
  const cases: [string, number[] | undefined][] = [
    ['1/2 1/2', [1, 1]],
    ['1/2 1/2 0/1', [1, 1, 0]],
    ['1/2 1/2', [1, 1]],
    ['1/2 1/4', undefined],
    ['1/4 1/6 remaining', [3, 2, 7]],
    ['1/4 1/6 remaining', [3, 2, 7]],
    ['remaining 3/4 1/6', [1, 9, 2]],
    ['1/4 remaining 3/4', [1, 0, 3]],
    ['1/2 remaining 3/4', undefined],
    ['remaining remaining', undefined],
    ['remaining 3/2', undefined],
  ];
  expect(cases.map(([text]) => [text, shares.weightsOf(text.split(' '))?.map(Number)])).toEqual(cases);
});

test.each([
  [12, [1, 2, 3], [2, 4, 6]],
  [2, [1, 1, 1], [1, 1, 0]],
  [10, [1, 1, 1], [4, 3, 3]],
  [11, [0, 1, 0, 1, 1], [0, 4, 0, 4, 3]],
])('%i divided like %j is %j', (amount, weights, parts) => {
  expect(shares.divide(BigInt(amount), weights.map(BigInt)).map(Number)).toEqual(parts);
});

test('the smaller amount may be either one', () => {
  expect([shares.smaller(1n, 2n), shares.smaller(4n, 3n)]).toEqual([1n, 3n]);
});
