/** The range of the commands `statement` and `transfers`. */
import { type Command } from 'commander';
import { type Labels, type ListTransfersOptions, type TimeBasis } from '../../client';
import { type Calendar } from '../../text/calendar';
import { type Point } from '../../text/time-text';
import { TIME_BASES } from './commands/transfers';
import { addConsistencyOptions, type ConsistencyOptions } from './consistency';
import { DETAILS_OPTION } from './export-rows';
import { addLabel } from './label-options';
import { oneOf, type Session } from './session';
import { TIME_ZONE_OPTION, zonedPoints } from './zoned-times';

export interface RangeFlags extends ConsistencyOptions {
  readonly from?: string;
  readonly to?: string;
  readonly timeZone?: string;
  readonly by?: TimeBasis;
  readonly newestFirst: boolean;
  readonly details: boolean;
  readonly label?: Labels;
}

export type WithPoints<Flags> = Omit<Flags, 'from' | 'to' | 'by'> & {
  readonly from?: Point;
  readonly to?: Point;
  readonly by: TimeBasis;
  /** Set if `from` was not given, and is the horizon of the retired history. */
  readonly retiredBefore?: number;
};
export type RangeOptions = WithPoints<RangeFlags>;

export function addRangeOptions(command: Command): Command {
  return addConsistencyOptions(command)
    .option('--from <time|offset>', 'start of the range')
    .option('--to <time|offset>', 'end of the range (exclusive)')
    .option(...TIME_ZONE_OPTION)
    .option(
      '--by <basis>',
      `which time to filter and sort by: ${TIME_BASES.join(', ')} (default: effective if --from or --to is a time, or else posting)`,
      oneOf('--by', TIME_BASES),
    )
    .option('--label <key=value>', 'only transfers with this label; may be repeated', addLabel)
    .option(...DETAILS_OPTION)
    .option('--newest-first', 'reverse the order', false);
}

/** Reads `--from` and `--to`. */
export function withPoints<Flags extends RangeFlags>({ from, to, by, ...flags }: Flags): WithPoints<Flags> {
  const points = zonedPoints({ from, to }, flags.timeZone);
  const hasTime = Object.values(points).some((point) => 'time' in point);
  return { ...flags, ...points, by: by ?? (hasTime ? 'effective' : 'posting') };
}

type Range = Pick<ListTransfersOptions, 'labels' | 'by' | 'newestFirst' | `${'from' | 'to'}${'Offset' | 'Time'}`>;

export function rangeOf({ from, to, by, newestFirst, label }: RangeOptions): Range {
  return {
    ...(label && { labels: label }),
    by,
    newestFirst,
    ...(from && ('offset' in from ? { fromOffset: from.offset } : { fromTime: from.time })),
    ...(to && ('offset' in to ? { toOffset: to.offset } : { toTime: to.time })),
  };
}

/**
 * A statement with the newest row first and without a start goes back as far as the history does. If that has been
 * retired, returns the range from the horizon on, whose opening balance adds up with the rows.
 */
export async function keptRangeOf<Options extends RangeOptions>(
  { output }: Session,
  options: Options,
  zone: Calendar,
  readFirstRow: () => Promise<{ readonly retiredBefore?: number }>,
): Promise<Options> {
  if (!options.newestFirst || options.from) return options;
  const { retiredBefore } = await readFirstRow();
  if (retiredBefore === undefined) return options;
  output.note(`The statement begins at ${zone.textAt(retiredBefore)}, because the history before that was retired.`);
  return { ...options, from: { time: retiredBefore }, retiredBefore };
}

/** Returns the time that the opening balance shows, which it does only if the statement begins at the horizon. */
export function openingTimeOf({ retiredBefore }: RangeOptions, zone: Calendar): string | undefined {
  return retiredBefore === undefined ? undefined : zone.textAt(retiredBefore);
}
