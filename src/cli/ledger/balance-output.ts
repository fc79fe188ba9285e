/** Prints balances in the same way in all commands. */
import { type BalanceView, type ResultingBalance } from '../../client';
import { type Cell, type Output, timeText } from './output';

/** Returns the JSON form of a balance, which is the same in all commands. */
export function balanceJson(balance: ResultingBalance): object {
  return { ...balance, available: balance.available ?? null };
}

/** Prints the balances that `--return-balances` has asked for. JSON output already contains them. */
export function printResultingBalances(
  output: Output,
  balances: readonly (ResultingBalance & Pick<BalanceView, 'spendable'>)[] = [],
): void {
  if (output.json || balances.length === 0) return;
  const hasSpendable = balances.some(({ spendable }) => spendable !== undefined);
  output.line('');
  output.list(
    {},
    ['account', 'posted', 'available', ...(hasSpendable ? ['spendable'] : [])],
    balances.map(({ account, posted, available, spendable }) => [
      account,
      posted,
      available ?? 'no limit',
      ...(hasSpendable ? [spendable] : []),
    ]),
  );
}

export function expiryCell({ expiresAt }: { readonly expiresAt?: number }): Cell {
  return expiresAt === undefined ? 'never' : timeText(expiresAt);
}

/**
 * Returns the table rows that show a balance.
 * @param basis which balance this is. Past balances have no change count, and balances by effective time also have no
 * pending or available amounts.
 */
export function balanceRows(balance: BalanceView, basis: 'now' | 'posting' | 'effective' = 'now'): [string, Cell][] {
  const showsAvailable = basis !== 'effective';
  return [
    ['posted', balance.posted],
    ['available', showsAvailable ? (balance.available ?? 'no limit') : undefined],
    ['debits posted', balance.debitsPosted],
    ['credits posted', balance.creditsPosted],
    ['debits pending', balance.debitsPending || undefined],
    ['credits pending', balance.creditsPending || undefined],
    ['changes', basis === 'now' ? balance.version : undefined],
  ];
}
