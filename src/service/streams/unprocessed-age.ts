/** Finds out how long the oldest record that a named consumer or a webhook has not processed has been waiting. */
import { firstUnprocessed } from '../../ledger/metadata/position-table';
import { systemClock } from '../../platform/environment';
import { type Backend } from '../backend';
import { type Budget, remainingWorkMs, withinBudget } from '../deadline';

/** One partition of a stream, with the range of its log. */
export interface PartitionRange {
  readonly partition: number;
  readonly group: number;
  readonly firstOffset: number;
  readonly nextOffset: number;
}

/**
 * Resolves to the age in milliseconds, or to 0 if nothing waits. If retention has deleted the oldest record, the oldest
 * retained one counts. The partition may be on other nodes.
 * @param stream empty for the default stream
 */
export async function unprocessedAgeMs(
  node: Backend,
  { consumer, stream }: { readonly consumer: string; readonly stream: string },
  { partition, group, firstOffset, nextOffset }: PartitionRange,
  budget: Budget,
): Promise<number> {
  const positions = node.ledger.reader.catalog.consumer(consumer, stream);
  if (!positions) return 0;
  const from = Math.max(firstOffset, firstUnprocessed(positions, partition, firstOffset));
  if (from >= nextOffset) return 0;
  const page = node.streams.group(group).readRecords(from, 1, remainingWorkMs(budget));
  const [record] = (await withinBudget(page, budget, 'read')).records;
  return record ? Math.max(0, Math.floor((systemClock.wallMicros() - record.timestamp) / 1_000)) : 0;
}
