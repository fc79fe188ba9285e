import { readFileSync } from 'node:fs';

export interface ProcessMemory {
  /** Resident memory in MiB. */
  readonly now: number;
  /** Peak resident memory since the process started, in MiB. */
  readonly peak: number;
}

/** Only works on Linux. Returns zeros if the process has ended or the system does not report it. */
export function memoryOf(pid: number | undefined): ProcessMemory {
  let status = '';
  try {
    status = readFileSync(`/proc/${pid}/status`, 'utf8');
  } catch {
    // The process has ended, or there is no /proc.
  }
  const mebibytes = (field: string): number =>
    Math.round(Number(new RegExp(`^${field}:\\s+(\\d+) kB$`, 'm').exec(status)?.[1] ?? 0) / 1024);
  return { now: mebibytes('VmRSS'), peak: mebibytes('VmHWM') };
}
