import { ChangeSignal } from '../../../src/platform/change-signal';
import type { CatalogReader } from '../../../src/ledger/reader';
import { CatalogWatch } from '../../../src/node/groups/catalog-watch';

describe('CatalogWatch', () => {
  let catalog: { revision: number };
  let membershipIndex: number;
  let applied: ChangeSignal;
  let steps: number[];
  let watch: CatalogWatch;

  beforeEach(() => {
    jest.useFakeTimers();
    const from = performance.now();
    catalog = { revision: 1 };
    membershipIndex = 1;
    applied = new ChangeSignal();
    steps = [];
    watch = new CatalogWatch({
      catalog: () => catalog as unknown as CatalogReader,
      membershipIndex: () => membershipIndex,
      appliedSignal: applied,
      onStep: () => void steps.push(performance.now() - from),
    });
    watch.start();
  });
  afterEach(async () => {
    await watch.stop();
    jest.useRealTimers();
  });

  test('wakes an idle node once for each step', async () => {
    await jest.advanceTimersByTimeAsync(3_000);
    expect(steps).toEqual([0, 1_000, 2_000, 3_000]);
  });

  test('takes a step as soon as the catalog has changed', async () => {
    await jest.advanceTimersByTimeAsync(300);
    catalog.revision += 1;
    applied.notify();
    await jest.advanceTimersByTimeAsync(0);
    expect(steps).toEqual([0, 300]);
  });

  test('takes frequent steps for two seconds after the membership has changed, and then slows down again', async () => {
    await jest.advanceTimersByTimeAsync(300);
    membershipIndex += 1;
    applied.notify();
    await jest.advanceTimersByTimeAsync(4_000);
    expect(steps).toEqual([0, ...Array.from({ length: 21 }, (_, i) => 300 + i * 100), 3_300, 4_300]);
  });

  test('takes a step about every second while other parts of the state change', async () => {
    for (let ms = 0; ms < 2_500; ms += 5) {
      applied.notify();
      await jest.advanceTimersByTimeAsync(5);
    }
    expect(steps.map((at) => Math.round(at / 100))).toEqual([0, 10, 20]);
  });
});
