import { cpus } from 'node:os';
import { setTimeout } from 'node:timers/promises';

const LOOK_MILLIS = 300;
const MOST_BUSY = 0.15;
const PATIENCE_MILLIS = 10_000;

/** Waits until the background work of the previous load has finished, so that it doesn't slow down the next load. */
export async function untilQuiet(): Promise<void> {
  const deadline = performance.now() + PATIENCE_MILLIS;
  for (let before = processorTimes(); performance.now() < deadline;) {
    await setTimeout(LOOK_MILLIS);
    const now = processorTimes();
    if ((now.busy - before.busy) / (now.all - before.all) < MOST_BUSY) return;
    before = now;
  }
}

function processorTimes(): { readonly busy: number; readonly all: number } {
  let [busy, all] = [0, 0];
  for (const { times } of cpus()) {
    const total = Object.values(times).reduce((sum, time) => sum + time, 0);
    all += total;
    busy += total - times.idle;
  }
  return { busy, all };
}
