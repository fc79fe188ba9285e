/**
 * The lines and transfers that are compared. Amounts are in minor units, and positive for money that the bank received.
 * All times are local times of the statement's calendar.
 */
import { lastIndexWhere } from '../../log/binary-search';

/** All transfers within this many days of a statement are read. Beyond that, only the unmatched ones are. */
export const NEARBY_DAYS = 60;

export interface Item {
  readonly id: string;
  readonly amount: bigint;
  /** Undefined for a statement line without a date. */
  readonly time: number | undefined;
  /** The distinct normalized ids and label values that a transfer has, or that a line contains. */
  readonly references: readonly string[];
}

export interface StatementLine extends Item {
  readonly text: string;
}

export interface LedgerItem extends Item {
  readonly time: number;
  /** The id of the statement line that an earlier reconciliation matched this transfer to. */
  readonly reconciledWith: string | undefined;
  /** The bank's date of the payment, if the transfer was reconciled or came from a statement. */
  readonly clearedAt: number | undefined;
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

export function sizeOf(amount: bigint): bigint {
  return amount < 0n ? -amount : amount;
}

export function sumOf(items: readonly Pick<Item, 'amount'>[]): bigint {
  return items.reduce((sum, { amount }) => sum + amount, 0n);
}

export function groupByKeys<T, Key>(items: readonly T[], keysOf: (item: T) => Iterable<Key>): Map<Key, T[]> {
  const groups = new Map<Key, T[]>();
  for (const item of items) {
    for (const key of keysOf(item)) {
      const group = groups.get(key);
      if (group) group.push(item);
      else groups.set(key, [item]);
    }
  }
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
    const [from, to] = time === undefined ? [-Infinity, Infinity] : [time - windowMicros, time + windowMicros];
    const first = lastIndexWhere(group, (item) => (item.time as number) < from) + 1;
    const nearby = group.slice(first, first + limit).filter((candidate) => (candidate.time as number) <= to);
    return [...nearby, ...(undatedByAmount.get(amount)?.slice(0, limit - nearby.length) ?? [])];
  };
}
