/** The query parameters of a list of accounts by balance. */
import { z } from 'zod';
import { BALANCE_ORDERS, type BalanceFilter } from '../../service/ledger/balance-filter';
import { enumParameter, optionalText } from './query';
import { Decimal } from './schemas';

export const BALANCE_PARAMETERS = {
  min_posted: optionalText('Only accounts with at least this `funds.posted`. Thresholds and `order` need `ledger`.'),
  max_posted: optionalText('Only accounts with at most this `funds.posted`.'),
  min_available: optionalText('Only accounts with at least this `funds.available`.'),
  max_available: optionalText('Only accounts with at most this `funds.available`.'),
  order: z
    .enum(BALANCE_ORDERS)
    .optional()
    .describe('A leading `-` puts the largest first. The first page decides which accounts each page has.'),
  grants: z.boolean().optional().describe("If true, grants count towards their owners' funds, and are not listed."),
};

export const FundsSchema = z
  .object({ posted: Decimal, available: Decimal.describe('The posted balance less the debits on hold.') })
  .describe("The account's own money, without any overdraft. Present in a list by balance.");

export function parseBalanceFilter(query: URLSearchParams): BalanceFilter | undefined {
  const text = (name: keyof BalanceFilter): string | undefined => query.get(name) ?? undefined;
  const filter = {
    min_posted: text('min_posted'),
    max_posted: text('max_posted'),
    min_available: text('min_available'),
    max_available: text('max_available'),
    order: text('order'),
    grants: enumParameter(query, 'grants', ['true', 'false']) === 'true' || undefined,
  };
  return Object.values(filter).some((value) => value !== undefined) ? filter : undefined;
}
