import type { LedgerReader } from '../../src/ledger/reader';
import { NO_HASH } from '../../src/log/batch';
import { AccountCache } from '../../src/projection/rows/account-cache';
import { CrossTransferCache } from '../../src/projection/rows/cross-transfer-cache';
import { LedgerCache } from '../../src/projection/rows/ledger-cache';
import { ChangeSet } from '../../src/projection/rows/change-set';
import type { CommittedEntry } from './committed-history';
import { violated } from './violation';

const ALL = 1_000_000;

/** Checks that the balances that the projection derives from a partition's log match the partition's state. */
export function expectProjectedBalances(
  partition: number,
  entries: readonly CommittedEntry[],
  state: LedgerReader,
): void {
  const accounts = new AccountCache();
  const known = { ledgers: new LedgerCache(), accounts, crossTransfers: new CrossTransferCache() };
  const fold = new ChangeSet({ index: 0, offset: -1, hash: NO_HASH }, partition, known);
  // Only batches with records have outcomes stored next to the log.
  for (const { batch, outcomes, offset } of entries) fold.add(batch, offset === undefined ? Buffer.alloc(0) : outcomes);
  fold.end();
  for (const { name, handle, closed } of state.accountsFrom(1, ALL)) {
    const { version, debitsPosted, creditsPosted, debitsPending, creditsPending } = state.balance(handle)!;
    const expected = [closed, version, debitsPosted, creditsPosted, debitsPending, creditsPending].join(' ');
    const row = accounts.find(handle);
    const found = [
      row?.settings.closed,
      row?.version,
      row?.debits,
      row?.credits,
      row?.debitsPending,
      row?.creditsPending,
    ];
    if (found.join(' ') === expected) continue;
    violated('projection', `the row of ${name} has ${found.join(' ')}, and its state has ${expected}`);
  }
}
