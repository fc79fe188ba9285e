/** Spending limits as commands state them (docs/rules-of-money.md, "Spending limits"). */
import { minorFromLimit, normaliseLimit } from '../commands/amounts';
import { ResultCode } from '../commands/result-codes';
import { type TimeZone } from './calendar';

export const MAX_SPENDING_LIMITS = 8;
export const MAX_SPENDING_COUNT = 2 ** 32 - 1;
/** In the order of their numbers in the log. */
export const SPENDING_PERIODS = ['transaction', 'day', 'week', 'month'] as const;
export type SpendingPeriod = (typeof SPENDING_PERIODS)[number];

/** A limit has an amount, a count or both. A limit per transaction has only an amount. */
export interface SpendingLimit {
  /** A normalised decimal, which may be zero. */
  readonly amount?: string | undefined;
  readonly count?: number | undefined;
  readonly per: SpendingPeriod;
  readonly zone: TimeZone;
}

/** An account's own limits, or `chart` for those of its chart entry. */
export type SpendingSetting = readonly SpendingLimit[] | 'chart';

export function isZoneName(name: string): boolean {
  return /^[A-Za-z][\w/+-]{0,63}$/.test(name);
}

export function isValidSpendingLimit({ amount, count, per }: SpendingLimit): boolean {
  if (amount !== undefined && normaliseLimit(amount, 'max') === undefined) return false;
  return count === undefined ? amount !== undefined : per !== 'transaction' && count <= MAX_SPENDING_COUNT;
}

/** Checks that the amounts fit a ledger's scale. Limits are never rounded. */
export function checkSpendingScale(setting: SpendingSetting | undefined, scale: number): ResultCode {
  for (const { amount = '0' } of setting === 'chart' ? [] : (setting ?? [])) {
    const minor = minorFromLimit(amount, 'max', scale);
    if (typeof minor !== 'bigint')
      return minor === 'amount_too_large' ? ResultCode.AMOUNT_TOO_LARGE : ResultCode.AMOUNT_PRECISION;
  }
  return ResultCode.OK;
}

/**
 * Whether `next` has no counterpart for an amount or a count of `present`. A counterpart may have another value, but not
 * another time zone, in which today's payments could belong to another day.
 */
export function dropsSpendingLimit(present: readonly SpendingLimit[], next: readonly SpendingLimit[]): boolean {
  const isSamePeriod = (a: SpendingLimit, b: SpendingLimit): boolean =>
    a.per === b.per && (a.per === 'transaction' || a.zone.name.toLowerCase() === b.zone.name.toLowerCase());
  return present.some((limit) =>
    (['amount', 'count'] as const).some(
      (bound) =>
        limit[bound] !== undefined && !next.some((other) => other[bound] !== undefined && isSamePeriod(limit, other)),
    ),
  );
}

export function isSameSpendingSetting(a: SpendingSetting, b: SpendingSetting): boolean {
  return spendingSettingText(a) === spendingSettingText(b);
}

/** Leaves out the offsets, because a retry may pass through a node with another time zone database. */
export function spendingSettingText(setting: SpendingSetting): string {
  return setting === 'chart'
    ? setting
    : JSON.stringify(setting.map(({ amount, count, per, zone }) => [amount, count, per, zone.name]));
}
