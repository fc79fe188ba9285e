import { OUTCOME_ROW_BYTES } from '../../src/ledger/records/outcome-row';
import { BatchKind } from '../../src/log/batch';
import { type InMemoryPartitions } from '../partitions/in-memory-partitions';
import { History } from './history';

/** Returns the log of a partition, up to the first batch that contains the text `before`. */
export function logOf(partitions: InMemoryPartitions, partition: number, before?: string): History {
  const history = new History(partition);
  history['time'] = 0;
  history.switchRules();
  for (const { kind, time, payload, outcomes } of partitions.groups[partition]!.batches) {
    if (before && payload.includes(before)) break;
    history.append(
      kind === 'system' ? BatchKind.System : BatchKind.Records,
      [payload],
      kind === 'system' ? 0 : outcomes.length / OUTCOME_ROW_BYTES,
      time,
    );
  }
  return history;
}
