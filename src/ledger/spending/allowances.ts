/** Shows what is left of an account's spending limits. The state has no clock, so the caller supplies the time. */
import { smaller } from '../splits/shares';
import { type Usage, keyOfPeriod, usageIn } from '../tables/spending-table';
import type { Tables } from '../tables/tables';
import { MICROS_PER_MINUTE, endOfPeriod, periodAt } from './calendar';
import { type SpendingLimit } from './spending-limits';
import { totalUsage } from './total-usage';

export interface SpendingView {
  readonly isFromChart: boolean;
  readonly limits: readonly SpendingLimit[];
  /** For each limit: its amount in minor units, and the usage in the latest even and odd period. */
  readonly states: readonly { readonly amount: bigint | undefined; readonly usages: readonly Usage[] }[];
}

/** Amounts are in minor units. What is left is never negative, although forced transfers can exceed a limit. */
export interface Allowance {
  readonly limit: SpendingLimit;
  readonly amount: bigint | undefined;
  readonly amountLeft: bigint | undefined;
  readonly countLeft: number | undefined;
  /** The end of the period in microseconds since the Unix epoch; undefined for a limit per transaction. */
  readonly resetsAt: number | undefined;
}

/** Returns undefined if neither the account nor its chart entry states any limits. */
export function spendingViewOf({ spending, spendingPolicies }: Tables, handle: number): SpendingView | undefined {
  const { limits } = spendingPolicies.metered(handle);
  const isFromChart = !spendingPolicies.hasOwn(handle);
  if (isFromChart && limits.length === 0) return undefined;
  const states = limits.map(({ amount, meter }) => ({
    amount,
    usages: meter ? [0, 1].map((period) => totalUsage(spending, handle, meter, period)) : [],
  }));
  return { isFromChart, limits: limits.map(({ limit }) => limit), states };
}

/** @param time microseconds since the Unix epoch */
export function allowancesOf(
  { spending }: { readonly spending?: SpendingView | undefined },
  time: number,
): Allowance[] {
  const minute = Math.floor(time / MICROS_PER_MINUTE);
  return (spending?.limits ?? []).map((limit, i) => {
    const [{ count, per, zone }, { amount, usages = [] } = {}] = [limit, spending?.states[i]];
    if (per === 'transaction') return { limit, amount, amountLeft: amount, countLeft: undefined, resetsAt: undefined };
    const period = periodAt(per, zone, minute);
    const used = usageIn(period, usages[keyOfPeriod(0, period)]);
    return {
      limit,
      amount,
      amountLeft: amount === undefined ? undefined : amount - smaller(amount, used.amount),
      countLeft: count === undefined ? undefined : Math.max(0, count - used.count),
      resetsAt: endOfPeriod(per, zone, minute) * MICROS_PER_MINUTE,
    };
  });
}
