/** Decides on which day each entry of a transaction counts. */
import { type Calendar } from '../../../text/calendar';
import { RowError } from '../row-values';
import { ZERO } from '../statement/exact';
import { type EntryPair, pairEntries } from './entry-pairs';
import { type AccountAmount } from './entry-table';

/** A system that reads the clock for each entry can pass midnight meanwhile. A longer gap means another booking day. */
const MAX_MINUTES_ACROSS_MIDNIGHT = 5;
/** In hledger, a tag `date:` or a date in brackets gives a posting its own date. The year may be left out. */
const POSTING_DATE_PATTERN =
  /(?:^|[\s,])date: *((?:\d{4}[-/.])?\d\d?[-/.]\d\d?)|\[((?:\d{4}[-/.])?\d\d?[-/.]\d\d?)(?:=[\d/.-]+)?\]/;

export const CLEARING_CHOICES = {
  '--clearing-account NAME': 'to book each entry on its own day through that account',
  '--clearing-account none': 'to book all on the day of the transaction',
};

export interface DatedEntry extends AccountAmount {
  readonly time: number | undefined;
  /** The start of the day that the comment of an hledger posting gives it. */
  readonly ownTime: number | undefined;
}

export interface DatedPair<Entry> extends EntryPair<Entry> {
  readonly time: number | undefined;
}

/** The transactions in which some entry counts on another day than its own. */
export interface MovedEntries {
  readonly first: string;
  readonly count: number;
}

export class EntryDays {
  acrossMidnight: MovedEntries | undefined;
  /** The transactions in which the date of an hledger posting has given way to that of the transaction. */
  postingDates: MovedEntries | undefined;

  /** @param clearingAccount the value of `--clearing-account` */
  constructor(
    private readonly calendar: Calendar,
    private readonly clearingAccount: string | undefined,
  ) {}

  /** Returns the date in the comment of an hledger posting. Throws RowError if that day does not exist. */
  postingTimeOf(comment: string | undefined, time: number | undefined): number | undefined {
    const [, tagged, bracketed] = (comment && POSTING_DATE_PATTERN.exec(comment)) || [];
    const parts = (tagged ?? bracketed)?.split(/[-/.]/);
    if (!parts || time === undefined) return undefined;
    if (parts.length === 2) parts.unshift(this.calendar.dateAt(time).slice(0, 4));
    const ownTime = this.calendar.readTime(parts.map((part) => part.padStart(2, '0')).join('-'));
    if (typeof ownTime === 'string') throw new RowError(`the date of the posting says ${ownTime}`);
    return ownTime;
  }

  /**
   * Pairs the entries of a transaction into transfers, each with its time. Throws RowError.
   * @param rows all its rows, whose earliest time is that of the transaction
   * @param entries those that move money
   */
  pair<Entry extends DatedEntry>(name: string, rows: readonly Entry[], entries: readonly Entry[]): DatedPair<Entry>[] {
    const { clearingAccount } = this;
    const times = rows.flatMap(({ time }) => time ?? []);
    const time = times.length === 0 ? undefined : Math.min(...times);
    const pairs = pairEntries(entries).map(({ payer, payee, amount }) => ({ payer, payee, amount, time }));
    if (time === undefined || clearingAccount === 'none') return pairs;
    const usesOwnTimes = clearingAccount !== undefined;
    if (!usesOwnTimes && entries.some(({ ownTime }) => ownTime !== undefined && ownTime !== time))
      this.postingDates = withAnother(this.postingDates, name);
    const timeOf = (entry: Entry): number => (usesOwnTimes ? entry.ownTime : undefined) ?? entry.time ?? time;
    if (entries.every((entry) => timeOf(entry) === time)) return pairs;
    const days = [...new Set([time, ...entries.map(timeOf)].map((each) => this.calendar.dateAt(each)))];
    if (days.length === 1) return pairs;
    if (entries.every((entry) => Math.abs(timeOf(entry) - time) <= MAX_MINUTES_ACROSS_MIDNIGHT * 60_000_000)) {
      this.acrossMidnight = withAnother(this.acrossMidnight, name);
      return pairs;
    }
    if (clearingAccount !== undefined) return this.pairByDay(entries, timeOf, clearingAccount);
    const both = [...new Set([...rows.map((row) => this.calendar.dateAt(timeOf(row))), ...days])].slice(0, 2);
    const remark = 'otherwise give its entries one time';
    throw new RowError({ problem: `has entries on ${both.join(' and ')}`, choices: CLEARING_CHOICES, remark });
  }

  /**
   * Returns when the transaction would begin with the other choice of `--clearing-account`, or undefined if that choice
   * makes no difference to it.
   */
  otherTimeOf(rows: readonly DatedEntry[], entries: readonly DatedEntry[]): number | undefined {
    if (rows.every(({ time, ownTime }) => ownTime === undefined && time === rows[0]!.time)) return undefined;
    const time = Math.min(...rows.flatMap((row) => row.time ?? []));
    const ownTimes = entries.map((entry) => entry.ownTime ?? entry.time ?? time);
    const day = this.calendar.dateAt(time);
    if (ownTimes.every((each) => each === time || this.calendar.dateAt(each) === day)) return undefined;
    return this.clearingAccount === undefined || this.clearingAccount === 'none' ? Math.min(...ownTimes) : time;
  }

  private pairByDay<Entry extends DatedEntry>(
    entries: readonly Entry[],
    timeOf: (entry: Entry) => number,
    clearingAccount: string,
  ): DatedPair<Entry>[] {
    const inOrder = entries.toSorted((a, b) => timeOf(a) - timeOf(b));
    const entriesByDay = Map.groupBy(inOrder, (entry) => this.calendar.dateAt(timeOf(entry)));
    const counterparts = new Set<Entry>();
    const pairs = [...entriesByDay.values()].flatMap((ofDay) => {
      const rests = new Map<string | undefined, Entry>();
      for (const entry of ofDay) {
        const account = clearingAccount.replaceAll('{currency}', entry.ledger ?? '');
        const amount = (rests.get(entry.ledger)?.amount ?? ZERO).minus(entry.amount);
        rests.set(entry.ledger, { ...entry, account, amount });
      }
      for (const rest of rests.values()) counterparts.add(rest);
      return pairEntries([...ofDay, ...rests.values()]).map((pair) => ({ ...pair, time: timeOf(ofDay[0]!) }));
    });
    // Limits apply in the order of the transfers, so a clearing account that receives first needs no overdraft.
    return pairs.sort((a, b) => Number(counterparts.has(a.payer)) - Number(counterparts.has(b.payer)));
  }
}

function withAnother(moved: MovedEntries | undefined, name: string): MovedEntries {
  return { first: moved?.first ?? name, count: (moved?.count ?? 0) + 1 };
}
