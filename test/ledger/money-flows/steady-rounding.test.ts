import { divideInProportion, netAmountOf, type NetLeg, roundSteadily } from '../../../src/ledger/splits/net-division';
import { type FollowUp } from '../../../src/ledger/splits/split';
import { SeededRandom } from '../../support/seeded-random';
import { testSeed } from '../../support/test-seed';
import { testSize } from '../../support/test-size';
import { netDivision } from '../model/division';

const SEED = testSeed('LEDGER_SEED');

/** Returns the account's balance before the legs and after each of them. */
function balancesOf(account: string, legs: readonly NetLeg[], amounts: readonly bigint[]): number[] {
  let balance = 0;
  const signOf = ({ payer, payee }: NetLeg): number => Number(payee === account) - Number(payer === account);
  return [0, ...legs.map((leg, i) => (balance += signOf(leg) * Number(amounts[i])))];
}

test('a refund does not take a wallet above the maximum that it has reached twice', () => {
  const legs = ['a wallet', 'wallet shop', 'b wallet'].map((pair): NetLeg => {
    const [payer, payee] = pair.split(' ') as [string, string];
    return { payer, payee, whole: 5n, left: 5n };
  });
  for (let amount = 1n; amount < 10n; amount++) {
    const part = balancesOf('wallet', legs, divideInProportion(amount, legs, roundSteadily));
    expect(Math.max(...part)).toBe(part.at(-1));
  }
});

test(`small amounts are rounded as trying every rounding does: LEDGER_SEED=${SEED} npm test -- steady-rounding`, () => {
  const random = new SeededRandom(SEED);
  for (let round = 0; round < testSize(600, 30_000); round++) {
    const legs = Array.from({ length: 3 + random.below(5) }, (): NetLeg => {
      const [payer, amount] = [random.below(3), BigInt(1 + random.below(4))];
      return { payer: `${payer}`, payee: `${(payer + 1 + random.below(2)) % 3}`, whole: amount, left: amount };
    });
    const net = Number(netAmountOf(legs));
    if (net < 2) continue;
    const amount = BigInt(1 + random.below(net - 1));
    const modelLegs = legs.map((leg) => ({ ...leg, from: leg.payer, to: leg.payee }));
    const expected = netDivision(modelLegs, { action: 'reverse' } as FollowUp, amount, false, false, true);
    expect(`round ${round}: ${divideInProportion(amount, legs, roundSteadily).join()}`).toBe(
      `round ${round}: ${String(expected)}`,
    );
  }
});
