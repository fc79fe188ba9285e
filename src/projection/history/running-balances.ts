import { formatMinor } from '../../ledger/commands/amounts';
import { type PastTransfer } from '../../partitions/history';
import { parseMinorUnits } from './number-parsing';

/**
 * Sets the balance of each row's entry. Balances are in minor units.
 * @param start the balance before the first row, or after it if the newest come first
 * @returns the `start` of the next page
 */
export function addRunningBalances(
  transfers: readonly PastTransfer[],
  start: bigint,
  scale: number,
  newestFirst = false,
): bigint {
  let balance = start;
  for (const { entry } of transfers) {
    if (!entry) throw new Error('A row of a statement has no entry.');
    const change = parseMinorUnits(entry.change, scale);
    (entry as { balance?: string }).balance = formatMinor(newestFirst ? balance : balance + change, scale);
    balance += newestFirst ? -change : change;
  }
  return balance;
}
