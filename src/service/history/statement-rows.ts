/** The rows of a statement as both APIs return them: one for each transfer, or one for each transaction. */
import { type PastTransfer } from '../../partitions/history';
import { type Ledger } from '../../partitions/ledger';
import { type CallContext } from '../call-context';
import { remainingWorkMs } from '../deadline';

/**
 * Leaves out the other accounts of a grouped statement that the caller may not read. A buyer's row must not reveal who
 * else had a share of the order.
 */
export async function withReadableAccounts(
  ledger: Ledger,
  rows: readonly PastTransfer[],
  { access, budget }: CallContext,
): Promise<readonly PastTransfer[]> {
  if (!rows[0]?.otherAccounts || access.grants.allowsAll('read')) return rows;
  return ledger.lookUp(remainingWorkMs(budget), (reader) => {
    const isReadable = (name: string): boolean => {
      const account = reader.account(name);
      return account !== undefined && access.mayRead(account);
    };
    return rows.map((past) => ({ ...past, otherAccounts: otherAccountsOf(past).filter(isReadable) }));
  });
}

export function otherAccountsOf({
  otherAccounts,
  creditAccount,
  debitAccount,
  entry,
}: PastTransfer): readonly string[] {
  return otherAccounts ?? [entry?.side === 'debit' ? creditAccount : debitAccount];
}

/** Returns the id of the request that a row stands for. It is empty for the expiry of a hold. */
export function requestIdOf({ id, group, otherAccounts }: PastTransfer): string {
  return otherAccounts && id !== '' ? (group ?? id) : id;
}
