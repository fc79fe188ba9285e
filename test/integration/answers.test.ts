/** Short versions of `./scripts/soak --answers`. */
import { MISSING_GO, MISSING_PYTHON } from '../languages/toolchains';
import { answersRound } from '../soak/answers/answers-round';
import { testUnless } from '../support/optional-tests';

const SEED = 1;
const TIMEOUT_MS = 900_000;
const MISSING = MISSING_GO ?? MISSING_PYTHON;

async function expectCleanRound(partitions: number): Promise<void> {
  const { findings } = await answersRound({ seed: SEED, nodes: 3, partitions, seconds: 6 });
  const command = `./scripts/soak --answers ${partitions} --seed ${SEED} --minutes 0.1`;
  expect({ command, findings }).toEqual({ command, findings: [] });
}

testUnless(MISSING, 'every answer agrees with the books of four partitions', () => expectCleanRound(4), TIMEOUT_MS);

testUnless(MISSING, 'every answer agrees with the books of one partition', () => expectCleanRound(1), TIMEOUT_MS);
