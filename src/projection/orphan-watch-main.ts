/** The program of the thread that {@link endWithNode} starts. */
import { Socket } from 'node:net';
import { workerData } from 'node:worker_threads';
import { type LifelineMessage } from './cancellations';
import { type OrphanWatchData } from './orphan-watch';

/** The grace is counted in steps and not on a clock, since a process that was suspended could not close either. */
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

// The node writes one line for each read that it cancels. An error, too, means that it is gone; `close` follows.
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
