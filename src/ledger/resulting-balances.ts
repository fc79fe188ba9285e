/** The balances as of a write. They are stored with its transfers, so a retry finds them and memory does not grow. */
import { type LedgerView, type SendGrants, type TransferView } from './reader';

/** Amounts are in minor units. */
export interface ResultingBalance {
  readonly account: string;
  readonly ledger: LedgerView;
  readonly posted: bigint;
  /** Undefined if the account has no minimum balance. */
  readonly available: bigint | undefined;
  /** Set for the owner in a send with grants, unless it can spend without limit. */
  readonly spendable?: bigint | undefined;
  /** The grants that `spendable` includes. Only a caller that may read all of them may see that amount. */
  readonly grants?: readonly string[];
}

/**
 * Returns the balance of each account after the last of these transfers. The list is empty if the transfers were
 * refused, or if their first attempt did not set `returnBalances`.
 * @param grants adds the owner of a send with grants, even if it has paid nothing itself
 */
export function resultingBalances(transfers: readonly TransferView[], grants?: SendGrants): ResultingBalance[] {
  const byAccount = new Map<string, ResultingBalance>();
  for (const { balances, debitAccount, creditAccount, ledger } of transfers) {
    if (balances === undefined || ledger === undefined) continue;
    const amounts = balances.split(',').map((digits) => (digits === '' ? undefined : BigInt(digits)));
    for (const [i, account] of [debitAccount, creditAccount].entries())
      byAccount.set(account, { account, ledger, posted: amounts[2 * i] ?? 0n, available: amounts[2 * i + 1] });
  }
  if (grants?.balance) byAccount.set(grants.owner, { ...grants.balance, grants: grants.names });
  return [...byAccount.values()];
}
