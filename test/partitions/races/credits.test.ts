/** Overlapping calls with `up_to`, grants and an amount in one ledger match a serial order. */
import { testSeed } from '../../support/test-seed';
import { testSize } from '../../support/test-size';
import { CREDIT_FAMILIES } from './credit-kinds';
import { type RaceOptions, runRaces } from './race';
import { RACES_PER_BLOCK } from './race-plan';
import { FAULTS } from './world';

const SEED = testSeed('LEDGER_SEED');

async function expectSerialOrder(block: number, count: number, options: RaceOptions): Promise<void> {
  const { kinds = [], partitions = 4, faults = [] } = options;
  const flags = `--kinds ${kinds.join()} --partitions ${partitions}${faults.length > 0 ? ` --faults ${faults.join()}` : ''}`;
  for await (const { seed, problems, describe } of runRaces(block * RACES_PER_BLOCK, count, options)) {
    const lines = problems.map(({ check, text }) => `${check}: ${text}`);
    if (lines.length > 0)
      throw new Error([describe(), ...lines, `To repeat: ./scripts/races ${flags} --seed ${seed}`].join('\n'));
  }
}

describe.each([1, 4])('with %i partitions', (partitions) => {
  test.each(CREDIT_FAMILIES.map((kinds, i) => [[...new Set(kinds)].join(', '), kinds, i] as const))(
    '%s',
    (_, kinds, i) => {
      const block = (SEED % 1_000_000) + i;
      const faults = partitions > 1 && block % 2 === 0 ? FAULTS : [];
      return expectSerialOrder(block, testSize(8, 200), { kinds, partitions, faults });
    },
  );

  test('a grant is opened between the listing of a send and its record', async () => {
    let relistings = 0;
    const trace = (line: string): void => void (relistings += Number(line.includes(' grants_changed ')));
    for (let block = SEED % 1_000_000, left = 20; relistings === 0 && left > 0; block++, left--)
      await expectSerialOrder(block, 10, { kinds: ['spend-grants', 'open-grant'], partitions, trace });
    expect(relistings).toBeGreaterThan(0);
  });
});
