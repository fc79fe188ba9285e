/** Shows balances on the normal side of the account's type, as the books do, so that money in the bank is positive. */
import { apiPath, get, isForbidden } from '../api/http';
import { type Account, type Chart } from '../api/types';
import { negate } from '../format/money';

/** Whether an account's balance is shown as debits minus credits. */
export type IsDebitNormal = (name: string) => boolean;

function matches(pattern: string, name: string): boolean {
  const [wanted, segments] = [pattern.split(':'), name.split(':')];
  return (
    wanted.length === segments.length &&
    wanted.every((one, i) => (one === '*' ? segments[i] !== '' : one === segments[i]))
  );
}

/**
 * Reads the types from the chart of a ledger. A caller who may not read the whole chart gets credits minus debits.
 * @param account reads only this account's entry, which needs no further permission
 */
export async function loadDebitNormal(ledger: string, account?: string): Promise<IsDebitNormal> {
  const { accounts } = await get<Chart>(apiPath(['ledgers', ledger, 'chart'], { account })).catch((error: unknown) => {
    if (isForbidden(error)) return { accounts: [] };
    throw error;
  });
  return (name) => ['asset', 'expense'].includes(accounts.find(({ pattern }) => matches(pattern, name))?.type ?? '');
}

/** @param posted credits minus debits */
export function onNormalSide(posted: string, isDebitNormal: boolean): string {
  return isDebitNormal ? negate(posted) : posted;
}

export async function normalBalanceOf({ name, ledger, balance }: Account): Promise<string> {
  return onNormalSide(balance.posted, (await loadDebitNormal(ledger, name))(name));
}
