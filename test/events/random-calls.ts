import { KINDS } from '../partitions/races/kinds';
import { Scene } from '../partitions/races/scene';
import { SeededRandom } from '../support/seeded-random';
import { type Call } from '../support/service-calls';
import { testSeed } from '../support/test-seed';
import { testSize } from '../support/test-size';

export const SEED = testSeed('LEDGER_SEED');
const random = new SeededRandom(SEED);
const DRAWN_KINDS = Object.keys(KINDS).filter((kind) => !/^(close-period|backdated|read-)/.test(kind));
export const scenes = Array.from({ length: testSize(10, 200) }, (_, number) => {
  const [scene, calls] = [new Scene(random, number), new Array<Call>()];
  if (random.chance(0.3)) scene.addExpiringHold(3_600_000);
  while (calls.length < 10) calls.push(KINDS[scene.pick(DRAWN_KINDS)]!(scene, 0, calls));
  return { setup: scene.setup, calls, accounts: [scene.bank, ...scene.accounts] };
});
export const calls = scenes.flatMap((scene) => [...scene.setup, ...scene.calls]);
export const accounts = scenes.flatMap((scene) => scene.accounts);
