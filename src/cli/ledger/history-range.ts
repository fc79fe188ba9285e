/** The range of the commands `statement` and `transfers`. */
import { type Command } from 'commander';
import { type Labels, type LedgerClient, type ListTransfersOptions, type TimeBasis } from '../../client';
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
  readonly by: TimeBasis;
  readonly newestFirst: boolean;
  readonly details: boolean;
  readonly label?: Labels;
}

export type WithPoints<Flags> = Omit<Flags, 'from' | 'to'> & { readonly from?: Point; readonly to?: Point };
export type RangeOptions = WithPoints<RangeFlags>;

export function addRangeOptions(command: Command): Command {
  return addConsistencyOptions(command)
    .option('--from <time|offset>', 'start of the range')
    .option('--to <time|offset>', 'end of the range (exclusive)')
    .option(...TIME_ZONE_OPTION)
    .option(
      '--by <basis>',
      `which time to filter and sort by: ${TIME_BASES.join(', ')}`,
      oneOf('--by', TIME_BASES),
      'posting',
    )
    .option('--label <key=value>', 'only transfers with this label; may be repeated', addLabel)
    .option(...DETAILS_OPTION)
    .option('--newest-first', 'reverse the order', false);
}

/** Reads `--from` and `--to`. An empty value leaves that end of the range open. */
export function withPoints<Flags extends RangeFlags>({ from, to, ...flags }: Flags): WithPoints<Flags> {
  return { ...flags, ...zonedPoints({ from: from || undefined, to: to || undefined }, flags.timeZone) };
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

interface Times {
  readonly timestamp: number;
  /** 0 if there is none. */
  readonly effectiveTime: number;
}

/** Tells the user if the other kind of time selects other rows. Otherwise, a backdated month would just look empty. */
export class OtherBasisNote {
  private readonly other: TimeBasis;
  private readonly from: number;
  private readonly to: number;
  private differs = false;

  constructor(private readonly range: RangeOptions) {
    const { by, from, to } = range;
    this.other = by === 'posting' ? 'effective' : 'posting';
    this.from = from && 'time' in from ? from.time : -Infinity;
    this.to = to && 'time' in to ? to.time : Infinity;
  }

  /** Takes note of rows that the command shows. */
  add(rows: readonly Times[]): void {
    this.differs ||= rows.some((row) => !this.includes(row, this.other));
  }

  async print({ output }: Session, client: LedgerClient<'return'>, filter: ListTransfersOptions): Promise<void> {
    const { by, from, to } = this.range;
    const ends = [from, to].flatMap((point) => point ?? []);
    if (ends.length === 0 || ends.some((point) => 'offset' in point)) return;
    if (!this.differs && !(await this.otherHasMore(client, filter))) return;
    output.note(`This range is by ${by} time. With --by ${this.other}, it has other rows.`);
  }

  /** An account's totals tell whether any further money has moved. Without them, only the first page can be compared. */
  private async otherHasMore(
    client: LedgerClient<'return'>,
    { pageToken: _, ...filter }: ListTransfersOptions,
  ): Promise<boolean> {
    const other = await client.listTransfers({ ...filter, by: this.other });
    if (other.transfers.some((row) => !this.includes(row, this.range.by))) return true;
    if (other.nextPageToken === '' || !other.opening) return false;
    const [own, others] = [await client.listTransfers({ ...filter, pageSize: 1 }), other].map(
      ({ opening, closing }) => {
        const totals = [closing?.debitsPosted, closing?.creditsPosted, opening?.debitsPosted, opening?.creditsPosted];
        const [debits = 0n, credits = 0n, earlierDebits = 0n, earlierCredits = 0n] = totals.map((total = '0') =>
          BigInt(total.replace('.', '')),
        );
        return debits + credits - earlierDebits - earlierCredits;
      },
    );
    return own !== others;
  }

  private includes({ timestamp, effectiveTime }: Times, by: TimeBasis): boolean {
    const time = by === 'effective' ? effectiveTime || timestamp : timestamp;
    return time >= this.from && time < this.to;
  }
}
