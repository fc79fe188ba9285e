import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';

/** The processes on this machine. */
export interface ProcessTable {
  readonly ownPid: number;
  isAlive(pid: number): boolean;
  /** Returns the start time of a running process in the system's own format, or undefined if it is not available. */
  startOf(pid: number): string | undefined;
}

export const systemProcesses: ProcessTable = {
  ownPid: process.pid,
  isAlive: (pid) => {
    try {
      process.kill(pid, 0);
      return true;
    } catch (error) {
      // EPERM: the process is running, but belongs to another user.
      return (error as NodeJS.ErrnoException).code === 'EPERM';
    }
  },
  startOf: (pid) => startTimeOnLinux(pid) ?? startTimeFromPs(pid),
};

/**
 * Returns the process's start time in ticks since boot, prefixed with the boot id. The boot id is needed because, after
 * a reboot, another process can have the same pid and the same start time.
 */
function startTimeOnLinux(pid: number): string | undefined {
  try {
    const bootId = readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim();
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
    // The process name, in parentheses, may contain spaces, but the later fields don't. The first field after the name
    // is field 3, and the start time is field 22.
    const startTicks = stat.slice(stat.lastIndexOf(')') + 2).split(' ')[22 - 3];
    return startTicks === undefined ? undefined : `${bootId}/${startTicks}`;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT' || code === 'ESRCH' || code === 'EACCES') return undefined;
    throw error;
  }
}

function startTimeFromPs(pid: number): string | undefined {
  const { status, stdout } = spawnSync('ps', ['-o', 'lstart=', '-p', String(pid)], { encoding: 'utf8' });
  return status === 0 && stdout.trim() !== '' ? stdout.trim() : undefined;
}
