import type { LedgerReader } from '../../src/ledger/reader';
import { NO_HASH } from '../../src/log/batch';
import { KnownAccounts } from '../../src/projection/rows/known-accounts';
import { KnownCrossings } from '../../src/projection/rows/known-crossings';
import { KnownLedgers } from '../../src/projection/rows/known-ledgers';
import { TransactionFold } from '../../src/projection/rows/transaction-fold';
import type { CommittedEntry } from './committed-history';
import { violated } from './violation';

const ALL = 1_000_000;

/** Checks that the balances that the projection derives from a partition's log match the partition's state. */
export function expectProjectedBalances(
  partition: number,
  entries: readonly CommittedEntry[],
  state: LedgerReader,
): void {
  const accounts = new KnownAccounts();
  const known = { ledgers: new KnownLedgers(), accounts, crossings: new KnownCrossings() };
  const fold = new TransactionFold({ index: 0, offset: -1, hash: NO_HASH }, partition, known);
  // Only batches with records have outcomes stored next to the log.
  for (const { batch, outcomes, offset } of entries) fold.add(batch, offset === undefined ? Buffer.alloc(0) : outcomes);
  fold.end();
  for (const { name, handle, closed } of state.accountsFrom(1, ALL)) {
    const { version, debitsPosted, creditsPosted, debitsPending, creditsPending } = state.balance(handle)!;
    const expected = [closed, version, debitsPosted, creditsPosted, debitsPending, creditsPending].join(' ');
    const row = accounts.find(handle);
    const found = [row?.terms.closed, row?.version, row?.debits, row?.credits, row?.debitsPending, row?.creditsPending];
    if (found.join(' ') === expected) continue;
    violated('projection', `the row of ${name} has ${found.join(' ')}, and its state has ${expected}`);
  }
}
