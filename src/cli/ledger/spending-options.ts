/** Parses the option `--spending-limit`, and formats spending limits as text. */
import { z } from 'zod';
import { type SpendingLimit, type SpendingLimitView } from '../../client';
import { UsageError } from './terminal';
import { SPENDING_PERIODS } from '../../ledger/spending/spending-limits';
import { definedFields } from '../../platform/values';
import { type Cell, timeText } from './output';

const EXAMPLE = 'amount=500.00,count=20,per=day,time_zone=Europe/Berlin';

export const SPENDING_LIMIT_HELP = `such as ${EXAMPLE}; may be repeated`;

/** A limit whose values are all text, as in the option and in the file of a chart. */
export const SPENDING_LIMIT_SCHEMA = z
  .strictObject({
    amount: z.string().optional(),
    count: z.string().regex(/^\d+$/, 'expected a whole number').transform(Number).optional(),
    per: z.enum(SPENDING_PERIODS),
    time_zone: z.string().optional(),
  })
  .transform(({ amount, count, per, time_zone }): SpendingLimit => ({
    per,
    ...definedFields({ amount, count, timeZone: time_zone }),
  }));

/** Converts the values of all `--spending-limit` options. `none` stands for an empty list. */
export function parseSpendingOptions(values: readonly string[]): SpendingLimit[] {
  return values.join() === 'none' ? [] : values.map(parseLimit);
}

export const REPLACE_LIMITS_OPTION = [
  '--replace-limits',
  'drop the spending limits that --spending-limit does not repeat',
] as const;

export interface SpendingOptions {
  readonly spendingLimit?: readonly string[];
  readonly replaceLimits?: boolean;
}

/** The word `none` itself asks to drop all limits. */
export function replacesLimits({ spendingLimit, replaceLimits }: SpendingOptions): true | undefined {
  if (replaceLimits && !spendingLimit) throw new UsageError('--replace-limits needs --spending-limit');
  return replaceLimits || spendingLimit?.join() === 'none' || undefined;
}

function parseLimit(text: string): SpendingLimit {
  const pairs = text.split(',').map((pair) => pair.trim().split('='));
  if (pairs.some((pair) => pair.length !== 2) || new Set(pairs.map(([key]) => key)).size < pairs.length)
    throw new UsageError(`--spending-limit: "${text}" is not a limit: write ${EXAMPLE}`);
  const { data, error } = SPENDING_LIMIT_SCHEMA.safeParse(Object.fromEntries(pairs));
  if (data) return data;
  const problems = error.issues.map(({ path, message }) => [...path, message].join(': '));
  throw new UsageError(`--spending-limit: ${problems.join('; ')}`);
}

export function spendingRows(limits: readonly SpendingLimitView[] = []): [string, Cell][] {
  return limits.map(({ amount, count, per, timeZone = 'UTC', amountLeft, countLeft, resetsAt }) => {
    const rest =
      resetsAt === undefined
        ? ''
        : ` (${timeZone}); ${boundsText(amountLeft, countLeft)} left until ${timeText(resetsAt)}`;
    return ['spending limit', `${boundsText(amount, count)} per ${per}${rest}`];
  });
}

function boundsText(amount: string | undefined, count: number | undefined): string {
  const debits = count === undefined ? undefined : `${count} ${count === 1 ? 'debit' : 'debits'}`;
  return [amount, debits].filter((part) => part !== undefined).join(' and ');
}
