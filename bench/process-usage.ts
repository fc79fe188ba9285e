/** The CPU time and disk writes of a process. These work only on Linux. */
import { existsSync, readFileSync } from 'node:fs';

const TICKS_PER_SECOND = 100;

/** Returns the CPU time that the process has used since it started. */
export function cpuSecondsOf(pid: number | undefined): number {
  const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
  // The program name, in parentheses, may contain spaces.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  const [user, system] = [fields[11], fields[12]];
  return (Number(user) + Number(system)) / TICKS_PER_SECOND;
}

/** Returns undefined if the kernel has no I/O accounting. */
export function bytesWrittenBy(pid: number | undefined): number | undefined {
  const path = `/proc/${pid}/io`;
  const [, bytes] = (existsSync(path) && /^write_bytes: (\d+)$/m.exec(readFileSync(path, 'utf8'))) || [];
  return bytes === undefined ? undefined : Number(bytes);
}
