import type { GroupRuntime } from '../group/group-runtime';
import { firstUnprocessed } from '../ledger/metadata/position-table';
import type { CatalogReader, LedgerReader } from '../ledger/reader';

/** The lag of a named consumer, summed over those partitions of the stream that this node leads. */
export interface ConsumerLag {
  /** Empty for the default stream. */
  readonly stream: string;
  readonly consumer: string;
  readonly records: number;
}

interface Partition {
  readonly isLed: boolean;
  readonly firstOffset: number;
  readonly nextOffset: number;
}

/**
 * Returns the lag of each named consumer. Only the leader knows the end of a log, so each node counts the partitions
 * that it leads, and the total lag is the sum over all nodes. A consumer is omitted if this node leads no partition of
 * the consumer's stream.
 * @param ledgerPartitions number of partitions of the ledger
 * @param groupOf returns the state of a group if this node has a replica of it
 */
export function consumerLags(
  { catalog }: Pick<LedgerReader, 'catalog'>,
  ledgerPartitions: number,
  groupOf: (group: number) => Partition | undefined,
): readonly ConsumerLag[] {
  const lags: ConsumerLag[] = [];
  for (const [stream, groups] of groupsOf(catalog, ledgerPartitions)) {
    const consumers = catalog.consumers(stream);
    if (consumers.length === 0) continue;
    const ledPartitions = groups.map(groupOf).map((partition) => (partition?.isLed === true ? partition : undefined));
    if (ledPartitions.every((partition) => partition === undefined)) continue;
    for (const positions of consumers) {
      let records = 0;
      for (const [i, partition] of ledPartitions.entries()) {
        if (!partition) continue;
        records += Math.max(0, partition.nextOffset - firstUnprocessed(positions, i, partition.firstOffset));
      }
      lags.push({ stream, consumer: positions.consumer, records });
    }
  }
  return lags;
}

export function partitionOf({ replica, log, machine }: GroupRuntime): Partition {
  return { isLed: replica.isLeader, firstOffset: log.firstOffset, nextOffset: machine.nextOffset };
}

function* groupsOf(
  catalog: CatalogReader,
  ledgerPartitions: number,
): Iterable<readonly [stream: string, groups: readonly number[]]> {
  yield ['', Array.from({ length: ledgerPartitions }, (_, group) => group)];
  for (const { name, partitions } of catalog.streams()) yield [name, partitions.map(({ group }) => group)];
}
