/**
 * Pairs the entries of one transaction into transfers. The transfers' ids come from their positions, so the result must
 * depend neither on the order of the rows nor on the release: a repeated import would be refused.
 */
import { type Decimal } from 'decimal.js';
import { RowError } from '../row-values';
import { formatDecimal, ZERO } from '../statement/exact';
import { type AccountAmount } from './entry-table';
import { type CopiesChoice } from '../profiles/import-profile';
import { type Calendar } from '../../../text/calendar';

export interface EntryPair<Entry> {
  readonly payer: Entry;
  readonly payee: Entry;
  readonly amount: Decimal;
}

interface Net<Entry> {
  readonly entry: Entry;
  rest: Decimal;
}

/** Throws RowError if the entries of a ledger do not add up to zero. */
export function pairEntries<Entry extends AccountAmount>(entries: readonly Entry[]): EntryPair<Entry>[] {
  const ledgers = [...new Set(entries.map(({ ledger }) => ledger))].sort();
  return ledgers.flatMap((ledger) => {
    const nets = netsOf(entries.filter((entry) => entry.ledger === ledger));
    const surplus = nets.reduce((sum, { rest }) => sum.plus(rest), ZERO);
    if (surplus.isZero()) return pairsOf(nets);
    const sides = surplus.isPositive() ? 'credits exceed its debits' : 'debits exceed its credits';
    const amount = `${formatDecimal(surplus.abs())} ${ledger ?? ''}`.trim();
    const advice =
      ledgers.length > 1 ? '; each currency must balance, so book an exchange through an account in each' : '';
    throw new RowError(`does not balance: its ${sides} by ${amount}${advice}`);
  });
}

/** An account cannot pay itself, so its entries are added up. The largest one stands for them all. */
function netsOf<Entry extends AccountAmount>(entries: Entry[]): Net<Entry>[] {
  entries.sort((a, b) => (a.account === b.account ? b.amount.comparedTo(a.amount) : a.account < b.account ? -1 : 1));
  const nets: Net<Entry>[] = [];
  for (const entry of entries) {
    const last = nets.at(-1);
    if (last?.entry.account === entry.account) last.rest = last.rest.plus(entry.amount);
    else nets.push({ entry, rest: entry.amount });
  }
  return nets.filter(({ rest }) => !rest.isZero());
}

function pairsOf<Entry>(nets: readonly Net<Entry>[]): EntryPair<Entry>[] {
  const payees = nets.filter(({ rest }) => rest.isPositive());
  const pairs: EntryPair<Entry>[] = [];
  let next = 0;
  for (const { entry: payer, rest } of nets.filter((net) => net.rest.isNegative())) {
    for (let owed = rest.negated(); !owed.isZero();) {
      const payee = payees[next]!;
      const amount = owed.lt(payee.rest) ? owed : payee.rest;
      pairs.push({ payer, payee: payee.entry, amount });
      owed = owed.minus(amount);
      payee.rest = payee.rest.minus(amount);
      if (payee.rest.isZero()) next++;
    }
  }
  return pairs;
}

// Finds the entries that a file has twice, as happens when overlapping exports are joined or a query repeats rows.

export interface PlacedEntry extends AccountAmount {
  readonly line: number;
  readonly id: string | undefined;
  /** Consecutive rows of one transaction have the same number. */
  readonly run: number;
  /** Equal for identical rows. */
  readonly checksum: number;
}

/**
 * Returns the entries of one transaction without their copies. Throws RowError if entries without ids look like a second
 * copy of the transaction and `choice` is undefined, because only the user knows whether they are.
 * @param entries those whose amount is not zero
 */
export function withoutCopies<Entry extends PlacedEntry>(
  entries: readonly Entry[],
  choice: CopiesChoice | undefined,
): readonly Entry[] {
  if (entries.length < 3) return entries;
  const ids = new Set(entries.map(({ id }) => id));
  // An id that all entries share is that of the transaction, and says nothing about copies.
  if (ids.size > 1 && !ids.has(undefined)) {
    if (ids.size === entries.length) return entries;
    return [...new Map(entries.map((entry) => [`${entry.id}\n${contentOf(entry)}`, entry])).values()];
  }
  if (choice === 'take' || entries.length < 4) return entries;
  const originals = withoutRepeatedRows(withoutRepeatedRuns(entries));
  if (choice === 'skip' || originals.length === entries.length) return originals;
  const kept = new Set(originals);
  throw new RowError({
    problem: `appears again in line ${entries.find((entry) => !kept.has(entry))?.line}`,
    choices: { '--copies skip': 'to count it once', '--copies take': 'if all its entries are payments' },
  });
}

/** Removes balanced copies that are elsewhere in the file. Another export may describe them differently. */
function withoutRepeatedRuns<Entry extends PlacedEntry>(entries: readonly Entry[]): readonly Entry[] {
  if (entries[0]?.run === entries.at(-1)?.run) return entries;
  const seen = new Set<string>();
  return [...Map.groupBy(entries, ({ run }) => run).values()].flatMap((run) => {
    if (!run.reduce((sum, { amount }) => sum.plus(amount), ZERO).isZero()) return run;
    const content = run.map(contentOf).sort().join('\n');
    if (seen.has(content)) return [];
    seen.add(content);
    return run;
  });
}

/** Removes adjacent copies. They show in that every row of the transaction is repeated, down to its last cell. */
function withoutRepeatedRows<Entry extends PlacedEntry>(entries: readonly Entry[]): readonly Entry[] {
  if (new Set(entries.map(({ checksum }) => checksum)).size * 2 > entries.length) return entries;
  const groups = [...Map.groupBy(entries, (entry) => `${entry.checksum} ${contentOf(entry)}`).values()];
  const copies = groups.map(({ length }) => length).reduce(greatestCommonDivisor);
  return copies === 1 ? entries : groups.flatMap((group) => group.slice(0, group.length / copies));
}

function greatestCommonDivisor(a: number, b: number): number {
  return b === 0 ? a : greatestCommonDivisor(b, a % b);
}

function contentOf({ account, ledger, amount }: AccountAmount): string {
  return JSON.stringify([account, ledger, amount.toFixed()]);
}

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

/** Decides on which day each entry of a transaction counts. */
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
