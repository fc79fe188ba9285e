/** Time options that depend on `--time-zone`, and can therefore be read only after all options are known. */
import { type Command } from 'commander';
import { type PointInTime, type Time, type TimeBasis } from '../../client';
import { Calendar, calendarOf } from '../../text/calendar';
import { bareDayProblem, needsZone, type Point, readTime } from '../../text/time-text';
import { readZonedPoint } from '../../text/zoned-point';
import { parseZone, zoneProblem } from '../../text/zone-names';
import { type Terminal, UsageError } from './terminal';
import { consistencyOf, type ConsistencyOptions } from './consistency';
import { type Session } from './session';

export const TIME_ZONE_OPTION = [
  '--time-zone <name>',
  'zone of dates, and of times without an offset, such as America/New_York (default: $LEDGER_TIME_ZONE, or that of the ledger)',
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
    // The zone of a new ledger is stored for everybody, so it does not come from one user's environment.
    const isStored = command.name() === 'create-ledger';
    const zone = command.opts<ZonedRangeFlags>().timeZone ?? (isStored ? undefined : zoneOfEnvironment(terminal));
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
export function zonedTime(name: string, text: string, timeZone: string | undefined): number {
  const micros = timeZone === undefined ? readTime(text) : calendarOf(timeZone).readTime(text);
  if (typeof micros === 'string') throw new UsageError(`${name}: ${micros}`);
  return micros;
}

/** Like `zonedTime`, but leaves a day without a zone to the client, which reads it in the zone of the ledger. */
export function timeForClient(name: string, text: string, timeZone: string | undefined): number | string {
  const micros = zonedTime(name, text, timeZone);
  return timeZone === undefined && needsZone(text) ? text : micros;
}

/**
 * Gives the flags the zone of a ledger, for a command that needs the times itself.
 * @param showsTimes whether the command also prints times, so that it needs the zone in any case
 */
export async function withLedgerZone<Flags extends ZonedRangeFlags & PastPointFlags & Partial<ConsistencyOptions>>(
  session: Session,
  flags: Flags,
  subject: { readonly ledger?: string | undefined; readonly account?: string | undefined },
  showsTimes = false,
): Promise<Flags> {
  const hasDay = [flags.from, flags.to, flags.at, flags.before].some(needsZone);
  if (flags.timeZone !== undefined || !(hasDay || showsTimes)) return flags;
  const question = { ledgers: [subject.ledger ?? ''], accounts: [subject.account ?? ''] };
  const limits = {
    timeoutMs: session.timeoutMs,
    consistency: consistencyOf({ consistency: 'linearizable', ...flags }),
  };
  const timeZone = await session.withClient(({ zones }) => zones.of(question, limits));
  return { ...flags, timeZone };
}

export function zonedRange({ from, to, timeZone }: ZonedRangeFlags): { from?: Time; to?: Time; timeZone?: string } {
  return {
    ...(from !== undefined && { from: timeForClient('--from', from, timeZone) }),
    ...(to !== undefined && { to: timeForClient('--to', to, timeZone) }),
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
  readonly point: Point | { readonly time: string } | undefined;
  readonly options: { readonly at?: PointInTime; readonly before?: PointInTime };
} {
  if (at !== undefined && before !== undefined) throw new UsageError('give --at or --before, but not both');
  const problem = bareDayProblem(at, (day) => `--before ${day}`);
  if (problem) throw new UsageError(`--at: ${problem}`);
  const points = zonedPoints({ at, before }, timeZone);
  const parsed = points.at ?? points.before;
  if (!parsed) return { point: undefined, options: {} };
  const text = at ?? before ?? '';
  // A time outside the ledger's range stands for one end of it, in every zone.
  const isLeftToClient = timeZone === undefined && needsZone(text) && typeof readTime(text) === 'number';
  const point = isLeftToClient ? { time: text } : parsed;
  return { point, options: { [points.at ? 'at' : 'before']: by && 'time' in point ? { ...point, by } : point } };
}
