/** The CPU time and disk writes of a process. These work only on Linux. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';

const TICKS_PER_SECOND = 100;

/** Positions in /proc/PID/stat, counted from the field after the program's name. The system time follows each user time. */
const FIELDS = { parent: 1, userTime: 11, userTimeOfEndedChildren: 13 };

/** Returns the CPU time that the process has used since it started. */
export function cpuSecondsOf(pid: number | undefined): number {
  return secondsAt(statOf(pid), FIELDS.userTime);
}

/** Like `cpuSecondsOf`, for the main thread alone. */
export function mainThreadSecondsOf(pid: number | undefined): number {
  return secondsAt(statOf(`${pid}/task/${pid}`), FIELDS.userTime);
}

/** Returns the CPU time that the running and the ended children of these processes have used. */
export function cpuSecondsOfChildren(parents: readonly number[]): number {
  let seconds = 0;
  for (const pid of readdirSync('/proc').map(Number).filter(Number.isInteger)) {
    try {
      const stat = statOf(pid);
      if (parents.includes(stat[FIELDS.parent]!)) seconds += secondsAt(stat, FIELDS.userTime);
    } catch (error) {
      // A process that has just ended is counted below.
      if (existsSync(`/proc/${pid}`)) throw error;
    }
  }
  return parents.reduce((sum, pid) => sum + secondsAt(statOf(pid), FIELDS.userTimeOfEndedChildren), seconds);
}

function statOf(processOrThread: number | string | undefined): number[] {
  const stat = readFileSync(`/proc/${processOrThread}/stat`, 'utf8');
  // The program name, in parentheses, may contain spaces.
  return stat
    .slice(stat.lastIndexOf(')') + 2)
    .split(' ')
    .map(Number);
}

function secondsAt(stat: readonly number[], userField: number): number {
  return (stat[userField]! + stat[userField + 1]!) / TICKS_PER_SECOND;
}

/** Returns undefined if the kernel has no I/O accounting. */
export function bytesWrittenBy(pid: number | undefined): number | undefined {
  const path = `/proc/${pid}/io`;
  const [, bytes] = (existsSync(path) && /^write_bytes: (\d+)$/m.exec(readFileSync(path, 'utf8'))) || [];
  return bytes === undefined ? undefined : Number(bytes);
}
