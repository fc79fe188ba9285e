/** The audit overlaps races of all kinds. Even its first look at the in-transit accounts must find them balanced. */
import { drawSizes } from '../support/drawn-sizes';
import { newPartitions, play } from '../partitions/races/race';
import { PHASE, planRace } from '../partitions/races/race-plan';
import { FAULTS, World } from '../partitions/races/world';
import { MILLISECOND } from '../simulator/virtual-time';
import { expectAuditPasses } from '../support/audit-ledger';
import { SeededRandom } from '../support/seeded-random';
import { testSize } from '../support/test-size';

const RACES = testSize(15, 300);

async function raceUnderAudit(seed: number): Promise<number> {
  const world = new World(newPartitions({}), 0, seed);
  const plan = planRace(seed);
  world.setClock(plan.startTime - PHASE);
  let [isOver, overlaps] = [false, 0];
  const pause = async (ms?: number) => {
    if (ms !== undefined) throw new Error(`In race ${seed}, the audit saw in-transit accounts that do not cancel out.`);
  };
  const audit = async () => {
    for (let wait = 50; !isOver; await world.time.sleep((wait = Math.min(1.1 * wait, 100 * MILLISECOND)))) {
      if (!world['isRacing']) continue;
      overlaps += Number(!world['isIdle']);
      await expectAuditPasses(world.ledger, { pause });
    }
  };
  world.trace = (line) => {
    if (line === 'THE RACE BEGINS') audit().catch((error: unknown) => world.errors.push(error));
  };
  await play(world, plan, FAULTS).finally(() => (isOver = true));
  return overlaps;
}

test('requests in flight raise no alarm', async () => {
  drawSizes(new SeededRandom(8));
  let overlaps = 0;
  for (let seed = 0; seed < RACES; seed++) overlaps += await raceUnderAudit(seed);
  expect(overlaps).toBeGreaterThan(RACES);
});
