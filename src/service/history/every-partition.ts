import { type HistoryQuery, type HistoryResultOf } from '../../partitions/history';
import { type Ledger } from '../../partitions/ledger';

/**
 * Runs a history query on every partition. Each partition answers once its projection has caught up with this node's
 * state.
 */
export function queryEveryPartition<Q extends HistoryQuery>(
  ledger: Ledger,
  query: Q,
  timeoutMs: number,
): Promise<HistoryResultOf<Q>[]> {
  return Promise.all(
    Array.from({ length: ledger.partitionCount }, async (_, partition) =>
      queryPartition(ledger, partition, query, timeoutMs),
    ),
  );
}

/** Runs a history query on one partition, once its projection has this node's state and the record at `offset`. */
export function queryPartition<Q extends HistoryQuery>(
  ledger: Ledger,
  partition: number,
  query: Q,
  timeoutMs: number,
  offset = -1,
): Promise<HistoryResultOf<Q>> {
  const index = ledger.partition(partition).position().appliedIndex;
  return ledger.history(partition, query, { index, offset }, timeoutMs);
}
