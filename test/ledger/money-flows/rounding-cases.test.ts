/** Fixed transactions in which money passes through accounts, against the model, which tries every rounding. */
import { scaledFlow } from '../../../src/ledger/splits/flow-rounding';
import { divideInProportion, netAmountOf, type NetLeg, roundSteadily } from '../../../src/ledger/splits/net-division';
import { type FollowUp } from '../../../src/ledger/splits/split';
import { netDivision } from '../model/division';

test.each([
  'a>b 5, b>c 5, d>b 5',
  'a>b 7, b>c 3, b>d 2',
  'a>b 3, b>c 2, c>b 1, b>a 1, a>c 4',
  'b>c 4, a>b 3, b>c 2, a>b 4, c>b 1',
  'c>a 2, c>a 4, a>c 3, b>c 4',
  'c>d 4, b>a 2, b>c 1',
  'c>b 4, a>c 2, c>a 1, b>a 2',
  'd>b 4, c>d 1, c>b 3, d>b 1',
  'c>b 4, b>a 4, d>a 2, c>b 1, c>b 2',
  'a>b 2, b>a 1, a>c 2, c>a 2, a>b 3',
  'a>c 4, d>b 4, a>d 4, c>d 2, a>d 3',
  'a>c 2, a>b 3, a>c 2, b>c 4, b>a 4',
  'b>a 1, b>a 2, c>b 2, b>a 4, b>a 2',
  'b>c 3, c>a 1, b>a 1, c>b 4, c>a 1, b>a 3',
  'c>d 1, c>b 3, a>c 4, c>d 2',
  'a>d 3, c>d 1, d>b 1, a>c 3, a>d 1',
  'd>c 3, c>b 1, b>a 1, c>d 4, b>a 2, a>d 2, b>a 1',
  'c>a 3, b>a 4, b>c 4, b>a 1, a>c 1, c>a 4, b>c 4, b>a 4',
  'c>a 4, d>b 1, c>d 3, c>b 4, b>a 1, b>c 4, d>b 3, c>d 2',
  'a>b 3, a>b 2, c>a 4, a>b 2, b>c 1, a>c 3, c>b 4',
  'a>b 3, c>b 4, c>a 3, a>b 1, c>a 1',
])('every part of %s is rounded as the model does', (text) => {
  const legs = text.split(', ').map((leg): NetLeg => {
    const [payer, payee, amount] = leg.split(/[> ]/) as [string, string, string];
    return { payer, payee, whole: BigInt(amount), left: BigInt(amount) };
  });
  const modelLegs = legs.map((leg) => ({ ...leg, from: leg.payer, to: leg.payee }));
  // The amounts above the whole are those of forced posts.
  for (let amount = 1n; amount < 2n * netAmountOf(legs); amount++) {
    const expected = netDivision(modelLegs, { action: 'post' } as FollowUp, amount, true, false, true);
    expect(`${amount}: ${divideInProportion(amount, legs, roundSteadily).join()}`).toBe(
      `${amount}: ${String(expected)}`,
    );
  }
});

// All nodes must give up at the same size, or they would move different amounts.
test.each([
  [5, '1,0,1,0,0'],
  [8_191, '1,0,1,0,0'],
  [8_192, '1,0,1,1,1'],
])('the search for a rounding within the gaps is limited: %i edges give %s', (size, expected) => {
  const edges = ['011', '011', '102', '231', '321', ...Array(size - 5).fill('450')];
  const flow = edges.map(([from, to, amount]) => ({ from: Number(from), to: Number(to), amount: BigInt(amount) }));
  const amounts = scaledFlow(flow, { numerator: 1n, denominator: 2n }, [{ upper: 3, lower: 1, most: 0n }]);
  expect(amounts.slice(0, 5).join()).toBe(expected);
});
