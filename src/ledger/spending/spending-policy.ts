/** Spending limits in the form in which the rules check them. */
import { hash } from 'node:crypto';
import { minorFromLimit } from '../commands/amounts';
import { invariant } from '../invariant';
import { type CalendarPeriod, MICROS_PER_MINUTE, type TimeZone, periodAt } from './calendar';
import { type SpendingLimit } from './spending-limits';

/** Counts an account's debits per period. Limits with the same period and zone share it, so a changed limit goes on. */
export class Meter {
  private last = { minute: -1, period: 0 };

  /** @param key the key of the meter's rows in SpendingTable. It is even and not 0. */
  constructor(
    readonly per: CalendarPeriod,
    readonly zone: TimeZone,
    readonly key = 2 + 2 * (hash('sha256', `${per} ${zone.name.toLowerCase()}`, 'buffer').readUInt32LE(0) >>> 3),
  ) {}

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
