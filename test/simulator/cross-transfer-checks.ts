import type { LedgerReader } from '../../src/ledger/reader';
import { CROSS_TRANSFER_LEDGERS } from './cross-transfer-accounts';
import { balanceOf } from './cross-transfer-history';
import { violated } from './violation';

/** Returns true if no partition has a cross-partition transfer in progress, or a lock. */
export function areSettled(partitions: readonly LedgerReader[]): boolean {
  return partitions.every((reader) => reader.crossTransferStarts().length === 0 && !reader.rounds.status().hasLocks);
}

/**
 * Checks, after all transfers have finished, that the amounts which one partition has sent to or holds for another
 * match the other partition's records.
 * @param which describes the partitions in error messages
 */
export function expectPartitionsAgree(partitions: readonly LedgerReader[], which: string): void {
  for (const [number, reader] of partitions.entries()) {
    const held = reader.incomingTransfers().filter(({ status }) => status === 'held').length;
    if (held > 0) violated('transfers end', `${which} ${number} holds ${held} arriving transfers forever`);
    for (const [other, otherReader] of partitions.entries()) {
      for (const ledger of CROSS_TRANSFER_LEDGERS) {
        const here = balanceOf(reader, `in-transit:${number}:${other}:${ledger}`);
        const there = balanceOf(otherReader, `in-transit:${other}:${number}:${ledger}`);
        const pair = `${which}s ${number} and ${other}`;
        if (here.posted + there.posted !== 0n)
          violated('money in transit', `${pair} differ by ${here.posted + there.posted} in ${ledger}`);
        if (here.creditsPending !== there.debitsPending)
          violated('holds in transit', `${pair} hold ${here.creditsPending} and ${there.debitsPending} in ${ledger}`);
      }
    }
  }
}
