/** Entry point of the worker thread that {@link exitWithNode} starts. */
import { rmSync } from 'node:fs';
import { Socket } from 'node:net';
import { workerData } from 'node:worker_threads';
import { type ControlPipeMessage } from './cancellations';
import { type OrphanWatchData } from './orphan-watch';

/** The grace period is counted in timer ticks, not clock time, so that time spent suspended does not count. */
const GRACE_TICKS = 30;

const { controlPipe, graceMs, folder, cancellations } = workerData as OrphanWatchData;
const forward = (message: ControlPipeMessage): void => cancellations?.postMessage(message);

function killAfterGracePeriod(): void {
  forward('closed');
  let ticks = 0;
  setInterval(() => {
    if (++ticks < GRACE_TICKS) return;
    try {
      if (folder !== undefined) rmSync(folder, { recursive: true, force: true });
    } finally {
      process.kill(process.pid, 'SIGKILL');
    }
  }, graceMs / GRACE_TICKS);
}

// The node writes one line per cancelled read. A socket error means that the node has exited. A `close` event follows
// the error.
let partialLine = '';
new Socket({ fd: controlPipe, readable: true, writable: false })
  .setEncoding('ascii')
  .on('data', (text: string) => {
    const lines = (partialLine + text).split('\n');
    partialLine = lines.pop() ?? '';
    for (const line of lines) forward(Number(line));
  })
  .on('error', () => undefined)
  .once('close', killAfterGracePeriod);
