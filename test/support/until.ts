/** The one loop with which tests wait for a condition in real time. */
import { pollIntervalMs } from '../../src/bench/poll-interval';

/** Far longer than anything here takes, even on a busy machine. */
const TIMEOUT_MS = 150_000;
const MIN_POLL_MS = 5;

/**
 * Resolves when `condition` is truthy. An error of the condition ends the wait.
 * @param explain describes the state for the message of a timeout
 */
export async function until(
  what: string,
  condition: () => unknown,
  explain: () => string = () => '',
  timeoutMs = TIMEOUT_MS,
): Promise<void> {
  const startedAt = performance.now();
  for (;;) {
    const checkedAt = performance.now();
    if (await condition()) return;
    const now = performance.now();
    if (now - startedAt > timeoutMs) throw new Error(`Waited ${timeoutMs} ms in vain for: ${what}. ${explain()}`);
    await new Promise((resolve) => setTimeout(resolve, pollIntervalMs(MIN_POLL_MS, now - startedAt, now - checkedAt)));
  }
}

/** Waits for a result other than undefined, null and false, and resolves to it. An error counts as "not yet". */
export async function eventually<T>(
  what: string,
  look: () => Promise<T> | T,
  timeoutMs = TIMEOUT_MS,
): Promise<NonNullable<T>> {
  let found: T | undefined;
  let lastError = '';
  const isFound = async (): Promise<boolean> => {
    try {
      [found, lastError] = [await look(), ''];
    } catch (error) {
      lastError = `The last attempt failed: ${(error as Error | undefined)?.stack ?? String(error)}`;
    }
    return found !== undefined && found !== null && found !== false;
  };
  await until(what, isFound, () => lastError, timeoutMs);
  return found!;
}
