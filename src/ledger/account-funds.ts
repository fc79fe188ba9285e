/**
 * The amounts by which accounts are filtered and ordered, in minor units. They are the account's own money, so unlike
 * `BalanceView.available` they include no overdraft, and an account without a minimum balance has them too.
 */
import { type GrantTerms } from './grants/grant-terms';
import { isUnexpired, storedGrants } from './grants/stored-grants';
import { ACCOUNT_CLOSED, ACCOUNT_DEBITS_FROZEN } from './tables/account-table';
import { type Tables } from './tables/tables';

export interface AccountFunds {
  readonly posted: bigint;
  /** The posted balance less the debits on hold. */
  readonly available: bigint;
}

export type FundsField = keyof AccountFunds;

/** An inclusive bound. The amount is text, because a filter reaches other nodes as JSON. */
export type FundsBound = readonly [field: FundsField, side: 'min' | 'max', minor: string];

export interface FundsFilter {
  readonly bounds: readonly FundsBound[];
  /** If set, grants count towards their owners as of this time, in µs, and do not match themselves. */
  readonly grantsAt?: number | undefined;
}

export function testOfBounds(bounds: readonly FundsBound[]): (funds: AccountFunds) => boolean {
  const parsed = bounds.map(([field, side, minor]) => ({ field, isMin: side === 'min', limit: BigInt(minor) }));
  return (funds) => parsed.every(({ field, isMin, limit }) => (isMin ? funds[field] >= limit : funds[field] <= limit));
}

export interface GrantState {
  readonly terms: Pick<GrantTerms, 'expiresAt'>;
  readonly funds: AccountFunds;
  /** False if the grant is closed, or its debits are frozen. */
  readonly mayPay: boolean;
}

/** Adds a grant to its owner's funds if the grant can pay, or if it has a debt. */
export function withGrant(owner: AccountFunds, { terms, funds, mayPay }: GrantState, time: number): AccountFunds {
  if (funds.available >= 0n && !(mayPay && isUnexpired(terms, time))) return owner;
  return { posted: owner.posted + funds.posted, available: owner.available + funds.available };
}

/** Reads the funds from the tables, which is much faster than building the account's views. */
export function storedFundsOf(tables: Tables, handle: number, grantsAt?: number): AccountFunds {
  const { accounts } = tables;
  const posted = accounts.creditsPosted(handle) - accounts.debitsPosted(handle);
  let funds = { posted, available: accounts.hasHolds(handle) ? posted - accounts.debitsPending(handle) : posted };
  if (grantsAt === undefined) return funds;
  for (const terms of storedGrants(tables, handle)) {
    const grant = accounts.findText(terms.name);
    const mayPay = accounts.flags(grant, ACCOUNT_CLOSED | ACCOUNT_DEBITS_FROZEN) === 0;
    const time = Math.max(grantsAt, tables.lastTime);
    funds = withGrant(funds, { terms, funds: storedFundsOf(tables, grant), mayPay }, time);
  }
  return funds;
}
