/** Entry point of the worker thread that {@link exitWithNode} starts. */
import { Socket } from 'node:net';
import { workerData } from 'node:worker_threads';
import { type LifelineMessage } from './cancellations';
import { type OrphanWatchData } from './orphan-watch';

/** The grace period is counted in timer ticks, not clock time, so that time spent suspended does not use it up. */
const STEPS = 30;

const { lifeline, graceMs, cancellations } = workerData as OrphanWatchData;
const forward = (message: LifelineMessage): void => cancellations?.postMessage(message);

function endSoon(): void {
  forward('closed');
  let steps = 0;
  setInterval(() => {
    if (++steps >= STEPS) process.kill(process.pid, 'SIGKILL');
  }, graceMs / STEPS);
}

// The node writes one line per cancelled read. A socket error also means that the node is gone, and `close` follows.
let unfinished = '';
new Socket({ fd: lifeline, readable: true, writable: false })
  .setEncoding('ascii')
  .on('data', (text: string) => {
    const lines = (unfinished + text).split('\n');
    unfinished = lines.pop() ?? '';
    for (const line of lines) forward(Number(line));
  })
  .on('error', () => undefined)
  .once('close', endSoon);
