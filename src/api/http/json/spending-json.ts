/** Spending limits in the requests and responses of accounts and charts. */
import { z } from 'zod';
import { MAX_SPENDING_COUNT, SPENDING_PERIODS } from '../../../ledger/spending/spending-limits';
import { definedFields } from '../../../platform/values';
import { type SpendingLimits } from '../../../proto/generated/ledger-v1';
import { type SpendingLimitSpec } from '../../../service/ledger/spending-items';
import * as field from '../fields';
import { requestBody } from '../request-body';
import { Decimal, Integer, Microseconds, Text, namedSchema } from '../schemas';

const LimitBody = requestBody('SpendingLimitRequest', {
  amount: field.text('500.00').optional().describe('The most that may be debited. Give this, `count` or both.'),
  count: field.wholeNumber
    .max(MAX_SPENDING_COUNT, 'must be below 2^32')
    .optional()
    .describe('The highest number of debits.'),
  per: field.oneOf(SPENDING_PERIODS),
  time_zone: field
    .text('Europe/Berlin')
    .default('')
    .describe('The IANA time zone in which periods begin. Default: the one that the ledger has now.'),
});

export const spendingLimitsField = field.listOf(LimitBody);

/** Like a balance limit, it is documented with one type only; see `limitMeta`. */
export const changedSpendingLimitsField = z
  .custom<readonly unknown[] | 'default'>(
    (value) => Array.isArray(value) || value === 'default',
    'must be a list, or "default"',
  )
  .nullish()
  .meta({
    ...spendingLimitsField.meta(),
    anyOf: undefined,
    description:
      'All spending limits of the account; see `replace_limits`. `[]` means none, and the text `default` means those of the chart.',
  });

export function parseSpendingLimits(list: readonly unknown[], path = 'spending_limits'): SpendingLimitSpec[] {
  return field
    .parseList(LimitBody, list, path)
    .map(({ per, time_zone, ...bounds }) => ({ per, time_zone, ...definedFields(bounds) }));
}

/** Null removes the account's own limits, like `default`. */
export function parseSpendingSetting(value: z.output<typeof changedSpendingLimitsField>): SpendingLimits | null {
  if (value === undefined) return null;
  const isDefault = value === null || value === 'default';
  return { limits: isDefault ? [] : parseSpendingLimits(value), from_chart: isDefault };
}

export const SpendingLimitSchema = namedSchema(
  'SpendingLimit',
  z.object({
    amount: Decimal.optional(),
    count: Integer.optional(),
    per: Text,
    time_zone: Text,
    amount_left: Decimal.optional().describe(
      'What is left in this period. Only for an account that the caller may read.',
    ),
    count_left: Integer.optional(),
    resets_at: Microseconds.optional().describe('The end of the period, in microseconds since the Unix epoch.'),
  }),
);
