import type { Scheduler } from '../../src/platform/environment';
import { IntervalTimers } from '../../src/platform/interval-timers';

/** A scheduler whose timers fire only when the test triggers them. */
function manualScheduler(): Scheduler & { readonly running: Map<number, () => void>; readonly started: number[] } {
  const running = new Map<number, () => void>();
  const started: number[] = [];
  return {
    running,
    started,
    defer: (task) => task(),
    every: (ms, task) => {
      started.push(ms);
      running.set(ms, task);
      return () => void running.delete(ms);
    },
  };
}

test('tasks of one interval share a timer, which ends with the last of them', () => {
  const system = manualScheduler();
  const timers = new IntervalTimers(system);
  const ran: string[] = [];
  const stopA = timers.every(100, () => ran.push('a'));
  const stopB = timers.every(100, () => ran.push('b'));
  timers.every(200, () => ran.push('slow'));
  expect(system.started).toEqual([100, 200]);
  system.running.get(100)?.();
  stopA();
  stopA();
  system.running.get(100)?.();
  expect(ran).toEqual(['a', 'b', 'b']);
  stopB();
  expect([...system.running.keys()]).toEqual([200]);
  timers.every(100, () => ran.push('c'));
  expect(system.started).toEqual([100, 200, 100]);
});
