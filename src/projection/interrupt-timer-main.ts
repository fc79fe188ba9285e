/** Entry point of the worker thread that {@link InterruptTimer} starts. */
import { Session } from 'node:inspector';
import { parentPort, workerData } from 'node:worker_threads';
import { type InterruptTimerData } from './interrupt-timer';

const { expression, intervalMs } = workerData as InterruptTimerData;
let session: Session | undefined;
let timer: NodeJS.Timeout | undefined;

function interrupt(): void {
  if (!session) {
    session = new Session();
    session.connectToMainThread();
  }
  const current = session;
  // Schedule the next interrupt only after this one has been handled, so that interrupts never pile up.
  current.post('Runtime.evaluate', { expression }, () => {
    if (session === current) timer = setTimeout(interrupt, intervalMs);
  });
}

parentPort?.on('message', (isEnabled: boolean) => {
  clearTimeout(timer);
  const ended = session;
  session = undefined;
  ended?.disconnect();
  if (isEnabled) timer = setTimeout(interrupt, intervalMs);
});
parentPort?.postMessage('ready');
