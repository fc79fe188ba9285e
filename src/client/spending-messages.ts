/** Converts spending limits to and from the messages of ledger.proto. */
import { definedFields } from '../platform/values';
import type * as wire from '../proto/generated/ledger-v1';
import { type AccountChange, type SpendingLimit, type SpendingLimitView } from './types';

export function spendingLimitToWire({ amount, count, per, timeZone = '' }: SpendingLimit): wire.SpendingLimit {
  return { ...definedFields({ amount, count }), per, time_zone: timeZone };
}

export function spendingSettingToWire(spendingLimits: AccountChange['spendingLimits']): wire.SpendingLimits | null {
  if (spendingLimits === undefined) return null;
  if (spendingLimits === 'default') return { limits: [], from_chart: true };
  return { limits: spendingLimits.map(spendingLimitToWire), from_chart: false };
}

export function spendingLimitView(limit: wire.SpendingLimit): SpendingLimitView {
  const { amount, count, amount_left: amountLeft, count_left: countLeft, resets_at: end } = limit;
  return {
    ...definedFields({ amount, count }),
    per: limit.per as SpendingLimit['per'],
    timeZone: limit.time_zone,
    ...definedFields({ amountLeft, countLeft, resetsAt: end === undefined ? undefined : Number(end) }),
  };
}
