/** These searches share a file, so that one process bundles and optimizes the code. */
import { testSize } from '../support/test-size';
import { cleanOutputOf, faultsIn, runScript, simulate, simulateCleanly, totalOf, tracesIn } from './simulate-command';

const SECONDS = testSize(3, 5);

describe('simulated clusters of 3 and 5 nodes, with 1 and 3 partitions', () => {
  let text: string;

  beforeAll(async () => {
    text = await simulateCleanly('--seed', 5, '--seeds', 3, '--seconds', SECONDS);
  });

  test('keep their guarantees', () => {
    expect(tracesIn(text).map((line) => line.split(':')[0])).toEqual([
      'seed 5, 3 nodes, 1 partition',
      'seed 6, 5 nodes, 1 partition',
      'seed 7, 3 nodes, 3 partitions',
    ]);
  });

  test('meet many kinds of faults, and get work done', () => {
    expect(faultsIn(text).length).toBeGreaterThan(5);
    expect(totalOf(text, 'elections')).toBeGreaterThan(5);
    expect(totalOf(text, 'acknowledged transfers')).toBeGreaterThan(5);
    expect(totalOf(text, 'transfers done by the clients of partitions')).toBeGreaterThan(9);
    expect(totalOf(text, 'linearizable reads')).toBeGreaterThan(0);
  });

  test('have a different trace for each seed', () => {
    expect(new Set(tracesIn(text).map((line) => line.split('trace ')[1])).size).toBe(3);
  });
});

test('a partitioned cluster keeps its guarantees while it is upgraded to newer rules', async () => {
  // This fault can also downgrade a node before the switch. The last check fails if that happens with this seed.
  const text = await simulateCleanly('--partitions', 2, '--rules', 9, '--seconds', 3, '--only', 'upgrade');
  expect(totalOf(text, 'program upgraded')).toBeGreaterThanOrEqual(3);
  expect(totalOf(text, 'rules switched on')).toBeGreaterThan(2);
});

test.each([1, 4])(
  'a connected majority serves every request while faults last, with %i partitions',
  async (partitions) => {
    const seeds = testSize(3, 20);
    const text = await simulateCleanly('--only', 'lasting', '--partitions', partitions, '--seeds', seeds);
    expect(totalOf(text, 'seeds')).toBe(seeds);
    expect(text).toMatch(/cut for good/);
  },
);

test('a seed has the same trace in another process, and whether or not other seeds ran before it', async () => {
  // These seeds have one partition and two.
  const argv = ['--seed', 2, '--seeds', 2, '--nodes', testSize(3, 5), '--seconds', testSize(1, 5)];
  const traces = tracesIn(await simulateCleanly(...argv));
  expect(traces).toEqual([expect.stringContaining('1 partition:'), expect.stringContaining('2 partitions:')]);
  expect(tracesIn(cleanOutputOf(await runScript([...argv, '--jobs', 2])))).toEqual(traces);
});

describe('the command', () => {
  test('omits the excluded kinds of faults, and starts no seed after its time limit', async () => {
    const text = await simulateCleanly('--seeds', 9, '--minutes', 1e-9, '--seconds', 2, '--only', 'clock');
    // Activating newer rules is not a fault: a simulated cluster starts with the first version, and its members support
    // later ones. Quiescence is not a fault either.
    const allowed = ['clock set', 'snapshot installed', 'rules switched on', 'member became quiescent'];
    expect(faultsIn(text).filter((kind) => !allowed.includes(kind))).toEqual([]);
    expect(totalOf(text, 'seeds')).toBe(1);
  });

  test('says what is wrong with its arguments, and how it is used', async () => {
    const { status, text } = await simulate('--nodes', 4);
    expect(text).toMatch(/^A simulated cluster has 3 or 5 nodes.\nusage: .\/scripts\/simulate/);
    expect(status).toBe(2);
  });
});
