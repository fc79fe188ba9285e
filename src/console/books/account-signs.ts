/** Shows balances on the normal side of the account's type, as the books do, so that money in the bank is positive. */
import { apiPath, get, isForbidden } from '../api/http';
import { inParallel } from '../api/in-parallel';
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

/** Returns a ledger's chart or one account's entry in it, or undefined if the caller may not read that. */
function loadChart(ledger: string, account?: string): Promise<Chart | undefined> {
  return get<Chart>(apiPath(['ledgers', ledger, 'chart'], { account })).catch((error: unknown) => {
    if (isForbidden(error)) return undefined;
    throw error;
  });
}

/** Reads the types of accounts. A caller who may not read the whole chart may still read the entries of its accounts. */
export async function loadDebitNormal(ledger: string, names: readonly string[]): Promise<IsDebitNormal> {
  const wholeChart = names.length > 1 ? await loadChart(ledger) : undefined;
  const types = await inParallel(names, async (name) => {
    const chart = wholeChart ?? (await loadChart(ledger, name));
    return chart?.accounts.find(({ pattern }) => matches(pattern, name))?.type;
  });
  const debitNormal = new Set(names.filter((_, i) => types[i] === 'asset' || types[i] === 'expense'));
  return (name) => debitNormal.has(name);
}

/** @param posted credits minus debits */
export function onNormalSide(posted: string, isDebitNormal: boolean): string {
  return isDebitNormal ? negate(posted) : posted;
}

export async function normalBalanceOf({ name, ledger, balance }: Account): Promise<string> {
  return onNormalSide(balance.posted, (await loadDebitNormal(ledger, [name]))(name));
}
