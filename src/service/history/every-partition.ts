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
    Array.from({ length: ledger.partitionCount }, async (_, partition) => {
      const minPosition = { index: ledger.partition(partition).position().appliedIndex, offset: -1 };
      return ledger.history(partition, query, minPosition, timeoutMs);
    }),
  );
}
