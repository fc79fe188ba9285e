import { PLANTED_BUGS } from './cross-transfer-bugs';
import { runCrossTransfers } from './cross-transfer-run';
import { testSeed } from '../support/test-seed';
import { testSize } from '../support/test-size';

const FIRST = testSeed('CROSSING_SEED');
const SEEDS = Number(process.env['CROSSING_SEEDS'] ?? testSize(8, 25));

async function run(seed: number, killAt?: number): Promise<number> {
  try {
    return await runCrossTransfers({ seed, ...(killAt !== undefined && { killAt, transfers: 1 }) });
  } catch (error) {
    const at = killAt === undefined ? '' : ` --kill-at ${killAt}`;
    throw new Error(`${(error as Error).message}\nTo repeat: ./scripts/cross-transfer-simulation --seed ${seed}${at}`, {
      cause: error,
    });
  }
}

test('cross-partition transfers end on both sides despite crashes and lost messages', async () => {
  for (let seed = FIRST; seed < FIRST + SEEDS; seed++) await run(seed);
});

test('the leaders can die before any message of a transfer', async () => {
  for (let seed = FIRST; seed < FIRST + 2; seed++) {
    const messages = await run(seed, -1);
    expect(messages).toBeGreaterThan(3);
    for (let killAt = 0; killAt < messages; killAt++) await run(seed, killAt);
  }
});

test.each(PLANTED_BUGS)('a planted bug is found: $name', async (bug) => {
  for (let seed = 1; seed <= 300; seed++) {
    try {
      await runCrossTransfers({ seed, bug: bug.plant(), linked: bug.linked });
    } catch (error) {
      expect((error as Error).message).toMatch(bug.found);
      return;
    }
  }
  throw new Error('300 runs have not found it.');
});
