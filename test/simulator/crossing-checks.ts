import type { LedgerReader } from '../../src/ledger/reader';
import { CROSSING_LEDGERS } from './crossing-accounts';
import { balanceOf } from './crossing-history';
import { violated } from './violation';

/** Whether no partition has a transfer that it still has to take through its steps. */
export function areSettled(partitions: readonly LedgerReader[]): boolean {
  return partitions.every((reader) => reader.crossingStarts().length === 0);
}

/**
 * Once all transfers have ended, what one partition has sent to another one, or holds for it, is what the other one has
 * received or holds.
 * @param which says in messages which partitions these are
 */
export function expectPartitionsAgree(partitions: readonly LedgerReader[], which: string): void {
  for (const [number, reader] of partitions.entries()) {
    const held = reader.arrivals().filter(({ status }) => status === 'held').length;
    if (held > 0) violated('transfers end', `${which} ${number} holds ${held} arriving transfers for ever`);
    for (const [other, otherReader] of partitions.entries()) {
      for (const ledger of CROSSING_LEDGERS) {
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
