import { testSeed } from '../../support/test-seed';
import { BUSY_COMBINATIONS, runBusyAccounts } from './busy-account';
import { type RaceResult, runRaces } from './race';
import { FAULTS } from './world';

const SEED = testSeed('LEDGER_SEED');

async function expectAllToPass(results: AsyncIterable<RaceResult>, flags = ''): Promise<void> {
  for await (const { seed, problems, describe } of results) {
    const lines = problems.map(({ check, text }) => `${check}: ${text}`);
    if (lines.length > 0)
      throw new Error(
        [describe(), ...lines, `To repeat: ./scripts/races --verbose --seed ${seed} ${flags}`].join('\n'),
      );
  }
}

test('overlapping calls on four partitions match a serial order on one', () => expectAllToPass(runRaces(SEED, 400)));

test('they still match with lost messages, restarts, lagging replicas and different clocks', () =>
  expectAllToPass(runRaces(SEED + 400, 200, { faults: FAULTS }), '--faults all'));

test.each(['capped', 'plain,send-all', 'capture,refund,read-transaction', 'plain,close-period', 'label'])(
  'races among the kinds %s match a serial order',
  (kinds) => expectAllToPass(runRaces(SEED, 100, { kinds: kinds.split(',') }), `--kinds ${kinds}`),
);

test('no call starves on a busy account', () => expectAllToPass(runBusyAccounts(SEED, BUSY_COMBINATIONS), '--busy'));
