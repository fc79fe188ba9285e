/** The balances as of a write. They are stored with its transfers, so a retry finds them and memory does not grow. */
import { type LedgerView, type TransferView } from './reader';

/** Amounts are in minor units. */
export interface ResultingBalance {
  readonly account: string;
  readonly ledger: LedgerView;
  readonly posted: bigint;
  /** Undefined if the account has no minimum balance. */
  readonly available: bigint | undefined;
}

/**
 * Returns the balance of each account after the last of these transfers. The list is empty if the transfers were
 * refused, or if their first attempt did not set `returnBalances`.
 */
export function resultingBalances(transfers: readonly TransferView[]): ResultingBalance[] {
  const byAccount = new Map<string, ResultingBalance>();
  for (const { balances, debitAccount, creditAccount, ledger } of transfers) {
    if (balances === undefined || ledger === undefined) continue;
    const amounts = balances.split(',').map((digits) => (digits === '' ? undefined : BigInt(digits)));
    for (const [i, account] of [debitAccount, creditAccount].entries())
      byAccount.set(account, { account, ledger, posted: amounts[2 * i] ?? 0n, available: amounts[2 * i + 1] });
  }
  return [...byAccount.values()];
}
