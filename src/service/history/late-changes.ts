/** Adds to a list of accounts how each expired grant has changed since its expiry, with one query for each partition. */
import { type Consistency } from '../../group/node-port';
import { formatMinor } from '../../ledger/commands/amounts';
import { type LateChange } from '../../partitions/history';
import { type Ledger } from '../../partitions/ledger';
import { localHandle, partitionOfHandle } from '../../placement/account-placement';
import { parseMinorUnits } from '../../projection/history/number-parsing';
import { type CallContext } from '../call-context';
import { remainingTimeoutMs, remainingWorkMs, withinBudget, withTimeout } from '../deadline';
import { type AccountState } from '../ledger/reads';
import { queryPartition } from './every-partition';

/**
 * Returns the changes in open periods, by the grant's handle. It lacks the grants with a long history since their expiry.
 * @param accounts the caller must be allowed to read them
 */
export async function readLateChanges(
  ledger: Ledger,
  accounts: readonly AccountState[],
  consistency: Consistency,
  { budget, quotaOwner }: Pick<CallContext, 'budget' | 'quotaOwner'>,
): Promise<ReadonlyMap<number, readonly LateChange[]>> {
  // The history must have every change that the listed balances include.
  await withinBudget(ledger.barrier(consistency, remainingWorkMs(budget)), budget, 'read');
  const grants = await ledger.lookUp(remainingWorkMs(budget), (reader) =>
    accounts.flatMap(({ account: { handle, grant, ledger: view } }) => {
      const { code, scale } = view;
      if (!grant?.expiresAt) return [];
      const from = Math.max(grant.expiresAt, reader.books(code).periods.at(-1)?.before ?? 0);
      return [{ handle, account: localHandle(handle), from, scale }];
    }),
  );
  const changesByHandle = new Map<number, readonly LateChange[]>();
  const reads = [...Map.groupBy(grants, ({ handle }) => partitionOfHandle(handle))].map(async ([partition, own]) => {
    const query = { kind: 'lateChanges', accounts: own, caller: quotaOwner } as const;
    const answer = await queryPartition(ledger, partition, query, remainingWorkMs(budget));
    const found = new Map(answer.accounts.map(({ account, changes }) => [account, changes]));
    for (const { handle, account, scale } of own) {
      const changes = found
        .get(account)
        ?.map((late) => ({ ...late, change: formatMinor(parseMinorUnits(late.change, scale), scale) }));
      if (changes) changesByHandle.set(handle, changes);
    }
  });
  await withTimeout(Promise.all(reads), remainingTimeoutMs(budget), 'read');
  return changesByHandle;
}
