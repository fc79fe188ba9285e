/** Time options that depend on `--time-zone`, and can therefore be read only after all options are known. */
import { type Command } from 'commander';
import { type PointInTime, type TimeBasis } from '../../client';
import { Calendar, calendarOf } from '../../text/calendar';
import { type Point } from '../../text/time-text';
import { readZonedPoint } from '../../text/zoned-point';
import { parseZone, zoneProblem } from '../../text/zone-names';
import { type Terminal, UsageError } from './terminal';

export const TIME_ZONE_OPTION = [
  '--time-zone <name>',
  'zone of dates, and of times without an offset, such as America/New_York (default: $LEDGER_TIME_ZONE, or UTC)',
] as const;

/** `TZ` is not used, because a script must book the same times on every machine. */
export function zoneOfEnvironment({ environment }: Pick<Terminal, 'environment'>): string | undefined {
  const zone = environment['LEDGER_TIME_ZONE']?.trim() || undefined;
  if (zone === undefined || parseZone(zone)) return zone;
  throw new UsageError(`LEDGER_TIME_ZONE: "${zone}" ${zoneProblem(zone)}`);
}

/** Makes the zone of the environment the default of `--time-zone`, and refuses an unknown zone even if no date needs it. */
export function useEnvironmentZone(program: Command, terminal: Pick<Terminal, 'environment'>): void {
  program.hook('preAction', (_, command) => {
    const has = (flag: string): boolean => command.options.some(({ long }) => long === flag);
    // A profile can name a zone too, which comes first; see given-profile.ts.
    if (!has('--time-zone') || has('--profile')) return;
    const zone = command.opts<ZonedRangeFlags>().timeZone ?? zoneOfEnvironment(terminal);
    if (!zone) return;
    calendarOf(zone);
    command.setOptionValue('timeZone', zone);
  });
}

export interface ZonedRangeFlags {
  readonly from?: string;
  readonly to?: string;
  readonly timeZone?: string;
}

/** Reads the value of the option `name` as microseconds since the Unix epoch. */
export function zonedTime(name: string, text: string, timeZone = '+00:00'): number {
  const micros = calendarOf(timeZone).readTime(text);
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

/** Reads the options that are given, each of which is a log offset or a time. */
export function zonedPoints<Name extends string>(
  texts: Readonly<Record<Name, string | undefined>>,
  timeZone: string | undefined,
): Partial<Record<Name, Point>> {
  const zone = timeZone === undefined ? undefined : new Calendar(timeZone);
  const points: Partial<Record<Name, Point>> = {};
  for (const [name, text] of Object.entries(texts) as [Name, string | undefined][]) {
    if (text === undefined) continue;
    const point = readZonedPoint(text, name === 'from' ? 'from' : 'to', zone);
    if (typeof point === 'string') throw new UsageError(`--${name}: ${point}`);
    points[name] = point;
  }
  return points;
}

export const BEFORE_OPTION = [
  '--before <time|offset>',
  'like --at, but exclusive: --before 2024-06-01 is the end of May',
] as const;

export interface PastPointFlags {
  readonly at?: string;
  readonly before?: string;
  readonly timeZone?: string;
  readonly by?: TimeBasis;
}

/** Converts `--at` or `--before` to the client's options. `point` is the one that is given. */
export function pastPointOf({ at, before, timeZone, by }: PastPointFlags): {
  readonly point: Point | undefined;
  readonly options: { readonly at?: PointInTime; readonly before?: PointInTime };
} {
  if (at !== undefined && before !== undefined) throw new UsageError('give --at or --before, but not both');
  const points = zonedPoints({ at, before }, timeZone);
  const point = points.at ?? points.before;
  if (!point) return { point, options: {} };
  return { point, options: { [points.at ? 'at' : 'before']: by && 'time' in point ? { ...point, by } : point } };
}
