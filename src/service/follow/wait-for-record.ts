/** Waits for the next record, with a timeout. */
import { systemTimeouts, type Timeouts } from '../../platform/timers';
import { type GroupPort } from '../../group/node-port';

/**
 * Resolves to true when the record at `offset` exists, or to false after `ms` milliseconds. Rejects when `signal` is
 * aborted or the node stops.
 */
export async function waitForRecord(
  port: Pick<GroupPort, 'waitForOffset'>,
  offset: number,
  ms: number,
  signal: AbortSignal,
  time: Timeouts = systemTimeouts,
): Promise<boolean> {
  // AbortSignal.any would leak: a long-lived signal keeps a reference to every signal derived from it.
  const waitController = new AbortController();
  const endWait = (): void => waitController.abort();
  const cancel = time.after(ms, endWait);
  signal.addEventListener('abort', endWait, { once: true });
  try {
    signal.throwIfAborted();
    await port.waitForOffset(offset, waitController.signal);
    return true;
  } catch (error) {
    signal.throwIfAborted();
    if (!waitController.signal.aborted) throw error;
    return false;
  } finally {
    cancel();
    signal.removeEventListener('abort', endWait);
  }
}
