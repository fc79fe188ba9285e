import { MaintenanceTimers } from '../../src/platform/maintenance-timers';

/** A fake clock that jumps from one timer to the next. */
class FakeClock {
  now = 130;
  wakes = 0;
  private waiting: { readonly at: number; readonly task: () => void } | undefined;
  readonly timers = new MaintenanceTimers(
    () => this.now,
    (ms, task) => {
      const timer = { at: this.now + ms, task };
      this.waiting = timer;
      return () => void (this.waiting === timer && (this.waiting = undefined));
    },
  );

  runTo(end: number): void {
    for (let next = this.waiting; next && next.at <= end; next = this.waiting) {
      this.waiting = undefined;
      this.now = next.at;
      this.wakes += 1;
      next.task();
    }
  }

  get isWaiting(): boolean {
    return this.waiting !== undefined;
  }
}

test('jobs run at multiples of their intervals, and coinciding jobs run together', () => {
  const world = new FakeClock();
  const ran: string[] = [];
  const job = (name: string) => () => void ran.push(`${name} ${world.now}`);
  const stopSlow = world.timers.every(500, job('slow'));
  const stopQuick = world.timers.every(250, job('quick'));
  world.runTo(1_100);
  expect(ran).toEqual(['quick 250', 'slow 500', 'quick 500', 'quick 750', 'slow 1000', 'quick 1000']);
  expect(world.wakes).toBe(4);
  stopQuick();
  world.runTo(2_000);
  expect(ran.slice(6)).toEqual(['slow 1500', 'slow 2000']);
  stopSlow();
  expect(world.isWaiting).toBe(false);
});

test('after an error, the jobs go on', () => {
  const world = new FakeClock();
  let ran = 0;
  world.timers.every(100, () => {
    ran += 1;
    if (ran === 1) throw new Error('the first time');
  });
  expect(() => world.runTo(200)).toThrow('the first time');
  world.runTo(300);
  expect(ran).toBe(2);
});
