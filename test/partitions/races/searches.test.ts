/** The searches of `./scripts/races` that every commit gets. They share one process, which optimizes the code once. */
import { join } from 'node:path';
import { SERIAL_ORDER_MUTATIONS } from '../../simulator/mutations/serial-order';
import { cleanOutputOf, race, runScript } from '../../simulator/simulate-command';
import { testSeed } from '../../support/test-seed';
import { testSize } from '../../support/test-size';
import { PAIRS_PER_SWEEP } from './pair-plan';
import { RACES_PER_BLOCK } from './race-plan';

const SCRIPT = join(__dirname, '../../../scripts/run/bundled-races.cjs');
const SEED = testSeed('LEDGER_SEED');
/** A search repeats the earlier races of its first block, so it should begin with a block. */
const FIRST_SEED = SEED - (SEED % RACES_PER_BLOCK);
const FAULTY_RACES_PER_PART = testSize(350, 1_000);

async function expectSerialOrders(first: number, count: number, ...flags: readonly string[]): Promise<string> {
  const text = cleanOutputOf(await race('--bail', '--show', 1, '--seed', first, '--seeds', count, ...flags));
  expect(text).toMatch(new RegExp(`^${count} races, 0 failed`, 'm'));
  return text;
}

// This search draws no sizes, so it comes before those that change them.
test('no call starves on a busy account', async () => {
  await expectSerialOrders(SEED, 11, '--busy');
});

test.each([0, 1, 2, 3, 4, 5])('overlapping calls match a serial order under every fault, part %i', async (part) => {
  const first = FIRST_SEED + part * FAULTY_RACES_PER_PART;
  // The search fails if it misses one of the states that it lists.
  expect(await expectSerialOrders(first, FAULTY_RACES_PER_PART, '--faults', 'all')).toContain('rare states:');
});

// An ordinary run has each pair under one limit, and a nightly run under all.
test('every pair of kinds matches a serial order', async () => {
  await expectSerialOrders(0, testSize(PAIRS_PER_SWEEP / 3, PAIRS_PER_SWEEP), '--pairs');
});

test('pairs of kinds match a serial order with drawn options', async () => {
  await expectSerialOrders(FIRST_SEED + 2 * PAIRS_PER_SWEEP, testSize(300, 2 * PAIRS_PER_SWEEP), '--pairs');
});

test.each([
  ['calls of every kind match a serial order', testSize(50, 200), []],
  ['a hold that expires is released on both accounts at once', 50, ['--kinds', 'expiry,post,read-balances']],
  ['a close, a chart and a ledger take effect at one moment', testSize(60, 600), ['--setup']],
  ['they still do with faults', testSize(50, 600), ['--setup', '--faults', 'all']],
])('%s', async (_, count, flags) => {
  await expectSerialOrders(FIRST_SEED, count, ...flags);
});

test.each(SERIAL_ORDER_MUTATIONS.slice(0, testSize(1, Infinity)))(
  'the races find the planted bug $name',
  async ({ name, races: flags = [] }) => {
    const { text } = await runScript(['--bail', '--mutate', name, '--seeds', 3_000, ...flags], SCRIPT);
    expect(text).toMatch(/^seed \d+: Violation: (serial|time|period-sum|label-copies)/m);
  },
);
