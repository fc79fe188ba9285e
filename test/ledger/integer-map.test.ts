import { IntegerMap } from '../../src/ledger/containers/integer-map';
import { SeededRandom } from '../support/seeded-random';
import { testSeed } from '../support/test-seed';

const SEED = testSeed('LEDGER_SEED');

test(`behaves like a Map while it grows and shrinks (LEDGER_SEED=${SEED} npm test -- test/ledger/integer-map)`, () => {
  const random = new SeededRandom(SEED);
  const [map, model] = [new IntegerMap<object>(), new Map<number, object>()];
  // The keys that differ only in their upper bits share a bucket.
  const drawKey = (): number => random.below(300) - 150 + random.below(3) * 2 ** 40;
  for (const addsShare of [0.9, 0.5, 0.002, 0.9, 0.3]) {
    for (let step = 0; step < 20_000; step++) {
      const [key, value] = [drawKey(), { step }];
      const isAddition = random.chance(addsShare);
      for (const each of [map, model]) {
        if (isAddition) each.set(key, value);
        else each.delete(key);
      }
      const other = drawKey();
      const isEqual = map.get(other) === model.get(other) && map.has(key) === isAddition;
      if (!isEqual || map.first !== model.values().next().value) throw new Error(`The maps differ at step ${step}.`);
    }
    expect([map.size, [...map], [...map.values()]]).toEqual([model.size, [...model], [...model.values()]]);
    expect([...new IntegerMap(map)]).toEqual([...model]);
  }
  map.clear();
  expect([map.size, map.first, [...map], map.has([...model.keys()][0]!)]).toEqual([0, undefined, [], false]);
});

test('keeps its order when it shrinks after a burst', () => {
  const map = new IntegerMap<{ key: number }>();
  for (let key = 0; key < 1_000; key++) map.set(key, { key });
  for (let key = 1; key < 1_000; key++) map.delete(key);
  for (let key = 1_000; key < 10_000; key++) {
    map.set(key, { key });
    map.delete(key - 1);
  }
  expect([...map.values()]).toEqual([{ key: 0 }, { key: 9_999 }]);
  expect(map['entryKeys'].length).toBeLessThan(256);
});
