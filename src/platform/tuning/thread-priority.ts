import { existsSync, readlinkSync } from 'node:fs';
import { constants, setPriority } from 'node:os';

/**
 * Lowers this thread's priority, so that consensus gets the CPU first on a busy machine. Only Linux has per-thread
 * priorities.
 */
export function lowerPriority(): void {
  const threadSelfPath = '/proc/thread-self';
  if (process.platform !== 'linux' || !existsSync(threadSelfPath)) return;
  setPriority(Number(readlinkSync(threadSelfPath).split('/').at(-1)), constants.priority.PRIORITY_BELOW_NORMAL);
}
