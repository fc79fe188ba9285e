/** Spending limits in the form in which the rules check them. */
import { hash } from 'node:crypto';
import { minorFromLimit } from '../commands/amounts';
import { invariant } from '../invariant';
import {
  type CalendarPeriod,
  MICROS_PER_MINUTE,
  MINUTES_PER_DAY,
  type TimeZone,
  offsetAt,
  periodAt,
  startOfYear,
} from './calendar';
import { MAX_SPENDING_LIMITS, SPENDING_PERIODS, type SpendingLimit } from './spending-limits';

/** The keys that are derived from names are all smaller. */
const FIRST_RANKED_KEY = 2 ** 30 + 2;
const KEYS_PER_LAYOUT = 64;
/** Zones are ordered by their offsets in both halves of a year that no limit has reached, in minutes since the epoch. */
const TIMES_OF_RANKING = [120, 300].map((day) => startOfYear(2200) + day * MINUTES_PER_DAY);

/** Returns the number of zones that the period had when the row was written, or 0 if its key is from a name. */
export function layoutOfKey(key: number): number {
  return key < FIRST_RANKED_KEY ? 0 : Math.floor((key - FIRST_RANKED_KEY) / KEYS_PER_LAYOUT);
}

/** Counts an account's debits per period. Limits with the same period and zone share it, so a changed limit goes on. */
export class Meter {
  /** The key of the meter's rows in SpendingTable. It is even and not 0. */
  readonly key: number;
  /** The key under rules version 5. */
  readonly namedKey: number;
  private last = { minute: -1, period: 0 };

  constructor(
    readonly per: CalendarPeriod,
    readonly zone: TimeZone,
    key?: number,
  ) {
    this.namedKey = 2 + 2 * (hash('sha256', `${per} ${zone.name.toLowerCase()}`, 'buffer').readUInt32LE(0) >>> 3);
    this.key = key ?? this.namedKey;
  }

  /** @param time microseconds since the Unix epoch */
  periodAt(time: number): number {
    const minute = Math.floor(time / MICROS_PER_MINUTE);
    if (minute !== this.last.minute) this.last = { minute, period: periodAt(this.per, this.zone, minute) };
    return this.last.period;
  }
}

export interface SpendingPolicy {
  readonly limits: readonly {
    readonly limit: SpendingLimit;
    /** Minor units. */
    readonly amount: bigint | undefined;
    /** Undefined for a limit per transaction. */
    readonly meter: Meter | undefined;
  }[];
  readonly meters: readonly Meter[];
}

export const NO_SPENDING_POLICY: SpendingPolicy = { limits: [], meters: [] };

export function spendingPolicyOf(given: readonly SpendingLimit[], scale: number): SpendingPolicy {
  const meters = new Map<number, Meter>();
  const limits = given.map((limit) => {
    const amount = limit.amount === undefined ? undefined : minorFromLimit(limit.amount, 'max', scale);
    invariant(typeof amount !== 'string', "A stored spending limit must fit its ledger's scale.");
    if (limit.per === 'transaction') return { limit, amount, meter: undefined };
    const meter = new Meter(limit.per, limit.zone);
    if (!meters.has(meter.key)) meters.set(meter.key, meter);
    return { limit, amount, meter: meters.get(meter.key) };
  });
  return limits.length === 0 ? NO_SPENDING_POLICY : { limits, meters: [...meters.values()] };
}

/** Gives the meters keys that depend neither on the names of their zones nor on the order of the limits. */
export function withRankedMeters(policy: SpendingPolicy): SpendingPolicy {
  const meters = policy.meters.map((meter) => {
    const { per, zone } = meter;
    const ranked = policy.meters.filter((other) => other.per === per).sort(byOffset);
    const slot = SPENDING_PERIODS.indexOf(per) * MAX_SPENDING_LIMITS + ranked.indexOf(meter);
    return new Meter(per, zone, FIRST_RANKED_KEY + ranked.length * KEYS_PER_LAYOUT + 2 * slot);
  });
  const limits = policy.limits.map((one) => ({ ...one, meter: one.meter && meters[policy.meters.indexOf(one.meter)] }));
  return { limits, meters };
}

function byOffset(a: Meter, b: Meter): number {
  const differences = TIMES_OF_RANKING.map((time) => offsetAt(a.zone, time) - offsetAt(b.zone, time));
  return differences.find((difference) => difference !== 0) ?? a.namedKey - b.namedKey;
}
