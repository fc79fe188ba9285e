/**
 * Checks that no partition has lost entries that another one has seen. Every cross-partition step lists committed offsets
 * of other partitions (see partitions/consistent-cut.ts), so a partition whose committed log ends before such an offset
 * has gone back in time. That happens if nodes are restored from disk snapshots of different ages.
 */
import { type Ledger } from '../partitions/ledger';
import { LINEARIZABLE, READ_TIMEOUT_MS } from './audit-context';
import { type Difference } from './difference';

/**
 * Returns the losses that the state of the partition `witness` reveals. Rejects with a NodeError if a partition that
 * matters does not answer, unless there is a loss in another one.
 * @param catchesUp whether to wait until the witness has applied everything that it has committed
 */
export async function lossesSeenBy(ledger: Ledger, witness: number, catchesUp: boolean): Promise<Difference[]> {
  if (catchesUp) await ledger.partition(witness).barrier(LINEARIZABLE, READ_TIMEOUT_MS);
  const seen = await ledger.lookUp(READ_TIMEOUT_MS, () => [...ledger.readerOf(witness).inFlight.dependencies]);
  const check = async ([partition, needed]: readonly [number, number]): Promise<Difference[]> => {
    if (partition >= ledger.partitionCount) return [];
    const port = ledger.partition(partition);
    if (port.position().offset + 1 >= needed) return [];
    // This node's replica may just lag. What the witness has seen was committed before the leader is asked.
    const end = await port.leaderOffset(READ_TIMEOUT_MS);
    if (end >= needed) return [];
    const message = `Partition ${partition} has lost the records from offset ${end} to at least ${needed - 1}, which partition ${witness} builds on.`;
    return [{ cause: 'entries_lost', partitions: [partition, witness], message }];
  };
  const checks = seen.map(check);
  const losses = (await Promise.allSettled(checks)).flatMap((one) => (one.status === 'fulfilled' ? one.value : []));
  if (losses.length === 0) await Promise.all(checks);
  return losses;
}
