import { SeededRandom } from '../support/seeded-random';
import { Scene } from './scene';
import { Simulation } from './simulation';
import { MILLISECOND, SECOND } from './virtual-time';

/** Cuts a link, waits, and cuts another one. */
class TwoCuts extends Scene {
  cuts = 0;

  constructor(
    private readonly sim: Simulation,
    private readonly wait: (scene: TwoCuts, sim: Simulation) => Promise<unknown>,
  ) {
    super(sim, new SeededRandom(1));
  }

  condition(condition: () => boolean) {
    return this.until(condition);
  }

  time(micros: number) {
    return this.pause(micros);
  }

  result(work: Promise<unknown>) {
    return this.resultOf(work);
  }

  protected override prepare() {
    return async () => {
      this.cut('n1', 'n2');
      await this.wait(this, this.sim);
      this.cut('n2', 'n1');
    };
  }

  private cut(from: string, to: string) {
    this.sim.network.cutLink(from, to);
    this.cuts += 1;
  }
}

const WAITS: [string, (scene: TwoCuts, sim: Simulation) => Promise<unknown>][] = [
  ['a condition', (scene, { time }) => scene.condition(() => time.now > 500 * MILLISECOND)],
  ['some time', (scene) => scene.time(500 * MILLISECOND)],
  ['a result', (scene, { time }) => scene.result(time.sleep(500 * MILLISECOND))],
];

/** Runs a scene whose wait ends after 500 milliseconds. */
async function cutsWhenHealedAt(healedAt: number, wait: (typeof WAITS)[number][1]) {
  const sim = new Simulation({ seed: 1, nodes: 3, seconds: 1 });
  const failures: unknown[] = [];
  sim.fail = (error) => failures.push(error);
  const scene = new TwoCuts(sim, wait);
  scene.start();
  sim.time.after(healedAt, () => {
    sim.network.mend();
    sim.network.isHealed = true;
    scene.end();
  });
  while (sim.time.now < 2 * SECOND && (await sim.time.step()));
  expect(failures).toEqual([]);
  expect(scene.isRunning).toBe(false);
  expect(sim.network.passes('n1', 'n2') && sim.network.passes('n2', 'n1')).toBe(true);
  return scene.cuts;
}

describe('a scene', () => {
  test.each(WAITS)('breaks nothing more when the faults are healed while it waits for %s', async (_what, wait) => {
    expect(await cutsWhenHealedAt(100 * MILLISECOND, wait)).toBe(1);
  });

  test.each(WAITS)('continues after waiting for %s, and repairs its links at the end', async (_what, wait) => {
    expect(await cutsWhenHealedAt(1 * SECOND, wait)).toBe(2);
  });
});

test('a link that is broken after the faults were healed ends the run', () => {
  const { network } = new Simulation({ seed: 1, nodes: 3, seconds: 1 });
  network.cutLink('n1', 'n2');
  network.mend();
  network.isHealed = true;
  expect(() => network.cutLink('n1', 'n2')).toThrow('after the faults were healed');
  expect(() => network.slowLink('n1', 'n2', 1)).toThrow('after the faults were healed');
});
