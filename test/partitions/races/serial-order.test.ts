import { testSeed } from '../../support/test-seed';
import { runRaces } from './race';
import { RACES_PER_BLOCK } from './race-plan';

test.each([false, true])(
  'overlapping calls on four partitions match a serial order on one (keys: %s)',
  async (keys) => {
    const given = testSeed('LEDGER_SEED');
    for await (const { seed, problems, describe } of runRaces(given - (given % RACES_PER_BLOCK), keys ? 50 : 100, {
      keys,
    })) {
      const lines = problems.map(({ check, text }) => `${check}: ${text}`);
      if (lines.length > 0)
        throw new Error(
          [describe(), ...lines, `To repeat: LEDGER_SEED=${seed} npm test -- races/serial-order`].join('\n'),
        );
    }
  },
);
