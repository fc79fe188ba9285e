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
  const currentSession = session;
  // Schedule the next interrupt only after this one has been handled, so that interrupts never pile up.
  currentSession.post('Runtime.evaluate', { expression }, () => {
    if (session === currentSession) timer = setTimeout(interrupt, intervalMs);
  });
}

parentPort?.on('message', (isEnabled: boolean) => {
  clearTimeout(timer);
  const endedSession = session;
  session = undefined;
  endedSession?.disconnect();
  if (isEnabled) timer = setTimeout(interrupt, intervalMs);
});
parentPort?.postMessage('ready');
