import { cpus } from 'node:os';
import { setTimeout } from 'node:timers/promises';

const SAMPLE_INTERVAL_MS = 150;
const MAX_BUSY_FRACTION = 0.2;
const TIMEOUT_MS = 3_000;

/** Waits until the background work of the previous load has finished, so that it doesn't slow down the next load. */
export async function untilQuiet(): Promise<void> {
  const deadline = performance.now() + TIMEOUT_MS;
  for (let before = processorTimes(); performance.now() < deadline;) {
    await setTimeout(SAMPLE_INTERVAL_MS);
    const now = processorTimes();
    if ((now.busy - before.busy) / (now.all - before.all) < MAX_BUSY_FRACTION) return;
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
