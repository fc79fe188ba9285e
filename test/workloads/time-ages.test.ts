/** Every kind of request refers to something from an earlier period of a spending limit, or is retried in a later one. */
import { expectModel } from '../partitions/races/model-check';
import { checkBooks, newPartitions } from '../partitions/races/race';
import { FIRST_TIME } from '../partitions/races/race-plan';
import { transfers } from '../partitions/races/scene';
import { World } from '../partitions/races/world';
import { Fixture } from './fixture';
import { REQUEST_KINDS } from './request-kinds';
import { callOf, variantsOf } from './variants';

const DAY = 86_400_000_000;
const MOVING_KINDS = Object.keys(REQUEST_KINDS).filter((kind) => REQUEST_KINDS[kind]!.needs[0]!.startsWith('debit'));

test.each(MOVING_KINDS)('the kind "%s" matches the model on the same day and on later days', async (kind) => {
  for (const days of [0, 1, 2, 3]) {
    const world = new World(newPartitions({ partitions: 1 }), FIRST_TIME);
    const wait = { method: 'AdvanceClock', request: { micros: days * DAY } };
    for (const [number, variant] of variantsOf(kind).entries()) {
      const fixture = new Fixture(number, 'spending');
      const call = callOf(variant, fixture);
      // The first payment begins the new period, and the later ones show what is left of it.
      const pay = (count: number) => transfers(...Array.from({ length: count }, () => fixture.payment()));
      await world.run(world.answers([...fixture.setup, wait, pay(1), call, pay(3), wait, call, pay(3)]));
    }
    expectModel(world.partitions[0]!);
    await checkBooks(world);
  }
});
