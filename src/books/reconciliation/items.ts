/**
 * The lines and transfers that are compared. Amounts are in minor units, and positive for money that the bank received.
 * All times are local times of the statement's calendar.
 */
import { lastIndexWhere } from '../../log/binary-search';
import { DAY_MICROS, midnightOf } from '../../text/calendar';

/** Beyond this many days from a statement, only the unmatched transfers are read. */
export const NEARBY_DAYS = 60;

export interface Item {
  readonly id: string;
  readonly amount: bigint;
  /** Undefined for a statement line without a date. */
  readonly time: number | undefined;
  /** The distinct normalized ids and label values that a transfer has, or that a line contains. */
  readonly references: readonly string[];
}

/** The two ways in which the money of a sale goes back. Both have its amount and its references. */
export type ReturnKind = 'refund' | 'dispute';

/** What a row says about the event that it reports. A payment and its fee share this. */
export interface LineEvent {
  /** The ids of the event itself, as the file has them. */
  readonly ids: readonly string[];
  readonly isFromProvider: boolean;
  /** Whether the row is about an earlier payment, as that of a dispute is. */
  readonly isFollowUp: boolean;
  /** The row as the file has it. */
  readonly row: string;
}

export interface StatementLine extends Item {
  readonly text: string;
  readonly event?: LineEvent;
}

export interface LedgerItem extends Item {
  readonly time: number;
  /** The distinct ids and label values, as the ledger has them. */
  readonly names?: readonly string[];
  /** The id of the transfer that this one reverses. */
  readonly reverses?: string | undefined;
  /** Whether the transfer was booked as a dispute, a reversal or the like. */
  readonly isFollowUp?: boolean;
  /** What its id or description calls it. */
  readonly returnKind?: ReturnKind | undefined;
  /** The id of the statement line that an earlier reconciliation matched this transfer to. */
  readonly reconciledWith: string | undefined;
  /** The bank's date of the payment, if the transfer was reconciled or came from a statement. */
  readonly clearedAt: number | undefined;
  /** The description of such a transfer. */
  readonly clearedText?: string;
  /** Whether that date may be a day of another zone, so that the statement has the day before or after it. */
  readonly isDayInexact?: boolean;
  /** Whether the statement's time zone differs from UTC. */
  readonly isZoned?: boolean;
  /** Whether a person has undone a match of the transfer. Only a person can then match it. */
  readonly isUndone: boolean;
  readonly transaction: string | undefined;
  /** A hold can explain a line, but is never matched, because it has moved no money. */
  readonly isHold: boolean;
  /** Whether the transfer mentions a fee or interest, or is partly paid, so that even a small charge may belong to it. */
  readonly mayIncludeCharges: boolean;
}

/** A range of times in microseconds. The end is exclusive. */
export interface Period {
  readonly start: number;
  readonly end: number;
}

export function isWithin(time: number, { start, end }: Period): boolean {
  return time >= start && time < end;
}

/** Returns the whole days that are at most `windowMicros` from the day of a time. Without a time, that is all days. */
export function daysAround(time: number | undefined, windowMicros: number): Period {
  if (time === undefined) return ALL_TIME;
  return { start: midnightOf(time) - windowMicros, end: midnightOf(time) + windowMicros + DAY_MICROS };
}

export const ALL_TIME: Period = { start: -Infinity, end: Infinity };

export function covers(outer: Period, inner: Period): boolean {
  return outer.start <= inner.start && outer.end >= inner.end;
}

export function sizeOf(amount: bigint): bigint {
  return amount < 0n ? -amount : amount;
}

export function sumOf(items: readonly Pick<Item, 'amount'>[]): bigint {
  return items.reduce((sum, { amount }) => sum + amount, 0n);
}

export function groupByKeys<T, Key>(items: readonly T[], keysOf: (item: T) => Iterable<Key>): Map<Key, T[]> {
  const groups = new Map<Key, T[]>();
  for (const item of items) for (const key of keysOf(item)) groups.getOrInsert(key, []).push(item);
  return groups;
}

/**
 * Returns a function that finds up to `limit` items with the same amount and a nearby date. An item without a date is
 * near every date.
 */
export function createAmountFinder<T extends Item>(
  items: readonly T[],
  windowMicros: number,
  limit: number,
): (item: Item) => T[] {
  const sorted = items.filter(({ time }) => time !== undefined).sort((a, b) => (a.time as number) - (b.time as number));
  const datedByAmount = groupByKeys(sorted, ({ amount }) => [amount]);
  const undatedByAmount = groupByKeys(items, ({ amount, time }) => (time === undefined ? [amount] : []));
  return ({ amount, time }) => {
    const group = datedByAmount.get(amount) ?? [];
    const { start, end } = daysAround(time, windowMicros);
    const first = lastIndexWhere(group, (item) => (item.time as number) < start) + 1;
    const nearby = group.slice(first, first + limit).filter((candidate) => (candidate.time as number) < end);
    return [...nearby, ...(undatedByAmount.get(amount)?.slice(0, limit - nearby.length) ?? [])];
  };
}
