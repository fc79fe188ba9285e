/** Validates the thresholds and the order of a list of accounts by balance, and applies them to a listed account. */
import { type AccountFunds, type FundsBound, type FundsField, withGrant } from '../../ledger/account-funds';
import { minorFromLimit } from '../../ledger/commands/amounts';
import { type GrantTerms } from '../../ledger/grants/grant-terms';
import { isOpenToDebits, spendableOf } from '../../ledger/grants/spendable';
import { type AccountView, type BalanceView, type LedgerReader, type LedgerView } from '../../ledger/reader';
import { type Access } from '../../security/access';
import { EVERYTHING } from '../../security/permissions/objects';
import { invalid } from '../errors';
import { stateOf } from './reads';

export const BALANCE_ORDERS = ['posted', '-posted', 'available', '-available'] as const;

/** The fields have the names of both APIs. The bounds are inclusive decimals. */
export interface BalanceFilter {
  readonly min_posted?: string | undefined;
  readonly max_posted?: string | undefined;
  readonly min_available?: string | undefined;
  readonly max_available?: string | undefined;
  /** One of BALANCE_ORDERS. Without it, the accounts are listed in the order of their handles. */
  readonly order?: string | undefined;
  /** Whether grants count towards their owners instead of being listed. */
  readonly grants?: boolean | undefined;
}

export interface BalanceOrder {
  readonly field: FundsField;
  readonly isDescending: boolean;
}

export function orderOf({ order }: BalanceFilter): BalanceOrder | undefined {
  if (order === undefined) return undefined;
  if (!BALANCE_ORDERS.some((known) => known === order))
    throw invalid('order', 'FILTER_INVALID', `order must be one of ${BALANCE_ORDERS.join(', ')}.`);
  return { field: order.endsWith('posted') ? 'posted' : 'available', isDescending: order.startsWith('-') };
}

/** Converts the thresholds to minor units. They are never rounded. */
export function boundsOf(filter: BalanceFilter, { code, scale }: LedgerView): FundsBound[] {
  const minorOf = (name: `${'min' | 'max'}_${FundsField}`): bigint | undefined => {
    const text = filter[name];
    const minor = text === undefined ? text : minorFromLimit(text, text.startsWith('-') ? 'min' : 'max', scale);
    if (typeof minor !== 'string') return minor;
    const message = `${name} must be a decimal such as 50 or -1, with at most 38 digits and the ${scale} decimal places of ${code}.`;
    throw invalid(name, 'FILTER_INVALID', message);
  };
  return (['posted', 'available'] as const).flatMap((field) => {
    const [min, max] = [minorOf(`min_${field}`), minorOf(`max_${field}`)];
    if (min !== undefined && max !== undefined && min > max)
      throw invalid(`min_${field}`, 'FILTER_INVALID', `min_${field} is above max_${field}, so no account can match.`);
    const bounds: FundsBound[] = [];
    if (min !== undefined) bounds.push([field, 'min', String(min)]);
    if (max !== undefined) bounds.push([field, 'max', String(max)]);
    return bounds;
  });
}

/**
 * Returns the funds of an account that the caller may read. Throws PERMISSION_DENIED if they include a grant that the
 * caller may not read, because a partial sum would be wrong.
 * @param grantsAt see `FundsFilter`
 */
export function fundsOf(
  reader: LedgerReader,
  access: Access,
  owner: AccountView,
  grantsAt: number | undefined,
): AccountFunds {
  let funds = ownFunds(stateOf(reader, owner).balance);
  if (grantsAt === undefined) return funds;
  for (const { account, balance } of spendableOf(reader, owner, grantsAt).grants) {
    if (!access.mayRead(account))
      throw access.refusal('read', EVERYTHING, `The permissions do not cover all unexpired grants of ${owner.name}.`);
    const grant = { terms: account.grant as GrantTerms, funds: ownFunds(balance), mayPay: isOpenToDebits(account) };
    funds = withGrant(funds, grant, grantsAt);
  }
  return funds;
}

function ownFunds({ posted, debitsPending }: BalanceView): AccountFunds {
  return { posted, available: posted - debitsPending };
}
