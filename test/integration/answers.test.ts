/** Short versions of `./scripts/soak --answers`. */
import { MISSING_GO, MISSING_PYTHON } from '../languages/toolchains';
import { answersRound, type RoundOptions } from '../soak/answers/answers-round';
import { expectReleasesToRead, RELEASES } from '../soak/answers/released-readers';
import { testUnless } from '../support/optional-tests';
import { start } from '../support/postgres';
import { missingCommit } from '../support/released-build';

const SEED = 1;
const TIMEOUT_MS = 900_000;
const MISSING = MISSING_GO ?? MISSING_PYTHON ?? RELEASES.map(missingCommit).find(Boolean);

async function expectCleanRound(partitions: number, inspect?: RoundOptions['inspect']): Promise<void> {
  const { findings } = await answersRound({ seed: SEED, nodes: 3, partitions, seconds: 6, inspect });
  const command = `./scripts/soak --answers ${partitions} --seed ${SEED} --minutes 0.1`;
  expect({ command, findings }).toEqual({ command, findings: [] });
}

testUnless(MISSING, 'every answer agrees with the books of four partitions', () => expectCleanRound(4), TIMEOUT_MS);

testUnless(
  MISSING,
  'every answer agrees with the books of one partition, which released clients can read',
  async () => {
    const postgres = await start();
    await expectCleanRound(1, (history) => expectReleasesToRead(history, postgres.url)).finally(() => postgres.stop());
  },
  TIMEOUT_MS,
);
