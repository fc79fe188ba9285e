/** Parses the columns `frozen`, `locked` and `spending_limits`. */
import { z } from 'zod';
import { type Freeze, FREEZES } from '../../ledger/commands/freezes';
import {
  isZoneName,
  MAX_SPENDING_COUNT,
  MAX_SPENDING_LIMITS,
  SPENDING_PERIODS,
  type SpendingPeriod,
} from '../../ledger/spending/spending-limits';
import { definedFields } from '../../platform/values';
import { readJsonValue, RowError } from './row-values';

/** Matches the client's `SpendingLimit`. */
export interface ImportedSpendingLimit {
  readonly amount?: string;
  readonly count?: number;
  readonly per: SpendingPeriod;
  readonly timeZone?: string;
}

const LIMITS_RULE = `must be a JSON list of at most ${MAX_SPENDING_LIMITS} limits, such as [{"amount":"500.00","count":20,"per":"day","time_zone":"UTC"}]`;
const LIMIT_SCHEMA = z.strictObject({
  amount: z
    .string()
    .regex(/^[\d.]{1,64}$/)
    .optional(),
  count: z.int().min(0).max(MAX_SPENDING_COUNT).optional(),
  per: z.enum(SPENDING_PERIODS),
  time_zone: z.string().refine(isZoneName).optional(),
});
const LIMITS_SCHEMA = z.array(LIMIT_SCHEMA).max(MAX_SPENDING_LIMITS);

export function readFreeze(value: unknown): Freeze {
  const freeze = FREEZES.find((one) => one === value);
  if (freeze === undefined) throw new RowError(`must be one of ${FREEZES.join(', ')}`);
  return freeze;
}

const LOCKS = ['freeze', 'limits', 'all'] as const;
/** The settings of an account that only an administrator can change. */
export type Lock = (typeof LOCKS)[number];

export function readLock(value: unknown): Lock {
  const lock = LOCKS.find((one) => one === value);
  if (lock === undefined) throw new RowError(`must be one of ${LOCKS.join(', ')}`);
  return lock;
}

/** Takes a list, or its JSON text. */
export function readSpendingLimits(value: unknown): ImportedSpendingLimit[] {
  const { data } = LIMITS_SCHEMA.safeParse(readJsonValue(value, LIMITS_RULE));
  if (data === undefined) throw new RowError(LIMITS_RULE);
  return data.map(({ amount, count, per, time_zone }) => ({
    per,
    ...definedFields({ amount, count, timeZone: time_zone }),
  }));
}
