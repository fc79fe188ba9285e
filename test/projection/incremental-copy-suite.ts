import { type Command } from '../../src/ledger/codecs/command-codec';
import { createLedger, EXPIRE, openAccount, pending, post } from '../ledger/ledger-under-test';
import { makeTestDatabase, type TestDatabase } from './databases';
import { History } from './history';
import { WarehouseCopy } from './lived-in/warehouse-copy';
import { RandomHistory } from './random-history';
import { RunningProjector } from './running-projector';

let place: TestDatabase;

/** Updates a copy after each step, and returns the numbers of copied rows. Each update compares it with the view. */
async function copyAfter(history: History, steps: readonly (() => void)[]): Promise<number[]> {
  const [projector, copy] = [new RunningProjector(place, history), new WarehouseCopy(place.server!.url)];
  const counts: number[] = [];
  try {
    for (const step of steps) {
      step();
      await projector.reaches(history.lastIndex);
      counts.push(await copy.update());
    }
  } finally {
    await projector.stop();
  }
  return counts;
}

describe('incremental copies', () => {
  beforeAll(async () => void (place = await makeTestDatabase('postgres')));
  afterEach(() => place.empty());
  afterAll(() => place.remove());

  test("the manual's query copies an expiry again after a forced post", async () => {
    const history = new History();
    history.switchRules();
    history.appendCommands(createLedger('USD'), openAccount('bank', { min: 'none' }), openAccount('ann'));
    const commands = [
      pending({ id: 'hold', from: 'bank', to: 'ann', amount: '5', timeoutMs: 1 }),
      EXPIRE,
      { ...post({ id: 'late', to: 'hold', amount: '5' }), force: true } as Command,
    ];
    const steps = commands.map((command) => () => history.appendCommands(command));
    expect(await copyAfter(history, steps)).toEqual([1, 2, 3]);
  });

  test("the manual's query misses no change of a random history", async () => {
    const history = new RandomHistory(83);
    const steps = Array.from({ length: 25 }, () => () => history.grow(6));
    const counts = await copyAfter(history, steps);
    expect(counts.reduce((sum, count) => sum + count)).toBeGreaterThan(200);
  });
});
