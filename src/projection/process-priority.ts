import { readdirSync } from 'node:fs';
import { setPriority } from 'node:os';

/**
 * Sets the scheduling priority of a process, as far as the operating system permits. Most systems let only a privileged
 * user raise a priority. On Linux each thread has its own priority, so this function sets all of them.
 */
export function trySetPriority(pid: number, priority: number): void {
  unlessDeniedOrEnded(() => {
    const threads = process.platform === 'linux' ? readdirSync(`/proc/${pid}/task`).map(Number) : [pid];
    for (const thread of threads) unlessDeniedOrEnded(() => setPriority(thread, priority));
  });
}

function unlessDeniedOrEnded(action: () => void): void {
  try {
    action();
  } catch (error) {
    // The functions of node:os report the system's error code in `info`.
    const { code, info } = error as NodeJS.ErrnoException & { readonly info?: { readonly code: string } };
    if (!['EACCES', 'EPERM', 'ENOENT', 'ESRCH'].includes(info?.code ?? code ?? '')) throw error;
  }
}
