/** Time options that depend on `--time-zone`, and can therefore be read only after all options are known. */
import { Calendar } from '../../text/calendar';
import { UsageError } from './terminal';

export const TIME_ZONE_OPTION = [
  '--time-zone <name>',
  'zone of dates, and of times without an offset, such as Europe/Paris (default: UTC)',
] as const;

export interface ZonedRangeFlags {
  readonly from?: string;
  readonly to?: string;
  readonly timeZone?: string;
}

/** Reads the value of the option `name` as microseconds since the Unix epoch. */
export function zonedTime(name: string, text: string, timeZone = '+00:00'): number {
  const micros = new Calendar(timeZone).readTime(text);
  if (typeof micros === 'string') throw new UsageError(`${name}: ${micros}`);
  return micros;
}

export function zonedRange({ from, to, timeZone }: ZonedRangeFlags): { from?: number; to?: number; timeZone?: string } {
  return {
    ...(from !== undefined && { from: zonedTime('--from', from, timeZone) }),
    ...(to !== undefined && { to: zonedTime('--to', to, timeZone) }),
    ...(timeZone !== undefined && { timeZone }),
  };
}
