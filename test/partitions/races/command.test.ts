/** Runs the races in a separate process, which is several times faster than jest's sandbox. */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { SERIAL_ORDER_MUTATIONS } from '../../simulator/mutations/serial-order';
import { testSeed } from '../../support/test-seed';
import { testSize } from '../../support/test-size';
import { PAIRS_PER_SWEEP } from './pair-plan';

const SCRIPT = join(__dirname, '../../../scripts/run/bundled-races.cjs');

function races(...argv: readonly string[]): string {
  const { stdout, stderr } = spawnSync(process.execPath, [SCRIPT, '--bail', ...argv], { encoding: 'utf8' });
  return stdout + stderr;
}

test.each([
  ['calls of every kind match a serial order', `--seeds ${testSize(40, 200)}`],
  [
    'they still match with lost messages, restarts, lagging replicas and different clocks',
    `--seeds ${testSize(20, 80)} --faults all`,
  ],
  ['a hold that expires is released on both accounts at once', '--seeds 50 --kinds expiry,post,read-balances'],
  ['a close, a chart and a ledger take effect at one moment', `--setup --seeds ${testSize(60, 600)}`],
  ['they still do with faults', `--setup --seeds ${testSize(40, 600)} --faults all`],
  ['no call starves on a busy account', '--seeds 11 --busy'],
])('%s', (_, flags) => {
  const seed = String(testSeed('LEDGER_SEED'));
  expect(races('--seed', seed, '--show', '1', ...flags.split(' '))).toMatch(/^\d+ races, 0 failed/m);
});

test.each([
  ['without options', 0, PAIRS_PER_SWEEP],
  ['with drawn options', PAIRS_PER_SWEEP + testSeed('LEDGER_SEED'), testSize(PAIRS_PER_SWEEP / 3, 2 * PAIRS_PER_SWEEP)],
])('every pair of kinds matches a serial order, %s', (_, seed, count) => {
  expect(races('--pairs', '--seed', `${seed}`, '--seeds', `${count}`, '--show', '1')).toMatch(/^\d+ races, 0 failed/m);
});

test.each(SERIAL_ORDER_MUTATIONS.slice(0, testSize(1, Infinity)))(
  'the races find the planted bug $name',
  ({ name, races: flags = [] }) => {
    const text = races('--mutate', name, '--seeds', '3000', ...flags);
    expect(text).toMatch(/^seed \d+: Violation: (serial|time|period-sum|label-copies)/m);
  },
);
